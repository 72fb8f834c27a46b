import type { Disk } from '#platform';
import { type PartitionOffset, readOffsetCheckpoint, writeOffsetCheckpoint } from '../format/checkpoint-files.ts';

/** A checkpoint file of a data directory with one offset per partition, in Kafka's format. */
export class OffsetCheckpoint {
  /** Whether the checkpoint file was missing or corrupt at startup. If so, a missing entry says nothing about its partition. */
  readonly wasMissing: boolean;
  readonly #disk: Disk;
  readonly #path: string;
  readonly #atStartup = new Map<string, PartitionOffset>();
  readonly #preserved = new Map<string, PartitionOffset>();
  /** The entries of the last successful write. The file on disk contains either these entries or those in {@link #unconfirmed}. */
  #written: readonly PartitionOffset[];
  /** The entries of a write that is in progress or has failed; undefined if there is none. */
  #unconfirmed: readonly PartitionOffset[] | undefined;
  /** The partitions that the file may contain. Created when {@link has} is called. */
  #keys: ReadonlySet<string> | undefined;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
    const entries = readOffsetCheckpoint(disk, path);
    this.wasMissing = entries === undefined;
    // If the checkpoint file is missing, write it even if there are no entries, so that the next start can rely on the file.
    if (this.wasMissing) this.#unconfirmed = [];
    this.#written = entries ?? [];
    for (const entry of this.#written) this.#atStartup.set(keyOf(entry), entry);
  }

  /** The entries that the checkpoint file contained at startup. */
  get entriesAtStartup(): Iterable<PartitionOffset> {
    return this.#atStartup.values();
  }

  /** The entry of a partition that the checkpoint file contained at startup. */
  find(topic: string, partition: number): PartitionOffset | undefined {
    return this.#atStartup.get(keyOf({ topic, partition }));
  }

  /**
   * Keeps the entry of a corrupt partition unchanged whenever the checkpoint file is written. Without the old recovery point, the next
   * start would mistake the corruption for an interrupted write, and truncate the log.
   */
  preserveEntry(topic: string, partition: number): void {
    const key = keyOf({ topic, partition });
    const entry = this.#atStartup.get(key);
    if (entry) this.#preserved.set(key, entry);
  }

  /** Stops preserving the checkpoint entry of a corrupt partition. Call this when the partition's log was deleted or renamed. */
  stopPreservingEntry(topic: string, partition: number): void {
    this.#preserved.delete(keyOf({ topic, partition }));
  }

  /** Whether the checkpoint file on disk may have an entry for the partition, now or after the write that is in progress. */
  has(topic: string, partition: number): boolean {
    this.#keys ??= new Set([...this.#written, ...(this.#unconfirmed ?? [])].map(keyOf));
    return this.#keys.has(keyOf({ topic, partition }));
  }

  /**
   * Writes and fsyncs the checkpoint file, unless it already contains the same offsets. For an unchanged entry, pass the same object as in
   * the previous call. This keeps the comparison fast with thousands of partitions.
   */
  async write(current: readonly PartitionOffset[]): Promise<void> {
    const entries = [...current, ...this.#preserved.values()];
    const isWritten = this.#unconfirmed === undefined && entries.length === this.#written.length;
    if (isWritten && entries.every((entry, index) => isSameEntry(entry, this.#written[index]!))) return;
    this.#unconfirmed = entries;
    this.#keys = undefined;
    await writeOffsetCheckpoint(this.#disk, this.#path, entries);
    this.#written = entries;
    this.#unconfirmed = undefined;
    this.#keys = undefined;
  }
}

function keyOf({ topic, partition }: { topic: string; partition: number }): string {
  return `${topic} ${partition}`;
}

function isSameEntry(one: PartitionOffset, other: PartitionOffset): boolean {
  if (one === other) return true;
  const hasSameStamp = one.stamp?.topicId === other.stamp?.topicId && one.stamp?.epoch === other.stamp?.epoch;
  return hasSameStamp && one.offset === other.offset && one.partition === other.partition && one.topic === other.topic;
}
