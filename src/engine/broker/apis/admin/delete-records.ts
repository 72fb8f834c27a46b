import { isInternalTopic } from '#metadata';
import { asKafkaError, type ErrorName, KafkaError, type ResponseInput, toExpectedError } from '#protocol';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type PartitionResponse = ResponseInput<typeof deleteRecords>['topics'][number]['partitions'][number];

/** DeleteRecords: deletes the records before the given offsets. */
export const handleDeleteRecords = handler(
  deleteRecords,
  {
    versions: '0-2',
    access: 'per resource',
    failed: (request, { errorName }) => ({
      throttleTimeMs: 0,
      topics: request.topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex }) => partitionErrorResponse(partitionIndex, errorName)),
      })),
    }),
  },
  async (request, context, dependencies: AdminDependencies) => {
    const { scheduler } = dependencies.clock;
    const topics = await scheduler.map(request.topics, async ({ name, partitions }) => ({
      name,
      partitions: await scheduler.map(partitions, ({ partitionIndex, offset }) =>
        deletePartitionRecords(name, partitionIndex, offset, request.timeoutMs, context, dependencies),
      ),
    }));
    return { throttleTimeMs: 0, topics };
  },
);

async function deletePartitionRecords(
  topic: string,
  index: number,
  offset: bigint,
  timeoutMs: number,
  { apiVersion, caller }: Context,
  { partitions }: AdminDependencies,
): Promise<PartitionResponse> {
  try {
    caller.authorize('delete', { topic });
    if (isInternalTopic(topic))
      throw new KafkaError('INVALID_TOPIC_EXCEPTION', `clients cannot delete records of the internal topic ${topic}`);
    const lowWatermark = await partitions.leader(topic, index).deleteRecordsBefore(offset, timeoutMs);
    return { partitionIndex: index, lowWatermark, errorCode: 'NONE' };
  } catch (error) {
    return partitionErrorResponse(index, toExpectedError(deleteRecords, apiVersion, asKafkaError(error).errorName));
  }
}

function partitionErrorResponse(index: number, errorCode: ErrorName): PartitionResponse {
  return { partitionIndex: index, lowWatermark: -1n, errorCode };
}
