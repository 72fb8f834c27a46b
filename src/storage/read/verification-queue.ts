import type { Segment } from '../segment/segment.ts';

/** Number of chunks that are read at the same time. Node's thread pool has four threads, and fsyncs need some of them. */
const maxRunning = 2;
/** Above this number of waiting chunks, the disk is too busy for chunks that no consumer has requested yet. */
const maxWaitingAhead = 32;
/** Maximum number of waiting chunks. This limits how long one client can delay the others. A fetch of 55 MiB (`fetch.max.bytes`) fits. */
const maxWaiting = 64;

/**
 * Runs the verifications of all logs in a data directory, a few at a time, in the order of the requests; see chunk-verifier.ts. This limits
 * their memory, however many consumers there are.
 */
export class VerificationQueue {
  /** The chunks that are waiting or running, by segment and file position. */
  readonly #pending = new Map<Segment, Map<number, Promise<void>>>();
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  /** Whether the queue has room for read-ahead chunks, which no consumer has requested yet. */
  get acceptsReadAhead(): boolean {
    return this.#waiting.length < maxWaitingAhead;
  }

  /** Whether the chunks at these file positions may be added. Chunks that are already in the queue need no room. */
  hasRoomFor(segment: Segment, positions: readonly number[]): boolean {
    const pending = this.#pending.get(segment);
    return this.#waiting.length + positions.filter((position) => !pending?.has(position)).length <= maxWaiting;
  }

  /** Calls `verify` when it is this chunk's turn. If the chunk is already in the queue, returns the earlier promise instead. */
  add(segment: Segment, position: number, verify: () => Promise<void>): Promise<void> {
    const chunks = this.#pending.get(segment) ?? new Map<number, Promise<void>>();
    let done = chunks.get(position);
    if (done !== undefined) return done;
    done = this.#run(verify).finally(() => {
      chunks.delete(position);
      if (chunks.size === 0) this.#pending.delete(segment);
    });
    this.#pending.set(segment, chunks.set(position, done));
    return done;
  }

  async #run(verify: () => Promise<void>): Promise<void> {
    if (this.#running === maxRunning) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#running++;
    try {
      await verify();
    } finally {
      const next = this.#waiting.shift();
      if (next) next();
      else this.#running--;
    }
  }
}
