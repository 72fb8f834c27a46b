import { KafkaError } from '#protocol';
import { getOrInsert } from '#util';
import { TopicProblem } from './topic-problem.ts';
import type { Subtopology } from './topology.ts';

/** Returns the number of partitions of an existing topic, or undefined. */
export type CountPartitions = (topic: string) => number | undefined;

/**
 * Decides how many partitions the repartition topics and changelog topics of a topology need.
 * @param existing the source topics, which must exist
 * @throws TopicProblem if copartitioned topics have different numbers of partitions; KafkaError STREAMS_INVALID_TOPOLOGY
 */
export function decidePartitionCounts(subtopologies: readonly Subtopology[], existing: CountPartitions): ReadonlyMap<string, number> {
  const counts = countRepartitionTopics(subtopologies, existing);
  for (const subtopology of subtopologies) alignCopartitionedTopics(subtopology, counts, existing);
  for (const subtopology of subtopologies) {
    const tasks = countTasks(subtopology, counts, existing);
    for (const { name } of subtopology.stateChangelogTopics) counts.set(name, tasks);
  }
  return counts;
}

/** A subtopology has as many tasks as its largest source topic has partitions. */
export function countTasks(
  { sourceTopics, repartitionSourceTopics }: Subtopology,
  counts: ReadonlyMap<string, number>,
  existing: CountPartitions,
): number {
  let tasks = 0;
  for (const name of sourceTopics) tasks = Math.max(tasks, existing(name) ?? 0);
  for (const { name } of repartitionSourceTopics) tasks = Math.max(tasks, counts.get(name) ?? 0);
  return tasks;
}

/**
 * Decides the partition count of each repartition topic. Uses the count that the application sets, or else the count of the largest
 * upstream topic. The search starts at the largest source topics, so the first count that reaches a subtopology is final. Each subtopology
 * is visited only once, even if there are cycles.
 */
function countRepartitionTopics(subtopologies: readonly Subtopology[], existing: CountPartitions): Map<string, number> {
  const counts = new Map<string, number>();
  const readers = new Map<string, Subtopology[]>();
  for (const subtopology of subtopologies) {
    for (const { name, partitions } of subtopology.repartitionSourceTopics) {
      if (partitions > 0) counts.set(name, partitions);
      getOrInsert(readers, name, () => []).push(subtopology);
    }
  }
  const starts = subtopologies.map((subtopology) => ({ subtopology, partitions: countTasks(subtopology, counts, existing) }));
  const visited = new Set<Subtopology>();
  for (const { subtopology: start, partitions } of starts.sort((a, b) => b.partitions - a.partitions)) {
    if (partitions === 0) break;
    const pending = [start];
    for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
      if (visited.has(next)) continue;
      visited.add(next);
      for (const topic of next.repartitionSinkTopics) {
        if (counts.has(topic)) continue;
        counts.set(topic, partitions);
        for (const reader of readers.get(topic) ?? []) pending.push(reader);
      }
    }
  }
  for (const topic of readers.keys()) {
    if (!counts.has(topic))
      throw new KafkaError('STREAMS_INVALID_TOPOLOGY', `no source topic determines the number of partitions of repartition topic ${topic}`);
  }
  return counts;
}

/** Gives the repartition topics of each copartition group the same number of partitions as the other topics in the group. */
function alignCopartitionedTopics(subtopology: Subtopology, counts: Map<string, number>, existing: CountPartitions): void {
  for (const group of subtopology.copartitionGroups) {
    const sources = group.sourceTopics.map((index) => subtopology.sourceTopics[index]!);
    const repartitioned = group.repartitionSourceTopics.map((index) => subtopology.repartitionSourceTopics[index]!);
    const fixed = [
      ...sources.map((name) => [name, existing(name) ?? 0] as const),
      ...repartitioned.filter(({ partitions }) => partitions > 0).map(({ name, partitions }) => [name, partitions] as const),
    ];
    const different = fixed.find(([, partitions]) => partitions !== fixed[0]![1]);
    if (different !== undefined) {
      const [a, b] = [fixed[0]!, different].map(([name, partitions]) => `${name} has ${partitions} partitions`);
      throw new TopicProblem(
        'incorrectlyPartitionedTopics',
        `Copartitioned topics need the same number of partitions, but ${a}, and ${b}.`,
      );
    }
    const partitions = fixed[0]?.[1] ?? repartitioned.reduce((most, { name }) => Math.max(most, counts.get(name)!), 0);
    for (const { name } of repartitioned) counts.set(name, partitions);
  }
}
