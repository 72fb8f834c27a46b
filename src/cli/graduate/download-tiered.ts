import {
  bytesOf,
  type Extent,
  extentIndexOf,
  findHole,
  type RestorePoint,
  type RestoreSource,
  reachesLocalLog,
  type StoredLog,
} from '#bucket';
import { formatBytes } from '#notation';
import { type Disk, DiskError, type DiskLock, nodePlatform } from '#platform';
import { maxOffset } from '#protocol';
import { findFullVolume, forgetLogStart, prependSegment } from '#storage';
import { withRestoreSource } from '../backup/restore-with-progress.ts';
import { CliError } from '../cli-error.ts';
import { type BucketFlags, findBucketUrl, openBucket } from '../common/bucket-flags.ts';
import { progressBar } from '../common/progress.ts';
import { exitCodes } from '../exit-codes.ts';
import { printNotice } from '../print.ts';
import type { TieredPartition } from './tiered-topics.ts';

/** An interruption repeats at most this much. */
const maxSegmentBytes = 256 * 1024 * 1024;
const progressLineIntervalMs = 10_000;
const howToContinue = 'run the same command again to continue';

interface Download extends TieredPartition {
  readonly stored: StoredLog;
}

/**
 * Downloads the records that are only in the bucket into each replica of a stopped cluster. The newest segments come first, so each
 * finished one lowers the local log start offset, and no other progress has to be saved.
 * @throws CliError
 */
export async function downloadTieredRecords(partitions: readonly TieredPartition[], flags: BucketFlags): Promise<void> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))].join(', ');
  if (findBucketUrl(flags) === undefined)
    throw new CliError(
      `The oldest records of ${topics} are only in the bucket, where Apache Kafka cannot read them. To download them, add the --bucket of the brokers.`,
      exitCodes.usage,
    );
  const platform = nodePlatform();
  const { disk } = platform;
  const locks: DiskLock[] = [];
  try {
    for (const directory of new Set(partitions.flatMap(({ replicas }) => replicas.map(({ dataDirectory }) => dataDirectory))))
      locks.push(disk.lock(directory));
    await withRestoreSource(await openBucket(flags), platform, async (source) => {
      const downloads = partitions.map((partition) => ({ ...partition, stored: findStoredLog(source, partition) }));
      const point = await source.findPoint({ acceptsIncomplete: true });
      const needs = measureNeeds(downloads);
      const total = [...needs.values()].reduce((sum, bytes) => sum + bytes, 0);
      const each = Array.from(needs, ([path, bytes]) => `${formatBytes(bytes)} in ${path}`).join(', ');
      printNotice(`The tiered records of ${topics} need ${each}.`);
      checkRoom(disk, needs);
      printNotice(`Downloading them from ${source.bucket.store.location}. After an interruption, ${howToContinue}.`);
      const progress = await progressBar('Downloading', total, formatBytes, { lineIntervalMs: progressLineIntervalMs });
      let written = 0;
      try {
        for (const download of downloads)
          await downloadPartition(disk, point, download, (bytes) => progress.at(Math.min(total, (written += bytes))));
      } finally {
        progress.end();
      }
    });
  } catch (error) {
    throw error instanceof DiskError
      ? new CliError(`${error.message}. Fix that, and ${howToContinue}.`, exitCodes.failed, { cause: error })
      : error;
  } finally {
    for (const lock of locks) lock.release();
  }
}

/** @throws CliError unless the bucket has all records that the replicas lack */
function findStoredLog({ catalog, bucket }: RestoreSource, tiered: TieredPartition): StoredLog {
  const { topic, partition, startOffset, replicas } = tiered;
  const { location } = bucket.store;
  const stored = catalog.openLog(tiered);
  const damage = catalog.damage.length === 0 ? '' : ` ${catalog.damage[0]}.`;
  if (stored === undefined)
    throw new CliError(`${location} has no records of ${topic}-${partition}.${damage} Use the --bucket of the brokers.`);
  for (const replica of replicas) {
    const { brokerId, endOffset } = replica;
    if (!reachesLocalLog(stored, replica))
      throw new CliError(
        `The records of ${topic}-${partition} in ${location} do not lead up to offset ${endOffset} of broker ${brokerId}.${damage} Start the cluster, wait until all replicas are in sync, and stop it.`,
      );
    const hole = findHole(stored, { startOffset, endOffset });
    if (hole !== undefined)
      throw new CliError(
        `${location} lacks offset ${hole} of ${topic}-${partition}.${damage} To continue without the old records, start the cluster, and delete those below offset ${endOffset}.`,
      );
  }
  return stored;
}

function extentsBelow({ stored, startOffset }: Download, endOffset: bigint): Extent[] {
  return stored.extents.slice(extentIndexOf(stored, startOffset), extentIndexOf(stored, endOffset - 1n) + 1);
}

/** The bytes for each data directory. */
function measureNeeds(downloads: readonly Download[]): Map<string, number> {
  const needs = new Map<string, number>();
  for (const download of downloads)
    for (const { dataDirectory, endOffset } of download.replicas)
      needs.set(dataDirectory, (needs.get(dataDirectory) ?? 0) + bytesOf(extentsBelow(download, endOffset)));
  return needs;
}

function checkRoom(disk: Disk, needs: ReadonlyMap<string, number>): void {
  const full = findFullVolume(Array.from(needs, ([path, bytes]) => ({ disk, path, bytes })));
  if (full !== undefined)
    throw new CliError(
      `The download needs ${formatBytes(full.neededBytes)} in ${full.paths.join(', ')}, but the disk has room for ${formatBytes(full.availableBytes)}. ` +
        'Move the directories to a larger disk, or start the cluster and lower the retention of the topics.',
    );
}

/** Downloads each offset once, for all replicas that lack it. */
async function downloadPartition(disk: Disk, point: RestorePoint, download: Download, onWritten: (bytes: number) => void): Promise<void> {
  const starts = new Map<TieredPartition['replicas'][number], bigint>();
  for (const replica of download.replicas) starts.set(replica, await forgetLogStart(disk, replica));
  for (let endOffset = [...starts.values()].reduce(maxOffset); endOffset > download.startOffset; ) {
    const logs = download.replicas.filter((replica) => starts.get(replica)! >= endOffset);
    const lowerStarts = [...starts.values()].filter((start) => start < endOffset);
    const startOffset = [download.startOffset, ...lowerStarts].reduce(maxOffset, findSegmentStart(download, endOffset));
    const range = { logId: download.stored.id, startOffset, endOffset };
    async function* read() {
      for await (const batches of point.readStored(range)) {
        yield batches;
        onWritten(batches.length * logs.length);
      }
    }
    await prependSegment(disk, logs, range, read());
    endOffset = startOffset;
  }
}

/** A segment has at least one extent. */
function findSegmentStart(download: Download, endOffset: bigint): bigint {
  const extents = extentsBelow(download, endOffset);
  let first = extents.pop()!;
  for (
    let room = Math.min(download.segmentBytes, maxSegmentBytes) - first.bytes;
    room >= (extents.at(-1)?.bytes ?? Number.POSITIVE_INFINITY);
  ) {
    first = extents.pop()!;
    room -= first.bytes;
  }
  return first.baseOffset;
}
