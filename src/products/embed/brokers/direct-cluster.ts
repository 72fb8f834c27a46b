import { CachingCluster, type Recipient } from '#client';
import type { MetadataImage } from '#metadata';
import { type Clock, NetworkError } from '#platform';
import { type Api, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { OptionError } from '../arguments/option-error.ts';
import type { ClusterBroker } from './embedded-broker.ts';
import type { RunControl } from './run-control.ts';

/**
 * Sends the requests of this library directly to the brokers in this process, without the network. Injected faults do not affect these
 * requests, and {@link KafkaCluster.requests} does not return them. Stopped and isolated brokers are treated as unreachable.
 */
export class DirectCluster extends CachingCluster {
  /** Becomes 'closed' when {@link KafkaCluster.close} is called, and stays so. */
  state: 'open' | 'closed' = 'open';
  /** The run of {@link KafkaCluster.explore} that is in progress. */
  run: RunControl | undefined;
  readonly #brokers: readonly ClusterBroker[];

  constructor(brokers: readonly ClusterBroker[], clock: Clock, retryTimeoutMs = 10_000) {
    super(clock, retryTimeoutMs);
    this.#brokers = brokers;
  }

  /**
   * Throws if the cluster is closed. @param method the name of the public method that is being called. Omit it when checking again in the
   * middle of a call
   */
  checkOpen(method?: string): void {
    if (this.state === 'open') return;
    throw new Error(method ? `${method}(): the cluster is closed. Start a new one.` : 'The cluster was closed during the wait.');
  }

  protected async transmit<A extends Api>(to: Recipient, api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
    this.checkOpen();
    if (to === 'anyone' || to === 'controller') {
      const broker = this.anyReachableBroker();
      const options = { timeoutMs: this.retryTimeoutMs };
      return broker.untilResponse(broker.cluster!.send(to, api, request, options));
    }
    const broker = this.#brokers.find(({ id }) => id === to);
    if (broker === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${to} does not exist`);
    if (broker.cluster === undefined || !broker.isReachable) throw new NetworkError('ECONNREFUSED', `broker ${to} is ${broker.state}`);
    return broker.untilResponse(broker.cluster.send('anyone', api, request));
  }

  /** All running brokers that are reachable. */
  get reachableBrokers(): ClusterBroker[] {
    this.checkOpen();
    return this.#brokers.filter((broker) => broker.cluster !== undefined && broker.isReachable);
  }

  /** The reachable brokers that also reach each other. Empty if they are too few to elect a controller. */
  get connectedBrokers(): ClusterBroker[] {
    const connected = this.reachableBrokers.filter(({ isolation }) => isolation === 'none');
    const voters = connected[0]?.broker?.raft.voters ?? [];
    const connectedVoters = voters.filter(({ id }) => connected.some((broker) => broker.id === id));
    return voters.length > 0 && 2 * connectedVoters.length <= voters.length ? [] : connected;
  }

  /** @throws OptionError if the cluster has no broker with this id */
  checkBrokerId(name: string, id: number | undefined): void {
    const ids = this.#brokers.map((broker) => broker.id);
    if (id !== undefined && !ids.includes(id)) throw new OptionError(name, id, `must be one of ${ids.join(', ')}`);
  }

  /** The metadata of a reachable broker. @throws NetworkError ECONNREFUSED */
  get image(): MetadataImage {
    return this.anyReachableBroker().cluster!.metadata;
  }

  isReachable(id: number): boolean {
    return this.reachableBrokers.some((broker) => broker.id === id);
  }

  /** A reachable broker, preferably one that is ready. @throws NetworkError ECONNREFUSED */
  anyReachableBroker(): ClusterBroker {
    const reachable = this.reachableBrokers;
    const broker = reachable.find((broker) => broker.broker!.status.readiness().ready) ?? reachable[0];
    if (broker !== undefined) return broker;
    throw new NetworkError('ECONNREFUSED', this.#brokers.map(({ id, state }) => `broker ${id} is ${state}`).join(', '));
  }
}
