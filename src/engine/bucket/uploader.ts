import { AssertionError } from 'node:assert/strict';
import { Backoff, background, backoffs, ignoreError, type Logger, LogLimiter, ObjectStoreError, waitUpTo } from '#platform';
import { type Bucket, returnDamage } from './bucket.ts';
import { type Catalog, extentIndexOf, findHole, type StoredLog } from './catalog.ts';
import { EntryConflictError, EntryWriter } from './entry-writer.ts';
import { BucketError, DamagedBackupError } from './errors.ts';
import type { EntryHead, LogRange } from './format.ts';
import { KnownDamage } from './known-damage.ts';
import type { BucketLimits } from './limits.ts';
import { uploadedRangeOf } from './log-upload.ts';
import { bytesOf, mergeRuns, planMerges, type Run } from './merging.ts';
import { metadataPartition } from './metadata-log.ts';
import { folders, numberedName } from './names.ts';
import { leaseMsOf, OwnerAliveError, successorId, Tenure, takeOverToken } from './ownership.ts';
import type { BackupSource, Cut } from './source.ts';
import { type Needed, sweep } from './sweep.ts';
import { repairTieredLog } from './tiered-repair.ts';
import { reachesLocalLog, type TieringRound } from './tiering.ts';
import { UploadRound } from './upload-round.ts';

const maxListedProblems = 5;
/**
 * Number of retries after an incomplete cut that do not wait for a full upload interval. An election or a new topic makes cuts incomplete
 * only briefly.
 */
const quickAttempts = 4;

/** The `bucket.*` configs, and the broker configs that are stored in each restore point. All of them can change at any time. */
export interface UploaderSettings extends Pick<EntryHead, 'topicDefaults' | 'isSecure' | 'offsetsRetentionMinutes'> {
  readonly intervalMs: number;
  readonly idleIntervalMs: number;
  readonly retentionMs: number;
  readonly takeOver: string;
}

export interface UploaderOptions {
  readonly bucket: Bucket;
  readonly source: BackupSource;
  readonly log: Logger;
  readonly limits: BucketLimits;
  /** The owner lease of the cluster, which each written entry renews; see `OwnerLease`. `endsAt` is a `Clock.elapsed` time. */
  readonly lease?: { readonly isRenewalDue: boolean; renew(endsAt: number): void };
  settings(): UploaderSettings;
  /**
   * Returns the wall-clock time for retention. It ignores jumps of the system clock into the future, because such a jump would expire all
   * restore points.
   */
  retentionNow(): number;
  /** Whether the bucket has the only copy of some records of this log. Such a log is never uploaded again. */
  isTiered(log: StoredLog): boolean;
  /** Called after each upload round, with everything that the round has committed. */
  afterRound?(round: TieringRound): Promise<void>;
}

export interface UploaderStatus {
  /** Why the last attempt did not create a restore point; undefined if it did, or if it found nothing new. */
  readonly problem: string | undefined;
  /** Whether retries will keep failing until an operator intervenes. */
  readonly needsOperator: boolean;
  /** Whether this cluster has released the prefix, and has accepted no records since. */
  readonly isReleased: boolean;
  /** Whether the latest restore point has all uploaded records, and the current metadata. */
  readonly isAtPoint: boolean;
  /** Describes missing and damaged objects. */
  readonly damage: readonly string[];
  /** Wall-clock times of the oldest and the latest restore point; undefined if there is no restore point. */
  readonly oldestPointMs: number | undefined;
  readonly latestPointMs: number | undefined;
  /**
   * The latest restore point contains everything that was committed before this time. In an idle cluster, this time is later than
   * `latestPointMs`.
   */
  readonly currentAsOfMs: number | undefined;
  /** Total size of the packs. Expired packs are included until the next merge. */
  readonly storedBytes: number;
  /** Whether deleted objects stay in the bucket as old versions. */
  readonly keepsOldVersions: boolean;
  /** Objects written since this uploader started. */
  readonly puts: { readonly backup: number; readonly merging: number };
  readonly uploadedBytes: number;
}

