import { createContext } from 'preact';
import { useMemo } from 'preact/hooks';
import type { KafkaRecord } from '#http/client/index.ts';
import { formatJsonPath, parseJsonPath } from '#text';
import { currentLocation, navigate, useLocation } from '../../../../router.tsx';
import { pathOfList } from '../record-address.ts';
import { type RecordQuery, readQuery, writeQuery } from '../record-query.ts';
import { patternOf } from './conditions.ts';

/** Shares state between the record table and the views of JSON fields, which are above and beside the table. */
export const RecordList = createContext<{
  /** The records in the table. The table updates this field. */
  records: readonly KafkaRecord[];
  /** Shows the values of a field above the table. */
  showField(path: string): void;
}>({ records: [], showField() {} });

/** The JSON paths that the table shows as columns. The URL of the page has one `column` parameter for each path. */
export function useColumns(): readonly string[] {
  const paths = useLocation().query.getAll('column');
  return useMemo(
    () => [...new Set(paths.flatMap((text) => formatJsonPath(parseJsonPath(text)?.path ?? []) ?? []))].filter((path) => path !== '$'),
    [JSON.stringify(paths)],
  );
}

/** Adds or removes a column. @param columns from {@link useColumns} */
export function toggleColumn(columns: readonly string[], column: string): void {
  const { path, query } = currentLocation();
  query.delete('column');
  for (const each of columns.includes(column) ? columns.filter((each) => each !== column) : [...columns, column])
    query.append('column', each);
  navigate(query.size === 0 ? path : `${path}?${query}`, { replace: true });
}

/** The title of a field: its path without `$.`. */
export function titleOfField(path: string): string {
  return path.replace(/^\$\.?/, '');
}

/** The pattern for the parts of records that the current search has found. */
export function useMatches(): RegExp | undefined {
  const { text, where } = readQuery(useLocation().query);
  return useMemo(() => patternOf(text, where), [JSON.stringify([text, where])]);
}

/**
 * Adds a filter to the current search. Also closes the open record. An open record would cover the results on a phone, and would pause the
 * live view.
 */
export function addFilter(topic: string, { where = [], ...others }: Partial<RecordQuery>): void {
  const { query: parameters } = currentLocation();
  const query = readQuery(parameters);
  navigate(pathOfList(topic, writeQuery({ ...query, ...others, where: [...new Set([...query.where, ...where])] }, parameters)));
}
