import type { Cluster } from '#client';
import type { StateMemory, TransactionService } from '#coordinators';
import type { ControllerService, EffectiveConfigs, MetadataDelta, MetadataImage } from '#metadata';
import type { Clock, Logger, Random } from '#platform';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import type { Raft } from '#raft';
import type { ReplicaManager } from '#replication';
import type { SchemaCodecs } from '#schemas';
import type { AuditLog, Authorizer, BrokerAuthenticator, ClientLogins, ClusterCertificates } from '#security';
import type { LogDirectory } from '#storage';
import type { MemoryBudget } from '#transport';
import type { GroupHistories } from './activity/group-histories.ts';
import { createActivityHandlers, type ReportSource } from './activity/handlers.ts';
import { createAdminHandlers } from './admin/handlers.ts';
import { type BackupDependencies, createBackupHandlers } from './bucket/handlers.ts';
import { ClientMetrics } from './client-metrics/client-metrics.ts';
import { createClientMetricsHandlers } from './client-metrics/handlers.ts';
import { Coordinators } from './coordination/coordinators.ts';
import { createCoordinationHandlers } from './coordination/handlers.ts';
import { FetchPositions } from './fetch/fetch-positions.ts';
import { FetchSessions } from './fetch/fetch-sessions.ts';
import { createFetchHandlers } from './fetch/handlers.ts';
import type { GoalService } from './goals/goal-runner.ts';
import { createGoalHandlers } from './goals/handlers.ts';
import { GroupService, type GroupServiceOptions } from './groups/group-service.ts';
import { createGroupHandlers } from './groups/handlers.ts';
import { createLoginHandlers } from './logins/handlers.ts';
import type { AdvertisedCluster } from './membership/advertised-controller.ts';
import type { DeadBrokerDetector } from './membership/dead-broker-detector.ts';
import { createMembershipHandlers } from './membership/handlers.ts';
import type { IdentityCheck } from './membership/identity-check.ts';
import { BatchValidator } from './produce/batch-validator.ts';
import { createProduceHandlers } from './produce/handlers.ts';
import type { ClientQuotas } from './quotas/client-quotas.ts';
import { handleApiVersions } from './requests/api-versions.ts';
import type { Dispatcher } from './requests/dispatcher.ts';
import { handleEnvelope } from './requests/envelope.ts';
import type { Handler } from './requests/handler.ts';
import { SchemaService } from './schemas/schema-service.ts';
import { SchemaValidator } from './schemas/schema-validator.ts';
import type { StartupSettings } from './settings.ts';
import { createShareHandlers } from './share/handlers.ts';
import { ShareGroups } from './share/share-groups.ts';
import { createTopicHandlers } from './topics/handlers.ts';
import type { NewTopics } from './topics/new-topics.ts';
import { TopicCreator } from './topics/topic-creator.ts';
import { createTransactionHandlers } from './transactions/handlers.ts';
import { type ProducerIdBlock, ProducerIdManager } from './transactions/producer-id-manager.ts';
import { startTransactionCoordinator } from './transactions/transaction-coordinator.ts';
import { TransactionVerifier } from './transactions/transaction-verifier.ts';

/** Timeout for the requests between transaction coordinators and partition leaders. */
const transactionRequestTimeoutMs = 10_000;

/** The parts of a broker on which its features are built. */
export interface FeatureOptions extends Pick<GroupServiceOptions, 'onRebalance' | 'onFatalError'> {
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly settings: StartupSettings;
  readonly cluster: AdvertisedCluster;
  readonly logDirectory: LogDirectory;
  readonly raft: Raft;
  readonly controller: Pick<ControllerService, 'handle'>;
  readonly identityCheck: Pick<IdentityCheck, 'respond'>;
  readonly goals: Pick<GoalService, 'runner'>;
  readonly backup: BackupDependencies;
  readonly replicaManager: ReplicaManager;
  readonly deadBrokerDetector: Pick<DeadBrokerDetector, 'heartbeatReceived' | 'isKnownToBeDead'>;
  readonly newTopics: NewTopics;
  /** Memory for requests and responses. */
  readonly memory: MemoryBudget;
  /** Limits the state of all groups and transactions together. */
  readonly stateMemory: StateMemory;
  readonly quotas: ClientQuotas;
  readonly audit: AuditLog;
  readonly authorizer: Authorizer;
  readonly clientLogins: ClientLogins;
  readonly brokerAuthenticator: Pick<BrokerAuthenticator, 'isAddressOf'>;
  readonly certificates?: ClusterCertificates | undefined;
  readonly activity: ReportSource;
  readonly groupHistories: GroupHistories;
  readonly hasBrokerSession: () => boolean;
  /** Requests a block of producer ids from the controller. */
  readonly allocateProducerIds: () => Promise<ProducerIdBlock>;
  /** Replaces the schemas of the registry in tests. */
  readonly schemaCodecs?: (() => Promise<SchemaCodecs>) | undefined;
  readonly dispatcher: () => Dispatcher;
  /** Sends requests with the rights of this broker. */
  readonly client: () => Cluster;
}

/**
 * The features of a broker: creates their services, and binds their handlers. Create them before the broker applies metadata, because the
 * coordinators must learn which partitions of their internal topics this broker leads.
 */
export class Features {
  readonly coordinators: Coordinators;
  readonly groups: GroupService;
  readonly share: ShareGroups;
  readonly transactions: TransactionService;
  readonly transactionVerifier: TransactionVerifier;
  readonly fetchSessions: FetchSessions;
  readonly fetchPositions: FetchPositions;
  readonly clientMetrics: ClientMetrics;
  readonly schemas: SchemaService;
  /** Handlers of all supported APIs, sorted by API key. */
  readonly handlers: readonly Handler[];

