/** A connection whose client has not received its responses yet. */
export interface SlowReader {
  /** Closes the connection, because unread responses hold too much memory. */
  closeUnread(heldBytes: number): void;
}

/**
 * Limits the memory of unread responses by closing connections. Making other clients wait for this memory would not work, because a client
 * that never reads could hold it forever.
 */
export class UnreadResponses {
  readonly #limitBytes: number;
  /** Bytes held for each slow reader, oldest entry first. */
  readonly #heldBytes = new Map<SlowReader, number>();
  #usedBytes = 0;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /**
   * Sets how much memory a connection's unread responses hold. If the total exceeds the limit, closes the connections with the oldest
   * responses, possibly including the given connection.
   */
  update(reader: SlowReader, bytes: number): void {
    this.#usedBytes += bytes - (this.#heldBytes.get(reader) ?? 0);
    if (bytes === 0) this.#heldBytes.delete(reader);
    else this.#heldBytes.set(reader, bytes);
    while (bytes > 0 && this.#isAboveLimit()) {
      const [oldest, heldBytes] = this.#heldBytes.entries().next().value!;
      this.update(oldest, 0);
      oldest.closeUnread(heldBytes);
    }
  }

  /**
   * Whether the unread responses exceed the limit. The connection that holds the most memory is not counted, so that a response of any size
   * can be sent.
   */
  #isAboveLimit(): boolean {
    const excessBytes = this.#usedBytes - this.#limitBytes;
    return excessBytes > 0 && this.#heldBytes.values().every((bytes) => bytes < excessBytes);
  }
}
