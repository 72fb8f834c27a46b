import { type Clock, runInTimeSlices } from '#platform';
import { compressInBackground, decompressInBackground, KafkaError, type RecordBatch, type RecordContent, type RunSteps } from '#protocol';
import type { LogConfig } from '../format/log-config.ts';
import {
  buildBatchToAppend,
  checkBatchSize,
  checkRecords,
  convertDecompressionError,
  decompress,
  maxDecompressedBytes,
  requiredCodec,
  validateContent,
} from './producer-batch.ts';

/** Maximum size of the decompressed records in a batch that is validated synchronously. This takes a few milliseconds at most. */
const maxBytesAtOnce = 1024 * 1024;
/**
 * Maximum size of a compressed batch that is validated synchronously. The records of a larger batch probably exceed {@link maxBytesAtOnce}.
 */
const maxCompressedBytesAtOnce = maxBytesAtOnce / 4;
/** Maximum number of records that are validated synchronously. A batch of 1 MB can have 150,000 records, which take 0.1 s or more. */
const maxRecordsAtOnce = 20_000;

/**
 * Validates compressed batches of producers before they are appended. A small compressed batch can expand to gigabytes. Batches with large
 * content are therefore validated in the background: without blocking the event loop, and only a few at a time.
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
    this.#run = (steps) => runInTimeSlices(clock, steps);
  }

  /**
   * Validates a batch like `validateProducerBatch`.
   * @returns the batch to append; a promise if the batch is large
   */
  validate(batch: RecordBatch, config: LogConfig): Buffer | Promise<Buffer> {
    checkBatchSize(batch.sizeInBytes, config);
    const content = decompressAtOnce(batch);
    return content === undefined ? this.#validateInBackground(batch, config) : validateContent(batch, content, config, this.#clock.now());
  }

  async #validateInBackground(batch: RecordBatch, config: LogConfig): Promise<Buffer> {
    if (this.#running === this.#maxInBackground) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    else this.#running++;
    try {
      const content = { bytes: await this.#decompress(batch, maxDecompressedBytes(config)), from: 0 };
      const summary = await this.#run(checkRecords(batch, content, config, this.#clock.now()));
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

/** Decompresses the records of a small batch. Returns undefined if the batch is large. */
function decompressAtOnce(batch: RecordBatch): RecordContent | undefined {
  if (batch.recordCount > maxRecordsAtOnce) return undefined;
  if (batch.compression !== 'none' && batch.sizeInBytes > maxCompressedBytesAtOnce) return undefined;
  try {
    return decompress(batch, maxBytesAtOnce);
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'MESSAGE_TOO_LARGE') return undefined;
    throw error;
  }
}
