import { AssertionError } from 'node:assert/strict';
import { Backoff, background, backoffs, type Logger, LogLimiter, waitUpTo } from '#platform';
import type { Bucket } from './bucket.ts';
import { type Catalog, extentIndexOf, findHole, type StoredLog } from './catalog.ts';
import { EntryConflictError, type EntryContext, EntryWriter } from './entry-writer.ts';
import { BucketError } from './errors.ts';
import type { BucketLimits } from './limits.ts';
import { uploadedRangeOf } from './log-upload.ts';
import { bytesOf, mergeRuns, planMerges, type Run } from './merging.ts';
import { metadataPartition } from './metadata-log.ts';
import { folders, numberedName } from './names.ts';
import { findObstacle, takeOverToken } from './ownership.ts';
import type { BackupSource, Cut } from './source.ts';
import { sweep } from './sweep.ts';
import { repairTieredLog } from './tiered-repair.ts';
import type { TieringRound } from './tiering.ts';
import { UploadRound } from './upload-round.ts';

const maxListedProblems = 5;
/** An election or a new topic spoils a cut for a moment. This many attempts follow without a full interval. */
const quickAttempts = 4;

/** The `bucket.*` configs. They can change at any time. */
export interface UploaderSettings {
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
  settings(): UploaderSettings;
  /** Wall-clock time that does not follow a jump into the future, which would expire all restore points. */
  retentionNow(): number;
  /** Whether the bucket has the only copy of some records of this log. Such a log is never uploaded again. */
  isTiered(log: StoredLog): boolean;
  /** Called after each round, with all that it has committed. */
  afterRound?(round: TieringRound): Promise<void>;
}

export interface UploaderStatus {
  /** Why the last attempt has not created a restore point; undefined if it has, or if it has found nothing new. */
  readonly problem: string | undefined;
  /** Describes missing and damaged objects. */
  readonly damage: readonly string[];
  /** Wall-clock times; undefined without a restore point. */
  readonly oldestPointMs: number | undefined;
  readonly latestPointMs: number | undefined;
  /** The latest restore point has everything that was committed before this time. In an idle cluster, it is after `latestPointMs`. */
  readonly currentAsOfMs: number | undefined;
  /** Size of the packs. Expired ones count until the next merge. */
  readonly storedBytes: number;
  /** Objects written since this uploader started. */
  readonly puts: { readonly backup: number; readonly merging: number };
  readonly uploadedBytes: number;
}

/**
 * Backs up a cluster during one term of its controller. It is the only writer of the bucket, and everything in its memory can be lost at any
 * time. After any failure it reads the bucket again, because a write without a response may have taken effect. See docs/internals/bucket.md.
 */
export class Uploader {
  readonly #options: UploaderOptions;
  readonly #closed = new AbortController();
  readonly #warnings: LogLimiter;
  #catalog: Catalog | undefined;
  /** Undefined until the catalog is known to be current. */
  #entry: EntryWriter | undefined;
  #cut: Cut | undefined;
  /** The offset of the metadata that this uploader has written last. */
  #metadataOffset: bigint | undefined;
  /** The errors of damaged packs, by their names. */
  readonly #damagedPacks = new Map<string, string>();
  /** Describes the tiered records that a damaged entry has left without an extent. */
  #holes: string[] = [];
  /** Ids of the open logs to upload again. */
  readonly #outdatedLogs = new Set<number>();
  readonly #copiedInEpoch = new Map<number, number>();
  /** Whether the logs have not changed since the latest restore point. */
  #isAtPoint = false;
  /** Callers of {@link uploadNow} that wait for the next upload. */
  #callers: PromiseWithResolvers<void> | undefined;
  #wakeUp: PromiseWithResolvers<void> | undefined;
  /** Whether readers cannot rebuild the catalog, because a stored catalog or an entry after it is missing. */
  #needsCatalog = false;
  #isProbed = false;
  #hasReported = false;
  #mergeAt = 0;
  /** Infinite while a sweep is running. */
  #sweepAt = 0;
  #checkAt = 0;
  #problem: string | undefined;
  #currentAsOfMs: number | undefined;
  #storedBytes = 0;
  #uploadedBytes = 0;
  readonly #puts = { backup: 0, merging: 0 };

  constructor(options: UploaderOptions) {
    this.#options = options;
    this.#warnings = new LogLimiter(options.bucket.clock, { intervalMs: 60_000 });
  }

