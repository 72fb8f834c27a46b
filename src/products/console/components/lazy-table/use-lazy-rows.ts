import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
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
 * Loads the rows of a long list as they scroll into view. When one of `inputs` changes, loads a new list, and shows the old rows until the
 * new rows arrive.
 * @param steps functions that load the same rows in increasing detail, so that names appear before numbers
 * @param options.everyMs loads the rows in view again at this interval, but only while the page is visible
 */
export function useLazyRows<Row>(
  steps: readonly LoadPart<Row>[],
  inputs: readonly unknown[],
  { everyMs }: { everyMs?: number } = {},
): LoadedRows<Row> {
  const [, render] = useState(0);
  /** The newest list, and the one that the table shows. */
  const lists = useRef<{ newest?: LazyList<Row>; shown?: LazyList<Row> }>({});
  useEffect(() => {
    const list: LazyList<Row> = new LazyList(steps, () => {
      lists.current.shown = list;
      render((count) => count + 1);
    });
    lists.current.newest = list;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const refresh = async () => {
      if (!document.hidden) await list.refresh();
      if (everyMs !== undefined && lists.current.newest === list) timer = setTimeout(refresh, everyMs);
    };
    void refresh();
    return () => {
      list.close();
      clearTimeout(timer);
      delete lists.current.newest;
    };
  }, [...inputs, everyMs]);
  const { shown } = lists.current;
  return {
    total: shown?.total,
    list: shown,
    error: shown?.error,
    at: (index) => shown?.at(index),
    show: useCallback((start, end) => lists.current.newest?.show(start, end), []),
    reload: useCallback(() => void lists.current.newest?.refresh(), []),
  };
}

/** Wraps rows that are already loaded as `LazyRows`. */
export function rowsOf<Row>(rows: readonly Row[]): LazyRows<Row> {
  return { total: rows.length, list: undefined, at: (index) => rows[index], show: () => {} };
}
