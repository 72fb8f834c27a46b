import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { asKafkaError, asSentence, errorCode, errorName, errorNames, errorSentence, isRetriable, KafkaError } from './errors.ts';

/** The errors in the class `Errors` of Apache Kafka. test/compatibility/golden/README.md explains how to update this list. */
const kafkaErrors: { code: number; name: string; retriable: boolean }[] = JSON.parse(
  readFileSync(new URL('../../../test/compatibility/golden/errors-4.4.0.json', import.meta.url), 'utf8'),
);

test('the error table has the same names, codes and retriable flags as Apache Kafka', () => {
  const ours = errorNames.map((name) => ({ code: errorCode(name), name, retriable: isRetriable(name) }));

  expect(ours).toEqual(kafkaErrors);
});

test.each(errorNames)('errorName returns %s for its error code', (name) => {
  expect(errorName(errorCode(name))).toBe(name);
});

test.each([-2, 137, 32767])('errorName returns UNKNOWN_SERVER_ERROR for the unknown code %i', (code) => {
  expect(errorName(code)).toBe('UNKNOWN_SERVER_ERROR');
});

test('no two errors have the same default message', () => {
  const sentences = errorNames.map(errorSentence);

  expect(new Set(sentences).size).toBe(errorNames.length);
  for (const sentence of sentences) expect(sentence).toMatch(/^[A-Z].*\.$/);
});

test('a KafkaError without an explicit message has the default message of its error code', () => {
  const error = new KafkaError('NOT_CONTROLLER');

  expect(error).toBeInstanceOf(Error);
  expect(error.errorName).toBe('NOT_CONTROLLER');
  expect(error.message).toBe(errorSentence('NOT_CONTROLLER'));
});

test('a KafkaError truncates a message that would not fit into a response', () => {
  const { message } = new KafkaError('GROUP_ID_NOT_FOUND', `group ${'💥'.repeat(16_000)} does not exist`);

  expect(Buffer.byteLength(message)).toBeLessThan(32_767);
});

test('a KafkaError has the message and the cause that were passed to it', () => {
  const cause = new Error('disk failed');

  const error = new KafkaError('KAFKA_STORAGE_ERROR', 'cannot write segment 5', { cause });

  expect(error.message).toBe('cannot write segment 5');
  expect(error.cause).toBe(cause);
});

test('asKafkaError returns a KafkaError unchanged', () => {
  const error = new KafkaError('NOT_CONTROLLER');

  expect(asKafkaError(error)).toBe(error);
});

test.each([
  { thrown: new RangeError('out of range'), message: 'out of range' },
  { thrown: 'a string', message: 'a string' },
])('asKafkaError converts other exceptions to UNKNOWN_SERVER_ERROR and keeps them as the cause', ({ thrown, message }) => {
  const error = asKafkaError(thrown);

  expect(error.errorName).toBe('UNKNOWN_SERVER_ERROR');
  expect(error.message).toBe(message);
  expect(error.cause).toBe(thrown);
});

test('a KafkaError has no stack trace, unless it wraps an unexpected exception, whose stack trace it keeps', () => {
  const unexpected = new RangeError('out of range');

  expect(new KafkaError('NOT_CONTROLLER').stack).not.toContain('\n    at ');
  expect(asKafkaError(unexpected).stack).toBe(unexpected.stack);
  expect(new Error('later errors have one').stack).toContain('\n    at ');
});

test.each([
  ['topic orders is full', 'Topic orders is full.'],
  ['orders is full', 'orders is full.'],
  ['topic orders does not exist.', 'Topic orders does not exist.'],
  ['did you mean retention.ms?', 'did you mean retention.ms?'],
])('asSentence converts %j to %j', (message, sentence) => {
  expect(asSentence(message)).toBe(sentence);
});
