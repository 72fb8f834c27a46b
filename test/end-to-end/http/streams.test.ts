/** Durable streams, with requests to two brokers at the same time. `npm run campaign durable-streams` runs the conformance suite of the protocol. */
import { EventSourceParserStream } from 'eventsource-parser/stream';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { runSuccessfully } from '../../support/processes.ts';

let cluster: BrokersInProcess;
beforeAll(async () => {
  cluster = await BrokersInProcess.start(2);
}, 60_000);
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

let requests = 0;

/** Sends a request to the brokers in turn. */
function send(method: string, stream: string, { body, ...headers }: Record<string, string> = {}): Promise<Response> {
  const url = cluster.url(requests++ % 2, `/v1/stream/${stream}`);
  return fetch(url, { method, headers: { 'content-type': 'text/plain', ...headers }, ...(body !== undefined && { body }) });
}

async function read(stream: string): Promise<string> {
  return (await send('GET', stream)).text();
}

const producer = (sequence: number, epoch = 0) => ({
  'producer-id': 'writer',
  'producer-epoch': String(epoch),
  'producer-seq': String(sequence),
});

describe('appends through several brokers', () => {
  test('concurrent appends through two brokers each appear in the stream once, in the order of their offsets', async () => {
    await send('PUT', 'concurrent');

    const appends = Array.from({ length: 40 }, async (_, index) => {
      const response = await send('POST', 'concurrent', { body: `${index},` });
      return { status: response.status, offset: response.headers.get('stream-next-offset')!, text: `${index},` };
    });
    const results = await Promise.all(appends);

    expect(new Set(results.map(({ status }) => status))).toEqual(new Set([204]));
    const sorted = results.toSorted((a, b) => (a.offset < b.offset ? -1 : 1));
    expect(await read('concurrent')).toBe(sorted.map(({ text }) => text).join(''));
  });

  test('a stream contains exactly the appends that were accepted before it was closed', async () => {
    await send('PUT', 'closing');

    const appends = Array.from({ length: 30 }, async (_, index) => {
      const isClosing = index === 15;
      const { status } = await send('POST', 'closing', { body: `${index},`, ...(isClosing && { 'stream-closed': 'true' }) });
      return { status, text: `${index},` };
    });
    const results = await Promise.all(appends);

    const accepted = results.filter(({ status }) => status === 204).map(({ text }) => text);
    expect(results.filter(({ status }) => status !== 204 && status !== 409)).toEqual([]);
    const content = (await read('closing')).match(/\d+,/g)!;
    expect(content.toSorted()).toEqual(accepted.toSorted());
    expect(content.at(-1)).toBe('15,');
  });

  test('an append that a producer repeats is written once, even if another broker receives the second request', async () => {
    await send('PUT', 'repeated');

    const responses = await Promise.all([0, 0, 0, 0].map((sequence) => send('POST', 'repeated', { body: 'x', ...producer(sequence) })));

    expect(responses.map(({ status }) => status).toSorted()).toEqual([200, 204, 204, 204]);
    expect(await read('repeated')).toBe('x');
    expect((await send('POST', 'repeated', { body: 'y', ...producer(2) })).headers.get('producer-expected-seq')).toBe('1');
    expect((await send('POST', 'repeated', { body: 'y', ...producer(0, 1) })).status).toBe(200);
    expect((await send('POST', 'repeated', { body: 'z', ...producer(1) })).status).toBe(403);
  });

  test('only one of several concurrent requests creates a stream', async () => {
    const responses = await Promise.all(Array.from({ length: 6 }, () => send('PUT', 'created/once', { body: 'first' })));

    expect(responses.map(({ status }) => status).toSorted()).toEqual([200, 200, 200, 200, 200, 201]);
    expect(await read('created/once')).toBe('first');
  });
});

describe('reading', () => {
  test('server-sent events contain new messages of all brokers, and end when the stream is closed', async () => {
    await send('PUT', 'events', { 'content-type': 'application/json', body: '[1]' });
    const response = await send('GET', 'events?offset=-1&live=sse');
    const events: unknown[] = [];

    for await (const { event, data } of response.body!.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream())) {
      if (event === 'data') events.push(...JSON.parse(data));
      const last = events.at(-1) as number;
      if (event === 'control' && last < 5)
        await send('POST', 'events', { 'content-type': 'application/json', body: `[${last + 1},12345678901234567890]` });
      if (event === 'control' && last > 5) await send('POST', 'events', { 'stream-closed': 'true' });
    }

    expect(events).toEqual([1, 2, Number('12345678901234567890')]);
  });

  test('a long poll returns when another broker appends', async () => {
    const created = await send('PUT', 'polled', { body: 'old' });
    const poll = send('GET', `polled?live=long-poll&offset=${created.headers.get('stream-next-offset')}`);

    await send('POST', 'polled', { body: 'new' });

    expect(await (await poll).text()).toBe('new');
  });
});

