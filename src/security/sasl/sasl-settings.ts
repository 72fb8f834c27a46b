import { type ListenerConfigs, type MechanismConfigName, saslMechanisms } from '#metadata';
import { KafkaError } from '#protocol';
import { parseJaasConfig } from './jaas-config.ts';

/** The SASL mechanisms of logins. Brokers wrap their login in the mechanism KAFKA-LITE-BROKER. */
export type SaslMechanism = (typeof saslMechanisms)[number];

const unsecuredHandlerPattern = /(^|\.)OAuthBearerUnsecuredValidatorCallbackHandler$/;

/** Settings of OAUTHBEARER (`sasl.oauthbearer.*`). */
export interface TokenSettings {
  /** URL of the signing keys (JWKS): http, https or file. Undefined if unsigned tokens are accepted. */
  readonly keysUrl: URL | undefined;
  readonly keysRefreshMs: number;
  /** The options of `sasl.jaas.config`. Those named `ssl.*` apply to the requests for keys. */
  readonly jaasOptions: ReadonlyMap<string, string>;
  /** Undefined if any issuer is accepted. */
  readonly expectedIssuer: string | undefined;
  /** Empty if any audience is accepted. */
  readonly expectedAudience: readonly string[];
  /** Name of the claim that contains the user name. */
  readonly subjectClaim: string;
  readonly clockSkewSeconds: number;
}

/** SASL settings of one listener. */
export interface SaslSettings {
  readonly mechanisms: readonly SaslMechanism[];
  /** `connections.max.reauth.ms` by mechanism; 0 if clients need not authenticate again. */
  readonly maxReauthMs: ReadonlyMap<string, number>;
  /** Response time of a failed login, in milliseconds. */
  readonly failureDelayMs: number;
  /** Users of PLAIN and HTTP Basic with their passwords, in addition to the SCRAM users of the cluster. */
  readonly staticUsers: ReadonlyMap<string, string>;
  /** Undefined if OAUTHBEARER is not enabled. */
  readonly tokens: TokenSettings | undefined;
}

type Warn = (message: string) => void;

/** Reads the mechanisms that a listener offers. @throws KafkaError INVALID_CONFIG */
export function readSaslMechanisms(listener: string, configs: ListenerConfigs): SaslMechanism[] {
  const mechanisms = configs.get('sasl.enabled.mechanisms').flatMap((name) => saslMechanisms.filter((known) => known === name));
  if (mechanisms.length === 0)
    throw invalidSetting(listener, `sasl.enabled.mechanisms has no supported mechanism. Use ${saslMechanisms.join(', ')}.`);
  return mechanisms;
}

/**
 * Reads the SASL settings of a listener.
 * @param warn receives a message for each check that is turned off, and for settings without effect
 * @throws KafkaError INVALID_CONFIG
 */
export function readSaslSettings(listener: string, configs: ListenerConfigs, warn: Warn): SaslSettings {
  const mechanisms = readSaslMechanisms(listener, configs);
  return {
    mechanisms,
    maxReauthMs: new Map(mechanisms.map((mechanism) => [mechanism, configs.get('connections.max.reauth.ms', mechanism)])),
    failureDelayMs: configs.get('connection.failed.authentication.delay.ms'),
    staticUsers: readStaticUsers(listener, configs.get('sasl.jaas.config', 'PLAIN')),
    tokens: mechanisms.includes('OAUTHBEARER') ? readTokenSettings(listener, configs, warn) : undefined,
  };
}

function readStaticUsers(listener: string, jaasConfig: string | undefined): ReadonlyMap<string, string> {
  const options = [...readJaasOptions(listener, jaasConfig)];
  return new Map(options.flatMap(([name, value]) => (name.startsWith('user_') ? [[name.slice('user_'.length), value] as const] : [])));
}

