import { type Clock, type Disk, DiskError, type Logger, type Random } from '#platform';
import { quoteForShell } from '#util';
import { fsync } from '../format/errors.ts';
import { parseStrayDirectoryName, strayPartitionDirectoryName } from '../format/file-names.ts';
import { ownFiles } from '../format/own-files.ts';

/** Default of log.set.aside.bytes. */
export const defaultQuarantineBytes = 1024 * 1024 * 1024;
/**
 * The pseudo partition under which journal bytes are quarantined. Apache Kafka accepts only directories that are named after a partition.
 */
export const journalOwner = { topic: '__journal', partition: 0 };

/** The number of directories that are kept as a precaution. One crash leaves at most one for each partition that its broker has led. */
const maxPrecautions = 1000;
const copiedAtOnce = 1024 * 1024;
/** Number of hexadecimal digits in the timestamp (in milliseconds) at the start of a quarantine directory's id. */
const timeDigits = 12;

/** One `-stray` directory. */
export interface QuarantineItem {
  readonly path: string;
  /** The partition that the bytes belonged to, such as `orders-3`. */
  readonly partition: string;
  readonly bytes: number;
  /** Wall clock time at which the bytes were quarantined. */
  readonly timeMs: number;
  /** Why the bytes were quarantined. Empty if the disk had no space to store the reason. */
  readonly reason: string;
  /**
   * The topic id, if the quarantined bytes are intact records that may exist on no other disk. Such records stay until an operator removes
   * them or the topic is deleted.
   */
  readonly keptFor?: string;
  /** Whether there is evidence that records which were committed or acknowledged are gone from the log. */
  readonly isLoss: boolean;
  /** Set if a follower has kept the records only for lack of proof that they were never acknowledged. The limits apply despite `keptFor`. */
  readonly isPrecaution?: boolean;
}

/** A part of a file to copy into the quarantine. The file itself does not change. */
export interface ByteRange {
  readonly path: string;
  readonly from: number;
  readonly to: number;
}

/** The partition that quarantined bytes belong to. */
export interface Owner {
  readonly topic: string;
  readonly partition: number;
}

type Marks = Partial<Pick<QuarantineItem, 'keptFor' | 'isLoss' | 'isPrecaution'>>;

/** The bytes to quarantine. */
interface Content extends Marks {
  /** The files to move, in order. They are moved after the byte ranges were copied. */
  readonly files?: readonly string[];
  readonly ranges?: readonly ByteRange[];
}

export interface QuarantineOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** Path of the data directory. */
  readonly path: string;
  /** log.set.aside.bytes */
  readonly maxBytes: number;
  /** Removes a directory in the background. */
  readonly remove: (path: string) => void;
}

/**
 * Keeps bytes that the broker cannot use, so that an operator can inspect them. Examples are invalid bytes at the end of a log, segments
 * after lost records, corrupt partitions, and journal frames. Each incident gets a directory such as `orders-3.<id>-stray` in the data
 * directory. Apache Kafka tolerates such directories. Above the size limit, the oldest directories are removed, except for those with
 * `keptFor`. A directory that alone exceeds the limit may be the only copy of a large log. So it stays until the newer directories also exceed
 * the limit.
 */
export class Quarantine {
  /** Bytes that were quarantined since the broker started. */
  addedBytes = 0;
  readonly #options: QuarantineOptions;
  #items: QuarantineItem[] = [];

  constructor(options: QuarantineOptions) {
    this.#options = options;
  }

  /** The quarantine directories, oldest first. Omits the directories that an operator has deleted. */
  get items(): readonly QuarantineItem[] {
    this.#items = this.#items.filter(({ path }) => exists(this.#options.disk, path));
    return this.#items;
  }

  /** The {@link items} with evidence of a loss, until an operator removes their mark. Does not access the disk if there are none. */
  get losses(): readonly QuarantineItem[] {
    return this.#items.filter(({ isLoss, path }) => isLoss && exists(this.#options.disk, `${path}/${ownFiles.quarantineLoss}`));
  }

  /** Tells an operator how to end the warning about {@link losses}. The step keeps the records. */
  get adviceOnLosses(): string {
    const { disk, path } = this.#options;
    const command = `find ${quoteForShell(disk.absolutePath?.(path) ?? path)} -path '*-stray/${ownFiles.quarantineLoss}' -delete`;
    return `To read the records that were set aside, see docs/operating/lost-disks.md. To end this warning, run on that broker's machine: \`${command}\``;
  }

