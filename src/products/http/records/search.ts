import {
  type Cluster,
  type DecodeOptions,
  decodeBatches,
  type FetchedPartition,
  maxDecompressedBytesOf,
  type ReadBatch,
  runInRecordThread,
  type ThreadOutcome,
} from '#client';
import type { RecordFilter } from '#client/filter/record-filter.ts';
import { KafkaError } from '#protocol';
import type { ClientQuota } from '../server/client-quota.ts';
import type { SearchSchemas } from './search-schemas.ts';

/** Maximum number of matches that the search thread returns at once. */
const maxMatches = 20_000;

/** The filter of a client, and the quota that the search counts towards. */
export interface Search {
  readonly filter: RecordFilter;
  readonly quota: Pick<ClientQuota, 'countSearch' | 'user'>;
  /** The schemas with which records are decoded before they are filtered. If undefined, the search uses the raw bytes of all records. */
  readonly schemas?: SearchSchemas | undefined;
}

/**
 * Like `decodeBatches`, but returns only the matching records. A background thread finds their offsets, and this thread decodes them.
 * @returns the batches, and the time for which the search must pause
 */
export async function findInBatches(
  cluster: Cluster,
  fetched: FetchedPartition,
  { topic, offset }: { readonly topic: string; readonly offset: bigint },
  options: DecodeOptions & { readonly end: bigint },
  search: Search,
): Promise<{ batches: ReadBatch[]; throttleMs: number }> {
  if (fetched.records === null || fetched.records.length === 0) return { batches: [], throttleMs: 0 };
  const maxBytes = maxDecompressedBytesOf(cluster.decompression);
  const limits = { end: options.end, limit: Math.min(options.maxRecords ?? maxMatches, maxMatches), maxBytes };
  const task = { aborted: fetched.abortedTransactions ?? [], filter: search.filter.query, offset, ...limits };
  const schemas = search.schemas?.isActive ? search.schemas : undefined;
  let found: ThreadOutcome<'search'>;
  let throttleMs: number;
  const create = () => {
    // Give the search thread a copy of the batches, because the original buffer may belong to this broker's cache.
    const batches = new Uint8Array(fetched.records!);
    return { task: { ...task, batches, schemas: schemas?.of(topic) }, transferred: [batches.buffer] };
  };
  // The search thread reports the schemas that it lacks. Load these schemas, and then search the same batches again.
  do {
    // Reserve no memory here, because the reader already counts its batches.
    found = await runInRecordThread('search', { user: search.quota.user, bytes: 0, create });
    throttleMs = search.quota.countSearch('bytes' in found ? found.bytes : 0, found.busyMs);
  } while (await schemas?.add(topic, found.unknown));
  schemas?.trim();
  if ('invalidRecord' in found) throw new KafkaError('INVALID_RECORD', found.invalidRecord);
  const { matches: wanted, end, tooLarge } = found;
  const batches = end > offset ? await decodeBatches(cluster, fetched, offset, { ...options, wanted, end }) : [];
  if (tooLarge !== undefined && end < options.end && (batches.at(-1)?.nextOffset ?? offset) === end) batches.push(tooLarge);
  return { batches, throttleMs };
}
