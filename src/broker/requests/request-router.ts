import type { MetadataImage } from '#metadata';
import { type Address, NetworkError } from '#platform';
import { type Api, asKafkaError, KafkaError, type RequestInput, type ResponseOf, withDefaults } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { openAuthorizer } from '#security';
import { type BrokerClient, brokerPrincipal, checkLogin, isAnonymous, type LiveLogin } from '#transport';
import type { ActivityReports, BrokerActivity } from '../activity/activity.ts';
import { requestReport } from '../activity/report-request.ts';
import type { ClusterHealth } from '../membership/cluster-health.ts';
import type { QuorumStatus } from '../membership/quorum-status.ts';
import type { Telemetry } from '../telemetry.ts';
import { isAudited } from './audited-changes.ts';
import { Caller, type CallerIdentity } from './caller.ts';
import type { ControllerChannel } from './controller-channel.ts';
import { sendToBrokerForCaller, sendToControllerForCaller } from './controller-requests.ts';
import type { Dispatcher } from './dispatcher.ts';

/** Destination of a request: this broker, the active controller, or the broker with this id. */
export type RequestDestination = 'local' | 'controller' | number;

export interface RouterSendOptions {
  readonly timeoutMs?: number | undefined;
  readonly findTimeoutMs?: number | undefined;
  /** Name of the connection to use, if the request goes to another broker. Default: one connection for each API. */
  readonly channel?: string | undefined;
  /** Highest request version to send to a broker of another cluster. */
  readonly maxVersion?: number | undefined;
}

/** Features of the HTTP API that not every cluster supports. */
export interface RouterFeatures {
  /** Whether a Produce request can contain the expected end offset of the partition. Kafka's protocol has no field for it. */
  readonly conditionalAppend: boolean;
}

/**
 * Sends Kafka requests from the HTTP API to brokers. In a broker, that is this broker, another one or the controller. In a gateway, it is a
 * broker of any Kafka cluster.
 */
export interface RequestRouter {
  /** Id of the broker in this process; -1 in a gateway. */
  readonly nodeId: number;
  readonly clusterId: string | undefined;
  readonly features: RouterFeatures;
  /** Topics and brokers. In a gateway, only the topics that were requested recently; see {@link refresh}. */
  readonly image: Pick<MetadataImage, 'topics' | 'brokers'>;
  /**
   * Updates topics in {@link image}, or all topics if `names` is missing. Undefined in a broker, which gets all changes automatically.
   * @throws KafkaError, NetworkError if no broker responds
   */
  refresh?(names?: readonly string[]): Promise<void>;
  /**
   * Sends a request to a broker. The broker handles it at most once.
   * @param options.findTimeoutMs how long to wait for a controller if there is none
   * @throws KafkaError if the request had no effect; NetworkError if it may have taken effect
   */
  send<A extends Api>(api: A, request: RequestInput<A>, to?: RequestDestination, options?: RouterSendOptions): Promise<ResponseOf<A>>;
  /** The client that sends the requests. Use it to authorize what does not go through {@link send}. */
  readonly caller: Pick<Caller, 'authorize' | 'mayAsFilter'>;
  /**
   * The advertised address of a broker.
   * @param local the address of this broker that the client connected to
   */
  addressOf(brokerId: number, local?: Address): Address | undefined;
  /** Whether the broker can serve requests. If not, `why` contains the reason. */
  readiness(): { ready: boolean; why: string };
  /** Waits until the broker can serve requests. Returns false after a timeout. */
  whenReady(timeoutMs: number): Promise<boolean>;
  /**
   * Whether this broker's session with the controller is still active. During an active session, the controller does not fence this broker,
   * so no other broker takes over its partitions.
   */
  readonly hasBrokerSession: boolean;
  /** Whether the cluster has an active controller, as far as this broker knows. */
  readonly hasController: boolean;
  /** Problems of the cluster, and whether this broker is a voter whose replicas are all in sync. A gateway does not know most of them. */
  health(): Pick<ClusterHealth, 'trouble'> & Partial<ClusterHealth & QuorumStatus>;
  /** Effective min.insync.replicas of a partition; undefined in a gateway. */
  minInsyncReplicas(topic: string, partition: number): number | undefined;
  /**
   * Reads a report about a broker and its clients. Undefined in a gateway.
   * @throws KafkaError CLUSTER_AUTHORIZATION_FAILED if the client may not describe the cluster; BROKER_NOT_AVAILABLE; NetworkError
   */
  readReport?<Name extends keyof ActivityReports>(
    brokerId: number,
    name: Name,
    query: ActivityReports[Name]['query'],
  ): Promise<ActivityReports[Name]['result']>;
  /** Telemetry of the broker in this process; undefined if no broker runs in this process. */
  readonly telemetry?: Telemetry | undefined;
}

/** The router of an HTTP server. It has the rights of the broker or gateway itself, so routes get only the router of their client. */
export interface ServerRouter extends RequestRouter {
  /** Returns a router that sends requests with the rights of this client, as long as its login is valid. */
  as(client: CallerIdentity): RequestRouter;
  /**
   * Returns the router for work that this client shares with others, such as a batch with records of several clients. Its user must
   * authorize each client for each batch. A gateway has no such rights, so only clients with the same login share a router.
   */
  sharedWithBrokerRights(client: CallerIdentity): RequestRouter;
}

/** The router of a broker, which has the metadata of the whole cluster. */
export interface BrokerRouter extends ServerRouter {
  readonly image: MetadataImage;
}

