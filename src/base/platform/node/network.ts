import dns from 'node:dns';
import net from 'node:net';
import { type DnsAnswer, type HostLookup, HostLookups } from '../host-lookups.ts';
import { type Logger, silentLogger } from '../log.ts';
import { type Address, type Connection, type ConnectOptions, type Listener, loopbackHosts, type Network } from '../network.ts';
import { NetworkError } from '../network-errors.ts';
import { threadPool } from '../thread-pool.ts';
import type { ClientTls } from '../tls.ts';
import { NodeClock } from './clock.ts';
import { NodeConnection } from './connection.ts';
import { descriptorLimits } from './descriptor-limits.ts';
import { errorCode } from './disk-error.ts';
import { lazyTls } from './lazy-tls.ts';
import { toNetworkError } from './network-error.ts';
import { limitSocketBuffers } from './optimizations/limit-socket-buffers.ts';
import { clientTlsOptions } from './tls-options.ts';

/** Maximum attempts to find a port that is free on all hosts. */
const maxPortAttempts = 32;
const keepAliveAfterMs = 30_000;
/** TCP_NODELAY is set: requests and responses are written in one piece, so Nagle's algorithm would only delay them. */
const socketOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: keepAliveAfterMs };

/**
 * Listen backlog: the number of connections that may wait to be accepted. When the backlog is full, further clients retry only after
 * seconds. The value is the default maximum of Linux.
 */
const backlog = 4096;

/** TCP network of the host. */
export class NodeNetwork implements Network {
  readonly connectionLimit = descriptorLimits().connections;
  readonly #log: Logger;
  readonly #keepsAlive: boolean;
  readonly #lookups = new HostLookups(new NodeClock(), askResolver);

  /** @param options.keepsAlive whether open listeners and connections keep the process alive. Default: true */
  constructor(options: { log?: Logger; keepsAlive?: boolean } = {}) {
    this.#log = options.log ?? silentLogger;
    this.#keepsAlive = options.keepsAlive ?? true;
  }

  async resolve(host: string): Promise<string[]> {
    const found = await threadPool.run('lookup', () => dns.promises.lookup(host, { all: true })).catch(() => []);
    return found.map(({ address }) => address);
  }

  async listen(options: { hosts: readonly string[]; port: number }, onConnection: (connection: Connection) => void): Promise<Listener> {
    const addresses = await Promise.all(options.hosts.map((host) => this.#addressesToListenOn(host)));
    const hosts = [...new Set(addresses.flat())];
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#listenOnce(hosts, options.port, onConnection);
      } catch (error) {
        const canTryAnotherPort = options.port === 0 && hosts.length > 1 && errorCode(error) === 'EADDRINUSE';
        if (!canTryAnotherPort || attempt === maxPortAttempts) throw error;
      }
    }
  }

  connect(address: Address, { timeoutMs, tls }: ConnectOptions = {}): Connection {
    const { host, port } = address;
    const lookup = host === '' || net.isIP(host) !== 0 ? undefined : this.#lookups.start(host);
    const socket = openSocket(address, lookup, tls);
    if (!this.#keepsAlive) socket.unref();
    return new NodeConnection(socket, { address: { host, port }, lookup, timeoutMs, usesTls: tls !== undefined });
  }

  /**
   * A Java client connects only to the IPv4 addresses of a name that has any, while Node.js would listen on the name's first address, which
   * is often IPv6. So a name stands for its IPv4 address, as in Apache Kafka. `localhost` stands for both loopback addresses.
   */
  async #addressesToListenOn(host: string): Promise<readonly string[]> {
    if (net.isIP(host) !== 0) return [host];
    if (host.toLowerCase() === 'localhost') return loopbackHosts;
    return [(await this.resolve(host)).find((address) => net.isIPv4(address)) ?? host];
  }

