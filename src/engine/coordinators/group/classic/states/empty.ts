import { KafkaError } from '#protocol';
import { prepareRebalance } from '../rebalance.ts';
import type { ClassicState, RebalancingGroup } from '../state.ts';

function rejectUnknownMember({ groupId }: RebalancingGroup): never {
  throw new KafkaError('UNKNOWN_MEMBER_ID', `group ${groupId} has no members`);
}

/** The Empty state: the group has no members, but may have committed offsets. Clients that are not group members can commit offsets. */
export const empty: ClassicState = {
  name: 'Empty',
  canJoin: () => true,
  rejoin: rejectUnknownMember,
  staticMemberReplaced: rejectUnknownMember,
  sync: rejectUnknownMember,
  heartbeat: rejectUnknownMember,
  checkCommit: rejectUnknownMember,
  memberRemoved() {},
  memberAdded: prepareRebalance,
};
