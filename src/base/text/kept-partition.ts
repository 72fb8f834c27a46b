import { type Header, originOfDeadLetter } from './dead-letters.ts';

interface KeyedRecord {
  readonly topic: string;
  readonly key: Uint8Array | null;
}

/**
 * Chooses the partition of a record that is resent or corrected. If the topic and the key are unchanged, the copy goes to the partition of
 * the original. This includes null keys. The key is not hashed again, because clients use different hash functions, and the partition count
 * can grow. A dead letter returns to the partition that it came from.
 * @param partitions the number of partitions in the topic of the copy, if it is known
 * @returns undefined if the copy is partitioned like a new record
 */
export function keptPartition(
  original: KeyedRecord & { readonly partition: number | undefined; readonly headers?: readonly Header[] },
  { topic, key }: KeyedRecord,
  partitions = Number.POSITIVE_INFINITY,
): number | undefined {
  const home = original.topic === topic ? original : originOfDeadLetter(original.headers ?? []);
  const isSameKey = key?.length === original.key?.length && (key ?? []).every((byte, index) => byte === original.key![index]);
  return isSameKey && home?.topic === topic && home.partition !== undefined && home.partition < partitions ? home.partition : undefined;
}
