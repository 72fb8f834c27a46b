import { queueMicrotask, type Scheduler } from '#platform';
import { BoundedMap } from '#util';

/** Reservations above this size are large: they must leave a quarter of the account free for smaller ones. */
const largeReservationBytes = 1.5 * 1024 * 1024;

/** The size of an account, as a multiple of the share of one user. The rest has room for the largest reservation of another user. */
export const sharesPerAccount = 1.5;

/**
 * Maximum number of remembered shares. An evicted share still works for the requests that use it, so its user has two shares for a while.
 */
const maxShares = 10_000;

interface WaitingReservation {
  readonly bytes: number;
  readonly onReserved: () => void;
}

/**
 * One part of the `MemoryBudget`, or the share of one user in it. Counts the bytes in use. Large reservations wait while the account is
 * full. They are granted in the order of arrival, but smaller reservations may overtake them. The users of an account take turns.
 */
export class MemoryAccount {
  readonly limitBytes: number;
  readonly #scheduler: Scheduler | undefined;
  /** The parent account if this is a share; otherwise this account itself. */
  #whole: MemoryAccount = this;
  #shares: BoundedMap<string, MemoryAccount> | undefined;
  /** This account and its shares, if they have waiting reservations. In the order of their turns. */
  readonly #contenders = new Set<MemoryAccount>();
  #usedBytes = 0;
  readonly #waitingLarge = new Set<WaitingReservation>();
  readonly #waitingSmall = new Set<WaitingReservation>();
  #isGranting = false;

  /** @param scheduler paces the requests that resume after a wait for memory. Without it, they all resume in one tick */
  constructor(limitBytes: number, scheduler?: Scheduler) {
    this.limitBytes = limitBytes;
    this.#scheduler = scheduler;
  }

  /**
   * Returns the part of this account that one user may hold. The rest always stays free for other users. Memory that {@link add} counts
   * above the share blocks only this user.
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
   * Number of reservations that wait for this memory. For a share, excludes reservations of other users that are blocked only by their own
   * share.
   */
  get waitingCount(): number {
    let count = 0;
    for (const account of this.#whole.#contenders)
      if (account === this || this.#whole === this || account.#waitsForWhole) count += account.#ownWaitingCount;
    return count;
  }

  /** Whether more than half of the memory is in use. */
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
   * Returns how much to reserve for a request: at most half of the account. The largest requests then run one at a time, and smaller ones
   * can pass. The request limits bound the uncharged rest.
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
    // Release even 0 bytes, because the next reservation in the queue may fit.
    return () => this.release(this.#dequeue(queue, waiting) ? 0 : bytes);
  }

  get #ownWaitingCount(): number {
    return this.#waitingLarge.size + this.#waitingSmall.size;
  }

  /** Whether a waiting reservation fits into this share, which means that it waits only for memory of other users. */
  get #waitsForWhole(): boolean {
    return [this.#waitingLarge, this.#waitingSmall].some(([first]) => first !== undefined && this.#fitsOwnLimit(first.bytes));
  }

  #fits(bytes: number): boolean {
    return this.#fitsOwnLimit(bytes) && this.#whole.#usedBytes + this.chargeFor(bytes) <= this.#whole.limitBytes;
  }

  /**
   * Whether a reservation fits into this account's own limit. It is charged at most half of the account. Otherwise, the largest requests
   * could never be read while other requests are in progress.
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

  /** Grants one reservation, and moves its user to the end of the turns. Returns false if there is no room for any. */
  #grantNext(): boolean {
    for (const account of this.#contenders) {
      if (!account.#grantFirst(account.#waitingLarge) && !account.#grantFirst(account.#waitingSmall)) continue;
      if (this.#contenders.delete(account)) this.#contenders.add(account);
      return true;
    }
    return false;
  }

  /** Grants the first reservation of a queue. Returns false if there is none, or no room for it. */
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
