import type { MetadataDelta, MetadataImage } from '#metadata';
import { activityHandlers } from './activity/index.ts';
import { adminHandlers } from './admin/index.ts';
import { backupHandlers } from './bucket/index.ts';
import { clientMetricsHandlers, createClientMetrics } from './client-metrics/index.ts';
import { coordinationHandlers, createCoordination } from './coordination/index.ts';
import { createFetch, fetchHandlers } from './fetch/index.ts';
import { goalHandlers } from './goals/index.ts';
import { createGroups, groupHandlers } from './groups/index.ts';
import { handleDescribeHealth } from './health/cluster-health.ts';
import { loginHandlers } from './logins/index.ts';
import { membershipHandlers } from './membership/index.ts';
import { createProduce, produceHandlers } from './produce/index.ts';
import { damagedRangeHandlers } from './replicas/damaged-ranges.ts';
import { handleApiVersions } from './requests/api-versions.ts';
import { handleEnvelope } from './requests/envelope.ts';
import type { Handler } from './requests/handler.ts';
import { createSchemas } from './schemas/index.ts';
import type { BrokerServices } from './services.ts';
import { createShareGroups, shareHandlers } from './share/index.ts';
import { createTopicCreator, topicHandlers } from './topics/index.ts';
import { createTransactions, transactionHandlers } from './transactions/index.ts';

/** The handlers of all features. */
export const featureHandlers = [
  ...activityHandlers,
  ...adminHandlers,
  ...backupHandlers,
  ...clientMetricsHandlers,
  ...coordinationHandlers,
  ...damagedRangeHandlers,
  ...fetchHandlers,
  ...goalHandlers,
  ...groupHandlers,
  handleDescribeHealth,
  ...loginHandlers,
  ...membershipHandlers,
  ...produceHandlers,
  ...shareHandlers,
  ...topicHandlers,
  ...transactionHandlers,
];

export type Features = ReturnType<typeof createFeatures>;

/**
 * Builds the features of a broker, and binds their handlers. Call it before the broker applies metadata, because the coordinators must
 * learn which partitions of their internal topics this broker leads.
 */
export function createFeatures(services: BrokerServices) {
  const coordination = createCoordination(services);
  const groups = createGroups(services, coordination);
  const share = createShareGroups(services, coordination, groups);
  const { transactions, transactionVerifier, producerIds } = createTransactions(services, coordination);
  const topicCreator = createTopicCreator(services, coordination);
  const schemas = createSchemas(services);
  const parts = {
    coordinators: coordination.coordinators,
    groups,
    share,
    transactions,
    transactionVerifier,
    producerIds,
    topicCreator,
    schemas,
    ...createProduce(services, schemas),
    ...createFetch(services),
    clientMetrics: createClientMetrics(services),
  };

  const { partitions, logs: localLogs, throttles } = services.replicaManager;
  const { responses } = services.memory;
  const dependencies = { ...services, ...parts, partitions, localLogs, replicationThrottle: throttles.leader, responses };
  const handlers: readonly Handler[] = [
    handleApiVersions.bind({ ...services, handlers: () => handlers }),
    handleEnvelope.bind(services.dispatcher),
    ...featureHandlers.map(({ bind }) => bind(dependencies)),
  ].sort((a, b) => a.api.key - b.api.key);

  return {
    ...parts,
    /** Handlers of all supported APIs, sorted by API key. */
    handlers,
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
