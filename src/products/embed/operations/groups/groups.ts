import { deleteGroup } from '#admin';
import { type DescribedGroup, describeGroupsOf, type GroupMember, listReachableGroups, sendToCoordinator } from '#client';
import { ignoreError } from '#platform';
import { consumerGroupHeartbeat } from '#protocol/apis/consumer-group-heartbeat.ts';
import { leaveGroup } from '#protocol/apis/leave-group.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { streamsGroupHeartbeat } from '#protocol/apis/streams-group-heartbeat.ts';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import type { ClientActivity } from '../../faults/client-activity.ts';
import { retryUntil } from '../waits/wait-until.ts';

/** Describes the groups of all coordinators that answer. @throws KafkaError, NetworkError */
export async function describeAllGroups(cluster: DirectCluster): Promise<DescribedGroup[]> {
  const byCoordinator = Map.groupBy(await listReachableGroups(cluster), ({ coordinator }) => coordinator);
  return (await Promise.all([...byCoordinator].map(([id, groups]) => describeGroupsOf(cluster, id, groups)))).flat();
}

/**
 * Removes the group members whose clients have stopped. Deletes each group that then has no members.
 * @returns the remaining members
 */
export function resetGroups(cluster: DirectCluster, clients: ClientActivity): Promise<GroupMember[]> {
  clients.onNewMember.clear();
  return retryUntil(cluster.clock, 'deleting unused groups', async () => {
    const groups = await describeAllGroups(cluster);
    return { found: (await Promise.all(groups.map((group) => resetGroup(cluster, clients, group)))).flat() };
  });
}

async function resetGroup(cluster: DirectCluster, clients: ClientActivity, group: DescribedGroup): Promise<GroupMember[]> {
  const { groupId } = group;
  const presenceOf = ({ memberId }: GroupMember) => clients.presenceOf(groupId, memberId);
  const { connected = [], lost = [], gone = [] } = Object.groupBy(group.members, presenceOf);
  const pending = [...clients.pendingMembers].flatMap(([memberId, ownGroup]) => (ownGroup === groupId ? { memberId } : []));
  const abandoned = pending.filter(({ memberId }) => clients.presenceOf(groupId, memberId) === 'gone');
  await removeMembers(cluster, group, [...abandoned, ...gone]);
  for (const { memberId } of abandoned) clients.pendingMembers.delete(memberId);
  if (connected.length + lost.length === 0) await deleteGroup(cluster, groupId);
  // Keep members that a fault has disconnected, because they may reconnect. Remove them when a new consumer joins, so that the rebalance
  // does not wait for their session timeout.
  const removeLost = () =>
    removeMembers(
      cluster,
      group,
      lost.filter((member) => presenceOf(member) !== 'connected'),
    );
  if (lost.some(({ memberId }) => clients.hasSuccessor(groupId, memberId))) await removeLost();
  // Ignore a failed removal, because the session timeout still removes these members.
  else if (lost.length > 0) clients.onNewMember.set(groupId, () => void removeLost().catch(ignoreError));
  return [...connected, ...lost];
}

/** Leaves the group on behalf of these members. An error in a response means that the member has left already. */
export async function removeMembers(
  cluster: DirectCluster,
  { groupId, type }: Pick<DescribedGroup, 'groupId' | 'type'>,
  members: readonly Pick<GroupMember, 'memberId'>[],
): Promise<void> {
  for (const { memberId } of members) {
    const heartbeat = { groupId, memberId, memberEpoch: -1 };
    if (type === 'share') await sendToCoordinator(cluster, groupId, shareGroupHeartbeat, heartbeat, (response) => response);
    else if (type === 'streams')
      await sendToCoordinator(
        cluster,
        groupId,
        streamsGroupHeartbeat,
        { ...heartbeat, endpointInformationEpoch: 0 },
        (response) => response,
      );
    else if (type === 'consumer') await sendToCoordinator(cluster, groupId, consumerGroupHeartbeat, heartbeat, (response) => response);
    else await sendToCoordinator(cluster, groupId, leaveGroup, { groupId, members: [{ memberId }] }, (response) => response);
  }
}
