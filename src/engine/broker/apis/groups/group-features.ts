import { type EffectiveConfigs, groupVersionFeature, type MetadataImage, shareVersionFeature, streamsVersionFeature } from '#metadata';
import { KafkaError } from '#protocol';

const features = { consumer: groupVersionFeature, share: shareVersionFeature, streams: streamsVersionFeature } as const;

/**
 * Checks that the cluster's feature levels allow groups of this type. After a feature downgrade, existing groups keep their state, but
 * reject all requests.
 * Callers must set `afterCatchUp` on their handler. Otherwise, a restarted broker that has not loaded the features yet would return this
 * error, which is fatal for clients.
 * @throws KafkaError UNSUPPORTED_VERSION
 */
export function checkGroupFeature(type: keyof typeof features, image: MetadataImage): void {
  const feature = features[type];
  if ((image.features.get(feature) ?? 0) < 1)
    throw new KafkaError('UNSUPPORTED_VERSION', `${type} groups need ${feature} 1: run kafka-features upgrade --feature ${feature}=1`);
}

/** Like {@link checkGroupFeature}, but also checks that group.coordinator.rebalance.protocols enables the group type. */
export function checkGroupProtocol(type: 'consumer' | 'streams', image: MetadataImage, configs: EffectiveConfigs): void {
  checkGroupFeature(type, image);
  if (!configs.staticBroker('group.coordinator.rebalance.protocols').includes(type))
    throw new KafkaError('UNSUPPORTED_VERSION', `${type} groups are disabled: add ${type} to group.coordinator.rebalance.protocols`);
}
