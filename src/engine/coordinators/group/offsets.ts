import { zeroUuid } from '#protocol';
import type { OffsetCommitValueInput } from '#protocol/stored/offsets.ts';
import { getOrInsert, IdMap, IdSet } from '#util';
import type { EndTransactionMarker, RecordPosition, StateSize } from '../runtime/index.ts';
import type { OffsetRecord } from './records.ts';
import { offsetBytes } from './state-bytes.ts';

/** A committed offset. */
export interface CommittedOffset {
  readonly offset: bigint;
  /** Leader epoch of the last consumed record, or -1 if the client did not send it. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** When the offset was committed, in milliseconds since 1970. */
  readonly commitTimestamp: bigint;
  /** When the offset expires, in milliseconds since 1970. -1 if the offset expires according to offsets.retention.minutes. */
  readonly expireTimestamp: bigint;
  /** Id of the topic for which the offset was committed. All zeros if an older version of Apache Kafka wrote the record. */
  readonly topicId: string;
  /** Offset of the record in `__consumer_offsets` that contains this commit. */
  readonly recordOffset: bigint;
}

export type OffsetsOfGroup = ReadonlyMap<string, ReadonlyMap<number, CommittedOffset>>;

/** Identifies a committed or pending offset by group, topic and partition. */
export interface OffsetKey {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
}

/** The pending offsets of one partition, by the producer id of their transaction. */
interface PendingOffsets extends OffsetKey {
  readonly byProducer: Map<bigint, CommittedOffset>;
}

const noOffsets: OffsetsOfGroup = new Map();

/**
 * The committed offsets of all groups in one partition of `__consumer_offsets`, and the pending offsets of open transactions. Only replayed
 * records change these offsets, so that a new coordinator can restore them from the log.
 */
export class GroupOffsetStore {
  readonly #committed = new OffsetMap<CommittedOffset>();
  readonly #pending = new OffsetMap<PendingOffsets>();
  /** For each producer id, the partitions for which its open transaction has a pending offset. */
  readonly #openTransactions = new Map<bigint, Set<PendingOffsets>>();
  readonly #size: StateSize;

  /** @param size counts the memory of the offsets */
  constructor(size: StateSize) {
    this.#size = size;
  }

  get(group: string, topic: string, partition: number): CommittedOffset | undefined {
    return this.#committed.get(group, topic, partition);
  }

  offsetsOf(group: string): OffsetsOfGroup {
    return this.#committed.byGroup.get(group) ?? noOffsets;
  }

