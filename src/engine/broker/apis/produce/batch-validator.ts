import type { Clock } from '#platform';
import {
  type DecompressionAccount,
  KafkaError,
  MalformedDataError,
  type MemoryLease,
  maxLeaseBytes,
  RecordBatch,
  type RecordObserver,
  recompressBatch,
  recordBatchHeaderSize,
  withMemory,
} from '#protocol';
import type { ValidatedBatch, ValidatedBytes } from '#replication';
import { checkBatchSize, type LogConfig } from '#storage';
import type { Steps, Task } from '#util';
import { prepareRestoredBatch, splitRestoredBatches } from './restored-batches.ts';
import { checkHeader, checkRecords, checkRecordsAtOnce, type RuleContext } from './rules.ts';

/** The Produce request that contains a batch. */
export interface BatchSource {
  readonly apiVersion: number;
  /** Called if the producer has set the timestamp type LogAppendTime, which only a broker may set. The validator resets it. */
  readonly onLogAppendTime?: () => void;
}

/**
 * Validates the batches of producers with the rules in `rules.ts`, and prepares them for the log. A small compressed batch can expand to
 * gigabytes, so the validator skips over keys and values instead of holding them.
 */
export class BatchValidator {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #account: DecompressionAccount;
  readonly #maxMemoryBytes: number;

  constructor(clock: Pick<Clock, 'now'>, account: DecompressionAccount) {
    this.#clock = clock;
    this.#account = account;
    this.#maxMemoryBytes = maxLeaseBytes(account);
  }

  /**
   * Validates the records that a Produce request has for one partition. Does not change `records`.
   * @param observer is shown the records during the validation, possibly more than once
   * @returns the batch to append. For a large or compressed batch, returns the steps that prepare the batch
   * @throws KafkaError the errors of the rules; UNKNOWN_SERVER_ERROR if the records cannot be decompressed, as in Kafka
   */
  validate(
    records: Buffer | null,
    config: LogConfig,
    source: BatchSource,
    observer?: RecordObserver,
  ): ValidatedBatch | Task<ValidatedBatch> {
    const context = { config, apiVersion: source.apiVersion, now: this.#clock.now(), maxMemoryBytes: this.#maxMemoryBytes, observer };
    if (records === null || records.length < recordBatchHeaderSize)
      throw new KafkaError(
        'INVALID_RECORD',
        `the produce request has no complete record batch for this partition, only ${records?.length ?? 0} bytes`,
      );
    let batch = new RecordBatch(records);
    checkHeader(batch, context);
    if (batch.timestampType === 'LogAppendTime') {
      source.onLogAppendTime?.();
      batch = batch.withCreateTime();
    }
    const summary = codecOf(batch, config) === 'none' ? checkRecordsAtOnce(batch, context) : undefined;
    return summary === undefined ? this.#prepareInSteps(batch, context) : withMaxTimestamp(batch, undefined, summary.maxTimestamp, config);
  }

  *#prepareInSteps(batch: RecordBatch, context: RuleContext): Task<ValidatedBatch> {
    try {
      return yield* withMemory(this.#account, (memory) => prepareBatch(batch, memory, context));
    } catch (error) {
      throw error instanceof MalformedDataError ? new KafkaError('UNKNOWN_SERVER_ERROR', error.message, { cause: error }) : error;
    }
  }

  /**
   * Validates the batches of a RestoreRecords request with the rules in `restored-batches.ts`. Does not change `records`.
   * @returns the batches to append
   */
  *validateRestored(records: Buffer, config: LogConfig): Task<ValidatedBytes> {
    const context = { config, apiVersion: 0, now: this.#clock.now(), maxMemoryBytes: this.#maxMemoryBytes };
    const copy = Buffer.from(records);
    try {
      for (const batch of splitRestoredBatches(copy, config)) {
        yield* withMemory(this.#account, (memory) => prepareRestoredBatch(batch, memory, context));
        yield;
      }
    } catch (error) {
      throw error instanceof MalformedDataError ? new KafkaError('INVALID_RECORD', error.message, { cause: error }) : error;
    }
    return copy as ValidatedBytes;
  }
}

/** Applies the rules for the records, and builds the batch to append. */
function* prepareBatch(batch: RecordBatch, memory: MemoryLease, context: RuleContext): Steps<ValidatedBatch> {
  const { config } = context;
  const { maxTimestamp } = yield* checkRecords(batch, memory, context);
  const codec = codecOf(batch, config);
  const checkSize = (bytes: number) => checkBatchSize(bytes, config);
  const converted =
    codec === batch.compression ? undefined : yield* recompressBatch(batch, memory, { codec, level: config.compressionLevel, checkSize });
  return withMaxTimestamp(batch, converted, maxTimestamp, config);
}

/** The codec with which the log stores a batch. */
function codecOf(batch: RecordBatch, { compressionType }: LogConfig): RecordBatch['compression'] {
  return compressionType === 'producer' ? batch.compression : compressionType === 'uncompressed' ? 'none' : compressionType;
}

/**
 * Puts the highest timestamp of the records into the header, as Kafka does, because retention and searches by timestamp use this field.
 * @param converted the batch with another codec
 */
function withMaxTimestamp(batch: RecordBatch, converted: Buffer | undefined, maxTimestamp: bigint, config: LogConfig): ValidatedBatch {
  // With LogAppendTime, the log sets the timestamp.
  if (batch.maxTimestamp === maxTimestamp || config.messageTimestampType !== 'CreateTime')
    return (converted === undefined ? batch : new RecordBatch(converted)) as ValidatedBatch;
  // Change a copy, because the caller may still use the original.
  const corrected = new RecordBatch(converted ?? Buffer.from(batch.buffer));
  corrected.setMaxTimestamp(maxTimestamp);
  return corrected as ValidatedBatch;
}