/**
 * Backs up a cluster during one term of its controller. The uploader is the only writer of the bucket. Its in-memory state can safely be
 * lost at any time. After any failure, the uploader reads the bucket again, because a write without a response may have taken effect. See
 * docs/internals/bucket.md.
 */
export class Uploader {
  readonly #options: UploaderOptions;
  readonly #closed = new AbortController();
  readonly #warnings: LogLimiter;
  readonly #tenure: Tenure;
  readonly #damage: KnownDamage;
  #catalog: Catalog | undefined;
  /** The next entry to write. Undefined until the catalog is known to be current and to belong to this cluster. */
  #entry: EntryWriter | undefined;
  /** The prefix id and the writer token of this uploader's entries. Undefined after the catalog was read, until the next write. */
  #signature: Pick<EntryHead, 'prefixId' | 'writerToken'> | undefined;
  #cut: Cut | undefined;
  /** The metadata offset that this uploader last wrote. */
  #metadataOffset: bigint | undefined;
  /** Ids of the open logs to upload again. */
  readonly #outdatedLogs = new Set<number>();
  readonly #copiedInEpoch = new Map<number, number>();
  /** True if no log has changed since the latest restore point. */
  #isAtPoint = false;
  /** Whether any broker has accepted records since this cluster last released the prefix. */
  #hasServed = false;
  /** Callers of {@link uploadNow} that wait for the next upload. */
  #callers: PromiseWithResolvers<void> | undefined;
  #wakeUp: PromiseWithResolvers<void> | undefined;
  /**
   * True if a new catalog must be stored, because readers cannot rebuild the current one. This happens if a stored catalog or a later entry
   * is missing.
   */
  #needsCatalog = false;
  /** The catalog for which the last sweep found all packs. Undefined if a pack was missing. */
  #completeCatalog: Catalog | undefined;
  #isProbed = false;
  #hasReported = false;
  #mergeAt = 0;
  /** Time of the next sweep. Infinite while a sweep is running. */
  #sweepAt = 0;
  #freeAt = 0;
  #checkAt = 0;
  #leaseEndsAt = Number.NEGATIVE_INFINITY;
  #problem: string | undefined;
  #needsOperator = false;
  #currentAsOfMs: number | undefined;
  #storedBytes = 0;
  #uploadedBytes = 0;
  readonly #puts = { backup: 0, merging: 0 };

  constructor(options: UploaderOptions) {
    this.#options = options;
    this.#warnings = new LogLimiter(options.bucket.clock, { intervalMs: 60_000 });
    this.#tenure = new Tenure(options.bucket, options.source);
    this.#damage = new KnownDamage(options.bucket, options.log);
  }

