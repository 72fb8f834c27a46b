import { expect, test } from 'vitest';
import { NetworkError, silentLogger } from '#platform';
import { asKafkaError, KafkaError } from '#protocol';
import { createRejectionListener } from './unhandled-errors.ts';

test.each([
  { error: new KafkaError('INVALID_TIMESTAMP'), stops: false },
  { error: new NetworkError('ECONNRESET', 'connection reset'), stops: false },
  { error: asKafkaError(new TypeError('x is undefined')), stops: true },
  { error: new TypeError('x is undefined'), stops: true },
])('the unhandled error "$error" stops the broker: $stops', ({ error, stops }) => {
  const fatal: unknown[] = [];

  createRejectionListener(silentLogger, (reason) => fatal.push(reason))(error);

  expect(fatal).toEqual(stops ? [error] : []);
});
