import { type Clock, NetworkError } from '#platform';
import {
  type Api,
  apiByKey,
  decodeRequest,
  decodeRequestHeader,
  type ErrorName,
  encodeResponse,
  encodeResponseInSteps,
  InputLimitError,
  type InputLimits,
  InputMeter,
  isExpectedError,
  KafkaError,
  maxInputLimits,
  ProtocolError,
  type RequestHeader,
  type RequestOf,
  type ResponseInput,
} from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import type { Authorizer, ClientLogins } from '#security';
import { type ClientConnection, type RawResponse, RequestCounts, type RequestHold, type ResponseOrPromise } from '#transport';
import type { Steps } from '#util';
import { andThen } from '#util';
import { adviseMemory } from '../config/memory-limits.ts';
import { unsupportedApiVersions } from './api-versions.ts';
import { Caller, hasValidLogin } from './caller.ts';
import { type ClientProblems, nameClient, oldClientAdvice, tooOld } from './client-problems.ts';
import { findErrors } from './find-errors.ts';
import type { Context, Handler, HandlerResult } from './handler.ts';
import { LargeResponses } from './large-responses.ts';
import { errorResponseTo, type Request, type Serve } from './request.ts';
import { RequestLatencies } from './request-latencies.ts';
import { createPipeline, type StageDependencies } from './stages.ts';

/**
 * Maximum number of list elements in a request if its handler cannot yield to the event loop (`cannotPause`). A handler needs up to 4 µs
 * per element.
 */
const maxElementsWithoutPause = 30_000;

/** A request counts as small if its decoded size is below this value, which corresponds to about 30 list elements. */
const smallRequestBytes = 8 * 1024;

/** The per-API data of the dispatcher, computed once. */
interface Route {
  readonly handler: Handler;
  readonly serve: Serve;
  readonly hasLargeResponses: boolean;
  /**
   * Limits on the decoded size of a request. On a broker with little memory, the limits for clients are lower. The limits for other brokers
   * stay the same, because brokers cannot split their requests.
   */
  readonly limits: { readonly ofClients: InputLimits; readonly ofBrokers: InputLimits };
}

interface ConnectionState {
  /**
   * The caller object, reused for all requests of the connection until the login or the client id changes. It caches no authorization
   * results.
   */
  caller: Caller;
  /** A request that is already decoded, but starts in a later tick. */
  deferred: { readonly frame: Buffer; readonly request: Request } | undefined;
}

export interface DispatcherOptions extends StageDependencies {
  readonly handlers: readonly Handler[];
  readonly clientLogins: Pick<ClientLogins, 'intercept'>;
  readonly clientProblems: ClientProblems;
  /** Limits on the decoded size of a client's request. Default: the limits of a broker with enough memory. */
  readonly inputLimits?: InputLimits;
}

/** Turns frames and local calls into a {@link Request}, passes it to the pipeline in `stages.ts`, and encodes the response. */
export class Dispatcher {
  readonly handlers: readonly Handler[];
  readonly authorizer: Authorizer;
  readonly clock: Clock;
  /** Latency of requests on Kafka connections. */
  readonly times = new RequestLatencies();
  readonly #options: DispatcherOptions;
  /** By API key. */
  readonly #routes: ReadonlyMap<number, Route>;
  readonly #largeResponses: LargeResponses;
  readonly #connections = new WeakMap<ClientConnection, ConnectionState>();

