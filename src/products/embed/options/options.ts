import type { InitOptions, Schemas, Topics } from '#init';
import { findMisspelledBrokerConfig, isKnownBrokerConfig } from '#metadata';
import { explainInvalidHost, type Logger } from '#platform';
import { parseSetting } from '#text';
import { OptionError } from '../arguments/option-error.ts';
import {
  abortSignal,
  checkedElsewhere,
  type Fields,
  hasMethods,
  integer,
  mapOf,
  oneOf,
  options,
  type Rule,
  rule,
  text,
} from '../arguments/rules.ts';
import { type RestoreOptions, restoreRule } from './restore-options.ts';
import { type SecurityOptions, securityOptionsRule } from './security/security-options.ts';

/** Only the options that docs/compatibility.md lists are stable. */
export interface ClusterOptions {
  /** Number of brokers. Their ids start at 1. Default 1. */
  readonly brokers?: number;
  /** Topics to create at startup. {@link KafkaCluster.reset} creates them again. */
  readonly topics?: Topics;
  /**
   * Schemas to register at startup, by subject, as in `{ 'orders-value': 'order.avsc' }`. {@link KafkaCluster.reset} registers them again,
   * with the same ids.
   */
  readonly schemas?: Schemas;
  /**
   * An init file (YAML or JSON), or its content: topics, schemas, settings, users, ACLs and seed records. Its users and ACLs need the option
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
   * data from an earlier run, the cluster starts with that data. A reset fails if `up` or `broker` has used them.
   */
  readonly directory?: string;
  /** The port of the first broker. The other brokers use the next ports. Default 0: the system chooses a port for each broker. */
  readonly port?: number;
  /** The port of {@link KafkaCluster.controlUrl}. Default 0: the system chooses one. */
  readonly controlPort?: number;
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
  /**
   * A backup to start from: the URL of the backup, or an object with more options. The cluster only reads the bucket, and makes no backup
   * of its own.
   */
  readonly restore?: string | RestoreOptions;
  /** Startup timeout in milliseconds. Default 30,000. */
  readonly timeout?: number;
  /** Aborts the startup, or closes the running cluster. */
  readonly signal?: AbortSignal;
}

export interface UseClusterOptions extends ClusterOptions {
  /** True to reset the cluster before each test, unless another test is still running. Default true. */
  readonly reset?: boolean;
}

const maxBrokers = 9;
const maxPort = 65_535;
const settingValue = rule('a string, a number or a boolean', (value) => ['string', 'number', 'boolean'].includes(typeof value));

/**
 * Rejects unknown broker settings, so that a misspelled name fails the test. Without this check, the broker would ignore the setting, as
 * Apache Kafka does.
 */
const setting: Rule = (value, path) => {
  const name = path.slice('config.'.length);
  if (!isKnownBrokerConfig(name)) {
    const similar = findMisspelledBrokerConfig(name);
    const fix = similar.length === 0 ? "Use the names of Kafka's server.properties" : `Did you mean ${similar.join(' or ')}?`;
    throw new OptionError(path, value, 'unknown broker setting', fix);
  }
  settingValue(value, path);
  const { problem } = parseSetting(name, String(value));
  if (problem !== undefined) throw new OptionError(path, value, problem);
};

export const clusterOptionRules: Fields<ClusterOptions> = {
  brokers: integer(1, maxBrokers),
  topics: checkedElsewhere,
  schemas: checkedElsewhere,
  init: checkedElsewhere,
  storage: oneOf('memory', 'disk'),
  directory: text,
  port: integer(0, maxPort),
  controlPort: integer(0, maxPort),
  host: text,
  advertise: rule(
    'a host without a port',
    (value) => typeof value === 'string' && !/^[^:]*:\d+$/.test(value) && explainInvalidHost(value) === undefined,
  ),
  seed: rule('a number or a string', (value) => typeof value === 'string' || Number.isFinite(value)),
  security: securityOptionsRule,
  config: mapOf(setting),
  logger: rule('an object with the methods debug, info, warn, error and child', (value) =>
    hasMethods(value, ['debug', 'info', 'warn', 'error', 'child']),
  ),
  fromSnapshot: text,
  restore: restoreRule,
  timeout: rule('more than 0 milliseconds', (value) => typeof value === 'number' && value > 0),
  signal: abortSignal,
};

/** Checks the options that `readSetUp` does not check. @throws OptionError */
export function checkOptions(given: ClusterOptions): void {
  options(clusterOptionRules)(given, '');
  const { brokers, port = 0, storage, directory, fromSnapshot } = given;
  if (brokers !== undefined && fromSnapshot !== undefined)
    throw new OptionError('brokers', brokers, 'fromSnapshot determines the number of brokers', 'Remove one of the two options');
  if (given.restore !== undefined && fromSnapshot !== undefined)
    throw new OptionError('fromSnapshot', fromSnapshot, 'cannot be combined with restore', 'Remove one of the two options');
  const last = maxPort - (brokers ?? 1) + 1;
  if (port > last) throw new OptionError('port', port, `must be an integer from 0 to ${last}, because the brokers use consecutive ports`);
  if (storage === 'memory' && directory !== undefined)
    throw new OptionError('directory', directory, "storage: 'memory' writes nothing to disk", "Remove storage, or set it to 'disk'");
}
