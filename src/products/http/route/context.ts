import type { BusyQueues, Cluster, IdleWorkers, KnownTopic } from '#client';
import type { Metrics } from '#metrics';
import type { Clock, Logger } from '#platform';
import type { AclOperation, Resource } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import type { CallerIdentity, MemoryAccount } from '#transport';
import type { BrokerInfo, ClusterAccess, HttpBackend } from '../backend.ts';
import type { WaitingProbes } from '../cluster/waiting-probes.ts';
import type { ClusterControls } from '../cluster-controls.ts';
import { HttpProblem, httpProblemOfErrorCode, httpProblemOfException } from '../errors/problem.ts';
import type { MessageProducer } from '../records/message-producer.ts';
import type { TopicTails } from '../records/topic-tail.ts';
import type { Registries } from '../registry/registries.ts';
import type { RequestBody } from '../request/request-body.ts';
import type { DecodedResults } from '../schemas/decoded-memory.ts';
import type { HttpAudit } from '../security/audit-logins.ts';
import type { LiveCaller } from '../security/live-caller.ts';
import type { Tickets } from '../security/tickets.ts';
import type { ClientQuota } from '../server/client-quota.ts';
import type { RetryTimeouts } from '../server/retry-timeouts.ts';
import { findTopic } from './partitions.ts';

/**
 * The services that a route can use for one request. A route that uses only these services also works in a gateway to any Kafka cluster.
 */
export interface RouteContext {
  /** Sends Kafka requests for the client. The brokers authorize them. */
  readonly cluster: Cluster;
  readonly hasSession: ClusterAccess['hasSession'];
  readonly server: Pick<HttpBackend, 'clusterId' | 'readiness' | 'whenReady'>;
  /** The broker that serves the request. Undefined in a gateway. */
  readonly broker: BrokerInfo | undefined;
  readonly caller: LiveCaller;
  readonly clock: Clock;
  readonly producer: MessageProducer;
  /** New records of topics, shared by all clients that follow them. */
  readonly tails: TopicTails;
  /** The claim requests that wait for records. */
  readonly idleWorkers: IdleWorkers;
  readonly busyQueues: BusyQueues;
  readonly retryTimeouts: RetryTimeouts;
  /** Maximum time that a request waits until the cluster is ready. */
  readonly readyWaitMs: number;
  /** Aborted when the server stops. Streams then end, so that their clients can continue with another broker. */
  readonly closing: AbortSignal;
  /** Whether this server rejects changes (`http.read.only`). */
  readonly isReadOnly: boolean;
  /** The setting `cluster.name`. */
  readonly clusterName: string | undefined;
  /** Metrics of this broker, created on the first call. Undefined if this process runs no broker. */
  metrics(): Promise<Metrics | undefined>;
  readonly client: CallerIdentity;
  readonly quota: ClientQuota;
  /** The request body, for raw routes that declare no `body` schema. */
  readonly body: RequestBody;
  readonly log: Logger;
  /** Memory budget for the bodies of requests and responses. */
  readonly memory: MemoryAccount;
  /** The memory of the records that this request has decoded. */
  readonly decoded: DecodedResults;
  readonly tickets: Tickets;
  /** Whether this port checks the passwords and tokens of clients. */
  readonly acceptsLogins: boolean;
  /** Limits how many probes wait. Undefined if the request has a login, or needs none. */
  readonly waitingProbes: WaitingProbes | undefined;
  /** Controls that inject faults into brokers. Undefined if the broker was started with the command `broker`. */
  readonly controls: ClusterControls | undefined;
  readonly registries: Registries;
  /** The audit log for changes that are not made through Kafka requests. The brokers log Kafka requests themselves. */
  readonly audit: HttpAudit['log'] | undefined;
}

/** Waits until the cluster is ready. @throws HttpProblem 503 with the reason after `readyWaitMs` */
export async function waitUntilReady({ server, readyWaitMs }: RouteContext): Promise<void> {
  if (server.readiness().ready || (await server.whenReady(readyWaitMs))) return;
  throw notReadyError(server.readiness().why);
}

/** Updates the list of topics, if this process is a gateway. @throws HttpProblem 503 */
export async function refreshTopics({ cluster }: RouteContext): Promise<void> {
  try {
    await cluster.refresh(null);
  } catch (error) {
    throw httpProblemOfException(error, 'read', 'the cluster');
  }
}

/**
 * Finds a topic by name. Waits if a Kafka client is creating it at the moment.
 * @param options.mayCreate whether to create a missing topic, if auto.create.topics.enable is true and the client is authorized
 * @throws HttpProblem 404 if the topic does not exist; 503 if this broker has lost contact with the controller, so that its metadata may
 * lack a new topic
 */
export async function findExistingTopic(name: string, { cluster }: RouteContext, { mayCreate = false } = {}): Promise<KnownTopic> {
  const known = cluster.metadata.topics.byName(name);
  if (known !== undefined) return known;
  const { topics } = await cluster
    .send('anyone', metadata, { topics: [{ name }], allowAutoTopicCreation: mayCreate })
    .catch((error: unknown) => {
      throw httpProblemOfException(error, 'read', 'the cluster');
    });
  const errorCode = topics[0]?.errorCode;
  // In a gateway, the brokers check whether the client is authorized.
  if (errorCode === 'TOPIC_AUTHORIZATION_FAILED' || (mayCreate && errorCode === 'INVALID_TOPIC_EXCEPTION'))
    throw httpProblemOfErrorCode(errorCode, 'read', undefined);
  if (errorCode === 'LEADER_NOT_AVAILABLE')
    throw new HttpProblem(
      503,
      'LEADER_NOT_AVAILABLE',
      'The topic is being created, or this broker has lost contact with the controller. Retry later.',
    );
  return findTopic(cluster.metadata, name);
}

/**
 * Checks that the HTTP client is authorized for an operation. Call this before looking up the resource, so that the response does not reveal
 * whether it exists.
 * @throws HttpProblem 401, 403
 */
export function authorize({ caller }: RouteContext, operation: AclOperation, resource: Resource): void {
  caller.authorize(operation, resource);
}

/** Creates the 503 error with the reason why the cluster is not ready. */
export function notReadyError(why: string): HttpProblem {
  return new HttpProblem(503, 'NOT_READY', why);
}
