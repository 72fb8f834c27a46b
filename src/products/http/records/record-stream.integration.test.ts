import { once } from 'node:events';
import { connect } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TickClock } from '#client/testing.ts';
import { sleep } from '#platform';
import { KafkaError } from '#protocol';
import { MemoryBudget } from '#transport';
import { eventsIn, type RecordServer, startRecordServer } from './testing.ts';

const events = 'text/event-stream';
const lines = 'application/x-ndjson';
const orders = '/v1/topics/orders/records';

let server: RecordServer;
let memory: MemoryBudget;
beforeEach(async () => {
  memory = new MemoryBudget(64 * 1024 * 1024);
  server = await startRecordServer({ memory });
  server.cluster.addTopic('orders', 3);
});
afterEach(() => server.close());

function valuesIn(text: string): unknown[] {
  return eventsIn(text).map(({ data }) => data['value']);
}

describe('a stream of Server-Sent Events', () => {
  test('an event stream contains only new records, unless the client also asks for older ones', async () => {
    server.append('orders', 0, 'old');
    const fromLatest = await server.read(orders, events);
    const fromEarliest = await server.read(`${orders}?from=earliest`, events);
    await expect.poll(() => valuesIn(fromEarliest.text)).toEqual(['old']);

    server.append('orders', 1, 'new');

    await expect.poll(() => valuesIn(fromLatest.text)).toEqual(['new']);
    await expect.poll(() => valuesIn(fromEarliest.text)).toEqual(['old', 'new']);
    expect(fromLatest.headers.get('content-type')).toBe('text/event-stream; charset=utf-8');
  });

  test('an event stream can be resumed after any event, without missing or duplicate records', async () => {
    for (let i = 0; i < 12; i++) server.append('orders', i % 3, `a${i}`, `b${i}`);
    const first = await server.read(`${orders}?from=earliest`, events);
    await expect.poll(() => eventsIn(first.text)).toHaveLength(24);
    const all = eventsIn(first.text);

    for (const index of [0, 5, 11, 17, 22]) {
      const resumed = await server.read(`${orders}?from=earliest`, events, { 'last-event-id': all[index]!.id });
      await expect.poll(() => eventsIn(resumed.text).length).toBe(23 - index);
      resumed.stop();
      const offsets = [...all.slice(0, index + 1), ...eventsIn(resumed.text)].map(({ data }) => `${data['partition']}/${data['offset']}`);
      expect(new Set(offsets).size).toBe(24);
    }
  });

  test('a resumed event stream continues after the last event, although the URL still contains the first offset', async () => {
    for (const value of ['a', 'b', 'c']) server.append('orders', 0, value);
    const url = `${orders}?partition=0&offset=1`;
    const first = await server.read(`${url}&limit=1`, events);
    await expect.poll(() => valuesIn(first.text)).toContain('b');

    const resumed = await server.read(url, events, { 'last-event-id': eventsIn(first.text)[0]!.id });

    await expect.poll(() => valuesIn(resumed.text)).toEqual(['c']);
  });

  test('an event stream sends an event id before the first record, so that a disconnected client misses nothing', async () => {
    const stream = await server.read(orders, events);
    await expect.poll(() => stream.text).toMatch(/^retry: \d+\nid: \S+\nevent: position\n/);
    stream.stop();
    server.append('orders', 0, 'missed');

    const resumed = await server.read(orders, events, { 'last-event-id': /^id: (.*)$/m.exec(stream.text)![1]! });

    await expect.poll(() => valuesIn(resumed.text)).toEqual(['missed']);
  });

  test('an event stream ends with a retry time when the server stops', async () => {
    const stream = await server.read(orders, events);
    await expect.poll(() => stream.text).toContain('retry');

    await server.listener.close({ graceMs: 1_000 });

    await expect.poll(() => stream.isClosed).toBe(true);
    expect(stream.text).toMatch(/retry: \d+\n\n$/);
  });

  test('an event stream reports a permanent error in an event, and then stops the EventSource', async () => {
    const stream = await server.read('/v1/topics/missing/records', events);
    await expect.poll(() => stream.isClosed).toBe(true);

    const [error] = eventsIn(stream.text);
    expect(error).toMatchObject({ event: 'error', data: { status: 404, code: 'UNKNOWN_TOPIC_OR_PARTITION' } });
    expect((await server.read('/v1/topics/missing/records', events, { 'last-event-id': error!.id })).status).toBe(204);
  });

  test('an event stream makes an EventSource retry while the cluster is not ready', async () => {
    server.backend.ready = false;

    const stream = await server.read(orders, events);

    await expect.poll(() => stream.isClosed).toBe(true);
    expect([stream.status, stream.text]).toEqual([200, ': The cluster has no controller yet: 1 of 3 brokers is up.\nretry: 1000\n\n']);
  });

  test('an event stream ends with an error when its topic is deleted', async () => {
    const stream = await server.read(orders, events);
    await expect.poll(() => stream.text).toContain('id');

    server.cluster.topics.delete('orders');
    server.cluster.intercept = ({ api }) => (api === 'Fetch' ? { errorCode: 'UNKNOWN_TOPIC_ID', responses: [] } : undefined);

    await expect.poll(() => eventsIn(stream.text)).toMatchObject([{ event: 'error', data: { status: 404 } }]);
  });

  test('an event stream includes partitions that are added to the topic later', async () => {
    const stream = await server.read(orders, events);
    await expect.poll(() => stream.text).toContain('id');

    server.cluster.topics.get('orders')!.push(server.cluster.addTopic('other', 1)[0]!);
    server.append('orders', 3, 'first in partition 3');

    await expect.poll(() => valuesIn(stream.text)).toEqual(['first in partition 3']);
  });

  test('an event stream can contain the records of several topics', async () => {
    server.cluster.addTopic('payments', 1);
    const stream = await server.read('/v1/records?topic=orders&topic=payments', events);
    await expect.poll(() => stream.text).toContain('id');

    server.append('orders', 2, 'order');
    await expect.poll(() => valuesIn(stream.text)).toEqual(['order']);
    server.append('payments', 0, 'payment');

    await expect.poll(() => valuesIn(stream.text)).toEqual(['order', 'payment']);
  });
});

