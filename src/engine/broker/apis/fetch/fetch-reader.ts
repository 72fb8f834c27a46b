import { TieredReadError } from '#bucket';
import type { MetadataImage } from '#metadata';
import { asKafkaError, type KafkaError, toExpectedError } from '#protocol';
import { type FetchRequest, fetch } from '#protocol/apis/fetch.ts';
import type { Partition, ReadOptions, ReadResult } from '#replication';
import type { FileBatches } from '#storage';
import type { MaybePromise } from '#util';
import type { Context } from '../../requests/handler.ts';
import { currentLeaderOf } from '../../requests/leader-hints.ts';
import type { ClientQuotas } from '../../requests/quotas/client-quotas.ts';
import { resolveTopic } from '../topics/topics.ts';
import { type CachedPartition, type FetchedPartition, needsClientAction, type RequestedPartition } from './cached-partitions.ts';
import type { FetchDependencies } from './dependencies.ts';
import type { PartitionResult } from './fetch-sessions.ts';
import type { ResponseMemory } from './response-memory.ts';

export const noRecords = Buffer.alloc(0);

/** Limits for the record bytes of one partition. */
export interface ReadLimits {
  readonly minBytes: number;
  readonly maxBytes: number;
  /** Whether the first batch may exceed `maxBytes`, because the response has no records yet (KIP-74). */
  readonly atLeastOne: boolean;
}

export interface PartitionRead extends PartitionResult {
  /** The partition has more records than the byte limits allow. */
  readonly isLimited: boolean;
  /** Whether this result has a new high watermark or log start offset, which the follower should get soon. */
  readonly hasNewOffsets: boolean;
}

/** Base class that reads partitions for one fetch request. It contains the steps that are the same for consumers and followers. */
export abstract class FetchReader {
  /** Undefined if no client quotas apply. */
  abstract readonly quotas: ClientQuotas | undefined;
  /** Whether {@link read} reserves memory for its records. */
  abstract readonly reservesMemory: boolean;
  protected readonly request: FetchRequest;
  protected readonly context: Context;
  protected readonly dependencies: FetchDependencies;

  constructor(request: FetchRequest, context: Context, dependencies: FetchDependencies) {
    this.request = request;
    this.context = context;
    this.dependencies = dependencies;
  }

  /** Reads one partition, and watches it for the next change. The result contains any error of the partition. */
  abstract read(target: CachedPartition, limits: ReadLimits, memory: ResponseMemory): MaybePromise<PartitionRead>;

  /** Updates the metrics for a response that will be sent. */
  abstract countResponse(reads: ReadonlyMap<CachedPartition, PartitionResult>): void;

  /** Name of a requested topic. Empty if the request has a topic id that does not exist. */
  topicNameOf({ topic, topicId }: RequestedPartition): string {
    return topic || (this.dependencies.image().topics.byId(topicId)?.name ?? '');
  }

  /** @throws KafkaError if the caller may not read the topic, or if this broker has no such replica in the requested leader epoch */
  protected findPartition(
    requested: RequestedPartition,
    which: 'leader' | 'readable',
    currentLeaderEpoch = requested.currentLeaderEpoch,
  ): Partition {
    const { topic, topicId, partition } = requested;
    const { apiVersion, caller } = this.context;
    const { name, id } = resolveTopic('read', { name: topic, topicId, byId: apiVersion >= 13 }, caller, this.dependencies.image());
    return this.dependencies.partitions[which](name, partition, currentLeaderEpoch, id);
  }

  protected readOptionsOf(fetchOffset: bigint, isolationLevel: ReadOptions['isolationLevel'], limits: ReadLimits) {
    const { minBytes, maxBytes, atLeastOne } = limits;
    const { connection } = this.context.caller;
    const acceptsFileRange = connection?.sendsFiles === true;
    // Read ahead only for a connection. A reader in this process, such as an HTTP export, decodes other partitions before it fetches again.
    // The prefetched buffers would reach V8's old generation meanwhile, where 200 MiB of them wait for a major collection.
    return { fetchOffset, maxBytes, minBytes, atLeastOne, isolationLevel, acceptsFileRange, readsAhead: connection !== undefined };
  }

  /** Response for a partition whose read has failed. @throws AssertionError if `thrown` is an AssertionError */
  protected errorResponse(target: RequestedPartition, thrown: unknown, partition: Partition | undefined): FetchedPartition {
    const { log, image } = this.dependencies;
    const error = asKafkaError(thrown);
    if (error.errorName === 'UNKNOWN_SERVER_ERROR')
      log.error({ error: String(error.cause ?? error) }, 'could not read a partition for a fetch');
    const known = error.errorName === 'OFFSET_OUT_OF_RANGE' ? partition : undefined;
    return {
      partitionIndex: target.partition,
      errorCode: toExpectedError(fetch, this.context.apiVersion, error.errorName),
      highWatermark: known?.highWatermark ?? -1n,
      lastStableOffset: known?.lastStableOffset ?? -1n,
      logStartOffset: known?.logStartOffset ?? -1n,
      abortedTransactions: null,
      records: noRecords,
      ...currentLeaderField(target, error, this.context.apiVersion, image()),
      ...(error.errorName === 'OFFSET_MOVED_TO_TIERED_STORAGE' && { localLogStart: localLogStartOf(partition!) }),
      ...(thrown instanceof TieredReadError && { hasBucketFailed: true }),
    };
  }
}

/** Whether the next fetch must read the partition again, even if the partition has not changed. */
export function isIncomplete(found: FetchedPartition, isLimited: boolean): boolean {
  return isLimited || needsClientAction(found) || found.isDownloading === true;
}

/** Response for a partition that has been read. */
export function responseWithRecords(target: RequestedPartition, read: ReadResult<Buffer | FileBatches>): FetchedPartition {
  const { highWatermark, lastStableOffset, logStartOffset, abortedTransactions, records } = read;
  const found: FetchedPartition = {
    partitionIndex: target.partition,
    errorCode: 'NONE',
    highWatermark,
    lastStableOffset,
    logStartOffset,
    abortedTransactions,
    records,
  };
  return read.download === undefined ? found : { ...found, isDownloading: true };
}

/** Response for a partition without records: contains only the high watermark, the last stable offset and the log start offset. */
export function responseWithoutRecords(
  target: RequestedPartition,
  { highWatermark, lastStableOffset, logStartOffset }: Partition,
): FetchedPartition {
  return {
    partitionIndex: target.partition,
    errorCode: 'NONE',
    highWatermark,
    lastStableOffset,
    logStartOffset,
    abortedTransactions: null,
    records: noRecords,
  };
}

function localLogStartOf({ log: { segments } }: Partition): NonNullable<FetchedPartition['localLogStart']> {
  return { offset: segments.localLogStartOffset, producerSnapshot: segments.readStartSnapshot() ?? noRecords };
}

/** Current leader of the partition, for a client that sent its fetch to the wrong broker. */
function currentLeaderField(
  target: RequestedPartition,
  error: KafkaError,
  apiVersion: number,
  image: MetadataImage,
): Pick<FetchedPartition, 'currentLeader'> {
  if (apiVersion < 12 || (error.errorName !== 'NOT_LEADER_OR_FOLLOWER' && error.errorName !== 'FENCED_LEADER_EPOCH')) return {};
  const { topic: name, topicId, partition } = target;
  const currentLeader = currentLeaderOf({ name, topicId }, partition, apiVersion >= 13, image);
  return currentLeader === undefined ? {} : { currentLeader };
}
