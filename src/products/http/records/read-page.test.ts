import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { FakeCluster, TickClock } from '#client/testing.ts';
import { silentLogger } from '#platform';
import { allApis } from '#protocol';
import { MemoryBudget } from '#transport';
import { createHttpListener, type HttpListener } from '../server/listener.ts';
import { FakeBackend } from '../testing.ts';

let clock: TickClock;
let cluster: FakeCluster;
let backend: FakeBackend;
let listener: HttpListener;

beforeEach(() => {
  clock = new TickClock();
  cluster = new FakeCluster(clock);
  cluster.addTopic('orders', 2);
  backend = new FakeBackend();
  backend.clock = cluster.clock;
  backend.remote = cluster;
  backend.intercept = ({ api, request, to }) => {
    const known = [...allApis.values()].find(({ name }) => name === api)!;
    return cluster.send(to, known, request as never);
  };
  listener = createHttpListener({ backend, clock: backend.clock, log: silentLogger, retryTimeouts: { leaderMs: 300, outcomeMs: 600 } });
});

afterEach(() => listener.close({ graceMs: 0 }));

function append(partition: number, ...values: string[]): void {
  cluster.append('orders', partition, {
    records: values.map((value) => ({ key: Buffer.from(`key of ${value}`), value: Buffer.from(value), timestamp: 1n })),
  });
}

interface Page {
  records: { partition: number; offset: number; value: unknown }[];
  next: string;
  atEnd: boolean;
  gaps?: unknown[];
  detail?: string;
}

test('a value with millions of control characters is returned as base64, because JSON escapes would make it six times larger', async () => {
  const values = [Buffer.alloc(1_000), Buffer.alloc(1_200_000), Buffer.from(`[${'\n'.repeat(1_200_000)}]`)];
  cluster.append('orders', 0, { records: values.map((value) => ({ value, timestamp: 1n })), compression: 'zstd' });

  const { records } = await get('/v1/topics/orders/records?maxBytes=4000000');

  expect(records.map(({ value }) => value)).toEqual([
    values[0]!.toString(),
    ...values.slice(1).map((value) => ({ base64: value.toString('base64') })),
  ]);
});

test('a small batch that contains too many records is reported as a gap', async () => {
  append(0, 'a');
  cluster.append('orders', 0, { records: [{ value: Buffer.alloc(20_000_000), timestamp: 1n }], compression: 'gzip' });
  append(0, 'b');

  const page = await get('/v1/topics/orders/records');
  const { statusCode } = await listener.inject({ method: 'GET', url: '/v1/topics/orders/partitions/0/records/1' });

  expect(page.records.map(({ value }) => value)).toEqual(['a', 'b']);
  expect(page.gaps).toEqual([{ topic: 'orders', partition: 0, from: 1, to: 2, reason: 'tooLarge' }]);
  expect(statusCode).toBe(413);
});

test.each(['', '&header=type:paid'])('a batch with many small records is decoded in parts%s', async (filter) => {
  const records = Array.from({ length: 30_000 }, () => ({
    value: null,
    timestamp: 1n,
    headers: [{ key: 'type', value: Buffer.from('paid') }],
  }));
  cluster.append('orders', 0, { records, compression: 'zstd' });

  const offsets: number[] = [];
  for (let next = `/v1/topics/orders/records?limit=7000${filter}`, atEnd = false; !atEnd;) {
    const page = await get(next);
    offsets.push(...page.records.map(({ offset }) => offset));
    ({ next, atEnd } = page);
  }

  expect([offsets.length, offsets.findIndex((offset, index) => offset !== index)]).toEqual([records.length, -1]);
});

test('a page ends early when the memory for HTTP is used up', async () => {
  // The reader waits 5 s for memory.
  clock.speed = 10;
  const memory = new MemoryBudget(4 * 1024 * 1024);
  listener = createHttpListener({ backend, memory, clock: backend.clock, log: silentLogger });
  for (let index = 0; index < 50; index++) append(0, ...Array<string>(4).fill('x'.repeat(10_000)));

  const page = await get('/v1/topics/orders/records?limit=200&maxBytes=8000000');

  expect(page.records.length).toBeGreaterThan(1);
  expect(page.records.length).toBeLessThan(150);
  expect(page.atEnd).toBe(false);
  expect(memory.http.usedBytes).toBe(0);
});

