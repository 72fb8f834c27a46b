import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { FakeCluster, TickClock } from '#client/testing.ts';
import { NetworkError, silentLogger } from '#platform';
import { allApis, privateApis } from '#protocol';
import { createHttpListener } from '../server/listener.ts';
import { currentBackend, FakeBackend } from '../testing.ts';

let cluster: FakeCluster;
let backend: FakeBackend;
const clock = new TickClock();
const listener = createHttpListener({
  backend: currentBackend(() => backend),
  clock,
  log: silentLogger,
  readyWaitMs: 10,
  retryTimeouts: { leaderMs: 300, outcomeMs: 600 },
});

beforeEach(() => {
  cluster = new FakeCluster(clock);
  cluster.addTopic('orders', 2);
  backend = new FakeBackend();
  backend.clock = cluster.clock;
  backend.remote = cluster;
  backend.intercept = ({ api, request, to }) => {
    const known = [...allApis.values(), ...privateApis.values()].find(({ name }) => name === api)!;
    return cluster.send(to, known, request as never);
  };
});
afterAll(() => listener.close({ graceMs: 0 }));

function appendRecords(partition: number, ageMs: number, count = 1): void {
  const timestamp = BigInt(Date.now() - ageMs);
  cluster.append('orders', partition, { records: Array.from({ length: count }, () => ({ value: Buffer.from('x'), timestamp })) });
}

async function send(method: 'GET' | 'PUT' | 'POST' | 'DELETE', url: string, payload?: object) {
  const response = await listener.inject({ method, url, ...(payload === undefined ? {} : { payload: JSON.stringify(payload) }) });
  return {
    status: response.statusCode,
    body: (response.body === '' ? {} : response.json()) as Record<string, unknown>,
    headers: response.headers,
  };
}

describe('HTTP routes for consumer groups', () => {
  test('the HTTP API lists, describes and deletes consumer groups', async () => {
    cluster.offsets.set('readers', new Map());
    cluster.members.set('writers', ['alice']);
    backend.intercept = respondToListGroups(['readers', 'writers']);

    expect(await send('GET', '/v1/groups')).toMatchObject({
      status: 200,
      body: {
        groups: [
          { group: 'readers', type: 'classic', state: 'Empty', members: 0, coordinator: 1, protocol: 'consumer' },
          { group: 'writers', type: 'classic', state: 'Stable', members: 1, coordinator: 1 },
        ],
      },
    });
    expect(await send('GET', '/v1/groups/writers')).toMatchObject({
      status: 200,
      body: {
        group: 'writers',
        state: 'Stable',
        assignor: 'range',
        members: [{ member: 'alice', client: 'client-of-alice', host: '127.0.0.1' }],
      },
    });
    expect(await send('DELETE', '/v1/groups/readers')).toMatchObject({ status: 204 });
    expect(await send('GET', '/v1/groups/readers')).toMatchObject({ status: 404, body: { code: 'GROUP_ID_NOT_FOUND' } });
    expect(await send('DELETE', '/v1/groups/readers')).toMatchObject({ status: 404, body: { code: 'GROUP_ID_NOT_FOUND' } });
  });

  test('DELETE /v1/groups/{group} returns an error that lists the members if the group has members', async () => {
    cluster.members.set('writers', ['alice']);

    const { status, body } = await send('DELETE', '/v1/groups/writers');

    expect([status, body['code']]).toEqual([409, 'NON_EMPTY_GROUP']);
    expect(body['detail']).toMatch(
      /^Group writers has 1 member: alice \(client client-of-alice at 127\.0\.0\.1\)\. It cannot be deleted while it has members\./,
    );
  });

  test('group routes accept percent-encoded group names of up to 1,000 characters', async () => {
    cluster.offsets.set('a/b c?', new Map());

    expect(await send('GET', `/v1/groups/${encodeURIComponent('a/b c?')}`)).toMatchObject({ status: 200, body: { group: 'a/b c?' } });
    expect(await send('GET', `/v1/groups/${'x'.repeat(1_000)}`)).toMatchObject({ status: 404, body: { code: 'GROUP_ID_NOT_FOUND' } });
    expect(await send('GET', `/v1/groups/${'x'.repeat(1_001)}`)).toMatchObject({
      status: 414,
      body: { detail: 'A name in the path is longer than 1000 characters.' },
    });
    expect(await send('GET', '/v1/groups/%zz')).toMatchObject({ status: 400, body: { code: 'INVALID_REQUEST' } });
  });

  test('group routes return 405 with the Allow header for unsupported methods', async () => {
    expect(await send('POST', '/v1/groups/readers/offsets', {})).toMatchObject({
      status: 405,
      headers: { allow: 'GET, PUT, DELETE, HEAD' },
    });
    expect(await send('GET', '/v1/groups/readers/offsets/reset')).toMatchObject({ status: 405, headers: { allow: 'POST' } });
  });
});

