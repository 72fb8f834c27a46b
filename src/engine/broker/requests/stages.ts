import { AssertionError } from 'node:assert/strict';
import type { MetadataImage } from '#metadata';
import { type Clock, type Logger, NetworkError } from '#platform';
import { type Api, asKafkaError, decodeResponse, encodeRequest, isTooLargeError, KafkaError, toExpectedError } from '#protocol';
import type { AuditLog, Authorizer } from '#security';
import { andThen, orElse } from '#util';
import { auditResponse, isAudited } from './audited-changes.ts';
import type { Caller } from './caller.ts';
import type { CatchUpGate } from './catch-up-gate.ts';
import type { Handler, HandlerResult } from './handler.ts';
import type { Interceptor } from './interceptor.ts';
import type { ClientQuotas } from './quotas/client-quotas.ts';
import { errorResponseTo, type Outcome, type Request, type Serve } from './request.ts';

export interface StageDependencies {
  readonly clock: Clock;
  readonly log: Logger;
  readonly audit: AuditLog;
  readonly authorizer: Authorizer;
  readonly image: () => MetadataImage;
  readonly quotas: ClientQuotas;
  readonly catchUpGate: CatchUpGate;
  /** Closed until the broker has applied its init file. Undefined if there is no init file. */
  readonly initGate?: CatchUpGate | undefined;
  /**
   * Whether a listener is reserved for brokers. On such a listener, clients can only read the quorum state. Default: false for all
   * listeners.
   */
  readonly isOnlyForBrokers?: (listenerName: string) => boolean;
  /** Whether the cluster is formed. Before that, the broker serves only the APIs whose handlers set `beforeFormed`. */
  isFormed(): boolean;
  isController(): boolean;
  /** Sends a request frame to the active controller, and returns the response frame (KIP-590). */
  forward(frame: Buffer, apiName: string, caller: Caller): Promise<Buffer>;
  /** Called when an assertion has failed. The broker must stop, because its state may be corrupt. */
  onFatalError?(error: AssertionError): void;
  /** Intercepts the requests of connections, to inject faults in tests. */
  readonly intercept?: Interceptor | undefined;
}

/**
 * One stage of the dispatcher's pipeline. A stage either responds itself, or passes the request to `next` and may change the outcome. A
 * stage calls `next` synchronously unless it must wait, so that the requests of a connection start in order. If a stage does not apply to
 * an API, this function returns `next` unchanged.
 */
type Stage = (next: Serve, dependencies: StageDependencies, handler: Handler) => Serve;

/** Builds the pipeline for all requests of one API, whatever their origin. The first stage is the outermost. */
export function createPipeline(handler: Handler, dependencies: StageDependencies): Serve {
  const stages: Stage[] = [
    rejectClients,
    awaitMetadata,
    rejectOtherClusters,
    awaitInit,
    injectFaults,
    enforceQuotas,
    forwardToController,
    auditChanges,
    respondWithErrors,
    authorize,
  ];
  const callHandler: Serve = ({ body, context }) =>
    dependencies.clock.scheduler.actFor(context.caller.principal.name, () => handler.handle(body, context));
  return stages.reduceRight((next, stage) => stage(next, dependencies, handler), callHandler);
}

const quorumApis: ReadonlySet<string> = new Set(['ApiVersions', 'SaslHandshake', 'SaslAuthenticate', 'DescribeCluster', 'DescribeQuorum']);

/** Closes the connection if a client uses a controller listener, because the client could otherwise bypass the login. */
function rejectClients(next: Serve, { isOnlyForBrokers }: StageDependencies, { api }: Handler): Serve {
  if (isOnlyForBrokers === undefined || quorumApis.has(api.name)) return next;
  return (request) => {
    const { connection, brokerId } = request.context.caller;
    const isClient = request.origin === 'connection' && brokerId === undefined;
    if (!isClient || !isOnlyForBrokers(connection!.listener.name)) return next(request);
    const reason = `sent ${api.name} to the listener ${connection!.listener.name}, which is only for brokers. Use a listener for clients`;
    connection!.explainClose('controller listener', reason);
    return 'close';
  };
}

/**
 * Waits until this broker has the metadata that a request needs: topics, features, or the ACLs of the client. After a timeout, it closes
 * the connection, so that the client tries another broker. Requests without a connection fail with BROKER_NOT_AVAILABLE, which is
 * retriable.
 */
