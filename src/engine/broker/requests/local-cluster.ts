import type { Cluster, Recipient, SendOptions } from '#client';
import { requestMetadata } from '#client/read-metadata.ts';
import type { MetadataImage } from '#metadata';
import { type Address, type Clock, NetworkError } from '#platform';
import { type Api, asKafkaError, type DecompressionAccount, KafkaError, type RequestInput, type ResponseOf, withDefaults } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { openAuthorizer } from '#security';
import { brokerPrincipal, type CallerIdentity, checkLogin, isAnonymous, type LiveLogin, type PeerClient } from '#transport';
import { isAudited } from './audited-changes.ts';
import { Caller } from './caller.ts';
import type { ControllerChannel } from './controller-channel.ts';
import { sendToBrokerForCaller, sendToControllerForCaller } from './controller-requests.ts';
import type { Dispatcher } from './dispatcher.ts';

export interface LocalClusterOptions {
  readonly nodeId: number;
  readonly image: () => MetadataImage;
  readonly dispatcher: Dispatcher;
  readonly client: PeerClient;
  readonly channel: ControllerChannel;
  readonly decompression: DecompressionAccount;
  readonly isController: () => boolean;
  readonly addressOf: (brokerId: number) => Address | undefined;
}

/**
 * The cluster as seen from inside a broker, for one caller. Requests to this broker go directly to the dispatcher. Other brokers get the
 * principal of the caller, and authorize it themselves.
 */
export class LocalCluster implements Cluster {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly retryTimeoutMs: number;
  readonly hasLiveMetadata = true;
  readonly decompression: DecompressionAccount;
  readonly #options: LocalClusterOptions;
  readonly #login: LiveLogin | undefined;
  readonly #caller: Caller;

  /** @param client the identity with which requests are sent. Default: the broker itself, which has full access */
  constructor(options: LocalClusterOptions, client?: CallerIdentity) {
    const { nodeId, dispatcher } = options;
    this.nodeId = nodeId;
    this.clock = dispatcher.clock;
    this.retryTimeoutMs = options.client.requestTimeoutMs;
    this.decompression = options.decompression;
    this.#options = options;
    this.#login = client?.login;
    this.#caller = new Caller(client ?? { clientId: `broker-${nodeId}`, principal: brokerPrincipal(nodeId) }, dispatcher.authorizer);
  }

  /** Returns a view of the cluster that sends requests with the permissions of this client, as long as the client's login is valid. */
  as(client: CallerIdentity): LocalCluster {
    return new LocalCluster(this.#options, client);
  }

  get metadata(): MetadataImage {
    return this.#options.image();
  }

  /** The advertised address of a broker. */
  addressOf(brokerId: number): Address | undefined {
    return this.#options.addressOf(brokerId);
  }

  async refresh(names: readonly string[] | null): Promise<void> {
    checkLogin(this.#login);
    const isUsable = (topic: string) => this.metadata.topics.byName(topic) !== undefined && this.#caller.mayAsFilter('describe', { topic });
    // Send a Metadata request for the remaining topics. Its handler waits for topics that are being created. The handler also rejects
    // callers without access, whether the topic exists or not.
    const others = names?.filter((name) => !isUsable(name)) ?? [];
    if (others.length > 0) await requestMetadata(this, others);
  }

  async send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options: SendOptions = {}): Promise<ResponseOf<A>> {
    checkLogin(this.#login);
    const response = await this.#send(to, api, request, options);
    // Check the login again only for fetch responses. Return other responses even if the login has ended, so that the client learns the
    // outcome of its changes.
    if (api.key === fetch.key || api.key === shareFetch.key) checkLogin(this.#login);
    return response;
  }

  #send<A extends Api>(to: Recipient, api: A, request: RequestInput<A>, options: SendOptions): Promise<ResponseOf<A>> {
    const { client, dispatcher, isController } = this.#options;
    const { timeoutMs, channel = api.name, maxVersion } = options;
    if (to === 'anyone' || to === this.nodeId || (to === 'controller' && isController())) return this.#here(api, request, maxVersion);
    if (to === 'controller')
      return sendToControllerForCaller(
        this.#caller,
        { api, version: dispatcher.versionOf(api, maxVersion) },
        request,
        this.#options.channel,
        options,
      );
    const address = this.addressOf(to);
    if (address === undefined)
      throw new KafkaError('BROKER_NOT_AVAILABLE', `cannot send ${api.name} to broker ${to}: the broker is not registered`);
    const peer = { id: to, address };
    // Use an Envelope only if the other broker needs the client's principal, for its authorizer or for its audit log.
    const needsPrincipal = dispatcher.authorizer !== openAuthorizer || !isAnonymous(this.#caller.principal) || isAudited(api);
    if (this.#caller.brokerId === undefined && needsPrincipal)
      return sendToBrokerForCaller(this.#caller, { api, version: dispatcher.versionOf(api, maxVersion) }, request, {
        client,
        peer,
        channel,
        timeoutMs,
      });
    return client.send(peer, api, request, { channel: `http-${channel}`, timeoutMs, ...(maxVersion !== undefined && { maxVersion }) });
  }

  async #here<A extends Api>(api: A, request: RequestInput<A>, maxVersion?: number): Promise<ResponseOf<A>> {
    const { dispatcher } = this.#options;
    try {
      const response = await dispatcher.dispatchLocal(api, withDefaults(api.request, request) as never, this.#caller, maxVersion);
      const { scheduler } = dispatcher.clock;
      const complete = withDefaults(api.response, response) as ResponseOf<A>;
      // Yield to the event loop before returning, because the caller will probably need a long time to process a long response.
      await scheduler.pause();
      return complete;
    } catch (error) {
      throw error instanceof NetworkError ? error : asKafkaError(error);
    }
  }
}