  get status(): UploaderStatus {
    const catalog = this.#catalog;
    const isOwn = catalog?.head?.writer.clusterId === this.#options.source.clusterId && catalog.head.latestPoint.sequence > 0;
    const latestPointMs = isOwn ? catalog.head!.latestPoint.timeMs : undefined;
    return {
      problem: this.#problem,
      needsOperator: this.#needsOperator,
      isReleased: this.#isReleased,
      isAtPoint:
        isOwn &&
        catalog.head!.writer.metadataOffset >= this.#options.source.image().offset &&
        (this.#isAtPoint || catalog.sequence === catalog.head!.latestPoint.sequence),
      damage: [...(catalog?.damage ?? []), ...this.#damage.objects.values(), ...this.#damage.holes],
      oldestPointMs: isOwn ? catalog.marks[0]?.timeMs : undefined,
      latestPointMs,
      currentAsOfMs: this.#currentAsOfMs ?? latestPointMs,
      storedBytes: this.#storedBytes,
      keepsOldVersions: this.#options.bucket.store.keepsOldVersions ?? false,
      puts: { ...this.#puts },
      uploadedBytes: this.#uploadedBytes,
    };
  }

  /** Uploads until {@link close}. Rejects only if an assertion fails. */
  async run(): Promise<void> {
    const { bucket, settings } = this.#options;
    const { clock } = bucket;
    const { signal } = this.#closed;
    const backoff = new Backoff(backoffs.external);
    for (let incomplete = 0; !signal.aborted;) {
      const startedAt = clock.monotonic();
      const { intervalMs } = settings();
      const callers = this.#callers;
      this.#callers = undefined;
      let delayMs: number;
      try {
        const problems = await this.#upload();
        incomplete = problems.length === 0 ? 0 : incomplete + 1;
        const isQuick = incomplete > 0 && incomplete <= quickAttempts;
        if (!isQuick) this.#report(problems.length === 0 ? undefined : summarize(problems).join('; '));
        // Tell the brokers what is uploaded, because a stopping broker must learn that its records are in the bucket.
        if (callers !== undefined) await this.#announce();
        callers?.resolve();
        if (this.#signature !== undefined && this.#cut!.isServing) await this.#maintain(startedAt + intervalMs);
        backoff.reset();
        delayMs = isQuick ? intervalMs / (2 * quickAttempts) : startedAt + intervalMs - clock.monotonic();
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        if (!signal.aborted && !(error instanceof EntryConflictError)) this.#report((error as Error).message, needsOperator(error));
        callers?.resolve();
        if (error instanceof ObjectStoreError && this.#entry !== undefined) await this.#sweepWithoutUpload(error).catch(ignoreError);
        this.#entry = undefined;
        delayMs = Math.min(backoff.nextDelayMs(), intervalMs);
      }
      this.#wakeUp = Promise.withResolvers();
      if (this.#callers === undefined) await waitUpTo(clock, Math.max(0, delayMs), this.#wakeUp.promise, signal);
    }
  }

  /** Starts an upload without waiting for the interval. Resolves when it has ended, even if it has failed. */
  uploadNow(): Promise<void> {
    if (this.#closed.signal.aborted) return Promise.resolve();
    this.#wakeUp?.resolve();
    return (this.#callers ??= Promise.withResolvers()).promise;
  }

  close(): void {
    this.#closed.abort();
    this.#callers?.resolve();
  }

  get #isReleased(): boolean {
    const head = this.#entry && this.#catalog!.head;
    return head?.isReleased === true && head.writer.clusterId === this.#options.source.clusterId && !this.#hasServed;
  }

  /** Uploads all records up to a new cut. @returns the problems that keep the cut from being a restore point, if any */
  async #upload(): Promise<string[]> {
    const { bucket, source, limits, settings, isTiered } = this.#options;
    const catalog = await this.#open();
    await this.#announce();
    const cut = await source.takeCut();
    this.#cut = cut;
    this.#hasServed ||= cut.isServing;
    // After the prefix was released, write no entry unless there are new records. An entry would take ownership of the prefix again while
    // the last brokers are stopping.
    if (this.#isReleased && cut.partitions.every((each) => each.endOffset <= (catalog.openLog(each)?.endOffset ?? 0n))) return [];
    if (!this.#isProbed) await bucket.probe();
    this.#isProbed = true;
    const isRenewalDue = () => cut.isServing && this.#options.lease?.isRenewalDue === true;
    if (this.#signature === undefined) {
      this.#signature = await this.#tenure.begin(catalog.head);
      // Write an empty entry first to renew the lease, because uploading the packs after an outage can be slow or fail. Skip this during a
      // takeover, because the first entry of a takeover must not be empty.
      const isContinued = catalog.head?.writer.clusterId === source.clusterId && settings().takeOver !== takeOverToken(catalog.head);
      if (isContinued && isRenewalDue()) await this.#commit('backup');
    }
    for (const log of catalog.openLogs()) if (this.#outdatedLogs.has(log.id)) this.#entry!.close(log);
    const round = new UploadRound(cut, {
      bucket,
      source,
      catalog,
      limits,
      copiedInEpoch: this.#copiedInEpoch,
      hasNewMetadata: cut.image.offset !== this.#metadataOffset,
      restoredRanges: await this.#readRestoredRanges(catalog),
      isTiered,
      mayShare: (log, endOffset) => this.#damage.isSelfContained(catalog, log, endOffset),
      entry: () => this.#entry!,
      commit: async () => {
        await this.#commit('backup');
        await this.#announce();
      },
      isRenewalDue,
      pause: () => bucket.clock.scheduler.pause(),
    });
    const problems = await round.run();
    if (problems.length === 0 && this.#damage.objects.size > 0) await this.#repairTieredLogs(catalog, cut);
    const { head } = catalog;
    const isDue = head === undefined || isRenewalDue() || Math.abs(bucket.clock.now() - head.writtenAtMs) >= settings().idleIntervalMs;
    const lacksPoint = problems.length === 0 && !this.#isAtPoint;
    const isReleased = cut.isFinal && round.isComplete;
    if (this.#entry!.hasChanges || isDue || lacksPoint || this.#needsCatalog || isReleased || head.isReleased)
      await this.#commit('backup', summarize(problems), isReleased);
    this.#metadataOffset = cut.image.offset;
    this.#outdatedLogs.clear();
    if (problems.length === 0) this.#copiedInEpoch.clear();
    if (problems.length === 0) this.#currentAsOfMs = cut.timeMs;
    if (cut.isServing) await this.#options.afterRound?.({ catalog, cut, isIntact: (log) => this.#damage.isIntact(log) });
    return problems;
  }

  async #readRestoredRanges({ head }: Catalog): Promise<readonly LogRange[]> {
    const { bucket, source } = this.#options;
    const { restoredPoint, tokens = [] } = source.ownership() ?? {};
    if (restoredPoint === undefined || head?.writer.clusterId !== successorId || !tokens.includes(head.writerToken)) return [];
    const entry = await bucket.readEntry(restoredPoint).catch(returnDamage);
    return entry instanceof BucketError ? [] : entry.ranges;
  }

  async #repairTieredLogs(catalog: Catalog, { partitions }: Cut): Promise<void> {
    const { source, isTiered } = this.#options;
    for (const partition of partitions) {
      const log = catalog.openLog(partition);
      if (log !== undefined && isTiered(log))
        await repairTieredLog(log, partition, { source, packs: this.#entry!.packs, damagedPacks: this.#damage.objects });
    }
  }

  /** Reads what other uploaders have written, and checks that this cluster may continue the backup. Writes nothing to the bucket. */
  async #open(): Promise<Catalog> {
    const { bucket, source, settings, limits } = this.#options;
    if (this.#entry !== undefined && !(await bucket.isAnyReadable(this.#catalog!.unreadable.values()))) return this.#catalog!;
    this.#entry = this.#signature = this.#metadataOffset = undefined;
    const catalog = await bucket.refreshCatalog(this.#catalog);
    this.#catalog = catalog;
    this.#isAtPoint = false;
    await this.#tenure.check(catalog, settings().takeOver, this.#currentAsOfMs).catch(async (error: unknown) => {
      // Tell the brokers to treat all records as not uploaded. They must no longer rely on earlier uploads when they delete local records.
      if (error instanceof BucketError) await source.announce([]);
      throw error;
    });
    // Do not reuse the sequence number of an unreadable entry.
    this.#entry = new EntryWriter(bucket, catalog, Math.max(catalog.sequence, catalog.unknownSequence) + 1, limits.packBytes);
    // Upload all logs again after a forced takeover, because this cluster may run on a copy of the previous owner's data directories. Such
    // a copy has the same cluster id, but may have different records at the same offsets and leader epochs.
    if (catalog.head !== undefined && settings().takeOver === takeOverToken(catalog.head))
      for (const { id } of catalog.openLogs()) this.#outdatedLogs.add(id);
    this.#findDamagedLogs(catalog);
    return catalog;
  }

  /**
   * Tells the brokers which offsets are uploaded. Omits logs that have a gap in the bucket, so that their replicas keep all local records.
   */
  #announce(): Promise<void> {
    const { source } = this.#options;
    const catalog = this.#catalog!;
    const hasUnknownEntry = catalog.unknownSequence > 0;
    const isReliable = (log: StoredLog) => !this.#outdatedLogs.has(log.id) && !(hasUnknownEntry && findHole(log, log) !== undefined);
    const logs = catalog
      .openLogs()
      .filter(({ topicId, clusterId }) => clusterId === source.clusterId && topicId !== metadataPartition.topicId);
    this.#closed.signal.throwIfAborted();
    return source.announce(logs.filter(isReliable).map(uploadedRangeOf), catalog.head);
  }

  async #commit(purpose: 'backup' | 'merging', problems?: readonly string[], isReleased = false): Promise<void> {
    const { bucket, source, settings, limits, retentionNow } = this.#options;
    const { image, timeMs } = this.#cut!;
    const { clusterId, controllerEpoch } = source;
    const { retentionMs, idleIntervalMs, topicDefaults, isSecure, offsetsRetentionMinutes } = settings();
    const stored = { retentionMs, idleIntervalMs, topicDefaults, isSecure, offsetsRetentionMinutes };
    const writer = {
      clusterId,
      controllerEpoch,
      metadataOffset: image.offset,
      metadataEpoch: image.leaderEpoch,
      metadataTimeMs: image.timestamp,
    };
    const head = { ...this.#signature!, writer, timeMs, isReleased, ...stored };
    const entry = this.#entry!;
    const catalog = this.#catalog!;
    this.#closed.signal.throwIfAborted();
    const startedAt = await entry.commit({ ...head, retentionNowMs: retentionNow() }, problems);
    // If the owner lease has ended, check that this entry is the newest. The conditional write alone does not prove that. A successor may
    // have used the same sequence number, and may have deleted its entry since.
    if (bucket.clock.elapsed() >= this.#leaseEndsAt && !isReleased && (await bucket.findHead()) > entry.sequence)
      throw new EntryConflictError(`entry ${entry.sequence} is not the newest`);
    this.#leaseEndsAt = startedAt + leaseMsOf(head);
    this.#options.lease?.renew(this.#leaseEndsAt);
    this.#entry = new EntryWriter(bucket, catalog, entry.sequence + 1, limits.packBytes);
    if (purpose === 'backup') this.#isAtPoint = problems?.length === 0;
    this.#puts[purpose] += entry.packs.packCount + 1;
    this.#uploadedBytes += entry.packs.bytes;
    this.#storedBytes += entry.packs.bytes;
    if (isReleased) this.#hasServed = false;
    else await this.#tenure.confirm(catalog.head!);
    // Save the first catalog at once, as a second copy of the first entry's content. Every restore point needs that content.
    const isDue = catalog.savedSequence === 0 || catalog.sequence >= catalog.savedSequence + limits.entriesPerCatalog;
    if (!isDue && !this.#needsCatalog) return;
    await bucket.writeEntry(catalog.toEntry(), 'catalogs');
    catalog.savedSequence = catalog.sequence;
    this.#needsCatalog = false;
    this.#puts[purpose]++;
  }

  /** Merges extents until the next upload is due, and starts a sweep. */
  async #maintain(deadline: number): Promise<void> {
    const { bucket, limits } = this.#options;
    const { clock } = bucket;
    const catalog = this.#catalog!;
    if (clock.monotonic() >= this.#mergeAt) {
      const runs = await clock.scheduler.run(planMerges(catalog, limits, this.#damage.objects));
      await this.#merge(runs, deadline);
      if (runs.length === 0) this.#mergeAt = clock.monotonic() + limits.mergeIntervalMs;
      const packs = await clock.scheduler.run(catalog.measurePacks());
      this.#storedBytes = packs.values().reduce((sum, { bytes }) => sum + bytes, 0);
      for (const name of this.#damage.objects.keys()) if (!packs.has(name)) this.#damage.objects.delete(name);
      this.#findCompactedLogs(catalog);
      this.#findDamagedLogs(catalog);
    }
    if (clock.monotonic() < this.#sweepAt && !(await this.#hasLostCatalog(catalog))) return;
    this.#forgetExpiredDamage(catalog);
    const needed = await this.#findNeeded(catalog, catalog.head!.oldestSequence);
    this.#startSweep(catalog, needed);
  }

  /**
   * Forgets unreadable objects once the restore points that they affect have expired. A sweep must first confirm that a later restore point
   * is complete. The catalog is no proof of that, because it may still refer to deleted packs.
   */
  #forgetExpiredDamage(catalog: Catalog): void {
    const end = Math.min(catalog.head!.oldestSequence, catalog.savedSequence);
    if (!this.#isAtPoint || this.#completeCatalog !== catalog || catalog.unreadable.values().some(({ sequence }) => sequence >= end))
      return;
    this.#needsCatalog ||= catalog.unknownSequence > 0;
    catalog.unreadable.clear();
  }

  /** @throws EntryConflictError if the catalog is outdated */
  async #findNeeded(catalog: Catalog, oldestSequence: number): Promise<Needed> {
    const { bucket } = this.#options;
    const { sequence, savedSequence } = catalog;
    const packs = new Set((await bucket.clock.scheduler.run(catalog.measurePacks(oldestSequence))).keys());
    // Check that this entry is the newest. A broker that was paused for days may have reused the number of an entry that has expired.
    if ((await bucket.findHead()) !== sequence) throw new EntryConflictError(`entry ${sequence} is not the newest`);
    return { sequence, oldestSequence, savedSequence, packs };
  }

  #startSweep(catalog: Catalog, needed: Needed): void {
    const { bucket, limits, log, retentionNow } = this.#options;
    this.#sweepAt = Number.POSITIVE_INFINITY;
    this.#damage.holes = this.#describeTieredHoles(catalog);
    // Delete nothing if the catalog lacks tiered records. The store may have lost the newest entries, and their sequence numbers may have
    // been reused. The packs of the lost entries then look like orphans, but are still needed.
    const lacksRecords = this.#cut!.partitions.some(
      (each) => each.tiering?.remote && !reachesLocalLog(catalog.openLog(each), each.tiering.remote),
    );
    const mayDelete = catalog.unreadable.size === 0 && !this.#needsCatalog && this.#damage.holes.length === 0 && !lacksRecords;
    const swept = sweep(bucket, needed, { mayDelete, nowMs: retentionNow() })
      .then((missing) => {
        // Start the next merge at once, because the merge finds the logs that must be uploaded again. Until then, new restore points also
        // depend on the missing packs.
        if (this.#damage.setMissing(missing)) this.#mergeAt = 0;
        this.#completeCatalog = missing.some((name) => name.startsWith(folders.packs)) ? undefined : catalog;
        this.#needsCatalog ||= missing.some((name) => !name.startsWith(folders.packs));
      })
      .finally(() => {
        this.#sweepAt = bucket.clock.monotonic() + limits.sweepIntervalMs;
      });
    background(swept, log, 'delete expired objects of the backup');
  }

  /**
   * Deletes expired objects to free space while writes fail. If the bucket is full, this method expires restore points without recording
   * their expiry in an entry.
   */
  async #sweepWithoutUpload({ failure }: ObjectStoreError): Promise<void> {
    const { bucket, settings, retentionNow } = this.#options;
    const catalog = this.#catalog!;
    const now = bucket.clock.monotonic();
    const isDue = failure === 'unavailable' ? now >= this.#sweepAt : now >= this.#freeAt && this.#sweepAt !== Number.POSITIVE_INFINITY;
    if (!isDue || catalog.head === undefined || this.#cut === undefined || this.#closed.signal.aborted) return;
    this.#freeAt = now + Math.min(settings().idleIntervalMs, settings().retentionMs);
    const expiredUpToMs = failure === 'unavailable' ? Number.NEGATIVE_INFINITY : retentionNow() - settings().retentionMs;
    this.#startSweep(catalog, await this.#findNeeded(catalog, catalog.findOldestSequence(expiredUpToMs)));
  }

  /**
   * Whether the stored catalog has disappeared, for example because somebody has emptied the bucket. Checks once per idle interval. Writes
   * would not reveal an emptied bucket, because they still succeed.
   */
  async #hasLostCatalog({ savedSequence }: Catalog): Promise<boolean> {
    const { bucket, settings } = this.#options;
    const now = bucket.clock.monotonic();
    if (now < this.#checkAt || this.#sweepAt === Number.POSITIVE_INFINITY) return false;
    this.#checkAt = now + settings().idleIntervalMs;
    return !(await bucket.has(numberedName('catalogs', savedSequence)));
  }

  /** Merges runs of consecutive extents, and removes each merged run from `runs`. */
  async #merge(runs: Run[], deadline: number): Promise<void> {
    const { bucket, limits } = this.#options;
    while (runs.length > 0) {
      let count = 0;
      for (let bytes = 0; count < runs.length && bytes < limits.packBytes; count++) bytes += bytesOf(runs[count]!);
      await mergeRuns(runs.splice(0, count), bucket, this.#entry!, ({ object }, { message }) => {
        if (this.#damage.add(object, message)) this.#mergeAt = 0;
      });
      if (bucket.clock.monotonic() > deadline) break;
    }
    if (this.#entry!.hasChanges) await this.#commit('merging');
  }

  /**
   * Finds the compacted logs that must be uploaded again. The bucket also keeps the values that compaction has removed. These old values
   * can expire only after a new upload.
   */
  #findCompactedLogs(catalog: Catalog): void {
    for (const partition of this.#cut!.partitions) {
      const log = partition.compactedBytes === undefined ? undefined : catalog.openLog(partition);
      if (log === undefined || this.#options.isTiered(log)) continue;
      const storedBytes = bytesOf(log.extents.slice(extentIndexOf(log, log.startOffset)));
      if (storedBytes > 2 * partition.compactedBytes! + this.#options.limits.compactionSlackBytes) this.#outdatedLogs.add(log.id);
    }
  }

  /**
   * Finds the logs that are damaged in the bucket and must be uploaded again. The new upload makes the next restore point complete. A
   * tiered log with a hole is uploaded again only if the leader still has the missing records.
   */
  #findDamagedLogs(catalog: Catalog): void {
    const { isTiered } = this.#options;
    const damage = this.#damage;
    if (damage.objects.size === 0 && catalog.unreadable.size === 0) return;
    for (const log of catalog.openLogs()) if (!damage.isIntact(log) && !isTiered(log)) this.#outdatedLogs.add(log.id);
    for (const partition of this.#cut?.partitions ?? []) {
      const log = catalog.openLog(partition);
      if (log === undefined || partition.tiering === undefined || findHole(log, log) === undefined) continue;
      const { remote } = partition.tiering;
      if (remote === undefined || (reachesLocalLog(log, remote) && damage.isSelfContained(catalog, log, remote.endOffset)))
        this.#outdatedLogs.add(log.id);
    }
  }

  #describeTieredHoles(catalog: Catalog): string[] {
    return catalog.openLogs().flatMap((log) => {
      const hole = this.#options.isTiered(log) ? findHole(log, log) : undefined;
      return hole === undefined ? [] : [`the catalog lacks the records of ${log.topic}-${log.partition} at offset ${hole}`];
    });
  }

  #report(problem: string | undefined, isPermanent = false): void {
    const { log, bucket } = this.#options;
    const fields = { bucket: bucket.store.location };
    if (problem !== undefined && this.#warnings.admit()) log.warn(fields, `the backup has no new restore point: ${problem}`);
    if (problem === undefined && (this.#problem !== undefined || !this.#hasReported)) log.info(fields, 'the backup is current');
    this.#problem = problem;
    this.#needsOperator = isPermanent;
    this.#hasReported = true;
  }
}

function needsOperator(error: unknown): boolean {
  if (error instanceof ObjectStoreError) return error.failure === 'refused';
  return error instanceof BucketError && !(error instanceof OwnerAliveError || error instanceof DamagedBackupError);
}

function summarize(problems: readonly string[]): string[] {
  const more = problems.length - maxListedProblems;
  return more > 0 ? [...problems.slice(0, maxListedProblems), `and ${more} more`] : [...problems];
}
