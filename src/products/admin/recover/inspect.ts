import { type Cluster, committedOffsetsOfGroups, isRetriableFailure, listReachableGroups, nameOf, readMetadata, withRetry } from '#client';
import { errorSentence, KafkaError } from '#protocol';
import { describeReplicas } from '#protocol/extensions/offline-partitions.ts';
import type { DescribedTopic } from '../describe-topics.ts';
import type { OfflinePartition, Replica } from './offline-partition.ts';

/** Timeout of requests for which a broker reads whole logs. */
export const logScanTimeoutMs = 3_600_000;
export const partitionsPerRequest = 1000;

type Leaderless = Omit<OfflinePartition, 'replicas' | 'furthestGroup'> & { readonly brokers: readonly number[] };

/** Asks the brokers and the group coordinators about the partitions of these topics that have no leader. */
export async function inspectOfflinePartitions(cluster: Cluster, topics: readonly DescribedTopic[]): Promise<OfflinePartition[]> {
  const leaderless = topics.flatMap(findLeaderless);
  if (leaderless.length === 0) return [];
  const { brokers } = await readMetadata(cluster, []);
  const replicasByBroker = new Map<number, ReadonlyMap<Leaderless, Replica>>();
  await Promise.all(
    [...brokers.keys()].map(async (broker) => {
      const local = leaderless.filter((partition) => partition.brokers.includes(broker));
      const replicas: Replica[] = [];
      while (replicas.length < local.length)
        replicas.push(...(await readReplicas(cluster, broker, local.slice(replicas.length, replicas.length + partitionsPerRequest))));
      replicasByBroker.set(broker, new Map(local.map((partition, index) => [partition, replicas[index]!])));
    }),
  );
  const furthestGroups = await findFurthestGroups(cluster);
  return leaderless.map((found) => {
    const { brokers, ...partition } = found;
    const replicas = brokers.map((broker): Replica => replicasByBroker.get(broker)?.get(found) ?? { broker, state: 'down', problem: null });
    return { ...partition, replicas, furthestGroup: furthestGroups.get(nameOf(partition)) ?? null };
  });
}

function findLeaderless({ name, id, partitions }: DescribedTopic): Leaderless[] {
  return partitions
    .filter(({ leader }) => leader < 0)
    .map(({ partition, leaderEpoch, replicas, isr, elr }) => ({
      topic: name,
      topicId: id,
      partition,
      leaderEpoch,
      eligible: [...isr, ...(elr ?? [])],
      brokers: replicas,
    }));
}

async function readReplicas(cluster: Cluster, broker: number, partitions: readonly Leaderless[]): Promise<Replica[]> {
  const unavailable = (problem: string): Replica => ({ broker, state: 'unavailable', problem });
  try {
    const { brokerEpoch, replicas } = await withRetry(cluster, 'read', async () => {
      const response = await cluster.send(broker, describeReplicas, { partitions }, { timeoutMs: logScanTimeoutMs });
      if (response.errorCode !== 'NONE') throw new KafkaError(response.errorCode, response.errorMessage ?? undefined);
      // The broker has not applied the latest metadata yet.
      if (response.replicas.some(({ errorCode }) => errorCode === 'UNKNOWN_LEADER_EPOCH')) throw new KafkaError('UNKNOWN_LEADER_EPOCH');
      return response;
    });
    return replicas.map(({ errorCode, errorMessage, corruption, isDiskReplaced, ...log }) => {
      if (errorCode !== 'NONE') return unavailable(errorMessage ?? errorSentence(errorCode));
      const state = corruption !== null ? 'corrupt' : isDiskReplaced ? 'replaced' : 'intact';
      return { broker, state, problem: corruption, brokerEpoch, ...log };
    });
  } catch (error) {
    if (!isRetriableFailure(error)) throw error;
    return partitions.map(() => unavailable(error.message));
  }
}

/** Finds the group with the highest committed offset in each partition, by the name of the partition. */
async function findFurthestGroups(cluster: Cluster): Promise<Map<string, OfflinePartition['furthestGroup']>> {
  const offsets = await committedOffsetsOfGroups(cluster, await listReachableGroups(cluster));
  const furthest = new Map<string, OfflinePartition['furthestGroup']>();
  for (const committed of [...offsets.values()].flat().sort((a, b) => (a.groupId < b.groupId ? -1 : 1))) {
    const { groupId: group, offset } = committed;
    if (offset > (furthest.get(nameOf(committed))?.offset ?? 0n)) furthest.set(nameOf(committed), { group, offset });
  }
  return furthest;
}
