import type { BrokerFaults, ClusterControls } from '#http/cluster-controls.ts';
import { background, type Logger } from '#platform';
import { getOrInsert, Semaphore } from '#util';
import type { EmbeddedBroker } from './embedded-broker.ts';

const stoppedStates: ReadonlySet<string> = new Set(['stopped', 'stopping', 'killed', 'failed']);

/** Lets the web console stop, pause, slow down and isolate the brokers of an embedded cluster. */
export class BrokerControls implements ClusterControls {
  readonly #brokers: () => readonly EmbeddedBroker[];
  readonly #log: Logger;
  /** Runs the starts and stops of each broker one at a time, because a broker can start only after it has stopped. */
  readonly #changes = new Map<number, Semaphore>();

  constructor(brokers: () => readonly EmbeddedBroker[], log: Logger) {
    this.#brokers = brokers;
    this.#log = log;
  }

  async list(): Promise<ReadonlyMap<number, BrokerFaults>> {
    return new Map(this.#brokers().map((broker) => [broker.id, faultsOf(broker)]));
  }

  async change(id: number, { state, delayMs, isIsolated }: Partial<BrokerFaults>): Promise<void> {
    const broker = this.#brokers().find((each) => each.id === id);
    if (broker === undefined) return;
    if (delayMs !== undefined) broker.slow(delayMs);
    if (isIsolated !== undefined) {
      broker.isolate(isIsolated ? 'everyone' : 'none');
      for (const each of this.#brokers()) each.updateLinks();
    }
    if (state === 'paused') broker.pause();
    else if (state === 'running') broker.resume();
    if (state === undefined) return;
    const changes = getOrInsert(this.#changes, id, () => new Semaphore(1));
    const change = changes.run(() => (state === 'stopped' ? broker.stop() : broker.start()));
    background(change, this.#log, `change the state of broker ${id} to ${state}`);
  }
}

function faultsOf({ state, isPaused, delayMs, isolation }: EmbeddedBroker): BrokerFaults {
  return { state: stoppedStates.has(state) ? 'stopped' : isPaused ? 'paused' : 'running', delayMs, isIsolated: isolation !== 'none' };
}
