import { partitionKey } from '#bucket';
import { background, type Clock, type Logger, type Timer } from '#platform';
import { KafkaError, minOffset, type RequestOf, type ResponseInput } from '#protocol';
import { cutSteps, type takeBackupCut } from '#protocol/extensions/backup.ts';
import type { ReplicaManager } from '#replication';
import type { ReplicaLog } from '#storage';
import type { Steps } from '#util';
import type { Announcement, BucketProof } from './bucket-proof.ts';

/** Maximum time for which a broker blocks its producers during a cut. Usually, producers are blocked for one round trip. */
export const maxHoldMs = 500;

type Request = RequestOf<typeof takeBackupCut>;
type Response = ResponseInput<typeof takeBackupCut>;

export interface CutParticipantOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly log: Logger;
  /** Undefined without `--bucket`. */
  readonly proof: BucketProof | undefined;
  /** `bucket.idle.interval.ms`. */
  readonly idleIntervalMs: () => number;
  /** One of `writeStates`. */
  readonly writeState: () => number;
  readonly replicaManager: Pick<ReplicaManager, 'partitions' | 'highWatermarks'>;
  readonly image: () => { readonly offset: bigint };
  /** The latest epoch of the metadata log that this broker knows. */
  readonly controllerEpoch: () => number;
  readonly retentionNow: () => number;
}

/** Executes the steps of a cut on one broker. See docs/internals/bucket.md. */
export class CutParticipant {
  readonly #options: CutParticipantOptions;
  /**
   * Identifies the newest request so far, to detect outdated requests. A request that has timed out can still arrive after newer requests.
   */
  #last = { controllerEpoch: -1, cutId: 0, step: 0 };
  #holdTimer: Timer | undefined;
  #announcement: Announcement | undefined;

  constructor(options: CutParticipantOptions) {
    this.#options = options;
  }

  /** @throws KafkaError STALE_CONTROLLER_EPOCH, INVALID_CONFIG, REQUEST_TIMED_OUT */
  async handle(request: Request): Promise<Response> {
    const { nodeId, clock, proof, replicaManager, image, controllerEpoch: knownEpoch, writeState } = this.#options;
    const { controllerEpoch, cutId, step } = request;
    const last = this.#last;
    if (proof === undefined) throw new KafkaError('INVALID_CONFIG', `broker ${nodeId} was started without --bucket`);
    if (controllerEpoch < knownEpoch() || (controllerEpoch - last.controllerEpoch || cutId - last.cutId || step - last.step) <= 0)
      throw new KafkaError('STALE_CONTROLLER_EPOCH', `broker ${nodeId} knows a newer controller or a newer cut`);
    this.#last = { controllerEpoch, cutId, step };
    const wasHeld = this.#holdTimer !== undefined && controllerEpoch === last.controllerEpoch && cutId === last.cutId;
    this.#release();
    if (step === cutSteps.release && !wasHeld) throw new KafkaError('REQUEST_TIMED_OUT', `the cut took more than ${maxHoldMs} ms`);
    if (step === cutSteps.announce) await this.#handleAnnouncement(request, proof);
    if (step !== cutSteps.hold) return { errorCode: 'NONE', partitions: [] };
    replicaManager.highWatermarks.hold();
    this.#holdTimer = clock.after(maxHoldMs, () => this.#release());
    const state = writeState();
    const partitions = await clock.scheduler.run(this.#listLeaders());
    return { errorCode: 'NONE', metadataOffset: image().offset, partitions, writeState: state };
  }

  /** Handles the uploader's message about its progress. The response never waits for a read from the bucket. */
  async #handleAnnouncement(announcement: Announcement, proof: BucketProof): Promise<void> {
    const { clock, log } = this.#options;
    this.#announcement = announcement;
    const needsProof = await clock.scheduler.run(this.#storeUploaded(proof));
    if (!needsProof || announcement.entry.sequence === 0) return;
    const proven = proof.prove(announcement).then((isProven) => isProven && clock.scheduler.run(this.#storeUploaded(proof)));
    background(proven, log, 'read the newest entry of the bucket');
  }

  #release(): void {
    const { clock, log, replicaManager } = this.#options;
    if (this.#holdTimer === undefined) return;
    this.#holdTimer.cancel();
    this.#holdTimer = undefined;
    const advanced = clock.scheduler.forEach(replicaManager.highWatermarks.release(), (partition) => partition.handleRelease());
    background(advanced, log, 'advance the high watermarks');
  }

  /**
   * Stores the uploaded offsets in each log.
   * @returns whether this broker must verify the upload in the bucket again. It must do so before it deletes a tiered segment, and when the
   * last verification is old
   */
  *#storeUploaded(proof: BucketProof): Steps<boolean> {
    const { clock, replicaManager, idleIntervalMs } = this.#options;
    const announcement = this.#announcement!;
    const byKey = new Map(announcement.uploaded.map((range) => [partitionKey(range), range]));
    const isOld = clock.monotonic() - proof.provenAt >= idleIntervalMs();
    let needsProof = !Number.isFinite(proof.provenAt) || proof.problem !== undefined;
    for (const { topicId, index, log } of replicaManager.partitions) {
      if (announcement !== this.#announcement) break;
      const key = partitionKey({ topicId, partition: index });
      const { endOffset = 0n, stableOffset: announced = 0n, lastEpoch = -1 } = byKey.get(key) ?? {};
      // After an unclean election, the bucket can have other records at the same offsets.
      const own = log.endOffsetForEpoch(lastEpoch);
      // A tiered log deletes its local records, so it must be known to match the bucket. Accept the uploaded offset only if such a log
      // contains the last uploaded leader epoch.
      const isProven = log.tiering === 'off' || own?.leaderEpoch === lastEpoch;
      const sharedEnd = minOffset(endOffset, isProven ? (own?.endOffset ?? log.logEndOffset) : (log.uploaded?.endOffset ?? 0n));
      const stableOffset = minOffset(announced, sharedEnd);
      const provenOffset = minOffset(stableOffset, proof.offsetOf(key));
      log.uploaded = { endOffset: sharedEnd, stableOffset, provenOffset };
      if (log.tiering === 'on') {
        needsProof ||= provenOffset < stableOffset && (isOld || provenOffset < log.segments.active.baseOffset);
        this.#applyLocalRetention(log);
      }
      yield;
    }
    return needsProof;
  }

  /** Applies local retention now, because gigabytes could pile up before the periodic retention check. */
  #applyLocalRetention(log: ReplicaLog): void {
    background(log.applyRetention(this.#options.retentionNow()), this.#options.log, `delete the tiered segments of ${log.name}`);
  }

  *#listLeaders(): Steps<Response['partitions']> {
    const leaders: Response['partitions'][number][] = [];
    for (const partition of this.#options.replicaManager.partitions) {
      const { topicId, index, leaderEpoch, highWatermark, logStartOffset, tieringEpoch, log } = partition;
      if (leaderEpoch === undefined) continue;
      const remote = partition.tier?.range;
      leaders.push({
        topicId,
        partition: index,
        leaderEpoch,
        logStartOffset,
        highWatermark,
        lastEpoch: log.epochs.epochOf(highWatermark - 1n) ?? -1,
        isCatchingUp: partition.mayHaveOldHighWatermark,
        compactedBytes: log.config.cleanupPolicy.includes('compact') ? BigInt(log.segments.size) : -1n,
        purgedOffset: log.purgedTombstones.endOffset,
        tieringEpoch,
        remoteEndOffset: remote?.endOffset ?? -1n,
        remoteLastEpoch: remote?.lastEpoch ?? -1,
      });
      yield;
    }
    return leaders;
  }
}
