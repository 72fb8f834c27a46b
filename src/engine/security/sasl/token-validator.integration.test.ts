import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { SignJWT, UnsecuredJWT } from 'jose';
import { expect, test } from 'vitest';
import { memoryDisk, silentLogger } from '#platform';
import { FakeClock } from '#transport/testing.ts';
import type { TokenSettings } from './sasl-settings.ts';
import { TokenValidator } from './token-validator.ts';

const keys = generateKeyPairSync('rsa', { modulusLength: 2048 });
const otherKeys = generateKeyPairSync('rsa', { modulusLength: 2048 });
const settings: TokenSettings = {
  keysUrl: new URL('file:///keys.json'),
  keysRefreshMs: 3_600_000,
  jaasOptions: new Map(),
  expectedIssuer: 'https://issuer.example',
  expectedAudience: ['kafka'],
  subjectClaim: 'sub',
  clockSkewSeconds: 30,
};
const claims = { sub: 'alice', iss: 'https://issuer.example', aud: 'kafka', iat: 1_000, exp: 2_000 };

/** The time is 1,500 s after 1970. */
async function createValidator(changed: Partial<TokenSettings> = {}, publicKey: KeyObject = keys.publicKey) {
  const clock = new FakeClock();
  await clock.advance(1_500_000);
  const disk = memoryDisk();
  const writeKey = (key: KeyObject) => disk.replace('/keys.json', Buffer.from(JSON.stringify({ keys: [key.export({ format: 'jwk' })] })));
  await writeKey(publicKey);
  const validator = new TokenValidator({ settings: { ...settings, ...changed }, clock, disk, log: silentLogger });
  return { validator, writeKey };
}

function sign(changed: Record<string, unknown> = {}, key: KeyObject = keys.privateKey): Promise<string> {
  return new SignJWT({ ...claims, ...changed }).setProtectedHeader({ alg: 'RS256' }).sign(key);
}

test('a valid token yields its user name and its expiry time', async () => {
  const { validator } = await createValidator();

  expect(await validator.validate(await sign())).toEqual({ subject: 'alice', expiresAt: 2_000_000 });
});

test.each([{ aud: ['mail', 'kafka'] }, { exp: 1_480 }, { nbf: 1_520 }, { iat: 1_520 }])('a token with %j is valid', async (changed) => {
  const { validator } = await createValidator();

  expect(await validator.validate(await sign(changed))).toMatchObject({ subject: 'alice' });
});

test.each([
  { because: 'it has expired', token: () => sign({ exp: 1_400 }) },
  { because: 'it never expires', token: () => sign({ exp: undefined }) },
  { because: 'it has no issue time', token: () => sign({ iat: undefined }) },
  { because: 'another issuer signed it', token: () => sign({ iss: 'https://other.example' }) },
  { because: 'it has no issuer', token: () => sign({ iss: undefined }) },
  { because: 'it has no audience', token: () => sign({ aud: undefined }) },
  { because: 'it is for another service', token: () => sign({ aud: 'mail' }) },
  { because: 'it has no user', token: () => sign({ sub: undefined }) },
  { because: 'its user is blank', token: () => sign({ sub: ' ' }) },
  { because: 'another key signed it', token: () => sign({}, otherKeys.privateKey) },
  { because: 'it has no signature', token: async () => new UnsecuredJWT(claims).encode() },
  {
    because: 'the public key signed it as a password',
    token: () =>
      new SignJWT(claims)
        .setProtectedHeader({ alg: 'HS256' })
        .sign(Buffer.from(keys.publicKey.export({ format: 'pem', type: 'spki' }).toString())),
  },
  { because: 'it is not a token', token: async () => 'a.b.c' },
])('a token is rejected if $because', async ({ token }) => {
  const { validator } = await createValidator();

  expect(await validator.validate(await token())).toBeUndefined();
});

test('a token may have any audience or none if no audience is expected, as in Kafka', async () => {
  const { validator } = await createValidator({ expectedAudience: [] });

  expect(await validator.validate(await sign({ aud: 'mail' }))).toMatchObject({ subject: 'alice' });
  expect(await validator.validate(await sign({ aud: undefined }))).toMatchObject({ subject: 'alice' });
});

test('if the settings name no issuer and no audience, a token is valid only if it has neither claim', async () => {
  const { validator } = await createValidator({ expectedIssuer: undefined, expectedAudience: [], refusesClaims: true });
  const isValid = async (changed: Record<string, unknown>) => (await validator.validate(await sign(changed))) !== undefined;

  const results = [await isValid({ iss: undefined }), await isValid({ aud: undefined }), await isValid({ iss: undefined, aud: undefined })];

  expect(results).toEqual([false, false, true]);
});

test('a changed key file is read again', async () => {
  const { validator, writeKey } = await createValidator({}, otherKeys.publicKey);
  expect(await validator.validate(await sign())).toBeUndefined();
  await new Promise((resolve) => setTimeout(resolve, 5));

  await writeKey(keys.publicKey);

  expect(await validator.validate(await sign())).toMatchObject({ subject: 'alice' });
});

test('unsigned tokens are accepted only if no URL for signing keys is set', async () => {
  const { validator } = await createValidator({ keysUrl: undefined });

  expect(await validator.validate(new UnsecuredJWT(claims).encode())).toMatchObject({ subject: 'alice' });
});

test.each([
  { scp: ['read', 'write', 'other'], isValid: true },
  { scp: 'write read', isValid: true },
  { scp: 'read', isValid: false },
  { scp: undefined, isValid: false },
])('a token with the scopes $scp is valid only if it has all required ones', async ({ scp, isValid }) => {
  const { validator } = await createValidator({ required: { scopes: ['read', 'write'], claim: 'scp' } });

  expect((await validator.validate(await sign({ scp }))) !== undefined).toBe(isValid);
});
