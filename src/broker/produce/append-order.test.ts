import { expect, test } from 'vitest';
import type { ClientConnection } from '#transport';
import { validateAndAppend } from './append-order.ts';

const connection = () => ({}) as ClientConnection;

test('a batch is appended immediately if the connection has no batch in validation', () => {
  expect(validateAndAppend(connection(), () => Buffer.from('a'), String)).toBe('a');
});

test('the validation of a large batch delays later batches of its connection, but not of other connections', async () => {
  const log: string[] = [];
  const append = (records: Buffer) => log.push(records.toString());
  const pipelined = connection();
  const large = Promise.withResolvers<Buffer>();

  const first = validateAndAppend(pipelined, () => large.promise, append);
  const second = validateAndAppend(pipelined, () => Buffer.from('second'), append);
  validateAndAppend(connection(), () => Buffer.from('other'), append);
  large.resolve(Buffer.from('first'));
  await Promise.all([first, second]);

  expect(log).toEqual(['other', 'first', 'second']);
  expect(validateAndAppend(pipelined, () => Buffer.from('third'), append)).toBe(4);
});

test('a batch is appended even if the previous batch of the connection is rejected', async () => {
  const pipelined = connection();

  const first = validateAndAppend(pipelined, () => Promise.reject(new Error('malformed')), String);
  const second = validateAndAppend(pipelined, () => Buffer.from('second'), String);

  await expect(first).rejects.toThrow('malformed');
  expect(await second).toBe('second');
});
