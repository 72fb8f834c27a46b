import * as crypto from 'node:crypto';
import { beforeEach, expect, test, vi } from 'vitest';
import { buildBatch, FakeClient, loginListener, ordersId, TestBroker } from '#broker/testing.ts';
import { createHttpListener } from '#http';
import { FakeBackend } from '#http/testing.ts';
import { checkChangedConfigs } from '#metadata/configs/validate.ts';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import type { Codec } from '#protocol';
import { alterPartition } from '#protocol/apis/alter-partition.ts';
import { fetch as fetchApi } from '#protocol/apis/fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { createScramCredential } from '#security';
import { createClientFinal } from '#security/sasl/testing.ts';
import { KafkaServer } from '#transport';
import { decompress } from '../../../src/base/protocol/testing.ts';

vi.mock('node:crypto', async (importOriginal) => {
  const original = await importOriginal<typeof crypto>();
  return { ...original, timingSafeEqual: vi.fn(original.timingSafeEqual) };
});

/**
 * Security bugs of Kafka and of products around it. Each test shows that this broker does not have the bug. The test for CVE-2023-50976 is in
 * logins.test.ts.
 */
const passwords = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret" user_admin="root";';
let broker: TestBroker;
let alice: FakeClient;

beforeEach(async () => {
  broker = await TestBroker.start({
    properties: {
      'listener.name.clients.plain.sasl.jaas.config': passwords,
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  });
  await broker.createTopic('orders', ordersId);
  alice = connect();
});

function connect(): FakeClient {
  const client = new FakeClient();
  client.listener = loginListener;
  client.restricted = true;
  return client;
}

async function logIn(client: FakeClient, user: string, password: string) {
  await broker.send(saslHandshake, 1, { mechanism: 'PLAIN' }, client);
  return broker.send(saslAuthenticate, 2, { authBytes: Buffer.from(`\0${user}\0${password}`) }, client);
}

test('CVE-2018-1288: a client that poses as a follower cannot fetch as one or change the state of a partition', async () => {
  await logIn(alice, 'alice', 'secret');
  const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1_000 }];
  const replicaState = { replicaId: 2, replicaEpoch: 2n };

  const fetched = await broker.send(
    fetchApi,
    16,
    { maxWaitMs: 0, minBytes: 0, replicaState, topics: [{ topicId: ordersId, partitions }] },
    alice,
  );
  const altered = await broker.send(alterPartition, 3, { brokerId: 2, brokerEpoch: 2n, topics: [] }, alice);

  expect([fetched.errorCode, altered.errorCode]).toEqual(['CLUSTER_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED']);
});

