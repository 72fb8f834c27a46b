import { hostname, networkInterfaces } from 'node:os';
import type { Description } from '#init';
import {
  type Address,
  ClusterClock,
  type Disk,
  keepProcessAlive,
  LocalNetwork,
  type Logger,
  memoryDisk,
  type Network,
  NetworkError,
  NodeClock,
  NodeDisk,
  NodeNetwork,
  type Random,
  ReservedPort,
  rejectFatalFakeTimers,
  SeededRandom,
  SystemRandom,
  silentLogger,
} from '#platform';
import { checkDataFormat } from '#storage';
import { ownFiles } from '#storage/format/own-files.ts';
import { parseSetting } from '#text';
import { OptionError } from './arguments/option-error.ts';
import { BrokerControls } from './brokers/broker-controls.ts';
import { DirectCluster } from './brokers/direct-cluster.ts';
import { EmbeddedBroker } from './brokers/embedded-broker.ts';
import { TemporaryDirectory } from './brokers/temporary-directory.ts';
import { type ControlPort, openControlPort } from './control/control-port.ts';
import { type ClusterParts, KafkaCluster } from './kafka-cluster.ts';
import { observeBrokers } from './operations/observe-brokers.ts';
import { applySetUp } from './operations/reset/apply-set-up.ts';
import { untilCoordinatorsLoaded, untilUnfenced } from './operations/reset/reset.ts';
import { removeOtherAccess } from './operations/reset/restore-access.ts';
import { readManifest, restoreBroker, type SnapshotManifest } from './operations/snapshot.ts';
import { keepExpiredRecords } from './options/keep-expired.ts';
import { type ClusterOptions, checkOptions } from './options/options.ts';
import { readSetUp } from './options/read-set-up.ts';
import { ClusterSecurity } from './options/security/cluster-security.ts';
import { checkSecureData } from './options/security/secure-backup.ts';
import { warn } from './options/warn.ts';

const defaultHost = '127.0.0.1';
/** Wildcard addresses: brokers can listen on them, but clients cannot connect to them. */
const wildcardHosts = ['0.0.0.0', '::'];
const defaultTimeoutMs = 30_000;
/** Maximum number of ports to try for a broker. A free port is skipped if the snapshot lists it as the port of another broker. */
const maxPortAttempts = 50;

/**
 * Starts a Kafka-compatible cluster in this process. When the promise resolves, all brokers are unfenced, all coordinators are loaded,
 * and the topics, users, ACLs and seed records exist.
 * @throws OptionError for an invalid option; NetworkError if a port cannot be used; TimeoutError with the last state; the signal's reason
 */
export async function startCluster(options: ClusterOptions = {}): Promise<KafkaCluster> {
  checkOptions(options);
  rejectFatalFakeTimers();
  const manifest = options.fromSnapshot === undefined ? undefined : readManifest(options.fromSnapshot);
  const setUp = await readSetUp(options, manifest?.brokers.length ?? options.brokers ?? 1);
  const { description } = setUp;
  options = setUp.options;
  options.signal?.throwIfAborted();
  const anchor = keepProcessAlive();
  const clock = new ClusterClock(new NodeClock());
  const ports: ReservedPort[] = [];
  let cluster: KafkaCluster | undefined;
  let control: ControlPort | undefined;
  try {
    clock.wallClockOffsetMs = manifest?.aheadMs ?? 0;
    const host = new NodeNetwork({ log: options.logger ?? silentLogger, keepsAlive: false });
    const network = new LocalNetwork(host);
    for (const port of await reservePorts(network, options, manifest)) ports.push(port);
    const security = await createSecurity(options);
    const ready = Promise.withResolvers<KafkaCluster>();
    control = await openControl(host, options, security, () => ready.promise);
    const { brokers, ...parts } = createBrokers(options, { clock, network, ports, manifest, security });
    cluster = new KafkaCluster({ brokers, clock, control, processKeepAlive: anchor, description, ...parts });
    if (options.restore !== undefined) {
      const platform = { clock, log: (options.logger ?? silentLogger) as Logger, random: new SystemRandom() };
      await (await import('./options/restore.ts')).restoreBackup(options.restore, options, { platform, targets: parts.data });
    }
    checkSecureData(parts.data, options);
    await startBrokers(brokers, parts, description, options, clock.monotonic());
    if (manifest !== undefined) await keepExpiredRecords(parts.direct);
    const started = cluster;
    ready.resolve(started);
    options.signal?.addEventListener('abort', () => void started.close(), { once: true });
    return cluster;
  } catch (error) {
    if (cluster === undefined) {
      await Promise.all([...ports, control].map((port) => port?.close()));
      clock.close();
      anchor.close();
    }
    await cluster?.close();
    throw error;
  }
}

