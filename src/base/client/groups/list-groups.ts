import { errorSentence, KafkaError } from '#protocol';
import { describeGroups } from '#protocol/apis/describe-groups.ts';
import { listGroups } from '#protocol/apis/list-groups.ts';
import { chunksOf } from '#text';
import { type Cluster, maxConcurrentBrokers } from '../cluster.ts';
import { listFromEachBroker } from '../read-metadata.ts';
import { emptyIfRetriable, withRetry } from '../retry.ts';
import { describeGroupsOf } from './describe-groups.ts';

/** A group without its members. */
export interface GroupState {
  readonly groupId: string;
  /** Type of the group in lower case: classic, consumer, share or streams. */
  readonly type: string;
  readonly state: string;
  readonly protocolType: string;
  /** Broker id of the group coordinator. */
  readonly coordinator: number;
}

export interface ListedGroup extends GroupState {
  /** Number of group members. Null if unknown. */
  readonly members: number | null;
}

/**
 * Lists the groups of all brokers, sorted by group id.
 * @throws KafkaError, NetworkError if a broker does not return its groups
 */
export function listAllGroups(cluster: Cluster): Promise<ListedGroup[]> {
  return listFromAllBrokers(cluster, async (broker) => {
    const listed = await listGroupsOfBroker(cluster, broker);
    const counts = new Map(await countMembers(cluster, broker, listed));
    return listed.map((group) => ({ ...group, members: counts.get(group.groupId) ?? null }));
  });
}

/** Lists the groups of all brokers like {@link listAllGroups}, but without their members, which is faster if there are many groups. */
export function listGroupStates(cluster: Cluster): Promise<GroupState[]> {
  return listFromAllBrokers(cluster, (broker) => listGroupsOfBroker(cluster, broker));
}

/** Like {@link listGroupStates}, but omits the groups of brokers that cannot list them at the moment, and does not retry. */
export function listReachableGroups(cluster: Cluster): Promise<GroupState[]> {
  return listFromEachBroker(cluster, (broker) => listGroupsOfBroker(cluster, broker).catch(emptyIfRetriable));
}

/** Counts the members of the given groups. Omits groups that were deleted or have moved to another coordinator. */
export async function countGroupMembers(cluster: Cluster, groups: readonly GroupState[]): Promise<Map<string, number>> {
  const count = (coordinator: number, batch: GroupState[]) => countMembers(cluster, coordinator, batch).catch(emptyIfRetriable);
  return new Map(await askCoordinators(cluster, groups, groups.length, count));
}

/** Finds the groups that the client may list, but not describe. Any broker can tell, because it checks the ACLs before the coordinator. */
export async function findForbiddenGroups(cluster: Cluster, groupIds: readonly string[]): Promise<Set<string>> {
  if (groupIds.length === 0) return new Set();
  const groups = await cluster.send('anyone', describeGroups, { groups: [...groupIds] }).then(({ groups }) => groups, emptyIfRetriable);
  return new Set(groups.filter(({ errorCode }) => errorCode === 'GROUP_AUTHORIZATION_FAILED').map(({ groupId }) => groupId));
}

/** Calls `ask` for batches of groups with the same coordinator, several at a time, and joins the results. */
export async function askCoordinators<Result>(
  cluster: Cluster,
  groups: readonly GroupState[],
  groupsPerRequest: number,
  ask: (coordinator: number, batch: GroupState[]) => Promise<readonly Result[]>,
): Promise<Result[]> {
  const batches = [...Map.groupBy(groups, ({ coordinator }) => coordinator).values()].flatMap((all) => chunksOf(all, groupsPerRequest));
  const askOne = (batch: GroupState[]) => ask(batch[0]!.coordinator, batch);
  return (await cluster.clock.scheduler.map(batches, askOne, { parallel: maxConcurrentBrokers })).flat();
}

async function listFromAllBrokers<Group extends GroupState>(
  cluster: Cluster,
  list: (broker: number) => Promise<Group[]>,
): Promise<Group[]> {
  const groups = await withRetry(cluster, 'read', () => listFromEachBroker(cluster, list));
  // Remove duplicates, because two brokers may list a group while its coordinator moves.
  return [...new Map(groups.map((group) => [group.groupId, group])).values()].sort((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

/** Lists the groups that a broker coordinates. @throws KafkaError, NetworkError */
export async function listGroupsOfBroker(cluster: Cluster, broker: number): Promise<GroupState[]> {
  const { errorCode, groups } = await cluster.send(broker, listGroups, { statesFilter: [], typesFilter: [] });
  if (errorCode !== 'NONE') throw new KafkaError(errorCode, `broker ${broker} cannot list its groups: ${errorSentence(errorCode)}`);
  return groups.map(({ groupId, protocolType, groupState, groupType }) => ({
    groupId,
    type: groupType === '' ? 'classic' : groupType.toLowerCase(),
    state: groupState,
    protocolType,
    coordinator: broker,
  }));
}

/** Counts the members of groups. A group that was deleted in the meantime is omitted. */
async function countMembers(cluster: Cluster, broker: number, groups: readonly GroupState[]): Promise<[groupId: string, count: number][]> {
  return (await describeGroupsOf(cluster, broker, groups)).map(({ groupId, members }) => [groupId, members.length]);
}
