/** A connection whose client may not have received all responses. */
export interface Recipient {
  /** Closes the connection, because unread responses hold too much memory. */
  dropResponses(heldBytes: number): void;
}

/**
 * Limits the responses that clients have not received. A Fetch reserves its memory first, but the size of other responses is known only when
 * they exist. Above the limit, the connections that have held responses for the longest time are closed.
 */
export class UnreadResponses {
  readonly #limitBytes: number;
  /** The oldest comes first. */
  readonly #heldBytes = new Map<Recipient, number>();
  #usedBytes = 0;

  /** @param limitBytes does not count the connection that holds the most, so that a response of any size can be sent */
  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Sets how much memory the responses of a connection hold. May close connections, including this one. */
  update(recipient: Recipient, bytes: number): void {
    this.#usedBytes += bytes - (this.#heldBytes.get(recipient) ?? 0);
    if (bytes === 0) this.#heldBytes.delete(recipient);
    else this.#heldBytes.set(recipient, bytes);
    while (bytes > 0 && this.#isExceeded) {
      const [oldest, heldBytes] = this.#heldBytes.entries().next().value!;
      this.update(oldest, 0);
      oldest.dropResponses(heldBytes);
    }
  }

  get #isExceeded(): boolean {
    const excessBytes = this.#usedBytes - this.#limitBytes;
    return excessBytes > 0 && [...this.#heldBytes.values()].every((bytes) => bytes < excessBytes);
  }
}
