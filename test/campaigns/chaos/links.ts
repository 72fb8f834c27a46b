import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { LinkConnection } from './link-connection.ts';

/** The faults of the network from one broker to another: a cut, a delay, or a limited bandwidth. */
export interface LinkCondition {
  /**
   * True to hold back all data but keep connections open, like a router that drops packets. The data arrives after the cut, because TCP
   * retransmits lost packets.
   */
  readonly isCut?: boolean;
  readonly delayMs?: number;
  readonly bytesPerSecond?: number;
}

const healthyLink: LinkCondition = {};

interface LinkProxy {
  readonly from: number;
  readonly to: number;
  readonly host: string;
  readonly port: number;
  readonly targetPort: number;
  server: Server | undefined;
}

/**
 * The network between brokers. Each broker connects to each other broker through a proxy. A condition applies to all data from one broker
 * to another, whichever of them opened the connection. If 1→2 is cut, broker 2 receives neither requests nor responses from broker 1.
 */
export class BrokerLinks {
  readonly #proxies: LinkProxy[] = [];
  readonly #conditions = new Map<string, LinkCondition>();
  readonly #connections = new Set<LinkConnection>();

  /**
   * Starts the proxy through which `from` connects to `to`.
   * @param listenAddress port 0 means any free port
   * @returns the port of the proxy
   */
  async open(from: number, to: number, listenAddress: { host?: string; port?: number; targetPort: number }): Promise<number> {
    const host = listenAddress.host ?? '127.0.0.1';
    const server = this.#serve(from, to, listenAddress.targetPort);
    const port = await listen(server, host, listenAddress.port ?? 0);
    this.#proxies.push({ from, to, host, port, targetPort: listenAddress.targetPort, server });
    return port;
  }

  condition(from: number, to: number): LinkCondition {
    return this.#conditions.get(`${from}>${to}`) ?? healthyLink;
  }

  /** Sets the condition of the network from one broker to another. */
  set(from: number, to: number, condition: LinkCondition): void {
    this.#conditions.set(`${from}>${to}`, condition);
    for (const connection of [...this.#connections]) if (connection.isBetween(from, to)) connection.conditionChanged();
  }

  /** Ends all cuts, delays and bandwidth limits. Delayed data arrives immediately. */
  removeAllConditions(): void {
    this.#conditions.clear();
    for (const connection of [...this.#connections]) connection.conditionChanged();
  }

  /** Resets all connections between two brokers. This may cut off a request or response in the middle. */
  reset(a: number, b: number): void {
    for (const connection of [...this.#connections]) if (connection.isBetween(a, b) || connection.isBetween(b, a)) connection.reset();
  }

  /** Refuses new connections to a stopped broker, as the operating system would without the proxy. */
  async refuseConnectionsTo(id: number): Promise<void> {
    for (const listener of this.#proxies.filter(({ to }) => to === id)) {
      listener.server?.close();
      listener.server = undefined;
    }
  }

  async acceptConnectionsTo(id: number): Promise<void> {
    for (const listener of this.#proxies.filter(({ to, server }) => to === id && server === undefined)) {
      listener.server = this.#serve(listener.from, listener.to, listener.targetPort);
      await listen(listener.server, listener.host, listener.port);
    }
  }

  close(): void {
    for (const listener of this.#proxies) listener.server?.close();
    for (const connection of [...this.#connections]) connection.reset();
  }

  #serve(from: number, to: number, targetPort: number): Server {
    return createServer({ allowHalfOpen: true, noDelay: true, pauseOnConnect: true }, (socket: Socket) => {
      const connection = new LinkConnection(socket, {
        from,
        to,
        targetPort,
        condition: (source, sink) => this.condition(source, sink),
        onClose: () => this.#connections.delete(connection),
      });
      this.#connections.add(connection);
      connection.connectToTarget();
    });
  }
}

async function listen(server: Server, host: string, port: number): Promise<number> {
  server.listen(port, host);
  await once(server, 'listening');
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}
