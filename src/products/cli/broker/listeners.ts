import { type MoreListener, rolesOf } from '#broker';
import type { ConfigTexts } from '#metadata';
import { type Address, explainInvalidHost, isLoopback, loopbackHosts, wildcardAddresses } from '#platform';
import { splitList } from '#text';
import { parsePort } from '../addresses.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { exitCodes } from '../exit-codes.ts';

/** The listeners of a broker and their advertised addresses, from flags and Kafka's settings. */
export interface Listeners {
  /** The name of the inter-broker listener. */
  readonly name: string;
  readonly port: number;
  readonly hosts: readonly string[];
  /** The advertised address of the inter-broker listener; undefined if none is configured. */
  readonly advertised: { readonly host: string; readonly port: number | undefined } | undefined;
  readonly more: readonly MoreListener[];
}

/** One entry of the setting `listeners`. A listener without a host listens on all addresses. */
interface ListenerEntry {
  readonly name: string;
  readonly hosts: readonly string[];
  readonly port: number;
}

const defaultListenerName = 'PLAINTEXT';

/** Converts the names of listeners in the settings to upper case, as Kafka does. Other code can then compare them exactly. */
export function normalizeListenerNames(properties: Map<string, string>): void {
  for (const name of ['listeners', 'advertised.listeners', 'inter.broker.listener.name', 'controller.listener.names']) {
    const normalized = properties.get(name)?.replace(/(?<=^|,)[^:,]+(?=:\/\/|,|$)/g, (listener) => listener.toUpperCase());
    if (normalized !== undefined) properties.set(name, normalized);
  }
}

/**
 * Reads the listeners. Flags override settings: --port and --listen set the address of the inter-broker listener, --advertise its
 * advertised address.
 * @param hostName the name of this machine, which is advertised for entries of `advertised.listeners` without a host
 * @throws UsageError, CliError
 */
export function readListeners(
  flags: { port?: string; listen?: string[]; advertise?: string },
  properties: ConfigTexts,
  hostName = 'localhost',
): Listeners {
  const listed = parseListeners('listeners', properties);
  const controllers = new Set(splitList(properties.get('controller.listener.names')));
  const main = findMainListener(listed, controllers, properties);
  // Like in Kafka, a listener without a name is named after its protocol.
  const name = main?.name ?? properties.get('security.inter.broker.protocol') ?? defaultListenerName;
  const port = flags.port === undefined ? main?.port : parsePort('--port', flags.port, 0);
  if (port === undefined) throw new CliError('--port is missing. See --help.', exitCodes.usage);
  const hosts = flags.listen?.map(parseListenHost) ?? main?.hosts ?? loopbackHosts;
  const others = listed.filter((listener) => listener !== main && listener.port !== port);
  const advertised = advertisedListeners(properties, [name, ...others.map((other) => other.name)], hostName);
  const advertisedMain = advertised.get(name);
  return {
    name,
    port,
    hosts,
    advertised: flags.advertise === undefined ? advertisedMain : parseAdvertise(flags.advertise),
    more: others.map((other) => ({
      ...other,
      advertised: controllers.has(other.name)
        ? undefined
        : (advertised.get(other.name) ?? (advertised.size > 0 ? undefined : defaultAdvertisedAddress(other))),
    })),
  };
}

/**
 * Finds the inter-broker listener. As in Kafka, the settings can name it. Otherwise it is the first listener that is not a controller
 * listener. A controller-only node uses its controller listener.
 */
function findMainListener(
  listed: readonly ListenerEntry[],
  controllers: ReadonlySet<string>,
  properties: ConfigTexts,
): ListenerEntry | undefined {
  if (listed.length === 0) return undefined;
  if (!rolesOf(properties).isBroker) return listed.find(({ name }) => controllers.has(name)) ?? listed[0];
  const protocol =
    properties.get('security.inter.broker.protocol') ?? (controllers.has(defaultListenerName) ? undefined : defaultListenerName);
  const interBrokerName = properties.get('inter.broker.listener.name') ?? listed.find(({ name }) => name === protocol)?.name;
  const main = listed.find(({ name }) => (interBrokerName === undefined ? !controllers.has(name) : name === interBrokerName));
  if (main !== undefined) return main;
  if (interBrokerName === undefined) return listed[0];
  throw new UsageError(
    'inter.broker.listener.name',
    interBrokerName,
    'not in `listeners`',
    `Use one of ${listed.map(({ name }) => name).join(', ')}`,
  );
}

