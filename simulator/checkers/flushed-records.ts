import type { Broker } from '#broker';
import type { PartitionLog } from '#storage';
import type { ClusterObserver, SimulatedCluster, SimulatedHost } from '../simulated-cluster.ts';
import { Violation } from '../violation.ts';

interface FlushedLog {
  readonly topic: string;
  readonly topicId: string;
  readonly index: number;
  readonly flushedOffset: bigint;
}

/**
 * Checks that a restarted broker has every record that it had flushed (S1, S2). Without this check, the other replicas would hide most such
 * losses. Use it only if no fault corrupts a log.
 */
export class FlushedRecordsChecker implements ClusterObserver {
  /** The logs of stopped brokers, by host. They are checked when the broker has opened them, before it can truncate them. */
  readonly #unchecked = new Map<string, FlushedLog[]>();

  brokerClosed(name: string, broker: Broker): void {
    const logs = broker.partitions
      .all()
      .filter(({ log }) => log.config.flush === 'fsync' && !isBeingEmptied(log as PartitionLog))
      .map(({ topic, topicId, index, log }) => ({ topic, topicId, index, flushedOffset: log.flushedOffset }));
    this.#unchecked.set(name, [...(this.#unchecked.get(name) ?? []), ...logs]);
  }

  diskReplaced(name: string): void {
    this.#unchecked.delete(name);
  }

  afterEvent(_cluster: SimulatedCluster, member: SimulatedHost | undefined): void {
    const logs = member && this.#unchecked.get(member.name);
    if (logs === undefined) return;
    const { name, broker } = member as SimulatedHost & { broker: Broker };
    const unopened = logs.filter(({ topic, topicId, index, flushedOffset }) => {
      const replica = broker.partitions.replica(topic, index);
      if (replica?.topicId !== topicId) return true;
      const { logEndOffset } = replica.log;
      if (logEndOffset >= flushedOffset) return false;
      throw new Violation(
        'S2',
        `${name} had flushed ${replica.name} up to ${flushedOffset}, but its recovered log ends at ${logEndOffset}`,
      );
    });
    // If the broker has applied its metadata without opening a log, the partition was deleted or moved.
    if (broker.replicaManager.appliedOffset >= 0n) this.#unchecked.delete(name);
    else this.#unchecked.set(name, unopened);
  }
}

/**
 * Whether a truncation has removed all flushed records, and is not durable yet. Recovery may then find any prefix of the old log, even an
 * empty one at the old log start offset. No record is lost, because the flushed offset covers only removed records.
 */
function isBeingEmptied({ segments, flushedOffset, logStartOffset }: PartitionLog): boolean {
  return segments.isTruncating && flushedOffset <= logStartOffset;
}
