import { expect, test } from 'vitest';
import { checkPartition, type ReadRecord } from './check-history.ts';
import { History, recordValueFor } from './history.ts';

/**
 * Returns a history in which two producers wrote three acknowledged batches of two records each to partition 0, and the log with these
 * batches.
 */
function writtenByTwoProducers(): { history: History; log: ReadRecord[] } {
  const history = new History();
  const log: ReadRecord[] = [];
  for (const first of [0, 2, 4]) {
    for (const stream of ['a', 'b']) {
      const baseOffset = BigInt(log.length);
      for (const number of [first, first + 1]) log.push({ offset: BigInt(log.length), value: recordValueFor(stream, 0, number, 'xyz') });
      history.acknowledged(history.sent(stream, 0, first, 2), baseOffset);
    }
  }
  return { history, log };
}
const withConsecutiveOffsets = (log: readonly ReadRecord[]) => log.map(({ value }, index) => ({ offset: BigInt(index), value }));

test('checkPartition accepts a log with all acknowledged records, once and in order', () => {
  const { history, log } = writtenByTwoProducers();

  expect(checkPartition(0, history.batches, log)).toEqual([]);
});

test('checkPartition reports a missing acknowledged batch', () => {
  const { history, log } = writtenByTwoProducers();

  expect(checkPartition(0, history.batches, log.slice(0, -2))).toEqual([
    'partition 0: b/4..5 was acknowledged at offset 10, but 2 of its records are lost',
  ]);
});

test('checkPartition reports all acknowledged batches as missing in an empty log', () => {
  expect(checkPartition(0, writtenByTwoProducers().history.batches, [])).toHaveLength(6);
});

test('checkPartition reports a duplicate batch', () => {
  const { history, log } = writtenByTwoProducers();

  expect(checkPartition(0, history.batches, withConsecutiveOffsets([...log, ...log.slice(-2)]))).toEqual([
    'partition 0, offset 12: b/4 is also at offset 10',
    'partition 0, offset 13: b/5 is also at offset 11',
  ]);
});

test('checkPartition reports batches of a producer in the wrong order', () => {
  const { history, log } = writtenByTwoProducers();
  const swapped = withConsecutiveOffsets([
    ...log.slice(0, 4),
    ...log.slice(8, 10),
    ...log.slice(6, 8),
    ...log.slice(4, 6),
    ...log.slice(10),
  ]);

  expect(checkPartition(0, history.batches, swapped)).toContain('partition 0, offset 8: a/2 comes after number 5');
});

test('checkPartition reports a batch whose offset differs from the acknowledged offset', () => {
  const { history, log } = writtenByTwoProducers();
  history.batches[5]!.baseOffset = 9n;

  expect(checkPartition(0, history.batches, log)).toEqual(['partition 0: b/4..5 was acknowledged at offset 9, but is at 10']);
});

test('checkPartition reports a record that no producer has sent, and a gap in the offsets', () => {
  const { history, log } = writtenByTwoProducers();

  expect(checkPartition(0, history.batches, [...log, { offset: 12n, value: recordValueFor('c', 0, 0) }])).toEqual([
    'partition 0: 1 records were never sent',
  ]);
  expect(checkPartition(0, history.batches, [...log, { offset: 12n, value: 'noise' }])).toHaveLength(1);
  expect(checkPartition(0, history.batches, [...log, { offset: 13n, value: recordValueFor('a', 0, 6) }])).toHaveLength(1);
});

test('checkPartition accepts a batch without a response if it exists once or not at all, but not if only a part exists', () => {
  const { history, log } = writtenByTwoProducers();
  history.sent('a', 0, 6, 2);
  const [first, second] = [6, 7].map((number, i) => ({ offset: BigInt(12 + i), value: recordValueFor('a', 0, number) }));

  expect(checkPartition(0, history.batches, log)).toEqual([]);
  expect(checkPartition(0, history.batches, [...log, first!, second!])).toEqual([]);
  expect(checkPartition(0, history.batches, [...log, first!])).toEqual(['partition 0: only 1 records of the batch a/6..7 exist']);
});

test('checkPartition reports a batch that exists although the broker has rejected it', () => {
  const { history, log } = writtenByTwoProducers();
  history.markRejected(history.batches[5]!);

  expect(checkPartition(0, history.batches, log)).toEqual(['partition 0: b/4..5 was rejected, but 2 of its records exist']);
});
