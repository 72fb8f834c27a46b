import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, test } from 'vitest';
import { Broker } from '#broker';
import { type Address, type ClientTls, memoryDisk, nodePlatform } from '#platform';
import { type Api, decodeRequest, decodeRequestHeader, encodeResponse, type RequestInput } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerCredentials, brokerDistinguishedName, plainClient, TestAuthority } from '#security';
import { BrokerClient, KafkaServer } from '#transport';
import { freePorts } from '../../support/ports.ts';

type Settings = Readonly<Record<string, string>>;

const platform = nodePlatform();
const host = '127.0.0.1';
const mechanism = 'KAFKA-LITE-BROKER';
const strangerId = 99;
const acls = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
const authority = await TestAuthority.create(Date.now());
const brokerCertificate = await authority.issueForBrokers([host]);
const certificates = {
  'ssl.keystore.type': 'PEM',
  'ssl.keystore.certificate.chain': brokerCertificate.certificate,
  'ssl.keystore.key': brokerCertificate.key,
  'ssl.truststore.type': 'PEM',
  'ssl.truststore.certificates': authority.certificate,
};
const cleanups: (() => unknown)[] = [];

afterEach(() => Promise.all(cleanups.splice(0).map((cleanup) => cleanup())));

describe.each([
  { access: 'no authorizer', settings: {}, superUsers: '' },
  { access: 'ACLs', settings: acls, superUsers: '' },
  { access: 'ANONYMOUS as a super user', settings: acls, superUsers: ';User:ANONYMOUS' },
])('with $access, a stranger who confirms its claim to be a broker at its own port', ({ settings, superUsers }) => {
  test.each([
    { listener: 'CLIENTS', protocol: 'SASL_PLAINTEXT' },
    { listener: 'CLIENTS', protocol: 'SASL_SSL' },
    { listener: 'CLIENTS', protocol: 'SSL' },
    { listener: 'BROKERS', protocol: 'SASL_PLAINTEXT' },
    { listener: 'BROKERS', protocol: 'SASL_SSL' },
    { listener: 'BROKERS', protocol: 'SSL' },
    { listener: 'CONTROLLER', protocol: 'SASL_PLAINTEXT' },
  ] as const)('is rejected on the $protocol listener $listener', async ({ listener, protocol }) => {
    const stranger = await listenAsBroker();
    const all = { ...settings, ...certificates, 'super.users': `User:${brokerDistinguishedName}${superUsers}` };
    const [broker] = await startBrokers(1, { [listener]: protocol }, () => ({ ...all, 'ssl.client.auth': 'required' }));
    const { certificate: cert, key } = await authority.issueForUser('alice');
    const tls = protocol.endsWith('SSL') ? { ca: authority.certificate, verifiesHost: false, cert, key } : undefined;

    await expect(fetchAs(stranger.credentials(), broker![listener], tls)).rejects.toThrow(
      listener === 'CLIENTS' ? 'this port does not accept brokers' : /requires a login|does not belong to a broker/,
    );
    expect(stranger.received).toEqual([]);
  });
});

test('a PLAINTEXT listener accepts a call-back as proof only if brokers use this listener', async () => {
  const stranger = await listenAsBroker();
  const [broker] = await startBrokers(1, {});

  expect(await fetchAs(stranger.credentials(), broker!.BROKERS)).toBe('NONE');
  expect(await fetchAs(stranger.credentials(), broker!.CONTROLLER)).toBe('NONE');
  await expect(fetchAs(stranger.credentials(), broker!.CLIENTS)).rejects.toThrow('this port does not accept brokers');
});

test('a claim that a call-back has proven on a PLAINTEXT listener is rejected on a listener with logins', async () => {
  const credentials = (await listenAsBroker()).credentials();
  const [broker] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' });
  await fetchAs(credentials, broker!.CONTROLLER);
  const claim = (await credentials.start(broker!.CONTROLLER).next(undefined))!;

  expect(await claimOn(broker!.BROKERS, claim)).toContain('requires a login');
});

