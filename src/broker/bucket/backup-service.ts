import { Bucket, type BucketAccess, type BucketLimits, defaultBucketLimits, Uploader, type UploaderStatus } from '#bucket';
import { type ControllerService, type ControllerState, type EffectiveConfigs, notTiered } from '#metadata';
import { ignoreError, type Logger, type Random, waitUpTo } from '#platform';
import { awaitBackup } from '#protocol/extensions/backup.ts';
import type { ReplicaManager, TieredStorage } from '#replication';
import type { LogDirectory } from '#storage';
import type { MemoryBudget } from '#transport';
import { BackupMonitor, type BackupMonitorOptions } from './backup-monitor.ts';
import { ClusterSource, type ClusterSourceOptions } from './cluster-source.ts';
import { CutParticipant } from './cut-participant.ts';
import { createTieredStorage, TieredStarts } from './tiering.ts';

const lastUploadTimeoutMs = 3000;

/** The bucket of a broker. */
export interface BucketOptions extends BucketAccess {
  /** For tests. */
  readonly limits?: BucketLimits;
}

export interface BackupServiceOptions extends ClusterSourceOptions, Pick<BackupMonitorOptions, 'readBacklog'> {
  /** Undefined without `--bucket`. */
  readonly bucket: BucketOptions | undefined;
  readonly random: Random;
  readonly log: Logger;
  readonly configs: EffectiveConfigs;
  readonly controller: Pick<ControllerService, 'state' | 'change'>;
  readonly memory: Pick<MemoryBudget, 'decompression'>;
  /** Limits the tiered records in memory. */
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
  readonly #options: BackupServiceOptions;
  #term: { readonly state: ControllerState; readonly uploader: Uploader } | undefined;
  #isClosed = false;

  constructor(options: BackupServiceOptions) {
    this.#options = options;
    this.bucket = options.bucket && new Bucket(options.bucket, options);
    this.monitor = new BackupMonitor({ ...options, location: options.bucket?.store.location, uploaderStatus: () => this.status });
    const controllerEpoch = () => options.raft.leader.leaderEpoch;
    const retentionNow = () => options.logDirectory.retentionClock.now();
    this.participant = new CutParticipant({ ...options, hasBucket: this.bucket !== undefined, controllerEpoch, retentionNow });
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

  /** Starts or stops the uploader. Call it after each change of the controller or of the metadata. */
  update(): void {
    const { bucket } = this;
    const { controller, image, raft, configs, log, logDirectory, onFatalError } = this.#options;
    const { state } = controller;
    if (bucket === undefined || state === this.#term?.state) return;
    this.#term?.uploader.close();
    this.#term = undefined;
    // A new cluster has nothing to back up before its first broker has registered.
    if (state === undefined || this.#isClosed || raft.clusterId === undefined || image().brokers.all().length === 0) return;
    const retentionNow = () => logDirectory.retentionClock.now();
    const tieredStarts = new TieredStarts({ ...this.#options, retentionNow });
    const uploader = new Uploader({
      bucket,
      source: new ClusterSource(this.#options),
      log,
      limits: this.#options.bucket!.limits ?? defaultBucketLimits,
      settings: () => ({
        intervalMs: configs.brokerNumber(image(), 'bucket.upload.interval.ms'),
        idleIntervalMs: configs.brokerNumber(image(), 'bucket.idle.interval.ms'),
        retentionMs: configs.brokerNumber(image(), 'bucket.retention.ms'),
        takeOver: configs.broker(image(), 'bucket.take.over') ?? '',
      }),
      retentionNow,
      // The state of the controller includes a change that is not committed yet.
      isTiered: ({ topicId, partition }) =>
        (state.image.topics.byId(topicId)?.partitions[partition]?.tieredLogStartOffset ?? notTiered) !== notTiered,
      afterRound: (round) => tieredStarts.update(round),
    });
    this.#term = { state, uploader };
    uploader.run().catch((error: unknown) => onFatalError?.(error));
  }

  /** Waits for an upload, if this broker runs the uploader and it takes only a moment. */
  async uploadNow(): Promise<void> {
    const uploader = this.#term?.uploader;
    if (uploader !== undefined) await waitUpTo(this.#options.clock, lastUploadTimeoutMs, uploader.uploadNow());
  }

  /** Asks for a restore point while this broker still leads its partitions, so that a stopped cluster has a complete backup. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.monitor.close();
    const { nodeId: brokerId, raft, cluster } = this.#options;
    if (this.bucket !== undefined && raft.leader.leaderId >= 0)
      await cluster().send(raft.leader.leaderId, awaitBackup, { brokerId }, { timeoutMs: lastUploadTimeoutMs }).catch(ignoreError);
    this.#term?.uploader.close();
  }
}
