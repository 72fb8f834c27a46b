import type { Clock } from '#platform/clock.ts';
import { type HostLookup, HostLookups } from '#platform/host-lookups.ts';
import { isIpAddress } from '#platform/ip-address.ts';
import type { Address, Connection, Listener, Network } from '#platform/network.ts';
import { NetworkError } from '#platform/network-errors.ts';
import type { SeededRandom } from '#platform/seeded-random.ts';
import { type ConnectionOwner, SimulatedConnection } from './connection.ts';
import { SimulatedDns } from './dns.ts';
import type { EventScheduler } from './event-scheduler.ts';
import { defaultConditions, Link, type LinkConditions, loopbackConditions } from './link.ts';
import { Stream, type StreamContext } from './stream.ts';

const loopbackHosts = ['localhost', '127.0.0.1', '::1'];
const wildcardHosts = ['0.0.0.0', '::'];
const firstEphemeralPort = 32_768;
/** Default timeout for establishing a connection, as on Linux. */
const defaultConnectTimeoutMs = 127_000;
const firstSynRetryMs = 1000;

interface Host {
  name: string;
  /** False after a power failure of the host, until it restarts. */
  isUp: boolean;
  isolated: boolean;
  nextPort: number;
  readonly listeners: Map<number, SimulatedListener>;
}

interface SimulatedListener {
  readonly holder: ConnectionOwner;
  readonly loopbackOnly: boolean;
  readonly onConnection: (connection: Connection) => void;
}

/**
 * The simulated TCP network between hosts, with fault injection. Applications see packet loss as delay. They also see stalls, half-open
 * connections, and resets after a part of the data was delivered.
 */
export class SimulatedNetwork implements StreamContext {
  readonly scheduler: EventScheduler;
  readonly random: SeededRandom;
  readonly dns = new SimulatedDns();
  #conditions: LinkConditions = defaultConditions;
  readonly #hosts = new Map<string, Host>();
  readonly #links = new Map<string, Link>();
  readonly #connections = new Set<[SimulatedConnection, SimulatedConnection, string, string]>();
  #cleanupAt = 64;
  /** Called with the bytes of each write on any connection. A test can use it to replay a request on another connection. */
  intercept: ((from: Address, to: Address, bytes: Buffer) => void) | undefined;

  constructor(scheduler: EventScheduler, random: SeededRandom) {
    this.scheduler = scheduler;
    this.random = random;
  }

  /** Adds a host. Does nothing if the host exists. */
  addHost(name: string): void {
    if (!this.#hosts.has(name)) {
      this.#hosts.set(name, { name, isUp: true, isolated: false, nextPort: firstEphemeralPort, listeners: new Map() });
      this.dns.addHost(name);
    }
  }

  /** Creates the network interface of a process on a host. */
  createNetwork(name: string, holder: ConnectionOwner, clock: Clock): Network {
    const lookups = new HostLookups(clock, (host, onAnswer) => {
      const answer = this.dns.answer(host, name);
      const delayMs = this.dns.delayMsOf(name);
      if (delayMs === 0) onAnswer(answer);
      else clock.after(delayMs, () => onAnswer(answer));
    });
    return new HostNetwork(this, name, holder, lookups);
  }