test('a program at the address of a peer cannot send the claim of a broker back to this broker', async () => {
  const impostor = await listenAsBroker();
  const [broker] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => login('BROKERS', 'PLAIN'), { peers: [impostor.address] });
  await expect.poll(() => impostor.received.length, { timeout: 10_000 }).toBeGreaterThan(0);
  const claim = { ...JSON.parse(impostor.received[0]!), logins: {} };

  expect(await claimOn(broker!.BROKERS, Buffer.from(JSON.stringify(claim)))).toContain('requires a login');
});

test('security.allow.plaintext does not remove the login from a listener without TLS', async () => {
  const stranger = await listenAsBroker();
  const [broker] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => ({ 'security.allow.plaintext': 'true' }));

  await expect(fetchAs(stranger.credentials(), broker!.BROKERS)).rejects.toThrow('requires a login');
});

describe('on an inter-broker listener with logins and ACLs', () => {
  const settings = { ...acls, ...login('BROKERS', 'PLAIN', 'broker', 'user_alice="secret"'), 'connections.max.reauth.ms': '60000' };
  const start = async () => (await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => settings))[0]!.BROKERS;

  test('a claim needs the password of a broker', async () => {
    const [address, stranger] = [await start(), await listenAsBroker()];

    expect(await fetchAs(stranger.credentials('broker', 'secret'), address)).toBe('NONE');
    await expect(fetchAs(stranger.credentials('broker', 'wrong'), address)).rejects.toThrow('Invalid username or password');
    await expect(fetchAs(stranger.credentials('alice', 'secret'), address)).rejects.toThrow('the user alice is not a broker');
  });

  test('a claim without its login gives no access', async () => {
    const [address, client] = [await start(), createClient()];
    const claim = (await (await listenAsBroker()).credentials('broker', 'secret').start(address).next(undefined))!;

    expect(await claimOn(address, claim, client)).toBe('NONE');
    await expect(client.send(address, fetch, followerFetch)).rejects.toThrow('closed the connection');
  });

  test('a user cannot become a broker when it logs in again', async () => {
    const client = createClient({ sasl: plainClient('alice', 'secret') });

    expect((await client.send(await start(), saslHandshake, { mechanism })).errorCode).toBe('UNSUPPORTED_SASL_MECHANISM');
  });

  test('a claim after version 0 of SaslHandshake needs a login too', async () => {
    const [address, client] = [await start(), createClient()];
    const authBytes = (await (await listenAsBroker()).credentials().start(address).next(undefined))!;
    await client.send(address, saslHandshake, { mechanism }, { maxVersion: 0 });

    expect((await client.send(address, saslAuthenticate, { authBytes })).errorMessage).toContain('requires a login');
  });
});

test('a broker whose listeners all require a login sends no request to a port that asks for none', async () => {
  const impostor = await listenAsBroker();
  const credentials = new BrokerCredentials({ brokerId: 1, random: platform.random, expectsLogin: true });
  credentials.advertise({ host, port: 1 });

  await expect(fetchAs(credentials, impostor.address)).rejects.toThrow('this port requires no login');
});

