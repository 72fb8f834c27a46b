import type { MetadataImage } from '#metadata';
import { type Address, isLoopback } from '#platform';

/**
 * Chooses the broker addresses that clients get. Usually, these are the registered addresses. Without an advertised host, this broker does
 * not know under which name clients reach its machine. So for brokers on this machine, it returns the host that the client connected to,
 * with each broker's port.
 */
export class ClientAddresses {
  readonly #nodeId: number;
  readonly #image: () => MetadataImage;
  readonly #advertisesLocalAddress: boolean;
  /** Listener names by local port. */
  readonly #listenerNames: ReadonlyMap<number, string>;

  constructor(options: {
    nodeId: number;
    image: () => MetadataImage;
    advertisesLocalAddress: boolean;
    listenerNames: ReadonlyMap<number, string>;
  }) {
    this.#nodeId = options.nodeId;
    this.#image = options.image;
    this.#advertisesLocalAddress = options.advertisesLocalAddress;
    this.#listenerNames = options.listenerNames;
  }

  /** @param local this broker's address on the client's connection. Pass undefined to get the inter-broker address */
  of(brokerId: number, local: Address | undefined): Address | undefined {
    const endpoints = this.#image().brokers.get(brokerId)?.endpoints;
    if (endpoints === undefined || endpoints.length === 0) return undefined;
    const name = local && this.#listenerNames.get(local.port);
    const { host, port } = endpoints.find((endpoint) => endpoint.name === name) ?? endpoints[0]!;
    if (local === undefined || !this.#advertisesLocalAddress || !this.#isLocal(brokerId, host)) return { host, port };
    // Advertise "localhost" instead of 127.0.0.1. Do not advertise link-local addresses, because they work only on one network interface.
    if ((isLoopback(local.host) && isLoopback(host)) || /^(fe80:.*)?$/i.test(local.host)) return { host, port };
    return { host: local.host, port };
  }

  /** Whether a broker runs on this machine: it registered a loopback address, or the same host as this broker. */
  #isLocal(brokerId: number, host: string): boolean {
    return brokerId === this.#nodeId || isLoopback(host) || host === this.#image().brokers.get(this.#nodeId)?.endpoints[0]?.host;
  }
}
