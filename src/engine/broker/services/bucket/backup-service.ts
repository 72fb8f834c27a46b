import {
  Bucket,
  type BucketAccess,
  BucketError,
  type BucketLimits,
  defaultBucketLimits,
  describeWriter,
  type EntryHead,
  explainOtherPrefix,
  findTieredTopics,
  isTakenOver,
  type Ownership,
  Uploader,
  type UploaderSettings,
  type UploaderStatus,
} from '#bucket';
import {
  type ControllerService,
  type ControllerState,
  type EffectiveConfigs,
  type MetadataImage,
  notTiered,
  topicConfigs,
} from '#metadata';
import { type Logger, type Random, resultWithin, waitUpTo } from '#platform';
import { KafkaError, type ResponseInput } from '#protocol';
import { type awaitBackup, writeStates } from '#protocol/extensions/backup.ts';
import type { Raft } from '#raft';
import type { Partition, ReplicaManager, TieredStorage } from '#replication';
import type { LogDirectory } from '#storage';
import type { MemoryBudget } from '#transport';
import { BackupMonitor, type BackupMonitorOptions } from './backup-monitor.ts';
import { BucketProof } from './bucket-proof.ts';
import { ClusterSource, type ClusterSourceOptions } from './cluster-source.ts';
import { CutParticipant } from './cut-participant.ts';
import { LastUpload } from './last-upload.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { ownershipRecords, readOwnership, type StoredLease } from './stored-ownership.ts';
import { createTieredStorage, TieredStarts } from './tiering.ts';

/** The configs that decide which records a topic keeps. */
const retentionConfigs = [
  'cleanup.policy',
  'retention.ms',
  'retention.bytes',
  'delete.retention.ms',
  'min.compaction.lag.ms',
  'max.compaction.lag.ms',
];

/** How long a broker may take to release its lease on the bucket prefix, if it is stopped while it is still starting. */
const startGraceMs = 1000;

/** The bucket of a broker. */
export interface BucketOptions extends BucketAccess {
  /**
   * The newest catalog entry in the bucket, read just before the broker started. Null for an empty bucket, and undefined if the entry could
   * not be read.
   */
  readonly head?: EntryHead | null | undefined;
  /** The content of the object with which another cluster asks to take over the bucket prefix of `head`. */
  readonly announcement?: string | undefined;
  /** For tests. */
  readonly limits?: BucketLimits;
}

export interface BackupServiceOptions
  extends Omit<ClusterSourceOptions, 'raft' | 'ownership' | 'saveOwnership'>,
    Pick<BackupMonitorOptions, 'readBacklog'> {
  /** Undefined without `--bucket`. */
  readonly bucket: BucketOptions | undefined;
  readonly raft: Pick<Raft, 'clusterId' | 'leader' | 'voters' | 'findBatch'>;
  readonly storedLease: StoredLease | undefined;
  /** Whether the clients of this broker need TLS, a login or ACLs. */
  readonly isSecure: boolean;
  /**
   * Whether this broker's metadata contains the registration of its current incarnation. If so, the metadata also contains all earlier
   * changes.
   */
  readonly isRegistered: () => boolean;
  readonly whenRunning: () => Promise<void>;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly controller: Pick<ControllerService, 'state' | 'change'>;
  readonly memory: Pick<MemoryBudget, 'decompression'>;
  /** Size limit of the in-memory cache for tiered records. */
  readonly tieredCacheBytes: number;
  readonly replicaManager: ReplicaManager;
  readonly logDirectory: LogDirectory;
  readonly onFatalError: ((error: unknown) => void) | undefined;
}

