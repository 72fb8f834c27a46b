import { expect, test } from 'vitest';
import { keptPartition } from './kept-partition.ts';

const bytesOf = (text: string | null) => (text === null ? null : Buffer.from(text));

test.each([
  { from: 'cake', to: 'cake', topic: 'prices', expected: 3 },
  { from: null, to: null, topic: 'prices', expected: 3 },
  { from: 'cake', to: 'coke', topic: 'prices', expected: undefined },
  { from: 'cake', to: 'cak', topic: 'prices', expected: undefined },
  { from: '', to: null, topic: 'prices', expected: undefined },
  { from: null, to: '', topic: 'prices', expected: undefined },
  { from: 'cake', to: 'cake', topic: 'other', expected: undefined },
])(
  'a record with key $from from prices-3, resent to $topic with key $to, is assigned the partition $expected',
  ({ from, to, topic, expected }) => {
    expect(keptPartition({ topic: 'prices', partition: 3, key: bytesOf(from) }, { topic, key: bytesOf(to) })).toBe(expected);
  },
);

test.each([
  { 'kafka_dlt-original-topic': 'prices', 'kafka_dlt-original-partition': '\0\0\0\x05' },
  { '__connect.errors.topic': 'prices', '__connect.errors.partition': '5' },
  { '__dlq.errors.topic': 'prices', '__dlq.errors.partition': '5' },
])('a dead letter with %j is resent to its original partition, if that partition still exists', (named) => {
  const key = bytesOf('cake');
  const letter = {
    topic: 'failed',
    partition: 1,
    key,
    headers: Object.entries(named).map(([name, text]) => [name, bytesOf(text)] as const),
  };

  expect(keptPartition(letter, { topic: 'prices', key }, 6)).toBe(5);
  expect(keptPartition(letter, { topic: 'prices', key }, 5)).toBeUndefined();
  expect(keptPartition(letter, { topic: 'failed', key })).toBe(1);
  expect(keptPartition(letter, { topic: 'other', key })).toBeUndefined();
});
