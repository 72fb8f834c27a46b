/** Extracts what the coordinator knows for certain about the members of a group, for the lag diagnosis. */
import type { DescribedGroup, GroupMember } from '#client/groups/describe-groups.ts';
import { stripLeadingSlash } from '#client/groups/non-empty-group.ts';
import { nameOf, type TopicPartition } from '#client/metadata.ts';
import type { GroupSnapshot } from '#coordinators';
import type { MetadataImage } from '#metadata';
import type { Clock } from '#platform';
import type { GroupHistory } from '#protocol/extensions/group-history.ts';
import { idKey } from '#util';
import type { Owner } from './partition-facts.ts';

/**
 * Maximum number of examples in a lag diagnosis. The limit applies separately to members, to subscriptions, and to the topics of each
 * subscription.
 */
const maxExamples = 4;

export interface OwnedPartition extends TopicPartition {
  readonly owner: Owner | undefined;
}

/** Lists the assigned partitions. For a stable group, it adds the subscribed partitions that have no owner. */
export function listOwners(group: DescribedGroup | undefined, image: MetadataImage): OwnedPartition[] {
  if (group === undefined || group.type === 'share') return [];
  const owned = group.members.flatMap((member) => {
    // kafkajs assigns the topics of the group leader to all members. A member ignores assigned topics to which it has not subscribed.
    const accepted = group.type === 'classic' && member.subscription !== null ? new Set(member.subscription) : undefined;
    const owner = identityOf(member);
    return (member.partitions ?? []).filter(({ topic }) => accepted?.has(topic) ?? true).map((place) => ({ ...place, owner }));
  });
  if (group.state !== 'Stable' || group.members.some(({ partitions }) => partitions === null)) return owned;
  const names = new Set(owned.map(nameOf));
  const subscribed = [...new Set(group.members.flatMap(({ subscription }) => subscription ?? []))].flatMap(
    (topic) => image.topics.byName(topic)?.partitions.map(({ partition }) => ({ topic, partition, owner: undefined })) ?? [],
  );
  return [...owned, ...subscribed.filter((place) => !names.has(nameOf(place)))];
}

/** Lists the members for which a rebalance has waited longest. */
export function listAwaitedMembers(group: GroupSnapshot, members: readonly GroupMember[], clock: Clock): GroupHistory['awaitedMembers'] {
  const awaited = group.awaitedMembers({ wall: clock.now(), monotonic: clock.monotonic() }).sort((a, b) => b.waitedMs - a.waitedMs);
  return awaited.slice(0, maxExamples).flatMap((wait) => {
    const member = members.find(({ memberId }) => memberId === wait.memberId);
    return member === undefined ? [] : [{ ...identityOf(member), ...wait }];
  });
}

/** Lists the different subscriptions among the members of a group. Lists nothing if all known subscriptions are equal. */
export function listDifferentSubscriptions(members: readonly GroupMember[]): GroupHistory['subscriptions'] {
  const known = members.filter(({ subscription }) => subscription !== null);
  const kinds = [...Map.groupBy(known, ({ subscription }) => idKey(subscription!.toSorted().join())).values()].slice(0, maxExamples);
  if (kinds.length < 2) return [];
  const sets = kinds.map(([first]) => new Set(first!.subscription));
  const isCommon = (topic: string) => sets.every((set) => set.has(topic));
  return kinds.map((kind, index) => ({
    clientId: kind[0]!.clientId,
    members: kind.length,
    topics: [...sets[index]!].sort((a, b) => Number(isCommon(a)) - Number(isCommon(b))).slice(0, maxExamples),
    topicCount: sets[index]!.size,
  }));
}

function identityOf({ memberId, clientId, host }: GroupMember): Owner {
  return { memberId, clientId, host: stripLeadingSlash(host) };
}
