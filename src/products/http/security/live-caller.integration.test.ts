/** Access that is revoked while a request waits for a leader. test/end-to-end/security/revocation has the other waits. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { buildRecordBatch, KafkaError } from '#protocol';
import { eventsIn, type RecordServer, startRecordServer } from '../records/testing.ts';

let server: RecordServer;

beforeEach(async () => {
  server = await startRecordServer({ retryTimeouts: { leaderMs: 5_000, outcomeMs: 5_000 } });
  server.cluster.addTopic('orders', 1);
  server.backend.addTopic('orders', 1);
});
afterEach(() => server.close());

function revoke(): void {
  server.backend.caller.authorize = () => {
    throw new KafkaError('TOPIC_AUTHORIZATION_FAILED');
  };
}

/** Revokes the access of all clients when the leader gets a Fetch request. The leader still returns its records. */
function revokeDuringFetch(): void {
  const { intercept } = server.backend;
  server.backend.intercept = (sent) => {
    if (sent.api === 'Fetch') revoke();
    return intercept!(sent);
  };
}

test.each([
  '/v1/topics/orders/partitions/0/records/0',
  '/v1/topics/orders/records',
  '/v1/topics/orders/records?until=latest&contains=secret',
])('GET %s returns status 403 if the access is revoked during its fetch', async (path) => {
  server.append('orders', 0, 'secret');
  revokeDuringFetch();

  expect((await fetch(server.url + path)).status).toBe(403);
});

test('GET /consume returns status 403 if the access is revoked during its fetch', async () => {
  server.backend.append('id-of-orders', 0, buildRecordBatch({ records: [{ value: Buffer.from('secret') }], timestamp: 0 }));
  server.backend.remote = undefined;
  server.backend.intercept = revoke;

  expect((await fetch(`${server.url}/consume?topic=orders&partition=0&offset=0`)).status).toBe(403);
});

test('a search ends with an error event if the access is revoked during its fetch', async () => {
  server.append('orders', 0, 'secret');
  revokeDuringFetch();

  const stream = await server.read('/v1/topics/orders/records?from=earliest&until=latest&contains=secret', 'text/event-stream');

  await expect.poll(() => stream.isClosed).toBe(true);
  expect(eventsIn(stream.text)).toMatchObject([{ event: 'error', data: { status: 403 } }]);
});

test.each([{}, { 'idempotency-key': 'first' }])('a write with the headers %j is not retried after its access is revoked', async (more) => {
  server.backend.remote = undefined;
  server.backend.intercept = ({ api }) => {
    if (api !== 'Produce') return undefined;
    server.backend.intercept = undefined;
    revoke();
    throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
  };

  const headers = { 'content-type': 'text/plain', ...more };
  const response = await fetch(`${server.url}/v1/topics/orders/records`, { method: 'POST', headers, body: 'late' });

  expect([response.status, server.backend.log('id-of-orders', 0).end]).toEqual([403, 0n]);
});

test('an upload reports the records that were written before its access was revoked', async () => {
  server.backend.remote = undefined;
  server.backend.intercept = undefined;
  const { readable: body, writable } = new TextEncoderStream();
  const lines = writable.getWriter();
  void lines.write('{"value":"before"}\n');
  const request = { method: 'POST', headers: { 'content-type': 'application/x-ndjson' }, body, duplex: 'half' } as const;
  const response = await fetch(`${server.url}/v1/topics/orders/records`, request);

  revoke();
  await lines.write('{"value":"late"}\n');

  const results = (await response.text()).trim().split('\n');
  expect(results.map((line) => JSON.parse(line))).toMatchObject([{ offset: 0 }, { error: { status: 403 } }]);
});
