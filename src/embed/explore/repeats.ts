/** Decides which output records a test sees. Only the differences that a correct service cannot have may reach its assertions. */
import type { ReadRecord } from '../record.ts';
import { contentOf } from './trace.ts';

export const contentOfRecord = ({ keyBytes, valueBytes }: ReadRecord): string => contentOf(keyBytes, valueBytes);

/**
 * Hides the identical repeats that the guarantee of at least once allows. A repeat with another key or value stays.
 * @param expected the contents of the run without faults. A service may write equal records on purpose, so these stay
 */
export function hideRepeats(records: readonly ReadRecord[], expected: readonly string[]): ReadRecord[] {
  const allowed = Map.groupBy(expected, (content) => content);
  // After a redelivery, the right order may show only with the repeats: B, A, B if the first A was never written.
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
