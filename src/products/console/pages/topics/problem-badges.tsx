import type { JSX } from 'preact';
import { describeShortening } from '#text';
import { useLacksController } from '../../connection/health.tsx';
import { formatCountOf } from '../../format.ts';
import type { Topic } from './types.ts';

/** Says that partitions of a topic have no leader, or too few in-sync replicas. */
export function ProblemBadges({
  partitionsWithoutLeader,
  partitionsUnderReplicated,
}: {
  readonly partitionsWithoutLeader: number;
  readonly partitionsUnderReplicated: number;
}): JSX.Element {
  if (useLacksController()) return <span class="badge">State unknown</span>;
  return (
    <>
      {partitionsWithoutLeader > 0 && (
        <span class="badge bad" title={`${formatCountOf(partitionsWithoutLeader, 'partition')} cannot be read or written`}>
          No leader
        </span>
      )}
      {partitionsUnderReplicated > 0 && (
        <span
          class="badge warning"
          title={`${formatCountOf(partitionsUnderReplicated, 'partition')} with fewer in-sync replicas than replicas`}
        >
          Under-replicated
        </span>
      )}
    </>
  );
}

/** Says that log.retention.total.size has deleted the oldest records of a topic. */
export function ShortenedBadge({ name, shortened }: Topic): JSX.Element | null {
  if (shortened === undefined) return null;
  return (
    <span class="badge" title={describeShortening(name, shortened, Date.now())}>
      Shortened
    </span>
  );
}