function readJaasOptions(listener: string, jaasConfig: string | undefined): ReadonlyMap<string, string> {
  if (jaasConfig === undefined || jaasConfig === '') return new Map();
  try {
    return parseJaasConfig(jaasConfig).options;
  } catch (error) {
    throw invalidSetting(listener, `sasl.jaas.config: ${(error as Error).message}`);
  }
}

function readTokenSettings(listener: string, configs: ListenerConfigs, warn: Warn): TokenSettings {
  const setting = <Name extends MechanismConfigName>(name: Name) => configs.get(name, 'OAUTHBEARER');
  const text = setting('sasl.oauthbearer.jwks.endpoint.url') || undefined;
  const acceptsUnsigned = unsecuredHandlerPattern.test(setting('sasl.server.callback.handler.class'));
  if (text === undefined && !acceptsUnsigned)
    throw invalidSetting(
      listener,
      'OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url, the URL of the keys that sign the tokens. With unsigned tokens, every client could log in as every user.',
    );
  const settings: TokenSettings = {
    keysUrl: text === undefined ? undefined : parseKeysUrl(listener, text, setting('org.apache.kafka.sasl.oauthbearer.allowed.urls')),
    keysRefreshMs: setting('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    jaasOptions: readJaasOptions(listener, setting('sasl.jaas.config')),
    expectedIssuer: setting('sasl.oauthbearer.expected.issuer') || undefined,
    expectedAudience: setting('sasl.oauthbearer.expected.audience'),
    subjectClaim: setting('sasl.oauthbearer.sub.claim.name') || 'sub',
    clockSkewSeconds: setting('sasl.oauthbearer.clock.skew.seconds'),
  };
  if (settings.keysUrl !== undefined) checkExpectedClaims(listener, settings, configs, warn);
  return settings;
}

/**
 * Requires an expected issuer and audience, as Apache Kafka 4.4 does. An identity provider signs the tokens of all tenants and services with
 * the same keys, so a signature alone lets strangers in (CVE-2026-110952).
 */
function checkExpectedClaims(listener: string, settings: TokenSettings, configs: ListenerConfigs, warn: Warn): void {
  const isMissing = { issuer: settings.expectedIssuer === undefined, audience: settings.expectedAudience.length === 0 };
  const missing = (['issuer', 'audience'] as const).filter((claim) => isMissing[claim]);
  const required = missing.filter((claim) => !configs.get(`sasl.oauthbearer.allow.unverified.${claim}`, 'OAUTHBEARER'));
  if (required.length > 0) {
    const expected = required.map((claim) => `sasl.oauthbearer.expected.${claim}`).join(' and ');
    const switches = required.map((claim) => `sasl.oauthbearer.allow.unverified.${claim}=true`).join(' and ');
    throw invalidSetting(
      listener,
      `OAUTHBEARER needs ${expected}. Otherwise tokens for other tenants or services could log in. To accept that, set ${switches}.`,
    );
  }
  for (const claim of missing) warn(`listener ${listener} accepts access tokens with any ${claim}. Set sasl.oauthbearer.expected.${claim}`);
}

/** @param allowed list of allowed URLs. Without it, every URL is allowed, because only the operator of the broker can set the URL */
function parseKeysUrl(listener: string, text: string, allowed: readonly string[] | undefined): URL {
  const url = URL.parse(text);
  if (url === null || !['http:', 'https:', 'file:'].includes(url.protocol))
    throw invalidSetting(listener, `sasl.oauthbearer.jwks.endpoint.url=${text} is not an http, https or file URL.`);
  if (allowed !== undefined && !allowed.includes(text))
    throw invalidSetting(listener, `sasl.oauthbearer.jwks.endpoint.url=${text} is not in org.apache.kafka.sasl.oauthbearer.allowed.urls.`);
  return url;
}

function invalidSetting(listener: string, message: string): KafkaError {
  return new KafkaError('INVALID_CONFIG', `listener ${listener}: ${message}`);
}
