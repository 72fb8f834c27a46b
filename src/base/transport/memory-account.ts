import { queueMicrotask, type Scheduler } from '#platform';
import { BoundedMap } from '#util';

/** A reservation above this size counts as large. Large reservations must leave a quarter of the account free for smaller reservations. */
const largeReservationBytes = 1.5 * 1024 * 1024;

/**
 * Divisor for the per-user limit: one user may hold at most two thirds of a memory account. The remaining third is enough for the largest
 * reservation of another user.
 */
export const sharesPerAccount = 1.5;

/**
 * Maximum number of cached per-user shares. After a share is evicted, running requests keep using it. So the user can have two shares for a
 * while.
 */
const maxShares = 10_000;

interface WaitingReservation {
  readonly bytes: number;
  readonly onReserved: () => void;
}

/**
 * A pool of memory in the `MemoryBudget`, or one user's share of such a pool. It counts the bytes in use. While the account is full, large
 * reservations wait. They are granted in the order of arrival, but smaller reservations may overtake them. Waiting users are served
 * round-robin.
 */
export class MemoryAccount {
  readonly limitBytes: number;
  readonly #scheduler: Scheduler | undefined;
  /** The parent account if this is a share; otherwise this account itself. */
  #whole: MemoryAccount = this;
  #shares: BoundedMap<string, MemoryAccount> | undefined;
  /** The accounts that have waiting reservations, in round-robin order. They can be this account itself and its per-user shares. */
  readonly #contenders = new Set<MemoryAccount>();
  #usedBytes = 0;
  readonly #waitingLarge = new Set<WaitingReservation>();
  readonly #waitingSmall = new Set<WaitingReservation>();
  #isGranting = false;

  /**
   * @param scheduler spreads the requests that resume after waiting for memory over several ticks. Without a scheduler, they all resume in
   * one tick
   */
  constructor(limitBytes: number, scheduler?: Scheduler) {
    this.limitBytes = limitBytes;
    this.#scheduler = scheduler;
  }

  /**
   * Returns the share of this account that one user may hold. The rest of the account always stays available to other users. If {@link add}
   * exceeds the share, the excess blocks only this user.
   */
  shareOf(user: string): MemoryAccount {
    this.#shares ??= new BoundedMap(maxShares);
    let share = this.#shares.get(user);
    if (share === undefined) {
      this.#shares.set(user, (share = new MemoryAccount(Math.ceil(this.limitBytes / sharesPerAccount))));
      share.#whole = this;
    }
    return share;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /**
   * Number of reservations that are waiting for this account's memory. If the account is a user's share, the count includes other users'
   * reservations that wait for the parent account.
   */
  get waitingCount(): number {
    let count = 0;
    for (const account of this.#whole.#contenders)
      if (account === this || this.#whole === this || account.#waitsForWhole) count += account.#ownWaitingCount;
    return count;
  }

  /**
   * Whether more than half of this account is in use. For a user's share, also true if the parent account is nearly full: its free memory
   * is less than a quarter of the share.
   */
  get isScarce(): boolean {
    return this.#usedBytes > this.limitBytes / 2 || this.#whole.#usedBytes > this.#whole.limitBytes - this.limitBytes / 4;
  }

  get isFull(): boolean {
    return this.#usedBytes >= this.limitBytes || this.#whole.#usedBytes >= this.#whole.limitBytes;
  }

  /** Counts memory that is in use already, even if this exceeds the limit. */
  add(bytes: number): void {
    const { limitBytes } = this;
    const before = this.#usedBytes;
    this.#usedBytes += bytes;
    if (this.#whole !== this) this.#whole.#usedBytes += Math.min(this.#usedBytes, limitBytes) - Math.min(before, limitBytes);
  }

  release(bytes: number): void {
    this.add(-bytes);
    const whole = this.#whole;
    if (!whole.#isGranting && whole.#contenders.size > 0) void whole.#grantWaiting();
  }

  /**
   * Returns the bytes to reserve for a request: its size, capped at half of the account. So the largest requests run one at a time, and
   * leave room for smaller requests. Bytes above the cap are not counted here, but the request size limits still apply.
   */
  chargeFor(bytes: number): number {
    return Math.min(bytes, this.limitBytes / 2);
  }

  /** Reserves memory if there is enough. */
  tryReserve(bytes: number): boolean {
    if (!this.#fits(bytes) || (isLarge(bytes) && this.#waitingLarge.size > 0)) return false;
    this.add(bytes);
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
    this.#whole.#contenders.add(this);
    // When a waiting reservation is cancelled, still call `release`, with 0 bytes. The next reservation in the queue may now fit.
    return () => this.release(this.#dequeue(queue, waiting) ? 0 : bytes);
  }

  get #ownWaitingCount(): number {
    return this.#waitingLarge.size + this.#waitingSmall.size;
  }

  /**
   * Whether a reservation of this user is waiting only because the parent account is full. Such a reservation would fit into the user's own
   * share.
   */
  get #waitsForWhole(): boolean {
    return [this.#waitingLarge, this.#waitingSmall].some(([first]) => first !== undefined && this.#fitsOwnLimit(first.bytes));
  }

  #fits(bytes: number): boolean {
    return this.#fitsOwnLimit(bytes) && this.#whole.#usedBytes + this.chargeFor(bytes) <= this.#whole.limitBytes;
  }

  /**
   * Whether a reservation fits within this account's own limit. A reservation is charged at most half of that limit. Without this cap, the
   * largest requests could never be read while other requests are in progress.
   */
  #fitsOwnLimit(bytes: number): boolean {
    return this.#usedBytes + this.chargeFor(bytes) <= (isLarge(bytes) ? this.limitBytes * 0.75 : this.limitBytes);
  }

  async #grantWaiting(): Promise<void> {
    this.#isGranting = true;
    do await this.#scheduler?.pause();
    while (this.#grantNext());
    this.#isGranting = false;
  }

  /**
   * Grants one waiting reservation, and moves its user to the end of the round-robin order. Returns false if no waiting reservation fits.
   */
  #grantNext(): boolean {
    for (const account of this.#contenders) {
      if (!account.#grantFirst(account.#waitingLarge) && !account.#grantFirst(account.#waitingSmall)) continue;
      if (this.#contenders.delete(account)) this.#contenders.add(account);
      return true;
    }
    return false;
  }

  /** Grants the first reservation of a queue. Returns false if the queue is empty, or if the reservation does not fit. */
  #grantFirst(queue: Set<WaitingReservation>): boolean {
    const [waiting] = queue;
    if (waiting === undefined || this.isFull || !this.#fits(waiting.bytes)) return false;
    this.#dequeue(queue, waiting);
    this.add(waiting.bytes);
    queueMicrotask(waiting.onReserved);
    return true;
  }

  #dequeue(queue: Set<WaitingReservation>, waiting: WaitingReservation): boolean {
    const wasWaiting = queue.delete(waiting);
    if (this.#ownWaitingCount === 0) this.#whole.#contenders.delete(this);
    return wasWaiting;
  }
}

function isLarge(bytes: number): boolean {
  return bytes > largeReservationBytes;
}
