import { createDiskError } from '#platform/create-disk-error.ts';
import type { SeededRandom } from '#platform/seeded-random.ts';

/**
 * A simulated virus scanner. It opens files at random, so that operations on these files fail for a while. The length of a scan is measured
 * in failed attempts, so the scanner needs no clock.
 */
export class VirusScanner {
  readonly #random: SeededRandom;
  readonly #probability: number;
  /** How many more attempts fail, by path. */
  readonly #failures = new Map<string, number>();

  constructor(random: SeededRandom, probability: number) {
    this.#random = random;
    this.#probability = probability;
  }

  /** @throws DiskError EPERM or EBUSY while the scanner has the file open */
  throwIfScanning(path: string, doing: string): void {
    const left = this.#failures.get(path) ?? this.#drawFailures();
    if (left === 0) {
      this.#failures.delete(path);
      return;
    }
    this.#failures.set(path, left - 1);
    throw createDiskError(this.#random.chance(0.5) ? 'EPERM' : 'EBUSY', path, doing);
  }

  /**
   * Randomly chooses how many attempts fail because of a scan. Most scans last the equivalent of a few milliseconds. One scan in ten lasts
   * up to a second.
   */
  #drawFailures(): number {
    if (!this.#random.chance(this.#probability)) return 0;
    return 1 + this.#random.below(this.#random.chance(0.1) ? 25 : 4);
  }
}
