import { type Address, type Clock, formatAddress, NetworkError, type SecurityError, securityErrorOf } from '#platform';
import { type Api, type DecompressionAccount, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import type { BrokerClient } from '#transport';
import { CachingCluster } from './caching-cluster.ts';
import type { Recipient, SendOptions } from './cluster.ts';

export interface RemoteClusterOptions {
  readonly client: BrokerClient;
  readonly clock: Clock;
  /** Addresses of the bootstrap brokers, from which the client gets the addresses of all brokers in the cluster. */
  readonly bootstrap: readonly Address[];
  readonly retryTimeoutMs: number;
  readonly decompression?: DecompressionAccount;
}

/** Timeout of a request that any broker can serve. After a timeout, the client tries the next broker. */
const anyBrokerTimeoutMs = 3_000;

/** Client that connects to a cluster over the network. Works with Apache Kafka, too. */
export class RemoteCluster extends CachingCluster {
  readonly #client: BrokerClient;
  readonly #bootstrap: readonly Address[];
  /** The broker that responded most recently. The next request is sent to it first. */
  #lastResponsive: Address | undefined;
  /** Brokers that did not respond to their last request. The client tries all other brokers first. */
  readonly #unresponsive = new Set<string>();

  constructor({ client, clock, bootstrap, retryTimeoutMs, decompression }: RemoteClusterOptions) {
    super(clock, retryTimeoutMs, decompression);
    this.#client = client;
    this.#bootstrap = bootstrap;
  }

  /** Returns the address of a broker, as in the latest metadata. */
  addressOf(broker: number): Address | undefined {
    return this.metadata.brokers.get(broker)?.endpoints[0];
  }

  protected async transmit<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options: SendOptions): Promise<ResponseOf<A>> {
    if (to === 'anyone' || to === 'controller') return this.#sendToAny(to, api, request, options);
    if (this.addressOf(to) === undefined) await this.refresh([]);
    const address = this.addressOf(to);
    if (address === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${to} does not exist`);
    return this.#client.send(address, api, request, { timeoutMs: this.retryTimeoutMs, ...options });
  }

  /**
   * Sends a request to one broker after another until one responds. A request that changes the cluster is sent to the next broker only if
   * the previous broker cannot have received it.
   */
  async #sendToAny<A extends Api>(
    to: 'anyone' | 'controller',
    api: A,
    request: RequestInput<A>,
    options: SendOptions,
  ): Promise<ResponseOf<A>> {
    const timeoutMs = to === 'anyone' ? anyBrokerTimeoutMs : this.retryTimeoutMs;
    const failures: string[] = [];
    let securityError: SecurityError | undefined;
    for (const address of this.#candidates()) {
      try {
        const response = await this.#client.send(address, api, request, { timeoutMs, ...options });
        this.#lastResponsive = address;
        this.#unresponsive.delete(formatAddress(address));
        return response;
      } catch (error) {
        if (!(error instanceof NetworkError) || (to === 'controller' && error.code !== 'ECONNREFUSED')) throw error;
        securityError ??= securityErrorOf(error);
        // Do not try another broker, which would reject the same login. Failed logins also delay the user's other logins.
        if (securityError?.cause instanceof KafkaError) throw error;
        this.#unresponsive.add(formatAddress(address));
        failures.push(unreachableMessage(address, error));
      }
    }
    throw new NetworkError('ECONNREFUSED', failures.join('; '), { cause: securityError });
  }

  #candidates(): Address[] {
    const known = this.metadata.brokers.all().flatMap(({ endpoints }) => endpoints);
    const all = [...(this.#lastResponsive === undefined ? [] : [this.#lastResponsive]), ...this.#bootstrap, ...known];
    const distinct = [...new Map(all.map((address) => [formatAddress(address), address])).values()];
    const isUnresponsive = (address: Address) => this.#unresponsive.has(formatAddress(address));
    return [...distinct.filter((address) => !isUnresponsive(address)), ...distinct.filter(isUnresponsive)];
  }
}

/** Formats a network error as "host:port does not respond: reason". Removes the address from the reason, so that it is not repeated. */
export function unreachableMessage(address: Address, { message }: NetworkError): string {
  const reason = message
    .replace(/^(?:\w+ to \S+ was )?not sent: /, '')
    .replace(/^no connection attempts to \S+ for \d+ ms after a failure \((.*)\)$/, '$1')
    .replace(/^(?:connecting|\w+ v\d+) to \S+: /, '');
  return `${formatAddress(address)} does not respond: ${reason}`;
}
