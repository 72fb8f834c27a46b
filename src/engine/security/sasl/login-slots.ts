import { hash } from 'node:crypto';
import type { Clock } from '#platform';
import { getOrInsert } from '#util';
import { type LoginAttempt, TooManyLoginsError } from './login-limiter.ts';

/**
 * Maximum time that a login waits because of the concurrency limit. kafkajs and the Java client wait equally long for their first login.
 */
const maxWaitMs = 10_000;

export interface LoginSlotsOptions {
  readonly clock: Clock;
  readonly slots: number;
  /** Maximum number of concurrent logins for one user name, from all sources together. */
  readonly slotsPerUser: number;
}

interface Waiter {
  start(): void;
}

/**
 * Limits how many logins do expensive work at the same time. Waiting logins start round-robin across their sources, and round-robin across
 * the users of each source. So a flood of invented user names from one source gets no more capacity than any other source. A `Semaphore`
 * cannot do this, because it serves in the order of arrival.
 */
export class LoginSlots {
  readonly #options: LoginSlotsOptions;
  /** Waiting logins by source and user. The order of each map is the round-robin order in which the logins start. */
  readonly #waiting = new Map<string, Map<string, Set<Waiter>>>();
  /** The user of each login that is currently running. */
  readonly #running: string[] = [];

  constructor(options: LoginSlotsOptions) {
    this.#options = options;
  }

  /** Runs `work` as soon as the concurrency limit allows it. @throws TooManyLoginsError if `work` cannot start in time */
  async run<T>({ source, user: name, signal }: Pick<LoginAttempt, 'source' | 'user' | 'signal'>, work: () => Promise<T>): Promise<T> {
    // Keep only a hash of the user name, because a client may send a name of 64 KiB.
    const user = hash('sha256', name);
    if (this.#hasSlotFor(user)) this.#running.push(user);
    else await this.#wait(source, user, signal);
    try {
      return await work();
    } finally {
      this.#running.splice(this.#running.indexOf(user), 1);
      this.#startNext();
    }
  }

  #hasSlotFor(user: string): boolean {
    const { slots, slotsPerUser } = this.#options;
    return this.#running.length < slots && this.#running.filter((other) => other === user).length < slotsPerUser;
  }

  #wait(source: string, user: string, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve, reject) => {
      const stopWaiting = () => {
        timeout.cancel();
        signal?.removeEventListener('abort', giveUp);
        this.#remove(source, user, waiter);
      };
      const giveUp = () => {
        stopWaiting();
        reject(new TooManyLoginsError());
      };
      const timeout = this.#options.clock.after(maxWaitMs, giveUp);
      const waiter = { start: () => resolve(stopWaiting()) };
      const users = getOrInsert(this.#waiting, source, () => new Map());
      getOrInsert(users, user, () => new Set()).add(waiter);
      if (signal?.aborted) giveUp();
      else signal?.addEventListener('abort', giveUp);
    });
  }

  #startNext(): void {
    for (const [source, users] of this.#waiting) {
      for (const [user, waiters] of users) {
        if (!this.#hasSlotFor(user)) continue;
        const waiter = waiters.values().next().value!;
        moveToEnd(users, user);
        moveToEnd(this.#waiting, source);
        this.#running.push(user);
        waiter.start();
        return;
      }
    }
  }

  #remove(source: string, user: string, waiter: Waiter): void {
    const users = this.#waiting.get(source)!;
    const waiters = users.get(user)!;
    waiters.delete(waiter);
    if (waiters.size === 0) users.delete(user);
    if (users.size === 0) this.#waiting.delete(source);
  }
}

function moveToEnd<Value>(map: Map<string, Value>, key: string): void {
  const value = map.get(key)!;
  map.delete(key);
  map.set(key, value);
}
