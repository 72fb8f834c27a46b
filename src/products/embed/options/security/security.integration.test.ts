import type { OutgoingHttpHeaders } from 'node:http';
import { get } from 'node:https';
import { Kafka, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { type ClientSettings, type KafkaCluster, type SecurityOptions, startCluster } from '../../index.ts';
import { clientEnvironment } from '../../runners/cluster-information.ts';

function connect({ kafkajs }: Pick<ClientSettings, 'kafkajs'>): Kafka {
  return new Kafka({ ...kafkajs, logLevel: logLevel.NOTHING, retry: { retries: 0 } });
}

async function produce(settings: Pick<ClientSettings, 'kafkajs'>, topic: string, value: string): Promise<void> {
  const producer = connect(settings).producer();
  try {
    await producer.connect();
    await producer.send({ topic, messages: [{ value }] });
  } finally {
    await producer.disconnect();
  }
}

async function listTopics(settings: Pick<ClientSettings, 'kafkajs'>): Promise<string[]> {
  const admin = connect(settings).admin();
  try {
    await admin.connect();
    return (await admin.listTopics()).filter((name) => !name.startsWith('__'));
  } finally {
    await admin.disconnect();
  }
}

describe('a cluster with TLS, users and ACLs', () => {
  let cluster: KafkaCluster;
  beforeAll(async () => {
    cluster = await startCluster({
      brokers: 3,
      topics: ['orders', 'payments'],
      security: {
        users: { alice: 'secret', bob: 'also "secret"' },
        acls: [{ user: 'alice', topic: 'orders', producer: true }],
      },
    });
  });
  beforeEach(() => cluster.reset());
  afterAll(() => cluster.close());

  test.each(['SCRAM-SHA-256', 'SCRAM-SHA-512', 'PLAIN', 'OAUTHBEARER'] as const)('kafkajs logs in with %s', async (mechanism) => {
    await produce(cluster.clientSettings('alice', { mechanism }), 'orders', mechanism);

    expect(await cluster.records('orders', { n: 1 })).toMatchObject([{ value: mechanism }]);
  });

  test('a wrong password is rejected', async () => {
    const { kafkajs } = cluster.clientSettings('alice');

    await expect(
      listTopics({ kafkajs: { ...kafkajs, sasl: { mechanism: 'scram-sha-256', username: 'alice', password: 'guess' } } }),
    ).rejects.toThrow(/authentication/i);
  });

  test('a user without an ACL cannot use or see a topic', async () => {
    await expect(produce(cluster.clientSettings('alice'), 'payments', 'one')).rejects.toThrow('Topic authorization failed');
    expect(await listTopics(cluster.clientSettings('alice'))).toEqual(['orders']);
    expect(await listTopics(cluster.clientSettings('bob'))).toEqual([]);
  });

  test('setAcls applies to connected clients immediately, and reset restores the configured ACLs', async () => {
    const admin = connect(cluster.clientSettings('alice')).admin();
    await admin.connect();

    await cluster.setAcls([{ user: 'alice', topic: 'pay*', allow: 'read' }]);
    expect(await admin.listTopics()).toEqual(['payments']);
    await cluster.reset();
    expect(await admin.listTopics()).toEqual(['orders']);

    await admin.disconnect();
  });

  test('the HTTP API uses TLS and the same users', async () => {
    const { url, ca, authorization } = cluster.clientSettings('alice').http;
    const statusOf = (headers: OutgoingHttpHeaders) =>
      new Promise((resolve, reject) => {
        get(`${url}/list-topics`, { ca, headers }, (response) => resolve(response.resume().statusCode)).on('error', reject);
      });

    expect(await statusOf({ authorization })).toBe(200);
    expect(await statusOf({})).toBe(401);
  });

  test('a broker that was killed joins the cluster again', async () => {
    await cluster.broker(1).kill();
    await cluster.waitFor.leader('orders', { not: 1 });
    await produce(cluster.clientSettings('alice'), 'orders', 'two').catch(() => {});
    await cluster.broker(1).start();

    expect(cluster.broker(1).state).toBe('running');
  });
});

test('users log in with certificates if security.login is set to certificate', async () => {
  await using cluster = await startCluster({
    topics: ['orders'],
    security: {
      login: 'certificate',
      users: { alice: 'unused', bob: 'unused' },
      acls: [{ user: 'alice', topic: 'orders', producer: true }],
    },
  });

  await produce(cluster.clientSettings('alice'), 'orders', 'one');

  expect(await cluster.records('orders')).toMatchObject([{ value: 'one' }]);
  expect(await listTopics(cluster.clientSettings('bob'))).toEqual([]);
});

test('programs under test get the client settings of each user in KAFKA_USERS', async () => {
  await using cluster = await startCluster({ topics: ['orders'], security: { users: { alice: 'secret' } } });

  const users = JSON.parse(clientEnvironment(cluster)['KAFKA_USERS']!) as Record<string, ClientSettings>;

  expect(await listTopics(users['alice']!)).toEqual(['orders']);
});

test('a cluster with TLS and without users needs no login', async () => {
  await using cluster = await startCluster({ topics: ['orders'], security: {} });

  expect(await listTopics(cluster.clientSettings())).toEqual(['orders']);
});

test('passwords work without TLS if tls is false', async () => {
  await using cluster = await startCluster({ brokers: 3, topics: ['orders'], security: { tls: false, users: { alice: 'secret' } } });

  expect(await listTopics(cluster.clientSettings('alice'))).toEqual(['orders']);
  expect(cluster.clientSettings('alice').librdkafka).toEqual({
    'bootstrap.servers': cluster.bootstrap,
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'SCRAM-SHA-256',
    'sasl.username': 'alice',
    'sasl.password': 'secret',
  });
});

test('client settings of a cluster without security contain only its addresses', async () => {
  await using cluster = await startCluster();

  expect(cluster.clientSettings().kafkajs).toEqual({ brokers: cluster.brokers });
  expect(() => cluster.clientSettings('alice')).toThrow('user="alice": the cluster has no users. Add security');
});

test('clientSettings without a user throws an error that lists the users of the cluster', async () => {
  await using cluster = await startCluster({ security: { users: { alice: 'a', bob: 'b' }, tls: false } });

  expect(() => cluster.clientSettings()).toThrow('Pass one of these users: alice, bob.');
});

const users = { alice: 'secret' };

test.each<[unknown, string]>([
  [{ user: {} }, 'security.user={…}: unknown option. Did you mean users?'],
  [{ users: { alice: 5 } }, 'security.users.alice="***": the password must be a non-empty string.'],
  [{ users: ['alice'] }, 'security.users={…}: must be an object with the password of each user.'],
  [{ users: { 'CN=broker,O=kafka-lite-cluster': 'secret' } }, 'has the name of the brokers, and would get full access'],
  [{ tls: false, users: { 'kafka-lite-broker': 'secret' } }, 'has the name of the brokers, and would get full access'],
  [{ tls: false, login: 'certificate' }, 'security.login="certificate": certificates need TLS.'],
  [
    { users, acls: [{ user: 'alise', topic: 'orders', allow: 'read' }] },
    'security.acls[0].user="alise": no such user. Did you mean alice?',
  ],
  [{ users, acls: [{ user: 'alice', allow: 'read' }] }, 'security.acls[0]={…}: has no resource. Add topic, group, transactionalId'],
  [{ users, acls: [{ user: 'alice', topic: 'a' }] }, 'security.acls[0]={…}: does not say what the user may do.'],
  [
    { users, acls: [{ user: 'alice', topic: 'a', consumer: true }] },
    'security.acls[0].consumer=true: a consumer also needs a group. Add group.',
  ],
  [{ users, acls: [{ user: 'alice', topic: 'a', allow: 'reed' }] }, 'security.acls[0].allow="reed": no such operation. Did you mean read?'],
  [
    { users, acls: [{ user: 'alice', group: 'a', allow: 'write' }] },
    'security.acls[0].allow="write": a group has no such operation. Use all, read',
  ],
])('the security options %j are rejected', async (security, message) => {
  await expect(startCluster({ security: security as SecurityOptions })).rejects.toThrow(message);
});
