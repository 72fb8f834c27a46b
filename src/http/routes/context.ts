import type { Cluster, KnownTopic } from '#client';
import type { Metrics } from '#metrics';
import type { Clock } from '#platform';
import type { AclOperation, Resource } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import type { BrokerInfo, ClusterAccess, HttpBackend } from '../backend.ts';
import type { LiveCaller } from '../live-caller.ts';
import type { MessageProducer } from '../message-producer.ts';
import { findTopic } from '../partitions.ts';
import { HttpProblem, httpProblemOfErrorCode, httpProblemOfException } from '../problem.ts';
import type { TopicTails } from '../records/topic-tail.ts';
import type { RetryTimeouts } from '../retry-timeouts.ts';
import type { SharedStreams } from '../streams/shared-streams.ts';

/** Services of the broker that HTTP route handlers use. */
export interface RouteContext {
  /** Sends Kafka requests for the client. The brokers authorize them. */
  readonly cluster: Cluster;
  readonly hasSession: ClusterAccess['hasSession'];
  readonly server: Pick<HttpBackend, 'clusterId' | 'readiness' | 'whenReady'>;
  /** Undefined in a gateway. */
  readonly broker: BrokerInfo | undefined;
  readonly caller: LiveCaller;
  readonly clock: Clock;
  readonly producer: MessageProducer;
  /** New records of topics, shared by all clients that follow them. */
  readonly tails: TopicTails;
  readonly retryTimeouts: RetryTimeouts;
  /** Maximum time that a request waits until the cluster is ready. */
  readonly readyWaitMs: number;
  /** Aborted when the server stops. Streams then end, so that their clients can continue with another broker. */
  readonly closing: AbortSignal;
  readonly streams: SharedStreams;
  /** Whether this server rejects changes (`http.read.only`). */
  readonly isReadOnly: boolean;
  /** Metrics of this broker, created on the first call. Undefined if this process runs no broker. */
  metrics(): Promise<Metrics | undefined>;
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
 * @param mayCreate whether to create a missing topic, if auto.create.topics.enable is true and the client is authorized
 * @throws HttpProblem 404 if the topic does not exist; 503 if this broker has lost contact with the controller, so that its metadata may
 * lack a new topic
 */
export async function findExistingTopic(name: string, { cluster }: RouteContext, mayCreate = false): Promise<KnownTopic> {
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