test.each<{ name: string; protocols: Settings; settings: (id: number) => Settings }>([
  {
    name: 'a PLAINTEXT listener of their own',
    protocols: { CLIENTS: 'SASL_PLAINTEXT' },
    settings: () => ({}),
  },
  { name: 'one PLAIN user', protocols: { BROKERS: 'SASL_PLAINTEXT' }, settings: () => login('BROKERS', 'PLAIN') },
  {
    name: 'a PLAIN super user for each broker',
    protocols: { BROKERS: 'SASL_PLAINTEXT' },
    settings: (id) => ({ ...login('BROKERS', 'PLAIN', `b${id}`, 'user_b1="secret" user_b2="secret"'), 'super.users': 'User:b1;User:b2' }),
  },
  {
    name: 'SCRAM, and PLAIN on the controller listener',
    protocols: { BROKERS: 'SASL_PLAINTEXT', CONTROLLER: 'SASL_PLAINTEXT' },
    settings: () => ({ ...login('BROKERS', 'SCRAM-SHA-512'), ...login('CONTROLLER', 'PLAIN', 'controller') }),
  },
  {
    name: 'SCRAM over TLS, without a certificate in super.users',
    protocols: { BROKERS: 'SASL_SSL', CONTROLLER: 'SASL_SSL' },
    settings: () => ({ ...certificates, ...login('BROKERS', 'SCRAM-SHA-256'), ...login('CONTROLLER', 'SCRAM-SHA-256') }),
  },
  {
    name: 'an access token',
    protocols: { BROKERS: 'SASL_PLAINTEXT' },
    settings: () => ({
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
      'sasl.server.callback.handler.class': 'OAuthBearerUnsecuredValidatorCallbackHandler',
      'sasl.oauthbearer.token.endpoint.url': `file://${writeToken('broker')}`,
      'super.users': 'User:broker',
    }),
  },
])('two brokers with ACLs form a cluster with $name', async ({ protocols, settings }) => {
  const brokers = await startBrokers(2, protocols, (id) => {
    const own = settings(id);
    // As in Apache Kafka, brokers are anonymous on a PLAINTEXT listener, so ANONYMOUS must be a super user.
    return { ...acls, ...own, 'super.users': `User:ANONYMOUS;${own['super.users'] ?? ''}` };
  });

  expect(await Promise.all(brokers.map(({ broker }) => broker.whenReady(20_000)))).toEqual([true, true]);
});

test('a single broker becomes ready on a SASL_PLAINTEXT listener without a login of its own', async () => {
  const [single] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => acls);

  expect(await single!.broker.whenReady(20_000)).toBe(true);
});

test.each<{ listener: string; settings: Settings; fix: string }>([
  { listener: 'BROKERS', settings: {}, fix: 'set sasl.mechanism.inter.broker.protocol to one of SCRAM-SHA-256, SCRAM-SHA-512, PLAIN' },
  { listener: 'CONTROLLER', settings: {}, fix: 'set sasl.mechanism.controller.protocol to one of' },
  {
    listener: 'BROKERS',
    settings: { 'sasl.mechanism.inter.broker.protocol': 'PLAIN' },
    fix: 'listener.name.brokers.plain.sasl.jaas.config: has no username',
  },
])('a broker with peers and no login for $listener does not start: $fix', async ({ listener, settings, fix }) => {
  const starting = startBrokers(1, { [listener]: 'SASL_PLAINTEXT' }, () => settings, { peers: [{ host, port: 1 }] });

  await expect(starting).rejects.toThrow(fix);
});

/** Kafka's settings for the login of a broker, with the password "secret". */
function login(listener: 'BROKERS' | 'CONTROLLER', saslMechanism: string, user = 'broker', moreOptions = ''): Settings {
  return {
    [listener === 'BROKERS' ? 'sasl.mechanism.inter.broker.protocol' : 'sasl.mechanism.controller.protocol']: saslMechanism,
    [`listener.name.${listener}.${saslMechanism}.sasl.jaas.config`.toLowerCase()]: `LoginModule required username="${user}" password="secret" ${moreOptions};`,
  };
}

/** Writes an unsigned access token to a file, and returns its path. */
function writeToken(subject: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'token-'));
  cleanups.push(() => rmSync(directory, { recursive: true }));
  const now = Math.floor(Date.now() / 1000);
  const parts = [{ alg: 'none' }, { sub: subject, iat: now, exp: now + 3600 }];
  writeFileSync(join(directory, 'token'), `${parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`);
  return join(directory, 'token');
}

/**
 * Starts brokers with the listeners BROKERS, CONTROLLER and CLIENTS. As with Kafka's settings, they find each other at the controller
 * listener.
 * @param protocols by listener name. Default: PLAINTEXT
 */
