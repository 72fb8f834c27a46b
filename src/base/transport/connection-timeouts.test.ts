import { expect, test } from 'vitest';
import { type ConnectionActivity, ConnectionTimeouts } from './connection-timeouts.ts';
import { defaultLimits } from './limits.ts';

const idle: ConnectionActivity = {
  state: 'kafka',
  isMuted: false,
  blocksResponses: false,
  requestsInProgress: 0,
  unsentBytes: 0,
  partialRequestBytes: undefined,
  blocksRequests: false,
  blockingMs: 0,
};

test.each<{ activity: Partial<ConnectionActivity>; expectedS: number; reason: string }>([
  { activity: { state: 'sniffing' }, expectedS: 600, reason: 'is idle' },
  { activity: { state: 'ending' }, expectedS: 61, reason: 'did not close its side of the connection' },
  { activity: { unsentBytes: 100 }, expectedS: 600, reason: 'does not read 100 bytes of responses (connections.max.idle.ms)' },
  { activity: { unsentBytes: 100, blocksResponses: true, isMuted: true }, expectedS: 20, reason: 'does not read 100 bytes' },
  { activity: { partialRequestBytes: 1e6, blocksRequests: true }, expectedS: 21, reason: 'sends a request too slowly while other' },
  { activity: { partialRequestBytes: 4 }, expectedS: 60, reason: 'sent an incomplete request and then no more data' },
  { activity: {}, expectedS: 600, reason: 'is idle' },
])('a connection with $activity is closed after $expectedS s, and the reason contains $reason', ({ activity, expectedS, reason }) => {
  const timeouts = createTimeouts();

  expect(runUntilExpired(timeouts, { ...idle, ...activity })).toEqual([expectedS, expect.stringContaining(reason)]);
});

test.each<Partial<ConnectionActivity>>([{ requestsInProgress: 1 }, { isMuted: true }])('a connection with %o stays open', (activity) => {
  const timeouts = createTimeouts();

  expect(runUntilExpired(timeouts, { ...idle, ...activity })).toBeUndefined();
});

test('a broker stall does not count towards the timeout of a client that has already sent bytes', () => {
  expect(createTimeouts().check(3_600_000, { ...idle, partialRequestBytes: 4 })).toBeUndefined();
});

test('the timeout for an incomplete request restarts when the server resumes reading from the connection', () => {
  const timeouts = createTimeouts();
  const activity = { ...idle, partialRequestBytes: 4 };
  for (let second = 1; second < 60; second++) timeouts.check(second * 1000, activity);

  timeouts.resume();

  for (let second = 60; second < 120; second++) expect(timeouts.check(second * 1000, activity)).toBeUndefined();
  expect(timeouts.check(120_000, activity)?.errorKind).toBe('stuck');
});

/** Creates the timeouts of a connection that was accepted at time 0. */
function createTimeouts() {
  return new ConnectionTimeouts(defaultLimits, 0);
}

/** Checks the timeouts once per second for an hour. Returns the second and the reason of the first expired timeout. */
function runUntilExpired(timeouts: ConnectionTimeouts, activity: ConnectionActivity): [second: number, reason: string] | undefined {
  for (let second = 1; second <= 3600; second++) {
    const expired = timeouts.check(second * 1000, activity);
    if (expired !== undefined) return [second, expired.reason];
  }
  return undefined;
}
