import { once } from 'node:events';
import http from 'node:http';
import { type AddressInfo, connect, createServer, type Server } from 'node:net';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { TickClock } from '#client/testing.ts';
import { createHttpListener, type HttpListener } from '#http';
import { silentLogger } from '#platform';
import { batchesIn, type ErrorName, type LogRecord } from '#protocol';
import type { ProduceRequest } from '#protocol/apis/produce.ts';
import { MemoryBudget } from '#transport';
import { FakeBackend, type SentRequest } from '../testing.ts';

let backend: FakeBackend;
let listener: HttpListener;
let memory: MemoryBudget;
let servers: Server[];

beforeEach(() => {
  backend = new FakeBackend();
  backend.clock = new TickClock();
  backend.addTopic('orders', 1);
  memory = new MemoryBudget(64 * 1024 * 1024);
  servers = [];
  listener = createHttpListener({
    backend,
    memory,
    clock: backend.clock,
    log: silentLogger,
    retryTimeouts: { leaderMs: 120, outcomeMs: 240 },
  });
});
afterEach(async () => {
  for (const server of servers) server.close();
  await listener.close({ graceMs: 0 });
});

const url = '/v1/topics/orders/records';
const json = { 'content-type': 'application/json' };
const form = 'application/x-www-form-urlencoded';

async function post(payload: string | Buffer | object, options: { url?: string; headers?: Record<string, string> } = {}) {
  const body = typeof payload === 'string' || Buffer.isBuffer(payload) ? payload : JSON.stringify(payload);
  const headers = Object.fromEntries(Object.entries({ ...json, ...options.headers }).filter(([, value]) => value !== ''));
  const response = await listener.inject({ method: 'POST', url, payload: body, ...options, headers });
  return { status: response.statusCode, headers: response.headers, body: response.json() };
}

function written(topic = 'orders', partition = 0): LogRecord[] {
  return backend
    .log(`id-of-${topic}`, partition)
    .batches.flatMap((bytes) => [...batchesIn(bytes)].flatMap((batch) => [...batch.records()]));
}
const values = (topic?: string, partition?: number) => written(topic, partition).map(({ value }) => value?.toString() ?? null);

/** Fails Produce requests with these errors, one after the other. */
function failWith(...errors: (ErrorName | undefined)[]) {
  backend.intercept = ({ api, request }: SentRequest) => {
    const errorCode = api === 'Produce' ? errors.shift() : undefined;
    if (errorCode === undefined) return undefined;
    const [{ topicId, partitionData }] = (request as ProduceRequest).topicData as [ProduceRequest['topicData'][number]];
    const partitionResponses = partitionData.map(({ index }) => ({ index, errorCode, errorMessage: null, baseOffset: -1n }));
    return { responses: [{ topicId, partitionResponses }], throttleTimeMs: 0 };
  };
}

describe('text and times as people send them', () => {
  test.each(['utf8', 'utf16le'] as const)('a JSON body in %s may start with a byte order mark', async (encoding) => {
    await post(Buffer.from('\uFEFF{"value":"Müller"}\r\n', encoding));

    expect(values()).toEqual(['Müller']);
  });

  test('a JSON body in Windows-1252 is refused with its line', async () => {
    const { status, body } = await post(Buffer.from('[\n{"value":"Müller"}]', 'latin1'));

    expect([status, body.detail]).toEqual([400, 'Line 2 of the body: the text is not valid UTF-8. Save it with the encoding UTF-8.']);
  });

  test('a timestamp in seconds is refused, and a date can name the same time in 1970', async () => {
    const refused = [await post({ value: 'a', timestamp: 1795595400 }), await post({ value: 'a' }, { url: `${url}?timestamp=1795595400` })];
    await post({ value: 'a', timestamp: new Date(1795595400).toISOString() });

    for (const { body } of refused) expect(body.detail).toContain('must be in milliseconds, but 1795595400 is in 1970');
    expect(written().map(({ timestamp }) => Number(timestamp))).toEqual([1795595400]);
  });
});

