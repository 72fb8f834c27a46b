import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import kafkajs, { type SASLOptions } from 'kafkajs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Broker } from '#broker';
import { createHttpListener } from '#http';
import { nodePlatform } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { createScramUpsertion } from '#security';
import { BrokerClient, type SaslClient } from '#transport';
import { hangTimeoutMs } from '../../support/until.ts';

/** Logs in to a broker with SASL_PLAINTEXT, as kafkajs and HTTP clients do. */
const directory = mkdtempSync(join(tmpdir(), 'logins-'));
const platform = nodePlatform();
let broker: Broker;
let token: string;

beforeAll(async () => {
  const { publicKey, privateKey } = await generateKeyPair('RS256');
  const keys = join(directory, 'keys.json');
  writeFileSync(keys, JSON.stringify({ keys: [{ ...(await exportJWK(publicKey)), kid: 'one', alg: 'RS256' }] }));
  token = await new SignJWT({ scope: 'kafka', iss: 'provider', aud: 'kafka' })
    .setProtectedHeader({ alg: 'RS256', kid: 'one' })
    .setSubject('carol')
    .setIssuedAt()
    .setExpirationTime('1h')
    .sign(privateKey);
  broker = await Broker.start({
    platform,
    config: {
      nodeId: 1,
      port: 0,
      listenerName: 'CLIENTS',
      peers: [],
      directory: join(directory, 'data'),
      properties: new Map([
        ['listener.security.protocol.map', 'CLIENTS:SASL_PLAINTEXT'],
        ['sasl.enabled.mechanisms', 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER'],
        [
          'listener.name.clients.plain.sasl.jaas.config',
          'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="root";',
        ],
        ['sasl.oauthbearer.jwks.endpoint.url', `file://${keys}`],
        ['sasl.oauthbearer.expected.issuer', 'provider'],
        ['sasl.oauthbearer.expected.audience', 'kafka'],
        ['authorizer.class.name', 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'],
        ['super.users', 'User:admin;User:alice;User:carol'],
      ]),
    },
    http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
  });
  expect(await broker.whenReady(hangTimeoutMs)).toBe(true);
  const address = { host: '127.0.0.1', port: broker.port };
  const admin = new BrokerClient({ ...platform, clientId: 'admin', requestTimeoutMs: 20_000, sasl: plainClient('admin', 'root') });
  for (const user of ['alice', 'bob'])
    for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const) {
      const salt = platform.random.bytes(16);
      const upsertion = await createScramUpsertion({ user, password: 'secret', mechanism, iterations: 4096, salt });
      const { results } = await admin.send(address, alterUserScramCredentials, { deletions: [], upsertions: [upsertion] });
      expect(results[0]!.errorCode).toBe('NONE');
    }
  admin.close();
}, 60_000);

afterAll(async () => {
  await broker?.stop();
  rmSync(directory, { recursive: true, force: true });
});

function plainClient(user: string, password: string): SaslClient {
  const message = Buffer.from(`\0${user}\0${password}`);
  return { mechanism: 'PLAIN', start: () => ({ next: (challenge) => (challenge === undefined ? message : undefined) }) };
}

function connect(sasl: SASLOptions | undefined): kafkajs.Kafka {
  return new kafkajs.Kafka({
    clientId: 'test',
    brokers: [`127.0.0.1:${broker.port}`],
    logLevel: kafkajs.logLevel.NOTHING,
    retry: { retries: 0 },
    ...(sasl && { sasl }),
  });
}

test.each([
  { mechanism: 'plain', username: 'admin', password: 'root' },
  { mechanism: 'plain', username: 'alice', password: 'secret' },
  { mechanism: 'scram-sha-256', username: 'alice', password: 'secret' },
  { mechanism: 'scram-sha-512', username: 'alice', password: 'secret' },
  { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: token }) },
] satisfies SASLOptions[])('kafkajs logs in with $mechanism as $username, and writes and reads a record', async (sasl) => {
  const kafka = connect(sasl);
  const topic = `${sasl.mechanism}-${'username' in sasl ? sasl.username : 'carol'}`;
  const admin = kafka.admin();
  await admin.createTopics({ topics: [{ topic }] });
  await admin.disconnect();
  const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId: topic })];
  await producer.connect();
  await producer.send({ topic, messages: [{ value: 'hello' }] });
  await consumer.subscribe({ topic, fromBeginning: true });

  const value = await new Promise((resolve) => {
    void consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) });
  });

  expect(value).toBe('hello');
  await Promise.all([producer.disconnect(), consumer.disconnect()]);
});

test.each([
  { sasl: { mechanism: 'plain', username: 'alice', password: 'wrong' }, error: 'Authentication failed: Invalid username or password' },
  {
    sasl: { mechanism: 'scram-sha-256', username: 'nobody', password: 'secret' },
    error: 'invalid credentials with SASL mechanism SCRAM-SHA-256',
  },
] satisfies { sasl: SASLOptions; error: string }[])('kafkajs gets the error "$error"', async ({ sasl, error }) => {
  await expect(connect(sasl).producer().connect()).rejects.toThrow(error);
});

test('an HTTP client has the access of its own user, not that of the broker (CVE-2023-50976)', async () => {
  const createTopic = (user: string) =>
    fetch(`http://127.0.0.1:${broker.port}/create-topic`, {
      method: 'POST',
      headers: { authorization: `Basic ${Buffer.from(`${user}:secret`).toString('base64')}` },
      body: JSON.stringify({ topic: `http-${user}`, partitions: 1 }),
    });

  expect((await fetch(`http://127.0.0.1:${broker.port}/list-topics`)).status).toBe(401);
  expect((await createTopic('alice')).status).toBeLessThan(300);
  expect((await createTopic('bob')).status).toBe(403);
});
