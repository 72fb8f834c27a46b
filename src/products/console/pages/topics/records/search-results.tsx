import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useMemo } from 'preact/hooks';
import { LoadResult } from '../../../components/load-result.tsx';
import { formatCount, formatCountOf, formatShortCount } from '../../../format.ts';
import { EmptyTopic } from './empty-topic.tsx';
import { hasFilter, type RecordQuery } from './record-query.ts';
import { RecordSearch } from './record-search.ts';
import { RecordTable, type RecordTableProps } from './record-table.tsx';
import { useUpdates } from './time-slices.ts';

export interface ListProps extends Pick<RecordTableProps, 'keys' | 'values' | 'current' | 'selection'> {
  readonly topic: string;
  readonly query: RecordQuery;
  /** Buttons at the right end of the row above the list. */
  readonly actions: ComponentChildren;
}

export interface SearchResultsProps extends ListProps {
  /** A change of this number restarts the search. */
  readonly version: number;
}

/** Shows the records that a search has found so far. Give this component a new `key` when the query changes. */
export function SearchResults({ topic, query, version, actions, ...table }: SearchResultsProps): JSX.Element {
  const update = useUpdates();
  const search = useMemo(() => new RecordSearch(topic, query, update), [version]);
  useEffect(() => {
    void search.continue();
    return () => search.stop();
  }, [search]);
  const { status, error, source } = search;
  const { records } = source;
  const isSearching = status === 'searching';
  const isEmpty = records.length === 0 && status === 'complete';
  const loadAtEnd = (isAtEnd: boolean) => {
    if (isAtEnd && search.status === 'hasMore') void search.continue();
  };
  return (
    <>
      <div class="list-status">
        {/* Screen readers announce only the result. */}
        <span role="status" aria-live={isSearching ? 'off' : 'polite'}>
          {query.from === 'keys' ? describeKeys(search) : describe(search, hasFilter(query))}
        </span>
        {isSearching && (hasFilter(query) || query.from === 'keys') && (
          <button type="button" class="plain" onClick={() => search.stop()}>
            Stop
          </button>
        )}
        {!isSearching && status !== 'complete' && (
          <button type="button" class="plain" onClick={() => search.continue()}>
            {status === 'stopped' ? 'Continue' : 'Load more'}
          </button>
        )}
        {actions}
      </div>
      <LoadResult data={records} error={error} what="records" needs={`READ on topic ${topic}`} retry={() => search.continue()} />
      {isEmpty ? <NoRecords topic={topic} query={query} /> : <RecordTable records={records} onScroll={loadAtEnd} {...table} />}
    </>
  );
}

function NoRecords({ topic, query }: Pick<ListProps, 'topic' | 'query'>): JSX.Element {
  if (hasFilter(query)) return <p class="empty">No matching records.</p>;
  if (query.from === 'keys') return <p class="empty">There are no records with a key.</p>;
  if (query.partition !== '') return <p class="empty">There are no records in this partition.</p>;
  return query.from === 'newest' || query.from === 'oldest' ? (
    <EmptyTopic topic={topic} />
  ) : (
    <p class="empty">There are no later records.</p>
  );
}

function describeKeys({ source: { records, progress, isFull } }: RecordSearch): string {
  const offsets = `${formatShortCount(progress.scanned)} of ${formatShortCount(progress.total)} offsets`;
  return `${formatCountOf(records.length, 'key')} in ${offsets}.${isFull ? ' The list is full. Choose a partition or a key to see others.' : ''}`;
}

function describe({ status, source }: RecordSearch, isFiltered: boolean): string {
  const { records, removed, progress } = source;
  const found = records.length + removed;
  const kept = removed > 0 ? ` The first ${formatCount(removed)} are no longer in the list.` : '';
  if (!isFiltered && status === 'searching' && found === 0) return 'Loading...';
  if (!isFiltered) return `${formatCountOf(found, 'record')}${status === 'complete' ? '' : ' loaded'}.${kept}`;
  const { scanned, total } = progress;
  const matches = found === 1 ? '1 match' : `${formatCount(found)} matches`;
  return `${matches} in ${formatShortCount(scanned)} of ${formatShortCount(total)} offsets.${kept}`;
}