  async #listenOnce(hosts: readonly string[], port: number, onConnection: (connection: Connection) => void): Promise<Listener> {
    const servers: net.Server[] = [];
    let skippedError: NetworkError | undefined;
    for (const host of hosts) {
      try {
        // If there is also an IPv4 host, an IPv6 host such as '::' must bind only IPv6. Otherwise both would bind the IPv4 port.
        const ipv6Only = net.isIPv6(host) && hosts.some((other) => net.isIPv4(other));
        const server = await this.#listenOn({ host, port, ipv6Only }, onConnection);
        servers.push(server);
        port = portOf(server);
      } catch (error) {
        if (error instanceof NetworkError && isUnsupportedAddressFamily(host, error.code)) {
          skippedError = error;
          continue;
        }
        for (const server of servers) server.close();
        throw error;
      }
    }
    if (servers.length === 0) throw skippedError ?? new NetworkError('EADDRNOTAVAIL', 'the list of hosts to listen on is empty');
    return {
      port,
      async close(): Promise<void> {
        // Do not wait for the callback of close(): it is called after all connections are closed, but the ports are released immediately.
        for (const server of servers) server.close();
      },
    };
  }

  #listenOn(
    address: { host: string; port: number; ipv6Only: boolean },
    onConnection: (connection: Connection) => void,
  ): Promise<net.Server> {
    return new Promise((resolve, reject) => {
      const server = net.createServer(socketOptions, (socket) => {
        if (!this.#keepsAlive) socket.unref();
        onConnection(new NodeConnection(socket));
      });
      if (!this.#keepsAlive) server.unref();
      const onError = (error: Error): void => reject(toNetworkError(error, `listening on ${address.host}:${address.port}`));
      server.once('error', onError);
      server.listen({ ...address, exclusive: true, backlog }, () => {
        server.off('error', onError);
        // Accepting a connection may fail temporarily, for example with too many open files. The listener stays open.
        server.on('error', (error) => this.#log.warn({ error, port: portOf(server) }, 'cannot accept a connection; still listening'));
        limitSocketBuffers(server);
        resolve(server);
      });
    });
  }
}

/** Starts to connect. Returns a closed socket if the address is invalid, because net.connect() would throw for some invalid addresses. */
function openSocket({ host, port }: Address, lookup: HostLookup | undefined, tls: ClientTls | undefined): net.Socket {
  try {
    if (host === '') throw new Error('the host is empty'); // net.connect() would connect to localhost
    const options = { host, port, ...socketOptions, ...(lookup && { lookup: toLookupFunction(lookup) }) };
    if (tls !== undefined) return lazyTls().connect({ ...options, ...clientTlsOptions(host, tls) });
    return net.connect(options);
  } catch (error) {
    const message = `connecting to ${JSON.stringify(host)}, port ${port}: not a valid address (ENOTFOUND)`;
    return new net.Socket().destroy(new NetworkError('ENOTFOUND', message, { cause: error }));
  }
}

/** Looks up a host with the options that net.connect() would use. */
function askResolver(host: string, onAnswer: (answer: DnsAnswer) => void): void {
  const ask = (resolve: (answer: DnsAnswer) => void) =>
    dns.lookup(host, { all: true, hints: process.platform === 'win32' ? 0 : dns.ADDRCONFIG }, (error, found) =>
      resolve(error ? { errorCode: error.code ?? 'ENOTFOUND' } : { addresses: found.map(({ address }) => address) }),
    );
  // `lookup` throws for a name that cannot exist.
  threadPool.run('lookup', () => new Promise(ask)).then(onAnswer, () => onAnswer({ errorCode: 'ENOTFOUND' }));
}

/** Passes the answer of a lookup to net.connect(). */
function toLookupFunction(lookup: HostLookup): net.LookupFunction {
  return (host, { all }, callback) =>
    lookup.onAnswer((answer) => {
      if ('errorCode' in answer) return callback(Object.assign(new Error(`cannot look up ${host}`), { code: answer.errorCode }), []);
      const found = answer.addresses.map((address) => ({ address, family: net.isIP(address) }));
      return all ? callback(null, found) : callback(null, found[0]!.address, found[0]!.family);
    });
}

function portOf(server: net.Server): number {
  const address = server.address();
  return typeof address === 'object' && address ? address.port : 0;
}

/**
 * Returns true if listening failed because the machine does not support the host's address family (IPv4 or IPv6). Returns false if the
 * address itself is wrong.
 */
function isUnsupportedAddressFamily(host: string, code: string): boolean {
  if (code === 'EAFNOSUPPORT') return true;
  return code === 'EADDRNOTAVAIL' && ['127.0.0.1', '0.0.0.0', '::1', '::'].includes(host);
}
