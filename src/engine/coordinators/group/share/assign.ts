import { getOrInsert, IdMap, type Steps } from '#util';
import type { Assignment } from '../modern/assignment.ts';

interface AssignableMember {
  readonly memberId: string;
  /** Ids of the topics that the member subscribes to. */
  readonly topicIds: readonly string[];
}

/**
 * Assigns partitions to the members of a share group. Each partition gets at least one member. If there are more members than partitions,
 * several members share a partition, so that no member is idle (Kafka's assignor `simple`).
 */
export function* assignSharePartitions(
  members: readonly AssignableMember[],
  partitionsOf: (topicId: string) => readonly number[],
): Steps<Map<string, Assignment>> {
  const sorted = [...members].sort((a, b) => (a.memberId < b.memberId ? -1 : 1));
  const assigned = new IdMap(sorted.map(({ memberId }) => [memberId, new Map<string, Set<number>>()]));
  const partitionsOfMember = new IdMap<string, number>();
  const membersOfPartition = new Map<string, number>();
  const assign = (memberId: string, topicId: string, partition: number) => {
    const topics = assigned.get(memberId)!;
    getOrInsert(topics, topicId, () => new Set()).add(partition);
    partitionsOfMember.set(memberId, (partitionsOfMember.get(memberId) ?? 0) + 1);
    const name = `${topicId}:${partition}`;
    membersOfPartition.set(name, (membersOfPartition.get(name) ?? 0) + 1);
  };
  const subscribers = new Map<string, string[]>();
  for (const { memberId, topicIds } of sorted) for (const topicId of topicIds) getOrInsert(subscribers, topicId, () => []).push(memberId);
  for (const [topicId, memberIds] of subscribers)
    for (const partition of partitionsOf(topicId)) {
      assign(
        leastBy(memberIds, (id) => partitionsOfMember.get(id) ?? 0),
        topicId,
        partition,
      );
      yield;
    }
  for (const { memberId, topicIds } of sorted) {
    if (partitionsOfMember.has(memberId)) continue;
    const partitions = topicIds.flatMap((topicId) => partitionsOf(topicId).map((partition) => ({ topicId, partition })));
    if (partitions.length === 0) continue;
    const { topicId, partition } = leastBy(partitions, (each) => membersOfPartition.get(`${each.topicId}:${each.partition}`) ?? 0);
    assign(memberId, topicId, partition);
    yield;
  }
  return assigned;
}

/** Returns the item for which `numberOf` is lowest. The first item wins a tie. */
function leastBy<Item>(items: readonly Item[], numberOf: (item: Item) => number): Item {
  return items.reduce((least, item) => (numberOf(item) < numberOf(least) ? item : least));
}
