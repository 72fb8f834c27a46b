import type { Address } from '#platform';
import type { ClusterView, HttpBackend } from '../backend.ts';
import { hostNameOf } from './host-names.ts';

/** Maximum number of broker addresses in a response header. The web console needs only a few, and the size of headers is limited. */
const maxBrokers = 50;

/** A broker that serves the same HTTP API. */
export interface BrokerAddress {
  readonly id: number;
  /** host:port */
  readonly address: string;
}

/**
 * Returns the addresses at which an HTTP client finds the brokers. Empty in a gateway.
 * @param host the client's Host header. Brokers on the same host as this broker are listed under this name, because the name is known to
 * work for the client
 * @param local the address of this broker that the client connected to
 */
export function brokerAddresses({ cluster, broker }: ClusterView, host: string, local: Address | undefined): BrokerAddress[] {
  const own = broker?.addressOf(broker.id, local);
  if (own === undefined) return [];
  return cluster.metadata.brokers
    .all()
    .slice(0, maxBrokers)
    .flatMap(({ id }) => {
      const address = broker!.addressOf(id, local);
      if (address === undefined) return [];
      const name = address.host === own.host && host !== '' ? hostNameOf(host) : inUrl(address.host);
      return [{ id, address: `${name}:${address.port}` }];
    });
}

/**
 * Whether this origin is a broker of the cluster. Such origins matter because the web console switches to another broker if the broker that
 * served it stops.
 * @param host the Host header of the request
 */
export function isBrokerOrigin(backend: HttpBackend, origin: string, host: string): boolean {
  const brokers = backend.brokers();
  const own = brokers.find(({ id }) => id === backend.broker?.id)?.endpoints[0]?.host;
  if (own === undefined || !URL.canParse(origin)) return false;
  const { hostname, port, protocol } = new URL(origin);
  const originPort = Number(port || (protocol === 'https:' ? 443 : 80));
  return brokers
    .flatMap(({ endpoints }) => endpoints)
    .some((endpoint) => {
      if (endpoint.port !== originPort) return false;
      return hostname === inUrl(endpoint.host).toLowerCase() || (endpoint.host === own && hostname === hostNameOf(host));
    });
}

function inUrl(host: string): string {
  return host.includes(':') ? `[${host}]` : host;
}
