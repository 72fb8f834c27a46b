import { KafkaError } from '#protocol';
import { waitForJoin } from '../join-group.ts';
import { completeRebalanceIfAllJoined } from '../rebalance.ts';
import { restartSessionTimeout } from '../sessions.ts';
import type { ClassicState } from '../state.ts';

/** The PreparingRebalance state: all members must rejoin. Every JoinGroup request stays pending until the last member has rejoined. */
export const preparingRebalance: ClassicState = {
  name: 'PreparingRebalance',

  /** Allows at most group.max.size members to join the rebalance. A member that has already joined may repeat its JoinGroup request. */
  canJoin: (group, maxSize, member) =>
    group.members.size < maxSize || member?.pendingJoinId !== undefined || group.joinedMemberCount < maxSize,

  rejoin(group, member, join, builder) {
    waitForJoin(group, member, join, builder);
    completeRebalanceIfAllJoined(group, builder);
  },

  staticMemberReplaced(group, _previous, member, join, builder) {
    waitForJoin(group, member, join, builder);
    completeRebalanceIfAllJoined(group, builder);
  },

  sync() {
    throw new KafkaError('REBALANCE_IN_PROGRESS');
  },

  heartbeat(group, member, builder) {
    restartSessionTimeout(group, member, builder);
    throw new KafkaError('REBALANCE_IN_PROGRESS');
  },

  /** Accepts offset commits, because members commit the offsets of the previous generation before they rejoin. */
  checkCommit: (group, member, builder) => restartSessionTimeout(group, member, builder),
  memberRemoved: completeRebalanceIfAllJoined,

  memberAdded(group, builder) {
    if (group.isInitialDelayRunning) group.hasNewMembers = true;
    completeRebalanceIfAllJoined(group, builder);
  },
};
