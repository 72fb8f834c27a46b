import type { GroupConsumer } from '#client';
import { type Clock, resultWithin } from '#platform';

/** Timeout for the final commit and for leaving the group. */
const leaveTimeoutMs = 10_000;

/** Commits the offsets of the printed messages and leaves the group. @returns the error message if this fails */
export async function leaveGroup(member: GroupConsumer | undefined, clock: Clock): Promise<string | undefined> {
  if (member === undefined) return undefined;
  let failure = `no response for ${leaveTimeoutMs / 1000} s`;
  try {
    const hasLeft = member.stop().then(() => true);
    if (await resultWithin(clock, leaveTimeoutMs, hasLeft)) return undefined;
  } catch (error) {
    failure = (error as Error).message;
  }
  return `Could not leave the group (${failure}). The next consumer may print the last messages again.`;
}
