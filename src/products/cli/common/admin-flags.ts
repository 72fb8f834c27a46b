import { readBrokerAddress, runsInImage } from '#container/status.ts';
import { type Address, nodePlatform } from '#platform';
import { parseAddress, splitAddresses } from '../addresses.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { type ClientSettingsFlags, readClientSettings } from '../client-settings.ts';
import { exitCodes } from '../exit-codes.ts';

const bootstrapServersVariable = 'KAFKA_BOOTSTRAP_SERVERS';
/** The first broker that `up` starts. */
const localBroker: Address = { host: 'localhost', port: 8080 };

/** Flags of all commands that connect to a running cluster. */
export interface AdminFlags extends ClientSettingsFlags {
  bootstrapServer?: string;
  json?: boolean;
}

/** True if a flag or the environment specifies bootstrap servers. */
export function hasBootstrapServers(flags: AdminFlags, environment: NodeJS.ProcessEnv = process.env): boolean {
  return flags.bootstrapServer !== undefined || defaultBootstrapServers(flags, environment) !== undefined;
}

/**
 * Finds the default bootstrap servers. Tries the file of --command-config first, and then KAFKA_BOOTSTRAP_SERVERS, which tools such as `up
 * -- COMMAND` set. In the container image, falls back to the container's own broker.
 */
function defaultBootstrapServers(flags: AdminFlags, environment: NodeJS.ProcessEnv): { value: string; source: string } | undefined {
  const { settings, source } = readClientSettings(flags, environment);
  const configured = settings.get('bootstrap.servers');
  if (configured) return { value: configured, source: `${source}: bootstrap.servers` };
  const value = environment[bootstrapServersVariable];
  if (value) return { value, source: bootstrapServersVariable };
  const own = runsInImage(environment) ? readBrokerAddress(nodePlatform().disk) : undefined;
  return own === undefined ? undefined : { value: own, source: 'the broker of this container' };
}

/**
 * Whether a command defaults to the cluster of `up` on this machine. This is the case if the command has neither an address nor client
 * settings. With client settings, an explicit address is required, so that the login is not sent to the wrong program.
 */
export function usesLocalBroker(flags: AdminFlags, environment: NodeJS.ProcessEnv = process.env): boolean {
  return !hasBootstrapServers(flags, environment) && readClientSettings(flags, environment).settings.size === 0;
}

/** Returns the bootstrap servers of {@link readBootstrapServers}, or localhost:8080 if {@link usesLocalBroker}. @throws CliError, UsageError */
export function bootstrapServersOf(flags: AdminFlags, environment: NodeJS.ProcessEnv = process.env): Address[] {
  return usesLocalBroker(flags, environment) ? [localBroker] : readBootstrapServers(flags, environment);
}

/** Reads the bootstrap servers from --bootstrap-server, --command-config or KAFKA_BOOTSTRAP_SERVERS. @throws CliError, UsageError */
export function readBootstrapServers(flags: AdminFlags, environment: NodeJS.ProcessEnv = process.env): Address[] {
  const flag = flags.bootstrapServer;
  const servers = flag === undefined ? defaultBootstrapServers(flags, environment) : { value: flag, source: '--bootstrap-server' };
  if (servers === undefined)
    throw new CliError(
      `--bootstrap-server is missing. Use for example --bootstrap-server=localhost:8080, or set ${bootstrapServersVariable}.`,
      exitCodes.usage,
    );
  const { value, source } = servers;
  const entries = splitAddresses(value)
    // Testcontainers adds a protocol prefix such as PLAINTEXT:// to the address. Ignore the prefix, as Kafka's clients do.
    .map((entry) => entry.replace(/^(PLAINTEXT|SSL|SASL_PLAINTEXT|SASL_SSL):\/\//i, ''));
  if (entries.length === 0) throw new UsageError(source, value, 'the list is empty');
  return entries.map((entry) => parseAddress(source, entry));
}