function awaitMetadata(next: Serve, { catchUpGate, authorizer, isFormed }: StageDependencies): Serve {
  const mustWait = ({ origin, handler: { afterCatchUp, access, beforeFormed, location }, context }: Request): boolean => {
    if (origin === 'connection' && !beforeFormed && !isFormed()) return true;
    // An internal request for the controller need not wait, because the active controller always has the latest metadata.
    if (catchUpGate.isOpen || (origin !== 'connection' && location === 'controller')) return false;
    return afterCatchUp === true || (access !== 'anyone' && access !== 'broker' && authorizer.needsAcls(context.caller.principal));
  };
  const serveLater = async (request: Request): Promise<HandlerResult<Api>> => {
    const { connection } = request.context.caller;
    if ((await catchUpGate.pass(connection)) && isFormed()) return next(request);
    if (request.origin === 'connection') return 'close';
    throw new KafkaError('BROKER_NOT_AVAILABLE', 'this broker has not caught up with the metadata log yet');
  };
  return (request) => (mustWait(request) ? serveLater(request) : next(request));
}

/**
 * Closes a connection if its client expects another cluster (KIP-1242). This check is for connections that were opened before this broker
 * joined a cluster.
 */
function rejectOtherClusters(next: Serve): Serve {
  return (request) => (request.origin === 'connection' && request.context.caller.connection?.isMisrouted?.() ? 'close' : next(request));
}

/**
 * Maximum time that a request waits for the init file. Most clients wait 30 s for a response. Closing the connection earlier does not help,
 * because the other brokers wait for the same file, and kafkajs does not repeat the Metadata request of `connect()` or `subscribe()`.
 */
const maxInitWaitMs = 25_000;

/**
 * Delays client requests until the init file is applied, so that clients cannot see a half-applied file or auto-create its topics. Closes
 * the connection after a timeout. Requests from other brokers are not delayed, because those brokers apply the same file.
 */
function awaitInit(next: Serve, { initGate }: StageDependencies): Serve {
  if (initGate === undefined) return next;
  return (request) => {
    const { origin, handler, context } = request;
    if (initGate.isOpen || origin !== 'connection' || handler.access === 'anyone' || context.caller.brokerId !== undefined)
      return next(request);
    return initGate.pass(context.caller.connection, maxInitWaitMs).then((isOpen) => (isOpen ? next(request) : 'close'));
  };
}

/** Lets an embedded cluster record, delay and fail the requests of connections. */
function injectFaults(next: Serve, { intercept }: StageDependencies): Serve {
  if (intercept === undefined) return next;
  return (request) => {
    if (request.origin !== 'connection') return next(request);
    const { apiVersion, caller } = request.context;
    return intercept({
      api: request.handler.api,
      apiVersion,
      clientId: caller.clientId,
      request: request.body,
      connection: caller.connection!,
      // Give the handler a copy of the request, because the handler may empty the request's lists while the test still holds the original.
      serve: (body) =>
        next({ ...request, body: { ...((body ?? request.body) as object) }, frame: body === undefined ? request.frame : undefined }),
      failed: (body, error) => errorResponseTo({ ...request, body }, error),
    });
  };
}

/**
 * Enforces client quotas. Counts the produced bytes, and the time that the handler runs synchronously. A client above its quota gets a
 * throttle time in the response, and its connection is muted (KIP-219). The HTTP server enforces quotas for its clients separately.
 */
function enforceQuotas(next: Serve, { quotas, clock }: StageDependencies): Serve {
  return (request) => {
    const { api } = request.handler;
    const { caller } = request.context;
    if (request.origin === 'local' || !quotas.appliesTo(api, caller)) return next(request);
    // Do not count a Produce request in an Envelope. It comes from an HTTP client, and the broker that received it has already counted its
    // bytes.
    const bytesMs =
      api.name === 'Produce' && request.origin === 'connection' ? quotas.countBytes('produced', request.bodyBytes, caller) : 0;
    // Mute the connection now, so that the requests that the client has already sent wait too.
    caller.connection?.mute(bytesMs);
    const startedAt = clock.monotonic();
    const outcome = next(request);
    const busyMs = clock.monotonic() - startedAt;
    return andThen(outcome, (response) => {
      // As in Kafka, the quota for request time does not apply to requests without a response (acks=0).
      if (response === null || response === 'close') return response;
      const { throttleTimeMs: handlerMs = 0 } = response as { throttleTimeMs?: number };
      const throttleTimeMs = Math.max(bytesMs, handlerMs, quotas.countBusyTime(busyMs, caller));
      caller.connection?.mute(throttleTimeMs);
      return throttleTimeMs === handlerMs ? response : { ...(response as object), throttleTimeMs };
    });
  };
}

