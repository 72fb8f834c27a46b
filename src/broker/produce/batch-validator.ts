import { type Clock, finishSteps } from '#platform';
import {
  type Codec,
  compress,
  compressInBackground,
  decompressInBackground,
  KafkaError,
  RecordBatch,
  type RecordContent,
  type RecordSummary,
  type RunSteps,
  recordBatchHeaderSize,
} from '#protocol';
import type { ValidatedBatch } from '#replication';
import { checkBatchSize, type LogConfig } from '#storage';
import { checkHeader, checkRecords, type RuleContext } from './rules.ts';

/** The decompressed size of a record batch is limited to this factor times `max.message.bytes`, plus 1 MiB. */
const maxDecompressionRatio = 100;
/** Maximum size of the decompressed records in a batch that is validated synchronously. This takes a few milliseconds at most. */
const maxBytesAtOnce = 1024 * 1024;
/**
 * Maximum size of a compressed batch that is validated synchronously. The records of a larger batch probably exceed {@link maxBytesAtOnce}.
 */
const maxCompressedBytesAtOnce = maxBytesAtOnce / 4;
/** Maximum number of records that are validated synchronously. A batch of 1 MB can have 150,000 records, which take 0.1 s or more. */
const maxRecordsAtOnce = 20_000;

/** The Produce request that contains a batch. */
export interface BatchSource {
  readonly apiVersion: number;
  /** Called if the producer has set the timestamp type LogAppendTime, which only a broker may set. The validator resets it. */
  readonly onLogAppendTime?: () => void;
}

/**
 * Validates the batches of producers with the rules in `rules.ts`, and prepares them for the log. A small compressed batch can expand to
 * gigabytes. Batches with large content are therefore validated in the background: without blocking the event loop, and only a few at a
 * time.
 */
export class BatchValidator {
  readonly #clock: Clock;
  readonly #run: RunSteps;
  readonly #maxInBackground: number;
  readonly #waiting: (() => void)[] = [];
  #running = 0;

  /** @param maxInBackground maximum number of batches that are validated in the background at the same time, to limit their memory */
  constructor(clock: Clock, maxInBackground = 2) {
    this.#clock = clock;
    this.#maxInBackground = maxInBackground;
    this.#run = async (steps) => clock.scheduler.run(steps);
  }

  /**
   * Validates the records that a Produce request has for one partition. Does not change `records`.
   * @returns the batch to append; a promise if the batch is large
   * @throws KafkaError the errors of the rules; UNKNOWN_SERVER_ERROR if the records cannot be decompressed
   */
  validate(records: Buffer | null, config: LogConfig, source: BatchSource): ValidatedBatch | Promise<ValidatedBatch> {
    const context = { config, apiVersion: source.apiVersion, now: this.#clock.now() };
    let batch = decodeBatch(records);
    checkHeader(batch, context);
    if (batch.timestampType === 'LogAppendTime') {
      source.onLogAppendTime?.();
      batch = batch.withCreateTime();
    }
    const content = decompressAtOnce(batch);
    if (content === undefined) return this.#validateInBackground(batch, context);
    const summary = finishSteps(checkRecords(batch, content, context));
    const codec = requiredCodec(batch, config);
    if (codec === undefined) return buildBatchToAppend(batch, summary, config);
    const recompressed = compress(codec, content.bytes.subarray(content.from), config.compressionLevel);
    return buildBatchToAppend(batch, summary, config, { codec, records: recompressed });
  }

  async #validateInBackground(batch: RecordBatch, context: RuleContext): Promise<ValidatedBatch> {
    const { config } = context;
    if (this.#running === this.#maxInBackground) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#running++;
    try {
      const content = { bytes: await this.#decompress(batch, config.maxMessageBytes * maxDecompressionRatio + 1024 * 1024), from: 0 };
      const summary = await this.#run(checkRecords(batch, content, { ...context, now: this.#clock.now() }));
      const codec = requiredCodec(batch, config);
      if (codec === undefined) return buildBatchToAppend(batch, summary, config);
      const { compressionLevel, maxMessageBytes } = config;
      const records = await compressInBackground(codec, content.bytes, compressionLevel, maxMessageBytes, this.#run);
      return buildBatchToAppend(batch, summary, config, { codec, records });
    } finally {
      // Start the next waiting batch. The number of running validations then stays the same.
      const next = this.#waiting.shift();
      if (next === undefined) this.#running--;
      else next();
    }
  }

  async #decompress(batch: RecordBatch, maxBytes: number): Promise<Buffer> {
    try {
      return await decompressInBackground(batch.compression, batch.compressedRecords, maxBytes, this.#run);
    } catch (error) {
      throw convertDecompressionError(error);
    }
  }
}

function decodeBatch(records: Buffer | null): RecordBatch {
  if (records === null || records.length < recordBatchHeaderSize)
    throw new KafkaError(
      'INVALID_RECORD',
      `the produce request has no complete record batch for this partition, only ${records?.length ?? 0} bytes`,
    );
  return new RecordBatch(records);
}

/** Decompresses the records of a small batch. Returns undefined if the batch is large. */
function decompressAtOnce(batch: RecordBatch): RecordContent | undefined {
  if (batch.recordCount > maxRecordsAtOnce) return undefined;
  if (batch.compression !== 'none' && batch.sizeInBytes > maxCompressedBytesAtOnce) return undefined;
  try {
    return batch.content(maxBytesAtOnce);
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'MESSAGE_TOO_LARGE') return undefined;
    throw convertDecompressionError(error);
  }
}

/** Converts the error for malformed compressed data to UNKNOWN_SERVER_ERROR, as in Kafka. */
function convertDecompressionError(error: unknown): unknown {
  if (!(error instanceof KafkaError) || error.errorName !== 'INVALID_RECORD') return error;
  return new KafkaError('UNKNOWN_SERVER_ERROR', error.message, { cause: error });
}

/** Returns the codec that compression.type requires; undefined if the batch need not be recompressed. */
function requiredCodec({ compression }: RecordBatch, { compressionType }: LogConfig): Codec | undefined {
  const required = compressionType === 'uncompressed' ? 'none' : compressionType;
  return required === 'producer' || required === compression ? undefined : required;
}

/**
 * Builds the batch to append, after all rules have passed. This is the only place that creates a {@link ValidatedBatch}. Its header contains
 * the highest timestamp of the records, as in Kafka, because retention and searches by timestamp use this field.
 * @param recompressed the records in another codec
 * @throws KafkaError MESSAGE_TOO_LARGE
 */
function buildBatchToAppend(
  batch: RecordBatch,
  { maxTimestamp }: RecordSummary,
  config: LogConfig,
  recompressed?: { codec: Codec; records: Buffer },
): ValidatedBatch {
  const converted = recompressed && batch.withCompressedRecords(recompressed.codec, recompressed.records);
  if (converted !== undefined) checkBatchSize(converted.length, config);
  let bytes = converted ?? batch.buffer;
  // With LogAppendTime, the log sets the timestamp.
  if (batch.maxTimestamp !== maxTimestamp && config.messageTimestampType === 'CreateTime') {
    bytes = converted ?? Buffer.from(bytes); // Change a copy, because the caller may still use the original.
    new RecordBatch(bytes).setMaxTimestamp(maxTimestamp);
  }
  return bytes as ValidatedBatch;
}
