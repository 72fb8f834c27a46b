import { type Disk, directoryOf } from '#platform';
import type { BallastFile } from './ballast-file.ts';

const mebibyte = 1024 * 1024;
/**
 * Disk space that is reserved for metadata, committed offsets and checkpoints: this share of the volume or `maxReservedBytes`, whichever is
 * less.
 */
const reservedShare = 0.05;
const maxReservedBytes = 256 * mebibyte;
/** A warning is logged when the free space is below both limits: this share of the volume, and `maxWarningBytes`. */
const warningShare = 0.15;
const maxWarningBytes = 4096 * mebibyte;
/**
 * A full disk accepts records again when the free space is this many times the reserved space. Without this margin, the disk would change
 * between full and not full all the time.
 */
const recoveryFactor = 1.25;
/**
 * The disk counts as exhausted when its free space is below both `maxExhaustedBytes` and this fraction of the reserved space. Even metadata
 * writes may then fail.
 */
const exhaustedShare = 1 / 16;
const maxExhaustedBytes = mebibyte / 4;
/**
 * How long the disk counts as full after a write has failed with ENOSPC. The period ends early if statfs reports more free space. Writes
 * can fail despite free space, for example because of a quota or a lack of inodes.
 */
const fullAfterFailedWriteMs = 10_000;

/**
 * How much space is free. `low`: a warning is logged. `reserved`: new records are rejected, because the remaining space is reserved for
 * metadata, committed offsets and checkpoints. `exhausted`: even writes of metadata may fail.
 */
export type SpaceLevel = 'ample' | 'low' | 'reserved' | 'exhausted';

/** The number of free bytes that new records may use. If records use more than this, the disk counts as full. */
export function spaceForRecords(freeBytes: number, totalBytes: number): number {
  return Math.max(0, freeBytes - reservedBytesOf(totalBytes) * recoveryFactor);
}

/**
 * Checks whether the given bytes fit into the given directories, and returns a volume that has too little space. Returns undefined if
 * everything fits. The directories do not have to exist.
 */
export function findFullVolume(
  needs: readonly { readonly disk: Disk; readonly path: string; readonly bytes: number }[],
): { paths: string[]; neededBytes: number; availableBytes: number } | undefined {
  const measured = needs.map((need) => {
    const { disk } = need;
    let existing = need.path;
    while (disk.stat(existing) === undefined && directoryOf(existing) !== existing) existing = directoryOf(existing);
    return { ...need, ...measureVolume(disk, existing) };
  });
  for (const { disk, free, total } of measured) {
    if (free === undefined || total === undefined) continue;
    // Volumes have no id here, so treat two volumes of the same size as the same volume.
    const neighbors = measured.filter((other) => other.disk === disk && other.total === total);
    const neededBytes = neighbors.reduce((sum, { bytes }) => sum + bytes, 0);
    const availableBytes = spaceForRecords(free, total);
    if (neededBytes > availableBytes) return { paths: neighbors.map(({ path }) => path), neededBytes, availableBytes };
  }
  return undefined;
}

/** The free and the total bytes of a volume; undefined if they are unknown. A volume without a fixed size, such as ramfs, reports 0. */
function measureVolume(disk: Disk, path: string): { free: number | undefined; total: number | undefined } {
  const total = disk.totalBytes(path);
  return total === 0 ? { free: undefined, total: undefined } : { free: disk.freeBytes(path), total };
}

function reservedBytesOf(totalBytes: number): number {
  return Math.min(totalBytes * reservedShare, maxReservedBytes);
}

/**
 * Tracks the free space on the volume of a data directory. {@link readFromSystem} measures the free space, and each append reduces it until
 * the next measurement. Accepted records count as used space even before they are in their log files. This reserves the space to write
 * these records, or to restore them from the journal after a crash.
 */
export class FreeSpace {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #unwrittenBytes: () => number;
  #freeBytes: number | undefined;
  /** Size of the records that still had to be written to their log files when the free space was last measured. */
  #promisedBytes = 0;
  #totalBytes: number | undefined;
  #lastWriteFailure: { readonly at: number; readonly freeBytes: number; readonly level: SpaceLevel } | undefined;
  #level: SpaceLevel = 'ample';

