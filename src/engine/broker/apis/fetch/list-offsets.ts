import { resultWithin } from '#platform';
import { asKafkaError, KafkaError, type ResponseInput } from '#protocol';
import { type ListOffsetsRequest, listOffsets } from '#protocol/apis/list-offsets.ts';
import type { Partition } from '#replication';
import { type Context, handler } from '../../requests/handler.ts';
import type { FetchDependencies } from './dependencies.ts';

type RequestedPartition = ListOffsetsRequest['topics'][number]['partitions'][number];
type PartitionResponse = ResponseInput<typeof listOffsets>['topics'][number]['partitions'][number];

const latestTimestamp = -1n;
const earliestTimestamp = -2n;
const greatestTimestamp = -3n;
const earliestLocalTimestamp = -4n;
const latestTieredTimestamp = -5n;
const earliestPendingUploadTimestamp = -6n;

/**
 * ListOffsets: returns the offset for a timestamp, or the start or end offset of a partition. Every caller is treated as a consumer,
 * whatever its replica id, because kafka-python 3.0 sends 0 instead of -1.
 */
export const handleListOffsets = handler(
  listOffsets,
  {
    versions: '1-11',
    access: 'per resource',
    failed: (request, error) => ({
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map((requested) => partitionErrorResponse(requested, error)),
      })),
    }),
  },
  async (request, context, dependencies: FetchDependencies) => {
    const { scheduler } = dependencies.clock;
    const topics = await scheduler.map(request.topics, async ({ name, partitions }) => ({
      name,
      partitions: await findOffsets(name, partitions, request, context, dependencies),
    }));
    return { throttleTimeMs: 0, topics };
  },
);

/**
 * Finds the offsets of the requested partitions. If the request contains a partition twice, that partition gets a single INVALID_REQUEST
 * error, as in Kafka.
 */
function findOffsets(
  topic: string,
  requested: readonly RequestedPartition[],
  request: ListOffsetsRequest,
  context: Context,
  dependencies: FetchDependencies,
): Promise<PartitionResponse[]> {
  const byPartition = Map.groupBy(requested, ({ partitionIndex }) => partitionIndex);
  return dependencies.clock.scheduler.map(byPartition.values(), async ([first, second]) => {
    if (second !== undefined)
      return partitionErrorResponse(
        first!,
        new KafkaError('INVALID_REQUEST', `the ListOffsets request contains ${topic}-${first!.partitionIndex} twice`),
      );
    return find(topic, first!, request, context, dependencies).catch((error: unknown) => partitionErrorResponse(first!, error));
  });
}

async function find(
  topic: string,
  requested: RequestedPartition,
  { isolationLevel, timeoutMs }: ListOffsetsRequest,
  { apiVersion, caller }: Context,
  { partitions, clock, configs, image }: FetchDependencies,
): Promise<PartitionResponse> {
  caller.authorize('describe', { topic });
  if (requested.timestamp < 0n && apiVersion < (firstSupportedVersions.get(requested.timestamp) ?? Number.POSITIVE_INFINITY)) {
    throw new KafkaError(
      'UNSUPPORTED_VERSION',
      `ListOffsets version ${apiVersion} does not support the special timestamp ${requested.timestamp}`,
    );
  }
  const partition = partitions.leader(topic, requested.partitionIndex, requested.currentLeaderEpoch);
  if (requested.timestamp !== earliestTimestamp && requested.timestamp !== earliestLocalTimestamp) {
    // Return a retriable error until a new leader knows the high watermark. Otherwise, the new leader could return lower offsets than the
    // previous leader did (KIP-207).
    if (partition.mayHaveOldHighWatermark) {
      throw new KafkaError(
        apiVersion >= 5 ? 'OFFSET_NOT_AVAILABLE' : 'LEADER_NOT_AVAILABLE',
        `the new leader of ${partition.name} does not know the high watermark yet`,
      );
    }
  }
  const search = offsetFor(requested.timestamp, partition, isolationLevel === 1);
  const bucketTimeoutMs = () => (timeoutMs > 0 ? timeoutMs : configs.broker(image(), 'remote.list.offsets.request.timeout.ms'));
  const found = await (partition.tier?.isTiered ? resultWithin(clock, bucketTimeoutMs(), search) : search);
  if (found === undefined) throw new KafkaError('REQUEST_TIMED_OUT', `the search in the tiered records of ${partition.name} has timed out`);
  return {
    partitionIndex: requested.partitionIndex,
    errorCode: 'NONE',
    timestamp: found.timestamp,
    offset: found.offset,
    leaderEpoch: apiVersion < 4 ? -1 : (found.leaderEpoch ?? -1),
  };
}

interface OffsetAndTimestamp {
  readonly timestamp: bigint;
  readonly offset: bigint;
  readonly leaderEpoch?: number;
}

/** Minimum ListOffsets version for each special timestamp. */
const firstSupportedVersions = new Map<bigint, number>([
  [latestTimestamp, 1],
  [earliestTimestamp, 1],
  [greatestTimestamp, 7],
  [earliestLocalTimestamp, 8],
  [latestTieredTimestamp, 9],
  [earliestPendingUploadTimestamp, 11],
]);

const noOffset: OffsetAndTimestamp = { timestamp: -1n, offset: -1n };

async function offsetFor(timestamp: bigint, partition: Partition, committedOnly: boolean): Promise<OffsetAndTimestamp> {
  const end = committedOnly ? partition.lastStableOffset : partition.highWatermark;
  const { log, tier, logStartOffset } = partition;
  switch (timestamp) {
    case latestTimestamp:
      return { timestamp: -1n, offset: end, leaderEpoch: partition.leaderEpoch ?? -1 };
    case earliestTimestamp:
    case earliestLocalTimestamp: {
      const localStart = tier?.localStartOffset ?? log.segments.localLogStartOffset;
      return describeOffset(timestamp === earliestLocalTimestamp ? localStart : logStartOffset, partition);
    }
    case latestTieredTimestamp:
      return tier?.isTiered && tier.uploadedOffset > logStartOffset ? describeOffset(tier.uploadedOffset - 1n, partition) : noOffset;
    case earliestPendingUploadTimestamp:
      return tier?.isTiered ? describeOffset(tier.uploadedOffset, partition) : noOffset;
    case greatestTimestamp:
      return omitUncommitted(end, await partition.offsetOfMaxTimestamp());
    default:
      return omitUncommitted(end, await partition.offsetForTimestamp(timestamp));
  }
}

/** Describes an offset for the response. If the record is in the bucket, its leader epoch is reported as unknown, to avoid a download. */
function describeOffset(offset: bigint, { log, leaderEpoch = -1 }: Partition): OffsetAndTimestamp {
  return { timestamp: -1n, offset, leaderEpoch: offset < log.logStartOffset ? -1 : (log.epochs.epochOf(offset) ?? leaderEpoch) };
}

/**
 * Returns `found` if its offset is below `end`, otherwise a result without an offset. `end` is the high watermark, or the last stable
 * offset for read_committed.
 */
function omitUncommitted(end: bigint, found: OffsetAndTimestamp | undefined): OffsetAndTimestamp {
  return found === undefined || found.offset >= end ? noOffset : found;
}

function partitionErrorResponse(requested: RequestedPartition, error: unknown): PartitionResponse {
  return {
    partitionIndex: requested.partitionIndex,
    errorCode: asKafkaError(error).errorName,
    timestamp: -1n,
    offset: -1n,
    leaderEpoch: -1,
  };
}
