/**
 * Decides which output records a test sees. Hides the differences that a correct service may have, so that they do not fail its assertions.
 */
import type { ReadRecord } from '../record.ts';
import { contentOf } from './trace.ts';

export const contentOfRecord = ({ keyBytes, valueBytes }: ReadRecord): string => contentOf(keyBytes, valueBytes);

/**
 * Hides the identical duplicates that at-least-once delivery allows. A repeated record with another key or value stays.
 * @param expected the contents of the run without faults. Equal records in it stay, because a service may write them on purpose
 */
export function hideRepeats(records: readonly ReadRecord[], expected: readonly string[]): ReadRecord[] {
  const allowed = Map.groupBy(expected, (content) => content);
  // After a redelivery, the expected order may appear only in the duplicates. For example, A, B becomes B, A, B if the first write of A
  // failed.
  let matched = 0;
  const inOrder = new Set(records.filter((record) => contentOfRecord(record) === expected[matched] && ++matched));
  const isComplete = matched === expected.length;
  const counts = new Map<string, number>();
  return records.filter((record) => {
    const content = contentOfRecord(record);
    if (isComplete && allowed.has(content)) return inOrder.has(record);
    counts.set(content, (counts.get(content) ?? 0) + 1);
    return counts.get(content)! <= (allowed.get(content)?.length ?? 1);
  });
}

/** Restores the expected order across keys, which Kafka does not promise for the records of several partitions. */
export function restoreOrderAcrossKeys(records: readonly ReadRecord[], expected: readonly string[]): ReadRecord[] {
  const remaining: (string | undefined)[] = [...expected];
  const ranked = records.map((record) => {
    const rank = remaining.indexOf(contentOfRecord(record));
    remaining[rank] = undefined;
    return { record, rank };
  });
  const ofKeys = Map.groupBy(ranked, ({ record }) => record.keyBytes?.toString('latin1') ?? record);
  const keepsKeys = [...ofKeys.values()].every((each) => each.every(({ rank }, index) => rank > (each[index - 1]?.rank ?? -1)));
  return keepsKeys ? ranked.sort((a, b) => a.rank - b.rank).map(({ record }) => record) : [...records];
}
