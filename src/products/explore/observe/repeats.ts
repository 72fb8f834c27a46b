/**
 * Decides which output records a test sees. Under a fault, even a correct service may write different output. Such differences are hidden,
 * so that they do not fail the test's assertions.
 */
import type { ReadRecord } from '#embed/explorer-interface.ts';
import { timeInBytes, timeInText } from '../patterns.ts';
import { contentOf } from './trace.ts';

export const contentOfRecord = ({ keyBytes, valueBytes }: ReadRecord): string => contentOf(keyBytes, valueBytes);

/** Returns a text that is equal for a record and its repeats. */
export type Identify = (record: ReadRecord) => string;

const contentWithoutTimes: Identify = ({ value, keyBytes, valueBytes }) => {
  // Use the bytes of binary data, because decoding can turn different bytes into the same text.
  const rest = /[\0\uFFFD]/.test(value ?? '')
    ? valueBytes!.toString('latin1').replaceAll(timeInBytes, '')
    : value?.replaceAll(timeInText, '');
  return JSON.stringify([keyBytes?.toString('latin1'), rest]);
};

/**
 * Chooses how to recognize the repeats in a topic. Most events contain the time of their write, which a repeat cannot keep. So times do not
 * count, unless they are all that distinguishes two of the expected records.
 */
export function chooseIdentity(expected: readonly ReadRecord[]): Identify {
  const countDistinct = (identify: Identify) => new Set(expected.map(identify)).size;
  return countDistinct(contentWithoutTimes) === countDistinct(contentOfRecord) ? contentWithoutTimes : contentOfRecord;
}

/**
 * Hides the duplicates that at-least-once delivery allows. A repeated record stays visible if its identity differs.
 * @param expected the identities from the run without faults. Duplicates that also occur there stay visible, because a service may write
 * them on purpose
 */
export function hideRepeats(records: readonly ReadRecord[], expected: readonly string[], identify: Identify): ReadRecord[] {
  const allowed = Map.groupBy(expected, (content) => content);
  // Look for the expected order among all records, including duplicates. After a redelivery, the first copies may be out of order. For
  // example, A, B becomes B, A, B if the first write of A failed.
  let matched = 0;
  const inOrder = new Set(records.filter((record) => identify(record) === expected[matched] && ++matched));
  const isComplete = matched === expected.length;
  const counts = new Map<string, number>();
  return records.filter((record) => {
    const content = identify(record);
    if (isComplete && allowed.has(content)) return inOrder.has(record);
    counts.set(content, (counts.get(content) ?? 0) + 1);
    return counts.get(content)! <= (allowed.get(content)?.length ?? 1);
  });
}

/** Sorts records with different keys back into the expected order, because Kafka does not guarantee an order across partitions. */
export function restoreOrderAcrossKeys(records: readonly ReadRecord[], expected: readonly string[], identify: Identify): ReadRecord[] {
  const remaining: (string | undefined)[] = [...expected];
  const ranked = records.map((record) => {
    const rank = remaining.indexOf(identify(record));
    remaining[rank] = undefined;
    return { record, rank };
  });
  const ofKeys = Map.groupBy(ranked, ({ record }) => record.keyBytes?.toString('latin1') ?? record);
  const keepsKeys = [...ofKeys.values()].every((each) => each.every(({ rank }, index) => rank > (each[index - 1]?.rank ?? -1)));
  return keepsKeys ? ranked.sort((a, b) => a.rank - b.rank).map(({ record }) => record) : [...records];
}
