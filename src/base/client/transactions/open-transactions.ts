import { errorSentence } from '#protocol';
import { describeProducers } from '#protocol/apis/describe-producers.ts';
import type { Cluster } from '../cluster.ts';
import { createPartitionError, type PartitionResult, sendToLeaders } from '../leaders.ts';
import { findOffsets, latestTimestamp } from '../list-offsets.ts';
import type { TopicPartition } from '../metadata.ts';

/** A transaction that is open in the log of one partition. */
export interface OpenTransaction extends TopicPartition {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly coordinatorEpoch: number;
  /**
   * First offset of the transaction. Consumers with read_committed stop at the lowest first offset of all open transactions in the
   * partition.
   */
  readonly firstOffset: bigint;
  /** Timestamp of the last record of the producer, in milliseconds since 1970. */
  readonly lastTimestamp: number;
}

/**
 * Asks the leaders of partitions for their open transactions (DescribeProducers, KIP-664). Needs READ on the topics.
 * @returns the transactions of each partition, oldest first, in the order of `partitions`
 */
export async function findOpenTransactions(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
): Promise<PartitionResult<OpenTransaction[]>[]> {
  const results = await listProducers(cluster, partitions);
  return results.map((result) =>
    'value' in result
      ? { value: result.value.filter(({ firstOffset }) => firstOffset >= 0n).sort((a, b) => Number(a.firstOffset - b.firstOffset)) }
      : result,
  );
}

/**
 * Lists the idempotent producers for which the partition leaders have producer state. The first offset is -1 if a producer has no open
 * transaction. The coordinator epoch is -1 if a producer has never ended a transaction.
 */
export function listProducers(cluster: Cluster, partitions: readonly TopicPartition[]): Promise<PartitionResult<OpenTransaction[]>[]> {
  return sendToLeaders(cluster, partitions, async (leader, requests) => {
    const topics = Array.from(
      Map.groupBy(requests, ({ item }) => item.topic),
      ([name, each]) => ({ name, partitionIndexes: [...new Set(each.map(({ item }) => item.partition))] }),
    );
    const response = await cluster.send(leader, describeProducers, { topics });
    const byTopic = new Map(response.topics.map((each) => [each.name, new Map(each.partitions.map((one) => [one.partitionIndex, one]))]));
    return cluster.clock.scheduler.map(requests, ({ item: { topic, partition } }) => {
      const found = byTopic.get(topic)?.get(partition);
      if (found === undefined) return undefined;
      if (found.errorCode !== 'NONE')
        return createPartitionError(found.errorCode, { topic, partition }, found.errorMessage || errorSentence(found.errorCode));
      const value = found.activeProducers.map(({ producerId, producerEpoch, coordinatorEpoch, currentTxnStartOffset, lastTimestamp }) => {
        const producer = { producerId, producerEpoch, coordinatorEpoch, lastTimestamp: Number(lastTimestamp) };
        return { topic, partition, ...producer, firstOffset: currentTxnStartOffset };
      });
      return { value };
    });
  });
}

/**
 * Finds the partitions with an open transaction: their last stable offset is below their high watermark. This needs only DESCRIBE on the
 * topics, and is cheaper than {@link findOpenTransactions}, which fetches all producers.
 * @returns true for each blocked partition, in the order of `partitions`
 */
export async function findBlockedPartitions(cluster: Cluster, partitions: readonly TopicPartition[]): Promise<PartitionResult<boolean>[]> {
  const requested = partitions.map(({ topic, partition }) => ({ topic, partition, timestamp: latestTimestamp }));
  const [stable, ends] = await Promise.all([
    findOffsets(cluster, requested, 'read_committed'),
    findOffsets(cluster, requested, 'read_uncommitted'),
  ]);
  return stable.map((lastStable, index) => {
    const end = ends[index]!;
    return 'error' in lastStable ? lastStable : 'error' in end ? end : { value: lastStable.value.offset < end.value.offset };
  });
}
