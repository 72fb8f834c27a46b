import { type Clock, NetworkError, type Steps } from '#platform';
import {
  type Api,
  apiByKey,
  decodeRequest,
  decodeRequestHeader,
  encodeResponse,
  encodeResponseInSteps,
  InputMeter,
  KafkaError,
  ProtocolError,
  type RequestHeader,
  type RequestOf,
  type ResponseInput,
} from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import type { Authorizer, ClientLogins } from '#security';
import { type ClientConnection, type RawResponse, RequestCounts, type ResponseOrPromise } from '#transport';
import { unsupportedApiVersions } from './api-versions.ts';
import { Caller, hasValidLogin } from './caller.ts';
import type { ClientProblems } from './client-problems.ts';
import { findErrors } from './find-errors.ts';
import type { Handler, HandlerResult } from './handler.ts';
import { LargeResponses } from './large-responses.ts';
import { andThen, errorResponseTo, type Request, type Serve } from './request.ts';
import { RequestLatencies } from './request-latencies.ts';
import { createPipeline, type StageDependencies } from './stages.ts';

/** A handler needs up to 4 µs for an element. See `cannotPause`. */
const maxElementsWithoutPause = 30_000;

export interface DispatcherOptions extends StageDependencies {
  readonly handlers: readonly Handler[];
  readonly clientLogins: Pick<ClientLogins, 'intercept'>;
  readonly clientProblems: ClientProblems;
}

/** Turns frames and local calls into a {@link Request}, passes it to the pipeline in `stages.ts`, and encodes the response. */
export class Dispatcher {
  readonly handlers: readonly Handler[];
  readonly authorizer: Authorizer;
  readonly clock: Clock;
  /** Latency of requests on Kafka connections. */
  readonly times = new RequestLatencies();
  readonly #options: DispatcherOptions;
  readonly #byKey: ReadonlyMap<number, Handler>;
  readonly #serve: Serve;
  readonly #largeResponses: LargeResponses;
  /** Requests that are decoded, and start in a later tick. The key is the frame. */
  readonly #deferred = new WeakMap<Buffer, Request>();

  constructor(options: DispatcherOptions) {
    this.handlers = options.handlers;
    this.authorizer = options.authorizer;
    this.clock = options.clock;
    this.#options = options;
    this.#byKey = new Map(options.handlers.map((handler) => [handler.api.key, handler]));
    this.#serve = createPipeline(options);
    const apis = options.handlers.map(({ api }) => api);
    this.#largeResponses = new LargeResponses(apis, options.clock.scheduler);
  }

  /** Handles a request frame without its length prefix. Malformed frames and unsupported versions close the connection, as in Kafka. */
  dispatch(frame: Buffer, connection: ClientConnection): ResponseOrPromise {
    const { clientLogins, clientProblems, log } = this.#options;
    const intercepted = connection.restricted ? clientLogins.intercept(frame, connection) : undefined;
    if (intercepted !== undefined) return intercepted;
    // The client of a restricted connection may renew its session. Other logins, such as certificates, cannot be renewed.
    if (!connection.restricted && !hasValidLogin(connection)) return 'close';
    try {
      return this.#dispatch(frame, connection);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      log.warn({ remote: connection.remote, error: error.message }, 'client sent a malformed request, closing the connection');
      clientProblems.addRefusal(connection.remote, `sent a malformed request: ${error.message}`);
      return 'close';
    }
  }

