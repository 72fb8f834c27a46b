import { KafkaError } from '#protocol';
import type { ProduceRequest } from '#protocol/apis/produce.ts';

/** Why one record of a produced batch is invalid. */
export interface RecordError {
  /** Position of the record in its batch, starting with 0. */
  readonly batchIndex: number;
  readonly errorName: 'INVALID_RECORD' | 'INVALID_TIMESTAMP';
  readonly message: string;
}

/**
 * A produced batch was rejected because some of its records are invalid. The error code is INVALID_TIMESTAMP if any record has an invalid
 * timestamp, as in Kafka.
 */
export class InvalidRecordsError extends KafkaError {
  readonly recordErrors: readonly RecordError[];

  constructor(recordErrors: readonly RecordError[]) {
    const errorName = recordErrors.some((error) => error.errorName === 'INVALID_TIMESTAMP') ? 'INVALID_TIMESTAMP' : 'INVALID_RECORD';
    super(errorName, `The batch was rejected because ${recordErrors.length} of its records are invalid: ${recordErrors[0]!.message}`);
    this.name = 'InvalidRecordsError';
    this.recordErrors = recordErrors;
  }
}

/**
 * Maximum number of invalid records that the response to a produce request lists, in all partitions together. Without this limit, a request
 * of 1 MB with thousands of compressed batches could cause millions of error messages.
 */
export const maxListedRecords = 1000;

const listedCounts = new WeakMap<ProduceRequest, number>();

/** Lists the invalid records of a rejected batch for the response (KIP-467), until the response contains {@link maxListedRecords}. */
export function listInvalidRecords(error: unknown, request: ProduceRequest): { batchIndex: number; batchIndexErrorMessage: string }[] {
  if (!(error instanceof InvalidRecordsError)) return [];
  const listed = listedCounts.get(request) ?? 0;
  const records = error.recordErrors.slice(0, maxListedRecords - listed);
  listedCounts.set(request, listed + records.length);
  return records.map(({ batchIndex, message }) => ({ batchIndex, batchIndexErrorMessage: message }));
}
