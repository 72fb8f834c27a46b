import { currentLocation, pathOf } from '../../../router.tsx';

export interface RecordAddress {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number | string;
}

/** Returns the link to a record. The link keeps the current query, so the list beside the record does not change. */
export function pathOfRecord({ topic, partition, offset }: RecordAddress): string {
  return pathOf('topics', topic, 'records', partition, offset) + queryText();
}

/** Returns the link to the list of records, by default with the current query. */
export function pathOfList(topic: string, query = queryText()): string {
  return pathOf('topics', topic, 'records') + query;
}

/** Parses the topic, partition and offset from the path of a view, such as `/topics/orders/records/0/5`. */
export function parseRecordAddress(path: string): RecordAddress | undefined {
  const [, topic, partition, offset] = /^\/topics\/([^/]+)\/records\/(\d+)\/(\d+)$/.exec(path) ?? [];
  return offset === undefined ? undefined : { topic: decodeURIComponent(topic!), partition: Number(partition), offset };
}

function queryText(): string {
  const { query } = currentLocation();
  return query.size === 0 ? '' : `?${query}`;
}
