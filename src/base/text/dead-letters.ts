/** The headers that Kafka and its frameworks add to a dead letter. */
import { integerInHeader } from './show-bytes.ts';

export type Header = readonly [name: string, value: Uint8Array | null];

/** Where a dead letter came from, according to its headers. */
export interface DeadLetterOrigin {
  readonly topic: string;
  /** The original partition; undefined if the headers do not contain it. */
  readonly partition: number | undefined;
  /**
   * Offset of the original record. Set only for dead letters of share groups. These may lack the key and value, which must then be read
   * from the original record.
   */
  readonly offset: bigint | undefined;
  /** The share group that produced the dead letter. Undefined for other dead letters. */
  readonly group: string | undefined;
  /** Whether a header was added when the record became a dead letter. False for the headers of the original record. */
  isAdded(name: string): boolean;
}

interface Format {
  readonly topic: string;
  readonly partition: string;
  readonly offset?: string;
  readonly group?: string;
  readonly added: RegExp;
}

const spring = { added: /^(kafka_(dlt|original|exception|retry_topic|backoff)[-_]|retry_topic-)/ };

const formats: readonly Format[] = [
  // Share groups (KIP-1191)
  {
    topic: '__dlq.errors.topic',
    partition: '__dlq.errors.partition',
    offset: '__dlq.errors.offset',
    group: '__dlq.errors.group',
    added: /^__dlq\.errors\./,
  },
  // The headers that Kafka Connect and Kafka Streams add to dead letters.
  { topic: '__connect.errors.topic', partition: '__connect.errors.partition', added: /^__connect\.errors\./ },
  { topic: '__streams.errors.topic', partition: '__streams.errors.partition', added: /^__streams\.errors\./ },
  // Spring Kafka, its retry topics, and Spring Cloud Stream
  { topic: 'kafka_dlt-original-topic', partition: 'kafka_dlt-original-partition', ...spring },
  { topic: 'kafka_original-topic', partition: 'kafka_original-partition', ...spring },
  { topic: 'x-original-topic', partition: 'x-original-partition', added: /^x-(original|exception)-/ },
  // SmallRye and Quarkus
  { topic: 'dead-letter-topic', partition: 'dead-letter-partition', added: /^dead-letter-/ },
];

const decoder = new TextDecoder();

/**
 * Returns the name of the consumer group that is used to resend the dead letters of a topic. Its committed offsets track which dead letters
 * have been resent.
 */
export function resendGroupOf(topic: string): string {
  return `resend-of-${topic}`;
}

/** Says what is lost with the offsets of a group, if it is the {@link resendGroupOf} a topic. */
export function warnOfResendGroup(group: string): string | undefined {
  const prefix = resendGroupOf('');
  if (!group.startsWith(prefix)) return undefined;
  return `These offsets record which dead letters of ${group.slice(prefix.length)} were resent. Without them, the next resend delivers those again`;
}

/**
 * Finds the origin of a dead letter in its headers. If a record has failed several times, uses the headers of the last failure. Returns
 * undefined if the record is not a dead letter.
 */
export function originOfDeadLetter(headers: readonly Header[]): DeadLetterOrigin | undefined {
  const header = headers.findLast(([name, value]) => value?.length && formats.some(({ topic }) => topic === name));
  const format = formats.find(({ topic }) => topic === header?.[0]);
  if (format === undefined) return undefined;
  const numberIn = (wanted: string | undefined): bigint | undefined => {
    const bytes = headers.findLast(([name]) => name === wanted)?.[1];
    if (!bytes) return undefined;
    const text = String(integerInHeader(wanted!, bytes) ?? decoder.decode(bytes));
    return /^\d{1,18}$/.test(text) ? BigInt(text) : undefined;
  };
  const partition = numberIn(format.partition);
  const group = headers.findLast(([name]) => name === format.group)?.[1];
  return {
    topic: decoder.decode(header![1]!),
    partition: partition === undefined ? undefined : Number(partition),
    offset: numberIn(format.offset),
    group: group ? decoder.decode(group) : undefined,
    isAdded: (name) => format.added.test(name),
  };
}