/** Connects a broker with its bucket. Every broker takes part in cuts, and the active controller runs the {@link Uploader}. */
export class BackupService {
  readonly participant: CutParticipant;
  readonly monitor: BackupMonitor;
  readonly bucket: Bucket | undefined;
  readonly tieredStorage: TieredStorage & { close(): void };
  /** A message about the records that {@link close} could not upload. */
  leftBehind: string | undefined;
  readonly #options: BackupServiceOptions;
  /**
   * The running uploader and its controller state. `state` is undefined if this is the last running broker, which uploads without a
   * controller.
   */
  #term: { readonly state: ControllerState | undefined; readonly uploader: Uploader } | undefined;
  #lastUpload: LastUpload | undefined;
  /** Keeps the owner lease. Undefined until this broker has current metadata or starts to upload. */
  #lease: LeaseKeeper | undefined;
  /**
   * Message that names the cluster that has taken over the bucket prefix. Callers put a subject, such as "this cluster", in front of it.
   */
  #displacement: string | undefined;
  #hasCheckedPrefix = false;
  #isClosed = false;

  constructor(options: BackupServiceOptions) {
    this.#options = options;
    this.bucket = options.bucket && new Bucket(options.bucket, options);
    const proof = this.bucket && new BucketProof(this.bucket, options.log);
    this.monitor = new BackupMonitor({
      ...options,
      location: options.bucket?.store.location,
      uploaderStatus: () => this.status,
      ownProblem: () => this.#displacement ?? proof?.problem,
    });
    this.participant = new CutParticipant({
      ...options,
      proof,
      controllerEpoch: () => options.raft.leader.leaderEpoch,
      retentionNow: () => options.logDirectory.retentionClock.now(),
      idleIntervalMs: () => options.configs.broker(options.image(), 'bucket.idle.interval.ms'),
      writeState: () => this.#lastUpload?.writeState ?? writeStates.open,
    });
    this.tieredStorage = createTieredStorage(this.bucket, {
      log: options.log,
      cacheBytes: options.tieredCacheBytes,
      chunkBytes: (options.bucket?.limits ?? defaultBucketLimits).extentBytes,
      decompression: options.memory.decompression,
    });
  }

  /** Undefined unless this broker runs the uploader. */
  get status(): UploaderStatus | undefined {
    return this.#term?.uploader.status;
  }

  /** How long {@link close} may wait for the bucket. */
  get shutdownTimeoutMs(): number {
    return this.bucket === undefined ? 0 : this.#options.configs.broker(this.#options.image(), 'bucket.shutdown.timeout.ms');
  }

  /** Why this cluster accepts no records; undefined unless another cluster has taken over its prefix. */
  get displacement(): string | undefined {
    return this.#displacement && `this cluster ${this.#displacement}. Run \`kafka-lite-cluster backup status\``;
  }

  /** The most urgent problem of this broker with its bucket. */
  get trouble(): string | undefined {
    return this.displacement ?? this.#lease?.refusal ?? this.monitor.explainUnreadable() ?? this.#lease?.trouble;
  }