  constructor(disk: Disk, path: string, unwrittenBytes: () => number) {
    this.#unwrittenBytes = unwrittenBytes;
    this.#disk = disk;
    this.#path = path;
  }

  get level(): SpaceLevel {
    return this.#level;
  }

  /** Whether new records are rejected because only the reserved space is left. */
  get isFull(): boolean {
    return this.#level === 'reserved' || this.#level === 'exhausted';
  }

  /** Free space on the volume in bytes; undefined if the operating system does not report it. */
  get freeBytes(): number | undefined {
    return this.#freeBytes;
  }

  /** Size of the volume in bytes; undefined if the operating system does not report it. */
  get totalBytes(): number | undefined {
    return this.#totalBytes;
  }

  /** Measures the free space with statfs. @param now monotonic milliseconds */
  readFromSystem(now: number): void {
    const { free, total } = measureVolume(this.#disk, this.#path);
    this.#freeBytes = free;
    this.#promisedBytes = this.#unwrittenBytes();
    this.#totalBytes = total;
    this.#level = this.#levelAt(now);
  }

  /** Whether a file of this size can be written without using the reserved space. */
  hasSpaceAboveReserve(bytes: number): boolean {
    return this.#freeBytes !== undefined && this.#freeBytes - this.#promisedBytes - bytes >= this.#reservedBytes() * recoveryFactor;
  }

  /** Whether this number of bytes can be written without exhausting the disk. @param now monotonic milliseconds */
  hasSpaceFor(bytes: number, now: number): boolean {
    const hasSpace = () => this.#freeBytes === undefined || this.#freeBytes - bytes >= this.#exhaustedBytes();
    if (hasSpace()) return true;
    this.readFromSystem(now);
    return hasSpace();
  }

  /**
   * Subtracts the size of an append from the free space, unless only the reserved space is left.
   * @param now monotonic milliseconds
   * @returns false if the append must be rejected
   */
  allocate(bytes: number, now: number): boolean {
    // Measure before a refusal, because retention may have freed space since the last measurement.
    if (this.isFull || !this.#fits(bytes)) this.readFromSystem(now);
    if (!this.isFull && !this.#fits(bytes)) this.#level = 'reserved';
    if (this.isFull) return false;
    if (this.#freeBytes !== undefined) this.#freeBytes -= bytes;
    return true;
  }

  /** Call this when a write has failed with ENOSPC. Deletes the ballast file, which frees space for small writes. */
  markAsFull(now: number, ballast: BallastFile): void {
    const measure = () => this.#disk.freeBytes(this.#path) ?? 0;
    // Count the space of the ballast file as free already, because its deletion may be delayed. Otherwise the disk would seem to recover
    // when the deletion finishes.
    const expectedBytes = measure() + ballast.bytes;
    this.#level = ballast.remove() ? 'reserved' : 'exhausted';
    this.#lastWriteFailure = { at: now, freeBytes: Math.max(expectedBytes, measure()), level: this.#level };
  }

  #fits(bytes: number): boolean {
    return this.#freeBytes === undefined || this.#freeBytes - this.#promisedBytes - bytes >= this.#reservedBytes();
  }

  #reservedBytes(): number {
    return reservedBytesOf(this.#totalBytes ?? 0);
  }

  /** The disk counts as exhausted when it has less free space than this. */
  #exhaustedBytes(): number {
    return Math.min(this.#reservedBytes() * exhaustedShare, maxExhaustedBytes);
  }

  #levelAt(now: number): SpaceLevel {
    if (this.#freeBytes === undefined || this.#totalBytes === undefined) return 'ample';
    const reserved = this.#reservedBytes();
    if (this.#freeBytes < this.#exhaustedBytes()) return 'exhausted';
    if (
      this.#lastWriteFailure &&
      now < this.#lastWriteFailure.at + fullAfterFailedWriteMs &&
      this.#freeBytes <= this.#lastWriteFailure.freeBytes
    )
      return this.#lastWriteFailure.level;
    if (this.#freeBytes - this.#promisedBytes < reserved * (this.isFull ? recoveryFactor : 1)) return 'reserved';
    return this.#freeBytes < Math.min(this.#totalBytes * warningShare, maxWarningBytes) ? 'low' : 'ample';
  }
}