/** Sends a request that changes the metadata to the active controller, which runs the remaining stages. */
function forwardToController(next: Serve, dependencies: StageDependencies, { location }: Handler): Serve {
  if (location !== 'controller') return next;
  const { isFormed, isController, forward } = dependencies;
  const send = async (request: Request): Promise<HandlerResult<Api>> => {
    const { api } = request.handler;
    const { apiVersion, caller } = request.context;
    try {
      const header = { correlationId: 0, clientId: caller.clientId };
      const frame = request.frame ?? Buffer.concat(encodeRequest(api, apiVersion, header, request.body)).subarray(4);
      return decodeResponse(api, apiVersion, await forward(frame, api.name, caller)).response;
    } catch (error) {
      return respondWithError(request, error, dependencies);
    }
  };
  return (request) => {
    const { origin, handler, body } = request;
    if (isController()) return next(request);
    if (origin === 'envelope') throw new KafkaError('NOT_CONTROLLER');
    return origin === 'connection' && isFormed() && handler.isLocal?.(body) !== true ? send(request) : next(request);
  };
}

/** Writes the changes of a request to the audit log. */
function auditChanges(next: Serve, dependencies: StageDependencies, handler: Handler): Serve {
  if (!isAudited(handler.api)) return next;
  return (request) => {
    const { body, context } = request;
    return andThen(next(request), (response) => {
      const auditing = auditResponse(handler.api, body, response, context.caller, dependencies);
      return andThen(dependencies.clock.scheduler.run(auditing, context.caller.principal.name), () => response);
    });
  };
}

/** Converts a thrown error to the error response of the API, with a code that the clients of this API and version expect (K1). */
function respondWithErrors(next: Serve, dependencies: StageDependencies): Serve {
  return (request) =>
    orElse(
      () => next(request),
      (error) => respondWithError(request, error, dependencies),
    );
}

/** Checks the access that the API needs. If a request names a broker as its sender, also checks that this sender is genuine. */
function authorize(next: Serve, _dependencies: StageDependencies, handler: Handler): Serve {
  if (handler.sender === undefined && (handler.access === 'anyone' || handler.access === 'per resource')) return next;
  return (request) => {
    const { body, context } = request;
    context.caller.authorizeApi(handler.access);
    const sender = handler.sender?.(body, context);
    if (sender === undefined || sender === context.caller.brokerId) return next(request);
    // The request is rejected in any case. Check the ACLs first, so that the audit log records an ACL denial if there is one.
    context.caller.authorize('cluster-action', 'cluster');
    throw new KafkaError('CLUSTER_AUTHORIZATION_FAILED', 'only a broker of this cluster may send this request');
  };
}

function respondWithError(request: Request, thrown: unknown, { log, onFatalError }: StageDependencies): Awaited<Outcome> {
  const api = request.handler.api.name;
  if (thrown instanceof AssertionError) {
    log.error({ api, error: thrown.message, stack: thrown.stack }, 'an assertion failed in a request handler, stopping the broker');
    onFatalError?.(thrown);
    return 'close';
  }
  const error = thrown instanceof NetworkError ? toTimeoutError(thrown) : asKafkaError(thrown);
  // Do not log the error if the request was too large for the log of a coordinator. Such a request gets UNKNOWN_SERVER_ERROR as in Kafka,
  // and the error does not indicate a bug.
  if (error.errorName === 'UNKNOWN_SERVER_ERROR' && !isTooLargeError(error.cause))
    log.error({ api, error: String(thrown), stack: (thrown as Error)?.stack }, 'unexpected error in a request handler');
  const expected = toExpectedError(request.handler.api, request.context.apiVersion, error.errorName);
  return errorResponseTo(request, expected === error.errorName ? error : new KafkaError(expected, error.message, { cause: error }));
}

/** Converts a network error between brokers to REQUEST_TIMED_OUT, which tells the client that the request may have taken effect. */
function toTimeoutError(error: NetworkError): KafkaError {
  return new KafkaError('REQUEST_TIMED_OUT', `no response; the request may or may not have been applied: ${error.message}`, {
    cause: error,
  });
}
