import { type Cluster, decodeBatches } from '#client';
import type { LogRecord, RecordBatch, RecordInput } from '#protocol';
import { parseStoredState } from './stored-state.ts';
import type { StreamState } from './stream-state.ts';

/** A batch in the topic of a stream. */
export interface StreamBatch {
  readonly offset: number;
  /** Offset after the last record. */
  readonly end: number;
  readonly writtenAt: number;
  /** Identifies the request that wrote the batch. */
  readonly writer: string;
  readonly state: StreamState;
  /** Messages with their offsets. */
  readonly messages: readonly { readonly offset: number; readonly value: Buffer }[];
}

const offsetHeader = 'offset';
const stateHeader = 'stream';

/**
 * Encodes the records of an append. The batch is valid only if it lands at the offset `at`; otherwise readers ignore it. So if two servers
 * write at once, or a retry writes twice, only the first batch counts. This makes appends atomic on any Kafka cluster.
 */
export function encodeStreamBatch(options: {
  readonly at: number;
  readonly writer: string;
  readonly writtenAt: number;
  readonly state: StreamState;
  readonly messages: readonly Uint8Array[];
}): RecordInput[] {
  const { at, writer, writtenAt: timestamp, state, messages } = options;
  const values = messages.length === 0 ? [null] : messages;
  return values.map((value, index) => {
    const headers = [{ key: offsetHeader, value: String(at + index) }];
    if (index === 0) headers.push({ key: stateHeader, value: JSON.stringify({ writer, ...state }) });
    return { value, timestamp, headers };
  });
}

/**
 * Decodes a batch. Returns undefined if the batch is not part of the stream. This is the case if another server appended first, another
 * Kafka client wrote the batch, or the stream state in the batch is invalid.
 */
export async function decodeStreamBatch(cluster: Cluster, batch: RecordBatch): Promise<StreamBatch | undefined> {
  const [read] = await decodeBatches(cluster, { records: batch.buffer }, batch.baseOffset, { maxBytes: Number.POSITIVE_INFINITY });
  // `records` is empty if the batch is too large to decode. A server never writes such a batch.
  const { records } = read!;
  const [first] = records;
  const text = first && textOfHeader(first, stateHeader);
  if (text === undefined || textOfHeader(first!, offsetHeader) !== String(first!.offset)) return undefined;
  const [offset, end] = [Number(first!.offset), Number(batch.lastOffset) + 1];
  const stored = parseStoredState(text, { offset, end });
  if (stored === undefined) return undefined;
  const { writer, ...state } = stored;
  const messages = records.flatMap(({ offset, value }) => (value === null ? [] : [{ offset: Number(offset), value }]));
  return { offset, end, writtenAt: Number(first!.timestamp), writer, state, messages };
}

function textOfHeader({ headers }: LogRecord, key: string): string | undefined {
  return headers.find((header) => header.key === key)?.value?.toString();
}
