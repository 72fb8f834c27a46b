import { expect, test } from 'vitest';
import { NetworkError, NodeClock } from '#platform';
import { KafkaError } from '#protocol';
import { isRetriableFailure, TopicDeletedError, withRetry } from './retry.ts';
import { UnknownOutcomeError } from './unknown-outcome.ts';

const refused = new NetworkError('ECONNREFUSED', 'the connection was refused');
const reset = new NetworkError('ECONNRESET', 'the connection was lost');
const notFound = new KafkaError('GROUP_ID_NOT_FOUND');

/** Retries a request that fails with these errors, one after another. @returns the error that the caller gets */
function errorAfter(effect: 'read' | 'write', errors: Error[], retryTimeoutMs = 10_000): Promise<unknown> {
  return withRetry({ clock: new NodeClock(), retryTimeoutMs }, effect, () => Promise.reject(errors.shift())).catch((error) => error);
}

test.each([
  { error: reset, expected: true },
  { error: new KafkaError('NOT_ENOUGH_REPLICAS'), expected: true },
  { error: new KafkaError('BROKER_NOT_AVAILABLE'), expected: true },
  { error: new KafkaError('CORRUPT_MESSAGE'), expected: false },
  { error: new TopicDeletedError('topic orders was deleted'), expected: false },
  { error: notFound, expected: false },
  { error: new TypeError('a bug'), expected: false },
])('the error $error.message is retriable: $expected', ({ error, expected }) => {
  expect(isRetriableFailure(error)).toBe(expected);
});

test('if a write gets no response, an error in a later attempt is reported as an unknown outcome', async () => {
  expect(await errorAfter('write', [reset, notFound])).toBeInstanceOf(UnknownOutcomeError);
});

test('if the connection was refused, or the request is read-only, the caller gets the error of the last attempt', async () => {
  expect(await errorAfter('write', [refused, notFound])).toBe(notFound);
  expect(await errorAfter('read', [reset, notFound])).toBe(notFound);
});

test('a read fails with NETWORK_EXCEPTION if it keeps losing its connection until the timeout', async () => {
  expect(await errorAfter('read', [reset], 0)).toMatchObject({ errorName: 'NETWORK_EXCEPTION' });
});
