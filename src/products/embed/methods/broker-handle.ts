import { checkMethods } from '../arguments/check-methods.ts';
import type { DirectCluster } from '../brokers/direct-cluster.ts';
import type { BrokerState, ClusterBroker } from '../brokers/embedded-broker.ts';
import { untilUnfenced } from '../operations/reset/reset.ts';
import { brokerMethods } from './definitions.ts';

/** After a stop of all brokers, a majority of them waits up to 10 s for the others before it elects a controller. */
const startTimeoutMs = 30_000;

/** Stops, restarts, pauses, isolates or slows down one broker of the cluster. {@link KafkaCluster.reset} restores the broker. */
export class BrokerHandle {
  static {
    checkMethods(BrokerHandle.prototype, brokerMethods, (handle) => handle.#cluster);
  }

  readonly id: number;
  readonly #broker: ClusterBroker;
  /** Called when connections between brokers are cut or restored. */
  readonly #onNetworkChange: () => void;
  readonly #cluster: DirectCluster;

  /** @internal */
  constructor(broker: ClusterBroker, cluster: DirectCluster, onNetworkChange: () => void) {
    this.id = broker.id;
    this.#broker = broker;
    this.#onNetworkChange = onNetworkChange;
    this.#cluster = cluster;
  }

  /** host:port */
  get address(): string {
    const { host, port } = this.#broker.address;
    return `${host}:${port}`;
  }

  get state(): BrokerState {
    return this.#broker.state;
  }

  /** Shuts the broker down cleanly: before it stops, other brokers become the leaders of its partitions. */
  stop(): Promise<void> {
    return this.#broker.stop();
  }

  /**
   * Kills the broker like `kill -9`. Resolves when its port is closed. Does not wait until new leaders are elected: use
   * {@link WaitFor.leader} for that.
   */
  kill(): Promise<void> {
    return this.#broker.kill();
  }

  /**
   * Starts the broker again with the same port and data. Resolves when the broker is unfenced in the metadata of all brokers. If the broker
   * is isolated, or too few brokers run for a quorum, it resolves when the broker listens.
   */
  async start(): Promise<void> {
    await this.#broker.start();
    await untilUnfenced(this.#cluster, this.#cluster.connectedBrokers, startTimeoutMs);
  }

  /**
   * Pauses the broker like SIGSTOP: connections stay open but get no responses. After `broker.session.timeout.ms` (1 s) the broker is
   * fenced, and other brokers become the leaders of its partitions. Does nothing if the broker is not running.
   */
  pause(): void {
    // A start or a shutdown would never end while the broker's timers are stopped.
    if (this.#broker.broker !== undefined) this.#broker.pause();
  }

  resume(): void {
    this.#broker.resume();
  }

  /** Disconnects the broker from clients and other brokers (the default), or only from other brokers. The broker keeps running. */
  isolate({ from = 'everyone' }: { readonly from?: 'everyone' | 'brokers' } = {}): void {
    this.#broker.isolate(from);
    this.#onNetworkChange();
  }

  /** Delays all requests that the broker receives, and all responses that it receives from other brokers. 0 removes the delay. */
  slow(delayMs: number): void {
    this.#broker.slow(delayMs);
  }

  /** Ends the effects of pause(), isolate() and slow(). */
  heal(): void {
    this.#broker.heal();
    this.#onNetworkChange();
  }
}