  constructor(options: FeatureOptions) {
    const { clock, random, log, configs, settings, cluster, replicaManager, quotas, audit, raft, hasBrokerSession, client } = options;
    const send: Cluster['send'] = (...request) => client().send(...request);
    const { nodeId, image, addressOf } = cluster;
    const { partitions } = replicaManager;
    const { responses, decompression } = options.memory;
    const common = { nodeId, clock, log, configs, image };

    const coordinators = new Coordinators(replicaManager, image);
    const logger = log.child({ part: 'coordinators' });
    const coordinator = { ...common, logger, coordinators, memory: options.stateMemory, onFatalError: options.onFatalError };
    const groups = new GroupService({ ...coordinator, random: random.fork('groups'), onRebalance: options.onRebalance });
    const share = new ShareGroups({ ...coordinator, groups, partitions, client, send, decompression, authorizer: options.authorizer });
    const producerIds = new ProducerIdManager(options.allocateProducerIds);
    const transactions = startTransactionCoordinator({
      ...coordinator,
      producerIds,
      sendMarkers: (brokerId, request) => send(brokerId, writeTxnMarkers, request, { timeoutMs: transactionRequestTimeoutMs }),
    });
    const transactionVerifier = new TransactionVerifier({
      ...common,
      send: (brokerId, request) => send(brokerId, addPartitionsToTxn, request, { timeoutMs: transactionRequestTimeoutMs }),
    });
    const topicCreator = new TopicCreator({
      ...common,
      audit,
      quotas,
      coordinators,
      hasBrokerSession,
      newTopics: options.newTopics,
      sendToController: (request) => send('controller', createTopics, request),
    });
    const schemas = new SchemaService({
      ...common,
      random: random.fork('schemas'),
      hasBrokerSession,
      client,
      maxBytes: settings.memory.schemaBytes,
    });
    const batchValidator = new BatchValidator(clock, decompression);
    const schemaValidator = new SchemaValidator({
      clock,
      log,
      image,
      decompression,
      codecs: options.schemaCodecs ?? (() => schemas.codecs()),
    });
    const fetchSessions = new FetchSessions({
      random: random.fork('fetch-sessions'),
      now: () => clock.monotonic(),
      slots: settings.fetchSessionSlots,
      maxPartitions: settings.memory.sessionPartitions,
    });
    const fetchPositions = new FetchPositions(clock);
    const clientMetrics = new ClientMetrics({
      clock,
      random: random.fork('client-metrics'),
      image,
      maxBytes: settings.telemetryMaxBytes,
      memory: decompression,
    });

    const { controller, deadBrokerDetector, logDirectory, brokerAuthenticator, clientLogins, certificates } = options;
    const { logs: localLogs, throttles } = replicaManager;
    this.handlers = [
      handleApiVersions.bind({ ...cluster, handlers: () => this.handlers }),
      handleEnvelope.bind(options.dispatcher),
      ...createProduceHandlers({ ...common, addressOf, partitions, batchValidator, schemaValidator, transactionVerifier }),
      ...createFetchHandlers({
        ...common,
        addressOf,
        raft,
        partitions,
        fetchSessions,
        fetchPositions,
        replicationThrottle: throttles.leader,
        quotas,
        responses,
      }),
      ...createTopicHandlers({ ...common, ...cluster, partitions, deadBrokerDetector, topicCreator }),
      ...createCoordinationHandlers({ ...common, addressOf, coordinators, topicCreator }),
      ...createGroupHandlers({ ...common, audit, groups, share, topicCreator }),
      ...createShareHandlers({ ...common, addressOf, random, partitions, groups, share, topicCreator, responses, hasBrokerSession }),
      ...createTransactionHandlers({
        ...common,
        audit,
        partitions,
        coordinators,
        groups,
        transactions,
        transactionVerifier,
        producerIds,
        topicCreator,
      }),
      ...createAdminHandlers({ ...common, controller, partitions, localLogs, logDirectory, quotas, deadBrokerDetector }),
      ...createGoalHandlers(options.goals),
      ...createBackupHandlers(options.backup),
      ...createMembershipHandlers({ ...cluster, raft, brokerAuthenticator, identityCheck: options.identityCheck }),
      ...createLoginHandlers({ audit, clientLogins, certificates }),
      ...createClientMetricsHandlers(clientMetrics),
      ...createActivityHandlers(options.activity, options.groupHistories, clock),
    ].sort((a, b) => a.api.key - b.api.key);

    this.coordinators = coordinators;
    this.groups = groups;
    this.share = share;
    this.transactions = transactions;
    this.transactionVerifier = transactionVerifier;
    this.fetchSessions = fetchSessions;
    this.fetchPositions = fetchPositions;
    this.clientMetrics = clientMetrics;
    this.schemas = schemas;
  }

  apply(image: MetadataImage, delta: MetadataDelta): void {
    this.groups.apply(image, delta);
    this.share.apply(image, delta);
    this.schemas.apply();
  }

  /** Expires committed offsets and transactions now, instead of at their next scheduled time. */
  expireNow(): void {
    this.groups.runtime.notifyAll((coordinator, scope) => coordinator.offsets.expireNow(scope));
    this.transactions.runTimeoutChecks();
  }

  close(): void {
    this.groups.close();
    this.share.close();
    this.transactions.close();
  }
}
