import { AssertionError } from 'node:assert/strict';
import type { MetadataImage } from '#metadata';
import { type Clock, type Logger, NetworkError } from '#platform';
import {
  type Api,
  apiByKey,
  asKafkaError,
  decodeRequest,
  decodeRequestHeader,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  encodeResponseInSteps,
  KafkaError,
  ProtocolError,
  type RequestHeader,
  type RequestOf,
  type ResponseInput,
} from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import type { AuditLog, Authorizer, ClientLogins } from '#security';
import { type ClientConnection, type Principal, RequestCounts, type ResponseOrPromise } from '#transport';
import type { ClientProblems } from '../activity/client-problems.ts';
import { findErrors } from '../activity/find-errors.ts';
import type { ClientQuotas } from '../quotas/client-quotas.ts';
import { unsupportedApiVersions } from './api-versions.ts';
import { auditResponse, isAudited } from './audited-changes.ts';
import { Caller, hasValidLogin } from './caller.ts';
import type { CatchUpGate } from './catch-up-gate.ts';
import type { Context, Handler, HandlerResult } from './handler.ts';
import type { Interceptor } from './interceptor.ts';
import { RequestLatencies, type RequestSource } from './request-latencies.ts';

/** Maximum size of a response of the controller that is searched for errors. Searching a larger one would take too long. */
const maxSearchedBytes = 64 * 1024;
/** Maximum size of a request whose response is encoded without a pause, if the handler has long responses to long requests. */
const maxShortRequestBytes = 10_000;

export interface DispatcherOptions {
  readonly handlers: readonly Handler[];
  readonly clock: Clock;
  readonly audit: AuditLog;
  readonly authorizer: Authorizer;
  readonly clientLogins: ClientLogins;
  readonly clientProblems: ClientProblems;
  readonly quotas: ClientQuotas;
  readonly image: () => MetadataImage;
  isController(): boolean;
  readonly log: Logger;
  /** Whether the cluster is formed. Until then, only handlers with `beforeFormed` respond. */
  isFormed(): boolean;
  readonly catchUpGate: CatchUpGate;
  /** Forwards a request to the active controller unchanged, and returns the unchanged response (KIP-590). */
  forward(frame: Buffer, apiName: string, caller: Caller): Promise<Buffer>;
  /** Called when an assertion has failed. The broker must stop, because its state may be corrupt. */
  onFatalError?(error: AssertionError): void;
  /** Intercepts client requests, to inject faults in tests. */
  readonly intercept?: Interceptor | undefined;
}