test('a batch that is too large for its topic is split, and each record gets its own result', async () => {
  const tooLarge = 'MESSAGE_TOO_LARGE';
  failWith(tooLarge, undefined, tooLarge, undefined, tooLarge, tooLarge);

  const { status, body } = await post(['a', 'b', 'c', 'large', 'e'].map((value) => ({ value })));

  const results = body.results.map((result: { offset?: number; error?: { code: string } }) => result.offset ?? result.error?.code);
  expect([status, results, values()]).toEqual([413, [0, 1, 2, tooLarge, tooLarge], ['a', 'b', 'c']]);
});

describe('records that the leader rejects', () => {
  beforeEach(() => {
    backend.addTopic('bills', 2);
    backend.intercept = ({ api, request }) => {
      if (api !== 'Produce') return undefined;
      const [{ topicId, partitionData }] = (request as ProduceRequest).topicData as [ProduceRequest['topicData'][number]];
      const partitionResponses = partitionData.map(({ index, records }) => {
        const [batch] = batchesIn(records!);
        const recordErrors = [...batch!.records()].flatMap(({ value }, batchIndex) =>
          String(value) === 'bad' ? [{ batchIndex, batchIndexErrorMessage: 'field price: missing' }] : [],
        );
        if (recordErrors.length === 0) return { index, ...backend.appendOnce(topicId, index, records!) };
        return { index, errorCode: 'INVALID_RECORD', errorMessage: 'rejected', baseOffset: -1n, recordErrors };
      });
      return { responses: [{ partitionResponses }] };
    };
  });

  test('the error for an array of records gives the index of the rejected record, and each result has its own reason', async () => {
    const records = ['a', 'b', 'c', 'bad'].map((value, index) => ({ value, partition: index % 2 }));

    const { status, body } = await post(records, { url: '/v1/topics/bills/records' });

    expect([status, body.index, body.detail]).toEqual([400, 3, expect.stringContaining('Record 4: field price: missing')]);
    expect(body.results.map((result: { offset?: number; error?: { detail: string } }) => result.error?.detail ?? result.offset)).toEqual([
      0,
      expect.stringContaining('another record'),
      1,
      expect.stringMatching(/ield price: missing/),
    ]);
  });

  test('the error of POST /produce says why the record was rejected', async () => {
    const { status, body } = await post({ topic: 'orders', partition: 0, message: 'bad' }, { url: '/produce' });

    expect([status, body]).toEqual([400, { code: 'INVALID_RECORD', error: expect.stringMatching(/ield price: missing/) }]);
  });
});

