/** Tries each kind of credential on each kind of listener. Kafka's protocol, the HTTP API and the registry must give the same answer. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Broker } from '#broker';
import { createHttpListener } from '#http';
import { type ClientTls, memoryDisk } from '#platform';
import { alterUserScramCredentials } from '#protocol/apis/alter-user-scram-credentials.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { createScramUpsertion, oauthClient, plainClient, scramClient } from '#security';
import { BrokerClient, type SaslClient, type SecurityProtocol } from '#transport';
import { freePorts } from '../../support/ports.ts';
import { hangTimeoutMs } from '../../support/until.ts';
import { type Certificate, createCertificate, keepCertificatesUntilEndOfFile, keyStores } from './broker-certificates.ts';
import { acls, host, platform } from './broker-fixtures.ts';

keepCertificatesUntilEndOfFile();

const authority = createCertificate('/CN=CA');
const ofBroker = createCertificate('/CN=broker', { issuer: authority });
const trusted = createCertificate('/CN=laptop', { issuer: authority });
const untrusted = createCertificate('/CN=laptop', { issuer: createCertificate('/CN=Other CA') });
const keys = await generateKeyPair('RS256');
const tokenOf = (issuer: string) =>
  new SignJWT({ sub: 'carol', iss: issuer, aud: 'kafka' })
    .setProtectedHeader({ alg: 'RS256' })
    .setIssuedAt()
    .setExpirationTime('1h')
    .sign(keys.privateKey);

interface Credential {
  readonly certificate?: Certificate;
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
}

const credentials = {
  nothing: {},
  certificate: { certificate: trusted },
  foreignCertificate: { certificate: untrusted },
  jaasPassword: { user: 'jaas', password: 'secret' },
  scram256Password: { user: 'scram256', password: 'secret' },
  scram512Password: { user: 'scram512', password: 'secret' },
  brokerPassword: { user: 'broker', password: 'secret' },
  wrongPassword: { user: 'scram512', password: 'wrong' },
  emptyPassword: { user: 'empty', password: '' },
  token: { token: await tokenOf('ours') },
  foreignToken: { token: await tokenOf('theirs') },
  certificateAndPassword: { certificate: trusted, user: 'scram512', password: 'secret' },
  certificateAndToken: { certificate: trusted, token: await tokenOf('ours') },
} satisfies Record<string, Credential>;

interface Listener {
  readonly protocol: SecurityProtocol;
  readonly mechanisms?: string;
  readonly clientAuth?: string;
  /** The user as whom each credential gets in. All others are refused. A listener without TLS never sees a certificate. */
  readonly admits: Partial<Record<keyof typeof credentials, string>>;
}

const anonymous = { nothing: 'ANONYMOUS', certificate: 'ANONYMOUS', foreignCertificate: 'ANONYMOUS' };
const scram512 = { scram512Password: 'scram512', certificateAndPassword: 'scram512' };
const plain = { ...scram512, scram256Password: 'scram256', jaasPassword: 'jaas' };
const tokens = { token: 'carol', certificateAndToken: 'carol' };
const everyMechanism = 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER';

