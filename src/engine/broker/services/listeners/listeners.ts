import { type EffectiveConfigs, emptyImage, type MetadataImage } from '#metadata';
import { loopbackHosts } from '#platform';
import { KafkaError } from '#protocol';
import { splitList } from '#text';
import { KafkaServer, type KafkaServerOptions, type ListenerSecurity, smallLoginFrameBytes, usesTls } from '#transport';
import { type BrokerConfig, defaultAdvertisedHost, defaultListenerName, type Endpoint } from '../../config/broker-config.ts';
import { rolesOf } from '../../config/roles.ts';
import { readConnectionLimits } from '../../config/settings.ts';
import { identifiesClients, ListenerCertificates, type ListenerCertificatesOptions } from './listener-certificates.ts';
import { listenerSecurityOf, securityProtocolCode } from './listener-protocol.ts';

const plaintextCode = securityProtocolCode('PLAINTEXT', undefined);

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

/** The listeners whose settings this node reads: its own, and the controller listeners to which it connects. */
export function usedListeners(config: BrokerConfig): ListenerSecurity[] {
  const names = new Set([...listenersOf(config).map(({ name }) => name), ...brokerListenerNames(config)]);
  return Array.from(names, (name) => listenerSecurityOf(name, config.properties));
}

/**
 * Returns a function that tells whether a listener must reject clients. This applies to a controller listener without authentication, if
 * other listeners of the cluster use TLS or SASL. Such a setup is common, because Kafka's controller listeners serve no records.
 * @param image provides the listeners of the brokers, which a controller-only node does not know otherwise
 */
export function findListenersOnlyForBrokers(
  config: BrokerConfig,
  configs: EffectiveConfigs,
  image: () => MetadataImage,
): (name: string) => boolean {
  const protocolOf = (name: string) => listenerSecurityOf(name, config.properties).protocol;
  const hasLogins = (name: string) => (protocolOf(name) === 'SSL' ? identifiesClients(configs, name) : protocolOf(name) !== 'PLAINTEXT');
  const names = listenersOf(config).map(({ name }) => name);
  const controllers = rolesOf(config.properties).isBroker ? brokerListenerNames(config).slice(1) : names;
  const open = new Set(controllers.filter((name) => !hasLogins(name)));
  const hasSecureListener = names.some((name) => protocolOf(name) !== 'PLAINTEXT');
  const isSecure = ({ endpoints }: { endpoints: readonly { securityProtocol: number }[] }) =>
    endpoints.some(({ securityProtocol }) => securityProtocol !== plaintextCode);
  return (name) => open.has(name) && (hasSecureListener || image().brokers.all().some(isSecure));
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
  Pick<ListenerCertificatesOptions, 'configs' | 'disk' | 'certificates'> & {
    /** The listeners for which this broker has a login, by name. Default: none. */
    readonly brokerLogins?: ReadonlyMap<string, unknown>;
  };

/** Only an access token needs a large request before the login. Even then, the memory for logins must have room for several. */
function maxLoginFrameBytesOf(name: string, { configs, memory }: SharedOptions): number {
  const own = configs.ofListener(name);
  const acceptsTokens = own.get('sasl.enabled.mechanisms').includes('OAUTHBEARER');
  const affordableBytes = Math.floor((memory?.logins.limitBytes ?? Number.POSITIVE_INFINITY) / 64);
  return Math.min(own.get('sasl.server.max.receive.size'), acceptsTokens ? affordableBytes : smallLoginFrameBytes);
}

/**
 * A listener without TLS only offers its certificate in addition. So it opens even if its `ssl.*` settings are unusable, as in Apache Kafka,
 * where one template often serves brokers with and without TLS.
 */
async function loadCertificates(options: ListenerCertificatesOptions): Promise<ListenerCertificates | undefined> {
  const { listener, certificates, log } = options;
  try {
    return await ListenerCertificates.load(options);
  } catch (error) {
    if (!(error instanceof KafkaError) || usesTls(listener) || certificates !== undefined) throw error;
    log.warn({}, `the ${listener.protocol} listener ${listener.name} accepts no TLS: ${error.message}`);
    return undefined;
  }
}

/** Opens all listeners. If a listener cannot be opened, closes the listeners that are already open, and throws. */
export async function openListeners(config: BrokerConfig, options: SharedOptions): Promise<KafkaServer[]> {
  const servers: KafkaServer[] = [];
  const ofBrokers = brokerListenerNames(config);
  const allowsPlaintext = options.configs.broker(emptyImage, 'security.allow.plaintext');
  if (allowsPlaintext)
    options.log.warn({}, 'accepting connections without TLS and without a login. Remove --insecure when all clients use TLS');
  try {
    for (const { name, hosts, port } of listenersOf(config)) {
      const listener = listenerSecurityOf(name, config.properties);
      const hasOtherProof = options.certificates !== undefined || options.brokerLogins?.has(name) === true;
      const needsBrokerCertificates = listener.protocol === 'SASL_SSL' && ofBrokers.includes(name) && !hasOtherProof;
      const tls = await loadCertificates({ ...options, listener, needsBrokerCertificates });
      const limits = {
        ...options.limits,
        ...readConnectionLimits(options.configs, emptyImage, name),
        maxLoginFrameBytes: maxLoginFrameBytesOf(name, options),
      };
      // The connection limit of an inter-broker or controller listener ignores the connections of other listeners, as in Apache Kafka.
      const otherServers = () => (ofBrokers.includes(name) ? [] : servers.filter((other) => other.listener !== listener));
      servers.push(await KafkaServer.listen({ ...options, limits, otherServers, hosts, port, listener, tls, allowsPlaintext }));
    }
  } catch (error) {
    for (const server of servers) await server.close({ graceMs: 0 });
    throw error;
  }
  return servers;
}
