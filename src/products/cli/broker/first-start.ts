import { dirname } from 'node:path';
import type { Broker } from '#broker';
import { explainUnusedAdmin, type FirstAdmin, readAdmin } from '#certificates';
import { type Disk, type Environment, formatAddress, isLoopback, type Logger } from '#platform';
import { commandLine, quoteForShell } from '#util';
import { printNotice, printNotices } from '../print.ts';

/**
 * Tells the user how to log in to a new secure cluster. Prints the password only on a terminal, so that it does not end up in a log file.
 */
export function announceAdmin(admin: FirstAdmin, log: Logger): void {
  if (process.stderr.isTTY) printNotices(explainConnections(admin));
  else log.info({}, `the cluster is secure; the settings and the password of its admin are in ${admin.settingsPath}`);
}

/**
 * Warns if the user in `KAFKA_LITE_ADMIN` cannot log in. This can happen because only the first start of a cluster creates that user.
 * @throws UserError if the variable is not valid
 */
export async function warnIfAdminIsUnused(broker: Broker, environment: Environment, disk: Disk): Promise<void> {
  const admin = readAdmin(environment, disk);
  if (admin === undefined) return;
  await broker.whenRunning();
  const explanation = await explainUnusedAdmin(admin, broker);
  if (explanation !== undefined) printNotice(`warning: ${explanation}`);
}

/**
 * Explains how clients and other brokers connect to a new secure cluster. The librdkafka example uses PLAIN. Before version 2.6.1,
 * librdkafka cannot log in with SCRAM to this broker or to a current Apache Kafka broker.
 */
export function explainConnections({ broker, credentials: { user, password }, settingsPath, caPath, keyPath }: FirstAdmin): string {
  const address = formatAddress(broker);
  return `
The cluster is secure: clients need TLS and a password.

  User ${user}, password ${password}
  Client settings  ${settingsPath}
  Certificate      ${caPath}

Java, Kafka's tools and kafka-lite-cluster:
  ${commandLine`topic list --command-config=${settingsPath}`}
librdkafka:
  kcat -L -b ${address} -X security.protocol=SASL_SSL -X ssl.ca.location=${quoteForShell(caPath)} \\
    -X sasl.mechanisms=PLAIN -X sasl.username=${user} -X sasl.password='${password}'
kafkajs:
  new Kafka({ brokers: ['${address}'], ssl: { ca: [fs.readFileSync('${caPath.replace(/[\\']/g, '\\$&')}')] },
    sasl: { mechanism: 'scram-sha-512', username: '${user}', password: '${password}' } })
curl:
  curl --cacert ${quoteForShell(caPath)} -u '${user}:${password}' https://${address}/list-topics

To add a broker, run \`${commandLine`join-token --data=${dirname(dirname(keyPath))}`}\` here, and \`kafka-lite-cluster broker --join\` on its machine.
That needs ${keyPath}, so back up this file, and keep it secret.
${isLoopback(broker.host) ? 'Other machines cannot connect. To allow this, restart the broker with --listen=0.0.0.0.\n' : ''}\
Add at least two: a cluster of two brokers cannot make changes while one of them is down.
`;
}
