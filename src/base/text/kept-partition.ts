import { type Header, originOfDeadLetter } from './dead-letters.ts';

interface KeyedRecord {
  readonly topic: string;
  readonly key: Uint8Array | null;
}

/**
 * Chooses the partition for a record that is resent or corrected. If the topic and the key (even a null key) are unchanged, the copy keeps
 * the original partition. Hashing the key again could give another partition, because hash functions differ and partition counts grow. A
 * dead letter returns to its source partition.
 * @param partitions the partition count of the target topic, if known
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