async function startBrokers(
  brokers: readonly EmbeddedBroker[],
  { direct, borrowedDirectory, security, untouched }: Pick<ClusterParts, 'direct' | 'borrowedDirectory' | 'security' | 'untouched'>,
  description: Description,
  options: ClusterOptions,
  startedAt: number,
): Promise<void> {
  const { timeout = defaultTimeoutMs, logger, signal } = options;
  const remainingMs = () => Math.max(1, startedAt + timeout - direct.clock.monotonic());
  // With a fixed port, hold back clients until the cluster is ready, because they can know the port in advance.
  await Promise.all(brokers.map((broker) => broker.start({ awaitsInit: Boolean(options.port) })));
  await untilUnfenced(direct, brokers, remainingMs(), signal);
  for (const note of description.notes) warn(logger, note);
  if (borrowedDirectory === undefined) await removeOtherAccess(direct, description);
  security?.refuseBrokerName(direct.image.scramCredentials.users());
  const missing = description.topics.filter(({ name }) => direct.image.topics.byName(name) === undefined);
  await Promise.all([
    applySetUp(direct, description, { warn: (message) => warn(logger, message) }),
    untilCoordinatorsLoaded(direct, remainingMs(), signal),
  ]);
  untouched.noteCreated(direct, missing);
  for (const { broker } of brokers) broker?.admitClients();
}

/** @throws OptionError if the port is in use */
function openControl(
  network: Network,
  { controlPort: port = 0, host = defaultHost, directory, config = {} }: ClusterOptions,
  security: ClusterSecurity | undefined,
  cluster: () => Promise<KafkaCluster>,
): Promise<ControlPort> {
  const properties = new Map([
    ...(security?.brokerSettings() ?? []),
    ...Object.entries(config).map(([name, value]) => [name, String(value)] as const),
  ]);
  const shownHost = wildcardHosts.includes(host) ? defaultHost : host;
  const options = { hosts: [host], port, shownHost, properties, isDurable: directory !== undefined, ...security?.controlAccess };
  return openControlPort(network, options, cluster).catch((error: unknown) =>
    Promise.reject(explainListenError(error, 'controlPort', port)),
  );
}

function explainListenError(error: unknown, option: string, port: number): unknown {
  const isInUse = port !== 0 && error instanceof NetworkError && error.code === 'EADDRINUSE';
  return isInUse
    ? new OptionError(option, port, 'the port is in use', 'Choose another one, or remove the option to use any free port')
    : error;
}

/** @throws NetworkError, OptionError */
async function reservePorts(network: Network, options: ClusterOptions, manifest: SnapshotManifest | undefined): Promise<ReservedPort[]> {
  const { port = 0, host = defaultHost } = options;
  const ids = manifest?.brokers.map(({ id }) => id) ?? Array.from({ length: options.brokers ?? 1 }, (_, index) => index + 1);
  const reservedPorts: ReservedPort[] = [];
  try {
    for (const [index, id] of ids.entries())
      reservedPorts.push(await reservePort(network, host, port === 0 ? 0 : port + index, id, manifest));
    return reservedPorts;
  } catch (error) {
    await Promise.all(reservedPorts.map((reserved) => reserved.close()));
    throw error;
  }
}

