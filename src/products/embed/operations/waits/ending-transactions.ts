import { endingStates, findBlockedPartitions, listTransactionsOfBroker, type TopicPartition } from '#client';
import { isRetriable, KafkaError } from '#protocol';
import type { DirectCluster } from '../../brokers/direct-cluster.ts';
import { type WaitOptions, waitUntil } from './wait-until.ts';

/**
 * Waits until the markers of all ended transactions are written. A coordinator responds to EndTxn before it writes the markers (KIP-98). So
 * when `commit()` resolves, read_committed consumers may not see the records of the transaction yet.
 * @throws TimeoutError with the transactional ids
 */
export async function untilAllMarkersWritten(cluster: DirectCluster, options: WaitOptions = {}): Promise<void> {
  await waitUntil(
    cluster.clock,
    'commit and abort markers of ended transactions',
    async () => {
      const missingMarkers = await listEndingTransactions(cluster);
      return missingMarkers.length === 0 ? { found: true } : missingMarkers.join(', ');
    },
    options,
  );
}

/** Waits until these partitions have the markers of all ended transactions. Other partitions may still lack their markers. */
export async function untilMarkersWritten(
  cluster: DirectCluster,
  partitions: readonly TopicPartition[],
  options: WaitOptions,
): Promise<void> {
  await waitUntil(
    cluster.clock,
    'commit and abort markers of ended transactions',
    async () => {
      const blocked = await findBlockedPartitions(cluster, partitions);
      if (!blocked.some((result) => 'value' in result && result.value)) return { found: true };
      const missingMarkers = await listEndingTransactions(cluster);
      return missingMarkers.length === 0 ? { found: true } : missingMarkers.join(', ');
    },
    options,
  );
}

/**
 * Lists the transactions whose markers are not written yet. If a broker is still loading a coordinator, its transactions are unknown, so
 * the list contains its error message instead.
 */
async function listEndingTransactions(cluster: DirectCluster): Promise<string[]> {
  const listOf = async ({ id }: { id: number }) => {
    try {
      const listed = await listTransactionsOfBroker(cluster, id, { states: endingStates });
      return listed.map(({ transactionalId, state }) => `${transactionalId}: ${state}`);
    } catch (error) {
      if (!(error instanceof KafkaError && isRetriable(error.errorName))) throw error;
      // Without a controller, the broker coordinates nothing until the outage ends.
      return cluster.connectedBrokers.some((broker) => broker.id === id) ? [error.message] : [];
    }
  };
  return (await Promise.all(cluster.reachableBrokers.map(listOf))).flat();
}
