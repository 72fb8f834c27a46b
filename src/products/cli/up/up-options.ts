import type { EnvironmentSettings } from '#container';
import { type Disk, loopbackHosts, maxPort } from '#platform';
import type { SecurityFiles } from '#security';
import { containerMemoryNotes, containerMemoryPerBroker, heapLimitEnvironment, type PlannedBroker } from '#supervisor';
import { namesPipe } from '#text';
import { commandLine } from '#util';
import { parsePort } from '../addresses.ts';
import type { SharedBrokerFlags } from '../broker/flags.ts';
import { parseAdvertise } from '../broker/listeners.ts';
import { acknowledgesBeforeSync, emptyEnvironment, readSettings } from '../broker/settings.ts';
import { UsageError } from '../cli-error.ts';
import { parseLogLevel } from '../common/log-level-flag.ts';
import { checkClusterDirectory, defaultDataDirectory, hasBrokerData, idsWithData, maxBrokers, nameBrokers } from '../data-directories.ts';
import { parseIntegerFlag } from '../integer-flag.ts';

/** The flags of `up` as parsed by commander. */
export interface UpFlags extends SharedBrokerFlags {
  /** True for `up -- COMMAND`. */
  isForTests?: boolean;
  count: string;
  port: string;
  controlPort?: string;
  json?: boolean;
  detach?: boolean;
}

/** The cluster to be started by `up`. */
export interface ClusterPlan {
  brokers: readonly PlannedBroker[];
  /** The parent of the brokers' data directories; undefined if all data is in memory. */
  dataDirectory: string | undefined;
  /** True if acknowledged records survive a power failure. */
  isDurable: boolean;
  /** The addresses that the brokers listen on. */
  hosts: readonly string[];
  /** The host advertised to clients. If undefined, each client is told the host that it connected to. */
  advertisedHost: string | undefined;
  /** The configs that all brokers get. */
  properties: ReadonlyMap<string, string>;
  /** Warnings to print before the brokers start. */
  notes: readonly string[];
  /** The CA and the client settings of a secure cluster. */
  securityFiles?: SecurityFiles | undefined;
  /** The value of --control-port. */
  controlPort?: number | undefined;
  /** The URL of the control port, once it is open. Only a cluster in memory has one. */
  controlUrl?: string | undefined;
  /** The location of the bucket. */
  bucket?: string | undefined;
}

/** Determines from the flags of `up` which brokers to start, and with which arguments. @throws UsageError, CliError */
export function planCluster(flags: UpFlags, disk: Disk, environment: EnvironmentSettings = emptyEnvironment): ClusterPlan {
  const count = parseIntegerFlag('--count', flags.count, 1, maxBrokers);
  const firstPort = parsePort('--port', flags.port);
  if (firstPort + count - 1 > maxPort)
    throw new UsageError(
      '--port',
      flags.port,
      `${count} brokers need ports up to ${firstPort + count - 1}, but the largest port is ${maxPort}`,
    );
  if (flags.memory && flags.data !== undefined) {
    throw new UsageError('--data', flags.data, 'cannot be combined with --memory', 'Remove one of the two');
  }
  if (flags.controlPort !== undefined && !flags.memory)
    throw new UsageError('--control-port', flags.controlPort, 'needs --memory, because it offers a reset of the cluster');
  parseLogLevel(flags.logLevel);
  if (flags.properties !== undefined && namesPipe(flags.properties))
    throw new UsageError('--properties', flags.properties, 'cannot be a pipe, because each broker reads it again', 'Save it in a file');
  const { properties } = readSettings(disk, { file: flags.properties, flags: flags.config ?? [], environment });

  if (flags.isForTests && !properties.has('test.timing.enable'))
    flags = { ...flags, config: [...(flags.config ?? []), 'test.timing.enable=true'] };
  const dataDirectory = flags.memory ? undefined : (flags.data ?? defaultDataDirectory(disk));
  if (dataDirectory !== undefined) checkClusterDirectory(disk, dataDirectory);
  const advertisedHost = flags.advertise === undefined ? undefined : parseAdvertisedHost(flags.advertise);
  const listen = flags.listen === undefined ? [] : withLoopback(flags.listen);
  const ids = Array.from({ length: count }, (_, index) => index + 1);
  const portOf = (id: number) => firstPort + id - 1;
  const containerBytes = containerMemoryPerBroker(count);
  const environmentOfBrokers = heapLimitEnvironment(properties, containerBytes);
  const brokers = ids.map((id) => {
    const directory = dataDirectory === undefined ? undefined : `${dataDirectory}/${id}`;
    const peers = ids.filter((other) => other !== id).map((other) => `localhost:${portOf(other)}`);
    return {
      id,
      port: portOf(id),
      directory,
      hasData: directory !== undefined && hasBrokerData(disk, directory),
      ...(environmentOfBrokers !== undefined && { environment: environmentOfBrokers }),
      args: brokerArgs({ ...flags, listen }, { id, port: portOf(id), peers, directory }),
    };
  });
  return {
    brokers,
    dataDirectory,
    isDurable: dataDirectory !== undefined && !acknowledgesBeforeSync(properties),
    hosts: listen.length === 0 ? loopbackHosts : listen,
    advertisedHost,
    properties,
    ...(flags.controlPort !== undefined && { controlPort: parseIntegerFlag('--control-port', flags.controlPort, 0, maxPort) }),
    notes: [
      ...environment.notes,
      ...containerMemoryNotes(properties, containerBytes),
      ...(advertisedHost !== undefined && listen.length === 0 ? loopbackOnlyNotes(advertisedHost) : []),
      ...(dataDirectory === undefined ? [] : unusedDataNotes(dataDirectory, count, disk)),
    ],
  };
}

