import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { SignJWT } from 'jose';
import { afterEach, expect, test } from 'vitest';
import { EffectiveConfigs } from '#metadata';
import { memoryDisk, silentLogger } from '#platform';
import { TestAuthority } from '#platform/testing.ts';
import { FakeClock } from '#transport/testing.ts';
import { readSaslSettings } from './sasl-settings.ts';
import { TokenValidator } from './token-validator.ts';

const refreshMs = 60_000;
const cleanups: (() => void)[] = [];

afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

function createKey(kid: string | undefined, alg: 'ES256' | 'EdDSA' = 'ES256') {
  const { publicKey, privateKey } = alg === 'ES256' ? generateKeyPairSync('ec', { namedCurve: 'P-256' }) : generateKeyPairSync('ed25519');
  const sign = (header: { kid?: string } = kid === undefined ? {} : { kid }) =>
    new SignJWT({ sub: 'alice', iss: 'provider', aud: 'kafka', iat: 0, exp: 1e9 }).setProtectedHeader({ alg, ...header }).sign(privateKey);
  return { jwk: { ...publicKey.export({ format: 'jwk' }), kid }, sign };
}

const [current, next] = [createKey('current'), createKey('next')];
/** A response of the identity provider; undefined if it never responds. */
type Answer = { status: number; body: string } | undefined;
const keySet = (...keys: unknown[]): Answer => ({ status: 200, body: JSON.stringify({ keys }) });

/** Starts an identity provider, and a validator of its tokens. */
async function start(answer: Answer, tls?: { cert: string; key: string; jaasOptions: string }) {
  const provider = { answer: answer as Answer | Promise<Answer>, requests: 0 };
  const server =
    tls === undefined ? process.getBuiltinModule('node:http').createServer() : process.getBuiltinModule('node:https').createServer(tls);
  server.on('request', async (_request, response) => {
    provider.requests++;
    const ready = await provider.answer;
    if (ready !== undefined) response.writeHead(ready.status).end(ready.body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  cleanups.push(() => server.close().closeAllConnections());
  const settings: Record<string, string> = {
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.oauthbearer.jwks.endpoint.url': `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${(server.address() as { port: number }).port}/`,
    'sasl.oauthbearer.jwks.endpoint.refresh.ms': String(refreshMs),
    'sasl.oauthbearer.expected.issuer': 'provider',
    'sasl.oauthbearer.expected.audience': 'kafka',
    'oauthbearer.sasl.jaas.config': `OAuthBearerLoginModule required ${tls?.jaasOptions ?? ''};`,
  };
  const clock = new FakeClock();
  const { tokens } = readSaslSettings(
    'CLIENTS',
    new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(settings)) }).ofListener('CLIENTS'),
    () => {},
  );
  const validator = new TokenValidator({ settings: tokens!, clock, disk: memoryDisk(), log: silentLogger });
  const accepts = async (token: Promise<string>) => (await validator.validate(await token)) !== undefined;
  return { provider, clock, accepts };
}

test.each([
  { status: 503, body: '{"keys":[]}' },
  { status: 200, body: '<html>' },
  { status: 200, body: '{}' },
])('the broker keeps its signing keys if a refresh returns $status $body, and logins do not repeat the request', async (answer) => {
  const { provider, clock, accepts } = await start(keySet(current.jwk));
  await accepts(current.sign());
  provider.answer = answer;
  await clock.advance(100 * refreshMs);

  for (let login = 0; login < 5; login++) expect([await accepts(current.sign()), await accepts(next.sign())]).toEqual([true, false]);

  expect(provider.requests).toBe(2);
});

test('logins wait at most 0.5 s for an identity provider that does not respond', async () => {
  const { provider, clock, accepts } = await start(keySet(current.jwk));
  await accepts(current.sign());
  provider.answer = undefined;
  await clock.advance(refreshMs);

  const first = accepts(current.sign());
  await expect.poll(() => provider.requests).toBe(2);
  await clock.advance(500);

  expect([await first, await accepts(current.sign()), provider.requests]).toEqual([true, true, 2]);
});

test('after a long time without logins, a withdrawn key is rejected even if the identity provider is slow', async () => {
  const { provider, clock, accepts } = await start(keySet(current.jwk));
  await accepts(current.sign());
  const slow = Promise.withResolvers<Answer>();
  provider.answer = slow.promise;
  await clock.advance(2 * refreshMs);

  const isAccepted = accepts(current.sign());
  await expect.poll(() => provider.requests).toBe(2);
  await clock.advance(1_000);
  slow.resolve(keySet(next.jwk));

  expect(await isAccepted).toBe(false);
});

test.each([[[next.jwk]], [[]]])(
  'after an outage of the identity provider, a withdrawn key stops working at the first refresh',
  async (remaining) => {
    const { provider, clock, accepts } = await start(keySet(current.jwk));
    await accepts(current.sign());
    provider.answer = { status: 503, body: '' };
    await clock.advance(refreshMs);
    expect(await accepts(current.sign())).toBe(true);

    provider.answer = keySet(...remaining);
    await clock.advance(5_000);

    expect(await accepts(current.sign())).toBe(false);
  },
);

test('a new signing key works at once, but tokens with unknown keys cause at most one key request in 5 s', async () => {
  const { provider, accepts } = await start(keySet(current.jwk));
  await accepts(current.sign());
  provider.answer = keySet(current.jwk, next.jwk);

  expect(await accepts(next.sign())).toBe(true);
  for (let login = 0; login < 5; login++) expect(await accepts(createKey(`unknown-${login}`).sign())).toBe(false);

  expect(provider.requests).toBe(2);
});

test('logins get a retriable error until the identity provider has responded once', async () => {
  const { provider, clock, accepts } = await start({ status: 503, body: '' });
  await expect(accepts(current.sign())).rejects.toMatchObject({ errorName: 'BROKER_NOT_AVAILABLE' });

  provider.answer = keySet(current.jwk);
  await clock.advance(1_000);

  expect(await accepts(current.sign())).toBe(true);
});

test('a token without a key id is checked against all signing keys, and other entries in the key set are ignored', async () => {
  const [edwards, encrypting] = [createKey(undefined, 'EdDSA'), createKey('encrypting')];
  const { accepts } = await start(keySet({ kty: 'new' }, null, { ...encrypting.jwk, use: 'enc' }, edwards.jwk, current.jwk, next.jwk));

  for (const key of [edwards, current, next]) expect(await accepts(key.sign({}))).toBe(true);
  for (const key of [encrypting, createKey(undefined)]) expect(await accepts(key.sign({}))).toBe(false);
});

test('the truststore for the identity provider is in the JAAS settings, as in Kafka', async () => {
  const [authority, other] = [await TestAuthority.create(), await TestAuthority.create('CN=Other CA')];
  const certificate = await authority.issue('CN=provider');
  const trusting = ({ cert }: TestAuthority) =>
    start(keySet(current.jwk), { ...certificate, jaasOptions: `ssl.truststore.certificates="${cert}"` });

  expect(await (await trusting(authority)).accepts(current.sign())).toBe(true);
  await expect((await trusting(other)).accepts(current.sign())).rejects.toThrow('cannot read the keys');
});