describe('forks', () => {
  test('a fork keeps the messages of its deleted source until the fork is deleted too', async () => {
    await send('PUT', 'source', { body: 'inherited ' });
    await send('PUT', 'fork', { 'stream-forked-from': '/v1/stream/source' });
    await send('POST', 'source', { body: 'later' });
    await send('POST', 'fork', { body: 'own' });

    expect((await send('DELETE', 'source')).status).toBe(204);
    expect((await send('HEAD', 'source')).status).toBe(410);
    expect(await read('fork')).toBe('inherited own');

    expect((await send('DELETE', 'fork')).status).toBe(204);
    expect((await send('HEAD', 'source')).status).toBe(404);
    expect((await send('PUT', 'source')).status).toBe(201);
  });
});

describe('expiry and forged state', () => {
  const hasTopic = async (stream: string) => (await fetch(cluster.url(cluster.controller, `/v1/topics/stream-${stream}`))).ok;

  /** Appends a state as a Kafka client with only WRITE could. */
  async function forge(stream: string, offset: number, changes: object, timestamp = Date.now()): Promise<void> {
    const { cluster: local } = cluster.brokers[cluster.controller]!;
    const { name, id: topicId, partitions } = local.metadata.topics.byName(`stream-${stream}`)!;
    const state = JSON.stringify({ writer: 'forger', contentType: 'text/plain', tail: 1, ...changes });
    const headers = Object.entries({ offset: String(offset), stream: state }).map(([key, value]) => ({ key, value }));
    const partitionData = [{ index: 0, records: buildRecordBatch({ records: [{ value: null, timestamp, headers }] }) }];
    const request = { transactionalId: null, acks: -1, timeoutMs: 10_000, topicData: [{ name, topicId, partitionData }] };
    const { responses } = await local.send(partitions[0]!.leader, produce, request);
    expect(responses[0]!.partitionResponses[0]).toMatchObject({ errorCode: 'NONE', baseOffset: BigInt(offset) });
  }

  test('GET leaves the topic of an expired stream in place, but PUT and DELETE remove the topic', async () => {
    await send('PUT', 'replaced', { 'stream-ttl': '0', body: 'old' });
    await send('PUT', 'expired', { 'stream-expires-at': '2020-01-01T00:00:00Z' });

    expect([(await send('GET', 'replaced')).status, await hasTopic('replaced')]).toEqual([404, true]);
    expect([(await send('PUT', 'replaced', { body: 'new' })).status, await read('replaced')]).toEqual([201, 'new']);
    expect([(await send('DELETE', 'expired')).status, await hasTopic('expired')]).toEqual([404, false]);
  });

  test.concurrent.for([
    { stream: 'gone', changes: { removal: 'gone' } },
    { stream: 'deleted', changes: { removal: 'deleted' } },
    { stream: 'past', changes: { expiresAt: 1 } },
    { stream: 'idle', changes: { ttl: 3_600 } },
  ])('if a client forges the stream state $changes, the topic is still deleted only by a DELETE request', async ({ stream, changes }, {
    expect,
  }) => {
    await send('PUT', stream, { body: 'entry', 'stream-ttl': '3600' });
    await forge(stream, 1, changes, stream === 'idle' ? 1 : Date.now());

    const statuses = [];
    for (const method of ['GET', 'HEAD', 'PUT']) statuses.push((await send(method, stream)).status);

    expect([statuses, await hasTopic(stream)]).toEqual([[404, 404, 409], true]);
    await send('DELETE', stream);
    expect(await hasTopic(stream)).toBe(false);
  });

  test("a fork of a stream does not inherit a TTL that a Kafka client has forged in the stream's topic", async () => {
    await send('PUT', 'lasting', { body: 'entry' });
    await forge('lasting', 1, { ttl: 60 });

    await send('PUT', 'heir', { 'stream-forked-from': '/v1/stream/lasting' });

    const { status, headers } = await send('HEAD', 'heir');
    expect([status, headers.get('stream-ttl')]).toEqual([200, null]);
  });

  test('deleting a fork does not delete its source stream if a forged state marks the source as deleted', async () => {
    await send('PUT', 'ledger', { body: 'entry' });
    await send('PUT', 'copy', { 'stream-forked-from': '/v1/stream/ledger' });
    await forge('ledger', 2, { removal: 'deleted' });

    expect((await send('DELETE', 'copy')).status).toBe(204);

    expect(await hasTopic('ledger')).toBe(true);
  });
});

test('the commands in docs/operating/durable-streams.md create, write and read a stream', async () => {
  const { code } = codeBlocksOf('docs/operating/durable-streams.md')[0]!;

  const output = await runSuccessfully('bash', ['-ec', code.replaceAll('localhost:8080', new URL(cluster.url(0, '/')).host)]);

  expect(output).toContain('Hello, worldevent: data\ndata:Hello, world\n\nevent: control\n');
});
