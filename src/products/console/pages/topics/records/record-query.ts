import type { api } from '../../../api.ts';

type ApiQuery = Parameters<typeof api.readRecords>[0];

/** The query parameters of the view, which its link contains. Empty if they are not used. */
export const emptyQuery = {
  /** Where to start: one of {@link startOptions}. */
  from: 'newest',
  /** ISO 8601, for `from=time`. */
  time: '',
  /** For `from=offset`, together with a single partition. */
  offset: '',
  partition: '',
  key: '',
  /** The bytes of a key that is binary or has a schema. */
  keyBase64: '',
  text: '',
  /** Conditions that a record must all meet. */
  where: [] as readonly string[],
  header: '',
  /** `true` to also show open and aborted records, and markers. */
  uncommitted: '',
};

export type RecordQuery = Readonly<typeof emptyQuery>;

export const startOptions = {
  newest: 'Newest first',
  oldest: 'Oldest first',
  keys: 'Latest per key',
  time: 'From a time',
  offset: 'From an offset',
};

export function readQuery(parameters: URLSearchParams): RecordQuery {
  const entries = Object.entries(emptyQuery).map(([name, initial]) => [
    name,
    typeof initial === 'string' ? (parameters.get(name) ?? initial) : parameters.getAll(name).filter(Boolean),
  ]);
  return Object.fromEntries(entries) as RecordQuery;
}

/** Returns the query parameters of a link. Keeps others, such as the format of the values. */
export function writeQuery(query: RecordQuery, parameters: URLSearchParams): string {
  const result = new URLSearchParams(parameters);
  for (const [name, initial] of Object.entries(emptyQuery)) {
    const value = query[name as keyof RecordQuery];
    result.delete(name);
    for (const each of [value].flat()) if (each !== initial && each !== '') result.append(name, each);
  }
  return result.size === 0 ? '' : `?${result}`;
}

/** Whether the query finds only some of the records. */
export function hasFilter({ key, keyBase64, text, where, header }: RecordQuery): boolean {
  return key !== '' || keyBase64 !== '' || text !== '' || where.length > 0 || header !== '';
}

/** Whether the list has open and aborted records. The latest record of a key is always a committed one. */
export function showsUncommitted({ from, uncommitted }: RecordQuery): boolean {
  return uncommitted === 'true' && from !== 'keys';
}

/** Converts the query, except for its start, to parameters of the HTTP API. */
export function toApiFilter(query: RecordQuery): Omit<ApiQuery, 'topic'> {
  const { partition, key, keyBase64, text, where, header } = query;
  return {
    value: 'text',
    ...(partition !== '' && { partition: partition.split(',').map(Number) }),
    ...(showsUncommitted(query) && { isolation: 'read_uncommitted' }),
    ...(key !== '' && { key }),
    ...(keyBase64 !== '' && { keyBase64 }),
    ...(text !== '' && { contains: text }),
    ...(where.length > 0 && { where: [...where] }),
    ...(header !== '' && { header }),
  };
}

/** Where a search in the order of the log starts, as parameters of the HTTP API. */
export function toApiStart({ from, time, offset }: RecordQuery): Omit<ApiQuery, 'topic'> {
  if (from === 'offset' && offset !== '') return { offset };
  return { from: from === 'time' && time !== '' ? time : 'earliest' };
}
