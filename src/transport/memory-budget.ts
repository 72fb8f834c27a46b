import { queueMicrotask, type Scheduler } from '#platform';
import { EvictingAccount, evictLargest, evictOldest } from './evicting-account.ts';

/** Requests up to this size are read even if the memory budget is used up, so that small requests always get through. */
export const smallRequestBytes = 64 * 1024;

/** Reservations above this size are large: they must leave a quarter of the account free for smaller ones. */
const largeReservationBytes = 1.5 * 1024 * 1024;

/** One batch can get half of it, which is enough for the largest record that HTTP returns. */
const minDecompressionBytes = 80 * 1024 * 1024;

/**
 * Memory budget of a broker for requests and responses. Kafka requests, Kafka responses and HTTP bodies have separate accounts, so that
 * none of them can block the others.
 */
export class MemoryBudget {
  readonly limitBytes: number;
  /** Kafka requests, until they are handled. */
  readonly requests: MemoryAccount;
  /** The received parts of large Kafka requests that have no reservation in `requests` yet. Nobody waits for this memory. */
  readonly incomplete: MemoryAccount;
  /** The objects that Kafka requests with long lists decode to. A request that waits here already holds memory of `requests`. */
  readonly decoded: MemoryAccount;
  /** Kafka responses, from reading the records until the client has received them. */
  readonly responses: MemoryAccount;
  /**
   * Closes connections if their responses take twice as much memory as `responses` allows. A Fetch reserves its memory first, but the size
   * of other responses is known only when they exist.
   */
  readonly unread: EvictingAccount;
  /** Bodies of HTTP requests and responses. */
  readonly http: MemoryAccount;
  /** Kafka requests and responses of connections that have not logged in. They count towards no account. */
  readonly logins: EvictingAccount;
  /** Decompression and recompression, in addition to {@link limitBytes}. This work holds request memory, so it must not wait for that. */
  readonly decompression: MemoryAccount;

  /** @param scheduler see {@link MemoryAccount} */
  constructor(limitBytes: number, scheduler?: Scheduler) {
    this.limitBytes = limitBytes;
    this.requests = new MemoryAccount(limitBytes / 2, scheduler);
    this.incomplete = new MemoryAccount(limitBytes / 8);
    this.decoded = new MemoryAccount(limitBytes / 4, scheduler);
    this.responses = new MemoryAccount(limitBytes / 4, scheduler);
    this.unread = new EvictingAccount('unread', limitBytes / 2, evictOldest);
    this.http = new MemoryAccount(limitBytes / 4, scheduler);
    this.logins = new EvictingAccount('logins', limitBytes / 16, evictLargest);
    this.decompression = new MemoryAccount(Math.max(limitBytes, minDecompressionBytes), scheduler);
  }
}

interface WaitingReservation {
  readonly bytes: number;
  readonly onReserved: () => void;
}

/**
 * One part of the {@link MemoryBudget}. Counts the bytes in use. Large reservations wait while the account is full. They are granted in the
 * order of arrival, but smaller reservations may overtake them.
 */
export class MemoryAccount {
  readonly limitBytes: number;
  readonly #scheduler: Scheduler | undefined;
  #usedBytes = 0;
  readonly #waitingLarge = new Set<WaitingReservation>();
  readonly #waitingSmall = new Set<WaitingReservation>();
  #isGranting = false;

  /** @param scheduler paces the requests that resume after a wait for memory. Without it, they all resume in one tick */
  constructor(limitBytes: number, scheduler?: Scheduler) {
    this.limitBytes = limitBytes;
    this.#scheduler = scheduler;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Number of reservations that wait for free memory. */
  get waitingCount(): number {
    return this.#waitingLarge.size + this.#waitingSmall.size;
  }

  /** Whether more than half of the memory is in use. */
  get isScarce(): boolean {
    return this.#usedBytes > this.limitBytes / 2;
  }

  get isFull(): boolean {
    return this.#usedBytes >= this.limitBytes;
  }

  /** Counts memory that is in use already, even if this exceeds the limit. */
  add(bytes: number): void {
    this.#usedBytes += bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
    if (!this.#isGranting && this.waitingCount > 0) void this.#grantWaiting();
  }

  /** What to reserve for a request: at most half of the account. The largest requests then run one at a time, and smaller ones pass. */
  chargeFor(bytes: number): number {
    return Math.min(bytes, this.limitBytes / 2);
  }

  /** Reserves memory if there is enough. */
  tryReserve(bytes: number): boolean {
    if (!this.#fits(bytes) || (isLarge(bytes) && this.#waitingLarge.size > 0)) return false;
    this.#usedBytes += bytes;
    return true;
  }

  /**
   * Reserves memory. If there is not enough, waits and then calls `onReserved`.
   * @returns undefined if the memory was reserved immediately. Otherwise a function that cancels the reservation, even after it was granted
   */
  reserve(bytes: number, onReserved: () => void): (() => void) | undefined {
    if (this.tryReserve(bytes)) return undefined;
    const waiting = { bytes, onReserved };
    const queue = isLarge(bytes) ? this.#waitingLarge : this.#waitingSmall;
    queue.add(waiting);
    // Release even 0 bytes, because the next reservation in the queue may fit.
    return () => this.release(queue.delete(waiting) ? 0 : bytes);
  }

  /**
   * Whether the account has room for a reservation. A reservation of more than half of the account needs only half of the account.
   * Otherwise, the largest requests could never be read while other requests are in progress.
   */
  #fits(bytes: number): boolean {
    const limit = isLarge(bytes) ? this.limitBytes * 0.75 : this.limitBytes;
    return this.#usedBytes + this.chargeFor(bytes) <= limit;
  }

  async #grantWaiting(): Promise<void> {
    this.#isGranting = true;
    do await this.#scheduler?.pause();
    while (this.#grantFirst(this.#waitingLarge) || this.#grantFirst(this.#waitingSmall));
    this.#isGranting = false;
  }

  /** Grants the first reservation of a queue. Returns false if there is none, or no room for it. */
  #grantFirst(queue: Set<WaitingReservation>): boolean {
    const [waiting] = queue;
    if (waiting === undefined || this.isFull || !this.#fits(waiting.bytes)) return false;
    queue.delete(waiting);
    this.#usedBytes += waiting.bytes;
    queueMicrotask(waiting.onReserved);
    return true;
  }
}

function isLarge(bytes: number): boolean {
  return bytes > largeReservationBytes;
}
