import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { chooseKeptTopics, type ExpiryChoice } from './expired-topics.ts';

const dayMs = 86_400_000;
const nowMs = 1000 * dayMs;
const defaults = { 'cleanup.policy': 'delete', 'retention.ms': `${7 * dayMs}`, 'segment.ms': `${7 * dayMs}`, 'segment.bytes': '1000' };

/** Checks a backup that is `age` days old. `days` are the ages of its batches at the time of the backup. Each batch has 100 bytes. */
function choose({ age = 0, days = [30], settings = {} }, choice: ExpiryChoice = {}) {
  const timeMs = nowMs - age * dayMs;
  const partition = { topic: 'orders', topicId: 'id', partition: 0, logId: 1, startOffset: 0n, endOffset: 9n, bytes: 0 };
  const timeline = days.map((day) => ({ maxTimestamp: day < 0 ? -1n : BigInt(Math.round(timeMs - day * dayMs)), bytes: 100 }));
  const point = { timeMs, partitions: () => [partition], readTimeline: async () => timeline };
  const clock = Object.assign(new NodeClock(), { now: () => nowMs });
  return chooseKeptTopics(point, () => new Map(Object.entries({ ...defaults, ...settings })), choice, clock);
}

test.each([
  { because: 'all records are young', age: 3, days: [1, 0] },
  { because: 'the oldest segment of a live topic also has younger records', age: 0, days: [13.9, 10, 6.95, 0] },
  { because: 'the oldest segment of a live topic has expired in the hours since the backup', age: 0.2, days: [13.9, 6.95, 0] },
  {
    because: 'a live topic was waiting for its next retention check',
    age: 0,
    days: [0.003, 0],
    settings: { 'retention.ms': '60000', 'segment.ms': '1' },
  },
  { because: 'the topic is compacted', age: 30, days: [30], settings: { 'cleanup.policy': 'compact' } },
  { because: 'the topic keeps all records', age: 30, days: [30], settings: { 'retention.ms': '-1' } },
  { because: 'the records have no timestamps', age: 30, days: [-1] },
])('a restore needs no choice if $because', async (backup) => {
  expect(await choose(backup)).toEqual([]);
});

test.each([
  { because: 'the backup is older than the retention', age: 8, days: [0] },
  { because: 'the oldest segment has expired in the days since the backup', age: 3, days: [13, 6.5, 0] },
  { because: 'a new backup has records that had expired long before', age: 0, days: [10, 0] },
  { because: 'a full segment of expired records precedes younger ones', age: 0, days: [...Array(10).fill(9), 5] },
  { because: 'the topic is both compacted and limited', age: 8, days: [0], settings: { 'cleanup.policy': 'compact,delete' } },
])('a restore needs a choice if $because', async (backup) => {
  await expect(choose(backup)).rejects.toThrow('orders has retention.ms=604800000 (7 days)');
  expect(await choose(backup, { keepExpired: true })).toEqual(['orders']);
  expect(await choose(backup, { allowExpired: true })).toEqual([]);
});

test('a choice for other topics does not cover a topic with expired records', async () => {
  await expect(choose({}, { keepExpired: ['bills'] })).rejects.toThrow('orders has');
  expect(await choose({}, { keepExpired: ['orders'] })).toEqual(['orders']);
});
