import type { JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { api, useLoad } from '../../../api.ts';
import { Icon } from '../../../components/icon.tsx';
import { LoadResult } from '../../../components/load-result.tsx';
import { formatCount, formatCountOf, formatMaxRecords, formatRate } from '../../../format.ts';
import { LiveTail } from './live-tail.ts';
import { useDecodedTail } from './previews.ts';
import { maxShownRecords } from './record-buffer.ts';
import { RecordTable } from './record-table.tsx';
import type { ListProps } from './search-results.tsx';
import { useUpdates } from './time-slices.ts';

const rateIntervalMs = 1_000;
/** The view counts as behind if it receives records that existed this long ago. A shorter delay is normal. */
const endsIntervalMs = 3_000;

/** New records as they are written. Pauses when the user scrolls up, opens a record or presses the button. */
export function LiveRecords({ topic, query, current, actions, ...table }: ListProps): JSX.Element {
  const update = useUpdates();
  const tail = useMemo(() => new LiveTail(topic, query, update), []);
  const pollEnds = async (signal: AbortSignal) => {
    const { partitions } = await api.listPartitions({ topic }, { signal });
    tail.setEnds(partitions.map(({ lastStableOffset }) => Number(lastStableOffset)));
  };
  useLoad(pollEnds, [tail], { everyMs: endsIntervalMs });
  useEffect(() => {
    const connect = () => (document.hidden ? tail.stop() : tail.start());
    connect();
    document.addEventListener('visibilitychange', connect);
    const timer = setInterval(update, rateIntervalMs);
    return () => {
      tail.stop();
      document.removeEventListener('visibilitychange', connect);
      clearInterval(timer);
    };
  }, [tail]);
  useEffect(() => {
    if (current !== undefined) tail.pause();
  }, [current]);
  const { buffer, received, isPaused, error } = tail;
  const records = useDecodedTail(buffer.records, [table.keys, table.values]);
  const follow = (isAtEnd: boolean) => {
    if (isAtEnd === isPaused) isAtEnd ? tail.resume() : tail.pause();
  };
  return (
    <>
      <div class="list-status">
        <span class={isPaused ? 'badge warning' : 'badge good'}>{isPaused ? 'Paused' : tail.isConnected ? 'Live' : 'Connecting'}</span>
        <button type="button" onClick={() => (isPaused ? tail.resume() : tail.pause())}>
          <Icon name={isPaused ? 'play' : 'pause'} />
          {isPaused ? 'Resume' : 'Pause'}
        </button>
        <span>{formatRate(tail.measureRate())} records/s</span>
        <span class="received">{formatCount(received)} received</span>
        {isPaused && <span>{describePause(tail)}</span>}
        {!isPaused && tail.behind !== undefined && (
          <span class="warning">
            {formatCountOf(tail.behind.offsets, 'offset')} behind in partition {tail.behind.partition}{' '}
            <button type="button" onClick={() => tail.skipToEnd()}>
              Skip to the newest
            </button>
          </span>
        )}
        {buffer.removed > 0 && (
          <span class="muted">The list keeps only the latest {formatCount(maxShownRecords)} records, up to 64 MiB.</span>
        )}
        {actions}
      </div>
      <LoadResult data={records} error={error} what="records" needs="READ on the topic" retry={() => tail.start()} />
      {tail.deleted > 0 && (
        <p class="notice warning">The topic deleted {formatMaxRecords(tail.deleted)} before the page could read them.</p>
      )}
      <RecordTable records={records} current={current} isFollowing={!isPaused} onScroll={follow} {...table} />
      {buffer.records.length === 0 && error === undefined && <p class="empty">New records appear here as soon as they are written.</p>}
    </>
  );
}

function describePause({ buffer, newSincePause }: LiveTail): string {
  const count = `${formatCountOf(newSincePause, 'new record')} below.`;
  return buffer.isFull ? `${count} The list is full. Resume to see later records.` : count;
}