/** Makes the fake backend return these groups for ListGroups. Its responses to other requests do not change. */
function respondToListGroups(names: readonly string[]): NonNullable<FakeBackend['intercept']> {
  const plain = backend.intercept!;
  return (sent) => {
    if (sent.api !== 'ListGroups') return plain(sent);
    const isCoordinator = sent.to === 1;
    const groups = names.map((groupId) => ({
      groupId,
      protocolType: 'consumer',
      groupState: cluster.members.has(groupId) ? 'Stable' : 'Empty',
      groupType: 'classic',
    }));
    return { errorCode: 'NONE', groups: isCoordinator ? groups : [] };
  };
}

describe('GET /v1/groups/{group}', () => {
  test('GET /v1/groups/{group} returns committed offsets and the lag in records and seconds', async () => {
    const before = Date.now();
    appendRecords(0, 60_000, 3);
    appendRecords(0, 20_000, 2);
    appendRecords(1, 5_000);
    cluster.offsets.set(
      'readers',
      new Map([
        ['orders-0', 3n],
        ['orders-1', 1n],
      ]),
    );

    const { status, body } = await send('GET', '/v1/groups/readers');

    expect(status).toBe(200);
    expect(body).toMatchObject({
      group: 'readers',
      state: 'Empty',
      lag: 2,
      offsets: [
        { topic: 'orders', partition: 0, currentOffset: 3, logEndOffset: 5, lag: 2, member: null },
        { topic: 'orders', partition: 1, currentOffset: 1, logEndOffset: 1, lag: 0, lagSeconds: 0 },
      ],
    });
    expect(body['lagSeconds']).toBeGreaterThanOrEqual(20);
    expect(body['lagSeconds']).toBeLessThanOrEqual(20 + (Date.now() - before + 100) / 1000);
  });

  test('GET /v1/groups/{group} returns offsets above 2^53 without rounding', async () => {
    cluster.offsets.set('readers', new Map([['orders-0', 9007199254740993n]]));

    const { body } = await listener.inject('/v1/groups/readers');

    expect(body).toContain('"currentOffset":"9007199254740993",');
  });

  test('GET /v1/groups/{group} returns 404 if the group does not exist', async () => {
    expect(await send('GET', '/v1/groups/nobody')).toMatchObject({ status: 404, body: { code: 'GROUP_ID_NOT_FOUND' } });
  });
});

