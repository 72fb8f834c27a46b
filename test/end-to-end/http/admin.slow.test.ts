/** The administration routes of the HTTP API v1, on a cluster of two brokers. */
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';

let cluster: BrokersInProcess;
beforeAll(async () => {
  cluster = await BrokersInProcess.start(2, {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  });
}, 60_000);
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

interface Response {
  readonly status: number;
  readonly location?: string;
  // biome-ignore lint/suspicious/noExplicitAny: the tests check the type of each response
  readonly body: any;
}

/** Sends a request to one of the two brokers. The length of the path selects the broker, so both get requests. */
async function request(method: string, path: string, body?: object): Promise<Response> {
  const response = await fetch(cluster.url(path.length % 2, path), { method, ...(body && { body: JSON.stringify(body) }) });
  const text = await response.text();
  if (!response.ok) expect(response.headers.get('content-type')).toMatch('application/problem+json');
  const location = response.headers.get('location');
  return { status: response.status, ...(location !== null && { location }), body: text === '' ? undefined : JSON.parse(text) };
}

describe('cluster and brokers', () => {
  test('GET /v1 returns the version and links', async () => {
    const { body } = await request('GET', '/v1');

    expect(body).toMatchObject({ version: expect.stringMatching(/^\d+\.\d+\.\d+/), links: { topics: '/v1/topics', docs: '/docs' } });
  });

  test('GET /v1/cluster describes the brokers and the quorum', async () => {
    const { body } = await request('GET', '/v1/cluster');

    expect(body).toMatchObject({
      clusterId: expect.any(String),
      controller: cluster.controller + 1,
      brokers: [
        { id: 1, fenced: false },
        { id: 2, fenced: false },
      ],
      // Of two brokers, only one votes.
      quorum: { voters: [{ lag: expect.any(Number) }], observers: [{ lag: expect.any(Number) }] },
    });
  });

  test('GET /v1/brokers/{broker} returns the log directories of any broker', async () => {
    for (const id of [1, 2]) {
      const { body } = await request('GET', `/v1/brokers/${id}`);
      expect(body).toMatchObject({ id, port: cluster.brokers[id - 1]!.port, logDirs: [{ path: '/memory', error: null }] });
    }
    expect(await request('GET', '/v1/brokers/9')).toMatchObject({ status: 404, body: { code: 'BROKER_ID_NOT_REGISTERED' } });
  });
});

