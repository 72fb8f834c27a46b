import { hostname } from 'node:os';
import { Broker, type BrokerOptions, type LocalCluster } from '#broker';
import { createHttpListener, readHttpAccess } from '#http';
import type { ClusterControls } from '#http/cluster-controls.ts';
import {
  type Address,
  type Clock,
  type Disk,
  EmbeddedProcess,
  type Logger,
  type Network,
  NodeDisk,
  type Random,
  type ReservedPort,
} from '#platform';
import { PendingRequests } from './pending-requests.ts';

export type BrokerState = 'running' | 'starting' | 'stopping' | 'stopped' | 'killed' | 'failed' | 'paused' | 'isolated';

/** Options of one broker, including those shared by the whole cluster. */
export interface EmbeddedBrokerOptions {
  readonly id: number;
  readonly clock: Clock;
  readonly disk: Disk;
  readonly network: Network;
  readonly directory: string;
  readonly log: Logger;
  /** The address that this process and the other brokers connect to. */
  readonly host: string;
  /** The address to listen on: `host`, or a wildcard address. */
  readonly listenHost: string;
  readonly advertisedHost: string;
  /** True to advertise to each client the address that it connected to. */
  readonly advertisesLocalAddress: boolean;
  /** Name of the listener: its security protocol. Default PLAINTEXT. */
  readonly listenerName?: string | undefined;
  readonly port: ReservedPort;
  readonly peers: readonly Address[];
  readonly properties: ReadonlyMap<string, string>;
  /** Creates the random number generator for a run of the broker. The first run has number 0, each restart adds 1. */
  readonly random: (run: number) => Random;
  readonly route: (address: Address) => Address;
  /** Called for each start of the broker. */
  readonly hooks: () => BrokerHooks;
  /** Lets HTTP clients stop the brokers of the cluster. */
  readonly controls: ClusterControls;
}

/** A broker as the operations of a test cluster use it. `up --memory` has its own implementation. */
export type ClusterBroker = Omit<EmbeddedBroker, 'isCutOff' | 'isUp' | 'isPaused' | 'delayMs'>;

/** The part of a broker's options through which a test cluster observes clients and injects faults. */
export type BrokerHooks = Pick<BrokerOptions, 'intercept' | 'firstOffsetOf' | 'onClientProblem'>;

/** One broker of an embedded cluster. It can be stopped and started several times. */
export class EmbeddedBroker {
  readonly id: number;
  readonly address: Address;
  readonly #options: EmbeddedBrokerOptions;
  #reserved: ReservedPort | undefined;
  #process: EmbeddedProcess | undefined;
  #broker: Broker | undefined;
  #state: Exclude<BrokerState, 'paused' | 'isolated'> = 'stopped';
  /** Resolves when the latest shutdown has ended, or a kill has cut it short. */
  #shutdown = Promise.withResolvers<void>();
  #runs = 0;
  #failure: unknown;
  #isPaused = false;
  #isolation: 'none' | 'brokers' | 'everyone' = 'none';
  #delayMs = 0;
  readonly #pending = new PendingRequests();
  /** Returns true if this broker cannot connect to the given address, because the broker at that address is isolated. */
  isCutOff: (address: Address) => boolean = () => false;

  constructor(options: EmbeddedBrokerOptions) {
    this.#options = options;
    this.#reserved = options.port;
    this.id = options.id;
    this.address = { host: options.host, port: options.port.port };
  }

  get properties(): ReadonlyMap<string, string> {
    return this.#options.properties;
  }

