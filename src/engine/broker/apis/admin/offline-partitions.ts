import { findOfflinePartition, isDiskReplaced } from '#metadata';
import { KafkaError, type RequestOf, type ResponseInput } from '#protocol';
import { describeReplicas, salvageReplica } from '#protocol/extensions/offline-partitions.ts';
import { handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type RequestedPartition = RequestOf<typeof describeReplicas>['partitions'][number];
type DescribedReplica = ResponseInput<typeof describeReplicas>['replicas'][number];

/** DescribeReplicas: describes this broker's logs of partitions that have no leader. */
export const handleDescribeReplicas = handler(
  describeReplicas,
  { versions: '0', access: 'describe cluster', afterCatchUp: true },
  async ({ partitions }, _context, dependencies: AdminDependencies) => {
    const { clock, image, nodeId } = dependencies;
    if (new Set(partitions.map(({ topicId, partition }) => `${topicId}/${partition}`)).size < partitions.length)
      throw new KafkaError('INVALID_REQUEST', 'the request names a partition twice');
    const brokerEpoch = image().brokers.get(nodeId)?.epoch ?? -1n;
    const replicas: DescribedReplica[] = [];
    const { scheduler } = clock;
    for (const requested of partitions) {
      try {
        replicas.push(await describeReplica(requested, dependencies));
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error;
        replicas.push({ errorCode: error.errorName, errorMessage: error.message, epochs: [], damagedRanges: [] });
      }
      await scheduler.pause();
    }
    return { errorCode: 'NONE' as const, brokerEpoch, replicas };
  },
);

async function describeReplica(requested: RequestedPartition, dependencies: AdminDependencies): Promise<DescribedReplica> {
  const { nodeId, replicaManager } = dependencies;
  const { topic, partition } = findIdleReplica(requested, dependencies);
  const image = dependencies.image();
  const summary = await replicaManager.logs.summarize(topic, partition);
  return { errorCode: 'NONE', isDiskReplaced: isDiskReplaced(image, partition, nodeId), ...summary };
}

/** SalvageReplica: replaces a corrupt log with its intact records. The replica stays offline until it is elected. */
export const handleSalvageReplica = handler(
  salvageReplica,
  { versions: '0', access: 'alter cluster', afterCatchUp: true },
  async (request, _context, dependencies: AdminDependencies) => {
    const { image, replicaManager, partitions } = dependencies;
    const { topic, partition } = findIdleReplica(request, dependencies);
    if (partitions.replica(topic.name, partition.partition) !== undefined)
      throw new KafkaError('INVALID_REQUEST', 'the replica is not offline');
    await replicaManager.logs.salvage(topic, partition, image(), request);
    return { errorCode: 'NONE' as const };
  },
);

/**
 * Finds a partition that has no leader, and checks that this broker's replica neither leads nor follows.
 * @throws KafkaError as {@link findOfflinePartition}; NOT_LEADER_OR_FOLLOWER if this broker has no replica
 */
function findIdleReplica(requested: RequestedPartition, { image, nodeId, partitions }: AdminDependencies) {
  const found = findOfflinePartition(image(), requested);
  if (!found.partition.replicas.includes(nodeId)) throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
  const replica = partitions.replica(found.topic.name, requested.partition);
  if (replica?.leader !== undefined || replica?.following !== undefined) throw new KafkaError('UNKNOWN_LEADER_EPOCH');
  return found;
}
