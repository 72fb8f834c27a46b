import { getOrInsert } from '#util';
import type { TopicsImage } from '../decision-builder.ts';

/** Assigned partitions, as a set of partition numbers for each topic id. Topics without assigned partitions are omitted. */
export type Assignment = ReadonlyMap<string, ReadonlySet<number>>;

export interface TopicPartitions {
  readonly topicId: string;
  readonly partitions: readonly number[];
}

export const emptyAssignment: Assignment = new Map();

/** The member epoch in which each partition was assigned to the member, by topic id and partition (KIP-1251). */
export type AssignmentEpochs = ReadonlyMap<string, ReadonlyMap<number, number>>;

export const emptyAssignmentEpochs: AssignmentEpochs = new Map();

/**
 * Updates the assignment epochs after a new assignment. Newly assigned partitions get `epoch`. All other partitions of the member keep
 * their earlier epoch.
 */
export function updateAssignmentEpochs(assignment: Assignment, known: AssignmentEpochs, epoch: number): AssignmentEpochs {
  const epochs = new Map<string, Map<number, number>>();
  for (const [topicId, partitions] of assignment) {
    const knownOfTopic = known.get(topicId);
    epochs.set(topicId, new Map(Array.from(partitions, (partition) => [partition, knownOfTopic?.get(partition) ?? epoch])));
  }
  return epochs;
}

const none: ReadonlySet<number> = new Set();

export function toAssignment(topics: readonly TopicPartitions[]): Assignment {
  const assignment = new Map<string, Set<number>>();
  for (const { topicId, partitions } of topics) {
    if (partitions.length === 0) continue;
    const known = getOrInsert(assignment, topicId, () => new Set());
    for (const partition of partitions) known.add(partition);
  }
  return assignment;
}

/** Converts an assignment to sorted arrays, so that equal assignments are encoded as equal bytes. */
export function toTopicPartitions(assignment: Assignment): { topicId: string; partitions: number[] }[] {
  return [...assignment]
    .map(([topicId, partitions]) => ({ topicId, partitions: [...partitions].sort((a, b) => a - b) }))
    .sort((a, b) => (a.topicId < b.topicId ? -1 : 1));
}

function partitionsOf(assignment: Assignment, topicId: string): ReadonlySet<number> {
  return assignment.get(topicId) ?? none;
}

export function isAssigned(assignment: Assignment, topicId: string, partition: number): boolean {
  return partitionsOf(assignment, topicId).has(partition);
}

export function* eachPartition(assignment: Assignment): Generator<[string, number]> {
  for (const [topicId, partitions] of assignment) for (const partition of partitions) yield [topicId, partition];
}

export function filterPartitions(assignment: Assignment, keeps: (topicId: string, partition: number) => boolean): Assignment {
  const kept = new Map<string, Set<number>>();
  for (const [topicId, partition] of eachPartition(assignment)) {
    if (!keeps(topicId, partition)) continue;
    getOrInsert(kept, topicId, () => new Set()).add(partition);
  }
  return kept;
}

export function mergeAssignments(a: Assignment, b: Assignment): Assignment {
  const all = new Map([...a].map(([topicId, partitions]) => [topicId, new Set(partitions)]));
  for (const [topicId, partition] of eachPartition(b)) getOrInsert(all, topicId, () => new Set()).add(partition);
  return all;
}

export function isSubset(a: Assignment, b: Assignment): boolean {
  for (const [topicId, partition] of eachPartition(a)) if (!isAssigned(b, topicId, partition)) return false;
  return true;
}

export function isSameAssignment(a: Assignment, b: Assignment): boolean {
  return isSubset(a, b) && isSubset(b, a);
}

export function partitionCountOf(assignment: Assignment): number {
  let size = 0;
  for (const partitions of assignment.values()) size += partitions.size;
  return size;
}

/** An assignment with topic names, for the describe APIs. */
export interface DescribedAssignment {
  readonly topicPartitions: readonly { readonly topicId: string; readonly topicName: string; readonly partitions: readonly number[] }[];
}

/** Adds the topic names to an assignment. Omits deleted topics. */
export function describeAssignment(assignment: Assignment, topics: TopicsImage): DescribedAssignment {
  return {
    topicPartitions: toTopicPartitions(assignment).flatMap(({ topicId, partitions }) => {
      const topic = topics.byId(topicId);
      return topic === undefined ? [] : [{ topicId, topicName: topic.name, partitions }];
    }),
  };
}
