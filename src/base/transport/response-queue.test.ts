import { expect, test } from 'vitest';
import { MemoryAccount } from './memory-account.ts';
import { ResponseQueue } from './response-queue.ts';

test('a response that is ready early waits for earlier responses, and its memory is counted while it waits', () => {
  const memory = new MemoryAccount(1000);
  const queue = new ResponseQueue(() => memory);
  const first = queue.addRequest();
  const second = queue.addRequest();
  queue.addResponse([Buffer.from('three')]);

  expect(queue.complete(second, [Buffer.from('two ')])).toBe(false);
  expect([queue.takeReady(), queue.waitingCount, memory.usedBytes]).toEqual([undefined, 3, 9]);
  expect(queue.complete(first, [Buffer.from('one ')])).toBe(true);

  expect([queue.readyBytes, queue.takeReady()!.map(String)]).toEqual([13, ['one two three']]);
  expect([queue.takeReady(), queue.waitingCount, memory.usedBytes]).toEqual([undefined, 0, 0]);
});

test('large responses are not copied', () => {
  const queue = new ResponseQueue(() => new MemoryAccount(1000));
  const parts = [Buffer.alloc(4000), Buffer.alloc(4000)];

  queue.addResponse(parts);

  expect(queue.takeReady()).toEqual(parts);
});

test("responses after 'close' are dropped, and the responses before it are still sent", () => {
  const queue = new ResponseQueue(() => new MemoryAccount(1000));
  const first = queue.addRequest();
  queue.addResponse('close');
  queue.addResponse([Buffer.from('late')]);
  expect(queue.hasEnded).toBe(false);

  queue.complete(first, [Buffer.from('one')]);

  expect([queue.hasEnded, queue.takeReady()!.map(String)]).toEqual([true, ['one']]);
});

test('clear() releases the memory of waiting responses', () => {
  const memory = new MemoryAccount(1000);
  const queue = new ResponseQueue(() => memory);
  queue.addRequest();
  queue.addResponse([Buffer.alloc(100)]);
  expect(memory.usedBytes).toBe(100);

  queue.clear();

  expect(memory.usedBytes).toBe(0);
});
