import { expect, test } from 'vitest';
import { type ConnectionActivity, ConnectionTimeouts } from './connection-timeouts.ts';
import { defaultLimits } from './limits.ts';
import { MemoryBudget } from './memory-budget.ts';

const idle: ConnectionActivity = {
  state: 'kafka',
  tlsSince: undefined,
  isMuted: false,
  awaitsLogin: false,
  requestsInProgress: 0,
  unsentBytes: 0,
  partialRequestBytes: undefined,
  hasReservedMemory: false,
  blockingMs: 0,
};

test.each<{ activity: Partial<ConnectionActivity>; expectedS: number; reason: string }>([
  { activity: { state: 'sniffing' }, expectedS: 5, reason: 'sent no request after it connected' },
  { activity: { state: 'sniffing', tlsSince: 3000 }, expectedS: 13, reason: 'sent no request after the start of its TLS handshake' },
  { activity: { state: 'ending' }, expectedS: 61, reason: 'did not close its side of the connection' },
  { activity: { awaitsLogin: true }, expectedS: 10, reason: 'did not log in within 10 s' },
  { activity: { unsentBytes: 64 * 1024 }, expectedS: 61, reason: 'does not read its responses (65536 bytes pending)' },
  { activity: { partialRequestBytes: 4 }, expectedS: 60, reason: 'sent an incomplete request and then no more data' },
  { activity: {}, expectedS: 600, reason: 'is idle' },
])('a connection with $activity is closed after $expectedS s: it $reason', ({ activity, expectedS, reason }) => {
  const { timeouts } = createTimeouts();

  expect(runUntilExpired(timeouts, { ...idle, ...activity })).toEqual([expectedS, reason]);
});

test.each<Partial<ConnectionActivity>>([
  { requestsInProgress: 1 },
  { isMuted: true },
  { isMuted: true, state: 'sniffing' },
])('a connection with %o stays open', (activity) => {
  const { timeouts } = createTimeouts();

  expect(runUntilExpired(timeouts, { ...idle, ...activity })).toBeUndefined();
});

test('a request that holds memory must be complete after 20 s if other requests wait for memory', () => {
  const { timeouts, memory } = createTimeouts();
  const activity = { ...idle, partialRequestBytes: 1_000_000, hasReservedMemory: true };
  memory.requests.add(memory.requests.limitBytes);
  memory.requests.reserve(100_000, () => {});

  expect(runUntilExpired(timeouts, activity)).toEqual([21, expect.stringContaining('while other requests wait for its memory')]);
});

test('the time for an incomplete request restarts when the server reads from the connection again', () => {
  const { timeouts } = createTimeouts();
  const activity = { ...idle, partialRequestBytes: 4 };
  for (let second = 1; second < 60; second++) timeouts.check(second * 1000, activity);

  timeouts.resume();

  expect(timeouts.check(60_000, activity)).toBeUndefined();
  expect(timeouts.check(120_000, activity)?.errorKind).toBe('stuck');
});

/** Creates the timeouts of a connection that was accepted at time 0. */
function createTimeouts() {
  const memory = new MemoryBudget(1_000_000);
  return { timeouts: new ConnectionTimeouts(defaultLimits, memory, 0), memory };
}

/** Checks the timeouts once per second for an hour. Returns the second and the reason of the first expired timeout. */
function runUntilExpired(timeouts: ConnectionTimeouts, activity: ConnectionActivity): [second: number, reason: string] | undefined {
  for (let second = 1; second <= 3600; second++) {
    const expired = timeouts.check(second * 1000, activity);
    if (expired !== undefined) return [second, expired.reason];
  }
  return undefined;
}
