import { type Clock, type Disk, DiskError, type Timer } from '#platform';
import { firstIndexWhere } from '#util';

/** Time until the next attempt to remove a file that another program keeps open. */
const busyFileDelayMs = 300_000;

export interface PendingRemoval {
  /** Path of a file, or of a directory that is removed with its content. */
  readonly path: string;
  readonly delayMs: number;
  /** The space that the removal frees. Default: 0. */
  readonly bytes?: number;
  /** Called right before the removal. The file stays if this returns false. */
  readonly isWanted?: () => boolean;
  readonly failed: (error: unknown) => void;
}

export interface DelayedRemovalsOptions {
  readonly disk: Pick<Disk, 'removeInBackground'>;
  readonly clock: Clock;
  /** How much space the waiting files may take. Above it, all delays end. Default: no limit. */
  readonly maxBytes?: () => number;
}

interface ScheduledRemoval extends PendingRemoval {
  readonly dueAt: number;
}

/**
 * Removes the files of deleted partitions and segments after file.delete.delay.ms. Removes one file at a time without blocking the event
 * loop, so that deleting a topic with thousands of partitions does not delay other topics. If the broker stops earlier, the files are
 * removed after its next start.
 */
export class DelayedRemovals {
  readonly #disk: Pick<Disk, 'removeInBackground'>;
  readonly #clock: Clock;
  /** Removals that wait for the end of their delay, the earliest first. */
  #waiting: ScheduledRemoval[] = [];
  readonly #maxBytes: () => number;
  #waitingBytes = 0;
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #stopped = false;

  constructor({ disk, clock, maxBytes = () => Number.POSITIVE_INFINITY }: DelayedRemovalsOptions) {
    this.#maxBytes = maxBytes;
    this.#disk = disk;
    this.#clock = clock;
  }

  add(removal: PendingRemoval): void {
    if (this.#stopped) return;
    const dueAt = this.#clock.monotonic() + removal.delayMs;
    const index = firstIndexWhere(this.#waiting.length, (at) => this.#waiting[at]!.dueAt > dueAt);
    this.#waiting.splice(index, 0, { ...removal, dueAt });
    this.#waitingBytes += removal.bytes ?? 0;
    if (index === 0 && this.#running === undefined) this.#wait();
    this.checkSize();
  }

  /** Whether further files of this size could wait for their delay. */
  hasRoomFor(bytes: number): boolean {
    return this.#waitingBytes + bytes <= this.#maxBytes();
  }

  /** Ends all delays if the waiting files take too much space. */
  checkSize(): void {
    if (this.#waitingBytes > 0 && !this.hasRoomFor(0)) this.removeNow();
  }

  /** Ends the delay of all waiting removals. */
  removeNow(): void {
    const dueAt = this.#clock.monotonic();
    this.#waiting = this.#waiting.map((removal) => ({ ...removal, dueAt, bytes: 0 }));
    this.#waitingBytes = 0;
    if (this.#running === undefined) this.#wait();
  }

  /** Stops removing files. Resolves when the removal that is in progress has finished. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#waiting = [];
    await this.#running;
  }

  #wait(): void {
    this.#timer?.cancel();
    const [next] = this.#waiting;
    if (next === undefined || this.#stopped) return;
    this.#timer = this.#clock.after(Math.max(0, next.dueAt - this.#clock.monotonic()), () => {
      this.#running = this.#removeDue().finally(() => {
        this.#running = undefined;
        this.#wait();
      });
    });
  }

  async #removeDue(): Promise<void> {
    const now = this.#clock.monotonic();
    while (this.#waiting.length > 0 && this.#waiting[0]!.dueAt <= now) {
      const removal = this.#waiting.shift()!;
      const { path, bytes = 0, isWanted, failed } = removal;
      this.#waitingBytes -= bytes;
      if (isWanted?.() === false) continue;
      try {
        await this.#disk.removeInBackground(path);
      } catch (error) {
        // Retry later if the file is busy. A backup program may keep a file open for hours.
        if (error instanceof DiskError && error.isBusy) this.add({ ...removal, bytes: 0, delayMs: busyFileDelayMs });
        else failed(error);
      }
    }
  }
}