/** Brokers use the first one. */
const listeners: Record<string, Listener> = {
  BROKERS: { protocol: 'SASL_PLAINTEXT', mechanisms: 'SCRAM-SHA-512', admits: { ...scram512, brokerPassword: 'broker' } },
  CONTROLLER: { protocol: 'PLAINTEXT', admits: {} },
  OPEN: { protocol: 'PLAINTEXT', admits: anonymous },
  TLS: { protocol: 'SSL', admits: anonymous },
  MAYBE_CERTIFICATE: { protocol: 'SSL', clientAuth: 'requested', admits: { nothing: 'ANONYMOUS', certificate: 'laptop' } },
  CERTIFICATE: { protocol: 'SSL', clientAuth: 'required', admits: { certificate: 'laptop' } },
  PLAIN: { protocol: 'SASL_PLAINTEXT', mechanisms: 'PLAIN', admits: plain },
  SCRAM256: { protocol: 'SASL_PLAINTEXT', mechanisms: 'SCRAM-SHA-256', admits: { scram256Password: 'scram256' } },
  SCRAM512: { protocol: 'SASL_SSL', mechanisms: 'SCRAM-SHA-512', admits: scram512 },
  TOKENS: { protocol: 'SASL_SSL', mechanisms: 'OAUTHBEARER', admits: tokens },
  ALL: { protocol: 'SASL_SSL', mechanisms: everyMechanism, clientAuth: 'requested', admits: { ...plain, ...tokens } },
  TWO_FACTORS: {
    protocol: 'SASL_SSL',
    mechanisms: everyMechanism,
    clientAuth: 'required',
    admits: { certificateAndPassword: 'scram512', certificateAndToken: 'carol' },
  },
};
const names = Object.keys(listeners);
const ports = await freePorts(names.length);
const portOf = (listener: string) => ports[names.indexOf(listener)]!;
/** Each user may describe only the topic with the user's name. So the list of topics or subjects shows who has logged in. */
const users = ['ANONYMOUS', 'laptop', 'jaas', 'empty', 'scram256', 'scram512', 'broker', 'carol'];
const admin = { user: 'admin', password: 'secret' };
const directory = mkdtempSync(join(tmpdir(), 'credentials-'));
let broker: Broker;

beforeAll(async () => {
  writeFileSync(join(directory, 'keys.json'), JSON.stringify({ keys: [await exportJWK(keys.publicKey)] }));
  const ofListeners = Object.entries(listeners).flatMap(([name, { mechanisms, clientAuth }]) => [
    ...(mechanisms === undefined ? [] : [[`listener.name.${name.toLowerCase()}.sasl.enabled.mechanisms`, mechanisms] as const]),
    ...(clientAuth === undefined ? [] : [[`listener.name.${name.toLowerCase()}.ssl.client.auth`, clientAuth] as const]),
  ]);
  const settings = {
    ...acls,
    ...keyStores(ofBroker, authority),
    'super.users': 'User:admin',
    'listener.security.protocol.map': names.map((name) => `${name}:${listeners[name]!.protocol}`).join(),
    'controller.listener.names': 'CONTROLLER',
    'ssl.principal.mapping.rules': 'RULE:^CN=(.*)$/$1/',
    'connection.failed.authentication.delay.ms': '0',
    'sasl.jaas.config': 'PlainLoginModule required user_admin="secret" user_jaas="secret" user_empty="";',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
    'listener.name.brokers.scram-sha-512.sasl.jaas.config': 'ScramLoginModule required username="broker" password="secret";',
    'sasl.oauthbearer.jwks.endpoint.url': `file://${directory}/keys.json`,
    'sasl.oauthbearer.expected.issuer': 'ours',
    'sasl.oauthbearer.expected.audience': 'kafka',
  };
  broker = await Broker.start({
    platform: { ...platform, disk: memoryDisk(), settingsDisk: platform.disk },
    config: {
      nodeId: 1,
      listenerName: names[0]!,
      hosts: [host],
      port: ports[0]!,
      moreListeners: names.slice(1).map((name) => {
        const port = portOf(name);
        return { name, hosts: [host], port, advertised: name === 'CONTROLLER' ? undefined : { host, port } };
      }),
      peers: [],
      directory: '/data',
      properties: new Map([...Object.entries(settings), ...ofListeners]),
    },
    http: (backend) => createHttpListener({ backend, clock: platform.clock, log: platform.log }),
  });
  expect(await broker.whenReady(hangTimeoutMs)).toBe(true);
  const client = new BrokerClient({ ...platform, clientId: 'admin', sasl: plainClient(admin.user, admin.password) });
  for (const [user, mechanism] of [
    ['scram256', 'SCRAM-SHA-256'],
    ['scram512', 'SCRAM-SHA-512'],
  ] as const) {
    const upsertion = await createScramUpsertion({
      user,
      password: 'secret',
      mechanism,
      iterations: 4096,
      salt: platform.random.bytes(16),
    });
    await client.send({ host, port: portOf('PLAIN') }, alterUserScramCredentials, { deletions: [], upsertions: [upsertion] });
  }
  client.close();
  for (const user of users) {
    await request('PLAIN', admin, '/v1/topics', { name: user, partitions: 1 });
    await request('PLAIN', admin, `/subjects/${user}-value/versions`, { schema: '"string"' });
    await request('PLAIN', admin, '/v1/acls', {
      acls: [{ principal: `User:${user}`, resourceType: 'topic', resourceName: user, operation: 'describe' }],
    });
  }
}, hangTimeoutMs);

