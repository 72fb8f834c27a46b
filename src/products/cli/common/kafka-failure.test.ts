import { expect, test } from 'vitest';
import { kafkaErrorAsCliError } from './kafka-failure.ts';

test.each([
  ['orders-0: the batch has 9 bytes', 'orders-0: the batch has 9 bytes. (MESSAGE_TOO_LARGE)'],
  ['orders holds 9 bytes', 'orders holds 9 bytes. (MESSAGE_TOO_LARGE)'],
  ['the batch has 9 bytes', 'The batch has 9 bytes. (MESSAGE_TOO_LARGE)'],
])('the error message "%s" gets a capital letter, unless it starts with a topic name', (message, sentence) => {
  expect(kafkaErrorAsCliError(undefined, 'MESSAGE_TOO_LARGE', message).message).toBe(sentence);
});

test('the error of a cluster without ACLs says how to turn them on', () => {
  expect(kafkaErrorAsCliError('ACLs', 'SECURITY_DISABLED').message).toBe(
    'ACLs: No authorizer is configured on this broker. (SECURITY_DISABLED) To use ACLs, start the brokers with --secure, or set authorizer.class.name.',
  );
});
