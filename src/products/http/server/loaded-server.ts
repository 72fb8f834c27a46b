import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { BusyQueues, type Cluster, ClusterWithTimeouts, IdleWorkers } from '#client';
import type { Metrics } from '#metrics';
import { type Address, type Clock, type Logger, SystemRandom } from '#platform';
import { type CallerIdentity, connectionOf, type LiveLogin, MemoryBudget } from '#transport';
import { getOrInsert, Semaphore } from '#util';
import type { BrokerInfo } from '../backend.ts';
import { WaitingProbes } from '../cluster/waiting-probes.ts';
import { MessageProducer } from '../records/message-producer.ts';
import { TopicTails } from '../records/topic-tail.ts';
import { Registries } from '../registry/registries.ts';
import { BodyMemory } from '../request/body-memory.ts';
import { RequestBody } from '../request/request-body.ts';
import type { RouteContext } from '../route/context.ts';
import type { Route } from '../route/route.ts';
import { DecodedMemory, DecodedResults } from '../schemas/decoded-memory.ts';
import { acceptsLogins, lacksLogin } from '../security/authentication.ts';
import { isBrokerOrigin } from '../security/broker-addresses.ts';
import { CrossSiteGuard } from '../security/guard.ts';
import { createLiveCaller } from '../security/live-caller.ts';
import { Tickets } from '../security/tickets.ts';
import { buildApplication } from './application.ts';
import { ClientQuota } from './client-quota.ts';
import { HttpLatencies } from './http-latencies.ts';
import { defaultHttpLimits } from './http-limits.ts';
import { createHttpServer } from './http-server.ts';
import type { HttpListenerOptions } from './listener-options.ts';
import type { ApplicationOptions } from './request-hooks.ts';
import { defaultRetryTimeouts } from './retry-timeouts.ts';

/** Memory budget of a process that runs no broker. */
const defaultMemoryBytes = 256 * 1024 * 1024;

/** Memory for work that serves several clients is charged to this user name. No real user can have this name. */
const sharedServicesUser = '';

/** The HTTP server of a listener, with its routes. */
export interface LoadedServer {
  readonly server: Server;
  readonly application: FastifyInstance;
}

/** Creates the HTTP server of a listener. @param closing aborted when the listener closes */
export async function loadServer(listenerOptions: HttpListenerOptions, closing: AbortSignal): Promise<LoadedServer> {
  const { backend, clock, log, access = { hosts: [], origins: [] }, gate } = listenerOptions;
  const { broker } = backend;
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
    isOnlyForBrokers: broker?.isOnlyForBrokers,
    controls: listenerOptions.controls,
  };
  const application = await buildApplication(createContextFactory(listenerOptions, options, closing), options);
  const server = createHttpServer(application.routing, options);
  // Node enforces headersTimeout and requestTimeout only after the 'listening' event. This server never listens, so emit the event here.
  server.emit('listening');
  return { server, application };
}

function createContextFactory(
  { backend, clock, log, readyWaitMs = 5_000, ...options }: HttpListenerOptions,
  { limits, times, memory, tickets, controls, audit, isReadOnly }: ApplicationOptions,
  closing: AbortSignal,
): (request: FastifyRequest, route: Route, reply: FastifyReply) => RouteContext {
  const retryTimeouts = { ...defaultRetryTimeouts, ...options.retryTimeouts };
  const bodyMemory = new BodyMemory({ clock, limits });
  const parsing = new Semaphore(1);
  const { broker } = backend;
  const decodedMemory = new DecodedMemory(memory);
  const busyQueues = new BusyQueues();
  const waitingProbes = new WaitingProbes();
  const registries = new Registries(broker, options.access?.schemaRegistry);
  const metrics = createLazyMetrics(broker, { http: times, clock, log });
  /**
   * Services that many clients share. They use each client's `LiveCaller` to check its current permissions before writing or delivering its
   * records.
   */
  const shared = new WeakMap<Cluster, Pick<RouteContext, 'producer' | 'tails' | 'idleWorkers'>>();
  const sharedServicesOf = (sharedCluster: Cluster) =>
    getOrInsert(shared, sharedCluster, () => {
      const cluster = new ClusterWithTimeouts(sharedCluster, retryTimeouts.leaderMs);
      const tails = new TopicTails({ cluster, memory: memory.shareOf(sharedServicesUser), closing });
      const idleWorkers = new IdleWorkers(cluster, new SystemRandom());
      return { producer: new MessageProducer({ cluster, broker, retryTimeouts }), tails, idleWorkers };
    });
  return (request, route, reply) => {
    const client = callerOf(request.socket, request.login);
    const quotaClient = { principal: request.login.principal, clientId: client.clientId, brokerId: undefined };
    const quota =
      route.quota === 'exempt'
        ? new ClientQuota(undefined, quotaClient, undefined, clock)
        : new ClientQuota(broker?.quotas, quotaClient, route.quota, clock);
    const { cluster, sharedCluster, hasSession } = backend.accessOf(client);
    const { producer, tails, idleWorkers } = sharedServicesOf(sharedCluster);
    const share = memory.shareOf(quota.user);
    // Use no spread here, because V8 adds each property after a spread in a slow call.
    return {
      cluster: new ClusterWithTimeouts(cluster, retryTimeouts.leaderMs),
      hasSession,
      server: backend,
      broker,
      caller: createLiveCaller(broker?.rightsOf(client), client.login),
      clock,
      producer,
      tails,
      idleWorkers,
      busyQueues,
      retryTimeouts,
      readyWaitMs,
      closing,
      isReadOnly,
      clusterName: options.access?.clusterName,
      metrics,
      client,
      quota,
      body: new RequestBody(request.raw, { maxBytes: limits.bodyBytes, memory: bodyMemory, parsing, clock, quota, share }),
      memory: share,
      decoded: new DecodedResults(decodedMemory, quota.user, reply.raw),
      log,
      tickets,
      acceptsLogins: acceptsLogins(request),
      waitingProbes: lacksLogin(request) ? waitingProbes : undefined,
      controls,
      registries,
      audit: audit?.log,
    };
  };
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

/** Identifies the HTTP client for authorization and quotas. Its client id is always "http". */
function callerOf(socket: Partial<Socket>, login: LiveLogin): CallerIdentity {
  const { remoteAddress, remotePort } = socket;
  const address = remoteAddress === undefined ? undefined : { host: withoutIpv6Prefix(remoteAddress), port: remotePort ?? 0 };
  // Prefer the address recorded when the client connected. A closed socket has no address, so ACLs that deny the client's address would not
  // match.
  const remote = connectionOf(socket)?.remote ?? address;
  return { principal: login.principal, login, clientId: 'http', remote, local: localAddressOf(socket) };
}

/** The broker's address that the HTTP client connected to. Undefined for requests from `inject()`, which have no socket. */
function localAddressOf({ localAddress, localPort }: Partial<Socket>): Address | undefined {
  if (!localAddress || localPort === undefined) return undefined;
  return { host: withoutIpv6Prefix(localAddress), port: localPort };
}

/** Strips the `::ffff:` prefix that IPv4 addresses have on IPv6 sockets. */
function withoutIpv6Prefix(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '');
}
