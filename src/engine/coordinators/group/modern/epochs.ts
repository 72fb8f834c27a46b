const maxEpoch = 2 ** 31 - 1;

/** Member epoch in the last heartbeat of a member that leaves its group. */
export const leaveEpoch = -1;
/** Member epoch of a static member that has left temporarily, for example during a restart. */
export const staticLeaveEpoch = -2;

/** Increments a group epoch or member epoch. Stops at the highest int32 value, because a higher epoch could not be sent or stored. */
export function nextEpoch(epoch: number): number {
  return Math.min(epoch + 1, maxEpoch);
}