describe('a stream of JSON lines', () => {
  test('an NDJSON stream with wait=0s contains all existing records, and then ends', async () => {
    server.append('orders', 0, 'a', '{"id":1}');
    server.append('orders', 2, 'b');

    const stream = await server.read(`${orders}?from=earliest&wait=0s`, lines);
    await expect.poll(() => stream.isClosed).toBe(true);

    const records = stream.text
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(records.map(({ value }) => value)).toEqual(['a', { id: 1 }, 'b']);
    const resumed = await server.read(`${orders}?from=${records[1]!.cursor}&wait=0s`, lines);
    await expect.poll(() => resumed.isClosed).toBe(true);
    expect(JSON.parse(resumed.text)).toMatchObject({ value: 'b' });
  });

  test('an NDJSON stream ends after the requested number of records', async () => {
    server.append('orders', 0, 'a', 'b', 'c');

    const stream = await server.read(`${orders}?from=earliest&limit=2`, lines);

    await expect.poll(() => stream.isClosed).toBe(true);
    expect(stream.text.trimEnd().split('\n')).toHaveLength(2);
  });
});

test('clients that follow the same topic share their requests to the brokers', async () => {
  const streams = await Promise.all(Array.from({ length: 20 }, () => server.read(orders, events)));
  const fetches = () => server.cluster.sent.filter(({ api }) => api === 'Fetch').length;
  await expect.poll(() => streams.every(({ text }) => text.includes('id'))).toBe(true);
  await sleep(server.cluster.clock, 100);
  const before = fetches();

  for (let i = 0; i < 10; i++) {
    server.append('orders', i % 3, `value ${i}`);
    await expect.poll(() => streams.every(({ text }) => valuesIn(text).length === i + 1)).toBe(true);
  }

  // A reader that fetches records itself does not wait for new ones (maxWaitMs is 0). Only the shared fetches wait.
  const elapsedFetches = fetches() - before;
  expect(server.cluster.sent.slice(-elapsedFetches).filter(({ request }) => (request as { maxWaitMs?: number }).maxWaitMs === 0)).toEqual(
    [],
  );
});

describe('a client that reads slowly', () => {
  test('a client that reads slowly gets all records in order, and the server does not buffer them', async () => {
    const { http } = memory;
    server.append('orders', 0, 'first');
    const socket = connect(Number(new URL(server.url).port), '127.0.0.1');
    socket.write(`GET ${orders}?from=earliest HTTP/1.1\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n`);
    await once(socket, 'data');
    socket.pause();

    const padding = 'x'.repeat(256 * 1024);
    for (let i = 0; i < 80; i++) {
      server.append('orders', 0, `${i} ${padding}`);
      await new Promise((resolve) => setTimeout(resolve, 2));
    }

    // Only the text that is being sent remains in memory.
    await expect.poll(() => http.usedBytes).toBeLessThan(1024 * 1024);
    let text = '';
    socket.on('data', (bytes) => {
      text += bytes.toString('latin1').replaceAll(/x+/g, '');
    });
    socket.resume();
    await expect.poll(() => text).toContain('"value":"79 ');
    expect([...text.matchAll(/"value":"(\d+) /g)].map(([, value]) => Number(value))).toEqual(Array.from({ length: 80 }, (_, i) => i));
    socket.destroy();
  });
});

describe('an event stream that stays open', () => {
  let fast: RecordServer;
  beforeEach(async () => {
    fast = await startRecordServer({ clock: new FastClock() });
    fast.cluster.addTopic('orders', 3);
  });
  afterEach(() => fast.close());

  test('an event stream sends its position regularly, so that proxies do not close the connection', async () => {
    const stream = await fast.read(`${orders}?key=none`, events);
    await expect.poll(() => stream.text).toContain('id');
    fast.append('orders', 0, 'skipped by the filter');

    await expect.poll(() => stream.text).toMatch(/:\nid: 1\..*\n\n/);
  });

  test('an event stream ends when the client is no longer authorized to read the topic', async () => {
    const stream = await fast.read(orders, events);
    await expect.poll(() => stream.text).toContain('id');

    fast.backend.caller.authorize = () => {
      throw new KafkaError('TOPIC_AUTHORIZATION_FAILED');
    };

    await expect.poll(() => eventsIn(stream.text)).toMatchObject([{ event: 'error', data: { status: 403 } }]);
  });

  test('an event stream ends when its broker loses contact with the controller, so that the client tries another broker', async () => {
    const stream = await fast.read(orders, events);
    await expect.poll(() => stream.text).toContain('id');

    fast.backend.hasBrokerSession = false;

    await expect.poll(() => stream.isClosed).toBe(true);
    expect(stream.text).toMatch(/retry: \d+\n\n$/);
  });
});

/** A clock on which time passes 50 times as fast. */
class FastClock extends TickClock {
  override monotonic(): number {
    return super.monotonic() * 50;
  }

  override after(delayMs: number, callback: () => void) {
    return super.after(delayMs / 50, callback);
  }
}
