import type { ResendResult } from '#http/client/index.ts';

/** The number of dead letters that a resend has not read because of its limit. */
export function countRemaining({ remaining }: ResendResult): number {
  return remaining.reduce((sum, { from, until }) => sum + until - from, 0);
}
