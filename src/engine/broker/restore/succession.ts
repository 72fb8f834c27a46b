/** `--restore-if-empty`: a broker first takes over the prefix, then restores the backup, and only then accepts records. */
import {
  type Bucket,
  type Catalog,
  deleteAnnouncement,
  describeWriter,
  emptyLeaseBase,
  findHole,
  type PointChoice,
  RestoreSource,
  renewSuccessorLease,
  SuccessorWait,
  writeAnnouncement,
  writeSuccessorLease,
} from '#bucket';
import { ignoreError, ObjectStoreError, sleep } from '#platform';
import { readMetaProperties } from '#storage';
import { formatDuration } from '#text';
import { SingleFlight } from '#util';
import { readStoredLease, type StoredLease, saveStoredLease } from '../services/bucket/stored-ownership.ts';
import type { RestoreOptions } from './restore-directories.ts';
import { RestoreError } from './restore-error.ts';
import { type RestoreTarget, readMarker } from './targets.ts';

const pollIntervalMs = 500;
/**
 * An automatic restore is refused if the backup's cuts have been incomplete for longer than this. The operator must then choose the cut to
 * restore. The limit is much longer than a leader election, during which cuts are also incomplete.
 */
const maxIncompleteMs = 60_000;
const fullBucket =
  'the bucket is full. Make room, or run the command restore, which needs none. The restored cluster then deletes what has expired';
const damageAdvice = 'Put it back, or choose an earlier point with the command restore';

export interface SuccessionOptions {
  readonly bucket: Bucket;
  /** The data directories of all brokers. */
  readonly targets: readonly RestoreTarget[];
  /** `bucket.idle.interval.ms` of the new brokers. */
  readonly idleIntervalMs: number;
  readonly signal: AbortSignal;
  /** Called with the reason each time the takeover must wait. */
  onWait(reason: string): void;
  /** Throws if the backup is unsuitable. Called before this broker waits for the current owner or takes the successor lease. */
  check(catalog: Catalog): void;
  /** Calls `restoreDirectories` with these options. */
  restore(options: Required<Pick<RestoreOptions, 'source' | 'choice' | 'signal' | 'onPlan'>>): Promise<unknown>;
}

/** A temporary obstacle to the takeover of a bucket prefix. The broker waits, and then retries the takeover. */
class TryAgainError extends Error {}

/**
 * Takes over a bucket prefix, and restores its newest records. First writes a takeover request to the bucket, and waits until the current
 * owner releases the prefix or stops writing. Then holds a successor lease during the restore. Brokers that start in the target directories
 * continue the backup at once.
 * @returns false if there was no backup to restore
 * @throws RestoreError, BucketError, ObjectStoreError, the errors of `restore`, the reason of the signal
 */
export async function succeedOwner(options: SuccessionOptions): Promise<boolean> {
  const { bucket, targets, signal, onWait } = options;
  const { clock, random } = bucket;
  // Reuse the lease token of an interrupted restore. Otherwise, this attempt would have to wait until the lease of that restore expires.
  const token = targets.map(({ disk, path }) => readStoredLease(disk, path)?.token).find(Boolean) ?? random.uuid();
  const wait = new SuccessorWait();
  for (let catalog: Catalog | undefined; ; await sleep(clock, pollIntervalMs, signal)) {
    signal.throwIfAborted();
    try {
      catalog = await bucket.refreshCatalog(catalog);
      options.check(catalog);
      const obstacle = findDamage(catalog) ?? (await waitForOwner(bucket, catalog, token, wait));
      if (obstacle === undefined) {
        const hasRestored = await leaseAndRestore(RestoreSource.of(bucket, catalog), token, options);
        // Delete the takeover request. Ignore a failure, because the request expires once this broker stops rewriting it.
        if (catalog.head !== undefined) await deleteAnnouncement(bucket, catalog.head.prefixId).catch(ignoreError);
        return hasRestored;
      }
      onWait(obstacle);
    } catch (error) {
      if (error instanceof ObjectStoreError) wait.restart();
      // Retry after an outage only if the bucket has responded before. If it has never responded, its address is probably wrong.
      const isOutage = error instanceof ObjectStoreError && error.failure !== 'refused' && catalog !== undefined;
      if (!isOutage && !(error instanceof TryAgainError)) throw error;
      onWait(error instanceof ObjectStoreError && error.failure === 'full' ? fullBucket : error.message);
    }
  }
}

/**
 * Describes a missing or damaged catalog entry that blocks the restore. Skipping the entry could lose records, and the takeover of the
 * prefix would make that loss permanent.
 */
