import { KafkaError } from '#protocol';
import { waitForJoin } from '../join-group.ts';
import { haveSameProtocols } from '../member.ts';
import { prepareRebalance } from '../rebalance.ts';
import { joinResponse } from '../responses.ts';
import { restartSessionTimeout } from '../sessions.ts';
import type { ClassicState } from '../state.ts';
import { waitForAssignment } from '../sync-group.ts';

/** CompletingRebalance: a new generation has started, and its members wait for the assignment from the group leader. */
export const completingRebalance: ClassicState = {
  name: 'CompletingRebalance',
  canJoin: (group, maxSize, member) => member !== undefined || group.members.size < maxSize,

  /**
   * If a member rejoins with unchanged protocols, it has probably lost the JoinGroup response, so the coordinator sends the response again.
   * If the protocols have changed, another rebalance starts.
   */
  rejoin(group, member, join, builder) {
    if (haveSameProtocols(member.protocols, join.protocols)) {
      restartSessionTimeout(group, member, builder);
      builder.respond(joinResponse(group, member));
      return;
    }
    waitForJoin(group, member, join, builder);
    prepareRebalance(group, builder);
  },

  /**
   * A static member that restarts during CompletingRebalance causes another rebalance. The group leader may already be computing an
   * assignment for the member's old member id.
   */
  staticMemberReplaced(group, _previous, member, join, builder) {
    waitForJoin(group, member, join, builder);
    prepareRebalance(group, builder);
  },

  sync: waitForAssignment,
  heartbeat: restartSessionTimeout,

  /** Rejects offset commits with REBALANCE_IN_PROGRESS, because no member of the new generation has an assignment yet. */
  checkCommit() {
    throw new KafkaError('REBALANCE_IN_PROGRESS');
  },

  memberRemoved: prepareRebalance,
  memberAdded: prepareRebalance,
};
