import { type ListenerConfigs, type MechanismConfigName, saslMechanisms } from '#metadata';
import { KafkaError } from '#protocol';
import { type JaasConfig, parseJaasConfig } from './jaas-config.ts';
import { classifyCallbackHandler, findIgnoredJaasParts, hasValidatorOptions } from './login-plugins.ts';

/** The SASL mechanisms with which a client can log in. Brokers use them too, wrapped in the mechanism KAFKA-LITE-BROKER. */
export type SaslMechanism = (typeof saslMechanisms)[number];

/** Settings of OAUTHBEARER (`sasl.oauthbearer.*`). */
export interface TokenSettings {
  /** URL of the signing keys (JWKS): http, https or file. Undefined if unsigned tokens are accepted. */
  readonly keysUrl: URL | undefined;
  readonly keysRefreshMs: number;
  /** The options of `sasl.jaas.config`. The `ssl.*` options apply to the requests that fetch the signing keys. */
  readonly jaasOptions: ReadonlyMap<string, string>;
  /** Undefined if any issuer is accepted. */
  readonly expectedIssuer: string | undefined;
  /** Empty if any audience is accepted. */
  readonly expectedAudience: readonly string[];
  /**
   * Whether to reject tokens that have an issuer or an audience. Set if neither an expected issuer nor an expected audience is configured.
   */
  readonly refusesClaims?: true;
  /** Name of the claim that contains the user name. */
  readonly subjectClaim: string;
  readonly clockSkewSeconds: number;
  /** The scopes that a token must have, and the name of the claim that contains them. */
  readonly required?: { readonly scopes: readonly string[]; readonly claim: string };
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
  checkPlugins(listener, mechanisms, configs, warn);
  return {
    mechanisms,
    maxReauthMs: new Map(mechanisms.map((mechanism) => [mechanism, configs.get('connections.max.reauth.ms', mechanism)])),
    failureDelayMs: configs.get('connection.failed.authentication.delay.ms'),
    staticUsers: readStaticUsers(listener, configs.get('sasl.jaas.config', 'PLAIN')),
    tokens: mechanisms.includes('OAUTHBEARER') ? readTokenSettings(listener, configs, warn) : undefined,
  };
}

/**
 * Rejects settings that name Java classes for verifying logins. This broker cannot run such a class, and might accept users whom the class
 * would reject.
 */
function checkPlugins(listener: string, mechanisms: readonly SaslMechanism[], configs: ListenerConfigs, warn: Warn): void {
  const ignored = mechanisms.flatMap((mechanism) => {
    const className = configs.get('sasl.server.callback.handler.class', mechanism);
    const handler = classifyCallbackHandler(className);
    if (handler === 'plugin') {
      const fix = mechanism === 'OAUTHBEARER' ? 'set sasl.oauthbearer.jwks.endpoint.url' : 'create the users with `user add`';
      throw invalidSetting(
        listener,
        `sasl.server.callback.handler.class=${className}: Java classes cannot verify logins here. Remove it, and ${fix}.`,
      );
    }
    const jaas = readJaasConfig(listener, configs.get('sasl.jaas.config', mechanism));
    return jaas === undefined ? [] : findIgnoredJaasParts(jaas, handler);
  });
  if (ignored.length > 0) warn(`listener ${listener}: ignoring ${[...new Set(ignored)].join(', ')} in sasl.jaas.config`);
}

function readStaticUsers(listener: string, jaasConfig: string | undefined): ReadonlyMap<string, string> {
  const options = [...(readJaasConfig(listener, jaasConfig)?.options ?? [])];
  return new Map(options.flatMap(([name, value]) => (name.startsWith('user_') ? [[name.slice('user_'.length), value] as const] : [])));
}

function readJaasConfig(listener: string, jaasConfig: string | undefined): JaasConfig | undefined {
  if (jaasConfig === undefined || jaasConfig === '') return undefined;
  try {
    return parseJaasConfig(jaasConfig);
  } catch (error) {
    throw invalidSetting(listener, `sasl.jaas.config: ${(error as Error).message}`);
  }
}

