import type { KafkaHttp } from '#http/client/index.ts';
import { BackwardReader } from './backward-reader.ts';
import { ForwardReader } from './forward-reader.ts';
import { LatestReader } from './keys/latest-reader.ts';
import type { RecordQuery } from './record-query.ts';
import type { RecordSink, RecordSource } from './record-source.ts';

/** Chooses the reader for a query. The list and the export both get their records here. */
export function createSource(api: KafkaHttp, topic: string, query: RecordQuery, sink?: RecordSink): RecordSource {
  const Reader = query.from === 'newest' ? BackwardReader : query.from === 'keys' ? LatestReader : ForwardReader;
  return new Reader(api, topic, query, sink);
}
