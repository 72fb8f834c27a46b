/**
 * Entry point that exports only the code for reading record batches, without the API definitions. Background threads load only this part of
 * the protocol, so that they start fast.
 */
export { isTooLargeError } from '../compression/failures.ts';
export { MemoryLease } from '../compression/memory.ts';
export { KafkaError } from '../errors.ts';
export { type AbortedTransaction, committedBatches } from './aborted-batches.ts';
export { batchesIn } from './batches.ts';
export type { LogRecord, RecordReader } from './read-records.ts';
export type { RecordBatch } from './record-batch.ts';
