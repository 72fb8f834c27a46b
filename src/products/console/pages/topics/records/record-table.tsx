import type { JSX, RefObject } from 'preact';
import { useContext, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { KafkaRecord } from '#http/client/index.ts';
import { LazyTable, type LazyTableProps } from '../../../components/lazy-table/lazy-table.tsx';
import { rowsOf } from '../../../components/lazy-table/use-lazy-rows.ts';
import type { Decoder } from '../../../decode/use-decoder.ts';
import { formatCount } from '../../../format.ts';
import { Link, useParameter } from '../../../router.tsx';
import { RecordList } from './fields/use-fields.ts';
import { pathOfRecord } from './record-address.ts';
import { useRecordColumns } from './record-columns.tsx';
import { isMarker } from './transactions/record-state.tsx';
import './record-table.css';

/** Heights in pixels of one line of text, as in record-table.css, and of the padding of a row. */
const lineHeight = 18;
const rowPadding = 12;
/** Pixels for the border and the scroll bar of the table. */
const frameWidth = 18;

export interface RecordTableProps extends Pick<LazyTableProps<KafkaRecord>, 'isFollowing' | 'onScroll'> {
  readonly records: readonly KafkaRecord[];
  readonly keys: Decoder;
  readonly values: Decoder;
  /** Name of the record that the user has opened; see {@link nameOfRecord}. */
  readonly current: string | undefined;
  readonly selection: RecordSelection;
}

/** The records that the user has selected, by `partition/offset`. */
export interface RecordSelection {
  readonly records: ReadonlyMap<string, KafkaRecord>;
  toggle(record: KafkaRecord): void;
}

export function nameOfRecord({ partition, offset }: Pick<KafkaRecord, 'partition' | 'offset'>): string {
  return `${partition}/${offset}`;
}

/** A list of records, with one row for each. Each row is a link to the record. */
export function RecordTable(props: RecordTableProps): JSX.Element {
  const { records, keys, values, current, selection, isFollowing = false, onScroll } = props;
  const element = useRef<HTMLDivElement>(null);
  const width = useWidth(element) - frameWidth;
  const [wrap] = useParameter('wrap');
  const list = useContext(RecordList);
  useLayoutEffect(() => {
    list.records = records;
    return () => {
      list.records = [];
    };
  }, [records]);
  const { columns, lines } = useRecordColumns({
    records,
    keys,
    values,
    width,
    isWrapped: wrap !== '',
    select: {
      title: 'Selected',
      isTitleHidden: true,
      class: 'select',
      width: 36,
      render: (record) => (
        <input
          type="checkbox"
          disabled={isMarker(record)}
          aria-label={`Select offset ${record.offset} of partition ${record.partition}`}
          checked={selection.records.has(nameOfRecord(record))}
          onChange={() => selection.toggle(record)}
        />
      ),
    },
    renderOffset: ({ topic, partition, offset }) => (
      <Link
        to={pathOfRecord({ topic, partition, offset })}
        aria-current={nameOfRecord({ partition, offset }) === current ? 'page' : undefined}
      >
        {formatCount(offset)}
      </Link>
    ),
  });
  const rowHeight = lines * lineHeight + rowPadding;
  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the arrow keys move between the links in the rows
    <div
      ref={element}
      class={lines > 1 ? 'record-table wrapped' : 'record-table'}
      style={{ '--row-height': `${rowHeight}px`, '--lines': String(lines) }}
      onKeyDown={moveFocus}
    >
      <LazyTable<KafkaRecord>
        label="Records"
        rows={rowsOf(records)}
        keyOf={nameOfRecord}
        rowHeight={rowHeight}
        current={current}
        isFollowing={isFollowing}
        {...(onScroll !== undefined && { onScroll })}
        columns={columns}
      />
    </div>
  );
}

function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(window.innerWidth);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry!.contentRect.width));
    observer.observe(element.current!);
    return () => observer.disconnect();
  }, []);
  return width;
}

function moveFocus(event: KeyboardEvent): void {
  const row = (event.target as Element).closest('tbody tr');
  const next = event.key === 'ArrowDown' ? row?.nextElementSibling : event.key === 'ArrowUp' ? row?.previousElementSibling : undefined;
  const link = next?.querySelector('a');
  if (link === null || link === undefined) return;
  event.preventDefault();
  link.focus();
}
