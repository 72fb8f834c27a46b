import type { JSX } from 'preact';
import { listFirst } from '#text';
import { api, useLoad } from '../../../../api.ts';
import { formatCount, formatCountOf } from '../../../../format.ts';
import { Link } from '../../../../router.tsx';

const refreshMs = 5_000;

interface BlockedNoticeProps {
  readonly topic: string;
  /** The partitions that the record list shows, such as `0,3`. Empty means all partitions. */
  readonly partition: string;
}

/** Says that a list of committed records waits for a partition without a leader, or ends early because a transaction is open. */
export function BlockedNotice({ topic, partition: selected }: BlockedNoticeProps): JSX.Element | null {
  const { data } = useLoad((signal) => api.listPartitions({ topic }, { signal }), [topic], { everyMs: refreshMs });
  const shown = (data?.partitions ?? []).filter(({ partition }) => selected === '' || selected.split(',').map(Number).includes(partition));
  const offline = shown.filter(({ leader }) => leader === null).map(({ partition }) => String(partition));
  if (offline.length > 0)
    return (
      <p class="notice warning">
        This list waits for partitions without a leader: {listFirst(offline, 10)}. To see records now, choose other partitions.
      </p>
    );
  const blocked = shown.flatMap(({ partition, lastStableOffset, latestOffset }) => {
    const hidden = lastStableOffset === null || latestOffset === null ? 0n : BigInt(latestOffset) - BigInt(lastStableOffset);
    return hidden > 0n ? [{ partition, lastStableOffset, hidden: Number(hidden) }] : [];
  });
  const [first] = blocked;
  if (first === undefined) return null;
  const hidden = blocked.reduce((sum, each) => sum + each.hidden, 0);
  return (
    <p class="notice warning">
      {blocked.length === 1
        ? `Partition ${first.partition} ends at an open transaction, at offset ${formatCount(first.lastStableOffset)}.`
        : `${blocked.length} partitions end at an open transaction.`}{' '}
      It hides up to {formatCountOf(hidden, 'record')} from this list and from read_committed consumers.{' '}
      <Link to="/transactions">Show transactions</Link>
    </p>
  );
}
