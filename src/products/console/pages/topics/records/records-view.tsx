import type { JSX } from 'preact';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { KafkaRecord } from '#http/client/index.ts';
import { Icon } from '../../../components/icon.tsx';
import { useDecoder } from '../../../decode/use-decoder.ts';
import { formatCountOf } from '../../../format.ts';
import { useLocation, useParameter } from '../../../router.tsx';
import type { TopicViewProps } from '../types.ts';
import { FieldList } from './fields/field-menu.tsx';
import { RecordList } from './fields/use-fields.ts';
import { LiveRecords } from './live-records.tsx';
import { openQuery, QueryBar } from './query-bar.tsx';
import { parseRecordAddress } from './record-address.ts';
import { RecordPanel } from './record-panel.tsx';
import { readQuery, showsUncommitted, writeQuery } from './record-query.ts';
import { nameOfRecord, type RecordSelection } from './record-table.tsx';
import { SearchResults } from './search-results.tsx';
import { toShownRecord } from './shown-record.ts';
import { BlockedNotice } from './transactions/blocked-notice.tsx';
import { ExportRecords } from './write/export-records.tsx';
import { RecordActions } from './write/record-actions.tsx';
import { SendRecord } from './write/send-record.tsx';
import './records-view.css';

/** The records of a topic: a search or the live tail, and beside it the record that is open. */
export function RecordsView({ topic }: TopicViewProps): JSX.Element {
  const { path, query: parameters } = useLocation();
  const query = readQuery(parameters);
  const queryText = writeQuery(query, new URLSearchParams());
  const keys = useDecoder(topic, 'key');
  const values = useDecoder(topic, 'value');
  const selection = useSelection();
  const address = parseRecordAddress(path);
  const isLive = query.from === 'live';
  const isUncommitted = showsUncommitted(query);
  /** Incrementing this number runs the search again. */
  const [version, setVersion] = useState(0);
  const refresh = () => setVersion((previous) => previous + 1);
  /**
   * The JSON field whose values are shown. An empty string shows only the list of fields. Undefined means that the list of fields is
   * closed.
   */
  const [field, showField] = useState<string>();
  const recordList = useMemo(() => ({ records: [], showField }), []);
  useEffect(() => showField(undefined), [queryText]);
  const [wrap, setWrap] = useParameter('wrap');
  const list = {
    topic,
    query,
    keys,
    values,
    selection,
    current: address && nameOfRecord(address),
    actions: (
      <span class="actions">
        <button
          type="button"
          title="Fields"
          aria-pressed={field !== undefined}
          onClick={() => showField(field === undefined ? '' : undefined)}
        >
          <Icon name="columns" />
          Fields
        </button>
        <button type="button" aria-pressed={wrap !== ''} onClick={() => setWrap(wrap === '' ? 'true' : '')}>
          <Icon name="wrap" />
          Wrap lines
        </button>
        {query.from !== 'keys' && (
          <button
            type="button"
            aria-pressed={isUncommitted}
            title="Also show open and aborted records, and transaction markers"
            onClick={() => openQuery({ ...query, uncommitted: isUncommitted ? '' : 'true' })}
          >
            <Icon name="transactions" />
            Uncommitted
          </button>
        )}
        <button
          type="button"
          title="Live tail"
          aria-pressed={isLive}
          onClick={() => openQuery({ ...query, from: isLive ? 'newest' : 'live' })}
        >
          <Icon name="live" />
          Live tail
        </button>
        <ExportRecords topic={topic} query={query} />
        <SendRecord topic={topic} onSent={refresh} />
      </span>
    ),
  };
  return (
    <RecordList.Provider value={recordList}>
      <QueryBar key={queryText} query={query} onSearch={refresh} />
      {!isUncommitted && <BlockedNotice topic={topic} partition={query.partition} />}
      <div class={address === undefined ? 'records-view' : 'records-view with-record'}>
        <div>
          {field !== undefined && <FieldList chosen={field} values={values} />}
          {selection.records.size > 0 && <SelectionBar selection={selection} onSent={refresh} />}
          {isLive ? <LiveRecords key={queryText} {...list} /> : <SearchResults key={queryText} version={version} {...list} />}
        </div>
        {address !== undefined && <RecordPanel address={address} keys={keys} values={values} onSent={refresh} />}
      </div>
    </RecordList.Provider>
  );
}

function useSelection(): RecordSelection & { clear(): void } {
  const [records, update] = useState<ReadonlyMap<string, KafkaRecord>>(new Map());
  const functions = useMemo(
    () => ({
      toggle: (record: KafkaRecord) =>
        update((previous) => {
          const next = new Map(previous);
          if (!next.delete(nameOfRecord(record))) next.set(nameOfRecord(record), record);
          return next;
        }),
      clear: () => update(new Map()),
    }),
    [],
  );
  return { records, ...functions };
}

function SelectionBar({ selection, onSent }: { selection: RecordSelection & { clear(): void }; onSent(): void }): JSX.Element {
  const records = useMemo(() => [...selection.records.values()].map(toShownRecord), [selection.records]);
  return (
    <div class="toolbar selection">
      <span>{formatCountOf(records.length, 'record')} selected</span>
      <RecordActions records={records} onSent={onSent} />
      <button type="button" class="plain" onClick={selection.clear}>
        Clear
      </button>
    </div>
  );
}
