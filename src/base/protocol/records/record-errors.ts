import { type ErrorName, KafkaError } from '../errors.ts';

/** Why one record of a produced batch is invalid (KIP-467). */
export interface RecordError {
  /** Position of the record in its batch, starting with 0. */
  readonly batchIndex: number;
  readonly message: string;
}

/**
 * A produced batch was rejected because some of its records are invalid. The message names the first invalid record, because most clients
 * do not show the others.
 */
export class InvalidRecordsError extends KafkaError {
  /** Sorted by index, and not empty. */
  readonly recordErrors: readonly RecordError[];

  constructor(errorName: ErrorName, recordErrors: readonly RecordError[]) {
    const { batchIndex, message } = recordErrors[0]!;
    const others = recordErrors.length === 1 ? '' : `${recordErrors.length} records are invalid. `;
    super(errorName, `${others}The batch was rejected because of the record at index ${batchIndex}: ${message}`);
    this.name = 'InvalidRecordsError';
    this.recordErrors = recordErrors;
  }
}

/**
 * Maximum number of invalid records that a Produce response lists, across all partitions. Without this limit, a request of 1 MB with
 * thousands of compressed batches could cause millions of error messages.
 */
export const maxListedRecords = 1000;
