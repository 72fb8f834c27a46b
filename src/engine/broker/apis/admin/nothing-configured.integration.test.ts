import { describe, expect, test } from 'vitest';
import { configRecord } from '#metadata/testing.ts';
import { describeAcls } from '#protocol/apis/describe-acls.ts';
import { describeClientQuotas } from '#protocol/apis/describe-client-quotas.ts';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';
import { listConfigResources } from '#protocol/apis/list-config-resources.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { ordersId, TestBroker } from '../../testing.ts';

// Apache Kafka 4.4.0 returns the same responses if authentication, ACLs and quotas are not configured (see `npm run campaign differential`).

test.each([0, 1])('SaslHandshake v%i is rejected immediately, even before the cluster is formed', async (version) => {
  const broker = await TestBroker.start();
  broker.isFormed = false;

  expect(await broker.send(saslHandshake, version, { mechanism: 'PLAIN' })).toEqual({ errorCode: 'ILLEGAL_SASL_STATE', mechanisms: [] });
});

test('SaslAuthenticate is rejected with the reason that the listener is PLAINTEXT', async () => {
  const broker = await TestBroker.start();

  const response = await broker.send(saslAuthenticate, 2, { authBytes: Buffer.from('\0alice\0secret') });

  expect(response).toMatchObject({ errorCode: 'ILLEGAL_SASL_STATE', errorMessage: expect.stringContaining('PLAINTEXT') });
});

test('DescribeAcls returns SECURITY_DISABLED when there is no authorizer, because MirrorMaker 2 expects this error', async () => {
  const broker = await TestBroker.start();
  const names = { resourceNameFilter: null, principalFilter: null, hostFilter: null };

  expect(await broker.send(describeAcls, 3, { resourceTypeFilter: 1, ...names, operation: 1, permissionType: 1 })).toMatchObject({
    errorCode: 'SECURITY_DISABLED',
    resources: [],
  });
});

test('DescribeUserScramCredentials for 100,000 users takes linear time', { timeout: 20_000 }, async () => {
  const broker = await TestBroker.start();
  const users = Array.from({ length: 100_000 }, (_, index) => ({ name: `user-${index}` }));

  expect((await broker.send(describeUserScramCredentials, 0, { users })).results).toHaveLength(100_000);
});

test('DescribeUserScramCredentials returns no credentials', async () => {
  const broker = await TestBroker.start();

  expect(await broker.send(describeUserScramCredentials, 0, { users: null })).toMatchObject({ errorCode: 'NONE', results: [] });
  const { results } = await broker.send(describeUserScramCredentials, 0, { users: ['a', 'b', 'b'].map((name) => ({ name })) });
  expect(results.map(({ user, errorCode }) => [user, errorCode])).toEqual([
    ['a', 'RESOURCE_NOT_FOUND'],
    ['b', 'DUPLICATE_RESOURCE'],
  ]);
});

describe('DescribeClientQuotas', () => {
  const any = { matchType: 2, match: null };
  test.each([
    { components: [], expected: 'NONE', because: 'an empty filter matches all quotas' },
    { components: [{ entityType: 'user', ...any }], expected: 'NONE', because: 'there are no quotas' },
    { components: [{ entityType: 'team', ...any }], expected: 'UNSUPPORTED_VERSION', because: 'the entity type is unknown' },
    { components: [{ entityType: '', ...any }], expected: 'INVALID_REQUEST', because: 'the entity type is empty' },
    {
      components: [{ entityType: 'user', matchType: 0, match: null }],
      expected: 'INVALID_REQUEST',
      because: 'an exact match needs a name',
    },
    { components: [{ entityType: 'user', matchType: 9, match: null }], expected: 'INVALID_REQUEST', because: 'the match type is unknown' },
    {
      components: ['user', 'user'].map((entityType) => ({ entityType, ...any })),
      expected: 'INVALID_REQUEST',
      because: 'the filter contains user twice',
    },
    {
      components: ['user', 'ip'].map((entityType) => ({ entityType, ...any })),
      expected: 'INVALID_REQUEST',
      because: 'ip cannot be combined with user',
    },
  ])('DescribeClientQuotas for $components returns $expected, because $because', async ({ components, expected }) => {
    const broker = await TestBroker.start();

    const { errorCode, entries } = await broker.send(describeClientQuotas, 1, { components, strict: false });

    expect([errorCode, entries]).toEqual([expected, expected === 'NONE' ? [] : null]);
  });
});

describe('ListConfigResources', () => {
  async function withConfigs(): Promise<TestBroker> {
    const broker = await TestBroker.start();
    await broker.createTopic('orders', ordersId);
    broker.commitMetadata(
      configRecord(32, 'readers', 'consumer.heartbeat.interval.ms', '6000'),
      configRecord(16, 'app-metrics', 'interval.ms', '60000'),
    );
    return broker;
  }
  const listed = async (broker: TestBroker, version: number, resourceTypes: number[]) => {
    const { errorCode, configResources } = await broker.send(listConfigResources, version, { resourceTypes });
    expect(errorCode).toBe('NONE');
    return configResources.map(({ resourceType, resourceName }) => `${resourceType} ${resourceName}`);
  };

  test('ListConfigResources v0 returns client metrics subscriptions', async () => {
    expect(await listed(await withConfigs(), 0, [])).toEqual(['16 app-metrics']);
  });

  test('ListConfigResources v1 returns resources of the requested types, or of all types if the request contains no type', async () => {
    const broker = await withConfigs();

    expect(await listed(broker, 1, [2, 32])).toEqual(['2 orders', '32 readers']);
    expect(await listed(broker, 1, [])).toEqual(['2 orders', '4 1', '4 2', '8 1', '8 2', '16 app-metrics', '32 readers']);
  });

  test('ListConfigResources rejects an unknown resource type', async () => {
    const { errorCode } = await (await withConfigs()).send(listConfigResources, 1, { resourceTypes: [3] });

    expect(errorCode).toBe('UNSUPPORTED_VERSION');
  });
});