  get status(): UploaderStatus {
    const catalog = this.#catalog;
    const isOwn = catalog?.head?.writer.clusterId === this.#options.source.clusterId && catalog.head.latestPoint.sequence > 0;
    const latestPointMs = isOwn ? catalog.head!.latestPoint.timeMs : undefined;
    return {
      problem: this.#problem,
      damage: [...(catalog?.damage ?? []), ...this.#damagedPacks.values(), ...this.#holes],
      oldestPointMs: isOwn ? catalog.marks[0]?.timeMs : undefined,
      latestPointMs,
      currentAsOfMs: this.#currentAsOfMs ?? latestPointMs,
      storedBytes: this.#storedBytes,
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
    for (let incomplete = 0; !signal.aborted; ) {
      const startedAt = clock.monotonic();
      const { intervalMs } = settings();
      const callers = this.#callers;
      this.#callers = undefined;
      let delayMs: number;
      try {
        const problems = await this.#upload().finally(() => callers?.resolve());
        incomplete = problems.length === 0 ? 0 : incomplete + 1;
        const isQuick = incomplete > 0 && incomplete <= quickAttempts;
        if (!isQuick) this.#report(problems.length === 0 ? undefined : summarize(problems).join('; '));
        await this.#maintain(startedAt + intervalMs);
        backoff.reset();
        delayMs = isQuick ? intervalMs / (2 * quickAttempts) : startedAt + intervalMs - clock.monotonic();
      } catch (error) {
        if (error instanceof AssertionError) throw error;
        this.#entry = undefined;
        this.#metadataOffset = undefined;
        if (!signal.aborted && !(error instanceof EntryConflictError)) this.#report((error as Error).message);
        delayMs = Math.min(backoff.nextDelayMs(), intervalMs);
      }
      this.#wakeUp = Promise.withResolvers();
      if (this.#callers === undefined) await waitUpTo(clock, Math.max(0, delayMs), this.#wakeUp.promise, signal);
    }
  }

  /** Starts an upload without waiting for the interval. Resolves when it has ended, even if it has failed. */
  uploadNow(): Promise<void> {
    this.#wakeUp?.resolve();
    return (this.#callers ??= Promise.withResolvers()).promise;
  }

  close(): void {
    this.#closed.abort();
  }

  /** Uploads all records up to a new cut. @returns why that is no restore point */
  async #upload(): Promise<string[]> {
    const { bucket, source, limits, settings } = this.#options;
    const catalog = await this.#open();
    for (const log of catalog.openLogs()) if (this.#outdatedLogs.has(log.id)) this.#entry!.close(log);
    await this.#announce();
    const cut = await source.takeCut();
    this.#cut = cut;
    const problems = await new UploadRound(cut, {
      bucket,
      source,
      catalog,
      limits,
      copiedInEpoch: this.#copiedInEpoch,
      hasNewMetadata: cut.image.offset !== this.#metadataOffset,
      entry: () => this.#entry!,
      commit: async () => {
        await this.#commit('backup');
        await this.#announce();
      },
      pause: () => bucket.clock.scheduler.pause(),
    }).run();
    if (problems.length === 0 && this.#damagedPacks.size > 0) await this.#repairTieredLogs(catalog, cut);
    const { head } = catalog;
    const isDue = head === undefined || Math.abs(bucket.clock.now() - head.writtenAtMs) >= settings().idleIntervalMs;
    const lacksPoint = problems.length === 0 && !this.#isAtPoint;
    if (this.#entry!.hasChanges || isDue || lacksPoint || this.#needsCatalog) await this.#commit('backup', summarize(problems));
    this.#metadataOffset = cut.image.offset;
    this.#outdatedLogs.clear();
    if (problems.length === 0) this.#copiedInEpoch.clear();
    if (problems.length === 0) this.#currentAsOfMs = cut.timeMs;
    await this.#options.afterRound?.({ catalog, cut, isIntact: (log) => this.#isIntact(log) });
    return problems;
  }

  async #repairTieredLogs(catalog: Catalog, { partitions }: Cut): Promise<void> {
    const { source, isTiered } = this.#options;
    for (const partition of partitions) {
      const log = catalog.openLog(partition);
      if (log !== undefined && isTiered(log))
        await repairTieredLog(log, partition, { source, packs: this.#entry!.packs, damagedPacks: this.#damagedPacks });
    }
  }

  /** Reads what others have written, and checks that this cluster may continue. */
  async #open(): Promise<Catalog> {
    const { bucket, source, settings, limits } = this.#options;
    if (this.#entry !== undefined) return this.#catalog!;
    if (!this.#isProbed) await bucket.probe();
    this.#isProbed = true;
    // A damaged entry keeps its sequence number. Read it first, so that no entry can slip in between unchecked.
    const lastSequence = await bucket.findHead();
    const catalog = await bucket.refreshCatalog(this.#catalog);
    this.#catalog = catalog;
    const obstacle = await findObstacle(catalog.head, source, { ...settings(), nowMs: bucket.clock.now() });
    if (obstacle !== undefined) throw new BucketError(obstacle);
    if (catalog.head === undefined && lastSequence > 0)
      throw new BucketError(`${catalog.damage[0]}, so the owner of the bucket is unknown. Use another prefix`);
    this.#entry = new EntryWriter(bucket, catalog, Math.max(catalog.sequence, lastSequence) + 1, limits.packBytes);
    this.#isAtPoint = false;
    // A copy of the data directories has the same cluster id, and can have other records with the same offsets and leader epochs.
    if (catalog.head !== undefined && settings().takeOver === takeOverToken(catalog.head))
      for (const { id } of catalog.openLogs()) this.#outdatedLogs.add(id);
    this.#findDamagedLogs(catalog);
    return catalog;
  }

  #announce(): Promise<void> {
    const { source } = this.#options;
    const logs = this.#catalog!.openLogs().filter(
      ({ id, topicId, clusterId }) =>
        clusterId === source.clusterId && topicId !== metadataPartition.topicId && !this.#outdatedLogs.has(id),
    );
    this.#closed.signal.throwIfAborted();
    return source.announce(logs.map(uploadedRangeOf));
  }

  async #commit(purpose: 'backup' | 'merging', problems?: readonly string[]): Promise<void> {
    const { bucket, source, settings, limits, retentionNow } = this.#options;
    const { image, timeMs } = this.#cut!;
    const { clusterId, controllerEpoch } = source;
    const { retentionMs } = settings();
    const writer = {
      clusterId,
      controllerEpoch,
      metadataOffset: image.offset,
      metadataEpoch: image.leaderEpoch,
      metadataTimeMs: image.timestamp,
    };
    const context: EntryContext = { writer, timeMs, retentionMs, retentionNowMs: retentionNow() };
    const entry = this.#entry!;
    this.#closed.signal.throwIfAborted();
    await entry.commit(context, problems);
    this.#entry = new EntryWriter(bucket, this.#catalog!, entry.sequence + 1, limits.packBytes);
    if (purpose === 'backup') this.#isAtPoint = problems?.length === 0;
    this.#puts[purpose] += entry.packs.packCount + 1;
    this.#uploadedBytes += entry.packs.bytes;
    this.#storedBytes += entry.packs.bytes;
    const catalog = this.#catalog!;
    // The first catalog is a second copy of the first entry, without which no restore point is complete.
    const isDue = catalog.savedSequence === 0 || catalog.sequence >= catalog.savedSequence + limits.entriesPerCatalog;
    if (!isDue && !this.#needsCatalog) return;
    await bucket.writeEntry(catalog.toEntry(), 'catalogs');
    catalog.savedSequence = catalog.sequence;
    this.#needsCatalog = false;
    this.#puts[purpose]++;
  }

  /** Merges until the next upload is due, and starts a sweep. */
  async #maintain(deadline: number): Promise<void> {
    const { bucket, limits, log, retentionNow } = this.#options;
    const { clock } = bucket;
    const catalog = this.#catalog!;
    if (clock.monotonic() >= this.#mergeAt) {
      const runs = await clock.scheduler.run(planMerges(catalog, limits, this.#damagedPacks));
      await this.#merge(runs, deadline);
      if (runs.length === 0) this.#mergeAt = clock.monotonic() + limits.mergeIntervalMs;
      const packs = await clock.scheduler.run(catalog.measurePacks());
      this.#storedBytes = packs.values().reduce((sum, { bytes }) => sum + bytes, 0);
      for (const name of this.#damagedPacks.keys()) if (!packs.has(name)) this.#damagedPacks.delete(name);
      this.#findCompactedLogs(catalog);
      this.#findDamagedLogs(catalog);
    }
    if (clock.monotonic() < this.#sweepAt && !(await this.#hasLostCatalog(catalog))) return;
    const { sequence, oldestSequence } = catalog.head!;
    const { savedSequence } = catalog;
    // No restore point needs the damaged objects any more, and no reader looks at them.
    if (Math.min(oldestSequence, savedSequence) > catalog.damagedSequence) catalog.damage.length = 0;
    const packs = new Set((await clock.scheduler.run(catalog.measurePacks())).keys());
    // A broker that was paused for days may have written an entry whose original has expired.
    if ((await bucket.findHead()) !== sequence) throw new EntryConflictError(`entry ${sequence} is not the newest`);
    this.#sweepAt = Number.POSITIVE_INFINITY;
    // Packs of a damaged entry only seem to be unneeded. A later catalog hides the damage, but not its holes.
    this.#holes = this.#describeTieredHoles(catalog);
    const options = { mayDelete: catalog.damage.length === 0 && this.#holes.length === 0, nowMs: retentionNow() };
    const swept = sweep(bucket, { sequence, oldestSequence, savedSequence, packs }, options)
      .then((missing) => {
        for (const name of missing) this.#noteDamage(name, `${bucket.locate(name)} is missing`);
        this.#needsCatalog ||= missing.some((name) => !name.startsWith(folders.packs));
      })
      .finally(() => {
        this.#sweepAt = clock.monotonic() + limits.sweepIntervalMs;
      });
    background(swept, log, 'delete expired objects of the backup');
  }

  /** Notices within an idle interval that somebody has emptied the bucket. Writes would still succeed. */
  async #hasLostCatalog({ savedSequence }: Catalog): Promise<boolean> {
    const { bucket, settings } = this.#options;
    const now = bucket.clock.monotonic();
    if (now < this.#checkAt || this.#sweepAt === Number.POSITIVE_INFINITY) return false;
    this.#checkAt = now + settings().idleIntervalMs;
    return !(await bucket.has(numberedName('catalogs', savedSequence)));
  }

  /** Removes the runs that it has merged. */
  async #merge(runs: Run[], deadline: number): Promise<void> {
    const { bucket, limits } = this.#options;
    while (runs.length > 0) {
      let count = 0;
      for (let bytes = 0; count < runs.length && bytes < limits.packBytes; count++) bytes += bytesOf(runs[count]!);
      await mergeRuns(runs.splice(0, count), bucket, this.#entry!, ({ object }, { message }) => this.#noteDamage(object, message));
      if (bucket.clock.monotonic() > deadline) break;
    }
    if (this.#entry!.hasChanges) await this.#commit('merging');
  }

  #noteDamage(pack: string, message: string): void {
    if (!this.#damagedPacks.has(pack)) {
      this.#options.log.error({}, `the backup is damaged: ${message}`);
      // The next merge finds the logs to upload again. Until then, new restore points need the damaged pack too.
      this.#mergeAt = 0;
    }
    this.#damagedPacks.set(pack, message);
  }

  /** The bucket keeps every value of a compacted log. A new upload lets the old values expire. */
  #findCompactedLogs(catalog: Catalog): void {
    for (const partition of this.#cut!.partitions) {
      const log = partition.compactedBytes === undefined ? undefined : catalog.openLog(partition);
      if (log === undefined || this.#options.isTiered(log)) continue;
      const storedBytes = bytesOf(log.extents.slice(extentIndexOf(log, log.startOffset)));
      if (storedBytes > 2 * partition.compactedBytes! + this.#options.limits.compactionSlackBytes) this.#outdatedLogs.add(log.id);
    }
  }

  /** A new upload makes the next restore point complete again. */
  #findDamagedLogs(catalog: Catalog): void {
    if (this.#damagedPacks.size === 0 && catalog.damage.length === 0) return;
    for (const log of catalog.openLogs()) if (!this.#isIntact(log) && !this.#options.isTiered(log)) this.#outdatedLogs.add(log.id);
  }

  #describeTieredHoles(catalog: Catalog): string[] {
    return catalog.openLogs().flatMap((log) => {
      const hole = this.#options.isTiered(log) ? findHole(log, log) : undefined;
      return hole === undefined ? [] : [`the catalog lacks the records of ${log.topic}-${log.partition} at offset ${hole}`];
    });
  }

  #isIntact(log: StoredLog): boolean {
    const hasDamagedPack = log.extents.some(({ object, expiredAt }) => expiredAt === 0 && this.#damagedPacks.has(object));
    return !hasDamagedPack && findHole(log, log) === undefined;
  }

  #report(problem: string | undefined): void {
    const { log, bucket } = this.#options;
    const fields = { bucket: bucket.store.location };
    if (problem !== undefined && this.#warnings.admit()) log.warn(fields, `the backup has no new restore point: ${problem}`);
    if (problem === undefined && (this.#problem !== undefined || !this.#hasReported)) log.info(fields, 'the backup is current');
    this.#problem = problem;
    this.#hasReported = true;
  }
}

function summarize(problems: readonly string[]): string[] {
  const more = problems.length - maxListedProblems;
  return more > 0 ? [...problems.slice(0, maxListedProblems), `and ${more} more`] : [...problems];
}
