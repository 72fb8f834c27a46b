import type { TopicPartitions } from './consumer-protocol.ts';

/** A group member with its subscription, as the group leader receives it in the JoinGroup response. */
export interface AssignableMember {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
  readonly topics: readonly string[];
  readonly ownedPartitions: readonly TopicPartitions[];
  readonly generationId: number;
}

interface TopicSize {
  readonly name: string;
  readonly partitions: number;
}

/**
 * Range assignor: splits the partitions of each topic into one range per member. With this assignor, members revoke all partitions before
 * they rejoin.
 */
export function assignRanges(members: readonly AssignableMember[], topics: readonly TopicSize[]): Map<string, TopicPartitions[]> {
  const order = members.map(({ memberId }) => memberId).sort();
  const assigned = new Map(order.map((memberId) => [memberId, [] as TopicPartitions[]]));
  for (const { name, partitions } of topics)
    for (const [index, memberId] of order.entries()) {
      const from = Math.floor((index * partitions) / order.length);
      const to = Math.floor(((index + 1) * partitions) / order.length);
      const own = Array.from({ length: to - from }, (_, at) => from + at);
      if (own.length > 0) assigned.get(memberId)!.push({ topic: name, partitions: own });
    }
  return assigned;
}

/**
 * Cooperative sticky assignor (KIP-429): members keep their partitions unless they have more than their share. A partition that a member
 * must revoke gets its new owner in the next generation.
 */
export function assignCooperativeSticky(
  members: readonly AssignableMember[],
  topics: readonly TopicSize[],
): Map<string, TopicPartitions[]> {
  const all = topics.flatMap(({ name, partitions }) => Array.from({ length: partitions }, (_, partition) => `${name}/${partition}`));
  const owners = findOwners(members);
  const quota = Math.ceil(all.length / members.length);
  const assigned = new Map(
    members
      .map(({ memberId }) => memberId)
      .sort()
      .map((memberId) => [memberId, [] as string[]]),
  );
  for (const partitionKey of all) {
    const owner = owners.get(partitionKey);
    if (owner !== undefined && assigned.get(owner)!.length < quota) assigned.get(owner)!.push(partitionKey);
  }
  const kept = new Set([...assigned.values()].flat());
  for (const partitionKey of all.filter((each) => !kept.has(each))) {
    const [least] = [...assigned.keys()].sort((a, b) => assigned.get(a)!.length - assigned.get(b)!.length);
    // Add the partition to its new owner now, so that the partitions are distributed evenly.
    // If another member still owns the partition, the filter below leaves the partition unassigned in this generation.
    assigned.get(least!)!.push(partitionKey);
  }
  return new Map(
    Array.from(assigned, ([memberId, partitionKeys]) => [
      memberId,
      groupByTopic(partitionKeys.filter((partitionKey) => owners.get(partitionKey) === undefined || owners.get(partitionKey) === memberId)),
    ]),
  );
}

/**
 * Finds the owner of each partition in the latest generation. If two members report that they own the same partition, the partition has no
 * owner.
 */
function findOwners(members: readonly AssignableMember[]): Map<string, string> {
  const reports = new Map<string, { memberId: string; generationId: number }[]>();
  for (const { memberId, generationId, ownedPartitions } of members)
    for (const { topic, partitions } of ownedPartitions)
      for (const partition of partitions) {
        const partitionKey = `${topic}/${partition}`;
        reports.set(partitionKey, [...(reports.get(partitionKey) ?? []), { memberId, generationId }]);
      }
  const owners = new Map<string, string>();
  for (const [partitionKey, all] of reports) {
    const latest = Math.max(...all.map(({ generationId }) => generationId));
    const [first, ...others] = all.filter(({ generationId }) => generationId === latest);
    if (others.length === 0) owners.set(partitionKey, first!.memberId);
  }
  return owners;
}

function groupByTopic(partitionKeys: readonly string[]): TopicPartitions[] {
  const topics = Map.groupBy(partitionKeys, (partitionKey) => partitionKey.slice(0, partitionKey.lastIndexOf('/')));
  return Array.from(topics, ([topic, own]) => ({
    topic,
    partitions: own.map((partitionKey) => Number(partitionKey.slice(partitionKey.lastIndexOf('/') + 1))),
  }));
}
