import { type HttpAccess, readHttpAccess } from '#http';
import { type GatewayConnection, passwordMechanisms } from '#http/gateway/index.ts';
import { readConfig } from '#metadata';
import { type Address, type Disk, formatAddress, isLoopback, loopbackHosts } from '#platform';
import { parsePort } from '../addresses.ts';
import { parseListenHost } from '../broker/listeners.ts';
import { loadEnvironment, readSettings } from '../broker/settings.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { type ClientSettings, readClientSettings, readCredentialsIn } from '../client-settings.ts';
import { type AdminFlags, readBootstrapServers } from '../common/admin-flags.ts';
import { exitCodes } from '../exit-codes.ts';
import type { HostEnvironment } from '../host-environment.ts';
import { printNotice } from '../print.ts';

export interface GatewayFlags extends AdminFlags {
  bootstrapServers?: string;
  port: string;
  listen?: string[];
  insecure?: boolean;
  config?: string[];
  logLevel: string;
}

/** The settings of a gateway, from its flags, its client settings and its environment. */
export interface GatewaySettings {
  readonly cluster: GatewayConnection;
  readonly hosts: readonly string[];
  readonly port: number;
  readonly access: HttpAccess;
  /** The settings of the HTTP server. Its certificate is in `ssl.*`. */
  readonly properties: ReadonlyMap<string, string>;
}

/** @throws CliError, UsageError */
export async function readGatewaySettings(flags: GatewayFlags, host: HostEnvironment, disk: Disk): Promise<GatewaySettings> {
  const bootstrapServer = flags.bootstrapServers ?? flags.bootstrapServer;
  const bootstrap = readBootstrapServers({ ...flags, ...(bootstrapServer !== undefined && { bootstrapServer }) }, host.environment);
  const cluster = await readCluster(bootstrap, readClientSettings(flags, host.environment, disk), flags);
  const hosts = flags.listen?.map(parseListenHost) ?? loopbackHosts;
  const port = parsePort('--port', flags.port, 0);
  requireLoginOrLoopback(hosts, cluster, flags);
  const properties = await readServerSettings(flags.config ?? [], host, disk);
  return { cluster, hosts, port, properties, access: readHttpAccess(properties, [host.hostName, ...hosts]) };
}

/** Formats the bootstrap servers for messages. */
export function formatServers(bootstrap: readonly Address[]): string {
  return bootstrap.map(formatAddress).join(',');
}

const howToLend = 'To let requests without a login use it, pass its file with --command-config, and add --insecure';

/**
 * Reads how the gateway connects to the cluster. Client settings give addresses and trust. Their login serves requests without a login only
 * if the command line both names the file and has --insecure, because the shell of an operator often has the admin's settings.
 * @throws CliError
 */
async function readCluster(
  bootstrap: readonly Address[],
  { settings, source }: ClientSettings,
  flags: GatewayFlags,
): Promise<GatewayConnection> {
  const protocol = settings.get('security.protocol')?.trim().toUpperCase() ?? '';
  const usesSasl = protocol.startsWith('SASL_');
  const hasLogin = ['sasl.username', 'sasl.jaas.config', 'sasl.oauthbearer.token.endpoint.url'].some((name) => settings.has(name));
  const lendsLogin = Boolean(flags.commandConfig && flags.insecure);
  const own = new Map(settings);
  if (usesSasl && !(hasLogin && lendsLogin)) {
    own.set('security.protocol', protocol.slice('SASL_'.length));
    // Remove the user, or the command would ask for its password.
    own.delete('sasl.username');
    if (hasLogin) printNotice(`note: all HTTP clients must log in. The gateway ignores the login in ${source}. ${howToLend}.`);
  }
  const { tls, sasl } = await readCredentialsIn({ settings: own, source });
  // Without SASL, a client certificate is the login of every request.
  if (!usesSasl && tls?.cert !== undefined && !lendsLogin)
    throw new CliError(`${source}: every HTTP client would get the login of this client certificate. ${howToLend}.`, exitCodes.usage);
  const mechanism = passwordMechanisms.find((name) => name === settings.get('sasl.mechanism')?.trim());
  return { bootstrap, tls, usesSasl, sasl, mechanism };
}

/** If clients need no login, rejects a listen address that other machines can reach, unless --insecure is set. @throws UsageError */
function requireLoginOrLoopback(hosts: readonly string[], { usesSasl, sasl }: GatewayConnection, { insecure = false }: GatewayFlags): void {
  const open = hosts.find((host) => !isLoopback(host));
  if (open === undefined || insecure || (usesSasl && sasl === undefined)) return;
  throw new UsageError(
    '--listen',
    open,
    'everyone who can reach the port could use the cluster without a login',
    'Add --insecure if that is intended. Otherwise use --command-config with security.protocol=SASL_SSL, so that all clients must log in',
  );
}

/**
 * Reads the settings of the HTTP server from --config flags and from the environment. The `ssl.*` settings are read only from flags.
 * @throws UsageError
 */
async function readServerSettings(flags: readonly string[], host: HostEnvironment, disk: Disk): Promise<ReadonlyMap<string, string>> {
  const environment = await loadEnvironment(host.environment, flags);
  const { properties, sources } = readSettings(disk, { flags, environment });
  const isServerSetting = (name: string) =>
    name === 'cluster.name' ||
    name.startsWith('http.') ||
    name.startsWith('schema.registry.') ||
    (name.startsWith('ssl.') && sources.get(name) === '--config');
  const other = [...properties.keys()].find((name) => !isServerSetting(name) && sources.get(name) === '--config');
  if (other !== undefined)
    throw new UsageError(
      '--config',
      `${other}=${properties.get(other)}`,
      'a gateway supports only the settings cluster.name, http.*, schema.registry.* and ssl.*',
    );
  const own = new Map([...properties].filter(([name]) => isServerSetting(name)));
  if (readConfig('broker', own, 'ssl.client.auth') === 'required')
    throw new UsageError(
      '--config',
      'ssl.client.auth=required',
      'a gateway does not check client certificates',
      'Remove it, and require the certificates in a reverse proxy',
    );
  return own;
}
