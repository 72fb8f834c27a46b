import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import type { FastifyInstance } from 'fastify';
import { type Cluster, ClusterWithTimeouts } from '#client';
import type { Metrics } from '#metrics';
import type { Clock, Logger } from '#platform';
import type { CallerIdentity } from '#transport';
import { type MemoryAccount, MemoryBudget } from '#transport';
import type { BrokerInfo } from './backend.ts';
import { isBrokerOrigin } from './broker-addresses.ts';
import { CrossSiteGuard } from './guard.ts';
import { HttpLatencies } from './http-latencies.ts';
import { defaultHttpLimits } from './http-limits.ts';
import type { HttpListenerOptions } from './listener.ts';
import { createLiveCaller } from './live-caller.ts';
import { loadInTurns } from './load-in-turns.ts';
import { MessageProducer } from './message-producer.ts';
import { TopicTails } from './records/topic-tail.ts';
import type { ApplicationOptions } from './request-hooks.ts';
import { defaultRetryTimeouts } from './retry-timeouts.ts';
import type { ContextFactory, RouteContext } from './routes/context.ts';
import { SchemaRegistry } from './schemas/schema-registry.ts';
import { createHttpServer } from './server.ts';
import { SharedStreams } from './streams/shared-streams.ts';
import { Tickets } from './tickets/tickets.ts';
import { isV1Path } from './v1/paths.ts';

/** Memory budget of a process that runs no broker. */
const defaultMemoryBytes = 256 * 1024 * 1024;

/** Fastify, and the slowest modules of Node that it needs. */
const applicationParts = [
  () => process.getBuiltinModule('node:https'),
  () => process.getBuiltinModule('node:http2'),
  () => import('fastify'),
];

/** The largest parts of the API v1: TypeBox, Ajv, the two largest groups of routes, and the other routes. */
const v1Parts = [
  () => import('./v1/schemas.ts'),
  () => import('./v1/validate.ts'),
  () => import('./routes/v1/read-records.ts'),
  () => import('./routes/v1/streams.ts'),
  () => import('./v1/routes.ts'),
];

/** The HTTP server of a listener, with its routes. */
export interface LoadedServer {
  readonly server: Server;
  /**
   * Returns the Fastify application that serves a URL. The routes in `/v1` belong to a second application, which is loaded on the first
   * request.
   */
  applicationFor(url: string): FastifyInstance | Promise<FastifyInstance>;
  close(): Promise<void>;
}

/** Creates the HTTP server of a listener. @param closing aborted when the listener closes */
export async function loadServer(listenerOptions: HttpListenerOptions, closing: AbortSignal): Promise<LoadedServer> {
  const { backend, clock, log, access = { hosts: [], origins: [] }, gate } = listenerOptions;
  const { broker } = backend;
  const { buildApplication } = await loadInTurns(clock, applicationParts, () => import('./application.ts'));
  const times = new HttpLatencies();
  const audit = listenerOptions.audit ?? broker?.audit;
  const options: ApplicationOptions = {
    limits: { ...defaultHttpLimits, ...listenerOptions.limits },
    clock,
    log,
    times,
    guard: new CrossSiteGuard(access, {
      brokerHosts: () => backend.brokers().flatMap(({ endpoints }) => endpoints.map(({ host }) => host)),
      isBrokerOrigin: (origin, host) => isBrokerOrigin(backend, origin, host),
    }),
    memory: (listenerOptions.memory ?? broker?.memory ?? new MemoryBudget(defaultMemoryBytes)).http,
    gate,
    logins: listenerOptions.logins ?? broker?.logins,
    audit: audit && { log: audit, hasWrongLogins: listenerOptions.logins === undefined },
    tickets: new Tickets({ clock, secret: () => access.ticketSecret ?? access.defaultTicketSecret?.() }),
    isReadOnly: access.isReadOnly ?? false,
    controls: listenerOptions.controls,
    schemas: access.schemaRegistry && new SchemaRegistry(access.schemaRegistry),
  };
  const contextOf = createContextFactory(listenerOptions, { times, memory: options.memory, closing });
  const application = await buildApplication(contextOf, options);
  let v1: Promise<FastifyInstance> | undefined;
  const loadV1 = () => {
    v1 ??= loadInTurns(clock, v1Parts, () => import('./v1/application.ts')).then(({ buildV1Application }) =>
      buildV1Application(contextOf, options),
    );
    return v1;
  };
  const handle: RequestListener = (request, response) => {
    if (isV1Path(request.url ?? '')) serveWith(loadV1(), request, response);
    else application.routing(request, response);
  };
  const server = createHttpServer(handle, options);
  // Node enforces headersTimeout and requestTimeout only after the 'listening' event. This server never listens, so emit the event here.
  server.emit('listening');
  return {
    server,
    applicationFor: (url) => (isV1Path(url) ? loadV1() : application),
    close: async () => void (await Promise.all([application.close(), v1?.then((loaded) => loaded.close())])),
  };
}

function createContextFactory(
  { backend, clock, log, readyWaitMs = 5_000, access, ...options }: HttpListenerOptions,
  { times, memory, closing }: { times: HttpLatencies; memory: MemoryAccount; closing: AbortSignal },
): ContextFactory {
  const retryTimeouts = { ...defaultRetryTimeouts, ...options.retryTimeouts };
  const isReadOnly = access?.isReadOnly ?? false;
  const { broker } = backend;
  const metrics = createLazyMetrics(broker, { http: times, clock, log });
  /** Services that many clients use together. Each of them requires the `LiveCaller` of a client to write or deliver its records. */
  const shared = new WeakMap<Cluster, Pick<RouteContext, 'producer' | 'tails' | 'streams'>>();
  const sharedServicesOf = (sharedCluster: Cluster) => {
    let services = shared.get(sharedCluster);
    if (services === undefined) {
      const cluster = new ClusterWithTimeouts(sharedCluster, retryTimeouts.leaderMs);
      const tails = new TopicTails({ cluster, memory, closing });
      services = {
        producer: new MessageProducer({ cluster, broker, retryTimeouts }),
        tails,
        streams: new SharedStreams(),
      };
      shared.set(sharedCluster, services);
    }
    return services;
  };
  return (client: CallerIdentity) => {
    const { cluster, sharedCluster, hasSession } = backend.accessOf(client);
    const services = sharedServicesOf(sharedCluster);
    return {
      cluster: new ClusterWithTimeouts(cluster, retryTimeouts.leaderMs),
      hasSession,
      server: backend,
      broker,
      caller: createLiveCaller(broker?.rightsOf(client), client.login),
      clock,
      ...services,
      retryTimeouts,
      readyWaitMs,
      closing,
      isReadOnly,
      metrics,
    };
  };
}

/** Serves a request with an application that may still be loading. */
function serveWith(application: Promise<FastifyInstance>, request: IncomingMessage, response: ServerResponse): void {
  application.then((loaded) => loaded.routing(request, response)).catch((error: unknown) => response.destroy(error as Error));
}

/** Loads the metrics module on the first request for /metrics, so that the broker starts faster. */
function createLazyMetrics(broker: BrokerInfo | undefined, options: { http: HttpLatencies; clock: Clock; log: Logger }) {
  let metrics: Promise<Metrics> | undefined;
  return async (): Promise<Metrics | undefined> => {
    if (broker === undefined) return undefined;
    metrics ??= import('#metrics').then(({ Metrics }) => new Metrics({ ...broker.metricsSource, ...options }));
    return metrics;
  };
}