afterAll(async () => {
  await broker?.stop();
  rmSync(directory, { recursive: true });
});

function tlsOf(listener: string, { certificate }: Credential): ClientTls | undefined {
  return listeners[listener]!.protocol.endsWith('SSL')
    ? { ca: authority.cert, ...(certificate && { cert: certificate.cert, key: certificate.key }) }
    : undefined;
}

/** Sends a GET request, or a POST request with this body. Returns undefined if the broker refuses it. */
function request(listener: string, credential: Credential, path: string, body?: object): Promise<unknown> {
  const { user, password, token } = credential;
  const tls = tlsOf(listener, credential);
  const authorization = token === undefined ? user && `Basic ${btoa(`${user}:${password}`)}` : `Bearer ${token}`;
  const headers = { 'content-type': 'application/json', ...(authorization && { authorization }) };
  return new Promise((resolve, reject) => {
    (tls ? https : http)
      .request({ host, port: portOf(listener), path, method: body ? 'POST' : 'GET', headers, agent: false, ...tls })
      .on('error', () => resolve(undefined))
      .on('response', async (response) => {
        const [status, content] = [response.statusCode!, await text(response)];
        if (status < 300) resolve(JSON.parse(content || 'null'));
        else if (body === undefined && [400, 401, 403].includes(status)) resolve(undefined);
        else reject(new Error(`${path}: ${status} ${content}`));
      })
      .end(body && JSON.stringify(body));
  });
}

/** The ways in which a Kafka client can send a credential. */
function mechanismsOf({ user, password = '', token }: Credential): (SaslClient | undefined)[] {
  if (token !== undefined) return [oauthClient(async () => token)];
  if (user === undefined) return [undefined];
  const scram = (['SCRAM-SHA-256', 'SCRAM-SHA-512'] as const).map((mechanism) =>
    scramClient({ mechanism, user, password, random: platform.random }),
  );
  return [plainClient(user, password), ...scram];
}

async function listTopicsOverKafka(listener: string, credential: Credential): Promise<string | undefined> {
  const tls = tlsOf(listener, credential);
  for (const sasl of mechanismsOf(credential)) {
    const client = new BrokerClient({ ...platform, clientId: 'test', ...(tls && { tls }), ...(sasl && { sasl }) });
    const response = await client.send({ host, port: portOf(listener) }, metadata, { topics: null }).catch(() => undefined);
    client.close();
    if (response !== undefined) return response.topics.map(({ name }) => name).join();
  }
  return undefined;
}

test.each(names)(
  'on the listener %s, Kafka clients, HTTP clients and the registry admit the same credentials as the same users',
  async (name) => {
    const answers = await Promise.all(
      Object.entries(credentials).map(async ([kind, credential]) => ({
        kind,
        kafka: await listTopicsOverKafka(name, credential),
        http: ((await request(name, credential, '/list-topics')) as { topics: string[] } | undefined)?.topics.join(),
        registry: ((await request(name, credential, '/subjects')) as string[] | undefined)?.join().replaceAll('-value', ''),
      })),
    );

    const expected = Object.keys(credentials).map((kind) => {
      const user = listeners[name]!.admits[kind as keyof typeof credentials];
      return { kind, kafka: user, http: user, registry: user };
    });
    expect(answers).toEqual(expected);
  },
);
