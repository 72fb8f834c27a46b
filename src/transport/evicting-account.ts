/** A connection that an {@link EvictingAccount} can close. */
export interface MemoryHolder {
  /** Closes the connection, because the connections of this account hold too much memory. */
  evict(account: EvictingAccountName, heldBytes: number): void;
}

/** The memory of an account: that of connections without a login, or responses that clients have not received. */
export type EvictingAccountName = 'logins' | 'unread';

type Holding = readonly [holder: MemoryHolder, bytes: number];

/**
 * Chooses the next connection to close while an account is above its limit, or undefined to close none.
 * @param holdings the oldest comes first
 */
type EvictionPolicy = (holdings: readonly Holding[], excessBytes: number) => Holding | undefined;

/** Evicts the connection that holds the most. A connection that needs little memory, as for a login, therefore gets through. */
export const evictLargest: EvictionPolicy = (holdings) => holdings.reduce((most, each) => (each[1] > most[1] ? each : most));

/**
 * Evicts the connection that has held memory for the longest time. The limit does not count the connection that holds the most, so that a
 * response of any size can be sent.
 */
export const evictOldest: EvictionPolicy = (holdings, excessBytes) =>
  holdings.some(([, bytes]) => bytes >= excessBytes) ? undefined : holdings[0];

/** Limits memory by closing connections. Nobody waits for this memory, because a client could hold it forever. */
export class EvictingAccount {
  readonly #name: EvictingAccountName;
  readonly #limitBytes: number;
  readonly #policy: EvictionPolicy;
  /** The oldest comes first. */
  readonly #heldBytes = new Map<MemoryHolder, number>();
  #usedBytes = 0;

  constructor(name: EvictingAccountName, limitBytes: number, policy: EvictionPolicy) {
    this.#name = name;
    this.#limitBytes = limitBytes;
    this.#policy = policy;
  }

  /** Sets how much memory a connection holds. Above the limit, evicts connections, perhaps including this one. */
  update(holder: MemoryHolder, bytes: number): void {
    this.#usedBytes += bytes - (this.#heldBytes.get(holder) ?? 0);
    if (bytes === 0) this.#heldBytes.delete(holder);
    else this.#heldBytes.set(holder, bytes);
    while (bytes > 0 && this.#usedBytes > this.#limitBytes) {
      const chosen = this.#policy([...this.#heldBytes], this.#usedBytes - this.#limitBytes);
      if (chosen === undefined) return;
      const [evicted, heldBytes] = chosen;
      this.update(evicted, 0);
      evicted.evict(this.#name, heldBytes);
    }
  }
}
