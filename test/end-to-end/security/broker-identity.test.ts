import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Address, ClientTls } from '#platform';
import { brokerMechanism as mechanism, type RequestInput } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { saslAuthenticate } from '#protocol/apis/sasl-authenticate.ts';
import { saslHandshake } from '#protocol/apis/sasl-handshake.ts';
import { BrokerCredentials, plainClient } from '#security';
import { hangTimeoutMs } from '../../support/until.ts';
import { type Certificate, createCertificate, keepCertificatesUntilEndOfFile, keyStores } from './broker-certificates.ts';
import {
  acls,
  createClient,
  host,
  listenAsBroker,
  login,
  platform,
  type Settings,
  startBrokers,
  unknownBrokerId,
} from './broker-fixtures.ts';

keepCertificatesUntilEndOfFile();

const authority = createCertificate('/CN=root');
const certificates = keyStores(createCertificate('/CN=kafka', { issuer: authority }), authority);

describe('the certificate CN=admin', () => {
  const admin = createCertificate('/CN=admin', { issuer: authority });
  const forClients = createCertificate('/CN=admin', { issuer: authority, usage: 'clientAuth' });
  const rule = 'RULE:^CN=(.*)$/$1/';
  const required = { 'ssl.client.auth': 'required' };
  const byName = { ...acls, 'super.users': 'User:CN=admin' };
  const byRule = { ...acls, 'super.users': 'User:admin', 'ssl.principal.mapping.rules': rule };
  const otherAuthority = createCertificate('/CN=other root');

  /** Claims to be a broker with a certificate, and without a login or a call-back. */
  async function assertIdentityWith({ cert, key }: Certificate, protocol: string, settings: Settings): Promise<string> {
    const [broker] = await startBrokers(1, { BROKERS: protocol }, () => ({ ...certificates, ...settings }));
    await broker!.broker.whenReady(hangTimeoutMs);
    const credentials = new BrokerCredentials({ brokerId: unknownBrokerId, random: platform.random });
    credentials.advertise({ host, port: 1 });
    return fetchAs(credentials, broker!.BROKERS, { ca: authority.cert, cert, key });
  }

  test.each<[string, string, Settings]>([
    ['SSL', 'there is no authorizer', required],
    ['SSL', 'it is a super user', { ...required, ...byName }],
    ['SSL', 'it is a super user, and certificates are optional', { 'ssl.client.auth': 'requested', ...byName }],
    [
      'SSL',
      'the rules of this listener make it a super user',
      { ...required, ...acls, 'super.users': 'User:admin', 'listener.name.brokers.ssl.principal.mapping.rules': rule },
    ],
    ['SASL_SSL', 'it is a super user, and brokers have no login', byName],
  ])('the certificate identifies a broker on an %s listener if %s', async (protocol, _when, settings) => {
    expect(await assertIdentityWith(admin, protocol, settings)).toBe('NONE');
  });

  test.each<[string, string, Settings, string, Certificate?]>([
    ['SSL', 'it is no super user', { ...required, ...acls }, 'add User:CN=admin to super.users'],
    [
      'SSL',
      'only allow.everyone.if.no.acl.found gives it access',
      { ...required, ...acls, 'allow.everyone.if.no.acl.found': 'true' },
      'add User:CN=admin to super.users',
    ],
    ['SSL', 'it is only for clients', { ...required, ...byName }, 'lacks the extended key usage serverAuth', forClients],
    [
      'SSL',
      'only the rules of other listeners make it a super user',
      { ...required, ...byRule, 'listener.name.brokers.ssl.principal.mapping.rules': 'DEFAULT' },
      'add User:CN=admin to super.users',
    ],
    [
      'SSL',
      'only other listeners trust its issuer',
      {
        ...byName,
        'ssl.client.auth': 'requested',
        'ssl.truststore.certificates': otherAuthority.cert,
        'listener.name.brokers.ssl.truststore.certificates': authority.cert,
      },
      'was not sent',
      createCertificate('/CN=admin', { issuer: otherAuthority }),
    ],
    ['SSL', 'the listener ignores certificates', byName, 'only from known addresses'],
    ['SASL_SSL', 'brokers have a login', { ...byName, ...required, ...login('BROKERS', 'PLAIN') }, 'requires a login'],
    ['SASL_SSL', 'a rule gives it the name of a super user with a password', byRule, 'does not belong to a broker'],
    ['SASL_SSL', 'there is no authorizer', {}, 'does not belong to a broker'],
  ])(
    'the certificate does not identify a broker on an %s listener if %s',
    async (protocol, _when, settings, error, certificate = admin) => {
      await expect(assertIdentityWith(certificate, protocol, settings)).rejects.toThrow(error);
    },
  );
});

