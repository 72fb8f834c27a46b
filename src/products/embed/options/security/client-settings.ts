import { formatJaasConfig, formatProperties } from '#security';
import type { SecurityProtocol } from '#transport';

/** The SASL mechanisms of a test cluster. */
export type ClientMechanism = 'SCRAM-SHA-256' | 'SCRAM-SHA-512' | 'PLAIN' | 'OAUTHBEARER';

type KafkaJsPasswordMechanism = 'plain' | 'scram-sha-256' | 'scram-sha-512';
/** The SASL options of kafkajs: a union with one member for each mechanism, as in kafkajs's own types. */
type KafkaJsSasl =
  | { [Name in KafkaJsPasswordMechanism]: { mechanism: Name; username: string; password: string } }[KafkaJsPasswordMechanism]
  | { mechanism: 'oauthbearer'; oauthBearerProvider: () => Promise<{ value: string }> };

/** How to connect to a cluster and log in, for each Kafka client. Spread the settings into the options of the client. */
export interface ClientSettings {
  /** `new Kafka({ ...settings.kafkajs })` */
  readonly kafkajs: {
    readonly brokers: string[];
    readonly ssl?: { readonly ca: string; readonly cert?: string; readonly key?: string };
    readonly sasl?: KafkaJsSasl;
  };
  /** `new Producer({ clientId: 'shop', ...settings.platformatic })` for @platformatic/kafka */
  readonly platformatic: {
    readonly bootstrapBrokers: string[];
    readonly tls?: { readonly ca: string; readonly cert?: string; readonly key?: string };
    readonly sasl?: {
      readonly mechanism: ClientMechanism;
      readonly username?: string;
      readonly password?: string;
      readonly token?: string;
    };
  };
  /** Settings of librdkafka, for confluent-kafka, node-rdkafka, kcat and others. Certificates are included as PEM text. */
  readonly librdkafka: Record<string, string>;
  /** Settings of Java clients. Certificates are included as PEM text. */
  readonly java: Record<string, string>;
  /** The settings of Java clients as the text of a properties file, for `--command-config` of Kafka's tools. */
  readonly properties: string;
  /** For the HTTP API: the certificate to trust, and the value of the header `Authorization`. */
  readonly http: { readonly url: string; readonly ca?: string; readonly authorization?: string };
}

export interface ClientLogin {
  readonly brokers: readonly string[];
  readonly httpUrl: string;
  readonly protocol: SecurityProtocol;
  /** The certificate of the CA as PEM; undefined without TLS. */
  readonly ca: string | undefined;
  /** The client's certificate and key, if it logs in with them. */
  readonly certificate?: { readonly certificate: string; readonly key: string } | undefined;
  readonly sasl?:
    | {
        readonly mechanism: ClientMechanism;
        readonly user: string;
        readonly password: string;
        /** Creates an access token, for OAUTHBEARER. */
        readonly createToken: () => string;
      }
    | undefined;
}

export function createClientSettings(login: ClientLogin): ClientSettings {
  const { brokers, httpUrl, ca, certificate, sasl } = login;
  const tls = ca === undefined ? undefined : { ca, ...(certificate && { cert: certificate.certificate, key: certificate.key }) };
  const java = javaSettings(login);
  return {
    kafkajs: { brokers: [...brokers], ...(tls && { ssl: tls }), ...(sasl && { sasl: kafkaJsSasl(sasl) }) },
    platformatic: { bootstrapBrokers: [...brokers], ...(tls && { tls }), ...(sasl && { sasl: platformaticSasl(sasl) }) },
    librdkafka: librdkafkaSettings(login),
    java,
    properties: formatProperties(java),
    http: { url: httpUrl, ...(ca !== undefined && { ca }), ...(sasl && { authorization: authorizationHeader(sasl) }) },
  };
}

type Sasl = NonNullable<ClientLogin['sasl']>;

function kafkaJsSasl({ mechanism, user, password, createToken }: Sasl): KafkaJsSasl {
  if (mechanism === 'OAUTHBEARER') return { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value: createToken() }) };
  return { mechanism: mechanism.toLowerCase() as KafkaJsPasswordMechanism, username: user, password } as KafkaJsSasl;
}

function platformaticSasl({ mechanism, user, password, createToken }: Sasl): ClientSettings['platformatic']['sasl'] {
  return mechanism === 'OAUTHBEARER' ? { mechanism, token: createToken() } : { mechanism, username: user, password };
}

function authorizationHeader({ mechanism, user, password, createToken }: Sasl): string {
  if (mechanism === 'OAUTHBEARER') return `Bearer ${createToken()}`;
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`;
}

function librdkafkaSettings({ brokers, protocol, ca, certificate, sasl }: ClientLogin): Record<string, string> {
  return {
    'bootstrap.servers': brokers.join(','),
    'security.protocol': protocol,
    ...(ca !== undefined && { 'ssl.ca.pem': ca }),
    ...(certificate && { 'ssl.certificate.pem': certificate.certificate, 'ssl.key.pem': certificate.key }),
    ...(sasl && { 'sasl.mechanism': sasl.mechanism }),
    ...(sasl?.mechanism === 'OAUTHBEARER'
      ? { 'enable.sasl.oauthbearer.unsecure.jwt': 'true', 'sasl.oauthbearer.config': `principal=${sasl.user}` }
      : sasl && { 'sasl.username': sasl.user, 'sasl.password': sasl.password }),
  };
}

function javaSettings({ brokers, protocol, ca, certificate, sasl }: ClientLogin): Record<string, string> {
  return {
    'bootstrap.servers': brokers.join(','),
    'security.protocol': protocol,
    ...(ca !== undefined && { 'ssl.truststore.type': 'PEM', 'ssl.truststore.certificates': ca }),
    ...(certificate && {
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.certificate.chain': certificate.certificate,
      'ssl.keystore.key': certificate.key,
    }),
    ...(sasl && { 'sasl.mechanism': sasl.mechanism, 'sasl.jaas.config': jaasConfigOf(sasl) }),
  };
}

function jaasConfigOf({ mechanism, user, password }: Sasl): string {
  return formatJaasConfig(mechanism, mechanism === 'OAUTHBEARER' ? { unsecuredLoginStringClaim_sub: user } : { username: user, password });
}
