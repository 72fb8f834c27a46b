import { createDiskError } from '#platform/create-disk-error.ts';
import { SeededRandom } from '#platform/seeded-random.ts';
import { DiskFaults, type DiskOperation } from './disk-faults.ts';
import { DiskImage } from './disk-image.ts';
import { type DiskPersonality, type DiskPersonalityName, diskPersonalities } from './disk-personality.ts';
import { VirusScanner } from './virus-scanner.ts';

/** Maximum delay of a slow disk. Drivers of real disks report a timeout after about this time. */
const maxDelayMs = 30_000;

/** Delay of a disk operation in milliseconds: `minMs` plus a random part whose mean is `meanMs`. */
export interface DiskDelay {
  minMs: number;
  meanMs: number;
}

export interface SimulatedDiskOptions {
  /** Default: {@link SharedDiskState.defaultPersonality} */
  personality?: DiskPersonalityName;
  /** Random numbers for crashes and delays. */
  random?: SeededRandom;
  /** Returns the wall-clock time for `modifiedMs`. Default: always 0 */
  nowMs?: () => number;
  /** Calls `callback` after a delay. By default, reads and syncs complete immediately. */
  schedule?: (delayMs: number, callback: () => void) => void;
  syncDelay?: DiskDelay;
  readDelay?: DiskDelay;
  /** Disk size in bytes. Default: unlimited */
  capacityBytes?: number;
  /** Whether to support simulated power failures, which needs more memory. Default: true */
  crashable?: boolean;
}

/** Content, injected faults and delays of a simulated disk. Successive processes on a host share this state. */
export class SharedDiskState {
  /**
   * The operating system whose file system rules a simulated disk follows by default. Only test setup code changes this, to run existing
   * tests under the rules of another system.
   */
  static defaultPersonality: DiskPersonalityName = 'linux';
  readonly personality: DiskPersonality;
  readonly scanner: VirusScanner;
  readonly image: DiskImage;
  readonly faults = new DiskFaults();
  readonly random: SeededRandom;
  readonly nowMs: () => number;
  capacityBytes: number | undefined;
  /** Factor by which the delay of reads and syncs is multiplied. The resulting delay is capped at {@link maxDelayMs}. */
  slowness = 1;
  readonly #schedule: SimulatedDiskOptions['schedule'];
  readonly #delays: Record<'sync' | 'read', DiskDelay>;

  constructor(options: SimulatedDiskOptions) {
    this.personality = diskPersonalities[options.personality ?? SharedDiskState.defaultPersonality];
    this.image = new DiskImage(options.crashable ?? true, this.personality.ignoresCase);
    this.random = options.random ?? new SeededRandom('disk');
    this.scanner = new VirusScanner(this.random.fork('scanner'), this.personality.scanProbability);
    this.nowMs = options.nowMs ?? (() => 0);
    this.capacityBytes = options.capacityBytes;
    this.#schedule = options.schedule;
    this.#delays = {
      sync: options.syncDelay ?? { minMs: 0.2, meanMs: 0.8 },
      read: options.readDelay ?? { minMs: 0.05, meanMs: 0.1 },
    };
  }

  /**
   * Waits for the simulated delay of a read or sync, and then calls `finish`. The promise resolves with the result of `finish`, or rejects
   * with its error.
   */
  afterDelay<T>(operation: 'sync' | 'read', path: string, finish: () => T): Promise<T> {
    const stallMs = this.faults.nextStallMs(operation, path);
    const schedule = this.#schedule;
    if (!schedule) return new Promise((resolve) => resolve(finish()));
    const { minMs, meanMs } = this.#delays[operation];
    const extraMs = operation === 'sync' ? this.personality.extraSyncMs : 0;
    const delayMs = Math.min((minMs + this.random.exponential(meanMs)) * this.slowness, maxDelayMs) + extraMs + stallMs;
    return new Promise<T>((resolve, reject) => {
      schedule(delayMs, () => {
        try {
          resolve(finish());
        } catch (error) {
          reject(error);
        }
      });
    });
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => (this.#schedule ? this.#schedule(delayMs, resolve) : resolve()));
  }

  /** @throws DiskError if a test has injected a fault for this operation */
  throwInjectedFault(operation: DiskOperation, path: string): void {
    const code = this.faults.nextFailureCode(operation, path);
    if (code !== undefined) throw createDiskError(code, path, operation);
  }

  /** Free space in bytes. */
  get freeBytes(): number {
    return this.capacityBytes === undefined ? Number.POSITIVE_INFINITY : Math.max(0, this.capacityBytes - this.image.usedBytes);
  }
}
