import type { JSX } from 'preact';
import { formatCount, formatDuration } from '../../format.ts';

/** `Stable` is not green, because it only says that the group is not rebalancing. Its consumers may still hang. */
const kinds: Readonly<Record<string, string>> = { Stable: 'muted', Empty: 'muted', Dead: 'bad' };

/** State of a group. All states without an entry in `kinds` are phases of a rebalance. */
export function StateBadge({ state }: { state: string }): JSX.Element {
  return <span class={`badge ${kinds[state] ?? 'warning'}`}>{state}</span>;
}

/** Formats the lag. It is unknown if the group has no committed offset, or if a partition or the coordinator is unavailable. */
export function formatLag(lag: number | string | null | undefined): string {
  return lag === null ? 'unknown' : formatCount(lag);
}

/** Age of the first record that a group has not read. */
export function formatLagTime(seconds: number | null | undefined): string {
  return seconds === 0 ? '0 s' : formatDuration(seconds);
}