test("a PLAINTEXT listener accepts a call-back as proof of a broker's identity only if brokers use this listener", async () => {
  const unknownBroker = await listenAsBroker();
  const [broker] = await startBrokers(1, {});

  expect(await fetchAs(unknownBroker.credentials(), broker!.BROKERS)).toBe('NONE');
  expect(await fetchAs(unknownBroker.credentials(), broker!.CONTROLLER)).toBe('NONE');
  await expect(fetchAs(unknownBroker.credentials(), broker!.CLIENTS)).rejects.toThrow('this port does not accept brokers');
});

test('an asserted identity that a call-back has proven on a PLAINTEXT listener is rejected on a listener with logins', async () => {
  const credentials = (await listenAsBroker()).credentials();
  const [broker] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' });
  await fetchAs(credentials, broker!.CONTROLLER);
  const identity = (await credentials.start(broker!.CONTROLLER).next(undefined))!;

  expect(await assertIdentityOn(broker!.BROKERS, identity)).toContain('requires a login');
});

test("an impostor that receives a broker's asserted identity cannot use it to authenticate to the same broker", async () => {
  const impostor = await listenAsBroker();
  const [broker] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => login('BROKERS', 'PLAIN'), { peers: [impostor.address] });
  await expect.poll(() => impostor.received.length).toBeGreaterThan(0);
  const identity = { ...JSON.parse(impostor.received[0]!), logins: {} };

  expect(await assertIdentityOn(broker!.BROKERS, Buffer.from(JSON.stringify(identity)))).toContain('requires a login');
});

test('a SASL_PLAINTEXT listener still requires a login with security.allow.plaintext=true', async () => {
  const unknownBroker = await listenAsBroker();
  const [broker] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => ({ 'security.allow.plaintext': 'true' }));

  await expect(fetchAs(unknownBroker.credentials(), broker!.BROKERS)).rejects.toThrow('requires a login');
});

describe('on an inter-broker listener with logins and ACLs', () => {
  const settings = { ...acls, ...login('BROKERS', 'PLAIN', 'broker', 'user_alice="secret"'), 'connections.max.reauth.ms': '60000' };
  const start = async () => (await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => settings))[0]!.BROKERS;

  test('an asserted identity is accepted only together with the user name and password of a broker', async () => {
    const [address, unknownBroker] = [await start(), await listenAsBroker()];

    expect(await fetchAs(unknownBroker.credentials('broker', 'secret'), address)).toBe('NONE');
    await expect(fetchAs(unknownBroker.credentials('broker', 'wrong'), address)).rejects.toThrow('Invalid username or password');
    await expect(fetchAs(unknownBroker.credentials('alice', 'secret'), address)).rejects.toThrow('the user alice is not a broker');
  });

  test('an asserted identity gives no access if the connection has not also logged in', async () => {
    const [address, client] = [await start(), createClient()];
    const identity = (await (await listenAsBroker()).credentials('broker', 'secret').start(address).next(undefined))!;

    expect(await assertIdentityOn(address, identity, client)).toBe('NONE');
    await expect(client.send(address, fetch, followerFetch)).rejects.toThrow('closed the connection');
  });

  test("a user's connection cannot become a broker connection by re-authenticating", async () => {
    const client = createClient({ sasl: plainClient('alice', 'secret') });

    expect((await client.send(await start(), saslHandshake, { mechanism })).errorCode).toBe('UNSUPPORTED_SASL_MECHANISM');
  });

  test('an asserted identity also needs a login if the client uses version 0 of SaslHandshake', async () => {
    const [address, client] = [await start(), createClient()];
    const authBytes = (await (await listenAsBroker()).credentials().start(address).next(undefined))!;
    await client.send(address, saslHandshake, { mechanism }, { maxVersion: 0 });

    expect((await client.send(address, saslAuthenticate, { authBytes })).errorMessage).toContain('requires a login');
  });
});