async function reservePort(
  network: Network,
  host: string,
  port: number,
  id: number,
  manifest: SnapshotManifest | undefined,
): Promise<ReservedPort> {
  for (let attempt = 1; ; attempt++) {
    try {
      const reserved = await ReservedPort.bind(network, { hosts: [host], port });
      // Check whether another broker had this port in the snapshot, because the snapshot's files may still refer to that broker by this
      // port.
      const belongsToOther = manifest?.brokers.some(
        (broker) => broker.id !== id && broker.addresses.some((address) => address.port === reserved.port),
      );
      if (!belongsToOther) return reserved;
      await reserved.close();
      if (port !== 0 || attempt === maxPortAttempts)
        throw new OptionError('port', port, 'another broker of the snapshot had this port', 'Choose another port, or 0');
    } catch (error) {
      throw explainListenError(error, 'port', port);
    }
  }
}

function createBrokers(
  options: ClusterOptions,
  parts: {
    clock: ClusterClock;
    network: Network;
    ports: readonly ReservedPort[];
    manifest: SnapshotManifest | undefined;
    security: ClusterSecurity | undefined;
  },
) {
  const { clock, network, ports, manifest, security } = parts;
  const { host: listenHost = defaultHost, advertise, seed, logger = silentLogger, config = {} } = options;
  const isWildcard = wildcardHosts.includes(listenHost);
  const host = isWildcard ? defaultHost : listenHost;
  const random: Random = seed === undefined ? new SystemRandom() : new SeededRandom(seed);
  const temporaryDirectory = options.storage === 'disk' && options.directory === undefined ? new TemporaryDirectory() : undefined;
  const directory = options.directory ?? temporaryDirectory?.path;
  const ids = manifest?.brokers.map(({ id }) => id) ?? ports.map((_, index) => index + 1);
  const ownProperties = new Map(Object.entries(config).map(([name, value]) => [name, parseSetting(name, String(value)).value]));
  const properties = new Map([...testClusterSettings(ids.length), ...(security?.brokerSettings() ?? []), ...ownProperties]);
  const superUsers = [security?.brokerPrincipal, ownProperties.get('super.users')].filter(Boolean);
  if (superUsers.length > 0) properties.set('super.users', superUsers.join(';'));
  const addresses = ids.map((_, index): Address => ({ host, port: ports[index]!.port }));
  const data = ids.map((id) => {
    const disk: Disk = directory === undefined ? memoryDisk() : new NodeDisk();
    return { id, disk, path: directory === undefined ? `/broker-${id}` : `${directory}/${id}` };
  });
  // Check all directories before any broker starts.
  for (const { disk, path } of data) checkDataFormat(disk, path);
  // Only `up` and `broker` save their settings. Look before a snapshot is copied, because it can contain that file too.
  const isBorrowed = data.some(({ disk, path }) => disk.stat(`${path}/${ownFiles.savedSettings}`) !== undefined);
  if (manifest !== undefined) for (const each of data) restoreBroker(options.fromSnapshot!, each);
  const formerAddresses = (id: number) => manifest?.brokers.find((broker) => broker.id === id)?.addresses ?? [];
  const advertised = (id: number): Address[] =>
    advertise === undefined ? [] : [{ host: advertise, port: addresses[ids.indexOf(id)]!.port }];
  const route = createAddressMap(ids, addresses, (id) => [...formerAddresses(id), ...advertised(id)]);
  const { hooksOf, ...observers } = observeBrokers(clock, () => brokers);
  const controls = new BrokerControls(() => brokers, logger as Logger);
  const brokers: EmbeddedBroker[] = ids.map(
    (id, index) =>
      new EmbeddedBroker({
        id,
        clock,
        disk: data[index]!.disk,
        directory: data[index]!.path,
        network,
        log: logger as Logger,
        host,
        listenHost,
        advertisedHost: advertise ?? host,
        advertisesLocalAddress: advertise === undefined && isWildcard,
        listenerName: security?.protocol,
        port: ports[index]!,
        peers: addresses.filter((_, other) => other !== index),
        properties,
        random: (run) => random.fork(`broker ${id}, life ${run}`),
        route,
        controls,
        hooks: () => hooksOf(id),
      }),
  );
  for (const broker of brokers)
    broker.isCutOff = ({ port }) => brokers.some((other) => other.address.port === port && other.isolation !== 'none');
  return {
    brokers,
    direct: new DirectCluster(brokers, clock),
    ...observers,
    security,
    data,
    isPersistent: directory !== undefined && temporaryDirectory === undefined,
    borrowedDirectory: isBorrowed ? directory : undefined,
    temporaryDirectory,
    addresses: (id: number) => [...formerAddresses(id), ...advertised(id), addresses[ids.indexOf(id)]!],
  };
}