describe('PUT /v1/groups/{group}/offsets', () => {
  const put = (...offsets: object[]) => send('PUT', '/v1/groups/readers/offsets', { offsets });

  test('PUT /v1/groups/{group}/offsets commits the offsets and creates the group if it does not exist', async () => {
    expect(
      await put({ topic: 'orders', partition: 0, offset: 7 }, { topic: 'orders', partition: 1, offset: 0, metadata: 'why' }),
    ).toMatchObject({ status: 204 });
    expect(cluster.offsets.get('readers')).toEqual(
      new Map([
        ['orders-0', 7n],
        ['orders-1', 0n],
      ]),
    );
    expect(cluster.sent.find(({ api }) => api === 'OffsetCommit')!.request).toMatchObject({
      memberId: '',
      generationIdOrMemberEpoch: -1,
      topics: [{ partitions: [{ committedMetadata: '' }, { committedMetadata: 'why' }] }],
    });
  });

  test('PUT /v1/groups/{group}/offsets returns 409 and lists the members if the group has members', async () => {
    cluster.members.set('readers', ['alice', 'bob']);

    expect(await put({ topic: 'orders', partition: 0, offset: 7 })).toMatchObject({
      status: 409,
      body: { code: 'NON_EMPTY_GROUP', detail: expect.stringContaining('has 2 members: alice') },
    });
    expect(cluster.offsets.has('readers')).toBe(false);
  });

  test('PUT /v1/groups/{group}/offsets commits no offset if one of the partitions does not exist', async () => {
    expect(await put({ topic: 'orders', partition: 0, offset: 7 }, { topic: 'orders', partition: 2, offset: 7 })).toMatchObject({
      status: 404,
      body: { code: 'UNKNOWN_TOPIC_OR_PARTITION' },
    });
    expect(cluster.offsets.has('readers')).toBe(false);
  });

  test('PUT /v1/groups/{group}/offsets returns 504 if the connection to the coordinator breaks on each attempt', async () => {
    const plain = backend.intercept!;
    backend.intercept = (sent) => {
      if (sent.api === 'OffsetCommit') throw new NetworkError('ECONNRESET', 'reset');
      return plain(sent);
    };

    expect(await put({ topic: 'orders', partition: 0, offset: 7 })).toMatchObject({ status: 504, body: { code: 'OUTCOME_UNKNOWN' } });
  });

  test('PUT /v1/groups/{group}/offsets retries the commit with the new coordinator if the old coordinator crashes', async () => {
    const plain = backend.intercept!;
    let failures = 2;
    backend.intercept = (sent) => {
      if (sent.api === 'OffsetCommit' && failures-- > 0) throw new NetworkError(failures === 1 ? 'ECONNRESET' : 'ECONNREFUSED', 'gone');
      return plain(sent);
    };

    expect((await put({ topic: 'orders', partition: 0, offset: 7 })).status).toBe(204);
  });

  test('PUT /v1/groups/{group}/offsets returns 503 with Retry-After if the group has no coordinator', async () => {
    const plain = backend.intercept!;
    backend.intercept = (sent) =>
      sent.api === 'FindCoordinator'
        ? {
            coordinators: [
              {
                key: 'readers',
                nodeId: -1,
                host: '',
                port: -1,
                errorCode: 'COORDINATOR_NOT_AVAILABLE',
                errorMessage: 'no coordinator elected',
              },
            ],
          }
        : plain(sent);

    expect(await put({ topic: 'orders', partition: 0, offset: 7 })).toMatchObject({
      status: 503,
      body: { code: 'COORDINATOR_NOT_AVAILABLE', detail: 'No coordinator elected.' },
      headers: { 'retry-after': '1' },
    });
  });

  test.each([
    [{}, '"offsets" is missing'],
    [{ offsets: [] }, '"offsets" must not be empty'],
    [{ offsets: [7] }, '"offsets.0" must be an object, not 7'],
    [{ offsets: [{ topic: 'orders', partition: 0 }] }, '"offsets.0.offset" is missing'],
    [{ offsets: [{ topic: 'orders', partition: 0, offset: -1 }] }, '"offsets.0.offset" must be at least 0'],
    [{ offsets: [{ topic: 'orders', partition: -1, offset: 0 }] }, '"offsets.0.partition" must be at least 0'],
    [{ offsets: [{ topic: 'orders', partition: 0, offset: 0, metadata: 7 }] }, '"offsets.0.metadata" must be a string'],
    [
      {
        offsets: [
          { topic: 'orders', partition: 0, offset: 0 },
          { topic: 'orders', partition: 0, offset: 1 },
        ],
      },
      'contains a partition twice',
    ],
  ])('PUT /v1/groups/{group}/offsets returns 400 for the body %j', async (body, error) => {
    expect(await send('PUT', '/v1/groups/readers/offsets', body)).toMatchObject({
      status: 400,
      body: { detail: expect.stringContaining(error) },
    });
  });
});