async function startBrokers(
  count: number,
  protocols: Settings,
  settings = (_id: number): Settings => ({}),
  { peers = [] as Address[] } = {},
) {
  const addresses = (await freePorts(3 * count)).map((port) => ({ host, port }));
  const all = Array.from({ length: count }, (_, index) => ({
    BROKERS: addresses[3 * index]!,
    CONTROLLER: addresses[3 * index + 1]!,
    CLIENTS: addresses[3 * index + 2]!,
  }));
  const protocolMap = Object.keys(all[0]!).map((name) => `${name}:${protocols[name] ?? 'PLAINTEXT'}`);
  return Promise.all(
    all.map(async (own, index) => {
      const broker = await Broker.start({
        platform: { ...nodePlatform(), disk: memoryDisk(), settingsDisk: platform.disk },
        config: {
          nodeId: index + 1,
          listenerName: 'BROKERS',
          hosts: [host],
          advertisedHost: host,
          port: own.BROKERS.port,
          moreListeners: [
            { name: 'CONTROLLER', hosts: [host], port: own.CONTROLLER.port, advertised: undefined },
            { name: 'CLIENTS', hosts: [host], port: own.CLIENTS.port, advertised: own.CLIENTS },
          ],
          peers: [...peers, ...all.filter((other) => other !== own).map(({ CONTROLLER }) => CONTROLLER)],
          directory: '/data',
          properties: new Map([
            ['listener.security.protocol.map', protocolMap.join()],
            ['controller.listener.names', 'CONTROLLER'],
            ...Object.entries(settings(index + 1)),
          ]),
        },
      });
      cleanups.push(() => broker.stop());
      return { ...own, broker };
    }),
  );
}

/** Listens on a port, confirms every call-back as broker 99, and accepts every claim. */
async function listenAsBroker() {
  const received: string[] = [];
  const onRequest = (frame: Buffer) => {
    const { apiKey, apiVersion, correlationId, bodyOffset } = decodeRequestHeader(frame);
    const respond = (api: Api, response: object) =>
      encodeResponse(api, apiVersion, correlationId, { errorCode: 'NONE', ...response } as never);
    const apiKeys = [saslHandshake, saslAuthenticate].map(({ key }) => ({ apiKey: key, minVersion: 1, maxVersion: 1 }));
    if (apiKey === apiVersions.key) return respond(apiVersions, { apiKeys });
    if (apiKey === saslHandshake.key) return respond(saslHandshake, { mechanisms: [mechanism] });
    received.push(decodeRequest(saslAuthenticate, apiVersion, frame, bodyOffset).authBytes.toString());
    const { secretHashes: confirmed } = JSON.parse(received.at(-1)!);
    return respond(saslAuthenticate, { authBytes: Buffer.from(confirmed ? JSON.stringify({ brokerId: strangerId, confirmed }) : '') });
  };
  const server = await KafkaServer.listen({ ...platform, hosts: [host], port: 0, onRequest });
  cleanups.push(() => server.close({ graceMs: 0 }));
  const address = { host, port: server.port };
  return {
    address,
    /** The SASL messages that have arrived. */
    received,
    /** Claims to be broker 99 at this port, optionally with a PLAIN login for the listener BROKERS. */
    credentials(user?: string, password = '') {
      const logins = new Map(user === undefined ? [] : [['BROKERS', { sasl: plainClient(user, password) }]]);
      const credentials = new BrokerCredentials({ brokerId: strangerId, random: platform.random, logins });
      credentials.advertise(address);
      return credentials;
    },
  };
}

function createClient(security: Pick<ConstructorParameters<typeof BrokerClient>[0], 'sasl' | 'tls'> = {}): BrokerClient {
  const client = new BrokerClient({ ...platform, clientId: 'stranger', ...security });
  cleanups.push(() => client.close());
  return client;
}

const followerFetch: RequestInput<typeof fetch> = {
  replicaState: { replicaId: strangerId },
  maxWaitMs: 0,
  minBytes: 0,
  topics: [],
  forgottenTopicsData: [],
};

/** Sends a request that only broker 99 may send, and returns its error code. */
async function fetchAs(sasl: BrokerCredentials, to: Address, tls?: ClientTls): Promise<string> {
  return (await createClient({ sasl, ...(tls && { tls }) }).send(to, fetch, followerFetch)).errorCode;
}

/** Sends a claim, and returns the error message or NONE. */
async function claimOn(to: Address, authBytes: Buffer, client = createClient()): Promise<string> {
  await client.send(to, saslHandshake, { mechanism });
  const { errorCode, errorMessage } = await client.send(to, saslAuthenticate, { authBytes });
  return errorMessage ?? errorCode;
}
