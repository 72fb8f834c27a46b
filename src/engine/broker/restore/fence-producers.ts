import type { RestoredTransaction } from '#bucket';
import { partitionForKey, transactionRecordCodec } from '#coordinators';
import type { LogRestore } from './restore-log.ts';

/**
 * Creates the records of `__transaction_state` that give each transactional id a new producer id. The new ids fence the producers of the
 * lost cluster. Otherwise, such a producer could commit a transaction whose first records are lost.
 * @returns the records by partition
 */
export function fenceProducers(
  transactions: readonly RestoredTransaction[],
  { partitions, firstProducerId, timeMs }: { readonly partitions: number; readonly firstProducerId: bigint; readonly timeMs: number },
): Map<number, LogRestore['added']> {
  const records = transactions.map(({ transactionalId, timeoutMs }, index) => ({
    partition: partitionForKey(transactionalId, partitions),
    ...transactionRecordCodec.encode({
      transactionalId,
      transaction: {
        transactionalId,
        status: 'Empty',
        producerId: firstProducerId + BigInt(index),
        producerEpoch: 0,
        lastProducerEpoch: -1,
        previousProducerId: -1n,
        nextProducerId: -1n,
        timeoutMs,
        partitions: new Map(),
        startMs: -1,
        updatedMs: Math.floor(timeMs),
        clientVersion: 0,
      },
    }),
  }));
  return Map.groupBy(records, ({ partition }) => partition);
}
