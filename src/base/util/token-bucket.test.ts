import { expect, test } from 'vitest';
import { TokenBucket } from './token-bucket.ts';

test('a token bucket without a limit never throttles, and is full when it gets a limit', () => {
  const bucket = new TokenBucket(1);

  bucket.take(1e9, Number.POSITIVE_INFINITY, 0);

  expect([bucket.throttleMs(Number.POSITIVE_INFINITY, 0), bucket.available(100, 0)]).toEqual([0, 100]);
});
