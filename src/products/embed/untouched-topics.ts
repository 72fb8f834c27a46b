import { committedOffsetsOfGroups, listReachableGroups } from '#client';
import type { DescribedTopic, Description } from '#init';
import type { DirectCluster } from './direct-cluster.ts';
import { type ClusterState, changedConfigs, findLog } from './emptied-topics.ts';

/** With a shorter retention, seed records that were written for an earlier test could expire during the next one. */
const minRetentionMs = 24 * 60 * 60_000;

/**
 * Finds the declared topics that are still as they were created, so that a reset need not create them again. It compares their state, and
 * does not rely on seeing requests, because tests also change topics through HTTP and through this library.
 */
export class UntouchedTopics {
  readonly #created = new Map<string, { readonly declared: DescribedTopic; readonly state: string | undefined }>();

  /** Remembers the state of topics. Call this right after they were created and seeded. */
  noteCreated(cluster: DirectCluster, topics: readonly DescribedTopic[], { schemas }: Description): void {
    const subjects = new Set(schemas.map(({ name }) => name));
    for (const declared of topics)
      this.#created.set(declared.name, { declared, state: hasEncodedSeeds(declared, subjects) ? undefined : stateOf(cluster, declared) });
  }

  /** Returns the names of the untouched topics of a description, and forgets all others. Call this before any group is deleted. */
  async find(cluster: DirectCluster, { topics, schemas }: Description): Promise<Set<string>> {
    const groups = await listReachableGroups(cluster);
    const offsets = await committedOffsetsOfGroups(cluster, groups);
    // A topic with the offsets of a group is touched. The group may survive the reset, and so may the locks of a share group.
    const read = new Set([...offsets.values()].flatMap((committed) => committed.map(({ topic }) => topic)));
    const subjects = new Set(schemas.map(({ name }) => name));
    const current = { image: cluster.image, reachableBrokers: cluster.reachableBrokers };
    const isUntouched = (topic: DescribedTopic) => {
      const created = this.#created.get(topic.name);
      if (created?.state === undefined || read.has(topic.name) || hasEncodedSeeds(topic, subjects)) return false;
      return isDeclaredAlike(created.declared, topic) && created.state === stateOf(current, topic);
    };
    const knowsAllOffsets = groups.every(({ groupId }) => offsets.has(groupId));
    const untouched = new Set(knowsAllOffsets ? topics.filter(isUntouched).map(({ name }) => name) : []);
    for (const name of this.#created.keys()) if (!untouched.has(name)) this.#created.delete(name);
    return untouched;
  }
}

/** Whether the seed records contain schema ids, which depend on the registry. */
function hasEncodedSeeds({ name, records }: DescribedTopic, subjects: ReadonlySet<string>): boolean {
  return records.length > 0 && (subjects.has(`${name}-key`) || subjects.has(`${name}-value`));
}

/** Compares all but the configs, which {@link stateOf} checks. */
function isDeclaredAlike(a: DescribedTopic, b: DescribedTopic): boolean {
  const hasSameSeeds = a.records === b.records || a.records.length + b.records.length === 0;
  return hasSameSeeds && a.partitions === b.partitions && a.replicationFactor === b.replicationFactor;
}

/**
 * Describes the state of a topic. The partition epoch changes with leaders and replicas, and the size with compaction. Producers' state
 * cannot change without an append.
 * @returns undefined if the topic has other configs or more records than it declares, or if its state is unknown
 */
function stateOf(cluster: ClusterState, declared: DescribedTopic): string | undefined {
  const { name, records } = declared;
  const topic = cluster.image.topics.byName(name);
  if (topic === undefined || changedConfigs(cluster, declared).length > 0) return undefined;
  let state = topic.id;
  let count = 0n;
  for (const { partition, partitionEpoch } of topic.partitions) {
    const log = findLog(cluster, name, partition);
    if (log === undefined) return undefined;
    const { retentionMs } = log.config;
    if (records.length > 0 && retentionMs >= 0 && retentionMs < minRetentionMs) return undefined;
    count += log.logEndOffset;
    state += ` ${partitionEpoch}:${log.logStartOffset}:${log.segments.size}`;
  }
  return count === BigInt(records.length) ? state : undefined;
}
