import type { Address, Connection, ConnectOptions, Listener, Network } from '../network.ts';
import { connectInMemory } from './memory-connection.ts';

/**
 * In-memory connections use client ports below this number. These ports cannot collide with real connections, because the operating system
 * never assigns them to client sockets.
 */
const firstUnprivilegedPort = 1024;

interface LocalListener {
  readonly hosts: readonly string[];
  readonly port: number;
  readonly accept: (connection: Connection) => void;
}

/**
 * The network of an embedded cluster. Brokers of the same cluster connect to each other in memory, which is several times faster than
 * sockets. All other connections, and those with TLS, use the network of the host.
 */
export class LocalNetwork implements Network {
  readonly connectionLimit?: number;
  readonly #host: Network;
  readonly #listeners = new Set<LocalListener>();
  #lastClientPort = 0;

  /** @param host the network of the host */
  constructor(host: Network) {
    this.#host = host;
    if (host.connectionLimit !== undefined) this.connectionLimit = host.connectionLimit;
  }

  async listen(options: { hosts: readonly string[]; port: number }, onConnection: (connection: Connection) => void): Promise<Listener> {
    const listener = await this.#host.listen(options, onConnection);
    const local: LocalListener = { hosts: options.hosts, port: listener.port, accept: onConnection };
    this.#listeners.add(local);
    return {
      port: listener.port,
      close: () => {
        this.#listeners.delete(local);
        return listener.close();
      },
    };
  }

  connect(address: Address, options: ConnectOptions = {}): Connection {
    const listener = options.tls === undefined ? this.#findListener(address) : undefined;
    if (listener === undefined) return this.#host.connect(address, options);
    this.#lastClientPort = (this.#lastClientPort % (firstUnprivilegedPort - 1)) + 1;
    const client = { host: address.host, port: this.#lastClientPort };
    const server = { host: address.host, port: address.port };
    return connectInMemory({ client, server }, (connection) => {
      if (!this.#listeners.has(listener)) return false;
      listener.accept(connection);
      return true;
    });
  }

  #findListener({ host, port }: Address): LocalListener | undefined {
    for (const listener of this.#listeners)
      if (listener.port === port && (listener.hosts.includes(host) || (host === '127.0.0.1' && listener.hosts.includes('0.0.0.0'))))
        return listener;
    return undefined;
  }
}
