import { expect, test } from 'vitest';
import type { MetadataImage } from '#metadata';
import { type Clock, NodeClock } from '#platform';
import { TopicMatcher } from './topic-matcher.ts';

/** A clock that stands still, so that a slow machine does not use up the budget of a tick. */
const stoppedClock = Object.assign(new NodeClock(), { monotonic: () => 0 });

function matcherFor(count: number, clock: Clock = new NodeClock()): TopicMatcher {
  const all = Array.from({ length: count }, (_, index) => ({ name: `orders-${index}` }));
  const topics = { all: () => all } as unknown as MetadataImage['topics'];
  return new TopicMatcher(clock, () => topics);
}

test('match returns the matching topics immediately if there are few topics', () => {
  expect(matcherFor(10, stoppedClock).match('.*-[12]')).toEqual(['orders-1', 'orders-2']);
});

test('a search through 20,000 topics does not block the event loop', async () => {
  const matcher = matcherFor(20_000);
  let turns = 0;
  const counting = setInterval(() => turns++);

  expect(matcher.match('.*-1999.')).toBeUndefined();
  await matcher.prepare('.*-1999.');
  clearInterval(counting);

  expect(turns).toBeGreaterThan(3);
  expect(matcher.match('.*-1999.')).toHaveLength(10);
});

test('an invalid regular expression is rejected with INVALID_REGULAR_EXPRESSION', async () => {
  await expect(matcherFor(1).prepare('(')).rejects.toMatchObject({ errorName: 'INVALID_REGULAR_EXPRESSION' });
});
