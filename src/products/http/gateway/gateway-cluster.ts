import { type Recipient, RemoteCluster, type RemoteClusterOptions, refreshLeaders, type SendOptions } from '#client';
import { backoffs, NetworkError, securityErrorOf, sleep } from '#platform';
import { type Api, type ErrorName, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { type MetadataRequestInput, type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import { findTopicChanges, untilKnownToBrokers } from './topic-changes.ts';

/** How long a client waits for a topic that is created automatically. */
const newTopicTimeoutMs = 2_000;
const newTopicErrors: ReadonlySet<ErrorName> = new Set<ErrorName>(['LEADER_NOT_AVAILABLE', 'UNKNOWN_TOPIC_OR_PARTITION']);

export interface GatewayClusterOptions extends RemoteClusterOptions {
  /** Called before each request. @throws KafkaError SASL_AUTHENTICATION_FAILED if the login that this object uses is no longer valid */
  readonly confirmLogin?: () => Promise<void>;
  /** Called when the Kafka cluster rejects the login that this object uses. Returns the error for the client. */
  readonly onRejectedLogin: (reason: KafkaError) => KafkaError;
}

/**
 * Sends requests to a Kafka cluster for all HTTP clients that share a login. The cluster's brokers authorize the requests. Unlike our
 * brokers, Apache Kafka responds to a topic change before all brokers know about it. So this class waits until all brokers know the change.
 */
export class GatewayCluster extends RemoteCluster {
  /** True after the connections of the login were closed. */
  isClosed = false;
  /** Monotonic time of the last request. */
  lastUsed = 0;
  readonly #options: GatewayClusterOptions;

  constructor(options: GatewayClusterOptions) {
    super(options);
    this.#options = options;
  }

  override async send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, given?: SendOptions): Promise<ResponseOf<A>> {
    this.lastUsed = this.clock.monotonic();
    await this.#options.confirmLogin?.();
    const options = { channel: api.name, ...given };
    if (to === 'controller') {
      const response = await this.#sendToController(api, request, options);
      await this.#awaitTopicChanges(api, request, response);
      return response;
    }
    const response = await this.#send(to, api, request, options);
    if (api.key !== metadata.key) return response;
    return (await this.#awaitNewTopics(request as MetadataRequestInput, response as MetadataResponse)) as ResponseOf<A>;
  }

  /**
   * Waits for the topics that a Metadata request auto-creates, because Apache Kafka responds before they exist. The response does not tell
   * whether a missing topic is being created.
   */
  async #awaitNewTopics({ topics, allowAutoTopicCreation }: MetadataRequestInput, response: MetadataResponse): Promise<MetadataResponse> {
    if (topics === null || allowAutoTopicCreation === false) return response;
    const { clock } = this;
    const deadline = clock.monotonic() + newTopicTimeoutMs;
    let latest = response;
    while (latest.topics.some(({ errorCode }) => newTopicErrors.has(errorCode)) && clock.monotonic() < deadline) {
      await sleep(clock, backoffs.failover.maxMs);
      latest = await this.send('anyone', metadata, { topics, allowAutoTopicCreation: false });
    }
    return latest;
  }

  /**
   * Sends a request to the broker with the `controllerId` of the Metadata response, as Java clients do. In a cluster with ZooKeeper, only
   * this broker accepts the request. In KRaft mode, `controllerId` is any live broker, which forwards the request.
   */
  async #sendToController<A extends Api>(api: A, request: RequestInput<A>, options: SendOptions): Promise<ResponseOf<A>> {
    const { controllerId } = this.metadata;
    if (controllerId >= 0) {
      try {
        return await this.#send(controllerId, api, request, options);
      } catch (error) {
        const wasNotSent = error instanceof NetworkError && error.code === 'ECONNREFUSED';
        if (!wasNotSent && !(error instanceof KafkaError && error.errorName === 'BROKER_NOT_AVAILABLE')) throw error;
      }
    }
    return this.#send('controller', api, request, options);
  }

  async #send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options: SendOptions): Promise<ResponseOf<A>> {
    try {
      return await super.send(to, api, request, options);
    } catch (error) {
      const reason = findRejectedLogin(error);
      throw reason === undefined ? error : this.#options.onRejectedLogin(reason);
    }
  }

  async #awaitTopicChanges(api: Api, request: unknown, response: unknown): Promise<void> {
    const changes = findTopicChanges(api, request, response);
    if (changes.size === 0) return;
    await refreshLeaders(this, [...changes.keys()]);
    const brokers = this.metadata.brokers.all().map(({ id }) => id);
    await untilKnownToBrokers(this, brokers, changes);
    await refreshLeaders(this, [...changes.keys()]);
  }
}

/** Returns the reason why the cluster rejected a login. Undefined if the error has another cause. */
export function findRejectedLogin(error: unknown): KafkaError | undefined {
  const cause = securityErrorOf(error)?.cause;
  return cause instanceof KafkaError && cause.errorName === 'SASL_AUTHENTICATION_FAILED' ? cause : undefined;
}
