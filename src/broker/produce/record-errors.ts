import { KafkaError } from '#protocol';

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
