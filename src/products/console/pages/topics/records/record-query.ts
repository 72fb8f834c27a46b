import type { api } from '../../../api.ts';

type ApiQuery = Parameters<typeof api.readRecords>[0];

/** The query parameters of the records view, as they appear in its URL. An unused parameter is empty. */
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
  /** A record must meet all of these conditions. */
  where: [] as readonly string[],
  header: '',
  /** `true` to also show the records of open and aborted transactions, and transaction markers. */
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

/** Writes a query into the parameters of a URL. Keeps unrelated parameters, such as the format of the values. */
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

/** Whether the list includes the records of open and aborted transactions. The list of the latest record per key never includes them. */
export function showsUncommitted({ from, uncommitted }: RecordQuery): boolean {
  return uncommitted === 'true' && from !== 'keys';
}

/** Converts the query to parameters of the HTTP API, except for the start position. */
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

/** Converts the start position of a forward search to parameters of the HTTP API. */
export function toApiStart({ from, time, offset }: RecordQuery): Omit<ApiQuery, 'topic'> {
  if (from === 'offset' && offset !== '') return { offset };
  return { from: from === 'time' && time !== '' ? time : 'earliest' };
}
