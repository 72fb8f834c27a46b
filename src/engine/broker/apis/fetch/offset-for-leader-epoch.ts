import { asKafkaError, type ResponseInput } from '#protocol';
import { type OffsetForLeaderEpochRequest, offsetForLeaderEpoch } from '#protocol/apis/offset-for-leader-epoch.ts';
import { endOffsetForEpoch } from '#replication';
import { type Context, handler } from '../../requests/handler.ts';
import { findCompactionGapEnd } from './compaction-gap.ts';
import type { FetchDependencies } from './dependencies.ts';

type RequestedPartition = OffsetForLeaderEpochRequest['topics'][number]['partitions'][number];
type PartitionResponse = ResponseInput<typeof offsetForLeaderEpoch>['topics'][number]['partitions'][number];

/**
 * OffsetForLeaderEpoch: returns the end offset of a leader epoch. Consumers use it to detect that records they have read were truncated
 * (KIP-320). The replica id has no effect, as in Kafka.
 */
export const handleOffsetForLeaderEpoch = handler(
  offsetForLeaderEpoch,
  {
    versions: '2-4',
    access: 'per resource',
    failed: (request, error) => ({
      throttleTimeMs: 0,
      topics: request.topics.map(({ topic, partitions }) => ({
        topic,
        partitions: partitions.map((requested) => partitionErrorResponse(requested, error)),
      })),
    }),
  },
  async (request, context, dependencies: FetchDependencies) => {
    const { scheduler } = dependencies.clock;
    const topics = await scheduler.map(request.topics, async ({ topic, partitions }) => ({
      topic,
      partitions: await scheduler.map(partitions, (requested) => findEpochEnd(topic, requested, context, dependencies)),
    }));
    return { throttleTimeMs: 0, topics };
  },
);

async function findEpochEnd(
  topic: string,
  requested: RequestedPartition,
  { caller }: Context,
  { partitions }: FetchDependencies,
): Promise<PartitionResponse> {
  const { partition, currentLeaderEpoch, leaderEpoch } = requested;
  try {
    caller.authorize('describe', { topic });
    const replica = partitions.leader(topic, partition, currentLeaderEpoch);
    const found = endOffsetForEpoch(replica, leaderEpoch);
    if (found === undefined) return { errorCode: 'NONE', partition, leaderEpoch: -1, endOffset: -1n };
    return { errorCode: 'NONE', partition, ...found, endOffset: (await findCompactionGapEnd(found.endOffset, replica)) ?? found.endOffset };
  } catch (error) {
    return partitionErrorResponse(requested, error);
  }
}

function partitionErrorResponse({ partition }: RequestedPartition, error: unknown): PartitionResponse {
  return { errorCode: asKafkaError(error).errorName, partition, leaderEpoch: -1, endOffset: -1n };
}
