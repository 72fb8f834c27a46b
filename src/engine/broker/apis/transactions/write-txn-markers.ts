import type { Scheduler } from '#platform';
import { asKafkaError, buildEndTransactionMarker, type ErrorName } from '#protocol';
import { type WriteTxnMarkersRequest, writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import { handler } from '../../requests/handler.ts';
import { offsetsTopic } from '../coordination/internal-topics.ts';
import type { TransactionDependencies } from './dependencies.ts';

type TransactionMarker = WriteTxnMarkersRequest['markers'][number];

/** Maximum time until a marker is replicated to the ISR. After this timeout, the transaction coordinator sends the marker again. */
const markerTimeoutMs = 10_000;

/**
 * WriteTxnMarkers: appends commit or abort markers to partitions, and responds when they are committed. Markers for __consumer_offsets go
 * through the group coordinator, which commits or discards the offsets of the transaction.
 */
export const handleWriteTxnMarkers = handler(
  writeTxnMarkers,
  {
    versions: '1-2',
    access: 'per resource',
    failed: (request, { errorName }) => ({
      markers: request.markers.map(({ producerId, topics }) => ({
        producerId,
        topics: topics.map(({ name, partitionIndexes }) => ({
          name,
          partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: errorName })),
        })),
      })),
    }),
  },
  async (request, { caller }, dependencies: TransactionDependencies) => {
    if (!caller.mayAsFilter('alter', 'cluster')) caller.authorize('cluster-action', 'cluster');
    const { scheduler } = dependencies.clock;
    return { markers: await scheduler.map(request.markers, (marker) => writeToAllPartitions(marker, scheduler, dependencies)) };
  },
);

async function writeToAllPartitions(marker: TransactionMarker, scheduler: Scheduler, dependencies: TransactionDependencies) {
  return {
    producerId: marker.producerId,
    topics: await scheduler.map(marker.topics, async ({ name, partitionIndexes }) => ({
      name,
      partitions: await scheduler.map(partitionIndexes, async (partitionIndex) => ({
        partitionIndex,
        errorCode: await writeToPartition(marker, name, partitionIndex, dependencies),
      })),
    })),
  };
}

async function writeToPartition(
  marker: TransactionMarker,
  topic: string,
  index: number,
  { clock, groups, partitions }: TransactionDependencies,
): Promise<ErrorName> {
  try {
    const { producerId, producerEpoch, coordinatorEpoch, transactionResult, transactionVersion } = marker;
    if (topic === offsetsTopic.name) {
      const end = { producerId, producerEpoch, committed: transactionResult, coordinatorEpoch, transactionVersion };
      await groups.runtime.endTransaction(index, end);
      return 'NONE';
    }
    const batch = buildEndTransactionMarker({
      type: transactionResult ? 'COMMIT' : 'ABORT',
      coordinatorEpoch,
      producerId,
      producerEpoch,
      timestamp: clock.now(),
    });
    const wait = { ...Promise.withResolvers<void>(), timeoutMs: markerTimeoutMs };
    if (partitions.leader(topic, index).appendAsCoordinator(batch, { wait, transactionVersion }).mustWait) await wait.promise;
    return 'NONE';
  } catch (error) {
    return asKafkaError(error).errorName;
  }
}
