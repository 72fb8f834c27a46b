/** Share groups (KIP-932): the delivery state of a partition on its leader, and the share coordinator, which stores this state. */
export type { AcknowledgementBatch } from './acknowledgements.ts';
export type {
  AcquiredRecords,
  DeadLetters,
  DeliveryBatch,
  DeliveryConfig,
  ReadBatch,
  RetryWait,
} from './delivery.ts';
export {
  fromStored,
  type PruneEffect,
  ShareCoordinator,
  type StoredShareState,
  toStored,
} from './share-coordinator.ts';
export { partitionBytes, rangeBytes, SharePartition } from './share-partition.ts';
export { type SharePartitionKey, type ShareRecord, shareRecordCodec } from './share-records.ts';
