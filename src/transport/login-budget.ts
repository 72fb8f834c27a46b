/** A connection whose client has not logged in yet. */
export interface Stranger {
  /** Closes the connection, because strangers hold too much memory. */
  evict(heldBytes: number): void;
}

/**
 * Memory for the requests and responses of all connections that have not logged in. Nobody waits for this memory, because strangers could
 * hold it forever. Instead, the connection that holds the most is closed. A login needs only a few kilobytes, so it gets through.
 */
export class LoginBudget {
  readonly #limitBytes: number;
  readonly #heldBytes = new Map<Stranger, number>();
  #usedBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Sets how much memory a connection holds. If the budget is exceeded, evicts connections, perhaps including this one. */
  update(stranger: Stranger, bytes: number): void {
    this.#usedBytes += bytes - (this.#heldBytes.get(stranger) ?? 0);
    if (bytes === 0) this.#heldBytes.delete(stranger);
    else this.#heldBytes.set(stranger, bytes);
    if (this.#usedBytes <= this.#limitBytes) return;
    const [largest, heldBytes] = [...this.#heldBytes].reduce((most, each) => (each[1] > most[1] ? each : most));
    this.update(largest, 0);
    largest.evict(heldBytes);
  }
}