test('CVE-2018-17196: a transactional batch in a Produce request without a transactional id is rejected', async () => {
  await logIn(alice, 'alice', 'secret');
  const records = buildBatch(['a'], { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];

  const { responses } = await broker.send(produce, 11, { transactionalId: null, acks: -1, timeoutMs: 1_000, topicData }, alice);

  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe('TRANSACTIONAL_ID_AUTHORIZATION_FAILED');
});

test('CVE-2017-12610: a client cannot become another user with SASL messages after its login', async () => {
  await logIn(alice, 'alice', 'secret');

  const { errorCode } = await logIn(alice, 'admin', 'root');

  expect([errorCode, alice.principal.name]).toEqual(['ILLEGAL_SASL_STATE', 'alice']);
});

test('CVE-2021-38153: passwords are compared in constant time', async () => {
  const compare = vi.mocked(crypto.timingSafeEqual);
  compare.mockClear();

  await logIn(alice, 'alice', 'secret');

  // The hashes have the same length, so the time does not depend on the password.
  expect(compare.mock.calls.map((buffers) => buffers.map(({ byteLength }) => byteLength))).toEqual([[32, 32]]);
});

test('CVE-2024-56128: a SCRAM login fails if the client does not return the nonce of the broker', async () => {
  const salt = Buffer.alloc(16, 1);
  const credential = await createScramCredential({ password: 'pencil', mechanism: 'SCRAM-SHA-256', iterations: 4096, salt });
  broker.commitMetadata({ name: 'UserScramCredentialRecord', value: { name: 'bob', mechanism: 1, ...credential } });
  const first = 'n,,n=bob,r=client';
  const logInWith = async (nonce: string | undefined) => {
    const bob = connect();
    await broker.send(saslHandshake, 1, { mechanism: 'SCRAM-SHA-256' }, bob);
    const { authBytes } = await broker.send(saslAuthenticate, 2, { authBytes: Buffer.from(first) }, bob);
    const final = await createClientFinal({ first, serverFirst: authBytes.toString(), password: 'pencil', ...(nonce && { nonce }) });
    return (await broker.send(saslAuthenticate, 2, { authBytes: Buffer.from(final) }, bob)).errorCode;
  };

  expect(await logInWith(undefined)).toBe('NONE');
  expect(await logInWith('client')).toBe('SASL_AUTHENTICATION_FAILED');
});

test('CVE-2022-34917: a client cannot make the broker reserve memory for a large request before its login', async () => {
  const warnings: string[] = [];
  const log = { ...silentLogger, warn: (_fields: object, text: string) => void warnings.push(text) };
  const options = { network: new NodeNetwork(), clock: new NodeClock(), log, hosts: ['127.0.0.1'], port: 0, listener: loginListener };
  const server = await KafkaServer.listen({ ...options, onRequest: () => 'close' });
  const connection = options.network.connect({ host: '127.0.0.1', port: server.port });
  const closed = new Promise<void>((resolve) => connection.onEnd(resolve));

  connection.write([Buffer.from([0x06, 0, 0, 0]), Buffer.alloc(8)]);
  await closed;

  expect(warnings.join()).toContain('100663296 bytes is more than the maximum of 8192');
  connection.destroy();
  await server.close({ graceMs: 0 });
});

test.each([
  // The format of snappy-java: a stream header, then the size of a block. The block claims to contain 2 GiB.
  { codec: 'snappy', bytes: '82534e41505059000000000100000001 00000006 ffffffff07 00' },
  { codec: 'snappy', bytes: '82534e41505059000000000100000001 7fffffff 00' },
  { codec: 'lz4', bytes: '04224d18 6040 82 ffffff7f 00' },
] satisfies { codec: Codec; bytes: string }[])(
  'CVE-2023-34455: $codec data that claims a huge size is rejected: $bytes',
  ({ codec, bytes }) => {
    const before = process.memoryUsage().rss;

    expect(() => decompress(codec, Buffer.from(bytes.replaceAll(' ', ''), 'hex'), 2 ** 31 - 1)).toThrow();
    expect(process.memoryUsage().rss - before).toBeLessThan(500 * 1024 * 1024);
  },
);

test.each([
  {
    cve: 'CVE-2023-25194',
    name: 'sasl.jaas.config',
    value: 'com.sun.security.auth.module.JndiLoginModule required user.provider.url="ldap://x";',
  },
  {
    cve: 'CVE-2025-27818',
    name: 'sasl.jaas.config',
    value: 'com.sun.security.auth.module.LdapLoginModule required userProvider="ldap://x";',
  },
  { cve: 'CVE-2025-27817', name: 'sasl.oauthbearer.jwks.endpoint.url', value: 'file:///etc/passwd' },
  { cve: 'CVE-2024-31141', name: 'log.retention.ms', value: `\${file:/etc/passwd:root}` },
])('$cve: a client cannot set $name to $value', ({ name, value }) => {
  for (const config of [name, `listener.name.clients.${name}`])
    expect(() => checkChangedConfigs('broker', new Map([[config, value]]), [config])).toThrow(
      expect.objectContaining({ errorName: expect.stringMatching(/^INVALID_(REQUEST|CONFIG)$/) }),
    );
});

test('CVE-2023-52251: a filter in an HTTP request is never executed', async () => {
  const backend = new FakeBackend();
  backend.addTopic('orders', 1);
  const http = createHttpListener({ backend, clock: new NodeClock(), log: silentLogger });
  const query = new URLSearchParams({ topic: 'orders', partition: '0', offset: '0', filter: 'globalThis.isHacked = true' });

  const { statusCode } = await http.inject(`/consume?${query}`);

  expect([statusCode, Reflect.get(globalThis, 'isHacked')]).toEqual([204, undefined]);
  await http.close({ graceMs: 0 });
});
