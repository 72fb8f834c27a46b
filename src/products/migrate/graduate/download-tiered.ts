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
import type { Disk, DiskLock } from '#platform';
import { maxOffset } from '#protocol';
import { checkFormatAndLock, findFullVolume, forgetLogStart, prependSegment } from '#storage';
import { formatBytes } from '#text';
import { UserError } from '#util';
import type { TieredPartition } from './tiered-topics.ts';

/** Maximum size of a downloaded segment. After an interruption, at most this much is downloaded again. */
const maxSegmentBytes = 256 * 1024 * 1024;

interface Download extends TieredPartition {
  readonly stored: StoredLog;
}

/** Locks the data directories of the replicas while `use` runs, so that the brokers cannot start. @throws DiskError */
export async function withLockedReplicas(disk: Disk, partitions: readonly TieredPartition[], use: () => Promise<void>): Promise<void> {
  const locks: DiskLock[] = [];
  try {
    for (const directory of new Set(partitions.flatMap(({ replicas }) => replicas.map(({ dataDirectory }) => dataDirectory))))
      locks.push(checkFormatAndLock(disk, directory));
    await use();
  } finally {
    for (const lock of locks) lock.release();
  }
}

/**
 * Downloads the records that are only in the bucket into each replica of a stopped cluster. Downloads the newest segments first. Each
 * finished segment then lowers the local log start offset, so no other progress has to be saved.
 */
export class TieredDownload {
  /** The number of bytes that the download will write to each data directory. */
  readonly needs: ReadonlyMap<string, number>;
  readonly #source: RestoreSource;
  readonly #downloads: readonly Download[];

  /** @throws UserError if a record that the replicas lack is also missing from the bucket */
  constructor(source: RestoreSource, partitions: readonly TieredPartition[]) {
    this.#source = source;
    this.#downloads = partitions.map((partition) => ({ ...partition, stored: findStoredLog(source, partition) }));
    this.needs = measureNeeds(this.#downloads);
  }

  /** @throws UserError if the records do not fit on the disks */
  checkRoom(disk: Disk): void {
    const full = findFullVolume(Array.from(this.needs, ([path, bytes]) => ({ disk, path, bytes })));
    if (full !== undefined)
      throw new UserError(
        `The download needs ${formatBytes(full.neededBytes)} in ${full.paths.join(', ')}, but the disk has room for ${formatBytes(full.availableBytes)}. ` +
          'Move the directories to a larger disk, or start the cluster and lower the retention of the topics.',
      );
  }

  /** Runs the download. Call this method within {@link withLockedReplicas}. @throws DiskError */
  async run(disk: Disk, onWritten: (bytes: number) => void): Promise<void> {
    const point = await this.#source.findPoint({ acceptsIncomplete: true });
    for (const download of this.#downloads) await downloadPartition(disk, point, download, onWritten);
  }
}

function findStoredLog({ catalog, bucket }: RestoreSource, tiered: TieredPartition): StoredLog {
  const { topic, partition, startOffset, replicas } = tiered;
  const { location } = bucket.store;
  const stored = catalog.openLog(tiered);
  const damage = catalog.damage.length === 0 ? '' : ` ${catalog.damage[0]}.`;
  if (stored === undefined)
    throw new UserError(`${location} has no records of ${topic}-${partition}.${damage} Use the --bucket of the brokers.`);
  for (const replica of replicas) {
    const { brokerId, endOffset } = replica;
    if (!reachesLocalLog(stored, replica))
      throw new UserError(
        `The records of ${topic}-${partition} in ${location} do not lead up to offset ${endOffset} of broker ${brokerId}.${damage} Start the cluster, wait until all replicas are in sync, and stop it.`,
      );
    const hole = findHole(stored, { startOffset, endOffset });
    if (hole !== undefined)
      throw new UserError(
        `${location} lacks offset ${hole} of ${topic}-${partition}.${damage} To continue without the old records, start the cluster, and delete those below offset ${endOffset}.`,
      );
  }
  return stored;
}

function extentsBelow({ stored, startOffset }: Download, endOffset: bigint): Extent[] {
  return stored.extents.slice(extentIndexOf(stored, startOffset), extentIndexOf(stored, endOffset - 1n) + 1);
}

function measureNeeds(downloads: readonly Download[]): Map<string, number> {
  const needs = new Map<string, number>();
  for (const download of downloads)
    for (const { dataDirectory, endOffset } of download.replicas)
      needs.set(dataDirectory, (needs.get(dataDirectory) ?? 0) + bytesOf(extentsBelow(download, endOffset)));
  return needs;
}

/** Downloads the tiered records of a partition. Each record is downloaded once, and written to all replicas that lack it. */
async function downloadPartition(disk: Disk, point: RestorePoint, download: Download, onWritten: (bytes: number) => void): Promise<void> {
  const starts = new Map<TieredPartition['replicas'][number], bigint>();
  for (const replica of download.replicas) starts.set(replica, await forgetLogStart(disk, replica));
  for (let endOffset = [...starts.values()].reduce(maxOffset); endOffset > download.startOffset;) {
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

/** Finds the first offset of the segment that ends at `endOffset`. A segment has at least one extent. */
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
