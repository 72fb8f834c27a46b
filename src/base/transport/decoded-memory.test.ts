import { expect, test } from 'vitest';
import type { ClientConnection, RawResponse } from './client-connection.ts';
import { MemoryBudget } from './memory-budget.ts';
import { settlePromises } from './testing.ts';
import { requestFrame, startServer } from './testing-server.ts';

const MiB = 1024 * 1024;

/** Starts a server with 16 MiB for decoded requests. Requests with an id from 100 decode to 25 MiB, the others to 1 MiB. */
async function start() {
  const memory = new MemoryBudget(64 * MiB);
  const started = new Map<number, (response: RawResponse) => void>();
  const connections = new Map<number, ClientConnection>();
  const server = await startServer({
    memory,
    onRequest: (frame, connection) => {
      const id = frame.readInt32BE(4);
      connections.set(id, connection);
      return connection.reserveDecoded!(id >= 100 ? 25 * MiB : MiB) ? new Promise((resolve) => started.set(id, resolve)) : null;
    },
  });
  const send = (...ids: number[]) => {
    const peer = server.network.accept();
    peer.receive(Buffer.concat(ids.map(requestFrame)));
    return peer;
  };
  const respond = async (id: number) => {
    started.get(id)!([Buffer.from('done')]);
    await settlePromises();
    await settlePromises();
  };
  return { ...server, memory, connections, send, respond, startedIds: () => [...started.keys()] };
}

test('a request with large arrays waits for memory and blocks its own connection, but not smaller requests of other clients', async () => {
  const { send, respond, startedIds, memory } = await start();

  send(100);
  send(101, 1);
  send(2);
  expect(startedIds()).toEqual([100, 2]);
  await respond(100);
  expect(startedIds()).toEqual([100, 2, 101, 1]);
  for (const id of [2, 101, 1]) await respond(id);

  expect(memory.decoded.usedBytes).toBe(0);
});

test('a request keeps its memory until the client has received the response', async () => {
  const { send, respond, memory } = await start();
  const peer = send(1);
  peer.peerReads = false;

  await respond(1);
  expect(memory.decoded.usedBytes).toBe(MiB);
  peer.drain();

  expect(memory.decoded.usedBytes).toBe(0);
});

test('a client cannot release the memory of a request in progress by disconnecting', async () => {
  const { send, respond, memory } = await start();
  const [running, waiting] = [send(100), send(101)];

  waiting.close();
  running.close();
  expect(memory.decoded.usedBytes).toBe(8 * MiB);
  await respond(100);

  expect([memory.decoded.usedBytes, memory.decoded.waitingCount]).toEqual([0, 0]);
});

test('a stuck request loses its connection and its memory only if other requests are waiting for the memory', async () => {
  const { send, clock, startedIds } = await start();
  const holder = send(100);
  await clock.advance(60_000);
  expect(holder.isDestroyed).toBe(false);

  send(101);
  await clock.advance(21_000);
  expect(holder.isDestroyed).toBe(true);
  await clock.advance(21_000);

  expect(startedIds()).toEqual([100, 101]);
});

test('a request that takes a whole tick to decode starts in a later tick, but before the next request of its connection', async () => {
  const events: string[] = [];
  const server = await startServer({
    onRequest: (frame, connection) => {
      const id = frame.readInt32BE(4);
      if (events.length === 0) {
        connection.reserveDecoded!(MiB);
        while (server.clock.scheduler.admit(() => {}));
        events.push(`deferred ${id}: ${connection.deferRequest!()}`);
      } else events.push(`started ${id}`);
      return null;
    },
  });

  server.network.accept().receive(Buffer.concat([1, 2].map(requestFrame)));
  expect(events).toEqual(['deferred 1: true']);

  await expect.poll(() => events).toEqual(['deferred 1: true', 'started 1', 'started 2']);
});

test('a request handler can see that other connections wait for the memory that its connection holds', async () => {
  const { send, connections } = await start();
  send(100);
  expect(connections.get(100)!.blocksOthers).toBe(false);

  send(101);

  expect([100, 101].map((id) => connections.get(id)!.blocksOthers)).toEqual([true, false]);
});
