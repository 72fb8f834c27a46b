import { type Cluster, readMetadata } from '#client';
import { hasBrokerStarted, readBrokerAddress } from '#container';
import { backoffs, nodePlatform, retry } from '#platform';
import { pluralize } from '#text';
import { type OwnLogin, readOwnLogin } from '../access/own-login.ts';
import { CliError } from '../cli-error.ts';
import { readClientSettings } from '../client-settings.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { withCluster } from '../common/with-cluster.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import type { ToolArguments } from './tool.ts';

/** The options that {@link clusterFlagsOf} reads, which all tools share. */
export const clusterOptions = 'bootstrap-server= command-config=';

/** Kafka's default of `default.api.timeout.ms`. */
const defaultTimeoutMs = 60_000;

/** Finds the cluster and the client settings among the options of any tool. @throws CliError */
export async function clusterFlagsOf(args: ToolArguments): Promise<AdminFlags> {
  const commandConfig = args.get('command-config', 'producer.config', 'consumer.config');
  const zooKeeper = args.get('zookeeper', 'authorizer-properties');
  const bootstrapServer =
    zooKeeper === undefined || args.has('bootstrap-server')
      ? args.require('bootstrap-server', 'broker-list')
      : await replaceZooKeeper(zooKeeper, '--bootstrap-server');
  return { bootstrapServer, ...(commandConfig !== undefined && { commandConfig }) };
}

/**
 * Returns a broker address for a command that specifies only ZooKeeper. Our brokers do not register in ZooKeeper, so this container must
 * already know the address. If the ZooKeeper address is localhost, waits for this container's broker to start.
 * @param option the option that names a broker, for the error
 * @throws CliError if no broker address is known. A guessed address could belong to the wrong cluster
 */
export async function replaceZooKeeper(zooKeeper: string, option: string): Promise<string> {
  const { clock, disk } = nodePlatform();
  const timeoutMs = hasBrokerStarted(disk) || /(^|=)(localhost|127\.0\.0\.1):/.test(zooKeeper) ? defaultTimeoutMs : 0;
  const address = await retry(clock, { backoff: backoffs.request, timeoutMs }, async () => {
    const known = readBrokerAddress(disk) ?? process.env['KAFKA_BOOTSTRAP_SERVERS'];
    if (known !== undefined) return known;
    throw new CliError(`These brokers do not use ZooKeeper. Replace its address with that of a broker, as in: ${option} kafka:9092`);
  });
  printNotice(`note: these brokers do not use ZooKeeper, so this command uses ${address}.`);
  return address;
}

/** Waits until the cluster has enough brokers. Init containers rely on this, because Kafka's tools also wait. @throws CliError */
export async function waitForCluster(flags: AdminFlags, { brokers = 1, timeoutMs = timeoutOf(flags) } = {}): Promise<void> {
  const isRetriable = (error: unknown) => error instanceof CliError && error.exitCode === exitCodes.notReady;
  await retry(nodePlatform().clock, { backoff: backoffs.connection, timeoutMs, isRetriable }, () =>
    withCluster(flags, async (cluster) => {
      const { size } = (await readMetadata(cluster, [])).brokers;
      if (size < brokers) throw new CliError(`Expected ${pluralize(brokers, 'broker')}, but found only ${size}.`, exitCodes.notReady);
    }),
  );
}

/** The user and mechanism with which a tool logs in. */
export function ownLoginOf(args: ToolArguments): OwnLogin {
  const commandConfig = args.get('command-config');
  return readOwnLogin(commandConfig === undefined ? {} : { commandConfig });
}

function timeoutOf(flags: AdminFlags): number {
  return Number(readClientSettings(flags).settings.get('default.api.timeout.ms')) || defaultTimeoutMs;
}

/** Waits for the cluster that the options name, and connects to it. @throws CliError */
export async function connect(args: ToolArguments, run: (cluster: Cluster) => Promise<void>): Promise<undefined> {
  const flags = await clusterFlagsOf(args);
  await waitForCluster(flags);
  await withCluster(flags, run);
}
