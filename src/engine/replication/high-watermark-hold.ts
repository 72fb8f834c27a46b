interface HeldPartition {
  handleRelease(): void;
}

/**
 * Briefly freezes the high watermarks of all leaders on a broker. If all brokers do so at the same time, their high watermarks are those of
 * one instant. Appends, fsyncs and replication continue.
 */
export class HighWatermarkHold {
  /** Undefined while nothing is held. */
  #deferred: Set<HeldPartition> | undefined;

  hold(): void {
    this.#deferred ??= new Set();
  }

  /** @returns true if the high watermark must not advance now */
  defers(partition: HeldPartition): boolean {
    return this.#deferred?.add(partition) !== undefined;
  }

  /** @returns the partitions whose high watermarks were deferred. The caller must notify them of the release */
  release(): Iterable<HeldPartition> {
    const deferred = this.#deferred ?? [];
    this.#deferred = undefined;
    return deferred;
  }
}
