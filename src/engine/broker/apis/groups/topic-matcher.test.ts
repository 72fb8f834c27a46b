import { expect, test, vi } from 'vitest';
import type { MetadataImage } from '#metadata';
import { type Clock, NodeClock } from '#platform';
import { TopicMatcher } from './topic-matcher.ts';

/** With a stopped clock, the tick budget does not depend on machine speed. */
const createStoppedClock = () => Object.assign(new NodeClock(), { monotonic: () => 0 });

function matcherFor(count: number, clock: Clock = createStoppedClock()): TopicMatcher {
  const all = Array.from({ length: count }, (_, index) => ({ name: `orders-${index}` }));
  const topics = { all: () => all } as unknown as MetadataImage['topics'];
  return new TopicMatcher(clock, () => topics);
}

test('TopicMatcher.match returns the matching topics immediately if there are few topics', () => {
  expect(matcherFor(10).match('.*-[12]')).toEqual(['orders-1', 'orders-2']);
});

test('a search through 20,000 topics does not block the event loop', async () => {
  const clock = createStoppedClock();
  const turns = vi.spyOn(clock, 'nextTurn');
  const matcher = matcherFor(20_000, clock);

  expect(matcher.match('.*-1999.')).toBeUndefined();
  await matcher.prepare('.*-1999.');

  expect(turns.mock.calls.length).toBeGreaterThan(100);
  expect(matcher.match('.*-1999.')).toHaveLength(10);
});

test('an invalid regular expression is rejected with INVALID_REGULAR_EXPRESSION', async () => {
  await expect(matcherFor(1).prepare('(')).rejects.toMatchObject({ errorName: 'INVALID_REGULAR_EXPRESSION' });
});

/** The expression that librdkafka sends for a subscription to several patterns. */
const joinedPatterns = (count: number) => Array.from({ length: count }, (_, index) => `(^(shop\\.europe\\.)?orders-${index}$)`).join('|');

test('a subscription with 400 patterns matches the topics of each pattern', async () => {
  const matcher = matcherFor(450);

  await matcher.prepare(joinedPatterns(400));

  expect(matcher.match(joinedPatterns(400))).toHaveLength(400);
});

test.each([
  { what: 'an error in its last pattern', pattern: `${joinedPatterns(100)}|(`, says: 'invalid regular expression' },
  { what: 'more than 16,000 characters', pattern: joinedPatterns(600), says: 'subscribe to topics by name' },
])('a subscription with $what is rejected', async ({ pattern, says }) => {
  await expect(matcherFor(200).prepare(pattern)).rejects.toThrow(says);
});
