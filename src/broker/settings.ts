import { type EffectiveConfigs, emptyImage, type MetadataImage } from '#metadata';
import { splitList } from '#notation';
import type { RaftConfig } from '#raft';
import type { FetcherSettings } from '#replication';
import type { CleanerSettings } from '#storage';
import type { ConnectionLimits, ServerLimits } from '#transport';
import { type MemoryLimits, readMemoryLimits } from './memory-limits.ts';

/** Maximum size of the dedupe buffer of the log cleaner, as in Kafka. */
const maxDedupeBufferBytes = 2 ** 31 - 1;
/**
 * Maximum size of the log cleaner's I/O buffer. The log cleaner reads a whole buffer at a time, so a larger one would need too much memory.
 */
const maxIoBufferBytes = 16 * 1024 * 1024;

/** Broker configs that are read once, when the broker starts. Changing them needs a restart. */
export interface StartupSettings {
  readonly memory: MemoryLimits;
  readonly limits: Partial<ServerLimits>;
  /** Default timeout of requests to other brokers. */
  readonly requestTimeoutMs: number;
  readonly raft: Partial<RaftConfig>;
  readonly snapshotEveryBytes: number;
  readonly snapshotEveryMs: number;
  readonly retentionCheckMs: number;
  readonly segmentCheckMs: number;
  readonly heartbeatIntervalMs: number;
  readonly sessionTimeoutMs: number;
  readonly fetchSessionSlots: number;
  readonly fetcher: FetcherSettings;
  readonly replicaLagTimeMaxMs: number;
  readonly replicaSocketTimeoutMs: number;
  readonly telemetryMaxBytes: number;
}

/** @param memoryBytes memory limit of the container, or memory of the machine */
export function readStartupSettings(configs: EffectiveConfigs, memoryBytes: number | undefined): StartupSettings {
  const number = (name: string) => configs.brokerNumber(emptyImage, name);
  return {
    memory: readMemoryLimits(configs, memoryBytes),
    limits: {
      maxFrameBytes: number('socket.request.max.bytes'),
      maxLoginFrameBytes: number('sasl.server.max.receive.size'),
      maxIdleMs: number('connections.max.idle.ms'),
      ...readConnectionLimits(configs, emptyImage),
    },
    requestTimeoutMs: number('request.timeout.ms'),
    raft: {
      electionTimeoutMs: number('controller.quorum.election.timeout.ms'),
      electionBackoffMaxMs: number('controller.quorum.election.backoff.max.ms'),
      fetchTimeoutMs: number('controller.quorum.fetch.timeout.ms'),
      requestTimeoutMs: number('controller.quorum.request.timeout.ms'),
      ...(configs.brokerBoolean(emptyImage, 'controller.quorum.formation.require.all') && {
        formationGraceMs: Number.POSITIVE_INFINITY,
      }),
    },
    snapshotEveryBytes: number('metadata.log.max.record.bytes.between.snapshots'),
    snapshotEveryMs: number('metadata.log.max.snapshot.interval.ms'),
    retentionCheckMs: number('log.retention.check.interval.ms'),
    segmentCheckMs: number('log.segment.check.interval.ms'),
    heartbeatIntervalMs: number('broker.heartbeat.interval.ms'),
    sessionTimeoutMs: number('broker.session.timeout.ms'),
    fetchSessionSlots: number('max.incremental.fetch.session.cache.slots'),
    fetcher: {
      maxWaitMs: number('replica.fetch.wait.max.ms'),
      maxBytes: number('replica.fetch.max.bytes'),
      maxResponseBytes: number('replica.fetch.response.max.bytes'),
      backoffMs: number('replica.fetch.backoff.ms'),
    },
    replicaLagTimeMaxMs: number('replica.lag.time.max.ms'),
    replicaSocketTimeoutMs: number('replica.socket.timeout.ms'),
    telemetryMaxBytes: number('telemetry.max.bytes'),
  };
}

/** Limits of client connections, which can be changed while the broker is running. */
export function readConnectionLimits(configs: EffectiveConfigs, image: MetadataImage): ConnectionLimits {
  const overrides = splitList(configs.broker(image, 'max.connections.per.ip.overrides') ?? '');
  return {
    maxConnections: configs.brokerNumber(image, 'max.connections'),
    maxConnectionsPerIp: configs.brokerNumber(image, 'max.connections.per.ip'),
    maxConnectionsByIp: new Map(
      overrides.map((text) => [text.slice(0, text.lastIndexOf(':')), Number(text.slice(text.lastIndexOf(':') + 1))]),
    ),
  };
}

/** Log cleaner settings. Most of these settings can be changed while the broker is running. */
export function readCleanerSettings(configs: EffectiveConfigs, image: MetadataImage): CleanerSettings {
  const number = (name: string) => configs.brokerNumber(image, name);
  return {
    isEnabled: configs.brokerBoolean(image, 'log.cleaner.enable'),
    backoffMs: number('log.cleaner.backoff.ms'),
    dedupeBufferBytes: Math.min(number('log.cleaner.dedupe.buffer.size'), maxDedupeBufferBytes),
    loadFactor: number('log.cleaner.io.buffer.load.factor'),
    ioBufferBytes: Math.min(number('log.cleaner.io.buffer.size'), maxIoBufferBytes),
    maxBytesPerSecond: number('log.cleaner.io.max.bytes.per.second'),
  };
}
