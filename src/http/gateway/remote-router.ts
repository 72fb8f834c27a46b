import type { CallerIdentity, RequestDestination, RequestRouter, RouterFeatures, ServerRouter } from '#broker';
import type { Recipient, RemoteCluster, SendOptions } from '#client';
import { type Address, NetworkError, securityErrorOf, sleep } from '#platform';
import { type Api, type ErrorName, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { type MetadataRequestInput, type MetadataResponse, metadata } from '#protocol/apis/metadata.ts';
import type { ClusterProbe } from './cluster-probe.ts';
import { addTopicIds, RemoteMetadata } from './remote-metadata.ts';
import { findTopicChanges, untilKnownToBrokers } from './topic-changes.ts';

/** How long a client waits for a topic that is created automatically. */
const newTopicTimeoutMs = 2_000;
const newTopicPollMs = 20;
const newTopicErrors: ReadonlySet<ErrorName> = new Set<ErrorName>(['LEADER_NOT_AVAILABLE', 'UNKNOWN_TOPIC_OR_PARTITION']);

export interface RemoteRouterOptions {
  readonly cluster: RemoteCluster;
  readonly probe: Pick<ClusterProbe, 'readiness' | 'whenReady'>;
  /** Finds the router that sends requests with the login of this client. */
  readonly routerOf: (client: CallerIdentity) => RequestRouter;
  /** Called before each request. @throws KafkaError SASL_AUTHENTICATION_FAILED if the login of this router is no longer valid */
  readonly confirmLogin?: () => Promise<void>;
  /** Called when the cluster rejects the login of this router. Returns the error for the client. */
  readonly onRejectedLogin: (reason: KafkaError) => KafkaError;
}

/** Sends the requests of HTTP clients with the same login to a Kafka cluster. The brokers authorize them. */
export class RemoteRouter implements ServerRouter {
  readonly nodeId = -1;
  readonly features: RouterFeatures = { conditionalAppend: false };
  /** False after the login was closed. Streams then end, so that their clients log in again. */
  hasBrokerSession = true;
  readonly caller: RequestRouter['caller'] = { authorize: () => {}, mayAsFilter: () => true };
  /** Monotonic time of the last request. */
  lastUsed = 0;
  readonly #options: RemoteRouterOptions;
  readonly #metadata: RemoteMetadata;
  /** The current Metadata request for all topics. Its response may lack changes that are made after it was sent. */
  #refreshing: Promise<void> | undefined;
  /** The next Metadata request for all topics. Clients that arrive during the current request share it. */
  #nextRefresh: Promise<void> | undefined;

  constructor(options: RemoteRouterOptions) {
    this.#options = options;
    this.#metadata = new RemoteMetadata(options.cluster.clock);
  }

  get clusterId(): string | undefined {
    return this.#metadata.clusterId;
  }

  get image(): RequestRouter['image'] {
    return this.#metadata.image;
  }

  get hasController(): boolean {
    return this.#metadata.controllerId >= 0;
  }

  /** Clients with the same login share batches and connections. */
  sharedWithBrokerRights(client: CallerIdentity): RequestRouter {
    return this.as(client);
  }

  as(client: CallerIdentity): RequestRouter {
    return this.#options.routerOf(client);
  }

  addressOf(brokerId: number): Address | undefined {
    return this.image.brokers.get(brokerId)?.endpoints[0];
  }

  readiness(): { ready: boolean; why: string } {
    return this.#options.probe.readiness();
  }

  whenReady(timeoutMs: number): Promise<boolean> {
    return this.#options.probe.whenReady(timeoutMs);
  }

  health(): { trouble: undefined } {
    return { trouble: undefined };
  }

  minInsyncReplicas(): undefined {
    return undefined;
  }

  async refresh(names?: readonly string[]): Promise<void> {
    if (names !== undefined) {
      await this.send(metadata, { topics: names.map((name) => ({ name })), allowAutoTopicCreation: false });
      return;
    }
    this.#nextRefresh ??= this.#refreshAll();
    await this.#nextRefresh;
  }

  async send<A extends Api>(
    api: A,
    request: RequestInput<A>,
    to: RequestDestination = 'local',
    { timeoutMs, channel = api.name, maxVersion }: Parameters<RequestRouter['send']>[3] = {},
  ): Promise<ResponseOf<A>> {
    const { cluster } = this.#options;
    this.lastUsed = cluster.clock.monotonic();
    await this.#options.confirmLogin?.();
    const options = { channel, ...(timeoutMs !== undefined && { timeoutMs }), ...(maxVersion !== undefined && { maxVersion }) };
    const response = await (to === 'controller'
      ? this.#sendToController(api, request, options)
      : this.#send(to === 'local' ? 'anyone' : to, api, request, options));
    if (to === 'controller') await this.#awaitTopicChanges(api, request, response);
    if (api.key !== metadata.key) return response;
    const found = addTopicIds(response as MetadataResponse);
    this.#metadata.apply(found, (request as MetadataRequestInput).topics === null);
    return (await this.#awaitNewTopics(request as MetadataRequestInput, found)) as ResponseOf<A>;
  }

  /**
   * Waits until the topics exist that a Metadata request creates automatically. Apache Kafka responds before they exist, with the same
   * error as for topics that it does not create.
   */
  async #awaitNewTopics({ topics, allowAutoTopicCreation }: MetadataRequestInput, response: MetadataResponse): Promise<MetadataResponse> {
    if (topics === null || allowAutoTopicCreation === false) return response;
    const { clock } = this.#options.cluster;
    const deadline = clock.monotonic() + newTopicTimeoutMs;
    let latest = response;
    while (latest.topics.some(({ errorCode }) => newTopicErrors.has(errorCode)) && clock.monotonic() < deadline) {
      await sleep(clock, newTopicPollMs);
      latest = await this.send(metadata, { topics, allowAutoTopicCreation: false });
    }
    return latest;
  }

  async #refreshAll(): Promise<void> {
    await this.#refreshing?.catch(() => {});
    this.#nextRefresh = undefined;
    this.#refreshing = this.send(metadata, { topics: null, allowAutoTopicCreation: false }).then(() => {});
    return this.#refreshing;
  }

  /**
   * Sends a request to the broker with the `controllerId` of the Metadata response, as Java clients do. In a cluster with ZooKeeper, only
   * this broker accepts the request. In KRaft mode, `controllerId` is any live broker, which forwards the request.
   */
  async #sendToController<A extends Api>(api: A, request: RequestInput<A>, options: SendOptions): Promise<ResponseOf<A>> {
    const { controllerId } = this.#metadata;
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
      return await this.#options.cluster.send(to, api, request, options);
    } catch (error) {
      const reason = findRejectedLogin(error);
      throw reason === undefined ? error : this.#options.onRejectedLogin(reason);
    }
  }

  async #awaitTopicChanges(api: Api, request: unknown, response: unknown): Promise<void> {
    const changes = findTopicChanges(api, request, response);
    if (changes.size === 0) return;
    await this.refresh([...changes.keys()]).catch(() => {});
    const brokers = this.image.brokers.all().map(({ id }) => id);
    await untilKnownToBrokers(this.#options.cluster, brokers, changes);
    await this.refresh([...changes.keys()]).catch(() => {});
  }
}

/** Returns the reason why the cluster rejected a login. Undefined if the error has another cause. */
export function findRejectedLogin(error: unknown): KafkaError | undefined {
  const cause = securityErrorOf(error)?.cause;
  return cause instanceof KafkaError && cause.errorName === 'SASL_AUTHENTICATION_FAILED' ? cause : undefined;
}