function findDamage(catalog: Catalog): string | undefined {
  return catalog.unknownSequence > 0 && !isComplete(catalog) ? `${catalog.damage.at(-1)}. ${damageAdvice}` : undefined;
}

/**
 * Checks whether the bucket prefix is free, and rewrites the takeover request when that is due. @returns why the prefix is not free yet;
 * undefined if it is free @throws ObjectStoreError
 */
async function waitForOwner(bucket: Bucket, catalog: Catalog, token: string, wait: SuccessorWait): Promise<string | undefined> {
  const { clock } = bucket;
  const { head } = catalog;
  if (head === undefined || head.writerToken === token) return undefined;
  if (!head.isReleased && wait.isAnnouncementDue(clock.monotonic(), head.idleIntervalMs)) {
    await writeAnnouncement(bucket, head.prefixId);
    wait.recordAnnouncement(clock.monotonic(), head.idleIntervalMs);
  }
  const waitMs = wait.remainingMs(clock.monotonic(), catalog);
  if (waitMs === 0) return undefined;
  return `the bucket belongs to ${describeWriter(head)}. This broker takes over when that has stopped, or in ${formatDuration(waitMs / 1000)} if it stays silent`;
}

/**
 * Whether the latest restore point is usable despite damage in the catalog. The point must be newer than all missing or damaged entries,
 * and its logs must have no holes.
 */
function isComplete(catalog: Catalog): boolean {
  const isNewer = (catalog.head?.latestPoint.sequence ?? 0) > catalog.unknownSequence && catalog.savedSequence > 0;
  return isNewer && catalog.openLogs().every((log) => findHole(log, log) === undefined);
}

async function leaseAndRestore(source: RestoreSource, token: string, options: SuccessionOptions): Promise<boolean> {
  const { bucket, targets, idleIntervalMs } = options;
  const { head } = source.catalog;
  const choice = await choosePoint(source);
  if (choice === undefined && targets.some(readMarker))
    throw new RestoreError(`${bucket.store.location} has no backup, but a restore into ${targets[0]!.path} has begun. Check the bucket`);
  const prefixId = head?.prefixId || bucket.random.uuid();
  const base = { ...(head ?? emptyLeaseBase(prefixId, idleIntervalMs)), prefixId };
  const save = (lease: Omit<StoredLease, 'token'>) =>
    Promise.all(targets.map(({ disk, path }) => saveStoredLease(disk, path, { token, ...lease })));
  await save({});
  if (!(await writeSuccessorLease(bucket, base, token))) throw new TryAgainError('another broker has just written to the bucket');
  const ownership = { prefixId, sequence: base.sequence + 1, tokens: [token] };
  if (choice === undefined) return save({ ownership }).then(() => false);

  const lost = new AbortController();
  const renewal = new SingleFlight(async () => {
    if (!(await renewSuccessorLease(bucket, token)))
      lost.abort(new TryAgainError('another broker has taken over the bucket during the restore'));
  });
  const timer = bucket.clock.every(base.idleIntervalMs, () => void renewal.run().catch(ignoreError));
  try {
    await options.restore({
      source,
      choice,
      signal: AbortSignal.any([options.signal, lost.signal]),
      onPlan: async ({ clusterId, point }) => void (await save({ clusterId, ownership: { ...ownership, restoredPoint: point.sequence } })),
    });
    return true;
  } catch (error) {
    // Release the prefix after an unfinished restore, so that the next successor need not wait.
    // Keep the prefix after a complete restore, because the restored broker may still start.
    const isUnfinished = targets.some((target) => readMarker(target) || !readMetaProperties(target.disk, target.path));
    if (isUnfinished && !(error instanceof ObjectStoreError)) await renewSuccessorLease(bucket, token, head).catch(ignoreError);
    throw error;
  } finally {
    timer.cancel();
  }
}

/**
 * Chooses the restore point.
 * @returns undefined if the backup has no records yet
 * @throws RestoreError
 */
async function choosePoint(source: RestoreSource): Promise<PointChoice | undefined> {
  const newest = await source.findNewestCut();
  if (source.skipped.length > 0) throw new TryAgainError(`${source.skipped[0]}. ${damageAdvice}`);
  if (newest === undefined || (source.range === undefined && newest.partitions().length === 0)) return undefined;
  const { sequence, timeMs, problems, isFinal } = newest;
  if (problems.length === 0 || isFinal) return { sequence, acceptsIncomplete: true };
  const latest = source.range?.latest;
  if (latest !== undefined && timeMs - latest.timeMs <= maxIncompleteMs) return { sequence };
  throw new RestoreError(
    `the newest records are only in an incomplete restore point: ${problems.join('; ')}. Run the command restore, with or without --incomplete`,
  );
}
