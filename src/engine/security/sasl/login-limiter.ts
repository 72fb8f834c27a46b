import { hash } from 'node:crypto';
import type { Clock, Timer } from '#platform';
import { KafkaError } from '#protocol';
import { BoundedMap, getOrInsert } from '#util';

/** Number of wrong passwords that cause no delay. */
const burst = 10;
/** After the burst, each wrong password delays the next check by this time. */
const intervalMs = 250;
/**
 * Limits of a queue that is throttled by wrong passwords. The maximum wait is below the shortest client timeout: our own client tries the
 * next broker after 3 s.
 */
const throttledLimits = { maxWaitMs: 2_500, maxLength: 1_000 };
/**
 * Limits of a queue that is not throttled, as when many clients start together. The maximum wait is longer than a check that must wait for
 * the users to load and for a slot.
 */
const ordinaryLimits = { maxWaitMs: 15_000, maxLength: 10_000 };

/** The password was not checked, because too many logins wait. Retriable: HTTP clients get status 429, Kafka clients are disconnected. */
export class TooManyLoginsError extends KafkaError {
  constructor() {
    super('THROTTLING_QUOTA_EXCEEDED', 'Too many logins are waiting, so this one was not checked. Retry later');
  }
}

/** An attempt to log in with a password. */
export interface LoginAttempt {
  readonly user: string;
  /** Undefined with SCRAM, where the client does not send it. */
  readonly password?: string;
  /** The client's network, usually from `networkOf`. */
  readonly source: string;
  /** The connection of an HTTP request. Its next request does not wait if it repeats an accepted password. */
  readonly connection?: object;
  /** Whether the client has logged in as this user before, and cannot use this attempt to try further passwords. It does not wait. */
  readonly isRenewal?: boolean;
  /**
   * Aborts when the client's connection is closed. The attempt then leaves its queues, because its memory no longer counts against any
   * budget.
   */
  readonly signal?: AbortSignal;
}

/** Checks a password. Returns undefined or throws if the login fails. */
export type PasswordCheck<T> = () => T | undefined | Promise<T | undefined>;

/**
 * Limits how fast passwords can be guessed, in brokers and gateways. Each user has one FIFO queue per source. Attempts wait before they are
 * checked, so the wait says nothing about their password. Caches of valid passwords therefore belong inside the check.
 *
 * Queues are never evicted. A failure keeps its queue for only {@link intervalMs}, so invented user names cannot accumulate.
 */
export class LoginLimiter {
  readonly #clock: Clock;
  readonly #queues = new Map<string, LoginQueue>();
  /** The hash of the accepted user and password, by HTTP connection. */
  readonly #accepted = new WeakMap<object, string>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Number of queues in memory. */
  get size(): number {
    return this.#queues.size;
  }

  /**
   * Calls `check` when it is the turn of this attempt, and returns its result.
   * @throws TooManyLoginsError if the queue is full, or the wait is too long
   */
  async run<T>({ user, password, source, connection, isRenewal, signal }: LoginAttempt, check: PasswordCheck<T>): Promise<T | undefined> {
    const guess = password === undefined ? undefined : hash('sha256', `${user.length} ${user}${password}`);
    const isRepeated = connection !== undefined && guess !== undefined && this.#accepted.get(connection) === guess;
    // Forget the accepted password after any other attempt. Clients that share a proxy's connection could otherwise test guesses against it
    // without waiting.
    if (connection !== undefined && !isRepeated) this.#accepted.delete(connection);
    let result: T | undefined;
    try {
      result = await (isRenewal || isRepeated ? check() : this.#queueOf(user, source).run(guess, check, signal));
      return result;
    } finally {
      if (connection !== undefined && result === undefined) this.#accepted.delete(connection);
      else if (connection !== undefined && guess !== undefined) this.#accepted.set(connection, guess);
    }
  }

  /** Whether an attempt of this user from this source would have to wait. */
  delays(user: string, source: string): boolean {
    return this.#queues.get(keyOf(user, source))?.delays === true;
  }

  #queueOf(user: string, source: string): LoginQueue {
    const key = keyOf(user, source);
    return getOrInsert(this.#queues, key, () => new LoginQueue(this.#clock, () => this.#queues.delete(key)));
  }
}

/** The key contains only a hash of the name, because a client may send 512 KiB. */
function keyOf(user: string, source: string): string {
  return `${source} ${hash('sha256', user)}`;
}

interface Waiter {
  /** Monotonic time. */
  readonly queuedAt: number;
  resolve(): void;
  reject(error: Error): void;
}

/** The attempts of one user from one source, behind a token bucket. A check takes a token, and returns it if the password is right. */
class LoginQueue {
  readonly #clock: Clock;
  readonly #onIdle: () => void;
  readonly #waiting: Waiter[] = [];
  /** Hashes of the latest wrong passwords. A client that repeats an old password guesses nothing, so it takes only one token. */
  readonly #wrong = new BoundedMap<string, true>(burst);
  #running = 0;
  /** Monotonic time at which the bucket has regained the tokens of all failures. */
  #fullAt = Number.NEGATIVE_INFINITY;
  #timer: Timer | undefined;

