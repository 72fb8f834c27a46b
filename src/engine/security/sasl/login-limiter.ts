import { hash } from 'node:crypto';
import type { Clock, Timer } from '#platform';
import { KafkaError } from '#protocol';
import { BoundedMap, getOrInsert } from '#util';

/** Number of wrong passwords that cause no delay. */
const burst = 10;
/** Once the allowed burst of wrong passwords is used up, each further wrong password delays the next check by this time. */
const intervalMs = 250;
/**
 * Limits of a login queue that is throttled after wrong passwords. The maximum wait is below the shortest client timeout, which is 3 s in
 * this project's own client.
 */
const throttledLimits = { maxWaitMs: 2_500, maxLength: 1_000 };
/**
 * Limits of a login queue that is not throttled, for example when many clients start together. The maximum wait must cover the slowest
 * password check. A check can be slow because it waits for the users to load, and for other key derivations to finish.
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
  /** The password. Undefined with SCRAM, where the client does not send the password. */
  readonly password?: string;
  /** The client's network, usually from `networkOf`. */
  readonly source: string;
  /**
   * The connection of an HTTP request. If the next request on this connection repeats the accepted password, that request does not wait.
   */
  readonly connection?: object;
  /**
   * Whether this attempt is a re-authentication, which does not wait. The client has already logged in as this user, and cannot use the
   * attempt to guess other passwords.
   */
  readonly isRenewal?: boolean;
  /**
   * Aborts when the client's connection is closed. The login attempt is then removed from its queues. Otherwise attempts from closed
   * connections would use memory that no limit covers.
   */
  readonly signal?: AbortSignal;
}

/** Checks a password. Returns undefined or throws if the login fails. */
export type PasswordCheck<T> = () => T | undefined | Promise<T | undefined>;

/**
 * Limits how fast passwords can be guessed, in brokers and gateways. Each user has one FIFO queue per source network. An attempt waits
 * before its password is checked, so the wait does not reveal whether the password is correct. For the same reason, callers must not
 * consult a password cache before the wait. Queues are never evicted, but cannot accumulate: a failed attempt keeps its queue for only
 * {@link intervalMs}.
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
   * Waits until this attempt reaches the front of its queue, then calls `check` and returns the result.
   * @throws TooManyLoginsError if the queue is full, or the wait is too long
   */
  async run<T>({ user, password, source, connection, isRenewal, signal }: LoginAttempt, check: PasswordCheck<T>): Promise<T | undefined> {
    const guess = password === undefined ? undefined : hash('sha256', `${user.length} ${user}${password}`);
    const isRepeated = connection !== undefined && guess !== undefined && this.#accepted.get(connection) === guess;
    // Forget the password that was accepted on this connection as soon as an attempt uses a different password. Otherwise, other clients
    // behind the same proxy connection could guess passwords without being throttled.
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

/** The queue key contains only a hash of the user name, because a client may send a name of 64 KiB. */
function keyOf(user: string, source: string): string {
  return `${source} ${hash('sha256', user)}`;
}

interface Waiter {
  /** Monotonic time. */
  readonly queuedAt: number;
  resolve(): void;
  reject(error: Error): void;
}

/**
 * The login attempts of one user from one source, rate-limited by a token bucket. Each password check takes a token, and gives the token
 * back if the password is correct.
 */
class LoginQueue {
  readonly #clock: Clock;
  readonly #onIdle: () => void;
  readonly #waiting: Waiter[] = [];
  /**
   * Hashes of the latest wrong passwords. Repeating the same wrong password takes only one token, because a client with an outdated
   * password is not guessing.
   */
  readonly #wrong = new BoundedMap<string, true>(burst);
  #running = 0;
  /** Monotonic time at which the token bucket will be full again. Failed login attempts take tokens from it. */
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
      // Count every error as a wrong guess. Even a timeout gives the client information: it shows that the password is not in a cache of
      // valid passwords.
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

  /** The limits of this queue. Stricter limits apply while wrong passwords have used up more than half of its token bucket. */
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

  /**
   * Starts the attempts for which a token is available, and rejects those that have waited too long. Then sets the timer for the next call.
   */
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

  /** Monotonic time at which the next password check may start. Infinity while the running checks hold all tokens. */
  #nextTokenAt(): number {
    return this.#running >= burst ? Number.POSITIVE_INFINITY : this.#fullAt - (burst - 1 - this.#running) * intervalMs;
  }
}
