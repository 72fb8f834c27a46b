import { expect, test } from 'vitest';
import { MemoryBudget } from './memory-budget.ts';
import type { RequestHold } from './request-hold.ts';
import { settlePromises } from './testing.ts';
import { largeRequestFrame, startServer } from './testing-server.ts';

const MiB = 1024 * 1024;

/** Sends a request of 1 MiB that decodes to 1 MiB, and waits until the test ends it. */
async function startRequest(onStart: (hold: RequestHold) => void = () => {}) {
  const memory = new MemoryBudget(16 * MiB);
  const response = Promise.withResolvers<null>();
  let started!: { frame: Buffer; hold: RequestHold };
  const { network } = await startServer({
    memory,
    onRequest(frame, connection, hold) {
      started = { frame, hold };
      connection.reserveDecoded!(MiB);
      onStart(hold);
      return response.promise;
    },
  });
  const peer = network.accept();
  const frame = largeRequestFrame(MiB);
  for (const part of [frame.subarray(0, 100), frame.subarray(100)]) peer.receive(part);
  const usedMebibytes = () => [memory.requests.usedBytes / MiB, memory.decoded.usedBytes / MiB];
  const respond = async () => {
    response.resolve(null);
    await settlePromises();
  };
  return { ...started, usedMebibytes, respond };
}

test('a frame that the handler no longer references is freed as soon as its request starts', async () => {
  const { frame, usedMebibytes, respond } = await startRequest((hold) => hold.freeFrame());

  expect([frame.length, usedMebibytes()]).toEqual([0, [0, 1]]);
  await respond();

  expect(usedMebibytes()).toEqual([0, 0]);
});

test('a request whose handler only waits releases its frame and its decoded arrays exactly once', async () => {
  const { hold, usedMebibytes, respond } = await startRequest();
  expect(usedMebibytes()).toEqual([1, 1]);

  hold.releaseAll();
  expect(usedMebibytes()).toEqual([0, 0]);
  await respond();

  expect(usedMebibytes()).toEqual([0, 0]);
});
