import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { MemoryAccount } from '#transport';
import { DecodedMemory, DecodedResults } from './decoded-memory.ts';

const mebibyte = 1024 * 1024;

function setUp() {
  const memory = new MemoryAccount(64 * mebibyte);
  const all = new DecodedMemory(memory);
  const requestOf = (user: string) => {
    const response = new EventEmitter() as ServerResponse;
    const results = new DecodedResults(all, user, response);
    return { results, response, decode: (length: number) => results.run(async () => results.add(length)) };
  };
  return { memory, requestOf };
}

test("a user's next slow decode waits until their previous large result is released, but other users do not wait", async () => {
  const { memory, requestOf } = setUp();
  const [first, second, third] = [requestOf('greedy'), requestOf('greedy'), requestOf('greedy')];

  for (const request of [first, second, third]) void request.decode(16 * mebibyte);
  await requestOf('shop').decode(1);
  await setImmediate();

  expect([memory.usedBytes, first.results.isBlocking]).toEqual([32 * mebibyte, true]);
  first.results.close();
  await setImmediate();
  expect([second.results.length, third.results.length]).toEqual([16 * mebibyte, 0]);
});

test('many small decoded results also count towards the memory limit, and the oldest request can always finish', async () => {
  const { memory, requestOf } = setUp();
  const [first, second] = [requestOf('greedy'), requestOf('greedy')];

  for (let count = 0; count < 100; count++) for (const { results } of [first, second]) results.add(50_000);

  expect([first.results.hasRoom, second.results.hasRoom, requestOf('greedy').results.hasRoom]).toEqual([true, false, true]);
  await first.decode(mebibyte);
  for (const { results } of [first, second]) results.release(results.length);
  expect(memory.usedBytes).toBe(0);
});

test('a request stops waiting for decoding memory when its client disconnects', async () => {
  const { requestOf } = setUp();
  await requestOf('greedy').decode(16 * mebibyte);
  const { decode, response } = requestOf('greedy');
  const waiting = decode(1);

  response.emit('close');

  await expect(waiting).rejects.toMatchObject({ status: 503 });
});
