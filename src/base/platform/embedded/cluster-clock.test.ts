import { expect, test } from 'vitest';
import { EventScheduler, HostClock, SimulatedClock } from '#simulated';
import { ClusterClock } from '../index.ts';

/** Creates a cluster clock on a simulated host clock. `stall` advances the host clock without running timers. */
function createFakeClusterClock() {
  const events = new EventScheduler();
  const host = new SimulatedClock(events, new HostClock(events, 0), undefined);
  let behindMs = 0;
  const monotonic = host.monotonic.bind(host);
  host.monotonic = () => monotonic() + behindMs;
  return {
    clock: new ClusterClock(host),
    pass: (ms: number) => events.run({ forMs: ms }),
    stall: (ms: number) => {
      behindMs += ms;
    },
  };
}

test('a stall of the process does not advance monotonic time or expire timers', async () => {
  const { clock, pass, stall } = createFakeClusterClock();
  const ended: string[] = [];
  await pass(100);
  const before = clock.monotonic();
  clock.after(1000, () => ended.push('session'));

  stall(60_000);
  await pass(60);
  expect(ended).toEqual([]);
  expect(clock.monotonic() - before).toBeLessThan(300);

  await pass(1000);
  expect(ended).toEqual(['session']);
  clock.close();
});

test('advancing the wall-clock time of the cluster does not change monotonic time', async () => {
  const { clock, pass } = createFakeClusterClock();
  await pass(100);
  const [monotonic, wall] = [clock.monotonic(), clock.now()];

  clock.wallClockOffsetMs += 7 * 24 * 3_600_000;
  await pass(5000);

  expect(clock.monotonic() - monotonic).toBeCloseTo(5000, 0);
  expect(clock.now() - wall).toBe(7 * 24 * 3_600_000 + 5000);
  clock.close();
});

test('a repeating timer skips the calls that it missed during a stall', async () => {
  const { clock, pass, stall } = createFakeClusterClock();
  let calls = 0;
  const repeating = clock.every(100, () => calls++);
  await pass(1000);
  expect(calls).toBe(10);

  stall(10_000);
  await pass(1000);
  expect(calls).toBeGreaterThanOrEqual(18);
  expect(calls).toBeLessThanOrEqual(21);
  repeating.cancel();
  clock.close();
});