  /**
   * Lists all groups and partitions that have a committed or pending offset.
   * @param group lists only the offsets of this group
   */
  *keys(group?: string): Generator<OffsetKey> {
    for (const each of group === undefined ? this.#committed.byGroup.keys() : [group])
      for (const [topic, partitions] of this.offsetsOf(each))
        for (const partition of partitions.keys()) yield { group: each, topic, partition };
    for (const key of this.#pending.values(group)) if (this.get(key.group, key.topic, key.partition) === undefined) yield key;
  }

  /** Returns the committed offset of a partition, and its pending offsets in open transactions. */
  *allOffsets({ group, topic, partition }: OffsetKey): Generator<CommittedOffset> {
    const committed = this.get(group, topic, partition);
    if (committed !== undefined) yield committed;
    yield* this.#pending.get(group, topic, partition)?.byProducer.values() ?? [];
  }

  /** Whether an open transaction has a pending offset for the partition (KIP-447). */
  isUnstable(group: string, topic: string, partition: number): boolean {
    return this.#pending.get(group, topic, partition) !== undefined;
  }

  /**
   * Applies an offset record or a tombstone. A tombstone also deletes the pending offsets of open transactions. Otherwise, a deleted group
   * would reappear when such a transaction commits.
   */
  replay({ key: { group, topic, partition }, value }: OffsetRecord, { offset, producerId }: RecordPosition): void {
    if (value === null) {
      this.#size.add(-bytesOf(this.get(group, topic, partition)));
      this.#committed.delete(group, topic, partition);
      this.#deletePending({ group, topic, partition });
      return;
    }
    const committed = toCommittedOffset(value, offset);
    if (producerId < 0n) this.#setCommitted(group, topic, partition, committed);
    else this.#addPending(producerId, { group, topic, partition }, committed);
  }

  /**
   * Applies a transaction marker: commits or discards the pending offsets of the producer.
   * @returns the groups that have new committed offsets
   */
  replayEndTransactionMarker({ producerId, committed: isCommitted }: EndTransactionMarker): IdSet<string> {
    const changed = new IdSet<string>();
    for (const { group, topic, partition, byProducer } of this.#openTransactions.get(producerId) ?? []) {
      const committed = byProducer.get(producerId)!;
      byProducer.delete(producerId);
      this.#size.add(-bytesOf(committed));
      if (byProducer.size === 0) this.#pending.delete(group, topic, partition);
      if (!isCommitted) continue;
      // Do not overwrite an offset that was committed after this transaction wrote its pending offset.
      const current = this.get(group, topic, partition);
      if (current !== undefined && current.recordOffset > committed.recordOffset) continue;
      this.#setCommitted(group, topic, partition, committed);
      changed.add(group);
    }
    this.#openTransactions.delete(producerId);
    return changed;
  }

  #setCommitted(group: string, topic: string, partition: number, committed: CommittedOffset): void {
    this.#size.add(bytesOf(committed) - bytesOf(this.get(group, topic, partition)));
    this.#committed.set(group, topic, partition, committed);
  }

  #addPending(producerId: bigint, { group, topic, partition }: OffsetKey, committed: CommittedOffset): void {
    let pending = this.#pending.get(group, topic, partition);
    if (pending === undefined) {
      pending = { group, topic, partition, byProducer: new Map() };
      this.#pending.set(group, topic, partition, pending);
    }
    this.#size.add(bytesOf(committed) - bytesOf(pending.byProducer.get(producerId)));
    pending.byProducer.set(producerId, committed);
    getOrInsert(this.#openTransactions, producerId, () => new Set()).add(pending);
  }

  #deletePending({ group, topic, partition }: OffsetKey): void {
    const pending = this.#pending.get(group, topic, partition);
    if (pending === undefined) return;
    for (const [producerId, offset] of pending.byProducer) {
      this.#size.add(-bytesOf(offset));
      const partitions = this.#openTransactions.get(producerId)!;
      partitions.delete(pending);
      if (partitions.size === 0) this.#openTransactions.delete(producerId);
    }
    this.#pending.delete(group, topic, partition);
  }
}

/**
 * Stores a value for each group, topic and partition. Uses nested maps instead of concatenated string keys, which could be huge: a name can
 * have 32 KB, and one request can contain 100,000 partitions.
 */
class OffsetMap<Value> {
  readonly byGroup = new IdMap<string, Map<string, Map<number, Value>>>();

  get(group: string, topic: string, partition: number): Value | undefined {
    return this.byGroup.get(group)?.get(topic)?.get(partition);
  }

  set(group: string, topic: string, partition: number, value: Value): void {
    const topics = getOrInsert(this.byGroup, group, () => new Map());
    const partitions = getOrInsert(topics, topic, () => new Map());
    partitions.set(partition, value);
  }

  delete(group: string, topic: string, partition: number): void {
    const topics = this.byGroup.get(group);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined) return;
    partitions.delete(partition);
    if (partitions.size === 0) topics.delete(topic);
    if (topics.size === 0) this.byGroup.delete(group);
  }

  /** All values, or those of one group. */
  *values(group?: string): Generator<Value> {
    for (const topics of group === undefined ? this.byGroup.values() : [this.byGroup.get(group) ?? new Map<string, Map<number, Value>>()])
      for (const partitions of topics.values()) yield* partitions.values();
  }
}

export function offsetTombstone(group: string, topic: string, partition: number): OffsetRecord {
  return { kind: 'offset', key: { group, topic, partition }, value: null };
}

function bytesOf(offset: CommittedOffset | undefined): number {
  return offset === undefined ? 0 : offsetBytes + offset.metadata.length;
}

function toCommittedOffset(value: OffsetCommitValueInput, recordOffset: bigint): CommittedOffset {
  const { offset, leaderEpoch = -1, metadata, commitTimestamp, expireTimestamp = -1n, topicId = zeroUuid } = value;
  return { offset, leaderEpoch, metadata, commitTimestamp, expireTimestamp, topicId, recordOffset };
}
