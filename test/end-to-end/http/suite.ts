import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { HttpTarget } from './target.ts';

interface Reply {
  readonly status: number;
  /** The parsed JSON body, the text of another body, or undefined without a body. */
  // biome-ignore lint/suspicious/noExplicitAny: the tests compare the whole body
  readonly body: any;
  readonly headers: Headers;
}

let topicCount = 0;
const newTopicName = () => `topic-${++topicCount}`;

/** Tests the HTTP API. It must behave in the same way in a broker, and in a gateway in front of our brokers or of Apache Kafka. */
export function describeHttpApi(name: string, start: () => Promise<HttpTarget>): void {
  describe(`the HTTP API of ${name}`, { timeout: 60_000 }, () => {
    let target: HttpTarget;

    beforeAll(async () => {
      target = await start();
    }, 200_000);
    afterAll(() => target?.stop());

    async function send(method: string, path: string, body?: unknown, headers: Record<string, string> = {}): Promise<Reply> {
      const init = body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) };
      const type = body === undefined ? {} : { 'content-type': 'application/json' };
      const response = await fetch(`${target.url}${path}`, { method, ...init, headers: { ...type, ...headers } });
      const text = await response.text();
      const isJson = /[/+]json/.test(response.headers.get('content-type') ?? '') && text !== '';
      return { status: response.status, body: isJson ? JSON.parse(text) : text || undefined, headers: response.headers };
    }
    const get = (path: string) => send('GET', path);
    const post = (path: string, body: unknown) => send('POST', path, body);

    async function createTopic(partitions: number): Promise<string> {
      const topic = newTopicName();
      expect(await post('/create-topic', { topic, partitions })).toMatchObject({ status: 200, body: { status: 'created' } });
      return topic;
    }

    test('a new topic can be listed, written and read immediately', async () => {
      const topic = await createTopic(3);

      const [{ body: listed }, { body: metadata }] = [await get('/list-topics'), await get('/metadata')];
      expect(listed.topics).toContain(topic);
      const expected = [0, 1, 2].map((partition) => ({ partition, broker: expect.stringMatching(/^(localhost|127\.0\.0\.1):\d+$/) }));
      expect(metadata.topic_partitions[topic]).toEqual(expected);
      for (const partition of [0, 1, 2]) {
        expect(await post('/produce', { topic, partition, message: `to ${partition}` })).toMatchObject({
          status: 200,
          body: { offset: 0 },
        });
        const { status, body } = await get(`/consume?topic=${topic}&partition=${partition}&offset=0`);
        expect([status, body]).toEqual([200, { offset: 0, message: `to ${partition}` }]);
      }
      expect(await get(`/consume?topic=${topic}&partition=0&offset=1`)).toMatchObject({ status: 204, body: undefined });
    });

    test('an empty object of settings is accepted, and changes nothing', async () => {
      const name = newTopicName();

      expect(await post('/v1/topics', { name, config: {} })).toMatchObject({ status: 201 });
      expect(await send('PATCH', `/v1/topics/${name}`, { partitions: 9, config: {} })).toMatchObject({ body: { partitions: 9 } });
      for (const owner of [`topics/${name}`, `groups/${name}`, 'cluster'])
        expect(await send('PATCH', `/v1/${owner}/config`, {})).toMatchObject({ status: 204 });
      expect(await send('PATCH', '/v1/quotas', { clients: { user: name }, quotas: {} })).toMatchObject({ status: 204 });
    });

    test('workers get different records of a topic, and unfinished ones are delivered again', async () => {
      const topic = await createTopic(3);
      const claims = `/v1/groups/workers-of-${topic}/claims`;
      const settings = { 'share.auto.offset.reset': 'earliest' };
      expect(await send('PATCH', `/v1/groups/workers-of-${topic}/config`, settings)).toMatchObject({ status: 204 });
      await post(
        `/v1/topics/${topic}/records`,
        Array.from({ length: 12 }, (_, n) => ({ key: `${n}`, value: { n } })),
      );
      const numbersOf = ({ body }: Reply): number[] => body.records.map(({ value }: { value: { n: number } }) => value.n);

      const first = await send('POST', `${claims}?topic=${topic}&limit=2&wait=10`);
      const second = await send('POST', `${claims}?topic=${topic}&limit=2&wait=10`);
      expect(first).toMatchObject({
        status: 200,
        body: {
          lockMs: 30_000,
          records: [
            { topic, deliveryCount: 1 },
            { topic, deliveryCount: 1 },
          ],
        },
      });
      // The second worker gets a single record if only one is left on the broker that it has asked.
      const delivered = [...numbersOf(first), ...numbersOf(second)];
      expect(delivered.length).toBeGreaterThan(2);
      expect(new Set(delivered).size).toBe(delivered.length);
      expect(await post(`${claims}/renew`, { claim: first.body.claim })).toMatchObject({ status: 200 });
      // The worker did not receive the last response.
      const { body: renewed } = await post(`${claims}/renew`, { claim: first.body.claim });
      expect(await post(`${claims}/acknowledge`, { claim: renewed.claim, type: 'accept' })).toMatchObject({ status: 204 });
      expect(await post(`${claims}/acknowledge`, { claim: renewed.claim, type: 'accept' })).toMatchObject({
        status: 409,
        body: { code: 'CLAIM_ENDED' },
      });
      const { partition, offset } = second.body.records[0];
      const except = [{ topic, partition, offset, type: 'reject' }];
      expect(await post(`${claims}/acknowledge`, { claim: second.body.claim, type: 'release', delayMs: 0, except })).toMatchObject({
        status: 204,
      });

      const rest: number[] = [];
      for (;;) {
        const claimed = await send('POST', `${claims}?topic=${topic}&wait=1`);
        if (claimed.body.claim === null) break;
        rest.push(...numbersOf(claimed));
        await post(`${claims}/acknowledge`, { claim: claimed.body.claim, type: 'accept' });
      }
      const finished = [...numbersOf(first), numbersOf(second)[0]];
      expect([...finished, ...rest].sort((a, b) => a! - b!)).toEqual(Array.from({ length: 12 }, (_, n) => n));
    });

    test('a record that is released with delayMs returns after this time, and a gateway returns 501 and keeps the claim', async () => {
      const topic = await createTopic(1);
      const group = `/v1/groups/workers-of-${topic}`;
      await send('PATCH', `${group}/config`, { 'share.auto.offset.reset': 'earliest' });
      await post(`/v1/topics/${topic}/records`, { value: 'job' });
      const claimNext = async () => (await send('POST', `${group}/claims?topic=${topic}&wait=30`)).body;
      const { claim } = await claimNext();
      const release = (delayMs: number) => post(`${group}/claims/acknowledge`, { claim, type: 'release', delayMs });
      const startedAt = performance.now();

      const statuses = [(await release(400)).status, (await release(0)).status];

      expect(statuses).toEqual(target.isGateway ? [501, 204] : [204, 409]);
      expect((await claimNext()).records).toMatchObject([{ value: 'job', deliveryCount: 2 }]);
      expect(performance.now() - startedAt).toBeGreaterThan(target.isGateway ? 0 : 400);
    });

    test('a released record waits by default, or comes with the time to hold it, and the claim has the delivery limit', async () => {
      const topic = await createTopic(1);
      const group = `/v1/groups/workers-of-${topic}`;
      await send('PATCH', `${group}/config`, { 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': 3 });
      await post(`/v1/topics/${topic}/records`, { value: 'job' });
      const claimNext = async () => (await send('POST', `${group}/claims?topic=${topic}&wait=30`)).body;
      const { claim, records } = await claimNext();
      const startedAt = performance.now();

      await post(`${group}/claims/acknowledge`, { claim, type: 'release' });

      expect(await claimNext()).toMatchObject({ deliveryLimit: 3, records: [{ deliveryCount: 2 }] });
      expect(performance.now() - startedAt + (records[0].holdMs ?? 0)).toBeGreaterThan(1_900);
    });

    test('a renewal acknowledges finished records and keeps the others, also if it is repeated', async () => {
      const topic = await createTopic(1);
      const group = `/v1/groups/workers-of-${topic}`;
      await send('PATCH', `${group}/config`, { 'share.auto.offset.reset': 'earliest' });
      await post(`/v1/topics/${topic}/records`, [{ value: 'accepted' }, { value: 'long' }, { value: 'released' }]);
      const claimAll = async () => (await send('POST', `${group}/claims?topic=${topic}&wait=10`)).body;
      const except = [
        { topic, partition: 0, offset: 0, type: 'accept' },
        { topic, partition: 0, offset: 2, type: 'release' },
      ];
      const { claim } = await claimAll();

      expect(await post(`${group}/claims/renew`, { claim, except })).toMatchObject({ status: 200 });
      expect((await claimAll()).records).toMatchObject([{ value: 'released', deliveryCount: 2 }]);
      const { body: renewed } = await post(`${group}/claims/renew`, { claim, except });

      expect(await post(`${group}/claims/acknowledge`, { claim: renewed.claim, type: 'release' })).toMatchObject({ status: 204 });
      expect((await claimAll()).records).toMatchObject([{ value: 'long', deliveryCount: 2 }]);
    });

    test('a copy writes each record to its partition once, even if the request is repeated', async () => {
      const [topic, to] = [await createTopic(2), await createTopic(3)];
      const record = { partition: 1, key: 'k', value: 'source', headers: [['trace', 'a']], timestamp: Date.now() - 60_000 };
      await post(`/v1/topics/${topic}/records`, record);
      const copy = async () => JSON.parse((await post(`/v1/topics/${topic}/records/copy`, { to })).body.trim().split('\n').at(-1));

      expect(await copy()).toMatchObject({ copied: 1, complete: true });
      expect(await copy()).toMatchObject({ copied: 0, complete: true });
      expect((await get(`/v1/topics/${to}/records`)).body.records).toMatchObject([record]);
    });

    test('dead letters go back to their partitions once, and those that cannot are skipped', async () => {
      const [topic, letters] = [await createTopic(2), await createTopic(1)];
      await post(`/v1/topics/${topic}/records`, { partition: 1, key: 'k', value: 'source', headers: { trace: 'a' } });
      const origin = (offset: number, name = topic) => ({
        '__dlq.errors.topic': name,
        '__dlq.errors.partition': '1',
        '__dlq.errors.offset': `${offset}`,
      });
      await post(`/v1/topics/${letters}/records`, [
        { value: null, headers: origin(0) },
        { value: 'no origin' },
        { value: null, headers: origin(99) },
        { value: 'copy', key: 'c', headers: { trace: 'b', ...origin(98) } },
        { value: 'lost', headers: origin(0, 'no-such-topic') },
      ]);
      const resend = async (body: object, query = '') =>
        (await post(`/v1/topics/${letters}/records/resend${query}`, { allowedTopics: [topic], ...body })).body;
      const once = [{ topic, records: 1 }];
      const fourth = [{ partition: 0, from: 3, until: 4 }];

      expect(await resend({ ranges: fourth, allowedTopics: [] })).toMatchObject({ resent: [], skipped: [{ unconfirmedTopic: topic }] });
      expect(await resend({ limit: 4 }, '?dryRun=true')).toMatchObject({ resent: [{ records: 2 }], remaining: [{ from: 4, until: 5 }] });
      expect(await resend({ ranges: fourth })).toMatchObject({ resent: once, skipped: [] });
      expect(await resend({})).toMatchObject({ resent: once, resentBefore: 1, skipped: [{ offset: 1 }, { offset: 2 }, { offset: 4 }] });
      expect(await resend({})).toMatchObject({ resent: [], resentBefore: 2 });
      expect(await resend({ ranges: fourth, again: true })).toMatchObject({ resent: once, resentBefore: 0 });

      const source = { partition: 1, key: 'k', value: 'source', headers: [['trace', 'a']] };
      const copy = { partition: 1, key: 'c', value: 'copy', headers: [['trace', 'b']] };
      expect((await get(`/v1/topics/${topic}/records`)).body.records).toMatchObject([source, copy, source, copy]);
    });

    test('workers get records from all partitions of all topics while each partition has a backlog', async () => {
      const topics = [await createTopic(4), await createTopic(2)];
      const group = `/v1/groups/workers-of-${topics[0]}`;
      await send('PATCH', `${group}/config`, { 'share.auto.offset.reset': 'earliest' });
      const waiting = new Set<string>();
      const backlog = 200;
      for (const [index, topic] of topics.entries())
        for (let partition = 0; partition < (index === 0 ? 4 : 2); partition++) {
          await post(`/v1/topics/${topic}/records`, Array(backlog).fill({ partition, value: 'job' }));
          waiting.add(`${topic}-${partition}`);
        }

      // The test makes too few claims to drain a partition. The chance that no claim picks a given partition is below 1e-14.
      for (let claims = 0; claims < backlog && waiting.size > 0; claims++) {
        const { body } = await send('POST', `${group}/claims?topic=${topics[0]}&topic=${topics[1]}&limit=1&wait=10`);
        waiting.delete(`${body.records[0].topic}-${body.records[0].partition}`);
        await post(`${group}/claims/acknowledge`, { claim: body.claim, type: 'accept' });
      }

      expect([...waiting]).toEqual([]);
    });

    test('idle workers of several topics get each new record in its first delivery, also after other workers have disconnected', async () => {
      const topics = [await createTopic(4), await createTopic(2)];
      const group = `/v1/groups/workers-of-${topics[0]}`;
      const claims = `${group}/claims?topic=${topics[0]}&topic=${topics[1]}&limit=1`;
      await send('PATCH', `${group}/config`, { 'share.auto.offset.reset': 'earliest' });
      await send('POST', `${claims}&wait=1`);
      const disconnect = new AbortController();
      const gone = fetch(`${target.url}${claims}&wait=50`, { method: 'POST', signal: disconnect.signal }).catch(() => 'disconnected');
      const workers = Array.from({ length: 6 }, () => send('POST', `${claims}&wait=50`));
      await send('POST', `${claims}&wait=1`);
      disconnect.abort();
      expect(await gone).toBe('disconnected');
      await send('POST', `${claims}&wait=0.2`);

      const jobsFor = (partitions: number[]) => partitions.map((partition) => ({ partition, value: 'job' }));
      await Promise.all([
        post(`/v1/topics/${topics[0]}/records`, jobsFor([0, 1, 2, 3])),
        post(`/v1/topics/${topics[1]}/records`, jobsFor([0, 1])),
      ]);

      const records = (await Promise.all(workers)).flatMap(({ body }) => body.records);
      expect(records.map(({ deliveryCount }) => deliveryCount)).toEqual([1, 1, 1, 1, 1, 1]);
      expect(new Set(records.map(({ topic, partition }) => `${topic}-${partition}`)).size).toBe(6);
    });

    test('messages of concurrent requests get consecutive offsets', async () => {
      const topic = await createTopic(1);

      const replies = await Promise.all(Array.from({ length: 40 }, (_, i) => post('/produce', { topic, partition: 0, message: `${i}` })));

      expect(replies.map(({ body }) => body.offset).sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, i) => i));
      for (const [i, { body }] of replies.slice(0, 3).entries())
        expect((await get(`/consume?topic=${topic}&partition=0&offset=${body.offset}`)).body.message).toBe(`${i}`);
    });

    test('failed requests return the expected status and error code', async () => {
      const topic = await createTopic(1);
      const message = 'x';

      const replies = [
        await post('/create-topic', { topic, partitions: 2 }),
        await post('/create-topic', { topic: 'a b', partitions: 1 }),
        await post('/produce', { topic: 'missing', partition: 0, message }),
        await post('/produce', { topic, partition: 1, message }),
        await get('/consume?topic=missing&partition=0&offset=0'),
        await get('/nowhere'),
        await get('/v1/groups/missing'),
      ];

      expect(replies.map(({ status, body }) => `${status} ${body.code}`)).toEqual([
        '409 TOPIC_ALREADY_EXISTS',
        '400 INVALID_TOPIC_EXCEPTION',
        '404 UNKNOWN_TOPIC_OR_PARTITION',
        '404 UNKNOWN_TOPIC_OR_PARTITION',
        '404 UNKNOWN_TOPIC_OR_PARTITION',
        '404 NOT_FOUND',
        '404 GROUP_ID_NOT_FOUND',
      ]);
    });

    test('the offsets of a group can be committed, reset and deleted', async () => {
      const topic = await createTopic(1);
      for (const message of ['a', 'b', 'c']) await post('/produce', { topic, partition: 0, message });
      const group = `readers-of-${topic}`;

      const committed = await send('PUT', `/v1/groups/${group}/offsets`, { offsets: [{ topic, partition: 0, offset: 1 }] });
      expect(committed).toMatchObject({ status: 204 });
      expect((await get('/v1/groups')).body.groups).toContainEqual(expect.objectContaining({ group, state: 'Empty', members: 0 }));
      expect((await get(`/v1/groups/${group}`)).body).toMatchObject({ lag: 2, offsets: [{ currentOffset: 1, logEndOffset: 3 }] });
      const reset = { topics: [topic], to: 'latest' };
      expect((await post(`/v1/groups/${group}/offsets/reset?dryRun=true`, reset)).body).toMatchObject({
        dryRun: true,
        offsets: [{ newOffset: 3 }],
      });
      expect((await post(`/v1/groups/${group}/offsets/reset`, reset)).status).toBe(200);
      expect((await get(`/v1/groups/${group}`)).body).toMatchObject({ lag: 0 });
      expect((await send('DELETE', `/v1/groups/${group}`)).status).toBe(204);
      expect((await get(`/v1/groups/${group}`)).status).toBe(404);
    });

    test('a running server is healthy and ready', async () => {
      expect(await get('/healthz')).toMatchObject({ status: 200, body: { status: 'alive' } });
      const { status, body } = await get('/readyz');
      expect([status, body.status, body.trouble]).toEqual([200, 'ready', null]);
      expect(body.clusterId).toMatch(/^[\w-]{22}$/);
    });

    test('/v1 creates, describes, changes and deletes topics', async () => {
      const name = newTopicName();

      const created = await post('/v1/topics', { name, partitions: 2, replicationFactor: 1, config: { 'retention.ms': 3_600_000 } });
      expect(created).toMatchObject({ status: 201, body: { name, partitions: 2, replicationFactor: 1 } });
      expect((await get(`/v1/topics?search=${name}`)).body.topics.map((topic: { name: string }) => topic.name)).toContain(name);
      expect((await send('PATCH', `/v1/topics/${name}`, { partitions: 3, config: { 'retention.ms': null } })).body).toMatchObject({
        partitions: 3,
      });
      const { body } = await get(`/v1/topics/${name}/partitions`);
      expect(body.partitions).toMatchObject([0, 1, 2].map((partition) => ({ partition, earliestOffset: 0, latestOffset: 0 })));
      const { config: settings } = (await get(`/v1/topics/${name}/config?changed=true`)).body;
      expect(settings.filter(({ source }: { source: string }) => source === 'topic')).toEqual([]);
      expect((await send('DELETE', `/v1/topics/${name}`)).status).toBe(204);
      expect(await get(`/v1/topics/${name}`)).toMatchObject({ status: 404, body: { code: 'UNKNOWN_TOPIC_OR_PARTITION' } });
    });

    test('/v1 describes the cluster', async () => {
      const { status, body } = await get('/v1/cluster');

      expect(status, JSON.stringify(body)).toBe(200);
      expect(body.brokers.map(({ id }: { id: number }) => id)).toContain(body.controller);
    });

    test('/v1 writes a repeated request once, and rejects its Idempotency-Key for other records', async () => {
      const topic = await createTopic(1);
      const write = (records: unknown) => send('POST', `/v1/topics/${topic}/records`, records, { 'idempotency-key': 'payment-7' });
      const records = [{ value: 'a' }, { key: 'b', value: { id: 1 } }];

      const replies = [await write(records), await write(records)];

      for (const { status, body } of replies) expect([status, body]).toEqual([200, [0, 1].map((offset) => ({ partition: 0, offset }))]);
      expect(await write([{ value: 'other' }])).toMatchObject({ status: 422, body: { code: 'IDEMPOTENCY_KEY_REUSED' } });
      expect(await post(`/v1/topics/${topic}/records`, { value: 'next' })).toMatchObject({ status: 200, body: { offset: 2 } });
    });

    test('/v1 supports If-Match on a broker, and returns 501 in a gateway', async () => {
      const path = `/v1/topics/${await createTopic(1)}/records`;
      const write = () => send('POST', path, { value: 'a' }, { 'if-match': '"0"' });

      const [first, second] = [await write(), await write()];

      expect([first.status, second.status]).toEqual(target.isGateway ? [501, 501] : [200, 412]);
    });

    test('/v1 writes an array of records, a stream of records, and a raw value', async () => {
      const topic = await createTopic(1);
      const path = `/v1/topics/${topic}/records`;
      const records = [{ value: { id: 1 }, key: 'a', headers: { trace: 'x' } }, { value: null, key: 'b' }, { value: 'text' }];

      const written = await post(path, records);
      const lines = await send('POST', path, '{"value":"line 1"}\n{"value":"line 2"}\n', { 'content-type': 'application/x-ndjson' });
      const raw = await send('POST', `${path}?key=c`, 'raw', { 'content-type': 'text/plain' });

      const at = (offset: number) => ({ partition: 0, offset });
      const results = String(lines.body).trim().split('\n');
      expect([written.status, written.body]).toEqual([200, [at(0), at(1), at(2)]]);
      expect(results.map((line) => JSON.parse(line))).toEqual([at(3), at(4)]);
      expect(raw.body).toEqual(at(5));
      const read = (await get(path)).body.records as { key: unknown; value: unknown }[];
      expect(read.map(({ key, value }) => [key, value])).toEqual([
        ['a', { id: 1 }],
        ['b', null],
        [null, 'text'],
        [null, 'line 1'],
        [null, 'line 2'],
        ['c', 'raw'],
      ]);
    });

    test('/v1 returns pages of records, and waits for new ones', async () => {
      const topic = await createTopic(2);
      for (const message of ['a', 'b', '{"id":12345678901234567890}']) await post('/produce', { topic, partition: 0, message });
      await post('/produce', { topic, partition: 1, message: 'c' });

      const first = await get(`/v1/topics/${topic}/records?limit=3`);
      const second = await get(first.body.next);
      const waiting = get(`${second.body.next}&wait=20s`);
      await post('/produce', { topic, partition: 1, message: 'd' });

      const records = [first, second, await waiting].map(({ body }) => body.records.map(({ value }: { value: unknown }) => value));
      expect(records.flat().map(String).sort()).toEqual(['[object Object]', 'a', 'b', 'c', 'd']);
      expect(records[2]).toEqual(['d']);
    });

    test('/v1 streams records as Server-Sent Events, and continues after the last event', async () => {
      const topic = await createTopic(2);
      await post('/produce', { topic, partition: 0, message: 'first' });

      const lastEventId = await readEvents(`/v1/topics/${topic}/records?from=earliest`, {}, ['first']);
      await post('/produce', { topic, partition: 1, message: 'second' });
      await readEvents(`/v1/topics/${topic}/records`, { 'last-event-id': lastEventId }, ['second']);
    });

    /** Reads events until they contain the values in this order. @returns the id of the last event */
    async function readEvents(path: string, headers: Record<string, string>, expected: readonly string[]): Promise<string> {
      const abort = new AbortController();
      const response = await fetch(`${target.url}${path}`, { headers: { accept: 'text/event-stream', ...headers }, signal: abort.signal });
      expect(response.status).toBe(200);
      let text = '';
      const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
      try {
        for (;;) {
          const { value, done } = await reader.read();
          if (done) throw new Error(`the stream ended after ${text}`);
          text += value;
          const events = text
            .split('\n\n')
            .slice(0, -1)
            // Other events contain a position or an error.
            .filter((event) => !/^event:/m.test(event))
            .map((event) => ({ id: /^id: ?(.*)$/m.exec(event)?.[1], data: /^data: ?(.*)$/m.exec(event)?.[1] }))
            .filter(({ id, data }) => id !== undefined && data !== undefined);
          if (events.length < expected.length) continue;
          expect(events.map(({ data }) => JSON.parse(data!).value)).toEqual(expected);
          return events.at(-1)!.id!;
        }
      } finally {
        abort.abort();
      }
    }
  });
}