function readTokenSettings(listener: string, configs: ListenerConfigs, warn: Warn): TokenSettings {
  const setting = <Name extends MechanismConfigName>(name: Name) => configs.get(name, 'OAUTHBEARER');
  const text = setting('sasl.oauthbearer.jwks.endpoint.url') || undefined;
  const handler = classifyCallbackHandler(setting('sasl.server.callback.handler.class'));
  if (text === undefined && handler !== 'unsigned tokens')
    throw invalidSetting(
      listener,
      'OAUTHBEARER needs sasl.oauthbearer.jwks.endpoint.url, the URL of the keys that sign the tokens. With unsigned tokens, every client could log in as every user.',
    );
  const jaasOptions = readJaasConfig(listener, setting('sasl.jaas.config'))?.options ?? new Map<string, string>();
  const option = (name: string) => (hasValidatorOptions(handler) && jaasOptions.get(`unsecuredValidator${name}`)?.trim()) || undefined;
  const [scopes, skewMs] = [option('RequiredScope'), option('AllowableClockSkewMs')];
  if (skewMs !== undefined && !/^\d+$/.test(skewMs))
    throw invalidSetting(listener, `sasl.jaas.config: unsecuredValidatorAllowableClockSkewMs=${skewMs}: must be at least 0.`);
  const settings: TokenSettings = {
    keysUrl: text === undefined ? undefined : parseKeysUrl(listener, text, setting('org.apache.kafka.sasl.oauthbearer.allowed.urls')),
    keysRefreshMs: setting('sasl.oauthbearer.jwks.endpoint.refresh.ms'),
    jaasOptions,
    expectedIssuer: setting('sasl.oauthbearer.expected.issuer') || undefined,
    expectedAudience: setting('sasl.oauthbearer.expected.audience'),
    subjectClaim: option('PrincipalClaimName') ?? (setting('sasl.oauthbearer.sub.claim.name') || 'sub'),
    clockSkewSeconds: skewMs === undefined ? setting('sasl.oauthbearer.clock.skew.seconds') : Number(skewMs) / 1000,
    ...(scopes !== undefined && { required: { scopes: scopes.split(/\s+/), claim: option('ScopeClaimName') ?? 'scope' } }),
  };
  if (settings.keysUrl === undefined) return settings;
  // Start the listener even without an expected issuer or audience, because self-signed tokens need neither. Kafka also starts in this
  // case, unless it uses its callback handler for signed tokens.
  const saysNothing = expectedClaims.every(({ isSet, waiver }) => !isSet(settings) && !configs.isSet(waiver, 'OAUTHBEARER'));
  if (saysNothing && handler !== 'signed tokens') {
    const names = expectedClaims.map(({ setting }) => setting).join(' and ');
    warn(`listener ${listener} refuses all access tokens that have an issuer or an audience. Set ${names}`);
    return { ...settings, refusesClaims: true };
  }
  checkExpectedClaims(listener, settings, configs, warn);
  return settings;
}

const expectedClaims = [
  {
    claim: 'issuer',
    setting: 'sasl.oauthbearer.expected.issuer',
    waiver: 'sasl.oauthbearer.allow.unverified.issuer',
    isSet: ({ expectedIssuer }: TokenSettings) => expectedIssuer !== undefined,
  },
  {
    claim: 'audience',
    setting: 'sasl.oauthbearer.expected.audience',
    waiver: 'sasl.oauthbearer.allow.unverified.audience',
    isSet: ({ expectedAudience }: TokenSettings) => expectedAudience.length > 0,
  },
] as const;

/**
 * Requires an expected issuer and audience, as Apache Kafka 4.4 does. An identity provider uses the same keys for all its tenants and
 * services. Checking only the signature would therefore admit the users of all of them (CVE-2026-110952).
 */
function checkExpectedClaims(listener: string, settings: TokenSettings, configs: ListenerConfigs, warn: Warn): void {
  const missing = expectedClaims.filter(({ isSet }) => !isSet(settings));
  const required = missing.filter(({ waiver }) => !configs.get(waiver, 'OAUTHBEARER'));
  if (required.length > 0) {
    const names = required.map(({ setting }) => setting).join(' and ');
    const waivers = required.map(({ waiver }) => `${waiver}=true`).join(' and ');
    throw invalidSetting(
      listener,
      `OAUTHBEARER needs ${names}. Otherwise tokens for other tenants or services could log in. To accept that, set ${waivers}.`,
    );
  }
  for (const { claim, setting } of missing) warn(`listener ${listener} accepts access tokens with any ${claim}. Set ${setting}`);
}

/**
 * Parses the URL of the signing keys.
 * @param allowed list of allowed URLs. If there is no list, every URL is allowed, because only the operator of the broker can set the URL
 */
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