test('a broker sends the credentials for a TLS listener only over TLS connections', () => {
  const logins = new Map([['BROKERS', { sasl: plainClient('broker', 'secret'), needsTls: true }]]);
  const credentials = new BrokerCredentials({ brokerId: 1, random: platform.random, logins });
  credentials.advertise({ host, port: 1 });
  const loginRequest = Buffer.from('{"listener":"BROKERS"}');

  expect(String(credentials.start({ host, port: 2 }, { usesTls: true }).next(loginRequest))).toContain('secret');
  expect(() => credentials.start({ host, port: 2 }).next(loginRequest)).toThrow('only over TLS');
});

test('a broker logs in again when its session expires, and a session that is not renewed ends', async () => {
  const settings = { ...login('BROKERS', 'PLAIN'), 'connections.max.reauth.ms': '500' };
  const address = (await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => settings))[0]!.BROKERS;
  const credentials = (await listenAsBroker()).credentials('broker', 'secret');
  const [renewing, expiring] = [createClient({ sasl: credentials }), createClient()];
  await assertIdentityOn(address, (await credentials.start(address).next(undefined))!, expiring);
  await expiring.send(address, saslAuthenticate, { authBytes: Buffer.from('\0broker\0secret') });
  await renewing.send(address, fetch, followerFetch);

  await sleep(550);

  expect((await renewing.send(address, fetch, followerFetch)).errorCode).toBe('NONE');
  await expect(expiring.send(address, fetch, followerFetch)).rejects.toThrow('closed the connection');
});

test('a broker whose listeners all require a login sends no request to a port that does not ask for a login', async () => {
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

  expect(await Promise.all(brokers.map(({ broker }) => broker.whenReady(hangTimeoutMs)))).toEqual([true, true]);
});

test('a single broker becomes ready on a SASL_PLAINTEXT listener without a login of its own', async () => {
  const [single] = await startBrokers(1, { BROKERS: 'SASL_PLAINTEXT' }, () => acls);

  expect(await single!.broker.whenReady(hangTimeoutMs)).toBe(true);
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

/** Writes an unsigned access token to a file, and returns its path. */
function writeToken(subject: string): string {
  const directory = mkdtempSync(join(tmpdir(), 'token-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const now = Math.floor(Date.now() / 1000);
  const parts = [{ alg: 'none' }, { sub: subject, iat: now, exp: now + 3600 }];
  writeFileSync(join(directory, 'token'), `${parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')}.`);
  return join(directory, 'token');
}

const followerFetch: RequestInput<typeof fetch> = {
  replicaState: { replicaId: unknownBrokerId },
  maxWaitMs: 0,
  minBytes: 0,
  topics: [],
  forgottenTopicsData: [],
};

/** Sends a request that only broker 99 may send, and returns its error code. */
async function fetchAs(sasl: BrokerCredentials, to: Address, tls?: ClientTls): Promise<string> {
  return (await createClient({ sasl, ...(tls && { tls }) }).send(to, fetch, followerFetch)).errorCode;
}

/** Sends an asserted identity, and returns the error message or NONE. */
async function assertIdentityOn(to: Address, authBytes: Buffer, client = createClient()): Promise<string> {
  await client.send(to, saslHandshake, { mechanism });
  const { errorCode, errorMessage } = await client.send(to, saslAuthenticate, { authBytes });
  return errorMessage ?? errorCode;
}