describe('POST /v1/topics/{topic}/records', () => {
  test('a record is written with its key, headers and timestamp', async () => {
    const { status, body } = await post({ key: 'a', value: { id: 5 }, headers: { trace: 'x' }, timestamp: 1000 });

    expect([status, body]).toEqual([200, { partition: 0, offset: 0 }]);
    expect(written()).toEqual([
      {
        offset: 0n,
        timestamp: 1000n,
        key: Buffer.from('a'),
        value: Buffer.from('{"id":5}'),
        headers: [{ key: 'trace', value: Buffer.from('x') }],
      },
    ]);
  });

  test('a request with an array of records returns a result for each record, in order', async () => {
    backend.addTopic('many', 3);
    const records = Array.from({ length: 30 }, (_, index) => ({ key: `key ${index}`, value: `${index}` }));

    const { body } = await post(records, { url: '/v1/topics/many/records' });

    const found = (body as { partition: number; offset: number }[]).map(({ partition, offset }) => values('many', partition)[offset]);
    expect(found).toEqual(records.map(({ value }) => value));
    expect(new Set((body as { partition: number }[]).map(({ partition }) => partition)).size).toBe(3);
  });

  test('a request with 100,000 records writes them in several batches', async () => {
    const { status, body } = await post(Array.from({ length: 100_000 }, (_, index) => ({ value: String(index) })));

    expect([status, body.length, body[99_999]]).toEqual([200, 100_000, { partition: 0, offset: 99_999 }]);
    const written = values();
    expect([written.length, written.findIndex((value, index) => value !== String(index))]).toEqual([100_000, -1]);
  });

  test('a request with an empty array of records writes nothing', async () => {
    expect((await post([])).body).toEqual([]);
  });

  test('records without a key go to the same partition until it has received 64 KiB', async () => {
    backend.addTopic('many', 3);
    const partitions: number[] = [];
    for (let request = 0; request < 6; request++)
      partitions.push((await post({ value: 'x'.repeat(40_000) }, { url: '/v1/topics/many/records' })).body.partition);

    expect(partitions).toEqual([1, 1, 2, 2, 0, 0]);
  });

  test.each([
    { type: 'text/plain', body: '{"id":5}' },
    { type: 'image/png', body: Buffer.from([0x89, 0x50]) },
    { type: 'application/x-www-form-urlencoded', body: 'hello' },
  ])('a request body with the content type $type is stored as the value of one record', async ({ type, body }) => {
    const query = '?key=a&timestamp=5&header=trace:x&header=trace:%20y';

    expect((await post(body, { url: url + query, headers: { 'content-type': type } })).status).toBe(200);

    const headers = ['x', 'y'].map((value) => ({ key: 'trace', value: Buffer.from(value) }));
    expect(written()).toEqual([{ offset: 0n, timestamp: 5n, key: Buffer.from('a'), value: Buffer.from(body), headers }]);
  });

  test.each([
    { what: 'JSON from curl -d', body: '{"value":1}', type: form, status: 415, message: 'that of a form', hint: 'With curl, add -H' },
    { what: 'a file from curl -T', body: '{"value":1}\n{"value":2}', type: '', status: 415, message: 'is missing', hint: 'x-ndjson' },
    { what: 'a body without a type and content', body: '', type: '', status: 400, message: 'The body is empty.', hint: 'text/plain' },
    { what: 'an empty form', body: '', type: form, status: 400, message: 'The body is empty.', hint: 'text/plain' },
    { what: 'curl -F', body: '--x', type: 'multipart/form-data; boundary=x', status: 415, message: 'not supported', hint: '--data-binary' },
    {
      what: 'a wrong type',
      body: '{"value":1}',
      type: 'json',
      status: 415,
      message: 'Supported: application/json, application/x-ndjson, any',
    },
    {
      what: 'NDJSON as JSON',
      body: '{"value":1}\n{"value":2}',
      status: 400,
      message: 'The body is not JSON',
      hint: 'application/x-ndjson',
    },
    { what: 'an empty body', body: '', status: 400, message: 'The body is empty.' },
    { what: 'invalid JSON', body: '{"value":', status: 400, message: 'The body is not JSON' },
    { what: 'an invalid record', body: '[{"value":"a"},{}]', status: 400, message: 'Record 2: "value" is missing' },
    {
      what: 'an unknown partition',
      body: '[{"value":"a"},{"value":"a","partition":1}]',
      status: 404,
      message: 'Record 2: Topic "orders" has',
    },
    {
      what: 'an unknown topic',
      body: '{"value":"a"}',
      url: '/v1/topics/nope/records',
      status: 404,
      message: 'Topic "nope" does not exist.',
    },
    {
      what: 'too many headers',
      body: JSON.stringify({ value: 1, headers: Array(10_001).fill(['a', 'b']) }),
      status: 413,
      message: 'at most 10000 headers',
      hint: 'fewer headers',
    },
    { what: 'a large body', body: 'x'.repeat(4 * 1024 * 1024 + 1), status: 413, message: 'larger than', hint: 'NDJSON' },
    { what: 'an invalid header parameter', body: 'x', type: 'text/plain', url: `${url}?header=a`, status: 400, message: 'name:value' },
  ])(
    '$what returns status $status, and nothing is written',
    async ({ body, type = 'application/json', status, message, hint = '', ...options }) => {
      const response = await post(body, { ...options, headers: { 'content-type': type } });

      expect([response.status, response.body.detail]).toEqual([status, expect.stringContaining(message)]);
      expect(response.body.hint).toContain(hint);
      expect(written()).toEqual([]);
    },
  );

  test('if some records of an array cannot be written, the error has one result per record', async () => {
    backend.addTopic('many', 2);
    const records = [0, 1, 0].map((partition) => ({ partition, value: 'x' }));
    failWith('INVALID_TIMESTAMP');

    const { status, body } = await post(records, { url: '/v1/topics/many/records' });

    const error = { error: expect.objectContaining({ status: 400, code: 'INVALID_TIMESTAMP' }) };
    expect([status, body.detail]).toEqual([400, expect.stringContaining('2 records of 3 failed.')]);
    expect(body.results).toEqual([error, { partition: 1, offset: 0 }, error]);
  });

  test('an invalid record does not affect other requests whose records share its batch', async () => {
    const first = post({ value: 'first' });
    backend.intercept = ({ api, request }) => {
      if (api !== 'Produce') return undefined;
      const { records } = (request as ProduceRequest).topicData[0]!.partitionData[0]!;
      if (!records!.includes('invalid')) return undefined;
      return { responses: [{ partitionResponses: [{ index: 0, errorCode: 'INVALID_RECORD', errorMessage: 'no key', baseOffset: -1n }] }] };
    };

    const others = await Promise.all(['a', 'invalid', 'b'].map((value) => post({ value })));

    expect((await first).status).toBe(200);
    expect(others.map(({ status }) => status)).toEqual([200, 400, 200]);
    // Requests on different connections have no order.
    expect(values().sort()).toEqual(['a', 'b', 'first']);
  });
});