/** The default advertised address of a listener: the specific host that it listens on, or localhost. */
function defaultAdvertisedAddress({ hosts, port }: ListenerEntry): Address {
  return { host: findSpecificHost(hosts) ?? 'localhost', port };
}

/**
 * Returns the host name or address at which a listener must be reached. Returns undefined if the listener is reachable on localhost or on
 * all addresses. A listener on another loopback address, such as 127.0.0.2, is not reachable on localhost.
 */
export function findSpecificHost(hosts: readonly string[]): string | undefined {
  const external = hosts.find((host) => !isLoopback(host) && !wildcardAddresses.includes(host));
  const acceptsLocalhost = hosts.some((host) => wildcardAddresses.includes(host) || /^(127\.0\.0\.1|::1|(.*\.)?localhost)$/i.test(host));
  return external ?? (acceptsLocalhost ? undefined : hosts[0]);
}

function advertisedListeners(properties: ConfigTexts, names: readonly string[], hostName: string): Map<string, Address> {
  const advertised = new Map<string, Address>();
  for (const { name, hosts, port } of parseListeners('advertised.listeners', properties)) {
    const whole = properties.get('advertised.listeners')!;
    const host = hosts === wildcardAddresses ? hostName : hosts[0]!;
    if (!names.includes(name)) throw new UsageError('advertised.listeners', whole, `unknown listener ${name}`, `Use ${names.join(', ')}`);
    if (wildcardAddresses.includes(host)) throw new UsageError('advertised.listeners', whole, `${name} has no specific host`, 'Add a host');
    checkAdvertisedHost('advertised.listeners', whole, host);
    advertised.set(name, { host, port });
  }
  return advertised;
}

/**
 * Parses a list of listeners. Entries with the same name and port become one listener that listens on several addresses.
 * @throws UsageError
 */
function parseListeners(setting: string, properties: ConfigTexts): ListenerEntry[] {
  const text = properties.get(setting) ?? '';
  const listed: ListenerEntry[] = [];
  for (const entry of splitList(text)) {
    const [, name, bracketed, plain, port] = /^([\w.-]+):\/\/(?:\[([0-9a-fA-F:.%]*)\]|([^\s:/[\]]*)):([0-9]+)$/.exec(entry) ?? [];
    if (name === undefined)
      throw new UsageError(setting, text, `${entry} is not a listener`, 'Use NAME://host:port, for example PLAINTEXT://:9092');
    const host = bracketed ?? plain ?? '';
    const known = listed.find((other) => other.name === name);
    const hosts = host === '' ? wildcardAddresses : [host];
    if (known === undefined) listed.push({ name, hosts, port: parsePort(setting, port!, 1, text) });
    else if (known.port === Number(port)) listed[listed.indexOf(known)] = { ...known, hosts: [...known.hosts, ...hosts] };
    else throw new UsageError(setting, text, `${name} is listed twice with different ports`);
  }
  return listed;
}

/** Parses a host with an optional port. An IPv6 host needs brackets if a port follows. @throws UsageError */
export function parseAdvertise(text: string): { host: string; port: number | undefined } {
  const [, bracketed, plain, port] = /^(?:\[([0-9a-fA-F:.%]+)\]|([^\s:/[\]]+))(?::([0-9]+))?$/.exec(text) ?? [];
  const host = bracketed ?? plain ?? (/^[0-9a-fA-F:.%]+$/.test(text) ? text : undefined);
  if (host === undefined)
    throw new UsageError('--advertise', text, 'not a host', 'Use host or host:port, for example kafka.example.org:9092');
  if (wildcardAddresses.includes(host))
    throw new UsageError('--advertise', text, 'clients cannot connect to a wildcard address', 'Use a specific host');
  checkAdvertisedHost('--advertise', text, host);
  return { host, port: port === undefined ? undefined : parsePort('--advertise', port, 1, text) };
}

/**
 * Checks an advertised host. The controller has the same rule, and rejects the registration of a broker with an invalid host.
 * @throws UsageError
 */
function checkAdvertisedHost(flag: string, text: string, host: string): void {
  const fault = explainInvalidHost(host);
  if (fault !== undefined) throw new UsageError(flag, text, `the host is not valid: ${fault}`);
}

/** @throws UsageError */
export function parseListenHost(text: string): string {
  const host = /^\[(.*)\]$/.exec(text)?.[1] ?? text;
  if (host === '' || /[\s/]/.test(host) || /^[^:]*:[0-9]+$/.test(host)) {
    throw new UsageError(
      '--listen',
      text,
      'not a host',
      'Use a host without a port, for example --listen=0.0.0.0. Set the port with --port',
    );
  }
  return host;
}
