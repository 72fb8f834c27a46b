import { type EffectiveConfigs, emptyImage } from '#metadata';
import { minBrokerMemoryBytes, resolveBrokerMemory } from '#platform';
import { type InputLimits, maxInputLimits } from '#protocol';
import { schemaLimits } from '#schemas/model/limits.ts';

const MiB = 1024 * 1024;
/** Assumed memory if the platform does not report the available memory, as in the simulator. */
const assumedMemoryBytes = 1024 * MiB;
/** Memory that a broker uses when it has no data and no clients. Most of it is code. */
const idleBytes = 128 * MiB;
const minRequestBytes = 16 * MiB;
const maxRequestBytes = 256 * MiB;
const minLoginBytes = 12 * MiB;
const maxTailCacheBytes = 64 * MiB;
/** Maximum memory for groups and transactions. It is enough for two million committed offsets. */
const maxCoordinatorBytes = 512 * MiB;
const maxSchemaBytes = 256 * MiB;
const maxTieredCacheBytes = 128 * MiB;
const maxSessionPartitions = 100_000;
const maxProducers = 1_000_000;
/** The maximum of socket.request.max.bytes. */
const maxFrameBytes = 100 * MiB;
/**
 * Memory that a broker needs per byte of the largest allowed request, in addition to `idleBytes`. The factor allows for several users who
 * each send such a request, and for the log's copy of the records.
 */
const memoryPerFrameByte = 6;
/** Lowest factor by which the request limits are scaled down on a small broker. It allows requests of 5 MiB with 5,000 list elements. */
const minRequestScale = 1 / 20;
/**
 * Upper bound of the heap limit for the thread that processes records. The JSON of a record may have two million values, and each value
 * takes 80 bytes.
 */
const maxThreadHeapBytes = 224 * MiB;
const minThreadHeapBytes = 24 * MiB;
/**
 * Minimum memory for decompression. One batch can use half of this memory. That is enough for the largest record that the HTTP API returns,
 * which is 4 MiB on a small broker.
 */
const minDecompressionBytes = { onSmallBroker: 40 * MiB, otherwise: 80 * MiB };

/**
 * Limits on the size of a client's request. They equal `socket.request.max.bytes` and {@link maxInputLimits}, but can be lower on brokers
 * with less than 728 MiB of memory.
 */
export interface LargestRequest extends InputLimits {
  readonly maxBytes: number;
  /** Maximum length of a schema, including its references. Undefined if only the schema registry's own limits apply. */
  readonly maxSchemaLength: number | undefined;
}

/** Limits for the memory of a broker. The defaults are derived from memory.max.bytes. */
export interface MemoryLimits {
  /** Memory that one user may occupy with requests and responses, including those of the HTTP API. */
  readonly requestBytes: number;
  readonly decompressionBytes: number;
  /** Memory for the logins in progress. */
  readonly loginBytes: number;
  readonly largestRequest: LargestRequest;
  /**
   * Size of the cache for the latest record batches, and maximum number of producer states. Above that number, the states of idle producers
   * expire early.
   */
  readonly storage: { readonly tailCacheBytes: number; readonly maxProducers: number };
  /** Maximum total number of partitions in all fetch sessions. */
  readonly sessionPartitions: number;
  /** Memory for the state of groups and transactions. */
  readonly coordinatorBytes: number;
  /** Memory for the state of the schema registry. */
  readonly schemaBytes: number;
  /** Memory for records that were downloaded from the bucket. */
  readonly tieredCacheBytes: number;
  /** Upper limit for log.cleaner.dedupe.buffer.size. */
  readonly dedupeBufferBytes: number;
}

/**
 * Derives the memory limits of a broker. By default, about half of the memory remains for code, cluster metadata and uncollected garbage.
 * @param availableBytes memory limit of the container, or memory of the machine
 */
export function readMemoryLimits(configs: EffectiveConfigs, availableBytes: number | undefined): MemoryLimits {
  const totalBytes = resolveBrokerMemory(configs.broker(emptyImage, 'memory.max.bytes'), availableBytes) ?? assumedMemoryBytes;
  const queuedBytes = configs.broker(emptyImage, 'queued.max.request.bytes');
  const defaultRequestBytes = Math.max(minRequestBytes, Math.min((totalBytes - idleBytes) / 4, maxRequestBytes));
  const requestBytes = queuedBytes > 0 ? queuedBytes : defaultRequestBytes;
  const { onSmallBroker, otherwise } = minDecompressionBytes;
  return {
    requestBytes,
    decompressionBytes: Math.max(requestBytes, onSmallBroker, Math.min((totalBytes - idleBytes) / 2, otherwise)),
    loginBytes: Math.max(minLoginBytes, (totalBytes - idleBytes) / 6),
    largestRequest: largestRequestOf(totalBytes),
    storage: {
      tailCacheBytes: Math.min(totalBytes / 16, defaultRequestBytes / 2, maxTailCacheBytes),
      maxProducers: Math.min(Math.floor(totalBytes / (4 * 1024)), maxProducers),
    },
    sessionPartitions: Math.min(Math.floor(totalBytes / (8 * 1024)), maxSessionPartitions),
    coordinatorBytes: Math.min(totalBytes / 8, maxCoordinatorBytes),
    schemaBytes: Math.min(totalBytes / 16, maxSchemaBytes),
    tieredCacheBytes: Math.min(totalBytes / 16, maxTieredCacheBytes),
    dedupeBufferBytes: Math.max(totalBytes, minBrokerMemoryBytes) / 8,
  };
}

function largestRequestOf(totalBytes: number): LargestRequest {
  const scale = scaleOf(totalBytes);
  return {
    maxBytes: Math.floor(maxFrameBytes * scale),
    maxElements: Math.floor(maxInputLimits.maxElements * scale),
    maxTextLength: Math.floor(maxInputLimits.maxTextLength * scale),
    maxSchemaLength: scale < 1 ? Math.floor(schemaLimits.maxLength * scale) : undefined,
  };
}

/** Heap limit of the thread that validates, decodes and searches records. Undefined if the broker has enough memory for any record. */
export function threadHeapBytesOf(totalBytes: number): number | undefined {
  const scale = scaleOf(totalBytes);
  return scale < 1 ? Math.max(minThreadHeapBytes, maxThreadHeapBytes * scale) : undefined;
}

/** Returns the factor by which the maximum request limits are scaled down for a broker with this much memory. */
function scaleOf(totalBytes: number): number {
  return Math.max(minRequestScale, Math.min((totalBytes - idleBytes) / memoryPerFrameByte / maxFrameBytes, 1));
}

/**
 * Returns advice on how much memory a broker needs to accept a request of `frameBytes`. Without an argument, advises enough memory for the
 * full request limits.
 */
export function adviseMemory(frameBytes = maxFrameBytes): string {
  const mebibytes = Math.floor((idleBytes + frameBytes * memoryPerFrameByte - 1) / MiB) + 1;
  return `raise memory.max.bytes, and any memory limit of the container, to ${mebibytes * MiB} (${mebibytes} MiB)`;
}