describe('Idempotency-Key', () => {
  const headers = { 'idempotency-key': 'payment 7' };

  test('a repeated request with the same Idempotency-Key returns the original offsets and writes nothing', async () => {
    await post({ value: 'before' });
    const first = await post([{ value: 'a' }, { value: 'b' }], { headers });
    await post({ value: 'between' });

    const again = await post([{ value: 'a' }, { value: 'b' }], { headers });

    expect(again.body).toEqual(first.body);
    expect(values()).toEqual(['before', 'a', 'b', 'between']);
  });

  test('a write with an Idempotency-Key is retried with the same producer id and sequence number', async () => {
    failWith('NOT_ENOUGH_REPLICAS_AFTER_APPEND');

    expect((await post({ value: 'a' }, { headers })).status).toBe(200);

    const sent = backend.sent.filter(({ api }) => api === 'Produce').map(({ request }) => (request as ProduceRequest).topicData[0]!);
    const [first, second] = sent.map(({ partitionData }) => [...batchesIn(partitionData[0]!.records!)][0]!);
    expect(first!.producerId >= 2n ** 62n).toBe(true);
    expect([second!.producerId, second!.baseSequence]).toEqual([first!.producerId, first!.baseSequence]);
  });

  test('a request that reuses an Idempotency-Key for other records returns 422', async () => {
    await post({ value: 'a' }, { headers });

    const { status, body } = await post({ value: 'b' }, { headers });

    expect([status, body.code]).toEqual([422, 'IDEMPOTENCY_KEY_REUSED']);
    expect(values()).toEqual(['a']);
  });

  test('if the outcome of a write is unknown, the error says that the request can be repeated with the same Idempotency-Key', async () => {
    backend.intercept = ({ api, request, to }) => {
      if (api !== 'Produce') return undefined;
      backend.execute({ api, request, to });
      throw Object.assign(new Error(), { code: 'ECONNRESET' });
    };
    failWith(...Array<ErrorName>(100).fill('REQUEST_TIMED_OUT'));

    const { status, body } = await post({ value: 'a' }, { headers });

    expect([status, body.detail]).toEqual([504, expect.stringContaining('Retry the request with the same Idempotency-Key')]);
  });
});