export interface LocalRouterOptions {
  readonly nodeId: number;
  readonly clusterId: () => string | undefined;
  readonly image: () => MetadataImage;
  readonly dispatcher: Dispatcher;
  readonly client: BrokerClient;
  readonly channel: ControllerChannel;
  readonly isController: () => boolean;
  readonly addressOf: (brokerId: number, local?: Address) => Address | undefined;
  readonly readiness: () => { ready: boolean; why: string };
  readonly whenReady: (timeoutMs: number) => Promise<boolean>;
  readonly hasBrokerSession: () => boolean;
  readonly hasController: () => boolean;
  readonly health: () => ClusterHealth & QuorumStatus;
  readonly minInsyncReplicas: (topic: string, partition: number) => number;
  readonly telemetry?: Telemetry;
  readonly activity?: BrokerActivity;
}

/** Sends requests from the HTTP API of a broker. */
export class LocalRouter implements BrokerRouter {
  readonly features: RouterFeatures = { conditionalAppend: true };
  readonly #options: LocalRouterOptions;
  readonly #login: LiveLogin | undefined;
  readonly #caller: Caller;

  constructor(options: LocalRouterOptions, client?: CallerIdentity) {
    const { nodeId, dispatcher } = options;
    this.#options = options;
    this.#login = client?.login;
    this.#caller = new Caller(client ?? { clientId: `broker-${nodeId}`, principal: brokerPrincipal(nodeId) }, dispatcher.authorizer);
  }

  as(client: CallerIdentity): RequestRouter {
    return new LocalRouter(this.#options, client);
  }

  sharedWithBrokerRights(): RequestRouter {
    return this;
  }

  get caller(): Caller {
    return this.#caller;
  }

  get nodeId(): number {
    return this.#options.nodeId;
  }

  get clusterId(): string | undefined {
    return this.#options.clusterId();
  }

  get image(): MetadataImage {
    return this.#options.image();
  }

  get telemetry(): Telemetry | undefined {
    return this.#options.telemetry;
  }

  get hasBrokerSession(): boolean {
    return this.#options.hasBrokerSession();
  }

  get hasController(): boolean {
    return this.#options.hasController();
  }

  addressOf(brokerId: number, local?: Address): Address | undefined {
    return this.#options.addressOf(brokerId, local);
  }

  readiness(): { ready: boolean; why: string } {
    return this.#options.readiness();
  }

  whenReady(timeoutMs: number): Promise<boolean> {
    return this.#options.whenReady(timeoutMs);
  }

  health(): ClusterHealth & QuorumStatus {
    return this.#options.health();
  }

  minInsyncReplicas(topic: string, partition: number): number {
    return this.#options.minInsyncReplicas(topic, partition);
  }

  async send<A extends Api>(
    api: A,
    request: RequestInput<A>,
    to: RequestDestination = 'local',
    options: RouterSendOptions = {},
  ): Promise<ResponseOf<A>> {
    checkLogin(this.#login);
    const response = await this.#send(api, request, to, options);
    // Other responses are still returned, so that the client learns the outcome of its changes.
    if (api.key === fetch.key || api.key === shareFetch.key) checkLogin(this.#login);
    return response;
  }

  #send<A extends Api>(api: A, request: RequestInput<A>, to: RequestDestination, options: RouterSendOptions): Promise<ResponseOf<A>> {
    const { timeoutMs, channel = api.name } = options;
    const here = to === 'local' || to === this.#options.nodeId || (to === 'controller' && this.#options.isController());
    if (here) return this.#here(api, request);
    if (to === 'controller') {
      const { dispatcher, channel } = this.#options;
      return sendToControllerForCaller(this.#caller, { api, version: dispatcher.versionOf(api) }, request, channel, options);
    }
    const address = this.#options.addressOf(to);
    if (address === undefined)
      throw new KafkaError('BROKER_NOT_AVAILABLE', `cannot send ${api.name} to broker ${to}: the broker is not registered`);
    const { client, dispatcher } = this.#options;
    // The other broker needs the client's principal only for its authorizer and its audit log. Otherwise, the request needs no Envelope.
    const needsPrincipal = dispatcher.authorizer !== openAuthorizer || !isAnonymous(this.#caller.principal) || isAudited(api);
    if (this.#caller.brokerId === undefined && needsPrincipal)
      return sendToBrokerForCaller(this.#caller, { api, version: dispatcher.versionOf(api) }, request, {
        client,
        address,
        channel,
        timeoutMs,
      });
    return client.send(address, api, request, { channel: `http-${channel}`, timeoutMs });
  }

  async readReport<Name extends keyof ActivityReports>(
    brokerId: number,
    name: Name,
    query: ActivityReports[Name]['query'],
  ): Promise<ActivityReports[Name]['result']> {
    const { activity, client, nodeId } = this.#options;
    this.#caller.authorize('describe', 'cluster');
    if (brokerId === nodeId) return activity!.report(name, query);
    const address = this.#options.addressOf(brokerId);
    if (address === undefined) throw new KafkaError('BROKER_NOT_AVAILABLE', `broker ${brokerId} is not registered`);
    return requestReport(name, query, { client, address });
  }

  async #here<A extends Api>(api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
    const { dispatcher } = this.#options;
    try {
      const response = await dispatcher.dispatchLocal(api, withDefaults(api.request, request) as never, this.#caller);
      const { scheduler } = dispatcher.clock;
      const complete = withDefaults(api.response, response) as ResponseOf<A>;
      // The caller probably needs even longer to process a long response.
      await scheduler.pause();
      return complete;
    } catch (error) {
      throw error instanceof NetworkError ? error : asKafkaError(error);
    }
  }
}