  /**
   * Handles a request that another broker forwarded in an Envelope: a request for the controller, or a request of the HTTP API for this
   * broker.
   * @returns the response frame without its length field; null if the request has no response
   * @throws ProtocolError if the frame is not a valid request, or its API is not forwarded; KafkaError NOT_CONTROLLER, BROKER_NOT_AVAILABLE
   */
  async dispatchForwarded(frame: Buffer, client: Pick<Caller, 'principal' | 'remote'>): Promise<Buffer | null> {
    const header = decodeRequestHeader(frame);
    const handler = this.#handlerFor(header);
    // Brokers forward neither the requests of brokers, nor requests that only concern a connection.
    if (handler === undefined || handler.access === 'broker' || handler.access === 'anyone')
      throw new ProtocolError(`API ${header.apiKey} version ${header.apiVersion} cannot be forwarded`);
    const request = this.#decode('envelope', handler, frame, header, new Caller({ ...client, clientId: header.clientId }, this.authorizer));
    const response = await this.#largeResponses.run(handler.api, request.context.caller, async () =>
      this.#respond(request, header, await this.#serve(request)),
    );
    // Only clients that are connected to this broker get file ranges.
    return response === null || response === 'close' ? null : Buffer.concat(response as readonly Uint8Array[]).subarray(4);
  }

  /**
   * Handles a request of this process, for example of the HTTP API. Neither the request nor the response is encoded.
   * @throws NetworkError if the request may have taken effect; KafkaError BROKER_NOT_AVAILABLE
   */
  async dispatchLocal<A extends Api>(api: A, body: RequestOf<A>, caller: Caller): Promise<ResponseInput<A>> {
    const context = { apiVersion: this.versionOf(api), caller };
    const response = await this.#serve({
      origin: 'local',
      handler: this.#byKey.get(api.key)!,
      body,
      context,
      frame: undefined,
      bodyBytes: 0,
      meter: undefined,
    });
    if (response === null || response === 'close')
      throw new NetworkError('ECONNABORTED', `the handler of ${api.name} returned no response`);
    return response as ResponseInput<A>;
  }

  /** Highest supported version of an API. @throws KafkaError UNSUPPORTED_VERSION */
  versionOf({ key, name }: Api): number {
    const handler = this.#byKey.get(key);
    if (handler === undefined) throw new KafkaError('UNSUPPORTED_VERSION', `this broker does not support ${name}`);
    return handler.versions.max;
  }

  #dispatch(frame: Buffer, connection: ClientConnection): ResponseOrPromise {
    const startedAt = this.clock.monotonic();
    const header = decodeRequestHeader(frame);
    const handler = this.#handlerFor(header);
    if (handler === undefined) return this.#rejectUnsupported(header, connection);
    const request = this.#admit(handler, frame, header, connection);
    if (request === undefined) return null;
    if (!connection.restricted) connection.trusted = true;
    (connection.requests ??= new RequestCounts(header.clientId, startedAt)).add(header.apiKey, header.apiVersion, startedAt);
    return this.#largeResponses.run(handler.api, request.context.caller, () => this.#serveAndRespond(request, header, startedAt));
  }

  #serveAndRespond(request: Request, header: RequestHeader, startedAt: number): ResponseOrPromise {
    const { clock } = this;
    const outcome = this.#serve(request);
    const handledAt = clock.monotonic();
    const times = this.times.of(request.handler.api, header.apiVersion, request.body);
    times.local.observe(handledAt - startedAt);
    return andThen(outcome, (response) => {
      const now = clock.monotonic();
      times.remote.observe(now - handledAt);
      times.total.observe(now - startedAt);
      return this.#respond(request, header, response);
    });
  }

  /** Decodes a request of a connection. Returns undefined if it must wait for memory or for a later tick. The connection then passes it again. */
  #admit(handler: Handler, frame: Buffer, header: RequestHeader, connection: ClientConnection): Request | undefined {
    const deferred = this.#deferred.get(frame);
    if (deferred !== undefined) return deferred;
    const request = this.#decode('connection', handler, frame, header, Caller.of(connection, header.clientId, this.authorizer));
    if (connection.reserveDecoded?.(request.meter!.decodedBytes) === false) return undefined;
    if (!connection.deferRequest?.()) return request;
    this.#deferred.set(frame, request);
    return undefined;
  }

  #handlerFor({ apiKey, apiVersion }: RequestHeader): Handler | undefined {
    const handler = this.#byKey.get(apiKey);
    return handler !== undefined && apiVersion >= handler.versions.min && apiVersion <= handler.versions.max ? handler : undefined;
  }

  /** @throws ProtocolError */
  #decode(origin: Request['origin'], handler: Handler, frame: Buffer, { apiVersion, bodyOffset }: RequestHeader, caller: Caller): Request {
    const meter = new InputMeter(handler.cannotPause ? maxElementsWithoutPause : undefined);
    const body = decodeRequest(handler.api, apiVersion, frame, bodyOffset, meter);
    return { origin, handler, body, context: { apiVersion, caller }, frame, bodyBytes: frame.length - bodyOffset, meter };
  }

  #respond(request: Request, header: RequestHeader, response: HandlerResult<Api>): ResponseOrPromise {
    if (response === null || response === 'close') return response;
    return this.clock.scheduler.run(this.#encode(request, header, response), request.context.caller.principal.name);
  }

  /** Encodes a response. A value that does not fit into its field is a bug in this broker, and the client gets UNKNOWN_SERVER_ERROR. */
  *#encode(request: Request, { apiVersion, correlationId }: RequestHeader, response: ResponseInput<Api>): Steps<RawResponse> {
    const { api } = request.handler;
    try {
      const onError = () => this.#rememberErrors(request, response as object);
      return yield* encodeResponseInSteps(api, apiVersion, correlationId, response, onError, request.meter?.originalNames);
    } catch (error) {
      this.#options.log.error(
        { api: api.name, apiVersion, error: String(error) },
        `could not encode the response of ${api.name} v${apiVersion}`,
      );
      const failed = errorResponseTo(request, new KafkaError('UNKNOWN_SERVER_ERROR', undefined, { cause: error }));
      return failed === 'close' ? failed : encodeResponse(api, apiVersion, correlationId, failed);
    }
  }

  /** Adds the errors in a response to the list of clients. Called only for responses with errors. */
  #rememberErrors({ handler, body, context: { caller } }: Request, response: object): void {
    if (caller.connection === undefined || caller.brokerId !== undefined) return;
    const { clientProblems, image } = this.#options;
    const { groupId } = body as { readonly groupId?: string };
    clientProblems.addErrors(
      caller.connection,
      handler.api.name,
      findErrors(response, (id) => image().topics.byId(id)?.name),
      groupId,
    );
  }

  #rejectUnsupported({ apiKey, apiVersion, correlationId }: RequestHeader, { remote }: ClientConnection): RawResponse {
    const handler = this.#byKey.get(apiKey);
    if (apiKey === apiVersions.key) return encodeResponse(apiVersions, 0, correlationId, unsupportedApiVersions(handler!));
    this.#options.log.warn({ remote, apiKey, apiVersion }, 'client requested an unsupported API or version, closing the connection');
    this.#options.clientProblems.addRefusal(
      remote,
      handler === undefined
        ? `sent the unsupported request ${apiByKey(apiKey)!.name}`
        : `sent ${handler.api.name} in version ${apiVersion}, but this broker supports versions ${handler.versions.min} to ${handler.versions.max}`,
    );
    return 'close';
  }
}
