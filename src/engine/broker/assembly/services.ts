/** The services that the features of a broker can use, and the subset that the handlers of each feature get. */

import type { Cluster } from '#client';
import type { StateMemory, TransactionService } from '#coordinators';
import type { ControllerService, EffectiveConfigs } from '#metadata';
import type { Clock, Logger, Random } from '#platform';
import type { Raft } from '#raft';
import type { LocalLogs, LocalPartitions, ReplicaManager, ReplicationThrottle } from '#replication';
import type { SchemaCodecs } from '#schemas';
import type { AuditLog, Authorizer, BrokerAuthenticator, ClientLogins, ClusterCertificates } from '#security';
import type { LogDirectory } from '#storage';
import type { MemoryAccount, MemoryBudget } from '#transport';
import type { ClientMetrics } from '../apis/client-metrics/client-metrics.ts';
import type { Coordinators } from '../apis/coordination/coordinators.ts';
import type { FetchPositions } from '../apis/fetch/fetch-positions.ts';
import type { FetchSessions } from '../apis/fetch/fetch-sessions.ts';
import type { FirstOffsetOf, TestOverrides } from '../apis/fetch/test-overrides.ts';
import type { GroupService, GroupServiceOptions } from '../apis/groups/group-service.ts';
import type { ShareGroups } from '../apis/share/share-groups.ts';
import type { NewTopics } from '../apis/topics/new-topics.ts';
import type { TopicCreator } from '../apis/topics/topic-creator.ts';
import type { ProducerIdBlock, ProducerIdManager } from '../apis/transactions/producer-id-manager.ts';
import type { TransactionVerifier } from '../apis/transactions/transaction-verifier.ts';
import type { Roles } from '../config/roles.ts';
import type { StartupSettings } from '../config/settings.ts';
import type { ReportSource } from '../monitoring/activity/activity.ts';
import type { GroupHistories } from '../monitoring/activity/group-histories.ts';
import type { HealthSource } from '../monitoring/health/health-source.ts';
import type { Dispatcher } from '../requests/dispatcher.ts';
import type { AdvertisedBrokers } from '../requests/leader-hints.ts';
import type { ClientQuotas } from '../requests/quotas/client-quotas.ts';
import type { BackupService } from '../services/bucket/backup-service.ts';
import type { GoalService } from '../services/goals/goal-runner.ts';
import type { AdvertisedCluster } from '../services/membership/advertised-controller.ts';
import type { DeadBrokerDetector } from '../services/membership/dead-broker-detector.ts';
import type { Startup } from '../services/membership/startup/startup.ts';

/** The services that a broker's features depend on. `Broker` and `TestBroker` provide them. */
export interface BrokerServices extends AdvertisedCluster, Pick<GroupServiceOptions, 'onRebalance' | 'onFatalError'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly roles: Roles;
  readonly settings: StartupSettings;
  readonly logDirectory: LogDirectory;
  readonly raft: Raft;
  readonly controller: Pick<ControllerService, 'handle'>;
  readonly startup: Pick<Startup, 'respond'>;
  readonly goals: Pick<GoalService, 'runner'>;
  readonly backup: Pick<BackupService, 'participant' | 'monitor' | 'awaitUpload'>;
  readonly replicaManager: ReplicaManager;
  readonly deadBrokerDetector: Pick<DeadBrokerDetector, 'heartbeatReceived'>;
  readonly newTopics: NewTopics;
  /** Memory for requests and responses. */
  readonly memory: MemoryBudget;
  readonly quotas: ClientQuotas;
  readonly audit: AuditLog;
  readonly authorizer: Authorizer;
  readonly clientLogins: ClientLogins;
  readonly brokerAuthenticator: Pick<BrokerAuthenticator, 'isAddressOf'>;
  /** Undefined unless the cluster has its own CA (`--secure`). */
  readonly certificates?: ClusterCertificates | undefined;
  readonly activity: ReportSource;
  readonly groupHistories: GroupHistories;
  readonly health: Pick<HealthSource, 'read'>;
  /** Whether this broker's session with the controller is still active. */
  readonly hasBrokerSession: () => boolean;
  /** Requests a block of producer ids from the controller. */
  readonly allocateProducerIds: () => Promise<ProducerIdBlock>;
  readonly dispatcher: () => Dispatcher;
  /** Sends requests with the rights of this broker. */
  readonly client: () => Cluster;
  readonly firstOffsetOf?: FirstOffsetOf | undefined;
  /** In tests, replaces the memory limit for all groups and transactions. */
  readonly stateMemory?: StateMemory;
  /** In tests, replaces the schemas that would come from the registry. */
  readonly schemaCodecs?: (() => Promise<SchemaCodecs>) | undefined;
}

/** The services of the broker, plus the components that its features add. */
interface AllServices extends BrokerServices {
  readonly partitions: LocalPartitions;
  readonly localLogs: Pick<LocalLogs, 'summarize' | 'salvage'>;
  /** The replication quota for records that this broker sends to followers (KIP-73). */
  readonly replicationThrottle: ReplicationThrottle;
  /** Memory for responses. Each user has a share of this memory, and a request is charged to its user's share. */
  readonly responses: MemoryAccount;
  readonly coordinators: Coordinators;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly producerIds: ProducerIdManager;
  readonly transactions: TransactionService;
  readonly transactionVerifier: TransactionVerifier;
  readonly topicCreator: TopicCreator;
  readonly fetchSessions: FetchSessions;
  readonly fetchPositions: FetchPositions;
  readonly testOverrides: TestOverrides;
  readonly clientMetrics: ClientMetrics;
}

/** The dependencies of a handler: the services listed in `Name`, and the basic services that every handler gets. */
export type Uses<Name extends keyof AllServices> = Pick<AllServices, Name | 'nodeId' | 'clock' | 'log' | 'configs' | 'image'>;

export type AdminDependencies = Uses<'controller' | 'partitions' | 'localLogs' | 'logDirectory' | 'quotas' | 'deadBrokerDetector'>;
export type FetchDependencies = AdvertisedBrokers &
  Uses<'raft' | 'partitions' | 'fetchSessions' | 'fetchPositions' | 'testOverrides' | 'replicationThrottle' | 'quotas' | 'responses'>;
export type GroupDependencies = Uses<'audit' | 'groups' | 'share' | 'topicCreator'>;
export type LoginDependencies = Uses<'audit' | 'clientLogins' | 'certificates'>;
export type MembershipDependencies = AdvertisedCluster & Uses<'raft' | 'roles' | 'startup' | 'brokerAuthenticator'>;
export type ShareDependencies = AdvertisedBrokers &
  Uses<'random' | 'partitions' | 'groups' | 'share' | 'topicCreator' | 'responses' | 'testOverrides' | 'hasBrokerSession'>;
export type TopicDependencies = AdvertisedCluster & Uses<'partitions' | 'topicCreator'>;
export type TransactionDependencies = Uses<
  'audit' | 'partitions' | 'coordinators' | 'groups' | 'transactions' | 'transactionVerifier' | 'producerIds' | 'topicCreator'
>;
