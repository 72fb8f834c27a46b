import { emptyImage } from '#metadata';
import { splitList } from '#notation';
import { KafkaServer, type KafkaServerOptions } from '#transport';
import { type BrokerConfig, defaultAdvertisedHost, defaultListenerName, type Endpoint, loopbackHosts } from '../config.ts';
import { rolesOf } from '../roles.ts';
import { ListenerCertificates, type ListenerCertificatesOptions } from './listener-certificates.ts';
import { listenerSecurityOf } from './listener-protocol.ts';

/** All configured listeners. The first listener is the inter-broker listener. */
export function listenersOf(config: BrokerConfig): readonly { name: string; hosts: readonly string[]; port: number }[] {
  const { listenerName: name = defaultListenerName, hosts = loopbackHosts, port, moreListeners = [] } = config;
  return [{ name, hosts, port }, ...moreListeners];
}

/**
 * Names of the listeners that brokers use among themselves: first the inter-broker listener, then the controller listeners. A node that is
 * only a broker has no controller listeners, but connects to those of other nodes.
 */
export function brokerListenerNames(config: BrokerConfig): string[] {
  const controllers = splitList(config.properties?.get('controller.listener.names'));
  const own = listenersOf(config).flatMap(({ name }, index) => (index === 0 || controllers.includes(name) ? [name] : []));
  return rolesOf(config.properties).isController ? own : [...new Set([...own, ...controllers])];
}

/**
 * Names of the controller listeners that must not serve clients: they are PLAINTEXT, but all other listeners use TLS or logins. Kafka's
 * controller listeners serve no records, so such settings are common.
 */
export function listenersOnlyForBrokers(config: BrokerConfig): ReadonlySet<string> {
  const controllers = brokerListenerNames(config).slice(1);
  const open = listenersOf(config).flatMap(({ name }) =>
    listenerSecurityOf(name, config.properties).protocol === 'PLAINTEXT' ? [name] : [],
  );
  return new Set(open.every((name) => controllers.includes(name)) ? open : []);
}

/**
 * Advertised addresses of all listeners, which the broker registers with the controller.
 * @param port the actual port of the inter-broker listener. If the configured port is 0, the operating system has chosen this port
 */
export function advertisedEndpoints(config: BrokerConfig, port: number): [Endpoint, ...Endpoint[]] {
  const { advertisedHost: host = defaultAdvertisedHost, advertisedPort = port, moreListeners = [] } = config;
  const others = moreListeners.flatMap(({ name, advertised }) => (advertised === undefined ? [] : [{ name, ...advertised }]));
  return [{ name: config.listenerName ?? defaultListenerName, host, port: advertisedPort }, ...others];
}

type SharedOptions = Omit<KafkaServerOptions, 'hosts' | 'port' | 'listener' | 'tls'> &
  Pick<ListenerCertificatesOptions, 'configs' | 'disk' | 'certificates'>;

/** Opens all listeners. If a listener cannot be opened, closes the listeners that are already open, and throws. */
export async function openListeners(config: BrokerConfig, options: SharedOptions): Promise<KafkaServer[]> {
  const servers: KafkaServer[] = [];
  const allowsPlaintext = options.configs.broker(emptyImage, 'security.allow.plaintext') === 'true';
  if (allowsPlaintext)
    options.log.warn({}, 'accepting connections without TLS and without a login. Remove --insecure when all clients use TLS');
  try {
    for (const { name, hosts, port } of listenersOf(config)) {
      const listener = listenerSecurityOf(name, config.properties);
      const tls = await ListenerCertificates.load({ ...options, listener });
      const { onHttp: _, ...withoutHttp } = options;
      const shared = listenersOnlyForBrokers(config).has(name) ? withoutHttp : options;
      servers.push(await KafkaServer.listen({ ...shared, hosts, port, listener, tls, allowsPlaintext }));
    }
  } catch (error) {
    for (const server of servers) await server.close({ graceMs: 0 });
    throw error;
  }
  return servers;
}