  constructor(clock: Clock, onIdle: () => void) {
    this.#clock = clock;
    this.#onIdle = onIdle;
  }

  get delays(): boolean {
    return this.#waiting.length > 0 || this.#nextTokenAt() > this.#clock.monotonic();
  }

  async run<T>(guess: string | undefined, check: PasswordCheck<T>, signal: AbortSignal | undefined): Promise<T | undefined> {
    await this.#waitForTurn(signal);
    let result: T | undefined;
    try {
      result = await check();
      return result;
    } finally {
      this.#running -= 1;
      // Count every error as a wrong guess. Even a timeout tells the client that its password is in no cache.
      if (result === undefined) this.#countFailure(guess);
      this.#advance();
    }
  }

  /** @throws TooManyLoginsError */
  #waitForTurn(signal: AbortSignal | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const waiter = { queuedAt: this.#clock.monotonic(), resolve, reject };
    const leave = () => {
      const index = this.#waiting.indexOf(waiter);
      if (index >= 0) this.#waiting.splice(index, 1);
      reject(new TooManyLoginsError());
      this.#advance();
    };
    if (signal?.aborted || this.#waiting.length >= this.#limits.maxLength) leave();
    else {
      this.#waiting.push(waiter);
      this.#advance();
    }
    if (this.#waiting.at(-1) !== waiter) return promise;
    signal?.addEventListener('abort', leave);
    return promise.finally(() => signal?.removeEventListener('abort', leave));
  }

  /** A queue is throttled while wrong passwords have taken more than half of its tokens. */
  get #limits(): typeof ordinaryLimits {
    return this.#fullAt - this.#clock.monotonic() > (burst / 2) * intervalMs ? throttledLimits : ordinaryLimits;
  }

  #countFailure(guess: string | undefined): void {
    if (guess !== undefined) {
      if (this.#wrong.has(guess)) return;
      this.#wrong.set(guess, true);
    }
    this.#fullAt = Math.max(this.#fullAt, this.#clock.monotonic()) + intervalMs;
  }

  /** Starts the attempts that have a token, rejects those that have waited too long, and sets the timer for the next change. */
  #advance(): void {
    const now = this.#clock.monotonic();
    const waiting = this.#waiting;
    const { maxWaitMs } = this.#limits;
    while (waiting.length > 0) {
      if (this.#nextTokenAt() <= now) {
        this.#running += 1;
        waiting.shift()!.resolve();
      } else if (waiting[0]!.queuedAt + maxWaitMs <= now) waiting.shift()!.reject(new TooManyLoginsError());
      else break;
    }
    this.#timer?.cancel();
    if (waiting.length === 0 && this.#running > 0) return;
    const wakeAt = waiting.length === 0 ? this.#fullAt : Math.min(this.#nextTokenAt(), waiting[0]!.queuedAt + maxWaitMs);
    if (wakeAt <= now) this.#onIdle();
    else this.#timer = this.#clock.after(wakeAt - now, () => this.#advance());
  }

  /** Monotonic time at which the next check may start; infinite while running checks have all tokens. */
  #nextTokenAt(): number {
    return this.#running >= burst ? Number.POSITIVE_INFINITY : this.#fullAt - (burst - 1 - this.#running) * intervalMs;
  }
}
