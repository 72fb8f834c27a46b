/** The conditions behind `waitFor.group` and `waitFor.lag`. */
import { committedOffsets, type DescribedGroup, describeGroupWithLag, lagOf, nameOf, type TopicPartition } from '#client';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import type { ClientActivity } from '../../faults/client-activity.ts';
import { describeAllGroups } from './groups.ts';

/**
 * A reason why a new record might not reach a group. If `isCertain` is false, the application may have caused the obstacle on purpose, so
 * it may never go away.
 */
interface Obstacle {
  readonly reason: string;
  readonly isCertain: boolean;
}

/**
 * Checks that the members of a stable group would receive a new record. Most clients start at the latest offset, and look up that offset
 * only after the rebalance. So this function requires a first fetch, which shows that the lookup is done. Paused partitions are an
 * exception: clients look up their offsets, but never fetch them.
 */
export async function findObstacle(cluster: DirectCluster, clients: ClientActivity, group: DescribedGroup): Promise<Obstacle | undefined> {
  // Skip groups with another protocol, such as Kafka Connect groups, because they assign no partitions.
  if (group.members.some(({ partitions }) => partitions === null)) return undefined;
  const assigned = group.members.flatMap(({ partitions }) => partitions!);
  if (assigned.length === 0) return { reason: 'its members have no partitions. Create their topics before they start', isCertain: true };
  const obstacle = group.type === 'share' ? await findUnstartedShare(cluster, group) : await findUnfetched(cluster, clients, group);
  // An unassigned partition may mean that a cooperative rebalance is between its two rounds. Mark this obstacle as uncertain, because a
  // custom assignor may leave partitions unassigned on purpose.
  const [unassigned] = otherPartitions(cluster, assigned);
  return obstacle ?? (unassigned && { reason: `${nameOf(unassigned)} is not assigned`, isCertain: false });
}

/** Whether a group has nothing to read, because none of its topics exists. */
export function isIdle({ image }: DirectCluster, { members }: DescribedGroup): boolean {
  return members.every(
    ({ partitions, subscription }) => partitions?.length === 0 && subscription?.every((name) => !image.topics.byName(name)),
  );
}

async function findUnstartedShare(cluster: DirectCluster, { groupId }: DescribedGroup): Promise<Obstacle | undefined> {
  const unstarted = (await describeGroupWithLag(cluster, groupId)).offsets.find(({ currentOffset }) => (currentOffset ?? -1n) < 0n);
  return unstarted && { reason: `no member has fetched ${nameOf(unstarted)} yet`, isCertain: true };
}

async function findUnfetched(cluster: DirectCluster, clients: ClientActivity, group: DescribedGroup): Promise<Obstacle | undefined> {
  const committed = new Set((await committedOffsets(cluster, group.groupId)).map(nameOf));
  const owned = ownersIn(group)
    .map((each) => ({ ...each, fetchers: clients.countFetchers(each.memberId, each.name) }))
    .filter(
      ({ fetchers, memberId, name, assigned }) => fetchers !== 0 || !clients.hasPaused(memberId, name, assigned, committed.has(name)),
    );
  const unfetched = owned.find(({ fetchers }) => fetchers === 0);
  if (unfetched !== undefined) return { reason: `client ${unfetched.clientId} has not fetched ${unfetched.name} yet`, isCertain: true };
  // Require as many fetchers as there are members with this client id, unless one of those members has paused the partition. A Fetch
  // request identifies its sender only by the client id, which members of different groups often share.
  const all = (await describeAllGroups(cluster)).filter(({ type }) => type !== 'share').flatMap(ownersIn);
  const connected = Map.groupBy(
    all.filter(({ groupId, memberId }) => clients.presenceOf(groupId, memberId) !== 'gone'),
    ({ name }) => name,
  );
  const unclear = owned.find(
    ({ name, clientId, fetchers = Number.POSITIVE_INFINITY }) =>
      fetchers < (connected.get(name) ?? []).filter((other) => other.clientId === clientId).length,
  );
  return (
    unclear && { reason: `not all consumers with the client id ${unclear.clientId} have fetched ${unclear.name} yet`, isCertain: false }
  );
}

function ownersIn({ groupId, members }: DescribedGroup) {
  return members.flatMap(({ memberId, clientId, partitions }) =>
    (partitions ?? []).map(nameOf).map((name, _, assigned) => ({ groupId, memberId, clientId, name, assigned })),
  );
}

/** Describes the partitions in which a group's lag exceeds `maxLag`. Returns undefined if there are none. */
export async function explainLag(
  cluster: DirectCluster,
  groupId: string,
  maxLag: bigint,
  only: string | undefined,
): Promise<string | undefined> {
  const { group, offsets } = await describeGroupWithLag(cluster, groupId);
  // Wait until the rebalance ends, because members report no assignment during a rebalance. Without the assignment, a topic that has no
  // committed offset would be missed.
  if (only === undefined && group.state !== 'Stable' && group.state !== 'Empty') return `state ${group.state}`;
  const known = offsets.filter(({ topic }) => only === undefined || topic === only);
  if (known.length === 0) return 'no committed offsets';
  const others = await lagOf(
    cluster,
    otherPartitions(cluster, known).map((partition) => ({ ...partition, offset: null })),
  );
  const all = [...known, ...others.map((partition) => ({ ...partition, currentOffset: null }))];
  // If there is no commit, or the commit is from before a reset, count the lag from the log start offset.
  const fromStart = all.filter(({ currentOffset, logStartOffset }) => (currentOffset ?? -1n) < (logStartOffset ?? 0n));
  const recounted = await lagOf(
    cluster,
    fromStart.map(({ topic, partition, logStartOffset }) => ({ topic, partition, offset: logStartOffset })),
  );
  const lags = new Map([...all, ...recounted].map((each) => [nameOf(each), each.lag]));
  const behind = all.filter((each) => (lags.get(nameOf(each)) ?? maxLag + 1n) > maxLag);
  return (
    behind.map((each) => `${nameOf(each)} at ${each.currentOffset ?? 'no offset'} of ${each.logEndOffset ?? 'unknown'}`).join(', ') ||
    undefined
  );
}

/** Returns the remaining partitions of the topics in `given`, that is, those that `given` does not list. */
function otherPartitions({ image }: DirectCluster, given: readonly TopicPartition[]): TopicPartition[] {
  const names = new Set(given.map(nameOf));
  return [...new Set(given.map(({ topic }) => topic))]
    .flatMap((topic) => image.topics.byName(topic)?.partitions.map((_, partition) => ({ topic, partition })) ?? [])
    .filter((partition) => !names.has(nameOf(partition)));
}
