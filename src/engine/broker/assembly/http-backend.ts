import { isDiskReplaced, lostDirectory } from '#metadata';
import type { ActivityReports } from '#protocol/extensions/broker-report.ts';
import type { Authorizer } from '#security';
import type { CallerIdentity } from '#transport';
import type { LocalHealth } from '../monitoring/health/local-health.ts';
import type { ReportReader } from '../monitoring/report-request.ts';
import type { Telemetry } from '../monitoring/telemetry.ts';
import { Caller } from '../requests/caller.ts';
import type { LocalCluster } from '../requests/local-cluster.ts';
import type { AdvertisedCluster } from '../services/membership/advertised-controller.ts';
import type { BrokerStatus } from '../services/membership/broker-status.ts';
import type { SafeToStop } from '../services/membership/safe-to-stop.ts';
import type { SchemaService } from '../services/schemas/schema-service.ts';

interface BackendParts {
  readonly cluster: LocalCluster;
  readonly advertised: AdvertisedCluster;
  readonly authorizer: Authorizer;
  readonly status: BrokerStatus;
  readonly safeToStop: SafeToStop;
  readonly localHealth: LocalHealth;
  readonly schemas: SchemaService;
  readonly telemetry: Telemetry;
  readonly readReport: ReportReader;
  readonly isOnlyForBrokers: (listenerName: string) => boolean;
}

export type BrokerBackend = ReturnType<typeof createHttpBackend>;

/** Everything that a broker gives its HTTP server. The members are described in `HttpBackend` and `BrokerInfo` (http/backend.ts). */
export function createHttpBackend({
  cluster,
  advertised,
  authorizer,
  status,
  safeToStop,
  localHealth,
  schemas,
  telemetry,
  readReport,
  isOnlyForBrokers,
}: BackendParts) {
  const { services } = telemetry;
  const hasSession = () => status.hasBrokerSession;
  const rightsOf = (identity: CallerIdentity) => new Caller(identity, authorizer);
  return {
    accessOf: (identity: CallerIdentity) => ({ cluster: cluster.as(identity), sharedCluster: cluster, hasSession }),
    clusterId: advertised.clusterId,
    brokers: () => cluster.metadata.brokers.all(),
    readiness: () => status.readiness(),
    // Do not wait if this broker is retired, so that its HTTP clients try another broker at once.
    whenReady: (timeoutMs: number) => status.whenReadyForRequest(cluster.clock, timeoutMs),
    broker: {
      id: cluster.nodeId,
      quotas: services.quotas,
      memory: services.memory,
      logins: services.clientLogins,
      audit: services.audit,
      metricsSource: { telemetry, cluster },
      schemaRegistry: () => schemas.registry(),
      schemaCodecs: () => schemas.codecs(),
      schemaContexts: schemas,
      rightsOf,
      isOnlyForBrokers,
      addressOf: advertised.addressOf,
      hasController: () => status.hasController,
      readHealth: async (waitMs: number) => ({ ...(await telemetry.health.read(waitMs)), counts: localHealth.counts() }),
      findProbeFailure: () => status.findProbeFailure(),
      catchUp: status.catchUp,
      findStopObstacles: () => safeToStop.findObstacles(),
      replicaStatus(topic: string, index: number) {
        const image = cluster.metadata;
        const partition = image.topics.byName(topic)!.partitions[index]!;
        const running = partition.replicas.filter((id) => image.brokers.get(id)?.fenced === false);
        return {
          minInsyncReplicas: services.configs.minInsyncReplicas(image, topic, index),
          replaced: running.filter((id) => partition.leader < 0 && isDiskReplaced(image, partition, id)),
          corrupt: running.filter((id) => partition.directories[partition.replicas.indexOf(id)] === lostDirectory),
        };
      },
      async readReport<Name extends keyof ActivityReports>(
        identity: CallerIdentity,
        brokerId: number,
        name: Name,
        query: ActivityReports[Name]['query'],
      ): Promise<ActivityReports[Name]['result']> {
        rightsOf(identity).authorize('describe', 'cluster');
        return readReport(brokerId, name, query);
      },
    },
  };
}