async function get(url: string): Promise<Page & { status: number }> {
  const response = await listener.inject({ method: 'GET', url });
  return { status: response.statusCode, ...(response.json() as Page) };
}

function valuesOf({ records }: Page): unknown[] {
  return records.map(({ value }) => value);
}

describe('GET /v1/topics/{topic}/records', () => {
  test('GET /v1/topics/{topic}/records returns all records of a topic, page by page', async () => {
    append(0, 'a', 'b', 'c');
    append(1, '{"id":12345678901234567890}', 'd');

    const first = await get('/v1/topics/orders/records?limit=2');
    const second = await get(first.next);
    const third = await get(second.next);

    expect([first, second, third].map(({ status, atEnd }) => [status, atEnd])).toEqual([
      [200, false],
      [200, false],
      [200, true],
    ]);
    const partitions = Map.groupBy(
      [first, second, third].flatMap(({ records }) => records),
      ({ partition }) => partition,
    );
    expect(partitions.get(0)!.map(({ offset, value }) => [offset, value])).toEqual([
      [0, 'a'],
      [1, 'b'],
      [2, 'c'],
    ]);
    expect(partitions.get(1)!.map(({ offset }) => offset)).toEqual([0, 1]);
  });

  test('the URL for the next page keeps a filter that contains a question mark', async () => {
    append(0, 'why? because', 'why not');

    const { next } = await get('/v1/topics/orders/records?contains=why?&value=text&from=earliest');

    expect(new URL(next, 'http://localhost').searchParams.get('contains')).toBe('why?');
    expect(next).toContain('value=text');
  });

  test('the URL for the next page returns records that were written after the current page was read', async () => {
    append(0, 'a');
    const { next } = await get('/v1/topics/orders/records');
    expect(valuesOf(await get(next))).toEqual([]);

    append(0, 'b');
    append(1, 'c');

    expect(valuesOf(await get(next)).sort()).toEqual(['b', 'c']);
  });

  test('a request for records with wait=30s returns as soon as there is a new record', async () => {
    append(0, 'old');
    const page = get('/v1/topics/orders/records?from=latest&wait=30s');
    await expect.poll(() => cluster.sent.filter(({ api }) => api === 'Fetch').length).toBeGreaterThan(4);

    append(1, 'new');

    expect(valuesOf(await page)).toEqual(['new']);
  });

  test('a request for records with wait=20ms returns an empty page if there are no records within 20 ms', async () => {
    const { records, atEnd } = await get('/v1/topics/orders/records?wait=20ms');

    expect([records, atEnd]).toEqual([[], true]);
  });

  test.each([
    { query: 'from=newest:1', expected: ['c'] },
    { query: 'from=-1', expected: ['c', 'e'] },
    { query: 'from=+2', expected: ['c'] },
    { query: 'from=2&partition=0', expected: ['c'] },
    { query: 'from=-1&partition=0', expected: ['c'] },
    { query: 'partition=0&offset=1', expected: ['b', 'c'] },
    { query: 'from=1970-01-01T00:00:00.001Z', expected: ['a', 'b', 'c', 'd', 'e'] },
    { query: 'from=latest', expected: [] },
    { query: 'from=group:readers', expected: ['c', 'd', 'e'] },
    { query: 'key=key of b', expected: ['b'] },
    { query: 'header=a:b', expected: [] },
  ])('GET /v1/topics/{topic}/records?$query returns the records $expected', async ({ query, expected }) => {
    append(0, 'a', 'b', 'c');
    append(1, 'd', 'e');
    cluster.offsets.set('readers', new Map([['orders-0', 2n]]));

    expect(valuesOf(await get(`/v1/topics/orders/records?${encodeURI(query).replace('+', '%2B')}`)).sort()).toEqual(expected);
  });

  test('from=newest:N selects the newest records of all partitions, and continues after them', async () => {
    // Each record needs its own fetch, which takes 5 ms.
    clock.speed = 10;
    cluster.addTopic('events', 4);
    const write = (timestamp: number) =>
      // Most records are in partition 3, and the last ones of partition 1 are old.
      cluster.append('events', timestamp % 10 < 6 ? 3 : timestamp < 50 ? 1 : timestamp % 3, {
        records: [{ value: Buffer.from(`${timestamp}`), timestamp: BigInt(timestamp) }],
      });
    for (let timestamp = 0; timestamp < 100; timestamp++) write(timestamp);
    const numbersOf = (page: Page) =>
      valuesOf(page)
        .map(Number)
        .sort((a, b) => a - b);
    const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);

    for (const count of [1, 7, 30, 100, 1_000]) {
      const page = await get(`/v1/topics/events/records?from=newest:${count}&limit=1000`);
      expect(numbersOf(page)).toEqual(range(Math.max(0, 100 - count), 100));
    }
    const first = await get('/v1/topics/events/records?from=newest:10&limit=4');
    for (let timestamp = 100; timestamp < 110; timestamp++) write(timestamp);
    const second = await get(first.next.replace('limit=4', 'limit=100'));

    expect([...numbersOf(first), ...numbersOf(second)].sort((a, b) => a - b)).toEqual(range(90, 110));
  });

  test('from=-N does not count offsets without a record, for example after compaction', async () => {
    for (const value of ['a', 'b', 'c', 'd']) append(0, value);
    cluster.topics.get('orders')![0]!.batches.splice(1, 2);

    expect(valuesOf(await get('/v1/topics/orders/records?from=-2'))).toEqual(['a', 'd']);
  });

  test('from=earliest returns the records of available partitions at once, and those of unavailable partitions later', async () => {
    append(0, 'a');
    append(1, 'b');
    const [unavailable] = cluster.topics.get('orders')!;
    unavailable!.leader = -1;

    const page = await get('/v1/topics/orders/records');
    const latest = await get('/v1/topics/orders/records?from=latest');
    unavailable!.leader = 1;

    expect([valuesOf(page), page.atEnd]).toEqual([['b'], false]);
    expect(valuesOf(await get(page.next))).toEqual(['a']);
    // A request with from=latest fails, because it could skip records that are written before the first read.
    expect([latest.status, latest.detail]).toEqual([503, 'Partition orders-0 has no leader.']);
  });

  test('reading from an offset after the log end offset returns 404, and reading from the log end offset returns no records', async () => {
    append(0, 'a', 'b');

    expect(await get('/v1/topics/orders/records?partition=0&offset=2')).toMatchObject({ status: 200, records: [] });
    expect(await get('/v1/topics/orders/records?partition=0&offset=3')).toMatchObject({
      status: 404,
      detail: 'Partition orders-0 has no offset 3 yet. Its next record gets offset 2.',
      endOffset: 2,
    });
  });

  test('a page reports records that were deleted before the client has read them, and continues after them', async () => {
    for (const value of ['a', 'b', 'c']) append(0, value);
    const { next } = await get('/v1/topics/orders/records?limit=1&partition=0');
    cluster.topics.get('orders')![0]!.start = 2n;

    const page = await get(next);

    expect(valuesOf(page)).toEqual(['c']);
    expect(page.gaps).toEqual([{ topic: 'orders', partition: 0, from: 1, to: 2, reason: 'deleted' }]);
  });

  test('a page reports records that were truncated after the client had read them', async () => {
    append(0, 'a', 'b', 'c');
    const { next } = await get('/v1/topics/orders/records?partition=0');
    const sent = backend.intercept!;
    backend.intercept = (request) => {
      if (request.api !== 'Fetch') return sent(request);
      const [{ topicId, partitions }] = (request.request as { topics: [{ topicId: string; partitions: { fetchOffset: bigint }[] }] })
        .topics;
      if (partitions[0]!.fetchOffset < 3n) return sent(request);
      const diverging = {
        partitionIndex: 0,
        errorCode: 'NONE',
        highWatermark: 2n,
        lastStableOffset: 2n,
        records: null,
        abortedTransactions: null,
      };
      return {
        errorCode: 'NONE',
        responses: [{ topicId, partitions: [{ ...diverging, divergingEpoch: { epoch: 0, endOffset: 1n } }] }],
      };
    };

    const page = await get(next);

    expect(page.gaps).toEqual([{ topic: 'orders', partition: 0, from: 1, to: 3, reason: 'truncated' }]);
  });

  test('while a partition has no leader, a page contains the records of the other partitions', async () => {
    const { next } = await get('/v1/topics/orders/records');
    append(0, 'a');
    append(1, 'b');
    cluster.topics.get('orders')![0]!.leader = -1;

    const page = await get(next);
    const unavailable = await get(page.next);
    cluster.topics.get('orders')![0]!.leader = 2;

    expect([valuesOf(page), page.atEnd]).toEqual([['b'], false]);
    expect([unavailable.status, unavailable.detail]).toEqual([503, expect.stringContaining('orders-0 has no leader')]);
    expect(valuesOf(await get(page.next))).toEqual(['a']);
  });

  test('a page contains all acknowledged records, even if a new leader does not know the high watermark yet', async () => {
    append(0, 'a');
    append(0, 'b');
    const sent = backend.intercept!;
    let isKnown = false;
    backend.intercept = async (request) => {
      if (request.api === 'ListOffsets') isKnown = true;
      const response = (await sent(request)) as { responses: { partitions: { highWatermark: bigint; records: Buffer | null }[] }[] };
      if (request.api !== 'Fetch' || isKnown) return response;
      const [{ fetchOffset }] = (request.request as { topics: [{ partitions: [{ fetchOffset: bigint }] }] }).topics[0].partitions;
      const [partition] = response.responses[0]!.partitions;
      return fetchOffset < 1n
        ? { ...response, responses: [{ ...response.responses[0], partitions: [{ ...partition, highWatermark: 1n }] }] }
        : { ...response, responses: [{ ...response.responses[0], partitions: [{ ...partition, highWatermark: 1n, records: null }] }] };
    };

    const page = await get('/v1/topics/orders/records?partition=0&offset=0');

    expect([valuesOf(page), page.atEnd]).toEqual([['a', 'b'], true]);
  });

  test('a request for records returns 503 if the broker does not know the topic yet', async () => {
    const sent = backend.intercept!;
    const unknown = { name: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAAA', errorCode: 'LEADER_NOT_AVAILABLE', partitions: [] };
    backend.intercept = (request) => (request.api === 'Metadata' ? { brokers: [], topics: [unknown] } : sent(request));

    expect((await get('/v1/topics/orders/records')).status).toBe(503);
  });

  test('a client that exceeds its quota by reading records gets status 429 for the next request', async () => {
    append(0, 'a');
    let bytes = 0;
    const quotas = {
      isActive: true,
      countBusyTime: () => 0,
      throttleMs: () => (bytes > 0 ? 1_500 : 0),
      countBytes: (_: string, count: number) => {
        bytes += count;
      },
    };
    Object.assign(backend.broker!, { quotas });

    const pages = [await get('/v1/topics/orders/records'), await get('/v1/topics/orders/records')];

    expect(pages.map(({ status }) => status)).toEqual([200, 429]);
    expect(bytes).toBeGreaterThan(100);
  });

  test('a search without matches counts its decompressed bytes and time against the quota, and stops if the quota is exceeded', async () => {
    for (let count = 0; count < 3; count++)
      cluster.append('orders', 0, { records: [{ value: Buffer.alloc(10_000_000), timestamp: 1n }], compression: 'zstd' });
    const used = { bytes: 0, busyMs: 0 };
    const quotas = {
      isActive: true,
      countBusyTime: (ms: number) => (used.busyMs += ms),
      throttleMs: () => (used.bytes > 1_000_000 ? 60_000 : 0),
      countBytes: (_: string, count: number) => (used.bytes += count),
    };
    Object.assign(backend.broker!, { quotas });

    const page = await get('/v1/topics/orders/records?contains=needle');

    expect(page).toMatchObject({ status: 200, records: [], atEnd: false });
    expect(Math.round(used.bytes / 10_000_000)).toBe(1);
    expect(used.busyMs).toBeGreaterThan(0);
  });

  test('a request for records returns 400 if the cursor belongs to another topic', async () => {
    cluster.addTopic('payments', 1);
    const { next } = await get('/v1/topics/payments/records');
    const cursor = new URLSearchParams(next.split('?')[1]).get('from')!;

    const other = await get(`/v1/topics/orders/records?from=${cursor}`);
    expect([other.status, other.detail]).toEqual([400, 'The cursor does not belong to topic "orders".']);
  });

  test.each([
    { url: '/v1/topics/missing/records', status: 404, detail: 'Topic "missing" does not exist.' },
    { url: '/v1/topics/orders/records?partition=7', status: 404, detail: 'Topic "orders" has partitions 0 to 1, but no partition 7.' },
    {
      url: '/v1/topics/orders/records?from=yesterday',
      status: 400,
      detail: /"from" must be a position or a cursor, not "yesterday". Use earliest, latest/,
    },
    { url: '/v1/topics/orders/records?from=+2', status: 400, detail: /not " 2". In a URL, write \+ as %2B/ },
    { url: '/v1/topics/orders/records?until=2026-11-25T08:30+01:00', status: 400, detail: /In a URL, write \+ as %2B/ },
    { url: '/v1/topics/orders/records?from=140', status: 400, detail: /needs a single partition.* from=@140 for a time/ },
    { url: '/v1/topics/orders/records?from=1764057600000&partition=0', status: 404, detail: /1764057600000/ },
    { url: '/v1/topics/orders/records?from=-1001', status: 400, detail: /at most 1000 records, not 1001/ },
    { url: '/v1/topics/orders/records?from=latest&partition=0&offset=0', status: 400, detail: /either "from" or "offset"/ },
    { url: '/v1/topics/orders/records?from=group:missing', status: 404, detail: /missing/ },
    { url: '/v1/topics/orders/records?wait=long', status: 400, detail: /"wait" must be a duration, not "long". Use for example 500ms/ },
    { url: '/v1/topics/orders/records?offset=1', status: 400, detail: /An offset needs a single partition/ },
    { url: '/v1/topics/orders/records?form=earliest', status: 400, detail: /form/ },
  ])('$url returns status $status', async ({ url, status, detail }) => {
    const problem = await get(url);

    expect(problem.status).toBe(status);
    expect(problem.detail).toMatch(detail);
  });
});