describe('topics', () => {
  test('the HTTP API creates, changes and deletes a topic', async () => {
    const created = await request('POST', '/v1/topics', {
      name: 'orders',
      partitions: 2,
      replicationFactor: 2,
      config: { 'retention.ms': 1000 },
    });
    expect(created).toEqual({
      status: 201,
      location: '/v1/topics/orders',
      body: { name: 'orders', id: expect.any(String), partitions: 2, replicationFactor: 2 },
    });
    expect(await request('POST', '/v1/topics', { name: 'orders' })).toMatchObject({ status: 409, body: { code: 'TOPIC_ALREADY_EXISTS' } });

    const changes = { partitions: 3, config: { 'retention.ms': null, 'cleanup.policy': 'compact' } };
    expect((await request('PATCH', '/v1/topics/orders?dryRun=true', changes)).body).toMatchObject({ partitions: 2 });
    expect((await request('PATCH', '/v1/topics/orders', changes)).body).toMatchObject({ name: 'orders', partitions: 3 });
    const { config: settings } = (await request('GET', '/v1/topics/orders/config?changed=true')).body;
    expect(settings).toMatchObject([{ name: 'cleanup.policy', value: 'compact', default: 'delete', source: 'topic' }]);

    expect((await request('DELETE', '/v1/topics/orders')).status).toBe(204);
    expect(await request('GET', '/v1/topics/orders')).toMatchObject({ status: 404, body: { code: 'UNKNOWN_TOPIC_OR_PARTITION' } });
    expect((await request('DELETE', '/v1/topics/orders')).status).toBe(404);
  });

  test('a request that adds partitions and contains an invalid setting changes nothing', async () => {
    await request('POST', '/v1/topics', { name: 'strict', partitions: 1 });

    const result = await request('PATCH', '/v1/topics/strict', { partitions: 2, config: { 'retention.ms': 'soon' } });

    expect(result).toMatchObject({ status: 400, body: { code: 'INVALID_CONFIG' } });
    expect((await request('GET', '/v1/topics/strict')).body.partitions).toBe(1);
    const withUnit = await request('POST', '/v1/topics?dryRun=true', { name: 'weekly', config: { 'retention.ms': '2w' } });
    expect(withUnit.body.config).toContainEqual(expect.objectContaining({ name: 'retention.ms', value: '1209600000' }));
    for (const partitions of [0, 2 ** 31])
      expect(await request('PATCH', '/v1/topics/strict', { partitions })).toMatchObject({ status: 400, body: { code: 'INVALID_REQUEST' } });
    await request('DELETE', '/v1/topics/strict');
  });

  test('POST /v1/topics returns 400 if there are too few brokers for the replicas, and creates no topic in a dry run', async () => {
    expect(await request('POST', '/v1/topics', { name: 'wide', replicationFactor: 3 })).toMatchObject({
      status: 400,
      body: { code: 'INVALID_REPLICATION_FACTOR' },
    });
    expect((await request('POST', '/v1/topics?dryRun=true', { name: 'planned', partitions: 4 })).status).toBe(201);
    expect((await request('GET', '/v1/topics/planned')).status).toBe(404);
    const { config: settings } = (await request('POST', '/v1/topics?dryRun=true', { name: 'planned', config: { 'retention.ms': 5 } })).body;
    expect(settings).toContainEqual({ name: 'retention.ms', value: '5', documentation: expect.stringContaining('How long') });
  });

  test('GET /v1/topics filters and sorts the topics, and returns them in pages', async () => {
    for (const [name, partitions] of Object.entries({ 'page-a': 1, 'page-b': 3, 'page-c': 2, 'Page-d': 3 }))
      await request('POST', '/v1/topics', { name, partitions });
    const pages: string[][] = [];
    let next: string | null = '/v1/topics?search=page-&sort=-partitions&limit=2';
    while (next !== null) {
      const { body }: Response = await request('GET', next);
      expect(body.total).toBe(4);
      pages.push(body.topics.map(({ name }: { name: string }) => name));
      next = body.next;
    }

    expect(pages).toEqual([
      ['page-b', 'Page-d'],
      ['page-c', 'page-a'],
    ]);
    const { body: part } = await request('GET', '/v1/topics?search=page-&skip=1&limit=2');
    expect(part).toMatchObject({ topics: [{ name: 'page-a' }, { name: 'page-b' }], total: 4 });
    expect((await request('GET', part.next)).body).toMatchObject({ topics: [{ name: 'page-c' }], next: null });
    expect((await request('GET', '/v1/topics?search=E-C&sort=match&limit=1')).body.topics).toMatchObject([{ name: 'page-c' }]);
    expect((await request('GET', '/v1/topics?search=page-D&sort=match')).body.topics[0].name).toBe('Page-d');
    expect((await request('GET', '/v1/topics?problems=true')).body).toEqual({ topics: [], total: 0, next: null });
    expect((await request('GET', '/v1/topics?sort=size')).status).toBe(400);
    expect((await request('GET', '/v1/topics?from=x')).status).toBe(400);
  });

  test('the number of records and bytes of a topic is the sum over its partitions, even after records were deleted', async () => {
    await request('POST', '/v1/topics', { name: 'counted', partitions: 2 });
    for (const partition of [0, 0, 1]) await request('POST', '/produce', { topic: 'counted', partition, message: 'hello' });

    const [listed] = (await request('GET', '/v1/topics?search=counted&totals=true')).body.topics;
    expect(listed).toMatchObject({ name: 'counted', records: 3, bytes: expect.any(Number) });
    expect(listed.bytes).toBeGreaterThan(0);
    expect((await request('GET', '/v1/topics?sort=-bytes&limit=1')).body.topics[0].name).toBe('counted');
    const { partitions } = (await request('GET', '/v1/topics/counted/partitions')).body;
    expect(partitions).toMatchObject([
      { partition: 0, earliestOffset: 0, latestOffset: 2 },
      { partition: 1, earliestOffset: 0, latestOffset: 1 },
    ]);
    expect(partitions[0].bytes + partitions[1].bytes).toBe(listed.bytes);

    expect((await request('DELETE', '/v1/topics/counted/records?partition=0&before=1')).body).toEqual({
      partitions: [{ partition: 0, earliestOffset: 1 }],
    });
    expect((await request('DELETE', '/v1/topics/counted/records')).body.partitions).toEqual([
      { partition: 0, earliestOffset: 2 },
      { partition: 1, earliestOffset: 1 },
    ]);
    expect((await request('GET', '/v1/topics/counted?totals=true')).body).toMatchObject({ records: 0, latestOffsetSum: 3 });
    expect((await request('DELETE', '/v1/topics/counted/records?before=1')).status).toBe(400);
    expect((await request('DELETE', '/v1/topics/counted/records?partition=7')).status).toBe(404);
  });
});

