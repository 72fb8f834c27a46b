interface HeldPartition {
  handleRelease(): void;
}

/**
 * Briefly freezes the high watermarks of all partitions that this broker leads. If all brokers do so at the same time, the high watermarks
 * of the whole cluster describe the same instant. Appends, fsyncs and replication continue.
 */
export class HighWatermarkHold {
  /** The partitions whose high watermarks wait to advance. Undefined while the high watermarks are not frozen. */
  #deferred: Set<HeldPartition> | undefined;

  hold(): void {
    this.#deferred ??= new Set();
  }

  /** @returns true if the high watermark must not advance now */
  defers(partition: HeldPartition): boolean {
    return this.#deferred?.add(partition) !== undefined;
  }

  /**
   * Unfreezes the high watermarks.
   * @returns the partitions whose high watermarks are waiting to advance. The caller must notify these partitions
   */
  release(): Iterable<HeldPartition> {
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    return deferred;
  }
}
