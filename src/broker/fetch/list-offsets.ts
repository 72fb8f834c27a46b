import type { Scheduler } from '#platform';
import { asKafkaError, KafkaError, type ResponseInput } from '#protocol';
import { type ListOffsetsRequest, listOffsets } from '#protocol/apis/list-offsets.ts';
import type { Partition } from '#replication';
import { type Context, handler } from '../requests/handler.ts';
import type { FetchDependencies } from './dependencies.ts';

type RequestedPartition = ListOffsetsRequest['topics'][number]['partitions'][number];
type PartitionResponse = ResponseInput<typeof listOffsets>['topics'][number]['partitions'][number];

const latestTimestamp = -1n;
const earliestTimestamp = -2n;
const greatestTimestamp = -3n;
const earliestLocalTimestamp = -4n;
const latestTieredTimestamp = -5n;
const earliestPendingUploadTimestamp = -6n;
/** Maximum time to wait until the high watermark includes the records that were acknowledged with acks=1. */
const maxCommitWaitMs = 500;

/**
 * ListOffsets: returns the offset for a timestamp, or the start or end offset of a partition. Every caller gets a consumer's answer,
 * whatever its replica id: kafka-python 3.0 sends 0 instead of -1.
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
      partitions: await findOffsets(name, partitions, { committedOnly: request.isolationLevel === 1, scheduler }, context, dependencies),
    }));
    return { throttleTimeMs: 0, topics };
  },
);

/** Finds the offsets of partitions. Returns INVALID_REQUEST once for a partition that the request contains twice, as in Kafka. */
function findOffsets(
  topic: string,
  requested: readonly RequestedPartition[],
  { committedOnly, scheduler }: { committedOnly: boolean; scheduler: Scheduler },
  context: Context,
  dependencies: FetchDependencies,
): Promise<PartitionResponse[]> {
  const byPartition = Map.groupBy(requested, ({ partitionIndex }) => partitionIndex);
  return scheduler.map(byPartition.values(), async ([first, second]) => {
    if (second !== undefined)
      return partitionErrorResponse(
        first!,
        new KafkaError('INVALID_REQUEST', `the ListOffsets request contains ${topic}-${first!.partitionIndex} twice`),
      );
    return find(topic, first!, committedOnly, context, dependencies).catch((error: unknown) => partitionErrorResponse(first!, error));
  });
}

async function find(
  topic: string,
  requested: RequestedPartition,
  committedOnly: boolean,
  { apiVersion, caller }: Context,
  { partitions }: FetchDependencies,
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
    // Until a new leader knows the high watermark, it could return lower offsets than the previous leader (KIP-207).
    if (partition.mayHaveOldHighWatermark) {
      throw new KafkaError(
        apiVersion >= 5 ? 'OFFSET_NOT_AVAILABLE' : 'LEADER_NOT_AVAILABLE',
        `the new leader of ${partition.name} does not know the high watermark yet`,
      );
    }
    await partition.waitUntilAcknowledgedRecordsAreCommitted(maxCommitWaitMs);
    partition.checkLeader(requested.currentLeaderEpoch);
  }
  const found = await offsetFor(requested.timestamp, partition, committedOnly);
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
  switch (timestamp) {
    case latestTimestamp:
      return { timestamp: -1n, offset: end, leaderEpoch: partition.leaderEpoch ?? -1 };
    case earliestTimestamp:
    case earliestLocalTimestamp: {
      const { log } = partition;
      const start = timestamp === earliestLocalTimestamp ? log.segments.localLogStartOffset : log.logStartOffset;
      return { timestamp: -1n, offset: start, leaderEpoch: partition.log.epochs.epochOf(start) ?? partition.leaderEpoch ?? -1 };
    }
    case latestTieredTimestamp:
    case earliestPendingUploadTimestamp:
      return noOffset; // tiered storage is not supported
    case greatestTimestamp:
      return omitUncommitted(end, await partition.log.reader.offsetOfMaxTimestamp());
    default:
      return omitUncommitted(end, await partition.log.reader.offsetForTimestamp(timestamp));
  }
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
