import { expect, test } from 'vitest';
import { ReplicationThrottle } from './replication-throttle.ts';

const throttledPartition = { topic: 'orders', index: 0 };
const unthrottledPartition = { topic: 'bills', index: 0 };

function createThrottle(bytesPerSecond: number) {
  const clock = { ms: 10_000 };
  const throttle = new ReplicationThrottle(() => clock.ms);
  throttle.settings = { bytesPerSecond, includes: (topic) => topic === 'orders' };
  return { throttle, clock };
}

test('a fetch response above the replication quota delays the next response', () => {
  const { throttle, clock } = createThrottle(1000);

  throttle.count(throttledPartition, 1500);

  expect(throttle.delayMs).toBe(501);
  clock.ms += 501;
  expect(throttle.delayMs).toBe(0);
});

test('unused replication quota accumulates for at most one second', () => {
  const { throttle, clock } = createThrottle(1000);
  clock.ms += 60_000;

  throttle.count(throttledPartition, 1000);

  expect(throttle.delayMs).toBeGreaterThan(0);
});

test('replicas that are not throttled do not use up the replication quota', () => {
  const { throttle } = createThrottle(1000);

  throttle.count(unthrottledPartition, 1_000_000);

  expect(throttle.delayMs).toBe(0);
});

test.each([
  { bytesPerSecond: 0, delayMs: 1000, because: 'a rate of 0 stops replication, but a new rate takes effect after 1 s' },
  { bytesPerSecond: Number.POSITIVE_INFINITY, delayMs: 0, because: 'there is no limit' },
])('with a replication quota of $bytesPerSecond bytes per second, the delay is $delayMs ms: $because', ({ bytesPerSecond, delayMs }) => {
  const { throttle } = createThrottle(bytesPerSecond);

  throttle.count(throttledPartition, 1_000_000);

  expect(throttle.delayMs).toBe(delayMs);
});

test('a new replication quota is not delayed by the excess over an earlier quota that was removed', () => {
  const { throttle } = createThrottle(1000);
  const limited = throttle.settings;
  throttle.count(throttledPartition, 1_000_000);

  throttle.settings = { ...limited, bytesPerSecond: Number.POSITIVE_INFINITY };
  throttle.count(throttledPartition, 1);
  throttle.settings = limited;

  expect(throttle.delayMs).toBe(0);
});
