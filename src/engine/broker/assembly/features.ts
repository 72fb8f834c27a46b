import type { Cluster } from '#client';
import type { StateMemory } from '#coordinators';
import type { MetadataDelta, MetadataImage } from '#metadata';
import type { Random } from '#platform';
import { createTopics } from '#protocol/apis/create-topics.ts';
import type { ReplicaManager } from '#replication';
import type { SchemaCodecs } from '#schemas';
import type { Authorizer } from '#security';
import { ClientMetrics } from '../apis/client-metrics/client-metrics.ts';
import { Coordinators } from '../apis/coordination/coordinators.ts';
import { type Coordination, createCoordinatorMemory } from '../apis/coordination/index.ts';
import { FetchPositions } from '../apis/fetch/fetch-positions.ts';
import { FetchSessions } from '../apis/fetch/fetch-sessions.ts';
import { type FirstOffsetOf, TestOverrides } from '../apis/fetch/test-overrides.ts';
import { GroupService, type GroupServiceOptions } from '../apis/groups/group-service.ts';
import { BatchValidator } from '../apis/produce/batch-validator.ts';
import { ShareGroups } from '../apis/share/share-groups.ts';
import type { NewTopics } from '../apis/topics/new-topics.ts';
import { TopicCreator, type TopicCreatorOptions } from '../apis/topics/topic-creator.ts';
import { createTransactions } from '../apis/transactions/index.ts';
import { type ProducerIdBlock, ProducerIdManager } from '../apis/transactions/producer-id-manager.ts';
import type { CommonDependencies } from '../requests/handler.ts';
import { SchemaService } from '../services/schemas/schema-service.ts';
import { SchemaValidator } from '../services/schemas/schema-validator.ts';
import type { OpenedParts } from './open-parts.ts';

interface FeatureOptions extends Pick<GroupServiceOptions, 'onRebalance' | 'onFatalError'> {
  readonly common: CommonDependencies;
  readonly opened: Pick<OpenedParts, 'settings' | 'memory' | 'quotas' | 'audit'>;
  readonly random: Random;
  readonly replicaManager: ReplicaManager;
  readonly authorizer: Authorizer;
  readonly newTopics: NewTopics;
  readonly hasBrokerSession: () => boolean;
  /** Requests a block of producer ids from the controller. */
  readonly allocateProducerIds: () => Promise<ProducerIdBlock>;
  /** Sends requests with the rights of this broker. */
  readonly cluster: () => Cluster;
  readonly firstOffsetOf?: FirstOffsetOf | undefined;
  /** In tests, replaces the memory limit for all groups and transactions. */
  readonly stateMemory?: StateMemory;
  /** In tests, replaces the schemas that would come from the registry. */
  readonly schemaCodecs?: (() => Promise<SchemaCodecs>) | undefined;
}

export type Features = ReturnType<typeof createFeatures>;

/**
 * Creates the state that the handlers in apis/ work on, for `Broker` and for `TestBroker`. Call it before the broker applies metadata,
 * because the coordinators must learn which partitions of their internal topics this broker leads.
 */
export function createFeatures(options: FeatureOptions) {
  const { common, random, replicaManager, authorizer, newTopics, hasBrokerSession, cluster, onFatalError } = options;
  const { clock, log, configs, image } = common;
  const { settings, quotas, audit } = options.opened;
  const { decompression, responses } = options.opened.memory;
  const { partitions } = replicaManager;

  const memory = options.stateMemory ?? createCoordinatorMemory(settings.memory.coordinatorBytes, clock, log);
  const coordinators = new Coordinators(replicaManager, image);
  const coordination: Coordination = { ...common, logger: log.child({ part: 'coordinators' }), coordinators, memory, onFatalError };
  const groups = new GroupService({ ...coordination, random: random.fork('groups'), onRebalance: options.onRebalance });
  const send: Cluster['send'] = (...request) => cluster().send(...request);
  const share = new ShareGroups({ ...coordination, groups, partitions, client: cluster, send, decompression, authorizer });
  const producerIds = new ProducerIdManager(options.allocateProducerIds);
  const { transactions, transactionVerifier } = createTransactions(coordination, cluster, producerIds);
  const sendToController: TopicCreatorOptions['sendToController'] = (request) => send('controller', createTopics, request);
  const topicCreator = new TopicCreator({ ...common, audit, quotas, coordinators, newTopics, hasBrokerSession, sendToController });
  const schemas = new SchemaService({
    ...common,
    hasBrokerSession,
    client: cluster,
    random: random.fork('schemas'),
    maxBytes: settings.memory.schemaBytes,
    maxLength: settings.memory.largestRequest.maxSchemaLength,
  });

  return {
    coordinators,
    groups,
    share,
    transactions,
    transactionVerifier,
    producerIds,
    topicCreator,
    schemas,
    replicaManager,
    partitions,
    replicationThrottle: replicaManager.throttles.leader,
    responses,
    hasBrokerSession,
    batchValidator: new BatchValidator(clock, decompression),
    schemaValidator: new SchemaValidator({ clock, log, image, decompression, codecs: options.schemaCodecs ?? (() => schemas.codecs()) }),
    fetchSessions: new FetchSessions({
      random: random.fork('fetch-sessions'),
      now: () => clock.monotonic(),
      slots: settings.fetchSessionSlots,
      maxPartitions: settings.memory.sessionPartitions,
    }),
    fetchPositions: new FetchPositions(clock),
    testOverrides: new TestOverrides(clock, configs.staticBroker('test.timing.enable'), options.firstOffsetOf),
    clientMetrics: new ClientMetrics({
      clock,
      random: random.fork('client-metrics'),
      image,
      maxBytes: settings.telemetryMaxBytes,
      memory: decompression,
    }),
    /** Passes a new metadata image to the features that react to metadata changes. */
    apply(image: MetadataImage, delta: MetadataDelta): void {
      groups.apply(image, delta);
      share.coordinator.apply(image, delta);
      schemas.apply();
    },
    /** Expires committed offsets and transactions now, instead of at their next scheduled time. */
    expireNow(): void {
      groups.runtime.notifyAll((coordinator, scope) => coordinator.offsets.expireNow(scope));
      transactions.runTimeoutChecks();
    },
    close(): void {
      groups.close();
      share.close();
      transactions.close();
    },
  };
}
