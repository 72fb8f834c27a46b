import { expect, test } from 'vitest';
import { EffectiveConfigs } from '#metadata';
import { readSaslSettings } from './sasl-settings.ts';

const read = (settings: Readonly<Record<string, string | undefined>>, warnings: string[] = []) =>
  readSaslSettings(
    'CLIENTS',
    new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(settings) as [string, string][]) }).ofListener('CLIENTS'),
    (message) => warnings.push(message),
  );
const keysUrl = 'https://issuer.example/keys';
const signed = { 'sasl.enabled.mechanisms': 'OAUTHBEARER', 'sasl.oauthbearer.jwks.endpoint.url': keysUrl };
const issuer = { 'sasl.oauthbearer.expected.issuer': 'ours' };
const audience = { 'sasl.oauthbearer.expected.audience': 'kafka' };
const anyIssuer = { 'listener.name.clients.oauthbearer.sasl.oauthbearer.allow.unverified.issuer': 'true' };
const anyAudience = { 'sasl.oauthbearer.allow.unverified.audience': 'true' };

test('settings for one mechanism override those for all mechanisms', () => {
  const { maxReauthMs } = read({
    'sasl.enabled.mechanisms': 'PLAIN, SCRAM-SHA-256',
    'connections.max.reauth.ms': '1000',
    'plain.connections.max.reauth.ms': '2000',
  });

  expect(Object.fromEntries(maxReauthMs)).toEqual({ PLAIN: 2000, 'SCRAM-SHA-256': 1000 });
});

test.each([
  { settings: { 'sasl.enabled.mechanisms': 'GSSAPI' }, error: 'has no supported mechanism' },
  { settings: { 'sasl.enabled.mechanisms': 'OAUTHBEARER' }, error: 'OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url' },
  {
    settings: { 'sasl.enabled.mechanisms': 'OAUTHBEARER', 'sasl.oauthbearer.jwks.endpoint.url': 'ftp://issuer.example' },
    error: 'is not an http, https or file URL',
  },
  {
    settings: {
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': keysUrl,
      'org.apache.kafka.sasl.oauthbearer.allowed.urls': 'https://other.example/keys',
    },
    error: 'is not in org.apache.kafka.sasl.oauthbearer.allowed.urls',
  },
  {
    settings: { ...signed, 'sasl.server.callback.handler.class': 'OAuthBearerValidatorCallbackHandler' },
    error: 'needs sasl.oauthbearer.expected.issuer and sasl.oauthbearer.expected.audience.',
  },
  { settings: { ...signed, ...anyAudience }, error: 'needs sasl.oauthbearer.expected.issuer.' },
  { settings: { ...signed, ...audience, 'sasl.oauthbearer.expected.issuer': ' ' }, error: 'needs sasl.oauthbearer.expected.issuer.' },
  { settings: { ...signed, ...issuer, ...anyIssuer }, error: 'needs sasl.oauthbearer.expected.audience.' },
  {
    settings: { 'listener.name.clients.plain.sasl.server.callback.handler.class': 'org.example.Ldap' },
    error: 'org.example.Ldap: Java classes cannot verify logins',
  },
  {
    settings: {
      ...signed,
      ...issuer,
      ...audience,
      'sasl.server.callback.handler.class': 'org.example.OAuthBearerValidatorCallbackHandler',
    },
    error: 'Java classes cannot verify logins',
  },
  { settings: { 'plain.sasl.jaas.config': 'user_alice=secret' }, error: 'not a JAAS configuration' },
])('a broker does not start with the invalid SASL settings $settings', ({ settings, error }) => {
  expect(() => read(settings)).toThrow(expect.objectContaining({ errorName: 'INVALID_CONFIG', message: expect.stringContaining(error) }));
});

test('without an expected issuer, audience or callback handler, a listener warns that it rejects tokens with iss or aud', () => {
  const warnings: string[] = [];

  expect(read(signed, warnings).tokens).toMatchObject({ refusesClaims: true });
  expect(warnings).toEqual([expect.stringContaining('Set sasl.oauthbearer.expected.issuer and sasl.oauthbearer.expected.audience')]);
});

test('a listener accepts any issuer and audience only if the settings explicitly allow it, and then logs a warning', () => {
  const warnings: string[] = [];

  expect(read({ ...signed, ...anyIssuer, ...anyAudience }, warnings).tokens).toMatchObject({
    expectedIssuer: undefined,
    expectedAudience: [],
  });
  expect(warnings).toEqual([expect.stringContaining('any issuer'), expect.stringContaining('any audience')]);
});

test('an expected issuer and audience are enforced even if the settings allow unverified values, as in Kafka', () => {
  const warnings: string[] = [];

  const { tokens } = read({ ...signed, ...issuer, ...audience, ...anyIssuer, ...anyAudience }, warnings);

  expect(tokens).toMatchObject({ expectedIssuer: 'ours', expectedAudience: ['kafka'] });
  expect(warnings).toEqual([]);
});

test('a broker starts although a Java class is configured for a SASL mechanism, if that mechanism is not enabled', () => {
  expect(read({ 'listener.name.clients.oauthbearer.sasl.server.callback.handler.class': 'org.example.Tokens' }).tokens).toBeUndefined();
});

test("the JAAS options of Kafka's callback handler for unsigned tokens take effect", () => {
  const options = 'RequiredScope="read write" ScopeClaimName=scp PrincipalClaimName=name AllowableClockSkewMs=2000';
  const warnings: string[] = [];
  const settings = {
    'sasl.enabled.mechanisms': 'OAUTHBEARER',
    'sasl.server.callback.handler.class': 'OAuthBearerUnsecuredValidatorCallbackHandler',
    'sasl.jaas.config': `OAuthBearerLoginModule required ${options.replace(/\w+=/g, 'unsecuredValidator$&')};`,
  };

  const { tokens } = read(settings, warnings);

  expect(tokens).toMatchObject({ required: { scopes: ['read', 'write'], claim: 'scp' }, subjectClaim: 'name', clockSkewSeconds: 2 });
  expect(warnings).toEqual([]);
});

test('an ignored login module and ignored JAAS options cause one warning, which does not show the option values', () => {
  const warnings: string[] = [];

  read({ 'sasl.jaas.config': 'org.example.Module required user_a="b" oauth.custom.claim.check="secret" ssl.protocol=TLSv1.3;' }, warnings);

  expect(warnings).toEqual(['listener CLIENTS: ignoring org.example.Module, oauth.custom.claim.check, ssl.protocol in sasl.jaas.config']);
});
