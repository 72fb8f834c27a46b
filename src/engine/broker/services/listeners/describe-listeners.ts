import { formatAddress, loopbackHosts } from '#platform';
import { type BrokerConfig, defaultListenerName, type Endpoint } from '../../config/broker-config.ts';

/** Adds node.id, listeners, log.dirs and the peers to the broker configs, so that DescribeConfigs returns them as in Kafka. */
export function describeListeners(
  properties: Map<string, string>,
  { nodeId, hosts = loopbackHosts, listenerName = defaultListenerName, moreListeners = [], directory, peers }: BrokerConfig,
  port: number,
  advertised: readonly Endpoint[],
): void {
  const listeners = [{ name: listenerName, hosts, port }, ...moreListeners];
  properties.set('node.id', String(nodeId));
  properties.set('broker.id', String(nodeId));
  properties.set(
    'listeners',
    listeners
      .flatMap((listener) => listener.hosts.map((host) => formatEndpoint({ name: listener.name, host, port: listener.port })))
      .join(','),
  );
  properties.set('advertised.listeners', advertised.map(formatEndpoint).join(','));
  properties.set('inter.broker.listener.name', listenerName);
  properties.set('log.dirs', directory);
  // Set this config even without peers, because `doctor` and `cluster status` treat a default value as unknown.
  properties.set('controller.quorum.bootstrap.servers', peers.map(formatAddress).join(','));
}

function formatEndpoint({ name, host, port }: Endpoint): string {
  return `${name}://${host.includes(':') ? `[${host}]` : host}:${port}`;
}
