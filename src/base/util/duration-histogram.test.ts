import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { DurationHistogram, durationQuantile } from './duration-histogram.ts';

describe('DurationHistogram', () => {
  test('countUpTo counts the durations up to and including a bucket bound', () => {
    const times = new DurationHistogram();

    for (const ms of [0, 0.999, 1, 1.0001, 5, 250_000]) times.observe(ms);

    expect([times.countUpTo(0.01), times.countUpTo(1), times.countUpTo(1.25), times.countUpTo(5), times.countUpTo(80_000)]).toEqual([
      1, 3, 4, 5, 5,
    ]);
    expect(times.count).toBe(6);
    expect(times.sumMs).toBeCloseTo(250_007.9991);
  });

  test('countUpTo throws a RangeError for a value that is not a bucket bound', () => {
    expect(() => new DurationHistogram().countUpTo(3)).toThrow('no bucket with the upper bound 3 ms');
  });

  test('an estimated quantile differs from the exact quantile by less than 30%', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.double({ min: 0.02, max: 70_000, noNaN: true }), { minLength: 1, maxLength: 50 }),
        fc.constantFrom(0.5, 0.95, 1),
        (durations, part) => {
          const times = new DurationHistogram();
          for (const ms of durations) times.observe(ms);

          const found = durationQuantile(times.counts, part);

          const exact = durations.toSorted((a, b) => a - b)[Math.ceil(part * durations.length) - 1]!;
          expect(found / exact).toBeGreaterThan(0.75);
          expect(found / exact).toBeLessThan(1.3);
        },
      ),
    );
  });

  test('a quantile is 0 if the histogram is empty, and is never above the highest bucket bound', () => {
    const times = new DurationHistogram();
    expect(durationQuantile(times.counts, 0.99)).toBe(0);

    times.observe(1_000_000);

    expect(durationQuantile(times.counts, 0.5)).toBe(80_000);
  });
});