  constructor(options: DispatcherOptions) {
    this.handlers = options.handlers;
    this.authorizer = options.authorizer;
    this.clock = options.clock;
    this.#options = options;
    const apis = options.handlers.map(({ api }) => api);
    this.#largeResponses = new LargeResponses(apis, options.clock.scheduler);
    this.#routes = new Map(
      options.handlers.map((handler) => [
        handler.api.key,
        {
          handler,
          serve: createPipeline(handler, options),
          hasLargeResponses: this.#largeResponses.appliesTo(handler.api),
          limits: { ofClients: limitsOf(handler, options.inputLimits), ofBrokers: limitsOf(handler) },
        },
      ]),
    );
  }

  /** Handles a request frame without its length prefix. Malformed frames and unsupported versions close the connection, as in Kafka. */
  dispatch(frame: Buffer, connection: ClientConnection, hold?: RequestHold): ResponseOrPromise {
    const { clientLogins } = this.#options;
    const intercepted = connection.restricted ? clientLogins.intercept(frame, connection) : undefined;
    if (intercepted !== undefined) return intercepted;
    // Close the connection if its login is no longer valid. A connection marked `restricted` stays open, because its client may still
    // re-authenticate. Other kinds of login, such as certificates, cannot be renewed.
    if (!connection.restricted && !hasValidLogin(connection)) {
      connection.explainClose('login ended', `must log in again. ${connection.login!.whyInvalid()}`);
      return 'close';
    }
    try {
      return this.#dispatch(frame, connection, hold);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      if (error instanceof InputLimitError) connection.explainClose('request limit', this.#explainLimit(error, frame));
      else connection.explainClose('malformed request', `sent a malformed request: ${error.message}`);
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
    const route = this.#routeOf(header);
    // Brokers do not forward inter-broker requests, or requests that concern only a connection.
    if (route === undefined || route.handler.access === 'broker' || route.handler.access === 'anyone')
      throw new ProtocolError(`API ${header.apiKey} version ${header.apiVersion} cannot be forwarded`);
    const { handler, serve } = route;
    const caller = new Caller({ ...client, clientId: header.clientId }, this.authorizer);
    const request = this.#decode('envelope', route, frame, header, { apiVersion: header.apiVersion, caller });
    const response = await this.#largeResponses.run(handler.api, request.context.caller, async () =>
      this.#respond(request, header, await serve(request)),
    );
    // A forwarded response consists only of buffers. File ranges are used only for clients that are connected directly to this broker.
    return response === null || response === 'close' ? null : Buffer.concat(response as readonly Uint8Array[]).subarray(4);
  }

  /**
   * Handles a request of this process, for example of the HTTP API. Neither the request nor the response is encoded.
   * @throws NetworkError if the request may have taken effect; KafkaError BROKER_NOT_AVAILABLE
   */
  async dispatchLocal<A extends Api>(api: A, body: RequestOf<A>, caller: Caller, maxVersion?: number): Promise<ResponseInput<A>> {
    const context = { apiVersion: this.versionOf(api, maxVersion), caller };
    const { handler, serve } = this.#routes.get(api.key)!;
    const response = await serve({
      origin: 'local',
      handler,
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

  /** Highest supported version of an API, up to `maxVersion`. @throws KafkaError UNSUPPORTED_VERSION */
  versionOf({ key, name }: Api, maxVersion = Number.POSITIVE_INFINITY): number {
    const handler = this.#routes.get(key)?.handler;
    if (handler === undefined) throw new KafkaError('UNSUPPORTED_VERSION', `this broker does not support ${name}`);
    return Math.min(handler.versions.max, maxVersion);
  }

  #dispatch(frame: Buffer, connection: ClientConnection, hold: RequestHold | undefined): ResponseOrPromise {
    const startedAt = this.clock.monotonic();
    const header = decodeRequestHeader(frame);
    const route = this.#routeOf(header);
    if (route === undefined) return this.#rejectUnsupported(header, connection);
    const request = this.#admit(route, frame, header, connection, hold);
    if (request === undefined) return null;
    (connection.requests ??= new RequestCounts(header.clientId, startedAt)).add(header.apiKey, header.apiVersion, startedAt);
    if (!route.hasLargeResponses) return this.#serveAndRespond(route, request, header, startedAt);
    return this.#largeResponses.run(route.handler.api, request.context.caller, () =>
      this.#serveAndRespond(route, request, header, startedAt),
    );
  }

  #serveAndRespond({ serve }: Route, request: Request, header: RequestHeader, startedAt: number): ResponseOrPromise {
    const { clock } = this;
    const outcome = serve(request);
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

  /**
   * Decodes a request of a connection. Returns undefined if the request must wait for memory or for a later tick. The connection then
   * dispatches the same frame again.
   */
  #admit(
    route: Route,
    frame: Buffer,
    header: RequestHeader,
    connection: ClientConnection,
    hold: RequestHold | undefined,
  ): Request | undefined {
    let state = this.#connections.get(connection);
    if (state === undefined)
      this.#connections.set(connection, (state = { caller: Caller.of(connection, header.clientId, this.authorizer), deferred: undefined }));
    const { deferred, caller } = state;
    state.deferred = undefined;
    if (deferred?.frame === frame) return deferred.request;
    if (caller.principal !== connection.principal || caller.clientId !== header.clientId)
      state.caller = Caller.of(connection, header.clientId, this.authorizer);
    const request = this.#decode('connection', route, frame, header, { apiVersion: header.apiVersion, caller: state.caller, hold });
    if (connection.reserveDecoded?.(request.meter!.decodedBytes) === false) return undefined;
    if (request.frame === undefined && !request.meter!.hasByteFields) hold?.freeFrame();
    if (!connection.deferRequest?.()) return request;
    state.deferred = { frame, request };
    return undefined;
  }

  #routeOf({ apiKey, apiVersion }: RequestHeader): Route | undefined {
    const route = this.#routes.get(apiKey);
    return route !== undefined && apiVersion >= route.handler.versions.min && apiVersion <= route.handler.versions.max ? route : undefined;
  }

  /** @throws ProtocolError */
  #decode(origin: Request['origin'], { handler, limits }: Route, frame: Buffer, { bodyOffset }: RequestHeader, context: Context): Request {
    const meter = new InputMeter(context.caller.brokerId === undefined ? limits.ofClients : limits.ofBrokers);
    const body = decodeRequest(handler.api, context.apiVersion, frame, bodyOffset, meter);
    const forwarded = handler.location === 'controller' ? frame : undefined;
    return { origin, handler, body, context, frame: forwarded, bodyBytes: frame.length - bodyOffset, meter };
  }

  #explainLimit({ message }: InputLimitError, frame: Buffer): string {
    const limits = this.#routes.get(frame.readInt16BE(0))?.limits;
    const lacksMemory = limits !== undefined && limits.ofClients.maxTextLength < limits.ofBrokers.maxTextLength;
    return `exceeded a limit: ${message}. Split the request, or ${lacksMemory ? adviseMemory() : 'use more clients'}`;
  }

  #respond(request: Request, header: RequestHeader, response: HandlerResult<Api>): ResponseOrPromise {
    if (response === null || response === 'close') return response;
    const { handler, meter } = request;
    if (!handler.mirrorsRequest || meter!.decodedBytes > smallRequestBytes)
      return this.clock.scheduler.run(this.#encodeInSteps(request, header, response), request.context.caller.principal.name);
    try {
      const onError = (errors: readonly ErrorName[]) => this.#reportErrors(request, response as object, errors);
      return encodeResponse(handler.api, header.apiVersion, header.correlationId, response, onError, meter!.originalNames);
    } catch (error) {
      return this.#encodeFailure(request, header, error);
    }
  }

  *#encodeInSteps(request: Request, header: RequestHeader, response: ResponseInput<Api>): Steps<RawResponse> {
    const { handler, meter } = request;
    try {
      const onError = (errors: readonly ErrorName[]) => this.#reportErrors(request, response as object, errors);
      return yield* encodeResponseInSteps(handler.api, header.apiVersion, header.correlationId, response, onError, meter?.originalNames);
    } catch (error) {
      return this.#encodeFailure(request, header, error);
    }
  }

  /**
   * Handles a response that cannot be encoded, because a value does not fit into its field. That is a bug in this broker, so the client
   * gets UNKNOWN_SERVER_ERROR.
   */
  #encodeFailure(request: Request, { apiVersion, correlationId }: RequestHeader, error: unknown): RawResponse {
    const { api } = request.handler;
    this.#options.log.error(
      { api: api.name, apiVersion, error: String(error) },
      `could not encode the response of ${api.name} v${apiVersion}`,
    );
    const failed = errorResponseTo(request, new KafkaError('UNKNOWN_SERVER_ERROR', undefined, { cause: error }));
    return failed === 'close' ? failed : encodeResponse(api, apiVersion, correlationId, failed);
  }

  /** Records the errors of a response for the list of clients, and logs those that clients do not expect (K1). */
  #reportErrors({ handler, body, context: { apiVersion, caller } }: Request, response: object, errors: readonly ErrorName[]): void {
    if (caller.connection === undefined || caller.brokerId !== undefined) return;
    const { clientProblems, image, intercept, log } = this.#options;
    // Skip the check in an embedded cluster, because a test may inject any error.
    for (const error of intercept === undefined ? errors : []) {
      if (isExpectedError(handler.api, apiVersion, error)) continue;
      const message = `${handler.api.name} v${apiVersion} returned ${error}, which Kafka clients do not expect; report this as a bug`;
      log.error({ clientId: caller.clientId }, message);
    }
    const { groupId } = body as { readonly groupId?: string };
    clientProblems.addErrors(
      caller.connection,
      handler.api.name,
      findErrors(response, (id) => image().topics.byId(id)?.name),
      groupId,
    );
  }

  #rejectUnsupported({ apiKey, apiVersion, correlationId, clientId }: RequestHeader, connection: ClientConnection): RawResponse {
    const handler = this.#routes.get(apiKey)?.handler;
    if (apiKey === apiVersions.key) return encodeResponse(apiVersions, 0, correlationId, unsupportedApiVersions(handler!));
    const [sent, client] = [`sent ${apiByKey(apiKey)!.name} v${apiVersion}`, `(${nameClient(clientId, connection)})`];
    const { min = 0, max } = handler?.versions ?? {};
    const supported = max === undefined ? 'does not support this API' : `supports v${min} to v${max}`;
    if (apiVersion >= 0 && apiVersion < min)
      connection.explainClose('old client', `${tooOld} it ${sent}, but needs v${min} or later ${client}`, oldClientAdvice);
    else connection.explainClose('unsupported request', `${sent}, but this broker ${supported} ${client}`);
    return 'close';
  }
}

function limitsOf({ cannotPause }: Handler, { maxElements, maxTextLength } = maxInputLimits): InputLimits {
  return { maxElements: cannotPause ? Math.min(maxElements, maxElementsWithoutPause) : maxElements, maxTextLength };
}
