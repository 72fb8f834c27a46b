import { afterEach, beforeEach, expect, test } from 'vitest';
import { type RecordServer, startRecordServer } from '../records/testing.ts';
import { formatOffset } from './offset.ts';
import { encodeStreamBatch } from './state.ts';

let server: RecordServer;
beforeEach(async () => {
  server = await startRecordServer({ retryTimeouts: { leaderMs: 10_000, outcomeMs: 10_000 } });
  server.cluster.addTopic('stream-chat', 1);
  for (const [at, text] of ['a', 'b'].entries()) {
    const state = { contentType: 'text/plain', tail: at + 1 };
    const records = encodeStreamBatch({ at, writer: `${at}`, writtenAt: Date.now(), state, messages: [Buffer.from(text)] });
    server.cluster.append('stream-chat', 0, { records });
  }
});
afterEach(() => server.close());

const readFrom = (offset: number) => fetch(`${server.url}/v1/stream/chat?offset=${formatOffset(offset)}`);

test('an offset after the end returns status 400', async () => {
  expect([(await readFrom(2)).status, (await readFrom(3)).status]).toEqual([200, 400]);
});

test('a query parameter that belongs to the topic routes is rejected, and other unknown parameters are ignored', async () => {
  const [mistake, unknown] = await Promise.all(['from=earliest', 'foo=bar'].map((query) => fetch(`${server.url}/v1/stream/chat?${query}`)));

  expect([mistake!.status, unknown!.status]).toEqual([400, 200]);
  expect(await mistake!.json()).toMatchObject({ detail: expect.stringContaining('Use offset=-1 for the start') });
});

test('a broker that has lost contact with the controller does not reject a read at the latest offset', async () => {
  const [log] = server.cluster.topics.get('stream-chat')!;
  Object.assign(log!, { highWatermark: 1n, lastStableOffset: 1n });
  server.backend.hasBrokerSession = false;
  const reading = readFrom(2);
  await expect.poll(() => server.cluster.sent.filter(({ api }) => api === 'Fetch').length).toBeGreaterThan(0);
  Object.assign(log!, { highWatermark: 2n, lastStableOffset: 2n });
  server.backend.hasBrokerSession = true;

  expect((await reading).status).toBe(200);
});

test.each([
  ['a stream that should be renewed', { ttl: 1_000 }, 200],
  ['an expired stream', { ttl: 1 }, 404],
])('in read-only mode, reading %s changes nothing', async (_, { ttl }, status) => {
  const access = { hosts: [], origins: [], isReadOnly: true };
  await server.close();
  server = await startRecordServer({ access });
  const state = { contentType: 'text/plain', tail: 1, ttl };
  const records = encodeStreamBatch({ at: 0, writer: '0', writtenAt: Date.now() - 500_000, state, messages: [Buffer.from('a')] });
  server.cluster.addTopic('stream-old', 1);
  server.cluster.append('stream-old', 0, { records });

  const response = await fetch(`${server.url}/v1/stream/old`);

  expect(response.status).toBe(status);
  const changes = server.cluster.sent.filter(({ api }) => api === 'Produce' || api === 'DeleteTopics');
  expect(changes).toEqual([]);
});
