import { expect, test } from 'vitest';
import { MemoryBudget } from './memory-budget.ts';
import { settlePromises } from './testing.ts';
import { requestFrame, startServer } from './testing-server.ts';

const KiB = 1024;

/** Starts a server whose clients may leave 1,000 KiB unread. The id of a request is the size of its response in KiB. */
async function start() {
  const memory = new MemoryBudget(2000 * KiB);
  const onRequest = (frame: Buffer) => [Buffer.alloc(frame.readInt32BE(4) * KiB)];
  const { network, lines } = await startServer({ memory, onRequest });
  const connect = (id: number) => {
    const client = Object.assign(network.accept(), { peerReads: false });
    client.receive(requestFrame(id));
    return client;
  };
  return { connect, memory, lines };
}

test('if unread responses exceed their memory limit, the connections with the oldest responses are closed', async () => {
  const { connect, memory, lines } = await start();

  const clients = Array.from({ length: 5 }, () => connect(400));

  expect(clients.map(({ isDestroyed }) => isDestroyed)).toEqual([true, true, false, false, false]);
  expect(memory.responses.shareOf('ANONYMOUS').usedBytes).toBe(1200 * KiB);
  expect(lines[0]).toContain('bytes of responses, and memory is scarce');
});

test('a single response may exceed the memory limit, and responses that a client has read no longer count', async () => {
  const { connect } = await start();
  const reader = connect(900);
  reader.drain();

  const clients = [reader, connect(5000), connect(900)];

  expect(clients.filter(({ isDestroyed }) => isDestroyed)).toEqual([]);
});

test('responses that wait behind a long poll also count towards the limit for unread responses', async () => {
  const later: (() => void)[] = [];
  const { network } = await startServer({
    memory: new MemoryBudget(2000 * KiB),
    onRequest: (frame) => new Promise((resolve) => frame.readInt32BE(4) > 0 && later.push(() => resolve([Buffer.alloc(400 * KiB)]))),
  });
  const clients = Array.from({ length: 4 }, () => network.accept());
  for (const client of clients) client.receive(Buffer.concat([0, 1].map(requestFrame)));

  for (const respond of later) respond();
  await settlePromises();

  expect(clients.map(({ isDestroyed }) => isDestroyed)).toEqual([true, false, false, false]);
});
