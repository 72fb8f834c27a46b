import type { Disk, DiskFile } from '#platform';
import { deletedSuffix, segmentFileName } from '../format/file-names.ts';

/** The `.snapshot` files of one log. New snapshots stay in memory until the next sync. All methods throw DiskError. */
export class SnapshotFiles {
  readonly #disk: Disk;
  readonly #directory: string;
  /**
   * The snapshots by offset. The value is the content of a snapshot that is not written yet, or undefined for a snapshot that is written.
   */
  readonly #snapshots: Map<bigint, Buffer | undefined>;

  constructor(disk: Disk, directory: string, offsets: readonly bigint[]) {
    this.#disk = disk;
    this.#directory = directory;
    this.#snapshots = new Map(offsets.map((offset) => [offset, undefined]));
  }

  /** The offsets of all snapshots, in ascending order. */
  get offsets(): bigint[] {
    return [...this.#snapshots.keys()].sort((a, b) => (a < b ? -1 : 1));
  }

  get hasUnwritten(): boolean {
    return [...this.#snapshots.values()].some((bytes) => bytes !== undefined);
  }

  has(offset: bigint): boolean {
    return this.#snapshots.has(offset);
  }

  add(offset: bigint, bytes: Buffer): void {
    this.#snapshots.set(offset, bytes);
  }

  read(offset: bigint): Buffer {
    return this.#snapshots.get(offset) ?? this.#disk.readFile(this.#pathOf(offset));
  }

  /** Writes the new snapshots. Adds their files to `opened`, which the caller must fsync and close. */
  write(opened: DiskFile[]): void {
    for (const [offset, bytes] of this.#snapshots) {
      if (bytes === undefined) continue;
      const file = this.#disk.open(this.#pathOf(offset), 'create');
      opened.push(file);
      file.write([bytes], 0);
      this.#snapshots.set(offset, undefined);
    }
  }

  remove(matches: (offset: bigint) => boolean): void {
    for (const offset of this.offsets.filter(matches)) {
      this.#disk.remove(this.#pathOf(offset));
      this.#snapshots.delete(offset);
    }
  }

  /** Renames the matching snapshot files with the suffix `.deleted`. @returns the new paths */
  markAsDeleted(matches: (offset: bigint) => boolean): string[] {
    return this.offsets.filter(matches).flatMap((offset) => {
      const path = this.#pathOf(offset);
      this.#snapshots.delete(offset);
      if (!this.#disk.stat(path)) return [];
      this.#disk.rename(path, path + deletedSuffix);
      return path + deletedSuffix;
    });
  }

  #pathOf(offset: bigint): string {
    return `${this.#directory}/${segmentFileName(offset, '.snapshot')}`;
  }
}
