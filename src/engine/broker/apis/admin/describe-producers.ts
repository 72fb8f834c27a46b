import { asKafkaError, type ResponseInput } from '#protocol';
import { describeProducers } from '#protocol/apis/describe-producers.ts';
import type { Partition } from '#replication';
import { type Context, handler } from '../../requests/handler.ts';
import type { AdminDependencies } from './dependencies.ts';

type PartitionResponse = ResponseInput<typeof describeProducers>['topics'][number]['partitions'][number];

/** DescribeProducers: returns the idempotent and transactional producers of partitions. Works on any replica, not only on the leader. */
export const handleDescribeProducers = handler(
  describeProducers,
  {
    versions: '0',
    access: 'per resource',
    failed: (request, error) => ({
      throttleTimeMs: 0,
      topics: request.topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((index) => partitionErrorResponse(index, error)),
      })),
    }),
  },
  async (request, context, dependencies: AdminDependencies) => {
    const { scheduler } = dependencies.clock;
    const topics = await scheduler.map(request.topics, async ({ name, partitionIndexes }) => ({
      name,
      partitions: await scheduler.map(partitionIndexes, async (index) => describeProducersOf(name, index, context, dependencies)),
    }));
    return { throttleTimeMs: 0, topics };
  },
);

function describeProducersOf(topic: string, index: number, { caller }: Context, dependencies: AdminDependencies): PartitionResponse {
  try {
    caller.authorize('read', { topic });
    const producers = findReplica(topic, index, dependencies).log.producers.all;
    return {
      partitionIndex: index,
      errorCode: 'NONE',
      errorMessage: null,
      activeProducers: producers.map((producer) => ({
        producerId: producer.producerId,
        producerEpoch: producer.producerEpoch,
        lastSequence: producer.batches.at(-1)?.lastSequence ?? -1,
        lastTimestamp: producer.lastTimestamp,
        coordinatorEpoch: producer.coordinatorEpoch,
        currentTxnStartOffset: producer.currentTxnFirstOffset,
      })),
    };
  } catch (error) {
    return partitionErrorResponse(index, error);
  }
}

/**
 * Finds this broker's replica of a partition, even if the partition has no leader.
 * @throws KafkaError
 */
function findReplica(topic: string, index: number, { partitions }: AdminDependencies): Partition {
  const replica = partitions.replica(topic, index);
  return replica === undefined || replica.isClosed ? partitions.readable(topic, index) : replica;
}

function partitionErrorResponse(index: number, error: unknown): PartitionResponse {
  const { errorName, message } = asKafkaError(error);
  return { partitionIndex: index, errorCode: errorName, errorMessage: message, activeProducers: [] };
}
