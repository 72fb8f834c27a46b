import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { TokenBucket } from '#util';
import { WindowedRate } from './windowed-rate.ts';

describe('The rate of a client', () => {
  test('a client that was idle may use 10 s worth of its quota in one burst', () => {
    const rate = new WindowedRate(11, 1000);

    rate.record(10_000, 500);

    expect(rate.perSecond(500)).toBe(1000);
    expect(rate.throttleMs(1000, 500)).toBe(0);
  });

  test('a client above its quota is throttled until its rate equals the quota', () => {
    const rate = new WindowedRate(11, 1000);
    for (let second = 0; second < 20; second++) rate.record(2000, second * 1000);

    const throttleMs = rate.throttleMs(1000, 19_000);

    // 11 samples with 2,000 each, over a window of 10 s.
    expect(rate.perSecond(19_000)).toBe(2200);
    expect(throttleMs).toBe(12_000);
  });

  test('an extra value passed to throttleMs affects the throttle time, but not the measured rate', () => {
    const rate = new WindowedRate(11, 1000);

    expect(rate.throttleMs(1000, 0, 11_000)).toBe(1000);
    expect(rate.perSecond(0)).toBe(0);
  });

  test('a sample is dropped 11 s after its last value', () => {
    const rate = new WindowedRate(11, 1000);
    rate.record(5000, 0);

    expect(rate.perSecond(10_999)).toBeGreaterThan(0);
    expect(rate.perSecond(11_000)).toBe(0);
  });

  test('the long-run rate of a throttled client equals its quota', async () => {
    const pattern = fc.array(fc.record({ bytes: fc.integer({ min: 1, max: 100_000 }), pauseMs: fc.integer({ min: 0, max: 20 }) }), {
      minLength: 20,
      maxLength: 20,
    });
    await fc.assert(
      fc.property(fc.integer({ min: 100_000, max: 500_000 }), pattern, (limit, requests) => {
        const rate = new WindowedRate(11, 1000);
        let now = 0;
        let bytesAfterBurst = 0;
        for (let index = 0; now < 660_000; index++) {
          const { bytes, pauseMs } = requests[index % requests.length]!;
          rate.record(bytes, now);
          if (now >= 60_000) bytesAfterBurst += bytes;
          now += Math.max(1, pauseMs) + rate.throttleMs(limit, now);
        }
        const sent = requests.reduce((sum, { bytes }) => sum + bytes, 0);
        const pausedMs = requests.reduce((sum, { pauseMs }) => sum + Math.max(1, pauseMs), 0);
        fc.pre((sent * 1000) / pausedMs > 1.2 * limit);
        // The quota allows up to 10% more, as in Kafka, because a window of 10 s can include 11 samples.
        const share = bytesAfterBurst / 600 / limit;
        expect(share).toBeGreaterThan(0.95);
        expect(share).toBeLessThan(1.11);
      }),
      { numRuns: 50 },
    );
  });
});

describe('The token bucket for controller mutations', () => {
  test('a full token bucket allows 11 s worth of quota without throttling, and throttles until an overdraft is repaid', () => {
    const bucket = new TokenBucket(11);

    bucket.take(55, 5, 0);
    expect(bucket.throttleMs(5, 0)).toBe(0);
    bucket.take(10, 5, 0);

    expect(bucket.throttleMs(5, 0)).toBe(2000);
    expect(bucket.throttleMs(5, 1500)).toBe(500);
    expect(bucket.throttleMs(5, 2000)).toBe(0);
  });

  test('tokens that are put back never fill the bucket above its capacity', () => {
    const bucket = new TokenBucket(11);
    bucket.take(10, 5, 0);

    bucket.take(-10, 5, 60_000);
    bucket.take(60, 5, 60_000);

    expect(bucket.throttleMs(5, 60_000)).toBe(1000);
  });
});
