import type { KnownTopic } from '#client';

/** Number of bytes after which records without a key go to the next partition. */
const bytesPerPartition = 64 * 1024;

/**
 * Chooses the partitions for records without a key. As in Kafka's producer, they stay in one partition for a while (KIP-794), so that the
 * records of many requests share a batch. Partitions without a leader are skipped.
 */
export class StickyPartitions {
  readonly #first: number;
  /**
   * The current partition of each topic. This WeakMap needs no size limit: when a topic changes, it gets a new metadata object, and the old
   * entry is garbage-collected.
   */
  readonly #current = new WeakMap<KnownTopic, { partition: number; bytes: number }>();

  /** @param nodeId differs between brokers, so that they start with different partitions */
  constructor(nodeId: number) {
    this.#first = Math.max(0, nodeId);
  }

  /** The partition for the next records without a key. */
  choose(topic: KnownTopic): number {
    return this.#stateOf(topic).partition;
  }

  /** Counts records that were written to the chosen partition. */
  count(topic: KnownTopic, bytes: number): void {
    const state = this.#stateOf(topic);
    state.bytes += bytes;
    if (state.bytes < bytesPerPartition) return;
    state.partition = nextPartition(topic, state.partition + 1);
    state.bytes = 0;
  }

  #stateOf(topic: KnownTopic): { partition: number; bytes: number } {
    let state = this.#current.get(topic);
    if (state === undefined) this.#current.set(topic, (state = { partition: nextPartition(topic, this.#first), bytes: 0 }));
    return state;
  }
}

/** Returns the first partition with a leader, starting at `from`. */
function nextPartition({ partitions }: KnownTopic, from: number): number {
  for (let index = from; index < from + partitions.length; index++) {
    const partition = index % partitions.length;
    if (partitions[partition]!.leader >= 0) return partition;
  }
  return from % partitions.length;
}
