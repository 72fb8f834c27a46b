import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { Steps } from '#util';
import { readGoals } from '../configs/goals.ts';
import type { ConfigName } from '../configs/read.ts';
import { isManagedByRegistry } from '../configs/registry-topic.ts';
import type { BrokerImage } from '../image/image.ts';
import { brokerRecord } from '../image/records.ts';
import { applyToView } from './fencing.ts';
import type { MetadataView } from './partition-change.ts';
import { changePartitions } from './partition-records.ts';
import type { ControllerState } from './state.ts';

/** Broker configs that set the replication factor of internal topics. */
export const replicationFactorConfigs = new Map<string, Extract<ConfigName, `${string}.replication.factor`>>([
  ['__consumer_offsets', 'offsets.topic.replication.factor'],
  ['__transaction_state', 'transaction.state.log.replication.factor'],
  ['__share_group_state', 'share.coordinator.state.topic.replication.factor'],
]);

/** The configured replication factor of an internal topic, or of the registry's topic; undefined for other topics. */
export function internalReplicationFactor({ configs, image }: MetadataView, topic: string): number | undefined {
  const name = replicationFactorConfigs.get(isManagedByRegistry(image.configs.of('topic', topic)) ? '__consumer_offsets' : topic);
  return name === undefined ? undefined : configs.broker(image, name);
}

/**
 * Adds replicas on a broker from `--peers` that registers for the first time. Topics that were created without this broker can have too few
 * replicas. A topic qualifies if it already has replicas on all other brokers, and is below the default replication factor.
 */
export function* addMissingReplicas(state: ControllerState, added: BrokerImage): Steps<MetadataRecord[]> {
  const before = state.image.brokers.all().length;
  // Count retired brokers too, so that no replicas are added after a retirement. By then, the operator has already chosen the number of
  // replicas.
  if (before + readGoals(state.image).retired.size >= state.settings.expectedBrokers) return [];
  const view = applyToView(state, [brokerRecord(added)]);
  const factor = (topic: string) =>
    internalReplicationFactor(view, topic) ?? state.configs.broker(view.image, 'default.replication.factor');
  const records = yield* changePartitions(view, (partition, { name }) => {
    const { replicas, addingReplicas, removingReplicas } = partition;
    if (replicas.length !== before || removingReplicas.length > 0 || replicas.length >= factor(name)) return undefined;
    return { replicas: [...replicas, added.id], addingReplicas: [...addingReplicas, added.id], election: 'online' };
  });
  return records.slice(0, state.settings.maxPartitionsPerRequest);
}
