/** The interface between a fetch and its reader, and the steps that the reads of consumers and followers share. */

import { TieredReadError } from '#bucket';
import type { MetadataImage } from '#metadata';
import { asKafkaError, type KafkaError } from '#protocol';
import type { Partition, ReadOptions, ReadResult } from '#replication';
import type { FileBatches } from '#storage';
import type { ClientQuotas } from '../quotas/client-quotas.ts';
import type { Context } from '../requests/handler.ts';
import { currentLeaderOf } from '../requests/leader-hints.ts';
import type { FetchDependencies } from '../services.ts';
import { resolveTopic } from '../topics/topics.ts';
import { type CachedPartition, type FetchedPartition, needsClientAction, type RequestedPartition } from './cached-partitions.ts';
import type { PartitionResult } from './fetch-sessions.ts';
import type { ResponseMemory } from './response-memory.ts';

export const noRecords = Buffer.alloc(0);

/** The sender of one fetch: a consumer or a follower. */
export interface FetchReader {
  /** Undefined if no client quotas apply. */
  readonly quotas: ClientQuotas | undefined;
  /** Whether {@link read} reserves memory for its records. */
  readonly reservesMemory: boolean;
  /** Reads one partition, and watches it for the next change. The result contains any error of the partition. */
  read(target: CachedPartition, limits: ReadLimits, memory: ResponseMemory): Promise<PartitionRead>;
  /** Updates the metrics for a response that will be sent. */
  countResponse(reads: ReadonlyMap<CachedPartition, PartitionResult>): void;
}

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
  /** The follower should soon get the high watermark or the log start offset in this result. */
  readonly hasNewOffsets: boolean;
}

/** Whether the next fetch must read the partition even if it does not change. */
export function isIncomplete(found: FetchedPartition, isLimited: boolean): boolean {
  return isLimited || needsClientAction(found) || found.isDownloading === true;
}

/** @throws KafkaError if the caller may not read the topic, or if this broker has no such replica in the requested leader epoch */
export function findPartition(
  target: RequestedPartition,
  { apiVersion, caller }: Context,
  { image, partitions }: FetchDependencies,
  which: 'leader' | 'readable',
): Partition {
  const { topic, topicId } = target;
  const { name, id } = resolveTopic('read', { name: topic, topicId, byId: apiVersion >= 13 }, caller, image());
  return partitions[which](name, target.partition, target.currentLeaderEpoch, id);
}

/** Name of a requested topic. Empty if the request has a topic id that does not exist. */
export function topicNameOf({ topic, topicId }: RequestedPartition, image: MetadataImage): string {
  return topic || (image.topics.byId(topicId)?.name ?? '');
}

export function readOptionsOf(fetchOffset: bigint, isolationLevel: ReadOptions['isolationLevel'], limits: ReadLimits, { caller }: Context) {
  const { minBytes, maxBytes, atLeastOne } = limits;
  return { fetchOffset, maxBytes, minBytes, atLeastOne, isolationLevel, acceptsFileRange: caller.connection?.sendsFiles === true };
}

/** Response for a partition that has been read. */
export function responseWithRecords(
  { partition: partitionIndex }: RequestedPartition,
  read: ReadResult<Buffer | FileBatches>,
): FetchedPartition {
  const { highWatermark, lastStableOffset, logStartOffset, abortedTransactions, records } = read;
  const found = {
    partitionIndex,
    errorCode: 'NONE',
    highWatermark,
    lastStableOffset,
    logStartOffset,
    abortedTransactions,
    records,
  } as const;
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

/** Response for a partition whose read has failed. @throws AssertionError if `thrown` is one */
export function partitionErrorResponse(
  target: RequestedPartition,
  thrown: unknown,
  partition: Partition | undefined,
  { apiVersion }: Context,
  { log, image }: FetchDependencies,
): FetchedPartition {
  const error = asKafkaError(thrown);
  if (error.errorName === 'UNKNOWN_SERVER_ERROR')
    log.error({ error: String(error.cause ?? error) }, 'could not read a partition for a fetch');
  const known = error.errorName === 'OFFSET_OUT_OF_RANGE' ? partition : undefined;
  return {
    partitionIndex: target.partition,
    errorCode: error.errorName,
    highWatermark: known?.highWatermark ?? -1n,
    lastStableOffset: known?.lastStableOffset ?? -1n,
    logStartOffset: known?.logStartOffset ?? -1n,
    abortedTransactions: null,
    records: noRecords,
    ...currentLeaderField(target, error, apiVersion, image()),
    ...(error.errorName === 'OFFSET_MOVED_TO_TIERED_STORAGE' && { localLogStart: localLogStartOf(partition!) }),
    ...(thrown instanceof TieredReadError && { hasBucketFailed: true }),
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
