import type { Broker, LocalCluster } from '#broker';
import type { BrokerState, ClusterBroker } from '#embed/control/index.ts';
import { PendingRequests } from '#embed/control/index.ts';
import type { Address, EmbeddedProcess } from '#platform';
import type { SupervisedBroker } from '#supervisor';

/** One run of a broker of `up --memory`. */
export interface MemoryRun {
  /** Resolves when the broker listens, or has exited. */
  readonly started: Promise<unknown>;
  readonly exited: Promise<unknown>;
  process?: EmbeddedProcess;
  broker?: Broker | undefined;
  kill(): void;
}

/** A broker of `up --memory`, for the operations of the control port. Its supervisor makes each change, so the console shows it too. */
export class MemoryBroker implements ClusterBroker {
  readonly id: number;
  readonly address: Address;
  readonly properties: ReadonlyMap<string, string>;
  readonly failure = undefined;
  readonly supervised: SupervisedBroker;
  readonly #all: () => readonly MemoryBroker[];
  readonly #pending = new PendingRequests();
  #run: MemoryRun | undefined;
  #isCutFromBrokers = false;

  constructor(supervised: SupervisedBroker, properties: ReadonlyMap<string, string>, all: () => readonly MemoryBroker[]) {
    this.id = supervised.plan.id;
    this.address = { host: 'localhost', port: supervised.plan.port };
    this.properties = properties;
    this.supervised = supervised;
    this.#all = all;
  }

  get broker(): Broker | undefined {
    return this.supervised.faults.state === 'stopped' ? undefined : this.#run?.broker;
  }

  get cluster(): LocalCluster | undefined {
    return this.broker?.cluster;
  }

  get isolation(): ClusterBroker['isolation'] {
    return this.supervised.faults.isIsolated ? 'everyone' : this.#isCutFromBrokers ? 'brokers' : 'none';
  }

  get state(): BrokerState {
    const { state } = this.supervised.faults;
    if (state !== 'running') return state;
    return this.broker === undefined ? 'starting' : this.isolation === 'none' ? 'running' : 'isolated';
  }

  get isReachable(): boolean {
    return this.broker !== undefined && this.state !== 'paused' && this.isolation !== 'everyone';
  }

  /** Call this when the supervisor starts the broker. */
  noteRun(run: MemoryRun): void {
    this.#run = run;
    void run.started.then(() => this.updateLinks());
    void run.exited.then(() => this.#pending.rejectAll(this.id));
  }

  async start(): Promise<void> {
    if (this.state === 'stopped') {
      await this.#run?.exited;
      this.supervised.change({ state: 'running' });
    }
    await this.#run?.started;
  }

  async stop(): Promise<void> {
    this.supervised.change({ state: 'stopped' });
    await this.#run?.exited;
  }

  kill(): Promise<void> {
    const stopped = this.stop();
    this.#run?.kill();
    return stopped;
  }

  pause(): void {
    if (this.state !== 'stopped') this.supervised.change({ state: 'paused' });
  }

  resume(): void {
    if (this.state === 'paused') this.supervised.change({ state: 'running' });
  }

  isolate(from: ClusterBroker['isolation']): void {
    this.#isCutFromBrokers = from === 'brokers';
    this.supervised.change({ isIsolated: from === 'everyone' });
    for (const broker of this.#all()) broker.updateLinks();
  }

  slow(delayMs: number): void {
    this.supervised.change({ delayMs });
  }

  heal(): void {
    this.resume();
    this.isolate('none');
    this.slow(0);
  }

  updateLinks(): void {
    const cutPorts = this.#all().flatMap((broker) => (broker.#isCutFromBrokers ? broker.address.port : []));
    // Only connections that this broker has opened have an address.
    this.#run?.process?.cutConnections((to) => to !== undefined && (this.#isCutFromBrokers || cutPorts.includes(to.port)));
  }

  untilResponse<Response>(response: Promise<Response>): Promise<Response> {
    return this.#pending.untilResponse(response);
  }
}
