/** A connection that an {@link EvictingAccount} can close. */
export interface MemoryHolder {
  /** Closes the connection, because the connections of this account hold too much memory. */
  evict(account: EvictingAccountName, heldBytes: number): void;
}

/**
 * - `logins`: requests and responses of connections that have not logged in. Evicts the connection that holds the most. A login needs only
 *   a few kilobytes, so it gets through.
 * - `unread`: responses that clients have not received. Evicts the connection that has held responses for the longest time. The limit does
 *   not count the connection that holds the most, so that a response of any size can be sent.
 */
export type EvictingAccountName = 'logins' | 'unread';

/** Limits memory by closing connections. Nobody waits for this memory, because a client could hold it forever. */
export class EvictingAccount {
  readonly #name: EvictingAccountName;
  readonly #limitBytes: number;
  /** The oldest comes first. */
  readonly #heldBytes = new Map<MemoryHolder, number>();
  #usedBytes = 0;

  constructor(name: EvictingAccountName, limitBytes: number) {
    this.#name = name;
    this.#limitBytes = limitBytes;
  }

  /** Sets how much memory a connection holds. Above the limit, evicts connections, perhaps including this one. */
  update(holder: MemoryHolder, bytes: number): void {
    this.#usedBytes += bytes - (this.#heldBytes.get(holder) ?? 0);
    if (bytes === 0) this.#heldBytes.delete(holder);
    else this.#heldBytes.set(holder, bytes);
    while (bytes > 0 && this.#usedBytes > this.#limitBytes) {
      const held = [...this.#heldBytes];
      const largest = held.reduce((most, each) => (each[1] > most[1] ? each : most));
      if (this.#name === 'unread' && this.#usedBytes - largest[1] <= this.#limitBytes) return;
      const [evicted, heldBytes] = this.#name === 'logins' ? largest : held[0]!;
      this.update(evicted, 0);
      evicted.evict(this.#name, heldBytes);
    }
  }
}
