import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { api, useLoad } from '../../../api.ts';
import { LazyTable } from '../../../components/lazy-table/lazy-table.tsx';
import { rowsOf } from '../../../components/lazy-table/use-lazy-rows.ts';
import { LongName } from '../../../components/long-name.tsx';
import { useDecoder, useResolved } from '../../../decode/use-decoder.ts';
import { formatCount, formatCountOf, formatMaxRecords } from '../../../format.ts';
import { toShownRecord } from '../../topics/records/shown-record.ts';

type PlannedOffset = Awaited<ReturnType<typeof api.resetGroupOffsets>>['offsets'][number];

/** Maximum number of characters that the preview shows of a key or value. */
const maxShownText = 200;

/** Preview of an offset reset: the new offset of each partition, with the record that the group would read next. */
export function ResetPreview({ plan }: { plan: readonly PlannedOffset[] }): JSX.Element {
  if (plan.length === 0) return <p class="empty">There are no committed offsets to reset.</p>;
  return (
    <div class="reset-preview">
      <p role="status">{summarize(plan)}</p>
      <LazyTable<PlannedOffset>
        label="New offsets"
        rows={rowsOf(plan)}
        keyOf={({ topic, partition }) => `${topic}/${partition}`}
        columns={[
          { title: 'Partition', width: 170, render: ({ topic, partition }) => <LongName name={`${topic}-${partition}`} /> },
          {
            title: 'Now',
            minTableWidth: 400,
            isNumber: true,
            width: 110,
            render: ({ currentOffset }) => (currentOffset === null ? 'No commit' : formatCount(currentOffset)),
          },
          { title: 'New', isNumber: true, width: 90, render: ({ newOffset }) => formatCount(newOffset) },
          { title: 'Change', width: 160, render: describeChange },
          { title: 'Next record', render: (planned) => <NextRecord key={planned.newOffset} {...planned} /> },
        ]}
      />
    </div>
  );
}

/** Positive if the group skips offsets, negative if it reads them again. It is an upper bound, because an offset may hold no record. */
function distanceOf({ currentOffset, newOffset, logStartOffset }: PlannedOffset): number {
  return Number(BigInt(newOffset) - BigInt(currentOffset ?? logStartOffset));
}

function describeChange(planned: PlannedOffset): string {
  const distance = distanceOf(planned);
  if (distance === 0) return planned.currentOffset === null ? 'Reads from the start' : 'No change';
  return distance < 0 ? `Back by ${formatCount(-distance)}` : `Skips up to ${formatCount(distance)}`;
}

function summarize(plan: readonly PlannedOffset[]): string {
  const sum = (sign: number) => plan.reduce((total, planned) => total + Math.max(0, sign * distanceOf(planned)), 0);
  const [repeated, skipped] = [sum(-1), sum(1)];
  const fromStart = plan.filter((planned) => planned.currentOffset === null && distanceOf(planned) === 0).length;
  const effects = [
    repeated > 0 && `reads ${formatMaxRecords(repeated)} again`,
    skipped > 0 && `skips ${formatMaxRecords(skipped)}`,
    fromStart > 0 && `reads ${formatCountOf(fromStart, 'partition')} without a commit from the start`,
  ].filter(Boolean);
  return effects.length === 0 ? 'No offset changes.' : `The group ${effects.join(', and ')}.`;
}

function NextRecord({ topic, partition, newOffset }: PlannedOffset): JSX.Element {
  const { data, error } = useLoad(
    async (signal) => {
      const { records } = await api.readRecordsPage({ topic, partition, offset: newOffset, limit: 1, value: 'text' }, { signal });
      return records.map(toShownRecord);
    },
    [topic, partition, newOffset],
  );
  if (error !== undefined) return <span class="muted">{error.message}</span>;
  if (data === undefined) return <span class="muted">Loading...</span>;
  const [record] = data;
  if (record === undefined) return <span class="muted">The next new record</span>;
  return (
    <code>
      {record.key !== null && (
        <b>
          <DecodedPart topic={topic} part="key" bytes={record.key} />{' '}
        </b>
      )}
      {record.value === null ? 'null' : <DecodedPart topic={topic} part="value" bytes={record.value} />}
    </code>
  );
}

function DecodedPart({ topic, part, bytes }: { topic: string; part: 'key' | 'value'; bytes: Uint8Array }): JSX.Element {
  const { decode } = useDecoder(topic, part);
  const decoded = useResolved(useMemo(() => decode(bytes, null), [decode, bytes]));
  return <>{decoded?.text.slice(0, maxShownText)}</>;
}