describe('settings', () => {
  test('settings of a single broker and of all brokers are changed and reset', async () => {
    expect((await request('PATCH', '/v1/brokers/2/config', { 'log.retention.ms': 5000 })).status).toBe(204);
    expect((await request('PATCH', '/v1/cluster/config', { 'log.retention.ms': 7000 })).status).toBe(204);

    const find = async (path: string) =>
      (await request('GET', path)).body.config.find(({ name }: { name: string }) => name === 'log.retention.ms');
    expect(await find('/v1/brokers/2/config')).toMatchObject({ value: '5000', default: '7000', source: 'broker' });
    expect(await find('/v1/brokers/1/config')).toMatchObject({ value: '7000', source: 'all brokers' });

    await request('PATCH', '/v1/brokers/2/config', { 'log.retention.ms': null });
    await request('PATCH', '/v1/cluster/config', { 'log.retention.ms': null });
    expect(await find('/v1/brokers/2/config')).toMatchObject({ source: 'default', documentation: expect.any(String) });
    expect((await request('GET', '/v1/brokers/9/config')).status).toBe(404);
  });
});

describe('groups', () => {
  const offset = (topic: string, partition: number, value: number) => ({ topic, partition, offset: value });

  test('the HTTP API commits, returns, resets and deletes the offsets of a group', async () => {
    await request('POST', '/v1/topics', { name: 'read', partitions: 2 });
    for (let i = 0; i < 3; i++) await request('POST', '/produce', { topic: 'read', partition: 0, message: 'hello' });
    const path = '/v1/groups/readers/offsets';

    expect((await request('PUT', path, { offsets: [offset('read', 0, 2), offset('read', 1, 0)] })).status).toBe(204);
    expect((await request('PUT', path, { offsets: [offset('read', 0, 1), offset('read', 9, 0)] })).status).toBe(404);
    expect((await request('GET', path)).body.offsets).toMatchObject([offset('read', 0, 2), offset('read', 1, 0)]);
    expect((await request('GET', '/v1/groups/readers')).body).toMatchObject({
      state: 'Empty',
      members: [],
      lag: 1,
      offsets: [
        { partition: 0, currentOffset: 2, logEndOffset: 3, lag: 1, lagSeconds: expect.any(Number) },
        { partition: 1, lag: 0 },
      ],
    });

    const reset = { to: 'earliest', topics: ['read'] };
    const plan = [
      { topic: 'read', partition: 0, currentOffset: 2, newOffset: 0, logStartOffset: 0 },
      { topic: 'read', partition: 1, currentOffset: 0, newOffset: 0, logStartOffset: 0 },
    ];
    expect((await request('POST', `${path}/reset?dryRun=true`, reset)).body).toEqual({ group: 'readers', dryRun: true, offsets: plan });
    expect((await request('GET', path)).body.offsets[0].offset).toBe(2);
    expect((await request('POST', `${path}/reset`, reset)).body).toEqual({ group: 'readers', dryRun: false, offsets: plan });
    expect((await request('GET', path)).body.offsets[0].offset).toBe(0);

    expect((await request('DELETE', `${path}?topic=read&partition=1`)).status).toBe(204);
    expect((await request('GET', path)).body.offsets).toMatchObject([offset('read', 0, 0)]);
  });

  test('GET /v1/topics/{topic}/groups returns only groups that read the topic, with their lag in this topic', async () => {
    for (const name of ['shared', 'separate']) {
      await request('POST', '/v1/topics', { name, partitions: 1 });
      for (let i = 0; i < 3; i++) await request('POST', '/produce', { topic: name, partition: 0, message: 'hello' });
    }
    await request('PUT', '/v1/groups/both/offsets', { offsets: [offset('shared', 0, 1), offset('separate', 0, 0)] });
    await request('PUT', '/v1/groups/one/offsets', { offsets: [offset('separate', 0, 0)] });
    const consumer = new Kafka({ brokers: cluster.bootstrap.split(','), logLevel: logLevel.NOTHING }).consumer({ groupId: 'new-member' });
    try {
      await consumer.subscribe({ topic: 'shared' });
      const joined = new Promise((resolve) => consumer.on('consumer.group_join', resolve));
      await consumer.run({ autoCommit: false, eachMessage: async () => {} });
      await joined;

      expect((await request('GET', '/v1/topics/shared/groups')).body).toMatchObject({
        groups: [
          { group: 'both', state: 'Empty', members: 0, lag: 2, lagSeconds: expect.any(Number) },
          { group: 'new-member', state: 'Stable', members: 1, lag: null },
        ],
        total: 2,
      });
    } finally {
      await consumer.disconnect();
    }
    expect((await request('GET', '/v1/topics/missing/groups')).status).toBe(404);
  });

  test('GET /v1/groups filters the groups, and returns their number of members and lag', async () => {
    for (const group of ['list-1', 'list-2', 'other'])
      await request('PUT', `/v1/groups/${group}/offsets`, { offsets: [offset('read', 0, 1)] });

    const { body } = await request('GET', '/v1/groups?search=LIST&state=empty&lag=true&limit=1');

    expect(body).toMatchObject({ groups: [{ group: 'list-1', state: 'Empty', members: 0, lag: 2 }], total: 2 });
    expect((await request('GET', body.next)).body).toMatchObject({ groups: [{ group: 'list-2' }], next: null });
    await request('PUT', '/v1/groups/list-2/offsets', { offsets: [offset('read', 0, 0)] });
    const sorted = (await request('GET', '/v1/groups?search=list&sort=-lag&lag=true')).body;
    expect(sorted.groups).toMatchObject([
      { group: 'list-2', lag: 3 },
      { group: 'list-1', lag: 2 },
    ]);
    expect((await request('DELETE', '/v1/groups/list-1')).status).toBe(204);
    expect((await request('GET', '/v1/groups/list-1')).status).toBe(404);
  });
});