  /** Changes delay, packet loss and resets: between all hosts, or in one direction if `from` and `to` are given. */
  setConditions(conditions: Partial<LinkConditions>, from?: string, to?: string): void {
    if (from !== undefined && to !== undefined) {
      const link = this.#link(from, to);
      link.conditions = { ...link.conditions, ...conditions };
      return;
    }
    this.#conditions = { ...this.#conditions, ...conditions };
    for (const link of this.#links.values()) if (link.from !== link.to) link.conditions = { ...link.conditions, ...conditions };
  }

  /** Cuts the network between `a` and `b`. With 'one-way', only traffic from `a` to `b` is lost. */
  cut(a: string, b: string, ways: 'both' | 'one-way' = 'both'): void {
    this.#link(a, b).cut = true;
    if (ways === 'both') this.#link(b, a).cut = true;
  }

  heal(a: string, b: string): void {
    this.#link(a, b).cut = false;
    this.#link(b, a).cut = false;
    this.#retryAll();
  }

  /** Restores the network from one host to another after a one-way cut. */
  healOneWay(from: string, to: string): void {
    this.#link(from, to).cut = false;
    this.#retryAll();
  }

  /** Cuts the network between a host and all others. */
  isolate(name: string): void {
    this.#host(name).isolated = true;
  }

  /** Reconnects a host after {@link isolate}. */
  rejoin(name: string): void {
    this.#host(name).isolated = false;
    this.#retryAll();
  }

  /** Ends all network partitions that {@link cut} and {@link isolate} have created. */
  healAll(): void {
    for (const host of this.#hosts.values()) host.isolated = false;
    for (const link of this.#links.values()) link.cut = false;
    this.#retryAll();
  }

  /** Resets all connections between two hosts. Each end still receives a part of the data in flight. */
  reset(a: string, b: string): void {
    for (const [end, peer, from, to] of [...this.#connections]) {
      const isBetween = (from === a && to === b) || (from === b && to === a);
      if (isBetween && !(end.isClosed && peer.isClosed)) end.resetByNetwork();
    }
  }

  isCut(link: Link): boolean {
    if (link.from === link.to) return false;
    return link.cut || this.#host(link.from).isolated || this.#host(link.to).isolated;
  }

  /** Closes the connections and listeners of a process that has exited or was killed. */
  closeConnectionsOf(name: string, holder: ConnectionOwner): void {
    this.#closeListeners(name, holder);
    for (const connection of [...holder.connections]) connection.closeAfterProcessEnd(this.random.chance(0.5) ? 'reset' : 'end');
    holder.connections.clear();
  }

  /** Stops the network of a host after a power failure. The host does not respond until {@link powerOn}. */
  powerOff(name: string, holder: ConnectionOwner): void {
    this.#closeListeners(name, holder);
    this.#host(name).isUp = false;
    for (const connection of [...holder.connections]) connection.stopWithoutPower();
  }

  /** Starts the network of a host after a power failure. The host responds to data on old connections with a reset. */
  powerOn(name: string, formerHolder: ConnectionOwner | undefined): void {
    this.#host(name).isUp = true;
    for (const connection of formerHolder?.connections ?? []) connection.closeAfterHostRestart();
    formerHolder?.connections.clear();
  }

  /** @throws NetworkError EADDRINUSE, EADDRNOTAVAIL */
  listen(
    name: string,
    holder: ConnectionOwner,
    options: { hosts: readonly string[]; port: number },
    onConnection: (connection: Connection) => void,
  ): Listener {
    const host = this.#host(name);
    const unknownAddress = options.hosts.find((address) => !this.#isAddressOf(address, name));
    if (unknownAddress !== undefined || options.hosts.length === 0) {
      throw new NetworkError(
        'EADDRNOTAVAIL',
        `listening on ${unknownAddress ?? 'no host'}: ${name} does not have that address (EADDRNOTAVAIL)`,
      );
    }
    const port = options.port === 0 ? this.#freePort(host) : options.port;
    if (host.listeners.has(port)) {
      throw new NetworkError('EADDRINUSE', `listening on ${options.hosts[0]}:${port}: the port is in use (EADDRINUSE)`);
    }
    const listener = { holder, onConnection, loopbackOnly: options.hosts.every((address) => loopbackHosts.includes(address)) };
    host.listeners.set(port, listener);
    return {
      port,
      async close(): Promise<void> {
        if (host.listeners.get(port) === listener) host.listeners.delete(port);
      },
    };
  }

  /** @param lookup the DNS lookup of the host name; undefined for an IP address and for localhost */
  connect(
    name: string,
    holder: ConnectionOwner,
    address: Address,
    lookup: HostLookup | undefined,
    timeoutMs = defaultConnectTimeoutMs,
  ): Connection {
    const remote = { host: address.host, port: address.port };
    const local = { host: name, port: this.#freePort(this.#host(name)) };
    const connection = new SimulatedConnection(this.scheduler, holder, { remote, local, lookup });
    const fail = (code: string) => void this.scheduler.schedule(0, 'unknown-host', holder.kernel, () => connection.fail(code));
    const dial = (ip: string): void => {
      const to = loopbackHosts.includes(ip) ? name : this.dns.hostAt(ip);
      if (to === undefined) {
        fail('EHOSTUNREACH');
        return;
      }
      if (this.intercept) connection.onSend((bytes) => this.intercept?.(local, { host: to, port: remote.port }, bytes));
      const timeout = this.scheduler.schedule(timeoutMs * 1000, 'connect-timeout', holder.kernel, () => connection.fail('ETIMEDOUT'));
      this.#sendSyn({ connection, holder, from: name, to, cancelTimeout: () => this.scheduler.cancel(timeout) }, firstSynRetryMs);
    };
    if (lookup === undefined) dial(address.host);
    else lookup.onAnswer((answer) => ('addresses' in answer ? dial(answer.addresses[0]!) : fail(answer.errorCode)));
    return connection;
  }

  #sendSyn(attempt: ConnectionAttempt, retryMs: number): void {
    const { scheduler } = this;
    const forward = this.#link(attempt.from, attempt.to);
    const back = this.#link(attempt.to, attempt.from);
    scheduler.schedule(forward.delayUs(this.random) ?? retryMs * 1000, 'dial', undefined, () => {
      if (attempt.connection.isClosed) return;
      if (this.isCut(forward) || this.isCut(back) || forward.conditions.dropsNewConnections || !this.#host(attempt.to).isUp) {
        // The SYN is lost. The client retries with exponential backoff.
        scheduler.schedule(retryMs * 1000, 'redial', undefined, () => this.#sendSyn(attempt, retryMs * 2));
        return;
      }
      const backUs = back.delayUs(this.random) ?? retryMs * 1000;
      const listener = this.#host(attempt.to).listeners.get(attempt.connection.remote.port);
      if (!listener || (listener.loopbackOnly && attempt.from !== attempt.to)) {
        scheduler.schedule(backUs, 'refusal', attempt.holder.kernel, () => {
          attempt.cancelTimeout();
          attempt.connection.fail('ECONNREFUSED');
        });
      } else {
        this.#accept(attempt, listener, forward, back, backUs);
      }
    });
  }

  #accept(call: ConnectionAttempt, listener: SimulatedListener, forth: Link, back: Link, backUs: number): void {
    const client = call.connection;
    const accepted = new SimulatedConnection(this.scheduler, listener.holder, { remote: client.local, local: client.remote });
    const toServer = new Stream(this, { sender: client, receiver: accepted }, forth, back);
    const toClient = new Stream(this, { sender: accepted, receiver: client }, back, forth);
    if (this.intercept) {
      const to = { host: call.from, port: client.local.port };
      accepted.onSend((bytes) => this.intercept?.({ host: call.to, port: client.remote.port }, to, bytes));
    }
    this.#track([client, accepted, call.from, call.to]);
    this.scheduler.schedule(backUs, 'connected', call.holder.kernel, () => {
      call.cancelTimeout();
      client.openAsClient(toServer, toClient);
    });
    this.scheduler.schedule(0, 'accept', listener.holder.owner, () => {
      if (accepted.isClosed) return;
      listener.onConnection(accepted);
    });
    accepted.open(toClient, toServer);
  }

  /** Remembers a connection, so that {@link reset} can find it. Also removes closed connections from time to time. */
  #track(entry: [SimulatedConnection, SimulatedConnection, string, string]): void {
    this.#connections.add(entry);
    if (this.#connections.size < this.#cleanupAt) return;
    for (const known of this.#connections) if (known[0].isClosed && known[1].isClosed) this.#connections.delete(known);
    this.#cleanupAt = 2 * this.#connections.size + 64;
  }

  #closeListeners(name: string, holder: ConnectionOwner): void {
    const { listeners } = this.#host(name);
    for (const [port, listener] of [...listeners]) if (listener.holder === holder) listeners.delete(port);
  }

  #retryAll(): void {
    for (const link of this.#links.values()) {
      if (this.isCut(link)) continue;
      const waiting = [...link.waiting];
      link.waiting.clear();
      for (const stream of waiting) stream.retransmit();
    }
  }

  #isAddressOf(address: string, name: string): boolean {
    if (wildcardHosts.includes(address) || loopbackHosts.includes(address)) return true;
    return (this.dns.addressOf(address) ?? address) === this.dns.addressOf(name);
  }

  #freePort(host: Host): number {
    do {
      host.nextPort = host.nextPort >= 60_999 ? firstEphemeralPort : host.nextPort + 1;
    } while (host.listeners.has(host.nextPort));
    return host.nextPort;
  }

  #host(name: string): Host {
    const host = this.#hosts.get(name);
    if (!host) throw new Error(`unknown simulated host ${name}`);
    return host;
  }

  #link(from: string, to: string): Link {
    const key = `${from} ${to}`;
    let link = this.#links.get(key);
    if (!link) {
      this.#host(from);
      this.#host(to);
      link = new Link(from, to, from === to ? loopbackConditions : this.#conditions);
      this.#links.set(key, link);
    }
    return link;
  }
}

/** A pending connection attempt of a client. */
interface ConnectionAttempt {
  readonly connection: SimulatedConnection;
  readonly holder: ConnectionOwner;
  readonly from: string;
  readonly to: string;
  /** Cancels the timer for the connect timeout. */
  readonly cancelTimeout: () => void;
}

/** The network interface of one simulated process. */
class HostNetwork implements Network {
  readonly #network: SimulatedNetwork;
  readonly #name: string;
  readonly #holder: ConnectionOwner;
  readonly #lookups: HostLookups;

  constructor(network: SimulatedNetwork, name: string, holder: ConnectionOwner, lookups: HostLookups) {
    this.#lookups = lookups;
    this.#network = network;
    this.#name = name;
    this.#holder = holder;
  }

  async listen(options: { hosts: readonly string[]; port: number }, onConnection: (connection: Connection) => void): Promise<Listener> {
    return this.#network.listen(this.#name, this.#holder, options, onConnection);
  }

  connect(address: Address, options: { timeoutMs?: number } = {}): Connection {
    const isName = !loopbackHosts.includes(address.host) && !isIpAddress(address.host);
    const lookup = isName ? this.#lookups.start(address.host) : undefined;
    return this.#network.connect(this.#name, this.#holder, address, lookup, options.timeoutMs);
  }
}
