import { describe, expect, test } from 'vitest';
import { sleep } from '../index.ts';
import { platformsUnderTest } from './testing.ts';

describe.each(platformsUnderTest)('clock of the $name platform', ({ run }) => {
  test('a timer fires exactly once, and never before its delay has passed', () =>
    run(async ({ platform: { clock }, until }) => {
      const start = clock.monotonic();
      const ended: [string, number][] = [];
      for (const delayMs of [30, 5, 12.5, 0]) clock.after(delayMs, () => ended.push([`${delayMs}`, clock.monotonic() - start]));
      await until(() => ended.length === 4);
      await sleep(clock, 20);

      expect(ended.map(([name]) => name).sort()).toEqual(['0', '12.5', '30', '5']);
      for (const [name, elapsed] of ended) expect(elapsed).toBeGreaterThanOrEqual(Number(name));
    }));

  test('a cancelled timer does not fire, and a repeating timer fires until it is cancelled', () =>
    run(async ({ platform: { clock }, until }) => {
      let calls = 0;
      const silent = clock.after(5, () => expect.unreachable());
      silent.cancel();
      silent.cancel();
      const repeating = clock.every(4, () => {
        if (++calls === 3) repeating.cancel();
      });
      await until(() => calls === 3);
      await sleep(clock, 20);

      expect(calls).toBe(3);
    }));

  test('a timer with a delay above the maximum of setTimeout does not fire immediately', () =>
    run(async ({ platform: { clock } }) => {
      const timer = clock.after(2 ** 40, () => expect.unreachable());
      await sleep(clock, 10);
      timer.cancel();
    }));

  test('an expired timer fires while the process awaits nextTurn() in a loop', () =>
    run(async ({ platform: { clock } }) => {
      let fired = false;
      clock.after(1, () => (fired = true));
      for (let turn = 0; !fired && turn < 1_000_000; turn++) await clock.nextTurn();

      expect(fired).toBe(true);
    }));

  test('monotonic time never goes back, and wall-clock time advances at the same rate', () =>
    run(async ({ platform: { clock } }) => {
      const [hostStart, beforeStart, wall, afterStart] = [performance.now(), clock.monotonic(), clock.now(), clock.monotonic()];
      let last = afterStart;
      for (let step = 0; step < 20; step++) {
        await sleep(clock, 1);
        expect(clock.monotonic()).toBeGreaterThanOrEqual(last + 1);
        last = clock.monotonic();
      }
      expect(Number.isInteger(clock.now())).toBe(true);
      // Monotonic reads surround each wall-clock read, so a stall only widens the limits. The wall clock rounds to milliseconds.
      const wallMs = clock.now() - wall;
      expect(wallMs).toBeGreaterThan(last - afterStart - 2);
      // The monotonic time of an embedded cluster omits stalls, but that of the host does not.
      expect(wallMs).toBeLessThan(Math.max(clock.monotonic() - beforeStart, performance.now() - hostStart) + 2);
    }));
});

describe.each(platformsUnderTest)('random numbers of the $name platform', ({ run }) => {
  test('random.below(5) returns each integer from 0 to 4 with the same probability', () =>
    run(async ({ platform: { random } }) => {
      const counts = [0, 0, 0, 0, 0];
      for (let draw = 0; draw < 5000; draw++) counts[random.below(5)]!++;
      expect(counts).toHaveLength(5);
      for (const count of counts) expect(Math.abs(count - 1000)).toBeLessThan(200);
      expect(random.below(1)).toBe(0);
      for (const bound of [2 ** 48 - 1, 2 ** 48, Number.MAX_SAFE_INTEGER]) expect(random.below(bound)).toBeLessThan(bound);
      for (let draw = 0; draw < 100; draw++) {
        const large = random.below(2 ** 32);
        expect(Number.isInteger(large) && large >= 0 && large < 2 ** 32).toBe(true);
      }
    }));

  test('random.fraction() returns numbers from 0 to 1, and random.bytes() returns all byte values', () =>
    run(async ({ platform: { random } }) => {
      const fractions = Array.from({ length: 2000 }, () => random.fraction());
      expect(Math.min(...fractions)).toBeGreaterThanOrEqual(0);
      expect(Math.max(...fractions)).toBeLessThan(1);
      expect(Math.abs(fractions.reduce((sum, fraction) => sum + fraction) / 2000 - 0.5)).toBeLessThan(0.05);
      expect(new Set(random.bytes(10_003)).size).toBe(256);
      for (const length of [0, 1, 2, 3, 5]) expect(random.bytes(length)).toHaveLength(length);
    }));

  test('random.uuid() returns unique ids in Kafka’s text form that do not start with a dash', () =>
    run(async ({ platform: { random } }) => {
      const ids = Array.from({ length: 1000 }, () => random.uuid());
      for (const id of ids) expect(id).toMatch(/^[A-Za-z0-9_][A-Za-z0-9_-]{21}$/);
      expect(new Set(ids).size).toBe(1000);
    }));
});
