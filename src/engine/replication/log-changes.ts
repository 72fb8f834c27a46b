type Callback = () => void;

/**
 * Notifies waiting fetches when they can read more of a partition's log. Consumers wait for committed records. Followers wait for all
 * appended records.
 */
export class LogChanges {
  /** All callbacks, including those of followers. Both sets are created on first use, because most partitions may have no readers. */
  #callbacks: Set<Callback> | undefined;
  #followers: Set<Callback> | undefined;

  /** Calls `callback` when consumers can read more records, or when records were removed. Returns a function that removes the callback. */
  watch(callback: Callback): () => void {
    (this.#callbacks ??= new Set()).add(callback);
    return () => this.#callbacks?.delete(callback);
  }

  /** Calls `callback` after each append. Also calls it for every change that {@link watch} reports. */
  watchAppends(callback: Callback): () => void {
    (this.#callbacks ??= new Set()).add(callback);
    (this.#followers ??= new Set()).add(callback);
    return () => {
      this.#callbacks?.delete(callback);
      this.#followers?.delete(callback);
    };
  }

  /**
   * Removes the callbacks of followers. Call this when the topic was deleted. The followers learn of the deletion from the metadata log
   * instead. Notifying them here could fill their fetch responses with thousands of errors, and delay the records of other topics.
   */
  removeFollowers(): void {
    for (const callback of this.#followers ?? []) this.#callbacks?.delete(callback);
    this.#followers?.clear();
  }

  notifyFollowers(): void {
    if (this.#followers !== undefined) for (const callback of this.#followers) callback();
  }

  notifyAll(): void {
    if (this.#callbacks !== undefined) for (const callback of this.#callbacks) callback();
  }
}