  /** Finds the directories of earlier runs. Call this before anything is quarantined. */
  load(): void {
    this.#items = listQuarantine(this.#options.disk, this.#options.path);
    this.#applyLimit();
  }

  /**
   * Moves whole files, and copies byte ranges of files, into a new quarantine directory. The result is durable when the promise resolves.
   * The caller must then shorten or overwrite the source files of the byte ranges.
   * @returns undefined if the disk is full. Some of the files may have been moved
   * @throws DiskError, FailedWriteError
   */
  async add(owner: Owner, reason: string, { files = [], ranges = [], ...marks }: Content): Promise<QuarantineItem | undefined> {
    const { disk } = this.#options;
    const path = `${this.#options.path}/${this.nameFor(owner)}`;
    let moved = 0;
    try {
      disk.makeDirectory(path);
      this.mark(path, marks);
      for (const range of ranges) await copyRange(disk, range, `${path}/${baseName(range.path)}.from-byte-${range.from}`);
      // The directory must be on disk before files are moved into it.
      await this.#sync(this.#options.path);
      // Add a suffix, so that Apache Kafka neither loads nor truncates the files.
      for (; moved < files.length; moved++) disk.rename(files[moved]!, `${path}/${baseName(files[moved]!)}.from-byte-0`);
    } catch (error) {
      if (moved === 0) disk.removeDirectory(path);
      else this.added(path, reason);
      if (error instanceof DiskError && error.isDiskFull) return undefined;
      throw error;
    }
    for (const directory of new Set([path, ...files.map((file) => file.slice(0, file.lastIndexOf('/')))])) await this.#sync(directory);
    return this.added(path, reason);
  }

  /** Stores what is known about the records in a directory. Call this before {@link added}. */
  mark(path: string, { keptFor, isLoss, isPrecaution }: Marks): void {
    const { disk } = this.#options;
    if (keptFor !== undefined) writeNote(disk, `${path}/${ownFiles.quarantineKeep}`, keptFor);
    if (isLoss) writeNote(disk, `${path}/${ownFiles.quarantineLoss}`, '');
    if (isPrecaution) writeNote(disk, `${path}/${ownFiles.quarantinePrecaution}`, '');
  }

  /** Returns an unused name for a directory. To quarantine a whole partition, durably rename its directory, then call {@link added}. */
  nameFor({ topic, partition }: Owner): string {
    const { clock, random } = this.#options;
    // Use a timestamp after that of the newest directory, so that the ids stay in order even if the clock is set back.
    const timeMs = Math.max(Math.trunc(clock.now()), (this.#items.at(-1)?.timeMs ?? 0) + 1);
    return strayPartitionDirectoryName(topic, partition, timeMs.toString(16).padStart(timeDigits, '0') + random.bytes(2).toString('hex'));
  }

  /** Logs a new quarantine directory, and adds it to the list. Its name must come from {@link nameFor}. */
  added(path: string, reason: string): QuarantineItem {
    const { disk, logger } = this.#options;
    const item = { ...readItem(disk, path)!, reason };
    writeNote(disk, `${path}/${ownFiles.quarantineReason}`, reason);
    this.#items.push(item);
    this.addedBytes += item.bytes;
    const fields = { partition: item.partition, directory: path, bytes: item.bytes };
    logger[item.isPrecaution ? 'info' : 'warn'](fields, `set aside bytes that cannot be used: ${reason}`);
    this.#applyLimit();
    return item;
  }

  /** Removes the quarantine directories of a partition that was deleted or moved to another broker. @param partition such as `orders-3` */
  removeItemsOf(partition: string, deletedTopicId?: string): void {
    const isRemoved = (item: QuarantineItem) =>
      item.partition === partition && (item.keptFor === undefined || item.keptFor === deletedTopicId);
    for (const item of this.#items) if (isRemoved(item)) this.#options.remove(item.path);
    this.#items = this.#items.filter((item) => !isRemoved(item));
  }

  /** Precautions have their own limits, so that the leftovers of crashes never displace a corrupt log. */
  #applyLimit(): void {
    // Avoid the disk accesses of `items` if possible, because one crash can add hundreds of directories.
    if (this.#items.length <= maxPrecautions && sumBytes(this.#items) <= this.#options.maxBytes) return;
    const { items } = this;
    this.#removeOldest(
      items.filter(({ keptFor }) => keptFor === undefined),
      Number.POSITIVE_INFINITY,
    );
    this.#removeOldest(
      items.filter(({ isPrecaution }) => isPrecaution),
      maxPrecautions,
    );
  }

  #removeOldest(items: readonly QuarantineItem[], maxCount: number): void {
    const { logger, maxBytes, remove } = this.#options;
    let bytes = sumBytes(items);
    for (const [index, oldest] of items.entries()) {
      const fits = bytes <= maxBytes || (oldest.bytes > maxBytes && bytes - oldest.bytes <= maxBytes);
      if (fits && items.length - index <= maxCount) return;
      this.#items.splice(this.#items.indexOf(oldest), 1);
      bytes -= oldest.bytes;
      const limit = fits ? `more than ${maxCount} directories` : 'log.set.aside.bytes';
      logger[oldest.isPrecaution ? 'info' : 'warn'](
        { directory: oldest.path, bytes: oldest.bytes },
        `removing the oldest bytes that were set aside: ${limit}`,
      );
      remove(oldest.path);
    }
  }

