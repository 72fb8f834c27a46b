import { expect, test } from 'vitest';
import { parsePartitions, type ResetForm, toReset } from './reset-target.ts';

const form: ResetForm = { topic: '', partitions: '', to: 'earliest', time: '', count: '', offset: '' };
const offset = (partition: number, currentOffset: number | null) => ({
  topic: 'orders',
  partition,
  currentOffset,
  lastStableOffset: null,
  logEndOffset: 9,
  lag: null,
  lagSeconds: null,
  metadata: null,
  member: null,
});
const offsets = [offset(0, 5), offset(1, null), offset(2, 7)];

test.each([
  { given: {}, request: { to: 'earliest', allTopics: true } },
  { given: { to: 'latest', topic: 'orders' }, request: { to: 'latest', topics: ['orders'] } },
  {
    given: { to: 'offset', offset: '7', topic: 'orders', partitions: '1' },
    request: { toOffset: 7, topics: [{ topic: 'orders', partitions: [1] }] },
  },
  { given: { to: 'back', count: '10' }, request: { shiftBy: -10, allTopics: true } },
  { given: { to: 'forward', count: '10' }, request: { shiftBy: 10, allTopics: true } },
  // Partition 1 has no committed offset.
  { given: { to: 'back', count: '1', topic: 'orders' }, request: { shiftBy: -1, topics: [{ topic: 'orders', partitions: [0, 2] }] } },
  { given: { to: 'time', time: '2026-12-21T10:00' }, request: { toDatetime: new Date(2026, 11, 21, 10).toISOString(), allTopics: true } },
] as const)('the form $given becomes the request $request', ({ given, request }) => {
  expect(toReset({ ...form, ...given }, offsets)).toEqual(request);
});

test.each([
  { to: 'time' },
  { to: 'back' },
  { to: 'forward', count: '-1' },
  { to: 'offset', offset: 'x' },
  { topic: 'orders', partitions: '3-1' },
] as const)('the form %o is incomplete', (given) => {
  expect(toReset({ ...form, ...given }, offsets)).toBeUndefined();
});

test('lists of partitions can contain ranges', () => {
  expect(parsePartitions(' 0, 2 - 4,3')).toEqual([0, 2, 3, 4]);
});