describe('POST /v1/groups/{group}/offsets/reset', () => {
  const reset = (body: object, query = '') => send('POST', `/v1/groups/readers/offsets/reset${query}`, body);

  beforeEach(() => {
    appendRecords(0, 3_600_000, 5);
    appendRecords(0, 60_000, 5);
    cluster.offsets.set('readers', new Map([['orders-0', 4n]]));
  });

  test.each([
    [{ to: 'earliest' }, 0],
    [{ to: 'latest' }, 10],
    [{ to: 'current' }, 4],
    [{ toOffset: 7 }, 7],
    [{ toOffset: 70 }, 10],
    [{ shiftBy: -3 }, 1],
    [{ byDuration: 'PT30M' }, 5],
    [{ toDatetime: '2020-01-01T00:00:00.000+01:00' }, 0],
  ])('with dryRun=true, an offset reset with %j returns the new offset %d and changes nothing', async (target, newOffset) => {
    expect(await reset({ topics: [{ topic: 'orders', partitions: [0] }], ...target }, '?dryRun=true')).toMatchObject({
      status: 200,
      body: { group: 'readers', dryRun: true, offsets: [{ topic: 'orders', partition: 0, currentOffset: 4, newOffset }] },
    });
    expect(cluster.offsets.get('readers')).toEqual(new Map([['orders-0', 4n]]));
  });

  test('POST /v1/groups/{group}/offsets/reset commits the new offsets without dryRun', async () => {
    expect(await reset({ topics: ['orders'], to: 'latest' })).toMatchObject({ status: 200, body: { dryRun: false } });
    expect(cluster.offsets.get('readers')).toEqual(
      new Map([
        ['orders-0', 10n],
        ['orders-1', 0n],
      ]),
    );

    await reset({ allTopics: true, shiftBy: -1 }).then(({ status, body }) =>
      expect([status, (body['offsets'] as unknown[]).length]).toEqual([200, 2]),
    );
    await reset({ offsets: [{ topic: 'orders', partition: 0, offset: 2 }] });
    expect(cluster.offsets.get('readers')).toEqual(
      new Map([
        ['orders-0', 2n],
        ['orders-1', 0n],
      ]),
    );
  });

  test('POST /v1/groups/{group}/offsets/reset returns 409 if the group has members, even for a dry run', async () => {
    cluster.members.set('readers', ['alice']);

    expect(await reset({ topics: ['orders'], to: 'latest' }, '?dryRun=true')).toMatchObject({
      status: 409,
      body: { code: 'NON_EMPTY_GROUP' },
    });
    expect(await reset({ topics: ['orders'], to: 'latest' })).toMatchObject({ status: 409 });
  });

  test.each([
    [{ topics: ['orders'] }, 'with exactly one of "to"'],
    [{ topics: ['orders'], to: 'latest', shiftBy: 1 }, 'with exactly one of "to"'],
    [{ topics: ['orders'], to: 'soon' }, '"to" must be "earliest" or "latest" or "current"'],
    [{ to: 'latest' }, 'Select the partitions to reset'],
    [{ to: 'latest', topics: ['orders'], allTopics: true }, 'Select the partitions to reset'],
    [{ to: 'latest', topics: [] }, '"topics" must not be empty'],
    [{ to: 'latest', topics: [7] }, '"topics.0" must be a string or an object'],
    [{ to: 'latest', topics: [{ topic: 'orders' }] }, '"topics.0.partitions" is missing'],
    [{ to: 'latest', topics: ['orders'], dryRun: 'no' }, '"dryRun" is not allowed in the body'],
    [{ topics: ['orders'], toDatetime: 'yesterday' }, '"toDatetime" must be a date and time, not "yesterday"'],
    [{ topics: ['orders'], byDuration: 'long' }, '"byDuration" must be a duration, not "long"'],
    [{ topics: ['orders'], offsets: [{ topic: 'orders', partition: 0, offset: 1 }] }, 'remove "topics" and "allTopics"'],
    [{ topics: ['orders'], shiftBy: 1 }, 'orders-1 cannot be shifted'],
  ])('POST /v1/groups/{group}/offsets/reset returns 400 for the body %j', async (body, error) => {
    expect(await reset(body)).toMatchObject({ status: 400, body: { code: 'INVALID_REQUEST', detail: expect.stringContaining(error) } });
  });

  test('POST /v1/groups/{group}/offsets/reset returns 404 if the topic does not exist', async () => {
    expect(await reset({ topics: ['nope'], to: 'latest' })).toMatchObject({ status: 404, body: { code: 'UNKNOWN_TOPIC_OR_PARTITION' } });
  });
});

describe('DELETE /v1/groups/{group}/offsets', () => {
  test.each([
    { errorCode: 'NONE', partitionError: 'NONE', status: 204, code: undefined },
    { errorCode: 'NONE', partitionError: 'GROUP_SUBSCRIBED_TO_TOPIC', status: 409, code: 'GROUP_SUBSCRIBED_TO_TOPIC' },
    { errorCode: 'NON_EMPTY_GROUP', partitionError: 'NONE', status: 409, code: 'NON_EMPTY_GROUP' },
    { errorCode: 'GROUP_ID_NOT_FOUND', partitionError: 'NONE', status: 404, code: 'GROUP_ID_NOT_FOUND' },
  ])(
    'DELETE /v1/groups/{group}/offsets returns $status if OffsetDelete returns $errorCode and the partition error $partitionError',
    async ({ errorCode, partitionError, status, code }) => {
      const plain = backend.intercept!;
      let deleteRequest: unknown;
      backend.intercept = (sent) => {
        if (sent.api !== 'OffsetDelete') return plain(sent);
        deleteRequest = sent.request;
        return { errorCode, topics: [{ name: 'orders', partitions: [{ partitionIndex: 1, errorCode: partitionError }] }] };
      };

      const response = await send('DELETE', '/v1/groups/readers/offsets?topic=orders&partition=1');

      expect([response.status, response.body['code']]).toEqual([status, code]);
      expect(deleteRequest).toEqual({ groupId: 'readers', topics: [{ name: 'orders', partitions: [{ partitionIndex: 1 }] }] });
    },
  );

  test('DELETE /v1/groups/{group}/offsets returns 400 if the topic parameter is missing, and 404 if the topic does not exist', async () => {
    expect((await send('DELETE', '/v1/groups/readers/offsets')).status).toBe(400);
    expect((await send('DELETE', '/v1/groups/readers/offsets?topic=nope')).status).toBe(404);
  });
});

test('group routes return 503 until the cluster is ready', async () => {
  backend.ready = false;

  expect(await send('GET', '/v1/groups')).toMatchObject({ status: 503, body: { code: 'NOT_READY' } });
});
