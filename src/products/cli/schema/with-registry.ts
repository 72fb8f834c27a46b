import { formatAddress, nodePlatform } from '#platform';
import { ifFound, isNotFound, RegistryError, RemoteRegistry, type SchemaRegistry } from '#schemas';
import type { ClientCredentials } from '#security';
import { CliError, UsageError } from '../cli-error.ts';
import { describeLogin, loginHint, readClientSettings, readCredentials, readCredentialsIn } from '../client-settings.ts';
import { type AdminFlags, bootstrapServersOf, usesLocalBroker } from '../common/admin-flags.ts';
import { notFoundMessage } from '../common/did-you-mean.ts';
import { registryTransport } from '../common/registry-transport.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';

/** The timeout is long, because a broker loads all schemas before it answers its first registry request. */
const timeoutMs = 30_000;

export interface RegistryFlags extends AdminFlags {
  registry?: string;
  registryConfig?: string;
}

/**
 * Runs a command with the built-in registry of the brokers, or with the registry that --registry names. @throws CliError for each error of
 * the registry
 */
export async function withRegistry<T>(flags: RegistryFlags, run: (registry: RemoteRegistry) => Promise<T>): Promise<T> {
  const registry = await connect(flags);
  try {
    return await run(registry);
  } catch (error) {
    if (!(error instanceof RegistryError)) throw error;
    throw toCliError(error, await findHint(error, flags));
  }
}

async function connect(flags: RegistryFlags): Promise<RemoteRegistry> {
  const { registry, registryConfig } = flags;
  if (registry === undefined) {
    if (registryConfig !== undefined)
      throw new UsageError('--registry-config', registryConfig, 'needs --registry', 'For brokers, use --command-config');
    const addresses = bootstrapServersOf(flags);
    const credentials = await readCredentials(flags);
    const scheme = credentials.tls === undefined ? 'http' : 'https';
    return createRegistry(addresses.map((address) => `${scheme}://${formatAddress(address)}`).join(), credentials);
  }
  if (flags.bootstrapServer !== undefined)
    throw new CliError('--registry cannot be combined with --bootstrap-server. Remove one of the two flags.', exitCodes.usage);
  if (flags.commandConfig) throw new UsageError('--command-config', flags.commandConfig, 'is only for brokers', 'Use --registry-config');
  return connectToUrl(registry, '--registry-config', registryConfig);
}

/**
 * Creates a client for the registry at a URL. The client never sends the Kafka credentials, because the registry may belong to someone
 * else.
 * @param file a properties file as for Confluent's clients. The prefix `schema.registry.` is optional
 * @throws CliError
 */
export async function connectToUrl(url: string, flag: string, file: string | undefined): Promise<RemoteRegistry> {
  const { settings: all, source } = readClientSettings({ commandConfig: file ?? null }, process.env, nodePlatform().disk, flag);
  const prefixed = [...all].flatMap(([name, value]) => (name.startsWith('schema.registry.') ? [[name.slice(16), value] as const] : []));
  const settings = new Map([...all, ...prefixed]);
  const sslSettings = new Map([...settings].filter(([name]) => name.startsWith('ssl.')));
  if (sslSettings.size > 0) sslSettings.set('security.protocol', 'SSL');
  const { tls } = await readCredentialsIn({ settings: sslSettings, source });
  const token = settings.get('bearer.auth.token');
  const authorization = token === undefined ? undefined : async () => `Bearer ${token}`;
  return createRegistry(url, { ...(tls && { tls }), ...(authorization && { authorization }) }, settings.get('basic.auth.user.info'));
}

function createRegistry(url: string, credentials: ClientCredentials, userInfo?: string): RemoteRegistry {
  try {
    return new RemoteRegistry({ url, userInfo, timeoutMs, transport: registryTransport(credentials) });
  } catch (error) {
    throw error instanceof RegistryError ? new CliError(error.message, exitCodes.usage, { cause: error }) : error;
  }
}

async function findHint(error: RegistryError, flags: RegistryFlags): Promise<string> {
  if (flags.registry !== undefined) return error.status === 401 ? ' Put the login into the file of --registry-config.' : '';
  if (error.status === 401) return (await describeLogin(flags)) || loginHint(nodePlatform().disk);
  if (!error.is('FORWARDING_FAILED')) return '';
  if (usesLocalBroker(flags))
    return ' To start a cluster there, run `kafka-lite-cluster up`. For another cluster, use --bootstrap-server or --registry.';
  return ' Check that a broker is running at this address, and whether it needs TLS. For another kind of registry, use --registry.';
}

/** @param hint sentences to append, with a space before each */
export function toCliError(error: RegistryError, hint = ''): CliError {
  return new CliError(error.message.replace(/(?<![.?])$/, '.') + hint, exitCodeOf(error), { cause: error });
}

function exitCodeOf(error: RegistryError): ExitCode {
  if (error.is('INCOMPATIBLE_SCHEMA')) return exitCodes.incompatible;
  if (error.is('INVALID_SCHEMA') || error.is('SCHEMA_TOO_LARGE') || error.is('INVALID_RULE_SET')) return exitCodes.invalidSchema;
  if (error.is('INVALID_SUBJECT') || error.is('INVALID_VERSION')) return exitCodes.usage;
  if (isNotFound(error)) return exitCodes.notFound;
  return error.status >= 500 || error.status === 429 ? exitCodes.notReady : exitCodes.failed;
}

/** A 404 without a registry error code does not count as "not found". It means that the address does not belong to a registry. */
/** Replaces the error for an unknown subject or version with an error that suggests existing subjects or versions. */
export async function explainNotFound(registry: SchemaRegistry, subject: string, error: unknown): Promise<never> {
  if (!(error instanceof RegistryError && isNotFound(error))) throw error;
  const versions = await ifFound(registry.listVersions(subject));
  const fail = (message: string) => new CliError(message, exitCodes.notFound, { cause: error });
  if (versions !== undefined) throw fail(`${toCliError(error).message} Versions of ${subject}: ${versions.join(', ')}.`);
  const subjects = await registry.listSubjects();
  if (subjects.includes(`${subject}-value`)) throw fail(`Subject "${subject}" does not exist. Did you mean "${subject}-value"?`);
  if (await ifFound(registry.listVersions(subject, { deleted: true })))
    throw fail(`Subject "${subject}" is soft-deleted. "schema list --deleted" shows its versions.`);
  throw fail(notFoundMessage('subject', subject, subjects));
}