describe('access', () => {
  test('a user is added, changed and removed, and no response contains secrets', async () => {
    expect((await request('PUT', '/v1/users/alice', { password: 'secret' })).body).toMatchObject({ user: 'alice', created: true });
    expect((await request('PUT', '/v1/users/alice', { password: 'other', mechanisms: ['SCRAM-SHA-512'] })).body.created).toBe(false);

    const { body } = await request('GET', '/v1/users');
    // The credential of SCRAM-SHA-256 had the old password.
    const credentials = [{ mechanism: 'SCRAM-SHA-512', iterations: 4096 }];
    expect(body).toEqual({ users: [{ user: 'alice', credentials }] });
    expect((await request('DELETE', '/v1/users/alice')).status).toBe(204);
    expect(await request('DELETE', '/v1/users/alice')).toMatchObject({ status: 404, body: { detail: 'User "alice" does not exist.' } });
  });

  test('ACLs can be created, looked up by a matching resource name, and deleted', async () => {
    const given = { resourceType: 'topic', resourceName: 'orders-', patternType: 'prefixed', principal: 'alice', operation: 'read' };
    const acl = { ...given, principal: 'User:alice', host: '*', permission: 'allow' };

    expect(await request('POST', '/v1/acls', { acls: [given] })).toEqual({ status: 201, body: { acls: [acl] } });
    expect((await request('GET', '/v1/acls?topic=orders-1')).body).toEqual({ acls: [acl] });
    expect((await request('GET', '/v1/acls?user=bob')).body).toEqual({ acls: [] });
    expect((await request('POST', '/v1/acls', { acls: [{ ...given, operation: 'idempotent-write' }] })).status).toBe(400);
    expect((await request('DELETE', '/v1/acls')).status).toBe(400);
    expect((await request('DELETE', '/v1/acls?user=alice&dryRun=true')).body).toEqual({ acls: [acl] });
    expect((await request('DELETE', '/v1/acls?user=alice')).body).toEqual({ acls: [acl] });
    expect((await request('GET', '/v1/acls')).body).toEqual({ acls: [] });
  });

  test('quotas are set and removed', async () => {
    const clients = { user: 'alice', 'client-id': null };
    const change = (value: number | null) => request('PATCH', '/v1/quotas', { clients, quotas: { producer_byte_rate: value } });

    expect((await change(1000)).status).toBe(204);
    expect((await request('GET', '/v1/quotas?user=alice')).body).toEqual({ quotas: [{ clients, quotas: { producer_byte_rate: 1000 } }] });
    expect((await change(null)).status).toBe(204);
    expect((await request('GET', '/v1/quotas')).body).toEqual({ quotas: [] });
    expect((await change(-1)).status).toBe(400);
  });
});
