import type { ControllerService, MetadataImage } from '#metadata';
import type { Raft } from '#raft';
import type { LocalPartitions } from '#replication';
import type { AuditLog, ClientLogins } from '#security';
import type { LogDirectory } from '#storage';
import type { KafkaServer, MemoryBudget } from '#transport';
import type { ClientMetrics } from '../apis/client-metrics/client-metrics.ts';
import type { GroupService } from '../apis/groups/group-service.ts';
import type { CommonDependencies } from '../requests/handler.ts';
import type { ClientQuotas } from '../requests/quotas/client-quotas.ts';
import type { RequestLatencies } from '../requests/request-latencies.ts';
import type { BackupService } from '../services/bucket/backup-service.ts';
import type { BrokerStatus } from '../services/membership/broker-status.ts';
import type { MetadataChangeCounter } from '../services/replicas/metadata-change-counter.ts';
import type { HealthSource } from './health/health-source.ts';

/** The parts of a broker that have metrics. */
interface MeasuredServices extends Pick<CommonDependencies, 'nodeId' | 'clock' | 'configs'> {
  readonly image: MetadataImage;
  readonly logDirectory: LogDirectory;
  readonly raft: Raft;
  readonly controller: ControllerService;
  readonly partitions: LocalPartitions;
  readonly groups: GroupService;
  readonly backup: Pick<BackupService, 'status' | 'monitor'>;
  readonly memory: MemoryBudget;
  readonly quotas: ClientQuotas;
  readonly audit: AuditLog;
  readonly clientLogins: ClientLogins;
  readonly clientMetrics: ClientMetrics;
}

/** Read-only state of a running broker, for metrics. */
export interface Telemetry {
  readonly services: MeasuredServices;
  readonly requestTimes: RequestLatencies;
  readonly changes: MetadataChangeCounter;
  readonly connections: {
    /** Number of Kafka protocol connections per listener. */
    readonly kafka: readonly (readonly [listener: string, count: number])[];
    readonly http: number;
    /** Number of connections that the broker has refused because of a connection limit. */
    readonly refused: number;
    /** When the TLS certificate of each listener expires, in milliseconds since 1970. */
    readonly certificateExpiry: readonly (readonly [listener: string, expiresAt: number])[];
  };
  readonly state: BrokerStatus['state'];
  readonly health: HealthSource;
}

interface TelemetrySources extends Pick<Telemetry, 'requestTimes' | 'changes' | 'health'> {
  readonly services: Omit<MeasuredServices, 'image'> & { image(): MetadataImage };
  readonly servers: readonly KafkaServer[];
  readonly status: Pick<BrokerStatus, 'state'>;
}

/** Creates the telemetry of a broker. Its values are computed when metrics are collected. */
export function createTelemetry({ services, servers, status, ...sources }: TelemetrySources): Telemetry {
  return {
    ...sources,
    services: {
      ...services,
      get image() {
        return services.image();
      },
    },
    get connections() {
      return {
        kafka: servers.map((server) => [server.listener.name, server.kafkaConnectionCount] as const),
        http: servers.reduce((sum, server) => sum + server.connectionCount - server.kafkaConnectionCount, 0),
        refused: servers.reduce((sum, server) => sum + server.refusedConnections, 0),
        certificateExpiry: servers.flatMap(({ listener: { name }, certificateExpiresAt }) =>
          certificateExpiresAt === undefined ? [] : [[name, certificateExpiresAt] as const],
        ),
      };
    },
    get state() {
      return status.state;
    },
  };
}
