import { hash } from 'node:crypto';
import { type Clock, getOrInsert, type Timer } from '#platform';
import { type LoginAttempt, TooManyLoginsError } from './login-limiter.ts';

/** Maximum wait for a slot. kafkajs and the Java client wait as long for their first login. */
const maxWaitMs = 10_000;

export interface LoginSlotsOptions {
  readonly clock: Clock;
  readonly slots: number;
  /** Maximum number of slots for one user name, from all sources together. */
  readonly slotsPerUser: number;
}

interface Waiter {
  readonly timeout: Timer;
  start(): void;
}

/**
 * Limits how many logins do expensive work at the same time. Free slots go round-robin to the sources, and within a source to its users. A
 * flood of invented user names therefore gets only the share of one source. A `Semaphore` cannot do this, because it serves in the order of
 * arrival.
 */
export class LoginSlots {
  readonly #options: LoginSlotsOptions;
  /** Waiting logins by source and user. The order of each map is the order of their next turns. */
  readonly #waiting = new Map<string, Map<string, Set<Waiter>>>();
  /** The user of each slot that is in use. */
  readonly #running: string[] = [];

  constructor(options: LoginSlotsOptions) {
    this.#options = options;
  }

  /** Runs `work` in a slot. @throws TooManyLoginsError if no slot is free in time */
  async run<T>({ source, user: name }: Pick<LoginAttempt, 'source' | 'user'>, work: () => Promise<T>): Promise<T> {
    // A client may send a name of 512 KiB.
    const user = hash('sha256', name);
    if (this.#hasSlotFor(user)) this.#running.push(user);
    else await this.#wait(source, user);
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

  #wait(source: string, user: string): Promise<void> {
    return new Promise((start, reject) => {
      const timeout = this.#options.clock.after(maxWaitMs, () => {
        this.#remove(source, user, waiter);
        reject(new TooManyLoginsError());
      });
      const waiter = { timeout, start };
      const users = getOrInsert(this.#waiting, source, () => new Map());
      getOrInsert(users, user, () => new Set()).add(waiter);
    });
  }

  #startNext(): void {
    for (const [source, users] of this.#waiting) {
      for (const [user, waiters] of users) {
        if (!this.#hasSlotFor(user)) continue;
        const waiter = waiters.values().next().value!;
        moveToEnd(users, user);
        moveToEnd(this.#waiting, source);
        this.#remove(source, user, waiter);
        this.#running.push(user);
        waiter.timeout.cancel();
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
