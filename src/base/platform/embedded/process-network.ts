import type { Socket } from 'node:net';
import type { Clock } from '../clock.ts';
import type { Address, Connection, ConnectOptions, Listener, Network } from '../network.ts';
import { NetworkError } from '../network-errors.ts';
import { type ConnectionOwner, ProcessConnection } from './process-connection.ts';

export interface ProcessNetworkOptions {
  readonly network: Network;
  /** Clock for simulated network delays. It must continue while the process is stopped. */
  readonly clock: Clock;
  /**
   * A port that was bound in advance. Clients that connect to this port wait until the process listens. By default, the process binds its
   * own port.
   */
  readonly port?: ReservedPort | undefined;
  /** Maps the advertised address of a broker to the address on which it currently listens. */
  readonly route?: (address: Address) => Address;
  /** This process's share of the connections, if it differs from the limit of `network`. */
  readonly connectionLimit?: number | undefined;
}

/**
 * Selects the connections that a simulated network partition cuts. The argument is the remote address, or undefined for accepted
 * connections.
 */
export type ConnectionPredicate = (dialled: Address | undefined) => boolean;

/**
 * The network of an embedded broker process. Tests can cut or delay its connections. When the process is killed, its connections are
 * closed and its ports refuse new connections.
 */
export class ProcessNetwork implements Network {
  readonly connectionLimit: number;
  readonly #options: ProcessNetworkOptions;
  readonly #connections = new Map<ProcessConnection, Address | undefined>();
  readonly #listeners = new Set<Listener>();
  /** Sockets that the HTTP or TLS server has taken over with detach(). */
  readonly #sockets = new Set<Socket>();
  /**
   * Callbacks to run when the network partition ends. Each callback passes one connection that was accepted during the partition to
   * `onConnection`.
   */
  #accepted: (() => void)[] = [];
  #cut: ConnectionPredicate | undefined;
  #delayMs = 0;
  #isKilled = false;
  #whenHealed: (() => void)[] = [];

  readonly #owner: ConnectionOwner;

  constructor(options: ProcessNetworkOptions) {
    this.#options = options;
    this.connectionLimit = options.connectionLimit ?? options.network.connectionLimit ?? Number.POSITIVE_INFINITY;
    const network = this;
    this.#owner = {
      clock: options.clock,
      get delayMs() {
        return network.#delayMs;
      },
      removeConnection: (connection) => this.#connections.delete(connection),
      addDetachedSocket: (socket) => {
        this.#sockets.add(socket);
        socket.once('close', () => this.#sockets.delete(socket));
      },
    };
  }

  get delayMs(): number {
    return this.#delayMs;
  }

  /** Simulated network delay in milliseconds, for all data that is received from now on. */
  set delayMs(delayMs: number) {
    this.#delayMs = delayMs;
  }

  async resolve(host: string): Promise<string[]> {
    return (await this.#options.network.resolve?.(host)) ?? [];
  }

  async listen(options: { hosts: readonly string[]; port: number }, onConnection: (connection: Connection) => void): Promise<Listener> {
    const accept = (connection: Connection) => this.#accept(connection, onConnection);
    const { network, port } = this.#options;
    const listener = port !== undefined && port.port === options.port ? port.open(accept) : await network.listen(options, accept);
    if (this.#isKilled) await listener.close();
    else this.#listeners.add(listener);
    return {
      port: listener.port,
      close: () => {
        this.#listeners.delete(listener);
        return listener.close();
      },
    };
  }

  connect(address: Address, options: ConnectOptions = {}): Connection {
    const { network, route = (to: Address) => to } = this.#options;
    const to = route(address);
    const dial = () => network.connect(to, options);
    if (this.#isKilled) return new ProcessConnection(this.#owner, { to: address, dial }, true);
    const connection = new ProcessConnection(this.#owner, { to: address, dial, timeoutMs: options.timeoutMs }, this.#isCut(to));
    this.#connections.set(connection, to);
    return connection;
  }

  /** Simulates a network partition: cuts the connections for which `cut` returns true, and restores all others. */
  cutConnections(cut: ConnectionPredicate | undefined): void {
    this.#cut = cut;
    for (const [connection, dialled] of [...this.#connections]) connection.setCut(this.#isCut(dialled));
    if (this.#isCut(undefined)) return;
    for (const accept of this.#accepted.splice(0)) accept();
    for (const tell of this.#whenHealed.splice(0)) tell();
  }

  /**
   * Waits until incoming connections are no longer cut by a simulated network partition, and then waits for the simulated delay. The HTTP
   * server must call this method, because its detached sockets bypass the simulation.
   */
  async waitUntilReachable(): Promise<void> {
    if (this.#isCut(undefined)) await new Promise<void>((resolve) => this.#whenHealed.push(resolve));
    if (this.#delayMs > 0) await new Promise<void>((resolve) => this.#options.clock.after(this.#delayMs, resolve));
  }

  /** Closes all connections and listeners of a killed process, without calling its handlers. */
  async kill(): Promise<void> {
    this.#isKilled = true;
    const listeners = [...this.#listeners];
    this.#listeners.clear();
    for (const connection of [...this.#connections.keys()]) connection.kill();
    for (const socket of this.#sockets) socket.destroy();
    this.#accepted = [];
    await Promise.all([...listeners.map((listener) => listener.close()), this.#options.port?.close()]);
  }

  #isCut(dialled: Address | undefined): boolean {
    return this.#cut?.(dialled) ?? false;
  }

  #accept(inner: Connection, onConnection: (connection: Connection) => void): void {
    if (this.#isKilled) {
      inner.destroy();
      return;
    }
    const connection = new ProcessConnection(this.#owner, inner, this.#isCut(undefined));
    this.#connections.set(connection, undefined);
    if (this.#isCut(undefined)) this.#accepted.push(() => onConnection(connection));
    else onConnection(connection);
  }
}

/** A port that is bound before the broker starts. Clients that connect to it wait until the broker listens. */
export class ReservedPort {
  readonly port: number;
  readonly #listener: Listener;
  #waiting: Connection[] | undefined;
  #onConnection: (connection: Connection) => void;

  private constructor(listener: Listener, waiting: Connection[]) {
    this.port = listener.port;
    this.#listener = listener;
    this.#waiting = waiting;
    this.#onConnection = (connection) => waiting.push(connection);
  }

  /** @throws NetworkError EADDRINUSE, EACCES, EADDRNOTAVAIL */
  static async bind(network: Network, options: { hosts: readonly string[]; port: number }): Promise<ReservedPort> {
    const waiting: Connection[] = [];
    let reserved: ReservedPort | undefined;
    const listener = await network.listen(options, (connection) => {
      if (reserved === undefined) waiting.push(connection);
      else reserved.#onConnection(connection);
    });
    reserved = new ReservedPort(listener, waiting);
    return reserved;
  }

  /** Accepts all waiting and future connections with `onConnection`. Can be called only once. */
  open(onConnection: (connection: Connection) => void): Listener {
    const waiting = this.#waiting;
    if (waiting === undefined) throw new NetworkError('EADDRINUSE', `port ${this.port} is already in use by this process`);
    this.#waiting = undefined;
    this.#onConnection = onConnection;
    for (const connection of waiting) onConnection(connection);
    return this.#listener;
  }

  /** Releases the port if the broker has not started to listen. Once `open` was called, the listener that `open` returned owns the port. */
  async close(): Promise<void> {
    if (this.#waiting === undefined) return;
    for (const connection of this.#waiting.splice(0)) connection.destroy();
    await this.#listener.close();
  }
}