function brokerArgs(
  flags: UpFlags,
  broker: { id: number; port: number; peers: readonly string[]; directory: string | undefined },
): string[] {
  return [
    'broker',
    '--supervised',
    `--id=${broker.id}`,
    `--port=${broker.port}`,
    `--peers=${broker.peers.join(',')}`,
    broker.directory === undefined ? '--memory' : `--data=${broker.directory}`,
    `--log-level=${flags.logLevel}`,
    ...(flags.listen ?? []).map((host) => `--listen=${host}`),
    ...(flags.insecure ? ['--insecure'] : []),
    ...(flags.advertise === undefined ? [] : [`--advertise=${flags.advertise}`]),
    ...(flags.config ?? []).map((setting) => `--config=${setting}`),
    ...(flags.properties === undefined ? [] : [`--properties=${flags.properties}`]),
    ...(flags.init === undefined ? [] : [`--init=${flags.init}`]),
    ...(flags.bucket === undefined ? [] : [`--bucket=${flags.bucket}`]),
    ...(flags.bucketKeyFile === undefined ? [] : [`--bucket-key-file=${flags.bucketKeyFile}`]),
  ];
}

/** Parses --advertise of `up`. @throws UsageError if it contains a port */
function parseAdvertisedHost(text: string): string {
  const { host, port } = parseAdvertise(text);
  if (port !== undefined)
    throw new UsageError(
      '--advertise',
      text,
      'use a host without a port, because each broker advertises the port that it listens on',
      `Use --advertise=${text.slice(0, text.lastIndexOf(':'))}, or start each broker with the broker command if ports are mapped`,
    );
  return host;
}

function loopbackOnlyNotes(host: string): string[] {
  // Docker Desktop forwards this name to loopback, so --listen would needlessly open the port to the network.
  if (host === 'host.docker.internal') return [];
  return [
    `--advertise=${host}: the brokers listen only on loopback, so clients on other machines cannot connect. Use --listen=0.0.0.0 to allow them.`,
  ];
}

/** Adds loopback addresses to the hosts to listen on, because the brokers of `up` connect to each other over loopback. */
function withLoopback(hosts: readonly string[]): string[] {
  const includesLoopback = hosts.some((host) => ['0.0.0.0', '::', '[::]', 'localhost', ...loopbackHosts].includes(host));
  return includesLoopback ? [...hosts] : [...hosts, ...loopbackHosts];
}

/**
 * Warns if an earlier run had more brokers. The additional brokers are not started, so their replicas are offline and the metadata quorum
 * lacks their votes. If the quorum would have no majority, `checkMajority` fails.
 */
function unusedDataNotes(dataDirectory: string, count: number, disk: Disk): string[] {
  const unused = idsWithData(disk, dataDirectory).filter((id) => id > count);
  const largest = unused.at(-1);
  if (largest === undefined) return [];
  return [
    `${dataDirectory} also has data of ${nameBrokers(unused)}. Use --count=${largest} to start them too, or remove them from the cluster: ${commandLine`cluster retire ${unused}`}. If they are retired, you can delete their data.`,
  ];
}
