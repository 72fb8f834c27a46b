import { type Clock, NetworkError } from '#platform';
import { type Api, type DecompressionAccount, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import type { ClusterMetadata } from './metadata.ts';

/** Maximum number of brokers that a client queries in parallel. */
export const maxConcurrentBrokers = 8;

export interface SendOptions {
  /** Default: {@link Cluster.retryTimeoutMs}. */
  readonly timeoutMs?: number;
  /** How long a broker waits for a controller if there is none. Default: `timeoutMs`. */
  readonly findTimeoutMs?: number;
  /**
   * Name of the connection to use. A Fetch that waits for records needs a separate connection, so that it does not delay other requests.
   */
  readonly channel?: string;
  /** Highest request version to send, even if client and broker both support a later version. */
  readonly maxVersion?: number;
}

/**
 * The broker that gets a request: a broker id, `anyone` or `controller`. Use `anyone` for read-only requests that any broker can serve.
 * Inside a broker, `anyone` means that broker itself. Use `controller` for cluster changes such as CreateTopics, which any broker forwards
 * to the controller.
 */
export type Recipient = number | 'anyone' | 'controller';

/** A Kafka cluster as one client sees it: its metadata, and a way to send requests to its brokers. */
export interface Cluster {
  readonly clock: Clock;
  /** The broker in which the client runs, if it does. */
  readonly nodeId?: number;
  /** How long requests are retried after temporary errors, for example during a leader election. */
  readonly retryTimeoutMs: number;
  /** Memory budget for decoding records. Set only in a server, which must limit how much decoding its clients can cause. */
  readonly decompression: DecompressionAccount | undefined;
  /** The known topics and brokers. In a broker, it also contains topics that the client may not describe. */
  readonly metadata: ClusterMetadata;
  /** True inside a broker. There, {@link metadata} is updated automatically, without a call of {@link refresh}. */
  readonly hasLiveMetadata: boolean;
  /**
   * Updates the brokers and these topics in {@link metadata}. Concurrent calls for the same topics share a request. A broker sends no
   * request for topics that it knows.
   * @param names null for all topics
   * @throws KafkaError TOPIC_AUTHORIZATION_FAILED; NetworkError if no broker responds
   */
  refresh(names: readonly string[] | null): Promise<void>;
  /**
   * Sends a request and returns the response. If a broker may have received the request, it is not sent again. Requests to `anyone` are the
   * exception, because they are read-only.
   * @throws KafkaError, or NetworkError ECONNREFUSED, if the request had no effect; NetworkError with any other code if the request may
   * have had an effect
   */
  send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options?: SendOptions): Promise<ResponseOf<A>>;
}

/** Wraps a `Cluster` and overrides its timeouts. */
export class ClusterWithTimeouts implements Cluster {
  readonly clock: Clock;
  readonly retryTimeoutMs: number;
  readonly hasLiveMetadata: boolean;
  readonly decompression: DecompressionAccount | undefined;
  readonly #cluster: Cluster;
  readonly #timeout: SendOptions;

  /** @param timeoutMs default timeout of requests. With `unchanged`, the default timeout of `cluster` applies */
  constructor(cluster: Cluster, retryTimeoutMs: number, timeoutMs: number | 'unchanged' = retryTimeoutMs) {
    this.clock = cluster.clock;
    this.retryTimeoutMs = retryTimeoutMs;
    this.hasLiveMetadata = cluster.hasLiveMetadata;
    this.decompression = cluster.decompression;
    this.#cluster = cluster;
    this.#timeout = timeoutMs === 'unchanged' ? {} : { timeoutMs };
  }

  get metadata(): ClusterMetadata {
    return this.#cluster.metadata;
  }

  refresh(names: readonly string[] | null): Promise<void> {
    return this.#cluster.refresh(names);
  }

  send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options?: SendOptions): Promise<ResponseOf<A>> {
    return this.#cluster.send(to, api, request, { ...this.#timeout, ...options });
  }
}

/** Returns undefined if the cluster does not support the request, denies it, or does not respond. */
export async function ifAvailable<Result>(request: () => Promise<Result>): Promise<Result | undefined> {
  try {
    return await request();
  } catch (error) {
    if (error instanceof KafkaError || error instanceof NetworkError) return undefined;
    throw error;
  }
}
