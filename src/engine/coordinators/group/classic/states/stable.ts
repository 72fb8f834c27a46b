import { IdMap } from '#util';
import { waitForJoin } from '../join-group.ts';
import { haveSameProtocols } from '../member.ts';
import { markMemberSynced, prepareRebalance } from '../rebalance.ts';
import { joinErrorResponse, joinResponse, syncResponse } from '../responses.ts';
import { restartSessionTimeout } from '../sessions.ts';
import type { ClassicState } from '../state.ts';

/** Stable: all members of the group have their assignment. */
export const stable: ClassicState = {
  name: 'Stable',
  canJoin: (group, maxSize, member) => member !== undefined || group.members.size < maxSize,

  /**
   * Starts a rebalance if the group leader rejoins, or if a member rejoins with changed assignment protocols. Any other member that rejoins
   * has probably lost the JoinGroup response, so the coordinator sends the response again.
   */
  rejoin(group, member, join, builder) {
    if (!group.isLeader(member.memberId) && haveSameProtocols(member.protocols, join.protocols)) {
      restartSessionTimeout(group, member, builder);
      builder.respond(joinResponse(group, member));
      return;
    }
    waitForJoin(group, member, join, builder);
    prepareRebalance(group, builder);
  },

  /**
   * Handles the restart of a static member. The member keeps its assignment without a rebalance, unless the group would now select another
   * assignment protocol. A restarted group leader must not compute a new assignment, so it gets `skipAssignment` (KIP-814). Before
   * JoinGroup version 9, it gets its old member id as leader id instead, and acts as an ordinary member.
   */
  staticMemberReplaced(group, previous, member, join, builder) {
    const { sessionTimeoutMs, rebalanceTimeoutMs, protocols } = member;
    waitForJoin(group, member, join, builder);
    if (group.selectProtocol() !== group.protocolName) {
      prepareRebalance(group, builder);
      return;
    }
    member.pendingJoinId = undefined;
    member.isNew = false;
    const previousLeader = group.isLeader(member.memberId) ? previous.memberId : (group.leaderId ?? '');
    restartSessionTimeout(group, member, builder);
    builder.records.push(
      group.toRecord(builder.now.wall, new IdMap([...group.members.values()].map((each) => [each.memberId, each.assignment]))),
    );
    builder.onAppendFailure((error, later) => {
      Object.assign(member, { sessionTimeoutMs, rebalanceTimeoutMs });
      group.updateProtocols(member, protocols);
      restartSessionTimeout(group, group.replaceStaticMember(member, previous.memberId), later);
      later.respondTo(builder.requestId, joinErrorResponse(error.errorName, ''));
    });
    const overrides = join.canSkipAssignment
      ? { skipAssignment: group.isLeader(member.memberId) }
      : { leader: previousLeader, members: [] };
    builder.respond(joinResponse(group, member, overrides));
  },

  sync(group, member, _request, builder) {
    markMemberSynced(group, member, builder);
    restartSessionTimeout(group, member, builder);
    builder.respond(syncResponse(group, member.assignment));
  },

  heartbeat: restartSessionTimeout,
  checkCommit: (group, member, builder) => restartSessionTimeout(group, member, builder),
  memberRemoved: prepareRebalance,
  memberAdded: prepareRebalance,
};