/** Creates certificates for all names and addresses under which clients may connect. */
function createSecurity({ security, host = defaultHost, advertise }: ClusterOptions): Promise<ClusterSecurity> | undefined {
  if (security === undefined) return undefined;
  const isWildcard = wildcardHosts.includes(host);
  const addresses = isWildcard ? Object.values(networkInterfaces()).flatMap((all) => all!.map(({ address }) => address)) : [host];
  const hosts = new Set(['localhost', '127.0.0.1', '::1', hostname(), ...addresses, ...(advertise === undefined ? [] : [advertise])]);
  return ClusterSecurity.create(security, { hosts: [...hosts], now: new NodeClock().now(), random: new SystemRandom() });
}

/**
 * Creates a function that maps advertised addresses, and broker addresses stored in a snapshot, to the current address of the same broker.
 */
function createAddressMap(
  ids: readonly number[],
  addresses: readonly Address[],
  otherAddresses: (id: number) => readonly Address[],
): (address: Address) => Address {
  const currentAddresses = new Map(
    ids.flatMap((id, index) => otherAddresses(id).map((address) => [`${address.host}:${address.port}`, addresses[index]!])),
  );
  return (address) => currentAddresses.get(`${address.host}:${address.port}`) ?? address;
}

/**
 * Broker settings for embedded clusters: short timeouts and few coordinator partitions. Short timeouts are safe, because all brokers run in
 * one process, and their clock stops while the process stalls.
 */
function testClusterSettings(brokers: number): Map<string, string> {
  const coordinatorPartitions = String(Math.min(brokers, 3));
  return new Map([
    ['test.timing.enable', 'true'],
    // Allow session timeouts below Kafka's minimum of 6 s.
    ['group.min.session.timeout.ms', '100'],
    ['group.consumer.min.session.timeout.ms', '100'],
    ['group.consumer.min.heartbeat.interval.ms', '10'],
    // Fence a broker after 1 s without heartbeats. Outside of test clusters, the default is 3 s.
    ['broker.session.timeout.ms', '1000'],
    ['broker.heartbeat.interval.ms', '200'],
    ['controller.quorum.election.timeout.ms', '150'],
    ['controller.quorum.election.backoff.max.ms', '100'],
    ['controller.quorum.fetch.timeout.ms', '800'],
    // Use fewer partitions for each internal topic than Kafka's default of 50.
    ['offsets.topic.num.partitions', coordinatorPartitions],
    ['transaction.state.log.num.partitions', coordinatorPartitions],
    ['share.coordinator.state.topic.num.partitions', coordinatorPartitions],
    // Remove the data of deleted topics from memory after 1 s instead of 1 minute.
    ['log.segment.delete.delay.ms', '1000'],
  ]);
}
