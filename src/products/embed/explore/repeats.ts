/**
 * Decides which output records a test sees. Under a fault, even a correct service may write different output. Such differences are hidden,
 * so that they do not fail the test's assertions.
 */
import type { ReadRecord } from '../record.ts';
import { contentOf } from './trace.ts';

export const contentOfRecord = ({ keyBytes, valueBytes }: ReadRecord): string => contentOf(keyBytes, valueBytes);

/**
 * Hides the identical duplicates that at-least-once delivery allows. A repeated record stays visible if its key or value differs.
 * @param expected the keys and values from the run without faults. Duplicates that also occur there stay visible, because a service may
 * write them on purpose
 */
export function hideRepeats(records: readonly ReadRecord[], expected: readonly string[]): ReadRecord[] {
  const allowed = Map.groupBy(expected, (content) => content);
  // Look for the expected order among all records, including duplicates. After a redelivery, the first copies may be out of order. For
  // example, A, B becomes B, A, B if the first write of A failed.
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

/** Sorts records with different keys back into the expected order, because Kafka does not guarantee an order across partitions. */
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
