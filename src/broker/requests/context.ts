import type { TransactionService } from '#coordinators';
import type { ControllerService, EffectiveConfigs, MetadataImage } from '#metadata';
import type { Address, Clock, Logger, Random } from '#platform';
import type { Api, RequestInput, ResponseOf } from '#protocol';
import type { Raft } from '#raft';
import type { LocalLogs, LocalPartitions, ReplicationThrottle } from '#replication';
import type { AuditLog, Authorizer, BrokerAuthenticator, ClientLogins, ClusterCertificates } from '#security';
import type { LogDirectory } from '#storage';
import type { MemoryBudget } from '#transport';
import type { BrokerActivity } from '../activity/activity.ts';
import type { ClientProblems } from '../activity/client-problems.ts';
import type { ClientMetrics } from '../client-metrics/client-metrics.ts';
import type { Coordinators } from '../coordination/coordinators.ts';
import type { FetchSessions } from '../fetch/fetch-sessions.ts';
import type { GroupService } from '../groups/group-service.ts';
import type { DeadBrokerDetector } from '../membership/dead-broker-detector.ts';
import type { BatchValidator } from '../produce/batch-validator.ts';
import type { ClientQuotas } from '../quotas/client-quotas.ts';
import type { ShareGroups } from '../share/share-groups.ts';
import type { NewTopics } from '../topics/new-topics.ts';
import type { PendingTopicCreations } from '../topics/pending-topic-creations.ts';
import type { ProducerIdManager } from '../transactions/producer-id-manager.ts';
import type { TransactionVerifier } from '../transactions/transaction-verifier.ts';
import type { Caller } from './caller.ts';

/** Services of a running broker that request handlers use. */
export interface Services {
  readonly nodeId: number;
  readonly clusterId: string | undefined;
  /** The latest cluster metadata that this broker has applied. */
  readonly image: MetadataImage;
  readonly configs: EffectiveConfigs;
  /** The replicas on this broker. */
  readonly partitions: LocalPartitions;
  readonly localLogs: Pick<LocalLogs, 'summarize' | 'salvage'>;
  /** The replication quota for records that this broker sends to followers (KIP-73). */
  readonly replicationThrottle: ReplicationThrottle;
  readonly logDirectory: LogDirectory;
  readonly batchValidator: BatchValidator;
  readonly controller: ControllerService;
  readonly raft: Raft;
  readonly coordinators: Coordinators;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly producerIds: ProducerIdManager;
  readonly fetchSessions: FetchSessions;
  /** Memory for requests and responses. */
  readonly memory: MemoryBudget;
  /** The quotas of clients on this broker. */
  readonly quotas: ClientQuotas;
  readonly deadBrokerDetector: DeadBrokerDetector;
  readonly audit: AuditLog;
  readonly activity: BrokerActivity;
  /** Recent errors of clients, for the web console. */
  readonly clientProblems: ClientProblems;
  /** The metrics that clients send to this broker. */
  readonly clientMetrics: ClientMetrics;
  readonly authorizer: Authorizer;
  readonly brokerAuthenticator: Pick<BrokerAuthenticator, keyof BrokerAuthenticator>;
  /** Undefined unless the cluster has its own CA (`--secure`). */
  readonly certificates?: ClusterCertificates | undefined;
  /** Client logins on SASL listeners. */
  readonly clientLogins: ClientLogins;
  /** Verifies with transaction coordinators that partitions were added to transactions. */
  readonly transactionVerifier: Pick<TransactionVerifier, 'verify'>;
  /** The transactions that this broker coordinates. */
  readonly transactions: TransactionService;
  readonly pendingTopicCreations: PendingTopicCreations;
  readonly newTopics: NewTopics;
  /** Whether this broker's session with the controller is still active. If not, new topics may exist that this broker does not know. */
  readonly hasBrokerSession: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /**
   * The advertised address of a broker.
   * @param local the address of this broker that the client connected to
   */
  addressOf(brokerId: number, local?: Address): Address | undefined;
  /**
   * Id of the active controller. If the controller is unknown or fenced, this is the id of this broker, which forwards admin requests to
   * the controller.
   */
  readonly controllerId: number;
  /** Free space on the volume of the data directory; undefined if unknown. */
  freeBytes(): number | undefined;
  /** Size of the volume; undefined if unknown. */
  totalBytes(): number | undefined;
  /** Sends a request to the active controller, which may be this broker. */
  sendToController<A extends Api>(api: A, request: RequestInput<A>): Promise<ResponseOf<A>>;
}

/** Context of a request: its caller and API version, and the services of the broker. */
export interface Context extends Services {
  readonly apiVersion: number;
  readonly caller: Caller;
}

/**
 * Returns a function that creates the context of a request. The services are the prototype of the context, because copying them for each
 * request would be slow.
 */
export function createContextFactory(services: Services): (apiVersion: number, caller: Caller) => Context {
  class RequestContext {
    readonly apiVersion: number;
    readonly caller: Caller;

    constructor(apiVersion: number, caller: Caller) {
      this.apiVersion = apiVersion;
      this.caller = caller;
    }
  }
  Object.setPrototypeOf(RequestContext.prototype, services);
  return (apiVersion, caller) => new RequestContext(apiVersion, caller) as unknown as Context;
}
