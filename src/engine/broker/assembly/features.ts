import type { MetadataDelta, MetadataImage } from '#metadata';
import { adminHandlers } from '../apis/admin/index.ts';
import { clientMetricsHandlers, createClientMetrics } from '../apis/client-metrics/index.ts';
import { coordinationHandlers, createCoordination } from '../apis/coordination/index.ts';
import { createFetch, fetchHandlers } from '../apis/fetch/index.ts';
import { createGroups, groupHandlers } from '../apis/groups/index.ts';
import { loginHandlers } from '../apis/logins/index.ts';
import { createProduce, produceHandlers } from '../apis/produce/index.ts';
import { createShareGroups, shareHandlers } from '../apis/share/index.ts';
import { createTopicCreator, topicHandlers } from '../apis/topics/index.ts';
import { createTransactions, transactionHandlers } from '../apis/transactions/index.ts';
import { activityHandlers } from '../monitoring/activity/index.ts';
import { handleDescribeHealth } from '../monitoring/health/cluster-health.ts';
import { handleApiVersions } from '../requests/api-versions.ts';
import { handleEnvelope } from '../requests/envelope.ts';
import type { Handler } from '../requests/handler.ts';
import { backupHandlers } from '../services/bucket/index.ts';
import { goalHandlers } from '../services/goals/index.ts';
import { membershipHandlers } from '../services/membership/index.ts';
import { damagedRangeHandlers } from '../services/replicas/damaged-ranges.ts';
import { createSchemas } from '../services/schemas/index.ts';
import type { BrokerServices } from './services.ts';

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
