import { expect, test } from 'vitest';
import { array, int32, string } from './fields.ts';
import { decodeMessage, defineMessage, encodeMessage } from './message.ts';

const message = defineMessage({
  name: 'Test',
  versions: '0-1',
  flexible: 'none',
  fields: {
    names: array(string(), { unique: true }),
    topics: array(
      {
        name: string({ versions: '0', ignorable: true }),
        id: int32({ versions: '1+', ignorable: true }),
        limit: int32(),
        partitions: array(int32(), { unique: true, nullable: '0+' }),
        tags: array(int32()),
      },
      { unique: ['name', 'id'] },
    ),
  },
});
const topic = (name: string, partitions: number[] | null, limit = 0, tags: number[] = []) => ({ name, id: 1, limit, partitions, tags });
const decode = (topics: ReturnType<typeof topic>[], version = 0, names: string[] = []) =>
  decodeMessage(message, version, encodeMessage(message, version, { names, topics }));

test('an array with the `unique` option contains each element only once after decoding', () => {
  expect(decode([], 0, ['b', 'a', 'b', 'b']).names).toEqual(['b', 'a']);
});

test('repeated structs are merged: their lists are joined, and the last value of each other field is used', () => {
  expect(decode([topic('a', [1, 2], 5, [7]), topic('b', [1]), topic('a', [2, 3], 6, [7])]).topics).toMatchObject([
    { name: 'a', partitions: [1, 2, 3], limit: 6, tags: [7, 7] },
    { name: 'b', partitions: [1] },
  ]);
});

test('merging a list with null results in null, because null selects everything', () => {
  expect(decode([topic('a', [1]), topic('a', null), topic('a', [2])]).topics).toMatchObject([{ partitions: null }]);
});

test('key fields that the decoded version lacks are ignored when duplicate structs are detected', () => {
  const topics = [topic('a', [1]), topic('b', [2])];

  expect(decode(topics, 0).topics).toHaveLength(2);
  expect(decode(topics, 1).topics).toMatchObject([{ id: 1, partitions: [1, 2] }]);
});

test('100,000 repetitions of a struct are merged in linear time', () => {
  const topics = Array.from({ length: 100_000 }, (_, index) => topic('a', [index]));

  expect(decode(topics).topics[0]!.partitions).toHaveLength(100_000);
});