describe('If-Match', () => {
  test('records with If-Match are written only if the partition ends at the expected offset', async () => {
    const first = await post([{ value: 'a' }, { value: 'b' }], { headers: { 'if-match': '"0"' } });
    const late = await post({ value: 'c' }, { headers: { 'if-match': '"1"' } });
    const next = await post({ value: 'd' }, { headers: { 'if-match': String(first.headers['etag']) } });

    expect([first.status, first.headers['etag']]).toEqual([200, '"2"']);
    expect([late.status, late.body.code, late.body.endOffset, late.headers['etag']]).toEqual([412, 'PRECONDITION_FAILED', 2, '"2"']);
    expect(next.body).toEqual({ partition: 0, offset: 2 });
    expect(values()).toEqual(['a', 'b', 'd']);
  });

  test.each([
    { header: '*', records: { value: 'a' }, message: 'expected end offset' },
    { header: '"0"', records: { value: 'a' }, message: 'need a key or a partition' },
    { header: '"0"', records: [0, 1].map((partition) => ({ partition, value: 'a' })), message: 'the same partition' },
  ])('a write with the header If-Match: $header and the records $records returns 400', async ({ header, records, message }) => {
    backend.addTopic('many', 2);

    const { status, body } = await post(records, { url: '/v1/topics/many/records', headers: { 'if-match': header } });

    expect([status, body.detail]).toEqual([400, expect.stringContaining(message)]);
  });

  test('a gateway returns 501 for If-Match, and does not suggest upgrading the cluster', async () => {
    backend.broker = undefined;

    const { status, body } = await post({ value: 'a' }, { headers: { 'if-match': '"0"' } });

    expect([status, body.detail]).toEqual([501, 'A gateway does not support If-Match. Nothing was written.']);
    expect(body.hint).not.toContain('Upgrade');
    expect(written()).toEqual([]);
  });
});

