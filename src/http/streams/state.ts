import { type Cluster, decodeBatches } from '#client';
import type { LogRecord, RecordBatch, RecordInput } from '#protocol';
import type { Position } from './offset.ts';
import { parseStoredState } from './stored-state.ts';

/** Messages that a fork inherits, in the topic of another stream. */
export interface InheritedMessages {
  readonly topic: string;
  readonly topicId: string;
  /** Position in the fork that corresponds to offset 0 of this topic. */
  readonly base: Position;
  /** End of the inherited messages, exclusive. */
  readonly until: Position;
}

/** A fork that was registered in the log of its source. */
export interface RegisteredFork {
  readonly topic: string;
  readonly topicId: string;
  /** Offset of the batch that contains the fork registered before this one. */
  readonly previous?: number | undefined;
}

/** The last accepted request of a producer: hash of its Producer-Id, Producer-Epoch and Producer-Seq. */
export type ProducerState = readonly [key: string, epoch: number, sequence: number];

/**
 * State of a stream between requests. Each append writes the new state together with its messages, so the last batch of the topic contains
 * the current state. Servers keep no state.
 *
 * Every client with WRITE on the topic can forge a state. So a state is never enough reason to delete anything, and the topics that it names
 * are accessed only with the rights of the current client.
 */
export interface StreamState {
  readonly contentType: string;
  /** Position after the last message. */
  readonly tail: Position;
  readonly isClosed?: true | undefined;
  /** Idle time in seconds after which the stream expires. */
  readonly ttl?: number | undefined;
  /** Time at which the stream expires, in milliseconds since 1970. */
  readonly expiresAt?: number | undefined;
  /** The last Stream-Seq. */
  readonly sequence?: string | undefined;
  /** Producers, the most recent last. */
  readonly producers?: readonly ProducerState[] | undefined;
  /** The fork request that created this stream. */
  readonly forkedFrom?: { readonly stream: string; readonly offset: Position; readonly subOffset: number } | undefined;
  /** Position in the stream that corresponds to offset 0 of its topic. Above 0 only in forks. */
  readonly base?: Position | undefined;
  readonly inherited?: readonly InheritedMessages[] | undefined;
  readonly lastFork?: RegisteredFork | undefined;
  /** `deleted`: forks still use the messages. `gone`: the topic is about to be deleted. */
  readonly removal?: 'deleted' | 'gone' | undefined;
}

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
 * Encodes the records of an append that is valid only at the offset `at`. Two servers may write at the same time, and a retried request may
 * be written twice. In both cases, only the first batch gets the offset for which it was written, and readers ignore the others. This makes
 * appends atomic with every Kafka cluster.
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
 * Decodes a batch. Returns undefined if it is not part of the stream, because another server appended first, another Kafka client wrote
 * it, or its state is invalid.
 */
export async function decodeStreamBatch(cluster: Cluster, batch: RecordBatch): Promise<StreamBatch | undefined> {
  const [read] = await decodeBatches(cluster, { records: batch.buffer }, batch.baseOffset, { maxBytes: Number.POSITIVE_INFINITY });
  // A batch that is too large has no records here. A server never writes such a batch.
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