  get state(): BrokerState {
    if (this.#state !== 'running') return this.#state;
    if (this.#isPaused) return 'paused';
    return this.#isolation === 'none' ? 'running' : 'isolated';
  }

  /** True if clients get responses from the broker. */
  get isReachable(): boolean {
    return this.#state === 'running' && !this.#isPaused && this.#isolation !== 'everyone';
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get isolation(): 'none' | 'brokers' | 'everyone' {
    return this.#isolation;
  }

  get delayMs(): number {
    return this.#delayMs;
  }

  /** The error that stopped the broker. */
  get failure(): unknown {
    return this.#failure;
  }

  /** The broker if its state is `running`, otherwise undefined. */
  get broker(): Broker | undefined {
    return this.#state === 'running' ? this.#broker : undefined;
  }

  get cluster(): LocalCluster | undefined {
    return this.broker?.cluster;
  }

  /**
   * Starts the broker. Resolves when it accepts connections.
   * @param options.awaitsInit true to hold back clients until `admitClients` is called
   * @throws the error that prevented the start
   */
  async start({ awaitsInit = false } = {}): Promise<void> {
    // The previous process holds the port and the directory until it has stopped.
    if (this.#state === 'stopping') await this.#shutdown.promise;
    if (this.#state === 'running' || this.#state === 'starting') return;
    const { clock, disk, network, log, peers, properties, directory, random, route, hooks } = this.#options;
    const { listenHost, advertisedHost, advertisesLocalAddress, listenerName } = this.#options;
    const port = this.#reserved;
    this.#reserved = undefined;
    this.#state = 'starting';
    this.#failure = undefined;
    const process = new EmbeddedProcess({ clock, disk, network, log, random: random(this.#runs++), port, route });
    this.#process = process;
    this.#applyFaults();
    try {
      const broker = await Broker.start({
        platform: { ...process.platform, settingsDisk: new NodeDisk() },
        config: {
          nodeId: this.id,
          port: this.address.port,
          hosts: [listenHost],
          ...(listenerName !== undefined && { listenerName }),
          advertisedHost,
          advertisesLocalAddress,
          peers,
          properties,
          directory,
        },
        http: (backend) =>
          createHttpListener({
            backend,
            clock: process.platform.clock,
            log,
            controls: this.#options.controls,
            gate: () => process.waitUntilReachable(),
            access: readHttpAccess(properties, [hostname(), advertisedHost]),
          }),
        ...hooks(),
        addressNow: route,
        awaitsInit,
        onFatal: (error) => void this.#fail(process, error),
      });
      if (this.#process !== process || process.isKilled) throw this.#failure ?? new Error(`broker ${this.id} was stopped during startup`);
      this.#broker = broker;
      this.#state = 'running';
    } catch (error) {
      await process.kill();
      if (this.#process === process) this.#state = 'stopped';
      throw error;
    }
  }

  /** Shuts the broker down cleanly. */
  async stop(): Promise<void> {
    const [broker, process] = [this.#broker, this.#process];
    if (this.#state === 'stopping') return this.#shutdown.promise;
    if (this.#state !== 'running' || broker === undefined || process === undefined) return;
    this.resume();
    this.#state = 'stopping';
    const shutdown = Promise.withResolvers<void>();
    this.#shutdown = shutdown;
    try {
      await Promise.race([broker.stop(), shutdown.promise]);
    } finally {
      await process.kill();
      if (this.#process === process) {
        this.#pending.rejectAll(this.id);
        this.#broker = undefined;
        if (this.#state === 'stopping') this.#state = 'stopped';
      }
      shutdown.resolve();
    }
  }

  /** Stops the broker like `kill -9`, without a clean shutdown. */
  async kill(): Promise<void> {
    await this.#terminate('killed');
    await this.#reserved?.close();
    this.#reserved = undefined;
  }

  /** Pauses the broker like SIGSTOP: connections stay open, but get no responses. */
  pause(): void {
    this.#isPaused = true;
    this.#process?.stop();
    this.#applyFaults();
  }

  resume(): void {
    if (!this.#isPaused) return;
    this.#isPaused = false;
    this.#process?.resume();
    this.#applyFaults();
  }

  /** Disconnects the broker from clients and other brokers, or only from other brokers. The broker keeps running. */
  isolate(from: 'none' | 'brokers' | 'everyone'): void {
    this.#isolation = from;
    this.#applyFaults();
  }

  /** Delays all requests and responses that the broker receives. */
  slow(delayMs: number): void {
    this.#delayMs = delayMs;
    this.#applyFaults();
  }

  heal(): void {
    this.resume();
    this.isolate('none');
    this.slow(0);
  }

  /** Cuts or restores connections after another broker was isolated or healed. */
  updateLinks(): void {
    this.#applyFaults();
  }

  #applyFaults(): void {
    const process = this.#process;
    if (process === undefined || process.isKilled) return;
    if (this.#isPaused) process.stop();
    process.setReceiveDelay(this.#delayMs);
    process.cutConnections((address) => {
      if (this.#isPaused || this.#isolation === 'everyone') return true;
      // `address` is defined only for connections that this broker opened. It is the address of another broker.
      return address !== undefined && (this.#isolation === 'brokers' || this.isCutOff(address));
    });
  }

  async #fail(process: EmbeddedProcess, error: unknown): Promise<void> {
    if (this.#process !== process || process.isKilled || this.#state === 'stopping') return;
    this.#failure = error;
    this.#options.log.error({ err: error, broker: this.id }, 'broker stopped after a fatal error');
    await this.#terminate('failed');
  }

  /** Waits for the response to a request of this library. @throws NetworkError ECONNRESET if the broker stops first */
  untilResponse<Response>(response: Promise<Response>): Promise<Response> {
    return this.#pending.untilResponse(response);
  }

  async #terminate(state: 'killed' | 'failed'): Promise<void> {
    this.#pending.rejectAll(this.id);
    const process = this.#process;
    if (process === undefined || this.#state === 'stopped') return;
    this.#state = state;
    this.#broker = undefined;
    this.#isPaused = false;
    const shutdown = this.#shutdown;
    await process.kill();
    shutdown.resolve();
  }
}
