import { IdSet } from '#util';
import type { StateSize } from '../../runtime/index.ts';
import type { DecisionBuilder } from '../decision-builder.ts';
import { bytesOfPendingMember } from '../state-bytes.ts';
import { completeRebalanceIfAllJoined } from './rebalance.ts';
import { cancelSessionTimeout, sessionTimerName } from './sessions.ts';
import type { RebalancingGroup } from './state.ts';

/** The member ids that were given to clients that have not joined the group yet. Also counts the memory that these ids use. */
export class PendingMembers extends IdSet<string> {
  readonly #size: StateSize;

  constructor(size: StateSize) {
    super();
    this.#size = size;
  }

  override add(memberId: string): void {
    if (!this.has(memberId)) this.#size.add(bytesOfPendingMember(memberId));
    super.add(memberId);
  }

  override delete(memberId: string): boolean {
    const isDeleted = super.delete(memberId);
    if (isDeleted) this.#size.add(-bytesOfPendingMember(memberId));
    return isDeleted;
  }
}

/** Expires a new member id if the client does not join the group with it within the session timeout (KIP-394). */
export function startPendingMemberTimeout(
  group: RebalancingGroup,
  memberId: string,
  sessionTimeoutMs: number,
  builder: DecisionBuilder,
): void {
  builder.services.timers.set(sessionTimerName(group, memberId), builder.now.monotonic + sessionTimeoutMs, (later) => {
    if (group.pendingMemberIds.has(memberId)) removePendingMember(group, memberId, later);
  });
}

/** Removes a new member id if the client did not join the group with it (KIP-394). */
export function removePendingMember(group: RebalancingGroup, memberId: string, builder: DecisionBuilder): void {
  cancelSessionTimeout(group, memberId, builder);
  group.pendingMemberIds.delete(memberId);
  completeRebalanceIfAllJoined(group, builder);
}