describe('a stream of records', () => {
  async function startServer(): Promise<number> {
    const server = createServer((socket) => listener.handle(socket));
    servers.push(server);
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return (server.address() as AddressInfo).port;
  }

  async function startStream(path = url, type = 'application/x-ndjson') {
    await post([]); // loads the API v1, which is slow on a busy machine
    const headers = { 'content-type': type };
    const request = http.request({ port: await startServer(), host: '127.0.0.1', path, method: 'POST', headers });
    request.on('error', () => {});
    request.flushHeaders();
    let text = '';
    const receive = async () => {
      const [response] = (await once(request, 'response')) as [http.IncomingMessage];
      response.setEncoding('utf8').on('data', (chunk: string) => {
        text += chunk;
      });
      await once(response, 'end');
      return response.statusCode;
    };
    /** Resolves with the status when the response has ended. */
    const ended = receive();
    ended.catch(() => {});
    const results = () =>
      text
        .split('\n')
        .slice(0, -1)
        .map((line) => JSON.parse(line));
    return { request, ended, results, problem: () => JSON.parse(text) };
  }

  test('NDJSON may be in UTF-16, and have lines of spaces', async () => {
    const payload = Buffer.from('\uFEFF{"value":"Müller"}\r\n  \r\n{"value":"b"}', 'utf16le');
    const { request, ended } = await startStream();

    request.end(payload);
    await ended;

    expect(values()).toEqual(['Müller', 'b']);
  });

  test.each([
    { payload: Buffer.from('\n\n{"value":"Müller"}\n', 'latin1'), detail: 'Line 3: the text is not valid UTF-8' },
    { payload: Buffer.from('\uFEFF{"value":"\uD800"}\n', 'utf16le'), detail: 'Line 1: from here on, the text is not valid UTF-16' },
  ])('invalid bytes in NDJSON are refused: $detail', async ({ payload, detail }) => {
    const { request, ended, problem } = await startStream();

    request.end(payload);

    expect([await ended, problem().detail]).toEqual([400, expect.stringContaining(detail)]);
  });

  test('in a streamed upload, each record gets its result before the request body ends', async () => {
    const { request, ended, results } = await startStream();

    request.write('{"value":"a"}\n\n{"value":{"id":5}}\n{"val');
    await expect.poll(() => results()).toHaveLength(2);
    request.end('ue":"c"}');
    await ended;

    expect(results()).toEqual([0, 1, 2].map((offset) => ({ partition: 0, offset })));
    expect(values()).toEqual(['a', '{"id":5}', 'c']);
    await expect.poll(() => memory.http.usedBytes).toBe(0);
  });

  test('a streamed upload ends at the first invalid record, after sending the results of the earlier records', async () => {
    const { request, ended, results } = await startStream();

    request.write('{"value":"a"}\n\n{"value":\n{"value":"c"}\n');
    await ended;

    const error = { status: 400, code: 'INVALID_RECORD', detail: expect.stringMatching(/^Line 3: it is not JSON/) };
    expect(results()).toEqual([{ partition: 0, offset: 0 }, { error }]);
    expect(values()).toEqual(['a']);
    request.destroy();
  });

  test.each([
    { line: 'value', detail: 'Line 2: it is not JSON' },
    { line: '{"value":1}{"value":2}', detail: 'use --data-binary instead of -d' },
    { line: '{"message":1}', detail: 'Line 2: "value" is missing' },
    { line: '{"value":1,"partition":9}', detail: 'Line 2: Topic "orders" has' },
  ])('if the first record is invalid ($line), the response has the status of the error', async ({ line, detail }) => {
    const { request, ended, problem } = await startStream();

    request.end(`\n${line}\n{"value":"b"}\n`);

    const status = await ended;
    expect(problem()).toMatchObject({ status, detail: expect.stringContaining(detail) });
    expect([400, 404]).toContain(status);
    expect(values()).toEqual([]);
  });

  test('if only some of the first records of a streamed upload fail, each record gets its own result', async () => {
    backend.addTopic('many', 2);
    const { request, ended, results } = await startStream('/v1/topics/many/records');
    failWith('INVALID_TIMESTAMP');

    request.end('{"value":"a","partition":0}\n{"value":"b","partition":1}\n');

    expect(await ended).toBe(200);
    expect(results()).toEqual([{ error: expect.objectContaining({ code: 'INVALID_TIMESTAMP' }) }, { partition: 1, offset: 0 }]);
  });

  test.each(['application/jsonl', 'application/x-jsonlines'])('a stream of records can also have the content type %s', async (type) => {
    const { request, ended } = await startStream(url, type);

    request.end('{"value":"a"}\n{"value":"b"}\n');

    expect([await ended, values()]).toEqual([200, ['a', 'b']]);
  });

  test('a stream without records returns status 200', async () => {
    const { request, ended, results } = await startStream();

    request.end('\n');

    expect([await ended, results()]).toEqual([200, []]);
  });

  test('a stream that waits for its first record ends with status 503 when the server stops', async () => {
    const { request, ended } = await startStream();
    request.write('{"val');
    await expect.poll(() => memory.http.usedBytes).toBeGreaterThan(0);

    const closed = listener.close({ graceMs: 30_000 });

    expect(await ended).toBe(503);
    request.destroy();
    await closed;
  });

  test.each([
    `{"value":1,"headers":[${'['.repeat(100_000)}${']'.repeat(100_000)}]}`,
    `{"value":1,"partition":${'['.repeat(100_000)}${']'.repeat(100_000)}}`,
  ])('a stream ends at a record that is nested very deeply (%#)', async (line) => {
    const { request, ended, problem } = await startStream();

    request.write(`${line}\n`);
    await ended;

    expect(problem()).toMatchObject({ status: 400, code: 'INVALID_RECORD' });
    request.destroy();
  });

  test('an incomplete line of an upload counts towards the memory budget, and ends the upload if the budget is exhausted', async () => {
    const { request, ended, problem } = await startStream();
    request.write(`{"value":"${'x'.repeat(1024 * 1024)}`);
    await expect.poll(() => memory.http.usedBytes).toBeGreaterThan(1024 * 1024);

    memory.http.add(memory.http.limitBytes);
    request.write('x');
    await ended;

    expect(problem()).toMatchObject({ status: 503, code: 'OVERLOADED' });
    expect(memory.http.usedBytes).toBe(memory.http.limitBytes);
    request.destroy();
  });

  test('a streamed upload writes no records after a failed record', async () => {
    const { request, ended, problem } = await startStream();
    failWith('INVALID_TIMESTAMP');

    request.write('{"value":"a"}\n');
    request.write('{"value":"b"}\n');
    await ended;

    expect(problem()).toMatchObject({ status: 400, code: 'INVALID_TIMESTAMP' });
    expect(values()).toEqual([]);
    request.destroy();
  });

  test('the body of a stream is not read while too many of its records wait to be written', async () => {
    let release = () => {};
    const blocked = new Promise<void>((resolve) => {
      release = resolve;
    });
    backend.intercept = ({ api }) => (api === 'Produce' ? blocked.then(() => undefined) : undefined);
    const { request, ended, results } = await startStream();
    const line = `${JSON.stringify({ value: 'x'.repeat(4_000) })}\n`;
    const count = 2_500;
    request.end(line.repeat(count));

    await expect.poll(() => memory.http.usedBytes).toBeGreaterThan(3 * 1024 * 1024);
    await new Promise((resolve) => setTimeout(resolve, 100));
    expect(memory.http.usedBytes).toBeLessThan(4 * 1024 * 1024);
    release();
    await ended;

    expect(results().map(({ offset }) => offset)).toEqual(Array.from({ length: count }, (_, offset) => offset));
  });

  test('a streamed upload ends when the server stops', async () => {
    const { request, ended, results } = await startStream();
    request.write('{"value":"a"}\n');
    await expect.poll(() => results()).toHaveLength(1);

    const closed = listener.close({ graceMs: 200 });
    await ended;

    await closed;
    request.destroy();
  });

  test('the timeout for receiving a request does not apply to a stream of records', async () => {
    await listener.close();
    const limits = { requestTimeoutMs: 50, headersTimeoutMs: 50, checkIntervalMs: 10 };
    listener = createHttpListener({ backend, memory, clock: backend.clock, log: silentLogger, limits });
    // Load the application before the timeouts start.
    await listener.inject({ url: '/v1/nothing', headers: { host: 'localhost' } });
    const { request, ended, results } = await startStream();
    await new Promise((resolve) => setTimeout(resolve, 200));

    request.end('{"value":"a"}\n');
    await ended;

    expect(results()).toEqual([{ partition: 0, offset: 0 }]);
  });

  test('the records of pipelined requests are written in the order of the requests', async () => {
    const socket = connect(await startServer(), '127.0.0.1');
    const bodies = Array.from({ length: 8 }, (_, index) =>
      JSON.stringify(Array.from({ length: index % 2 === 0 ? 5_000 : 1 }, () => ({ value: String(index) }))),
    );
    for (const body of bodies)
      socket.write(
        `POST ${url} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
      );

    await expect.poll(() => written()).toHaveLength(4 * 5_001);

    expect(values().map(Number)).toEqual(values().map(Number).sort());
    socket.destroy();
  });

  test('pipelined requests keep their order if one of them waits for memory', async () => {
    const socket = connect(await startServer(), '127.0.0.1');
    const head = `POST ${url} HTTP/1.1\r\nhost: localhost\r\ncontent-type: text/plain\r\n`;
    const usedBytes = memory.http.limitBytes * 0.7;
    memory.http.add(usedBytes);
    // The size of a chunked body is unknown, so it needs a lot of memory.
    socket.write(`${head}transfer-encoding: chunked\r\n\r\n5\r\nfirst\r\n0\r\n\r\n${head}content-length: 6\r\n\r\nsecond`);
    await expect.poll(() => memory.http.waitingCount).toBe(1);
    await new Promise((resolve) => setTimeout(resolve, 100));

    memory.http.release(usedBytes);

    await expect.poll(() => values()).toEqual(['first', 'second']);
    socket.destroy();
  });
});
