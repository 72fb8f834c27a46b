import type { JSX } from 'preact';
import type { api } from '../../api.ts';
import { formatDuration } from '../../format.ts';
import { Link, pathOf } from '../../router.tsx';

export type Transaction = Awaited<ReturnType<typeof api.listTransactions>>['transactions'][number];

/**
 * A transaction that is open for longer than this is highlighted, because consumers notice the delay. Most transactions end within a
 * second.
 */
const longOpenMs = 10_000;

export function StateBadge({ state, open, ageMs }: Transaction): JSX.Element {
  return <span class={`badge ${!open ? 'muted' : (ageMs ?? 0) < longOpenMs ? 'good' : 'warning'}`}>{state}</span>;
}

export function formatMs(ms: number | null): string {
  return formatDuration(ms === null ? null : Math.max(0, ms) / 1000);
}

export function TopicLink({ topic }: { topic: string }): JSX.Element {
  return <Link to={pathOf('topics', topic)}>{topic}</Link>;
}