/**
 * Dispatches request frames: decodes the request, runs its handler here or forwards it to the controller, and encodes the response or
 * error. Malformed frames and unsupported API versions close the connection, as in Kafka.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions;
  readonly #byKey = new Map<number, Handler>();
  /** Latency of requests on Kafka connections. */
  readonly times = new RequestLatencies();

  constructor(options: DispatcherOptions) {
    this.#options = options;
    for (const handler of options.handlers) this.#byKey.set(handler.api.key, handler);
  }

  get handlers(): readonly Handler[] {
    return this.#options.handlers;
  }

  /**
   * Handles a request frame without its length prefix. Calls the handler synchronously, so that requests of a connection start in the order
   * in which they arrived.
   */
  dispatch(frame: Buffer, connection: ClientConnection): ResponseOrPromise {
    const intercepted = connection.restricted ? this.#options.clientLogins.intercept(frame, connection) : undefined;
    if (intercepted !== undefined) return intercepted;
    // The client of a restricted connection may renew its session. Other logins, such as certificates, cannot be renewed.
    if (!connection.restricted && !hasValidLogin(connection)) return 'close';
    try {
      return this.#dispatch(frame, connection);
    } catch (error) {
      if (!(error instanceof ProtocolError)) throw error;
      this.#options.log.warn(
        { remote: connection.remote, error: error.message },
        'client sent a malformed request, closing the connection',
      );
      this.#options.clientProblems.addRefusal(connection.remote, `sent a malformed request: ${error.message}`);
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
    const handler = this.#byKey.get(header.apiKey);
    if (handler === undefined || !isForwarded(handler) || !supportsVersion(handler, header.apiVersion)) {
      throw new ProtocolError(`API ${header.apiKey} version ${header.apiVersion} cannot be forwarded`);
    }
    if (handler.location === 'controller' && !this.#options.isController()) throw new KafkaError('NOT_CONTROLLER');
    if (!this.#options.catchUpGate.isOpen) await this.#catchUpFor(handler, client.principal);
    const request = decodeRequest(handler.api, header.apiVersion, frame, header.bodyOffset);
    const context = this.#context(header.apiVersion, new Caller({ ...client, clientId: header.clientId }, this.authorizer));
    const result = await this.#serve(handler, request, frame, header, context);
    // Only clients that are connected to this broker get file ranges.
    return result === null || result === 'close' ? null : Buffer.concat(result as readonly Uint8Array[]).subarray(4);
  }

  get clock(): Clock {
    return this.#options.clock;
  }

  get authorizer(): Authorizer {
    return this.#options.authorizer;
  }

  /** Highest supported version of an API. @throws KafkaError UNSUPPORTED_VERSION */
  versionOf({ key, name }: Api): number {
    const handler = this.#byKey.get(key);
    if (handler === undefined) throw new KafkaError('UNSUPPORTED_VERSION', `this broker does not support ${name}`);
    return handler.versions.max;
  }

  /**
   * Handles a request that does not come from a Kafka connection, for example a request of the HTTP API. The request is not encoded.
   * @throws NetworkError if the request may have taken effect; KafkaError BROKER_NOT_AVAILABLE
   */
  async dispatchLocal<A extends Api>(api: A, request: RequestOf<A>, caller: Caller): Promise<ResponseInput<A>> {
    const handler = this.#byKey.get(api.key) as Handler<A> | undefined;
    if (handler === undefined) throw new KafkaError('UNSUPPORTED_VERSION', `this broker does not support ${api.name}`);
    if (!this.#options.catchUpGate.isOpen) await this.#catchUpFor(handler, caller.principal);
    const response = await this.run(handler, request, this.#context(handler.versions.max, caller));
    // Throw a network error, which tells the caller that the request may have taken effect.
    if (response === null || response === 'close')
      throw new NetworkError('ECONNABORTED', `the handler of ${api.name} returned no response`);
    return response;
  }

  /** Calls the handler of a request, and writes its changes to the audit log. Converts a thrown error to the error response of the API. */
  run<A extends Api>(handler: Handler<A>, request: RequestOf<A>, context: Context): HandlerResult<A> | Promise<HandlerResult<A>> {
    const result = this.#callHandler(handler, request, context);
    if (!isAudited(handler.api)) return result;
    const audit = (response: HandlerResult<A>) => {
      auditResponse(handler.api, request, response, context.caller, this.#options);
      return response;
    };
    return result instanceof Promise ? result.then(audit) : audit(result);
  }

  #callHandler<A extends Api>(handler: Handler<A>, request: RequestOf<A>, context: Context): HandlerResult<A> | Promise<HandlerResult<A>> {
    try {
      context.caller.authorizeApi(handler.access);
      const sender = handler.sender?.(request, context);
      if (sender !== undefined && sender !== context.caller.brokerId) rejectFalseSender(context.caller);
      const response = handler.handle(request, context);
      if (!(response instanceof Promise)) return response;
      return response.catch((error: unknown) => this.#handleError(handler, request, context, error));
    } catch (error) {
      return this.#handleError(handler, request, context, error);
    }
  }

  /** Whether a request needs the latest metadata: topics, features, or the ACLs that apply to the client. */
  #mustCatchUpFor({ afterCatchUp, access }: Pick<Handler, 'afterCatchUp' | 'access'>, principal: Principal): boolean {
    return afterCatchUp === true || (access !== 'anyone' && access !== 'broker' && this.authorizer.needsAcls(principal));
  }

  /**
   * Waits until this broker has the metadata that a forwarded or local request needs. The active controller always has it.
   * @throws KafkaError BROKER_NOT_AVAILABLE after a timeout. It is retriable, because the request had no effect.
   */
  async #catchUpFor(handler: Pick<Handler, 'afterCatchUp' | 'access' | 'location'>, principal: Principal): Promise<void> {
    if (handler.location === 'controller' || !this.#mustCatchUpFor(handler, principal)) return;
    if (!(await this.#options.catchUpGate.pass(undefined)))
      throw new KafkaError('BROKER_NOT_AVAILABLE', 'this broker has not caught up with the metadata log yet');
  }

  #context(apiVersion: number, caller: Caller): Context {
    return { apiVersion, caller };
  }

  #callerOf(connection: ClientConnection, { clientId }: RequestHeader): Caller {
    return Caller.of(connection, clientId, this.authorizer);
  }

  #dispatch(frame: Buffer, connection: ClientConnection): ResponseOrPromise {
    const { clock } = this.#options;
    const startedAt = clock.monotonic();
    const header = decodeRequestHeader(frame);
    const { apiVersion } = header;
    const handler = this.#byKey.get(header.apiKey);
    if (handler === undefined || !supportsVersion(handler, apiVersion)) return this.#rejectUnsupported(header, connection);
    const request = decodeRequest(handler.api, apiVersion, frame, header.bodyOffset);
    if (!connection.restricted) connection.trusted = true;
    (connection.requests ??= new RequestCounts(header.clientId, startedAt)).add(header.apiKey, apiVersion, startedAt);
    const result =
      (!this.#options.catchUpGate.isOpen && this.#mustCatchUpFor(handler, connection.principal)) ||
      (!handler.beforeFormed && !this.#options.isFormed())
        ? this.#handleWhenCaughtUp(handler, request, frame, header, connection)
        : this.#handle(handler, request, frame, header, connection);
    const times = this.times.of(handler.api, apiVersion, requestSourceOf(handler.api, request));
    const handledAt = clock.monotonic();
    times.local.observe(handledAt - startedAt);
    const end = () => {
      const now = clock.monotonic();
      times.remote.observe(now - handledAt);
      times.total.observe(now - startedAt);
    };
    if (result instanceof Promise) result.then(end, end);
    else end();
    return result;
  }

  /**
   * Waits until this broker has caught up with the metadata log. After a timeout, closes the connection, so that the client tries another
   * broker.
   */
  async #handleWhenCaughtUp(
    handler: Handler,
    request: RequestOf<Api>,
    frame: Buffer,
    header: RequestHeader,
    connection: ClientConnection,
  ): Promise<Awaited<ResponseOrPromise>> {
    if ((await this.#options.catchUpGate.pass(connection)) && this.#options.isFormed())
      return this.#handle(handler, request, frame, header, connection);
    this.#options.log.debug(
      { api: handler.api.name, remote: connection.remote },
      'this broker has not caught up with the metadata log, closing a client connection',
    );
    return 'close';
  }

  #handle(
    handler: Handler,
    request: RequestOf<Api>,
    frame: Buffer,
    header: RequestHeader,
    connection: ClientConnection,
  ): ResponseOrPromise {
    const { apiVersion } = header;
    const { intercept } = this.#options;
    if (intercept === undefined) return this.#runOrForward(handler, request, frame, header, connection);
    const context = this.#context(apiVersion, this.#callerOf(connection, header));
    return intercept({
      api: handler.api,
      apiVersion,
      clientId: header.clientId,
      request,
      connection,
      serve: () => this.#runOrForward(handler, request, frame, header, connection),
      execute: async (other) => this.#runOrSendToController(handler, other, context),
      failed: (other, error) => buildErrorResponse(handler, other, error, apiVersion),
      encode: (response) => this.#encode(handler, header, request, response, context.caller),
    });
  }

  #runOrForward(
    handler: Handler,
    request: RequestOf<Api>,
    frame: Buffer,
    header: RequestHeader,
    connection: ClientConnection,
  ): ResponseOrPromise {
    if (this.#options.isFormed() && this.#isForController(handler, request))
      return this.#forward(handler, request, frame, header, connection);
    return this.#serve(handler, request, frame, header, this.#context(header.apiVersion, this.#callerOf(connection, header)));
  }

  /** Runs the handler of a request, and encodes its response. Throttles the client if it has exceeded a quota. */
  #serve(handler: Handler, request: RequestOf<Api>, frame: Buffer, header: RequestHeader, context: Context): ResponseOrPromise {
    const isLong = frame.length > maxShortRequestBytes;
    const encode = (response: HandlerResult<Api>) => this.#encode(handler, header, request, response, context.caller, isLong);
    const metered = this.#options.quotas.meter(handler.api, frame.length - header.bodyOffset, context.caller);
    if (metered !== undefined) return metered.serve(() => this.run(handler, request, context), encode);
    const response = this.run(handler, request, context);
    if (!(response instanceof Promise)) return encode(response);
    return response.then(encode);
  }

  /** Whether a request must be handled by the active controller, which is another broker. */
  #isForController({ location, isLocal }: Handler, request: RequestOf<Api>): boolean {
    return location === 'controller' && !this.#options.isController() && isLocal?.(request) !== true;
  }

  async #runOrSendToController(handler: Handler, request: RequestOf<Api>, context: Context): Promise<HandlerResult<Api>> {
    const { forward } = this.#options;
    if (!this.#isForController(handler, request)) return this.run(handler, request, context);
    const { api } = handler;
    const { apiVersion, caller } = context;
    const frame = Buffer.concat(encodeRequest(api, apiVersion, { correlationId: 0, clientId: caller.clientId }, request as never)).subarray(
      4,
    );
    return decodeResponse(api, apiVersion, await forward(frame, api.name, caller)).response as HandlerResult<Api>;
  }

  /**
   * Encodes a response. If a value does not fit into its field, logs the error and returns UNKNOWN_SERVER_ERROR. Such a value is a bug in
   * this broker.
   */
  #encode(
    handler: Handler,
    { apiVersion, correlationId }: { apiVersion: number; correlationId: number },
    request: RequestOf<Api>,
    response: HandlerResult<Api>,
    caller: Caller,
    isLongRequest = false,
  ): ResponseOrPromise {
    if (response === null || response === 'close') return response;
    const rememberErrors = () => this.#rememberErrors(handler.api, request, response as object, caller);
    const handleFailure = (error: unknown) => {
      this.#options.log.error(
        { api: handler.api.name, apiVersion, error: String(error) },
        `could not encode the response of ${handler.api.name} v${apiVersion}`,
      );
      const failed = buildErrorResponse(handler, request, new KafkaError('UNKNOWN_SERVER_ERROR', undefined, { cause: error }), apiVersion);
      return failed === 'close' ? failed : encodeResponse(handler.api, apiVersion, correlationId, failed);
    };
    try {
      const { hasLongResponse } = handler;
      if (!hasLongResponse || (hasLongResponse === 'to long requests' && !isLongRequest))
        return encodeResponse(handler.api, apiVersion, correlationId, response, rememberErrors);
      const steps = encodeResponseInSteps(handler.api, apiVersion, correlationId, response, rememberErrors);
      const encoded = this.clock.scheduler.run(steps);
      return encoded instanceof Promise ? encoded.catch(handleFailure) : encoded;
    } catch (error) {
      return handleFailure(error);
    }
  }

  /** Adds the errors in a response to the list of clients. Called only for responses with errors. */
  #rememberErrors(api: Api, request: RequestOf<Api>, response: object, caller: Caller): void {
    const { connection } = caller;
    if (connection === undefined || caller.brokerId !== undefined) return;
    const { clientProblems, image } = this.#options;
    const { groupId } = request as { readonly groupId?: string };
    clientProblems.addErrors(
      connection,
      api.name,
      findErrors(response, (id) => image().topics.byId(id)?.name),
      groupId,
    );
  }

  async #forward(
    handler: Handler,
    request: RequestOf<Api>,
    frame: Buffer,
    header: RequestHeader,
    connection: ClientConnection,
  ): Promise<Awaited<ResponseOrPromise>> {
    try {
      const caller = this.#callerOf(connection, header);
      const result = await this.#options.forward(frame, handler.api.name, caller);
      this.#options.quotas.muteIfThrottled(handler.api, header.apiVersion, result, connection);
      if (result.length <= maxSearchedBytes)
        this.#rememberErrors(handler.api, request, decodeResponse(handler.api, header.apiVersion, result).response as object, caller);
      const length = Buffer.alloc(4);
      length.writeInt32BE(result.length);
      return [length, result];
    } catch (error) {
      const context = this.#context(header.apiVersion, this.#callerOf(connection, header));
      return this.#encode(handler, header, request, this.#handleError(handler, request, context, error), context.caller);
    }
  }

  #rejectUnsupported(
    header: { apiKey: number; apiVersion: number; correlationId: number },
    connection: ClientConnection,
  ): ResponseOrPromise {
    if (header.apiKey === apiVersions.key)
      return encodeResponse(apiVersions, 0, header.correlationId, unsupportedApiVersions(this.#byKey.get(header.apiKey)!));
    this.#options.log.warn(
      { remote: connection.remote, apiKey: header.apiKey, apiVersion: header.apiVersion },
      'client requested an unsupported API or version, closing the connection',
    );
    this.#options.clientProblems.addRefusal(connection.remote, describeUnsupported(header, this.#byKey.get(header.apiKey)));
    return 'close';
  }

  #handleError<A extends Api>(handler: Handler<A>, request: RequestOf<A>, context: Context, thrown: unknown): HandlerResult<A> {
    if (thrown instanceof AssertionError) {
      this.#options.log.error(
        { api: handler.api.name, error: thrown.message, stack: thrown.stack },
        'an assertion failed in a request handler, stopping the broker',
      );
      this.#options.onFatalError?.(thrown);
      return 'close';
    }
    const error = thrown instanceof NetworkError ? toTimeoutError(thrown) : asKafkaError(thrown);
    if (error.errorName === 'UNKNOWN_SERVER_ERROR') {
      this.#options.log.error(
        { api: handler.api.name, error: String(thrown), stack: (thrown as Error)?.stack },
        'unexpected error in a request handler',
      );
    }
    return buildErrorResponse(handler, request, error, context.apiVersion);
  }
}

