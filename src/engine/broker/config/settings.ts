import { type EffectiveConfigs, emptyImage, type MetadataImage } from '#metadata';
import type { RaftConfig } from '#raft';
import type { FetcherSettings } from '#replication';
import type { CleanerSettings } from '#storage';
import type { ConnectionLimits, ServerLimits } from '#transport';
import { adviseMemory, type MemoryLimits, readMemoryLimits } from './memory-limits.ts';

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
  readonly scrubIntervalMs: number;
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
  const read = configs.ofBroker(emptyImage);
  const memory = readMemoryLimits(configs, memoryBytes);
  return {
    memory,
    limits: {
      maxFrameBytes: read('socket.request.max.bytes'),
      maxAffordableBytes: memory.largestRequest.maxBytes,
      adviseMemory,
      maxIdleMs: read('connections.max.idle.ms') < 0 ? Number.POSITIVE_INFINITY : read('connections.max.idle.ms'),
    },
    requestTimeoutMs: read('request.timeout.ms'),
    raft: {
      electionTimeoutMs: read('controller.quorum.election.timeout.ms'),
      electionBackoffMaxMs: read('controller.quorum.election.backoff.max.ms'),
      fetchTimeoutMs: read('controller.quorum.fetch.timeout.ms'),
      requestTimeoutMs: read('controller.quorum.request.timeout.ms'),
      defersAmongVoters: !read('test.timing.enable'),
      ...(read('controller.quorum.formation.require.all') && {
        formationGraceMs: Number.POSITIVE_INFINITY,
      }),
    },
    snapshotEveryBytes: read('metadata.log.max.record.bytes.between.snapshots'),
    snapshotEveryMs: read('metadata.log.max.snapshot.interval.ms'),
    retentionCheckMs: read('log.retention.check.interval.ms'),
    scrubIntervalMs: read('log.segment.check.interval.ms'),
    heartbeatIntervalMs: read('broker.heartbeat.interval.ms'),
    sessionTimeoutMs: read('broker.session.timeout.ms'),
    fetchSessionSlots: read('max.incremental.fetch.session.cache.slots'),
    fetcher: {
      maxWaitMs: read('replica.fetch.wait.max.ms'),
      maxBytes: read('replica.fetch.max.bytes'),
      maxResponseBytes: read('replica.fetch.response.max.bytes'),
      backoffMs: read('replica.fetch.backoff.ms'),
    },
    replicaLagTimeMaxMs: read('replica.lag.time.max.ms'),
    replicaSocketTimeoutMs: read('replica.socket.timeout.ms'),
    telemetryMaxBytes: read('telemetry.max.bytes'),
  };
}

/** Limits of the client connections of a listener, which can be changed while the broker is running. */
export function readConnectionLimits(configs: EffectiveConfigs, image: MetadataImage, listenerName: string): ConnectionLimits {
  const overrides = configs.broker(image, 'max.connections.per.ip.overrides');
  return {
    maxConnections: configs.broker(image, 'max.connections'),
    maxListenerConnections: configs.ofListener(listenerName, image).own('max.connections') ?? Number.POSITIVE_INFINITY,
    maxConnectionsPerIp: configs.broker(image, 'max.connections.per.ip'),
    maxConnectionsByIp: new Map(
      overrides.map((text) => [text.slice(0, text.lastIndexOf(':')).trim(), Number(text.slice(text.lastIndexOf(':') + 1))]),
    ),
  };
}

/** Log cleaner settings. Most of these settings can be changed while the broker is running. */
export function readCleanerSettings(configs: EffectiveConfigs, image: MetadataImage, memory: MemoryLimits): CleanerSettings {
  const read = configs.ofBroker(image);
  return {
    isEnabled: read('log.cleaner.enable'),
    backoffMs: read('log.cleaner.backoff.ms'),
    dedupeBufferBytes: Math.min(read('log.cleaner.dedupe.buffer.size'), memory.dedupeBufferBytes),
    loadFactor: read('log.cleaner.io.buffer.load.factor'),
    ioBufferBytes: read('log.cleaner.io.buffer.size'),
    maxBytesPerSecond: read('log.cleaner.io.max.bytes.per.second'),
  };
}
