import './history-view.css';
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { KafkaRecord } from '#http/client/index.ts';
import { indentJson, isJsonStructure, readableJson } from '#text';
import { CodeLines } from '../../../../components/code-lines/code-lines.tsx';
import { diffLines, type Line, linesOf } from '../../../../components/code-lines/diff-lines.ts';
import { LoadResult } from '../../../../components/load-result.tsx';
import { type Decoder, useDecoder, useResolved } from '../../../../decode/use-decoder.ts';
import { formatCount, formatCountOf, formatShortCount, formatTime } from '../../../../format.ts';
import { Link, pathOf, setParameters, useLocation } from '../../../../router.tsx';
import type { TopicViewProps } from '../../types.ts';
import { sizeOf } from '../record-buffer.ts';
import { emptyQuery, type RecordQuery, readQuery, writeQuery } from '../record-query.ts';
import { RecordSearch } from '../record-search.ts';
import { nameOfRecord } from '../record-table.tsx';
import { decodePart, toShownRecord } from '../shown-record.ts';
import { useUpdates } from '../time-slices.ts';
import { BlockedNotice } from '../transactions/blocked-notice.tsx';

const pageVersions = 20;
/**
 * Maximum size of a record that is compared with its previous version automatically. Larger records are compared only on request, because a
 * full page of them would block the browser.
 */
const maxComparedBytes = 20_000;
const maxLineLength = 2_000;

/** The committed records of one key, newest first, each with its difference from the previous one. */
export function HistoryView({ topic }: TopicViewProps): JSX.Element {
  const { key, keyBase64, partition } = readQuery(useLocation().query);
  if (key === '' && keyBase64 === '') return <p class="empty">Open a record, and choose "History of this key".</p>;
  const query = { ...emptyQuery, key, keyBase64, partition };
  return <History key={writeQuery(query, new URLSearchParams())} topic={topic} query={query} />;
}

function History({ topic, query }: { topic: string; query: RecordQuery }): JSX.Element {
  const keys = useDecoder(topic, 'key');
  const values = useDecoder(topic, 'value');
  const update = useUpdates();
  const search = useMemo(() => new RecordSearch(topic, query, update), []);
  useEffect(() => {
    void search.continue();
    return () => search.stop();
  }, [search]);
  const [count, setCount] = useState(pageVersions);
  const { status, error, source } = search;
  // Update the list only when no search is running. During a search the list has gaps, so adjacent records might not be consecutive
  // versions of the key.
  const loaded = useRef<readonly KafkaRecord[]>([]);
  if (status === 'hasMore' || status === 'complete') loaded.current = inLogOrder(source.records);
  const versions = loaded.current;
  const comparable = status === 'complete' ? versions.length : Math.max(0, versions.length - 1);
  const keyText = useText(versions[0], keys) ?? (query.key || query.keyBase64);
  const showMore = () => {
    setCount(count + pageVersions);
    if (count + pageVersions > comparable && status === 'hasMore') void search.continue();
  };
  return (
    <div class="key-history">
      <h2>
        History of <code>{keyText.slice(0, 200)}</code>
      </h2>
      <div class="toolbar">
        <span role="status" aria-live={status === 'searching' ? 'off' : 'polite'}>
          {status === 'searching'
            ? `Searched ${formatShortCount(source.progress.scanned)} of ${formatShortCount(source.progress.total)} offsets...`
            : `${formatCountOf(versions.length, 'version')}${status === 'complete' ? '' : ' loaded'}${query.partition === '' ? '' : ` in partition ${query.partition}`}.`}
        </span>
        {query.partition !== '' && (
          <button type="button" title="A key can move when a topic gets more partitions" onClick={() => setParameters({ partition: '' })}>
            Search all partitions
          </button>
        )}
      </div>
      <LoadResult data={source} error={error} what="history" needs="READ on the topic" retry={() => search.continue()} />
      <BlockedNotice topic={topic} partition={query.partition} />
      {versions.slice(0, Math.min(count, comparable)).map((record, index) => (
        <Version key={nameOfRecord(record)} record={record} previous={versions[index + 1]} values={values} />
      ))}
      {count < comparable || status === 'hasMore' ? (
        <button type="button" onClick={showMore}>
          Show older versions
        </button>
      ) : (
        status === 'complete' && <p class="muted">Compaction and retention delete old versions.</p>
      )}
    </div>
  );
}

/**
 * Sorts the records by offset if they all come from one partition. Offsets are more reliable than timestamps, which producers choose.
 * Records from several partitions stay sorted by time.
 */
function inLogOrder(records: readonly KafkaRecord[]): readonly KafkaRecord[] {
  const byPartition = Map.groupBy(records, ({ partition }) => partition);
  for (const each of byPartition.values()) each.sort((a, b) => Number(BigInt(a.offset) - BigInt(b.offset)));
  return records.map(({ partition }) => byPartition.get(partition)!.pop()!);
}

interface VersionProps {
  readonly record: KafkaRecord;
  readonly previous: KafkaRecord | undefined;
  readonly values: Decoder;
}

function Version(props: VersionProps): JSX.Element {
  const { record, previous } = props;
  const { topic, partition, offset, timestamp, value } = record;
  const [isOpen, setOpen] = useState(Math.max(sizeOf(record), sizeOf(previous ?? record)) <= maxComparedBytes);
  return (
    <article>
      <h3>
        <Link to={pathOf('topics', topic, 'records', partition, offset)}>
          Partition {partition}, offset {formatCount(offset)}
        </Link>
        <span class="muted">{formatTime(timestamp)}</span>
        {value === null && <span class="badge bad">Tombstone</span>}
        {previous === undefined && <span class="badge">Oldest</span>}
      </h3>
      {isOpen ? (
        <Changes {...props} />
      ) : (
        <button type="button" onClick={() => setOpen(true)}>
          Compare this large value
        </button>
      )}
    </article>
  );
}

function Changes({ record, previous, values }: VersionProps): JSX.Element {
  const [before, after] = [useText(previous, values), useText(record, values)];
  const lines = useMemo(() => (before === undefined || after === undefined ? undefined : compare(before, after)), [before, after]);
  if (lines === undefined) return <p class="muted">Decoding...</p>;
  if (lines.length === 0) return <p class="muted">The tombstone deletes the key.</p>;
  if (lines.every(({ kind }) => kind === 'same' || kind === 'skipped')) return <p class="muted">The value has not changed.</p>;
  return <CodeLines label={`Changes at offset ${record.offset} of partition ${record.partition}`} lines={lines} />;
}

/** The decoded key or value. Null if there is none, and undefined while the server decodes it. */
function useText(record: KafkaRecord | undefined, decoder: Decoder): string | null | undefined {
  const decoded = useMemo(() => record && decodePart(toShownRecord(record), decoder), [record, decoder]);
  const text = useResolved(decoded)?.text;
  return decoded === undefined ? null : text;
}

function compare(before: string | null, after: string | null): Line[] {
  const format = (text: string) => (isJsonStructure(text) ? indentJson(readableJson(text)) : text);
  const all = (text: string | null, kind: Line['kind']): Line[] =>
    text === null ? [] : linesOf(format(text)).map((line) => ({ ...line, kind }));
  const lines =
    before === null || after === null ? [...all(before, 'removed'), ...all(after, 'added')] : diffLines(format(before), format(after));
  return lines.map((line) => (line.text.length > maxLineLength ? { ...line, text: `${line.text.slice(0, maxLineLength)}...` } : line));
}
