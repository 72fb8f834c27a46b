import type { Disk, Random } from '#platform';
import { ownFiles } from '../format/own-files.ts';

const maxBallastBytes = 1024 * 1024;
/** Maximum size of the ballast file, as a share of the disk volume. */
const maxShareOfVolume = 1 / 64;

/**
 * A file of random bytes that reserves disk space. When the disk has no space left, the broker deletes this file. The freed space is enough
 * to replicate the metadata log and to shut down cleanly.
 */
export class BallastFile {
  readonly #disk: Disk;
  readonly #random: Random;
  readonly #path: string;
  /** Size of the file; undefined if it does not exist. */
  #bytes: number | undefined;

  constructor(disk: Disk, random: Random, directory: string) {
    this.#disk = disk;
    this.#random = random;
    this.#path = `${directory}/${ownFiles.ballast}`;
    this.#bytes = disk.stat(this.#path)?.size;
  }

  get exists(): boolean {
    return this.#bytes !== undefined;
  }

  /** Size of the file; 0 if it does not exist. */
  get bytes(): number {
    return this.#bytes ?? 0;
  }

  /** Returns the size that the ballast file should have on a volume of `totalBytes` bytes. */
  sizeForVolume(totalBytes: number): number {
    return Math.min(maxBallastBytes, Math.floor(totalBytes * maxShareOfVolume));
  }

  create(bytes: number): void {
    this.#bytes = bytes;
    try {
      const file = this.#disk.open(this.#path, 'create');
      // Write random bytes, because some file systems use no space for zeros.
      file.write([this.#random.bytes(bytes)], 0);
      file.close();
    } catch {
      this.remove();
    }
  }

  /** Deletes the ballast file. @returns whether it existed */
  remove(): boolean {
    if (!this.exists) return false;
    this.#bytes = undefined;
    try {
      this.#disk.remove(this.#path);
    } catch {
      // Ignore the error. If the disk does not accept deletions, the caller's next write fails and reports the cause.
    }
    return true;
  }
}