test('GET /v1/records reads several topics', async () => {
  cluster.addTopic('payments', 1);
  append(0, 'a');
  cluster.append('payments', 0, { records: [{ value: Buffer.from('b') }] });

  const page = await get('/v1/records?topic=orders&topic=payments');

  expect(valuesOf(page).sort()).toEqual(['a', 'b']);
  append(0, 'c');
  expect(valuesOf(await get(page.next))).toEqual(['c']);
});

describe('GET /v1/topics/{topic}/partitions/{partition}/records/{offset}', () => {
  const read = (offset: number, headers = {}) =>
    listener.inject({ method: 'GET', url: `/v1/topics/orders/partitions/0/records/${offset}`, headers });

  test('a request for a single record returns its value, which clients can cache', async () => {
    append(0, 'a', '{"id":1}', 'ü');

    const [text, json, unicode] = await Promise.all([read(0), read(1), read(2)]);

    expect([text, json, unicode].map(({ body, headers }) => [body, headers['content-type']])).toEqual([
      ['a', 'text/plain; charset=utf-8'],
      ['{"id":1}', 'application/json; charset=utf-8'],
      ['ü', 'text/plain; charset=utf-8'],
    ]);
    expect(JSON.parse(unicode.headers['kafka-record'] as string)).toMatchObject({ offset: 2, timestamp: 1, key: 'key of ü' });
    expect((await read(0, { 'if-none-match': text.headers.etag })).statusCode).toBe(304);
  });

  test('an acknowledged record can be read even if a new leader does not know the high watermark yet', async () => {
    append(0, 'a');
    const sent = backend.intercept!;
    let isKnown = false;
    backend.intercept = async (request) => {
      if (request.api === 'ListOffsets') isKnown = true;
      const response = (await sent(request)) as { responses: { partitions: object[] }[] };
      if (request.api !== 'Fetch' || isKnown) return response;
      const [topic] = response.responses;
      return { ...response, responses: [{ ...topic, partitions: [{ ...topic!.partitions[0], highWatermark: 0n, records: null }] }] };
    };

    expect((await read(0)).body).toBe('a');
  });

  test('a request for a single record returns 404 if there is no record at the offset', async () => {
    append(0, 'a');

    for (const offset of [1, 7]) {
      const response = await read(offset);
      expect([response.statusCode, response.json().detail]).toEqual([
        404,
        `There is no record at offset ${offset}. The log ends before this offset.`,
      ]);
    }
  });
});