  /**
   * Why this broker accepts no records for a partition that it leads; undefined if it accepts them. A stopping broker rejects new appends,
   * but still acknowledges records that are already appended.
   */
  explainReadOnly(partition: Partition, step: 'append' | 'acknowledge'): string | undefined {
    const isClosed = step === 'append' && this.#lastUpload?.closes(partition);
    return this.displacement ?? (isClosed ? `broker ${this.#options.nodeId} is stopping` : this.#lease?.refusal);
  }

  /** Starts or stops the uploader. Call it after each change of the controller or of the metadata. */
  update(): void {
    const { controller, image, raft, isRegistered } = this.#options;
    const { state } = controller;
    if (this.bucket === undefined || this.#isClosed) return;
    if (isRegistered()) this.#checkOwnership();
    // A cluster releases its bucket prefix when it stops. After a restart, take the prefix back as soon as a broker is serving.
    if (this.status?.isReleased) void this.#term!.uploader.uploadNow();
    if (this.#term !== undefined && (this.#term.state ?? state) === state) return;
    this.#term?.uploader.close();
    this.#term = undefined;
    // A new cluster has nothing to back up before its first broker has registered.
    if (state !== undefined && raft.clusterId !== undefined && image().brokers.all().length > 0) this.#startUploader(state);
  }

  /** Handles AwaitBackup. @param timeoutMs how long to wait for a new upload; 0 means do not wait */
  async awaitUpload(timeoutMs: number): Promise<ResponseInput<typeof awaitBackup>> {
    const uploader = timeoutMs > 0 ? this.#term?.uploader : undefined;
    if (uploader !== undefined) await waitUpTo(this.#options.clock, timeoutMs, uploader.uploadNow());
    const { isReleased = false, problem = '', needsOperator = false, isAtPoint = false } = uploader?.status ?? {};
    const isStopping = this.#lastUpload !== undefined;
    const errorCode = timeoutMs > 0 && uploader === undefined ? 'NOT_CONTROLLER' : 'NONE';
    const leaseMs = this.#lease?.remainingMs ?? 0;
    return { errorCode, leaseMs, isStopping, isWaiting: isStopping && !this.#isClosed, isReleased, problem, needsOperator, isAtPoint };
  }

  /**
   * Runs the final upload while this broker still leads its partitions. Afterwards, {@link leftBehind} describes any records that were not
   * uploaded.
   */
  async close(): Promise<void> {
    const { clock, logDirectory, whenRunning } = this.#options;
    this.monitor.close();
    if (this.bucket !== undefined) {
      const uploadAlone = () => {
        this.#term?.uploader.close();
        this.#startUploader(undefined);
      };
      this.#lastUpload = new LastUpload({ ...this.#options, timeoutMs: this.shutdownTimeoutMs, uploadAlone });
      const hasServed = await resultWithin(
        clock,
        startGraceMs,
        whenRunning().then(() => true),
      );
      if (hasServed) this.leftBehind = await this.#lastUpload.run();
      else if (logDirectory.partitions().some(({ logEndOffset }) => logEndOffset > 0n))
        this.leftBehind = 'the backup may lack records of this broker: it had not joined its cluster yet, so it cannot tell';
    }
    this.#isClosed = true;
    this.#lease?.close();
    this.#term?.uploader.close();
    this.#term = undefined;
  }

  #ownership(): Ownership | undefined {
    const { image, storedLease, raft } = this.#options;
    const isOwnLease = storedLease !== undefined && (storedLease.clusterId ?? raft.clusterId) === raft.clusterId;
    return readOwnership(image()) ?? (isOwnLease ? storedLease.ownership : undefined);
  }

  /**
   * Checks that this cluster still owns its bucket prefix. Uses the catalog entry that was read before the broker started. So the broker
   * detects a takeover before its first write, and a wrong bucket before its first read.
   */
  #checkOwnership(): void {
    const { bucket, image, raft, log, onFatalError } = this.#options;
    const { head, store } = bucket!;
    const known = this.#ownership();
    if (!this.#hasCheckedPrefix && known !== undefined && head !== undefined && head?.prefixId !== known.prefixId) {
      const topics = findTieredTopics(image());
      if (topics.length > 0) onFatalError?.(new BucketError(explainOtherPrefix(store.location, topics)));
    }
    this.#hasCheckedPrefix = true;
    const successor = known?.displacedBy ?? (head && isTakenOver(known, head) ? describeWriter(head, raft.clusterId) : undefined);
    this.#keepLease().update(known, successor !== undefined);
    const displacement = successor && describeDisplacement(successor, known?.backedUpAtMs);
    if (displacement === this.#displacement) return;
    this.#displacement = displacement;
    if (successor === undefined) log.info({}, 'this cluster has a bucket of its own, and accepts records again');
    else log.error({}, this.displacement!);
  }

  #keepLease(): LeaseKeeper {
    if (this.#lease !== undefined) return this.#lease;
    const { bucket, configs, image, controller } = this.#options;
    const idleIntervalMs = () => readIdleIntervalMs(configs, image());
    const saveContested = (isContested: boolean) =>
      controller.change((current) => {
        // Do not change the metadata during the final upload before a stop, because that upload must contain the newest metadata.
        const stored = this.#lastUpload === undefined ? readOwnership(current.image) : undefined;
        return { records: stored === undefined ? [] : ownershipRecords(current.image, { ...stored, isContested }), response: undefined };
      });
    const announcement = bucket!.head?.prefixId === this.#ownership()?.prefixId ? bucket!.announcement : undefined;
    this.#lease = new LeaseKeeper({ ...this.#options, bucket: this.bucket!, idleIntervalMs, saveContested }, announcement);
    return this.#lease;
  }

  #startUploader(state: ControllerState | undefined): void {
    const { controller, image, configs, log, logDirectory, isSecure, onFatalError } = this.#options;
    const retentionNow = () => logDirectory.retentionClock.now();
    const tieredStarts = new TieredStarts({ ...this.#options, retentionNow });
    const saveOwnership = (ownership: Ownership) =>
      controller.change((current) => {
        if (current !== state) throw new KafkaError('NOT_CONTROLLER', 'another controller has been elected');
        const stored = readOwnership(current.image);
        const isContested = stored?.prefixId === ownership.prefixId && stored.displacedBy === undefined ? stored.isContested : undefined;
        return { records: ownershipRecords(current.image, { ...ownership, isContested }), response: undefined };
      });
    const uploader = new Uploader({
      bucket: this.bucket!,
      source: new ClusterSource({ ...this.#options, ownership: () => this.#ownership(), saveOwnership: state && saveOwnership }),
      log,
      limits: this.#options.bucket!.limits ?? defaultBucketLimits,
      lease: this.#keepLease(),
      settings: () => readUploaderSettings(configs, image(), isSecure),
      retentionNow,
      // Prefer the controller's image, because it also includes changes that are not committed yet.
      isTiered: ({ topicId, partition }) =>
        ((state?.image ?? image()).topics.byId(topicId)?.partitions[partition]?.tieredLogStartOffset ?? notTiered) !== notTiered,
      afterRound: (round) => tieredStarts.update(round),
    });
    this.#term = { state, uploader };
    uploader.run().catch((error: unknown) => onFatalError?.(error));
  }
}

function describeDisplacement(successor: string, backedUpAtMs: number | undefined): string {
  const records = backedUpAtMs === undefined ? 'newest records' : `records after ${new Date(backedUpAtMs).toISOString()}`;
  return (
    `accepts no records, because ${successor} has taken over its bucket. It keeps its data, and serves reads. ` +
    `The successor may lack its ${records}: rescue them with \`topic copy\``
  );
}

/**
 * Returns `bucket.idle.interval.ms`, but at least the upload interval. The bucket shows no activity between uploads. With a shorter idle
 * interval, a successor cluster could therefore conclude that this cluster is dead.
 */
function readIdleIntervalMs(configs: EffectiveConfigs, image: MetadataImage): number {
  return Math.max(configs.broker(image, 'bucket.upload.interval.ms'), configs.broker(image, 'bucket.idle.interval.ms'));
}

/** @param isSecure whether the clients of this broker need TLS, a login or ACLs */
function readUploaderSettings(configs: EffectiveConfigs, image: MetadataImage, isSecure: boolean): UploaderSettings {
  return {
    intervalMs: configs.broker(image, 'bucket.upload.interval.ms'),
    idleIntervalMs: readIdleIntervalMs(configs, image),
    retentionMs: configs.broker(image, 'bucket.retention.ms'),
    takeOver: configs.broker(image, 'bucket.take.over'),
    topicDefaults: retentionConfigs.flatMap((name) => {
      // Ignore a per-broker retention config if the cluster has several brokers. The config may only be meant to free disk space on that
      // broker.
      const fallbacks = configs.configFallbacks(image, topicConfigs.get(name)!);
      const { value, source } = fallbacks.find((each) => each.source !== 'dynamic-broker' || image.brokers.all().length === 1)!;
      return source === 'default' ? [] : [{ name, value: value! }];
    }),
    isSecure,
    offsetsRetentionMinutes: configs.broker(image, 'offsets.retention.minutes'),
  };
}
