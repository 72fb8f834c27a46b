import assert from 'node:assert/strict';
import type { Broker } from '#broker';
import { batchesIn, RecordBatch, readEndTransactionMarker } from '#protocol';
import type { Partition } from '#replication';
import type { ClusterObserver, SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { partitionKeyOf } from './transaction-history.ts';

export interface DecodedRecord {
  readonly offset: bigint;
  /** Both are Latin-1, which keeps all bytes. */
  readonly key: string | undefined;
  readonly value: string | undefined;
}

export interface DecodedBatch {
  readonly bytes: Buffer;
  readonly baseOffset: bigint;
  readonly endOffset: bigint;
  /** Undefined outside of transactions. */
  readonly producerId: bigint | undefined;
  readonly marker: 'COMMIT' | 'ABORT' | undefined;
  readonly records: readonly DecodedRecord[];
}

/** All batches that were ever committed to a partition, each with the virtual time of its commit. */
export interface CommittedLog {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  readonly batches: (DecodedBatch & { readonly committedAtMs: number })[];
}

/** Records what leaders append and commit. Retention and compaction do not change these logs. Assumes that no committed record is lost. */
export class CommittedLogs implements ClusterObserver {
  readonly logs = new Map<string, CommittedLog>();
  readonly #nowMs: () => number;
  /** The batches that are not committed yet, by partition, leader epoch and base offset. */
  readonly #appended = new Map<string, Buffer>();
  /** The partitions that each broker leads, with the high watermarks that were recorded last. */
  readonly #leaders = new Map<Broker, Map<Partition, bigint>>();
  readonly #watchedLogs = new WeakSet<object>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  brokerOpened(_name: string, broker: Broker): void {
    const led = new Map<Partition, bigint>();
    this.#leaders.set(broker, led);
    broker.replicaManager.onLeadershipChange((partition, leaderEpoch) => {
      this.#recordCommits(partition);
      if (leaderEpoch === undefined) led.delete(partition);
      else led.set(partition, partition.highWatermark);
      this.#watchAppends(partition);
    });
  }

  brokerClosed(_name: string, broker: Broker): void {
    for (const partition of this.#leaders.get(broker)!.keys()) this.#recordCommits(partition);
    this.#leaders.delete(broker);
  }

  afterEvent(_cluster: SimulatedCluster, member: SimulatedHost | undefined): void {
    const led = member?.broker && this.#leaders.get(member.broker);
    if (led === undefined) return;
    for (const [partition, recorded] of led) {
      if (partition.highWatermark === recorded) continue;
      led.set(partition, partition.highWatermark);
      this.#recordCommits(partition);
    }
  }

  #watchAppends({ log, topicId, index }: Partition): void {
    if (this.#watchedLogs.has(log)) return;
    this.#watchedLogs.add(log);
    const append = log.append.bind(log);
    log.append = (records, options) => {
      const info = append(records, options);
      let offset = info.firstOffset;
      for (const batch of info.duplicate ? [] : batchesIn(Buffer.from(records instanceof RecordBatch ? records.buffer : records))) {
        batch.assignOffsets(offset, options.leaderEpoch);
        this.#appended.set(`${partitionKeyOf(topicId, index)} ${options.leaderEpoch} ${offset}`, batch.buffer);
        offset = batch.lastOffset + 1n;
      }
      return info;
    };
  }

  #recordCommits({ topic, topicId, index: partition, highWatermark, log }: Partition): void {
    const key = partitionKeyOf(topicId, partition);
    if (!this.logs.has(key)) this.logs.set(key, { topic, topicId, partition, batches: [] });
    const { batches } = this.logs.get(key)!;
    for (let offset = batches.at(-1)?.endOffset ?? 0n; offset < highWatermark; offset = batches.at(-1)!.endOffset) {
      const bytes = this.#appended.get(`${key} ${log.epochs.epochOf(offset)} ${offset}`);
      assert(bytes !== undefined, `no leader has appended offset ${offset} of ${log.name}`);
      batches.push({ ...decodeBatch(new RecordBatch(bytes)), committedAtMs: this.#nowMs() });
    }
  }
}

export function decodeBatch(batch: RecordBatch): DecodedBatch {
  const { buffer: bytes, baseOffset, lastOffset, isControl, isTransactional, producerId } = batch;
  const all = [...batch.records()];
  return {
    bytes,
    baseOffset,
    endOffset: lastOffset + 1n,
    producerId: isTransactional ? producerId : undefined,
    // Compaction empties a marker only after it has removed all records of its transaction.
    marker: isControl ? ((all[0] && readEndTransactionMarker(all[0])?.type) ?? 'ABORT') : undefined,
    records: isControl
      ? []
      : all.map(({ offset, key, value }) => ({ offset, key: key?.toString('latin1'), value: value?.toString('latin1') })),
  };
}

/** The records that count: those outside of transactions, and those that a marker commits. */
export function visibleRecords(batches: readonly DecodedBatch[]): DecodedRecord[] {
  const isCommitted = new Map<bigint | undefined, boolean>([[undefined, true]]);
  const visible: DecodedBatch[] = [];
  for (const batch of batches.toReversed()) {
    if (batch.marker !== undefined) isCommitted.set(batch.producerId, batch.marker === 'COMMIT');
    else if (isCommitted.get(batch.producerId)) visible.push(batch);
  }
  return visible.reverse().flatMap(({ records }) => records);
}

/** The last value of each key that has no tombstone after it. */
export function latestValues(records: readonly DecodedRecord[]): Map<string, string> {
  const values = new Map<string, string>();
  for (const { key, value } of records) {
    if (value === undefined) values.delete(key!);
    else values.set(key!, value);
  }
  return values;
}
