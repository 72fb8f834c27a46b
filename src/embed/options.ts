import type { InitOptions, Topics } from '#init';
import { brokerConfigs, findSimilarNames } from '#metadata';
import type { Logger } from '#platform';
import { checkOptionNames } from './names.ts';
import { OptionError } from './option-error.ts';
import { checkSecurityOptions, type SecurityOptions } from './security/security-options.ts';

export interface ClusterOptions {
  /** Number of brokers. Their ids start at 1. Default 1. */
  readonly brokers?: number;
  /** Topics to create at startup. {@link KafkaCluster.reset} creates them again. */
  readonly topics?: Topics;
  /**
   * An init file (YAML or JSON), or its content: topics, settings, users, ACLs and seed records. Its users and ACLs need the option
   * {@link security}, which may be `{}`. {@link KafkaCluster.reset} restores all of them.
   */
  readonly init?: string | { readonly href: string } | InitOptions;
  /**
   * Where to store data: 'memory' (the default) or 'disk'. Without {@link directory}, 'disk' uses a temporary directory that is removed
   * when the cluster is closed.
   */
  readonly storage?: 'memory' | 'disk';
  /**
   * The parent of the brokers' data directories `1`, `2` and so on, as for `kafka-lite-cluster up --data`. If these directories contain
   * data from an earlier run, the cluster starts with that data.
   */
  readonly directory?: string;
  /** The port of the first broker. The other brokers use the next ports. Default 0: the system chooses a port for each broker. */
  readonly port?: number;
  /**
   * The address to listen on. Default 127.0.0.1. With '0.0.0.0' or '::', containers and other machines can connect, and the brokers
   * advertise to each client the address that it connected to.
   */
  readonly host?: string;
  /** The host name or address to advertise to clients, as in 'host.docker.internal'. Default: {@link host}. */
  readonly advertise?: string;
  /** Seed for random values such as topic ids and member ids. Default: a different seed each time. */
  readonly seed?: number | string;
  /** TLS, logins and ACLs, as in `{ users: { alice: 'secret' } }`. By default, everyone may connect without a login. */
  readonly security?: SecurityOptions;
  /** Kafka's broker configs, as in server.properties. They override the defaults of test clusters. */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
  /** A logger with the interface of pino for the brokers' logs. Default: no logging. */
  readonly logger?: Logger;
  /** A directory written by {@link KafkaCluster.snapshot}. The cluster starts with its data and does not change the snapshot. */
  readonly fromSnapshot?: string;
  /** Startup timeout in milliseconds. Default 30,000. */
  readonly timeout?: number;
  /** Aborts the startup, or closes the running cluster. */
  readonly signal?: AbortSignal;
}

const optionNames: Record<keyof ClusterOptions, true> = {
  brokers: true,
  topics: true,
  init: true,
  storage: true,
  directory: true,
  port: true,
  host: true,
  advertise: true,
  seed: true,
  security: true,
  config: true,
  logger: true,
  fromSnapshot: true,
  timeout: true,
  signal: true,
};
const maxBrokers = 9;
const maxPort = 65_535;

/** @throws OptionError */
export function checkOptions(options: ClusterOptions): void {
  checkOptionNames(options, optionNames);
  const { brokers, port, storage, directory, timeout, config = {}, fromSnapshot, security } = options;
  if (brokers !== undefined && !isIntegerBetween(brokers, 1, maxBrokers))
    throw new OptionError('brokers', brokers, `must be an integer from 1 to ${maxBrokers}`);
  if (brokers !== undefined && fromSnapshot !== undefined)
    throw new OptionError('brokers', brokers, 'fromSnapshot determines the number of brokers', 'Remove one of the two options');
  const last = maxPort - (brokers ?? 1) + 1;
  if (port !== undefined && !isIntegerBetween(port, 0, last))
    throw new OptionError('port', port, `must be an integer from 0 to ${last}, because the brokers use consecutive ports`);
  if (storage !== undefined && storage !== 'memory' && storage !== 'disk')
    throw new OptionError('storage', storage, "must be 'memory' or 'disk'");
  if (storage === 'memory' && directory !== undefined)
    throw new OptionError('directory', directory, "storage: 'memory' writes nothing to disk", "Remove storage, or set it to 'disk'");
  if (timeout !== undefined && !(timeout > 0)) throw new OptionError('timeout', timeout, 'must be more than 0 milliseconds');
  if (security !== undefined) checkSecurityOptions(security);
  for (const [name, value] of Object.entries(config)) checkConfigName(name, value);
}

/**
 * Rejects unknown broker settings, so that a misspelled name fails the test. A broker would ignore the unknown setting, as in Kafka.
 * @throws OptionError with similar names
 */
function checkConfigName(name: string, value: unknown): void {
  if (brokerConfigs.has(name)) return;
  const similar = findSimilarNames(name, [...brokerConfigs.keys()]);
  const fix = similar.length === 0 ? "Use the names of Kafka's server.properties" : `Did you mean ${similar.join(' or ')}?`;
  throw new OptionError(`config.${name}`, value, 'unknown broker setting', fix);
}

function isIntegerBetween(value: number, min: number, max: number): boolean {
  return Number.isInteger(value) && value >= min && value <= max;
}