  #sync(directory: string): Promise<void> {
    return fsync(directory, () => this.#options.disk.syncDirectory(directory));
  }
}

/** Lists what this program has quarantined in a data directory, oldest first. Ignores the `-stray` directories of Apache Kafka. */
export function listQuarantine(disk: Disk, dataDirectory: string): QuarantineItem[] {
  const items = disk.list(dataDirectory).flatMap((name) => readItem(disk, `${dataDirectory}/${name}`) ?? []);
  return items.sort((a, b) => a.timeMs - b.timeMs);
}

function readItem(disk: Disk, path: string): QuarantineItem | undefined {
  const name = parseStrayDirectoryName(baseName(path));
  const stat = name && disk.stat(path);
  if (!name || stat?.kind !== 'directory') return undefined;
  const timeMs = name.uniqueId.length > timeDigits ? Number.parseInt(name.uniqueId.slice(0, timeDigits), 16) : Math.trunc(stat.modifiedMs);
  const content: { bytes: number; reason: string; keptFor?: string; isLoss: boolean; isPrecaution?: boolean } = {
    bytes: 0,
    reason: '',
    isLoss: false,
  };
  try {
    for (const file of disk.list(path)) {
      if (file === ownFiles.quarantineReason) content.reason = disk.readFile(`${path}/${file}`).toString('utf8').trim();
      else if (file === ownFiles.quarantineKeep) content.keptFor = disk.readFile(`${path}/${file}`).toString('utf8').trim();
      else if (file === ownFiles.quarantineLoss) content.isLoss = true;
      else if (file === ownFiles.quarantinePrecaution) content.isPrecaution = true;
      else content.bytes += disk.stat(`${path}/${file}`)?.size ?? 0;
    }
  } catch (error) {
    // Ignore a disk error, because an unreadable directory may be the reason why the partition was quarantined.
    if (!(error instanceof DiskError)) throw error;
  }
  return { path, partition: name.partition, timeMs, ...content };
}

/** Writes a text file into a quarantine directory. Ignores errors, because the broker also logs the reason for the quarantine. */
function writeNote(disk: Disk, path: string, text: string): void {
  try {
    disk.append(path, Buffer.from(`${text}\n`));
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
  }
}

async function copyRange(disk: Disk, { path, from, to }: ByteRange, copyPath: string): Promise<void> {
  const source = disk.open(path, 'read');
  try {
    const copy = disk.open(copyPath, 'create');
    try {
      for (let at = from; at < to; at += copiedAtOnce) copy.write([await source.read(at, Math.min(copiedAtOnce, to - at))], copy.size);
      await fsync(copyPath, () => copy.sync());
    } finally {
      copy.close();
    }
  } finally {
    source.close();
  }
}

/** Whether a path exists. Also true if a disk error prevents the check. */
function exists(disk: Disk, path: string): boolean {
  try {
    return disk.stat(path) !== undefined;
  } catch (error) {
    if (error instanceof DiskError) return true;
    throw error;
  }
}

function sumBytes(items: readonly QuarantineItem[]): number {
  return items.reduce((sum, { bytes }) => sum + bytes, 0);
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
