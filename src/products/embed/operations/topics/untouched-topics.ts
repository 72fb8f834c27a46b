import { committedOffsetsOfGroups, listReachableGroups } from '#client';
import type { DescribedTopic } from '#init';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import { type ClusterState, changedConfigs, findLog } from './emptied-topics.ts';

/**
 * Finds the declared topics that are still as they were created, so that a reset need not create them again. It compares their state, and
 * does not rely on seeing requests, because tests also change topics through HTTP and through this library.
 *
 * A topic with seed records never counts as untouched. Its records would age from test to test, and retention or compaction could remove
 * them in the middle of one.
 */
export class UntouchedTopics {
  readonly #created = new Map<string, { readonly declared: DescribedTopic; readonly state: string | undefined }>();

  /** Remembers the state of topics. Call this right after they were created. */
  noteCreated(cluster: DirectCluster, topics: readonly DescribedTopic[]): void {
    for (const declared of topics) this.#created.set(declared.name, { declared, state: stateOf(cluster, declared) });
  }

  /**
   * Returns the names of the untouched topics, and forgets all others.
   * @param withOffsets the result of {@link findTopicsWithOffsets}
   */
  find(cluster: DirectCluster, topics: readonly DescribedTopic[], withOffsets: ReadonlySet<string> | 'unknown'): Set<string> {
    const current = { image: cluster.image, reachableBrokers: cluster.reachableBrokers };
    const isUntouched = (topic: DescribedTopic) => {
      const created = this.#created.get(topic.name);
      if (created?.state === undefined || withOffsets === 'unknown' || withOffsets.has(topic.name)) return false;
      const { partitions, replicationFactor } = created.declared;
      return partitions === topic.partitions && replicationFactor === topic.replicationFactor && created.state === stateOf(current, topic);
    };
    const untouched = new Set(topics.filter(isUntouched).map(({ name }) => name));
    for (const name of this.#created.keys()) if (!untouched.has(name)) this.#created.delete(name);
    return untouched;
  }
}

/**
 * Returns the topics in which a group has offsets. They count as touched, because the group may survive the reset, and so may the share
 * partitions on the leaders. Call this before any group is deleted.
 */
export async function findTopicsWithOffsets(cluster: DirectCluster): Promise<Set<string> | 'unknown'> {
  const groups = await listReachableGroups(cluster);
  const offsets = await committedOffsetsOfGroups(cluster, groups);
  if (groups.some(({ groupId }) => !offsets.has(groupId))) return 'unknown';
  return new Set([...offsets.values()].flatMap((committed) => committed.map(({ topic }) => topic)));
}

/**
 * Describes the state of a topic that has never had a record. The partition epoch changes with leaders and replicas. Producers' state
 * cannot change without an append.
 * @returns undefined if the topic declares or has had records, if it has other configs than it declares, or if its state is unknown
 */
function stateOf(cluster: ClusterState, declared: DescribedTopic): string | undefined {
  const { name, records } = declared;
  const topic = cluster.image.topics.byName(name);
  if (topic === undefined || records.length > 0 || changedConfigs(cluster, declared).length > 0) return undefined;
  if (topic.partitions.some(({ partition }) => findLog(cluster, name, partition)?.logEndOffset !== 0n)) return undefined;
  return `${topic.id} ${topic.partitions.map(({ partitionEpoch }) => partitionEpoch)}`;
}
