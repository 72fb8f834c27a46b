import type { Broker } from '#broker';
import type { BrokerFaults, ClusterControls } from '#http/cluster-controls.ts';
import { type Platform, ProcessNetwork, sleep } from '#platform';
import type { SupervisorChannel } from './broker-process.ts';

/** How often a broker that has just started checks whether it is ready. */
const readinessIntervalMs = 5;
/** How often a retired broker checks its readiness. It becomes ready only if the user cancels its retirement. */
const retiredIntervalMs = 1_000;

/**
 * The connection of a broker to the `up` process that started it. The user of `up` can stop brokers, and cut or delay their connections.
 */
export class SupervisorConnection implements ClusterControls {
  /** The network of this broker, with the faults that the user has injected. */
  readonly network: ProcessNetwork;
  /** Resolves when `up` asks this broker to stop, or has exited. */
  readonly stopRequested: Promise<void>;
  /** True while `up` prints why this broker is not ready. */
  reportsStart = true;
  readonly #clock: Platform['clock'];
  readonly #channel: SupervisorChannel;
  readonly #waiting = new Map<number, (brokers: ReadonlyMap<number, BrokerFaults>) => void>();
  #lastRequest = 0;

  constructor(platform: Pick<Platform, 'clock' | 'network'>, channel: SupervisorChannel) {
    this.#channel = channel;
    this.#clock = platform.clock;
    this.network = new ProcessNetwork(platform);
    const stop = Promise.withResolvers<void>();
    this.stopRequested = stop.promise;
    channel.listen((message) => {
      if (message.type === 'stop') return stop.resolve();
      if (message.type === 'restarted') {
        this.reportsStart = false;
        return;
      }
      if (message.type === 'network') {
        this.network.delayMs = message.delayMs;
        this.network.cutConnections(() => message.isIsolated);
        return;
      }
      this.#waiting.get(message.request)?.(new Map(message.brokers));
      this.#waiting.delete(message.request);
    });
  }

  /** Tells `up` that the broker listens on its port. */
  notifyListening(): void {
    this.#channel.send({ type: 'listening' });
  }

  /** Asks `up` to wait `delayMs` longer for the shutdown of this broker before it kills the broker. */
  extendStop(delayMs: number): void {
    this.#channel.send({ type: 'stopping', delayMs });
  }

  /** Reports to `up` why the broker is not ready yet, and then that the broker is ready. This is faster than if `up` asked over HTTP. */
  async reportReadiness(status: Pick<Broker['status'], 'readiness' | 'isRetired'>): Promise<void> {
    let reported: string | undefined;
    for (;;) {
      const { ready, why } = status.readiness();
      this.reportsStart &&= !ready;
      if (ready) return this.#channel.send({ type: 'readiness' });
      const { isRetired } = status;
      const message = { type: 'readiness', problem: why, isRetired } as const;
      if (JSON.stringify(message) !== reported) this.#channel.send(message);
      reported = JSON.stringify(message);
      await sleep(this.#clock, isRetired ? retiredIntervalMs : readinessIntervalMs);
    }
  }

  list(): Promise<ReadonlyMap<number, BrokerFaults>> {
    return this.#request();
  }

  async change(broker: number, changes: Partial<BrokerFaults>): Promise<void> {
    await this.#request([broker, changes]);
  }

  #request(change?: readonly [number, Partial<BrokerFaults>]): Promise<ReadonlyMap<number, BrokerFaults>> {
    const request = ++this.#lastRequest;
    return new Promise((resolve) => {
      this.#waiting.set(request, resolve);
      this.#channel.send({ type: 'faults', request, ...(change !== undefined && { change }) });
    });
  }
}
