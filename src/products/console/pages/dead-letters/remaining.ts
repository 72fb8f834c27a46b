import type { ResendResult } from '#http/client/index.ts';

/** The number of dead letters that a resend request has not read, because the request reached its limit. */
export function countRemaining({ remaining }: ResendResult): number {
  return remaining.reduce((sum, { from, until }) => sum + until - from, 0);
}
