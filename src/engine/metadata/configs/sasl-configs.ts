import { atLeast, defineConfig, nearestIn, onlyElements, perListener, perMechanism, positiveIn } from './definition.ts';

/** The SASL mechanisms with which clients can log in. */
export const saslMechanisms = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER'] as const;

/** SASL configs, under Kafka's names. */
export const saslConfigs = [
  defineConfig(
    'sasl.enabled.mechanisms',
    'list',
    'SCRAM-SHA-256,SCRAM-SHA-512,PLAIN',
    'SASL mechanisms with which clients can log in, on listeners with SASL_PLAINTEXT or SASL_SSL.',
    {
      substitution: onlyElements(
        (name) => saslMechanisms.some((known) => known === name),
        `the supported mechanisms are ${saslMechanisms.join(', ')}`,
      ),
      ...perListener,
    },
  ),
  defineConfig(
    'sasl.jaas.config',
    'password',
    null,
    'Users of PLAIN in the JAAS format of Kafka, with one option user_NAME="PASSWORD" per user. All SCRAM users can log in as well. The options username and password are the login of this broker to other brokers.',
    perMechanism,
  ),
  defineConfig(
    'sasl.mechanism.inter.broker.protocol',
    'string',
    'GSSAPI',
    'SASL mechanism with which this broker logs in on the inter-broker listener: one of sasl.enabled.mechanisms. GSSAPI means no login.',
    perListener,
  ),
  defineConfig(
    'sasl.mechanism.controller.protocol',
    'string',
    'GSSAPI',
    'SASL mechanism with which this broker logs in on a controller listener: one of sasl.enabled.mechanisms. GSSAPI means no login.',
    perListener,
  ),
  defineConfig(
    'sasl.oauthbearer.token.endpoint.url',
    'string',
    null,
    'URL of the access token with which this broker logs in: http, https or file.',
    perMechanism,
  ),
  defineConfig(
    'sasl.oauthbearer.client.credentials.client.id',
    'string',
    null,
    'Client id of this broker at the token endpoint.',
    perMechanism,
  ),
  defineConfig(
    'sasl.oauthbearer.client.credentials.client.secret',
    'password',
    null,
    'Client secret of this broker at the token endpoint.',
    perMechanism,
  ),
  defineConfig('sasl.oauthbearer.scope', 'string', null, 'Scope that this broker requests from the token endpoint.', perMechanism),
  defineConfig(
    'connections.max.reauth.ms',
    'long',
    0,
    'Time after which a client must log in again on the same connection. 0 means never. Clients that cannot do this are disconnected.',
    { substitution: nearestIn(0), ...perMechanism },
  ),
  defineConfig('connection.failed.authentication.delay.ms', 'int', 100, 'Response time of a failed login, in milliseconds.', {
    rule: atLeast(0),
    ...perListener,
  }),
  defineConfig(
    'sasl.server.max.receive.size',
    'int',
    65_536,
    'Maximum size of a request before the login, on a listener with OAUTHBEARER. Other listeners accept at most 8 KiB. A larger value leaves fewer places for logins.',
    {
      substitution: positiveIn(1_024),
      ...perListener,
    },
  ),
  defineConfig(
    'sasl.oauthbearer.jwks.endpoint.url',
    'string',
    null,
    'URL of the keys that sign access tokens (JWKS): http, https or file. Required for OAUTHBEARER.',
    perMechanism,
  ),
  defineConfig(
    'org.apache.kafka.sasl.oauthbearer.allowed.urls',
    'list',
    null,
    'Allowed values of sasl.oauthbearer.jwks.endpoint.url. By default, any URL is allowed. In Apache Kafka, this is a system property.',
    perMechanism,
  ),
  defineConfig(
    'sasl.oauthbearer.jwks.endpoint.refresh.ms',
    'long',
    3_600_000,
    'Interval at which the keys that sign access tokens are fetched again.',
    { substitution: nearestIn(1), ...perMechanism },
  ),
  defineConfig(
    'sasl.oauthbearer.expected.issuer',
    'string',
    null,
    'Issuer that access tokens must have. Required, unless sasl.oauthbearer.allow.unverified.issuer is true.',
    perMechanism,
  ),
  defineConfig(
    'sasl.oauthbearer.expected.audience',
    'list',
    '',
    'Access tokens must have one of these audiences. Required, unless sasl.oauthbearer.allow.unverified.audience is true.',
    perMechanism,
  ),
  defineConfig(
    'sasl.oauthbearer.allow.unverified.issuer',
    'boolean',
    false,
    'Whether any issuer is accepted if sasl.oauthbearer.expected.issuer is not set. Other tenants of the identity provider may then log in.',
    perMechanism,
  ),
  defineConfig(
    'sasl.oauthbearer.allow.unverified.audience',
    'boolean',
    false,
    'Whether any audience is accepted if sasl.oauthbearer.expected.audience is not set. Tokens for other services are then valid here.',
    perMechanism,
  ),
  defineConfig('sasl.oauthbearer.sub.claim.name', 'string', 'sub', 'Claim of an access token that contains the user name.', perMechanism),
  defineConfig(
    'sasl.oauthbearer.clock.skew.seconds',
    'int',
    30,
    'Maximum difference between the clocks of the broker and the issuer.',
    perMechanism,
  ),
  defineConfig(
    'sasl.server.callback.handler.class',
    'string',
    '',
    'Set to org.apache.kafka.common.security.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler to accept access tokens without a signature. Only for tests.',
    perMechanism,
  ),
];