/**
 * Rejects a request that names another sender than the authenticated broker of its connection.
 * @throws KafkaError CLUSTER_AUTHORIZATION_FAILED
 */
function rejectFalseSender(caller: Caller): never {
  // If the ACLs deny the request too, the audit log records the denial.
  caller.authorize('cluster-action', 'cluster');
  throw new KafkaError('CLUSTER_AUTHORIZATION_FAILED', 'only a broker of this cluster may send this request');
}

function buildErrorResponse<A extends Api>(
  handler: Handler<A>,
  request: RequestOf<A>,
  error: KafkaError,
  apiVersion: number,
): ResponseInput<A> | 'close' {
  if (handler.failed !== undefined) return handler.failed(request, error, apiVersion);
  return { errorCode: error.errorName, errorMessage: error.message } as unknown as ResponseInput<A>;
}

/** Converts a network error between brokers to REQUEST_TIMED_OUT, which tells the client that the request may have taken effect. */
function toTimeoutError(error: NetworkError): KafkaError {
  return new KafkaError('REQUEST_TIMED_OUT', `no response; the request may or may not have been applied: ${error.message}`, {
    cause: error,
  });
}

/**
 * Returns whether a client or a follower sent the request. In fetch requests, followers send their broker id as the replica id, and clients
 * send -1. Since version 15, the replica id is in `replicaState`.
 */
function requestSourceOf(api: Api, request: RequestOf<Api>): RequestSource {
  if (api.key !== fetch.key) return 'client';
  const { replicaId, replicaState } = request as FetchRequest;
  return Math.max(replicaId, replicaState.replicaId) >= 0 ? 'follower' : 'client';
}

/** Whether brokers forward the requests of an API. They do not forward requests of brokers, and requests that only concern a connection. */
function isForwarded({ access }: Handler): boolean {
  return access !== 'broker' && access !== 'anyone';
}

function describeUnsupported({ apiKey, apiVersion }: { apiKey: number; apiVersion: number }, handler: Handler | undefined): string {
  if (handler === undefined) return `sent the unsupported request ${apiByKey(apiKey)!.name}`;
  const { api, versions } = handler;
  return `sent ${api.name} in version ${apiVersion}, but this broker supports versions ${versions.min} to ${versions.max}`;
}

function supportsVersion(handler: Handler, version: number): boolean {
  return version >= handler.versions.min && version <= handler.versions.max;
}
