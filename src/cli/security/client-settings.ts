import { parseProperties } from '#notation';
import { type Address, formatAddress, isLoopback } from '#platform';
import { type Credentials, formatJaasConfig, formatProperties, parseJaasConfig, type SecurityFiles } from '#security';
import { quoteForShell } from '../quote-for-shell.ts';

/** Client settings for Java clients and Kafka's tools. The file contains the CA, so clients on other machines need only this file. */
export function clientProperties(brokers: readonly Address[], { user, password }: Credentials, ca: string): string {
  return formatProperties({
    'bootstrap.servers': brokers.map(formatAddress).join(),
    'security.protocol': 'SASL_SSL',
    'sasl.mechanism': 'SCRAM-SHA-512',
    'sasl.jaas.config': formatJaasConfig('SCRAM-SHA-512', { username: user, password }),
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.certificates': ca.trim(),
  });
}

/** Reads the login from the text of a `client.properties`; undefined if it has none. */
export function credentialsIn(text: string | undefined): Credentials | undefined {
  const jaas = parseProperties(text ?? '').get('sasl.jaas.config');
  const options = jaas === undefined ? undefined : parseJaasConfig(jaas).options;
  const [user, password] = [options?.get('username'), options?.get('password')];
  return user === undefined || password === undefined ? undefined : { user, password };
}

/** Copies the trusted CAs to the client settings of the first user, if the directory has them. */
export async function updateClientSettings(files: SecurityFiles): Promise<void> {
  const settings = parseProperties(files.find('clientSettings') ?? '');
  const [name, authorities] = ['ssl.truststore.certificates', files.find('authority')!.trim()];
  if (settings.has(name) && settings.get(name) !== authorities)
    await files.write('clientSettings', formatProperties({ ...Object.fromEntries(settings), [name]: authorities }));
}

export interface ClientExample {
  readonly broker: Address;
  readonly credentials: Credentials;
  /** Path of the file with the client settings. */
  readonly settingsPath: string;
  /** Path of the CA's certificate. */
  readonly caPath: string;
  /** Path of the CA's key. */
  readonly keyPath: string;
}

/**
 * Explains how clients and other brokers connect to a new secure cluster. The librdkafka example uses PLAIN, because versions before 2.6.1
 * cannot log in with SCRAM, neither here nor to a current Apache Kafka broker.
 */
export function explainConnections({ broker, credentials: { user, password }, settingsPath, caPath, keyPath }: ClientExample): string {
  const address = formatAddress(broker);
  return `
The cluster is secure: clients need TLS and a password.

  User ${user}, password ${password}
  Client settings  ${settingsPath}
  Certificate      ${caPath}

Java, Kafka's tools and kafka-lite-cluster:
  kafka-lite-cluster topic list --command-config=${quoteForShell(settingsPath)}
librdkafka:
  kcat -L -b ${address} -X security.protocol=SASL_SSL -X ssl.ca.location=${quoteForShell(caPath)} \\
    -X sasl.mechanisms=PLAIN -X sasl.username=${user} -X sasl.password='${password}'
kafkajs:
  new Kafka({ brokers: ['${address}'], ssl: { ca: [fs.readFileSync('${caPath.replace(/[\\']/g, '\\$&')}')] },
    sasl: { mechanism: 'scram-sha-512', username: '${user}', password: '${password}' } })
curl:
  curl --cacert ${quoteForShell(caPath)} -u '${user}:${password}' https://${address}/list-topics

To add a broker, run \`kafka-lite-cluster join-token\` here, and \`kafka-lite-cluster broker --join\` on its machine.
That needs ${keyPath}, so back up this file, and keep it secret.
${isLoopback(broker.host) ? 'Other machines cannot connect. To allow this, restart the broker with --listen=0.0.0.0.\n' : ''}\
Add at least two: a cluster of two brokers cannot make changes while one of them is down.
`;
}
