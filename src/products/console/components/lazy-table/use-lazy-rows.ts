import { useCallback, useEffect, useMemo, useState } from 'preact/hooks';
import { repeatWhileVisible } from '../../api.ts';
import { LazyList, type LoadPart } from './lazy-list.ts';

/** The rows of a {@link LazyTable}. */
export interface LazyRows<Row> {
  /** Length of the list. Undefined until the first response. */
  readonly total: number | undefined;
  /** Identifies the list. It changes when the table shows another list, for example after a search. The table then scrolls to the top. */
  readonly list: unknown;
  /** Undefined if the row is not loaded yet. */
  at(index: number): Row | undefined;
  /** Called by the table when the range of visible rows changes. */
  show(start: number, end: number): void;
}

export interface LoadedRows<Row> extends LazyRows<Row> {
  readonly error: Error | undefined;
  /** Loads the rows in view again, for example after a change. */
  reload(): void;
}

/**
 * Loads the rows of a long list as they scroll into view. When one of `inputs` changes, the old rows are gone at once.
 * @param steps functions that load the same rows in increasing detail, so that names appear before numbers
 * @param options.everyMs loads the rows in view again at this interval, but only while the page is visible
 */
export function useLazyRows<Row>(
  steps: readonly LoadPart<Row>[],
  inputs: readonly unknown[],
  { everyMs }: { everyMs?: number } = {},
): LoadedRows<Row> {
  const [, render] = useState({});
  const list = useMemo(() => new LazyList(steps, () => render({})), [...inputs]);
  useEffect(() => () => list.close(), [list]);
  useEffect(() => repeatWhileVisible(() => list.refresh(), everyMs), [list, everyMs]);
  return {
    total: list.total,
    list,
    error: list.error,
    at: (index) => list.at(index),
    show: useCallback((start, end) => list.show(start, end), [list]),
    reload: () => void list.refresh(),
  };
}

/** Wraps rows that are already loaded as `LazyRows`. */
export function rowsOf<Row>(rows: readonly Row[]): LazyRows<Row> {
  return { total: rows.length, list: undefined, at: (index) => rows[index], show: () => {} };
}
