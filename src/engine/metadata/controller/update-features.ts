import { asKafkaError, KafkaError } from '#protocol';
import { updateFeatures as api, type UpdateFeaturesRequest, type UpdateFeaturesResponseInput } from '#protocol/apis/update-features.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { escapeUserInput } from '../configs/parse.ts';
import { eligibleLeaderReplicasFeature, kraftVersionFeature, supportedFeatures, supportsLevel } from '../features.ts';
import { hasSameRecords, metadataVersionFeature } from '../image/metadata-versions.ts';
import { defineControllerApi } from './controller-api.ts';
import { findDuplicate } from './find-duplicate.ts';
import type { ControllerState, Decision } from './state.ts';

type FeatureUpdate = UpdateFeaturesRequest['featureUpdates'][number];

/** Codes in UpdateFeatures requests: whether the level may rise or fall. Version 0 has only a flag for downgrades. */
const upgradeTypes = { upgrade: 1, safeDowngrade: 2, unsafeDowngrade: 3 } as const;

/**
 * UpdateFeatures: changes finalized feature levels. If one of the changes is rejected, all feature levels in the request stay unchanged.
 */
export function updateFeatures(state: ControllerState, request: UpdateFeaturesRequest): Decision<UpdateFeaturesResponseInput> {
  const { featureUpdates } = request;
  try {
    if (featureUpdates.length === 0) throw new KafkaError('INVALID_REQUEST', 'the request contains no features');
    const repeated = findDuplicate(featureUpdates.map(({ feature }) => feature));
    if (repeated !== undefined)
      throw new KafkaError('INVALID_REQUEST', `the request contains feature ${escapeUserInput(repeated)} more than once`);
    const records = featureUpdates.flatMap((update) => updateFeature(state, update));
    return {
      records: request.validateOnly ? [] : records,
      response: {
        throttleTimeMs: 0,
        errorCode: 'NONE',
        errorMessage: null,
        results: featureUpdates.map(({ feature }) => ({ feature, errorCode: 'NONE', errorMessage: null })),
      },
    };
  } catch (thrown) {
    const error = asKafkaError(thrown);
    return {
      records: [],
      response: { throttleTimeMs: 0, errorCode: error.errorName, errorMessage: `no feature was changed: ${error.message}`, results: [] },
    };
  }
}

function updateFeature(state: ControllerState, { feature, maxVersionLevel: level, ...update }: FeatureUpdate): MetadataRecord[] {
  const supported = supportedFeatures.find(({ name }) => name === feature);
  const refuse = (why: string) => new KafkaError('INVALID_UPDATE_VERSION', `${escapeUserInput(feature)}=${level}: ${why}`);
  if (supported === undefined) throw refuse('unknown feature');
  const upgradeType = update.allowDowngrade ? upgradeTypes.safeDowngrade : update.upgradeType;
  if (!Object.values<number>(upgradeTypes).includes(upgradeType)) throw refuse(`unknown upgrade type ${upgradeType}`);
  if (level < supported.minVersion || level > supported.maxVersion)
    throw refuse(`the supported levels are ${supported.minVersion} to ${supported.maxVersion}`);
  for (const broker of state.image.brokers.all()) {
    const range = broker.features.find(({ name }) => name === feature);
    if (!supportsLevel(range, level)) throw refuse(`broker ${broker.id} does not support this level; change its version, or retire it`);
  }
  const current = feature === kraftVersionFeature ? supported.maxVersion : (state.image.features.get(feature) ?? 0);
  if (level > current && upgradeType !== upgradeTypes.upgrade) throw refuse(`the current level is ${current}, so this is not a downgrade`);
  if (level < current) {
    if (upgradeType === upgradeTypes.upgrade) throw refuse(`the current level is ${current}; request a downgrade to lower it`);
    const obstacle = findDowngradeObstacle(state, feature, current, level);
    if (obstacle !== undefined) throw refuse(`the current level is ${current} and cannot be lowered: ${obstacle}`);
  }
  return level === current ? [] : [{ name: 'FeatureLevelRecord', value: { name: feature, featureLevel: level } }];
}

/** Returns the reason why the level of a feature cannot be lowered. Unsafe downgrades have the same rules, as in Apache Kafka. */
function findDowngradeObstacle({ image }: ControllerState, feature: string, current: number, level: number): string | undefined {
  switch (feature) {
    case kraftVersionFeature:
      return 'dynamic voters (KIP-853) cannot be disabled';
    case metadataVersionFeature:
      return hasSameRecords(level, current) ? undefined : 'the metadata log contains records that the lower level does not have';
    case eligibleLeaderReplicasFeature: {
      const topic = image.topics
        .all()
        .find(({ partitions }) => partitions.some(({ elr, lastKnownElr }) => elr.length + lastKnownElr.length > 0));
      return topic && `topic ${topic.name} has too few in-sync replicas; start the brokers that are down`;
    }
    default:
      return undefined;
  }
}

export const updateFeaturesApi = defineControllerApi({
  api,
  versions: '0-2',
  access: 'alter cluster',
  sender: 'client',
  decide: updateFeatures,
  timeoutMs: ({ timeoutMs }) => timeoutMs,
});
