import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MemoryBudget } from './memory-budget.ts';
import { settlePromises } from './testing.ts';
import { largeRequestFrame, requestFrame, startServer } from './testing-server.ts';

const KiB = 1024;
const MiB = 1024 * KiB;

/** Starts a server with the smallest default budget: 8 MiB for requests, and 2 MiB for incomplete ones. */
async function start() {
  const memory = new MemoryBudget(16 * MiB);
  const server = await startServer({ memory });
  /** Connects a client that sends the first `bytes` of a request. `send` continues until the server stops reading. */
  const connect = (frameBytes: number, bytes = frameBytes) => {
    const peer = server.network.accept();
    let rest = largeRequestFrame(bytes);
    rest.writeInt32BE(frameBytes);
    const send = async (chunkBytes = 64 * KiB, chunks = Number.POSITIVE_INFINITY) => {
      for (let sent = 0; sent < chunks && rest.length > 0 && !peer.isPaused; sent++, rest = rest.subarray(chunkBytes)) {
        peer.receive(rest.subarray(0, chunkBytes));
        await settlePromises();
      }
    };
    return { peer, send };
  };
  return { ...server, memory, connect };
}

test.each([100 * KiB, MiB, 100 * MiB])(
  '1,000 clients that send only a length prefix of %i bytes do not delay a large request',
  async (announced) => {
    const { connect, requests } = await start();
    for (let count = 0; count < 1000; count++) await connect(announced, 100).send();

    await connect(20 * MiB).send();

    expect(requests).toHaveLength(1);
  },
);

test('clients that stall in the middle of huge requests do not delay a request of the default size', async () => {
  const { connect, requests } = await start();
  for (let count = 0; count < 20; count++) await connect(100 * MiB, MiB).send();

  await connect(MiB).send();

  expect(requests).toHaveLength(1);
});

test('if several stalled clients block a request, they are all disconnected after a single timeout period', async () => {
  const { connect, requests, clock, lines } = await start();
  for (let count = 0; count < 50; count++) await connect(100 * MiB, 60 * KiB).send();
  const client = connect(3 * MiB);

  for (let second = 0; second < 45; second++) {
    await client.send();
    await clock.advance(1_000);
  }

  expect(requests).toHaveLength(1);
  expect(lines[0]).toContain('while other requests wait for its memory');
});

test('a client on a link of 8 KiB/s completes its request while faster clients wait for memory', async () => {
  const { connect, clock, requests, memory, lines } = await start();
  for (let count = 0; count < 8; count++) await connect(MiB).send();
  await connect(100 * KiB).send();
  const slow = connect(800 * KiB);

  for (let second = 0; second <= 100; second++) {
    await slow.send(8 * KiB, 1);
    await clock.advance(1_000);
  }
  expect(memory.requests.waitingCount).toBe(2);
  requests[0]!.respond(null);
  await clock.advance(1_000);

  expect([requests.length, lines]).toEqual([10, []]);
});

test('a small request is served while large ones wait for memory', async () => {
  const { connect, network, requests, memory } = await start();
  for (let count = 0; count < 12; count++) await connect(MiB).send();

  network.accept().receive(requestFrame(7));

  expect([memory.requests.waitingCount, requests.at(-1)!.id]).toEqual([4, 7]);
});

test('requests of any sizes that arrive together all complete within the budget, and release their memory', async () => {
  const sizes = fc.array(fc.integer({ min: 65 * KiB, max: 5 * MiB }), { minLength: 1, maxLength: 12 });
  const property = fc.property(sizes, async (frameSizes) => {
    const { connect, requests, memory } = await start();
    const clients = frameSizes.map((bytes) => connect(bytes));

    for (let round = 0; round < 300; round++) {
      for (const { send } of clients) await send(64 * KiB, 4);
      for (const account of [memory.requests, memory.incomplete]) expect(account.usedBytes).toBeLessThanOrEqual(account.limitBytes);
      for (const { respond } of requests) respond(null);
      await settlePromises();
    }

    expect([requests.length, memory.requests.usedBytes, memory.incomplete.usedBytes]).toEqual([clients.length, 0, 0]);
  });

  await fc.assert(property, { numRuns: 10 });
});

test('clients that disconnect release the memory of their incomplete requests', async () => {
  const { connect, memory } = await start();
  const clients = Array.from({ length: 20 }, () => connect(MiB, 500 * KiB));
  for (const { send } of clients) await send();

  for (const { peer } of clients) peer.close();
  await settlePromises();

  expect([memory.requests.usedBytes, memory.requests.waitingCount, memory.incomplete.usedBytes]).toEqual([0, 0, 0]);
});

test.each([MiB, 10 * MiB])("the stalled requests of one user do not delay another user's request of %i bytes", async (bytes) => {
  const memory = new MemoryBudget(16 * MiB);
  const started: string[] = [];
  const { network, clock } = await startServer({
    memory,
    onRequest(frame, connection) {
      if (frame.length < KiB) connection.principal = { type: 'User', name: `user-${frame.readInt32BE(4)}` };
      else started.push(connection.principal.name);
      return null;
    },
  });
  const send = async (user: number, frame: Buffer) => {
    const peer = network.accept();
    peer.receive(requestFrame(user));
    for (let at = 0; at < frame.length && !peer.isPaused; at += 64 * KiB) {
      peer.receive(frame.subarray(at, at + 64 * KiB));
      await clock.advance(1);
    }
  };
  for (let count = 0; count < 50; count++) await send(1, largeRequestFrame(count % 2 === 0 ? MiB : 5 * MiB).subarray(0, -1));

  await send(2, largeRequestFrame(bytes));

  expect(started).toEqual(['user-2']);
});
