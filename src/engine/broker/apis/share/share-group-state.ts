import { fromStored, type SharePartitionKey, toStored } from '#coordinators';
import { asKafkaError, type ErrorName } from '#protocol';
import { deleteShareGroupState } from '#protocol/apis/delete-share-group-state.ts';
import { initializeShareGroupState } from '#protocol/apis/initialize-share-group-state.ts';
import { readShareGroupState } from '#protocol/apis/read-share-group-state.ts';
import { readShareGroupStateSummary } from '#protocol/apis/read-share-group-state-summary.ts';
import { writeShareGroupState } from '#protocol/apis/write-share-group-state.ts';
import { handler } from '../../requests/handler.ts';
import { anyBroker } from '../../requests/sender.ts';
import type { ShareDependencies } from './dependencies.ts';

const access = { access: 'broker', sender: anyBroker } as const;
const noState = { stateEpoch: 0, leaderEpoch: 0, startOffset: -1n, deliveryCompleteCount: -1, stateBatches: [] };
const failed = ({ topics }: StateRequest, { errorName, message }: { readonly errorName: ErrorName; readonly message: string }) => ({
  results: topics.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.map(({ partition }) => ({ partition, errorCode: errorName, errorMessage: message, ...noState })),
  })),
});

interface StateRequest<Partition extends { readonly partition: number } = { readonly partition: number }> {
  readonly groupId: string;
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly Partition[] }[];
}

/**
 * Handlers of the share coordinator (KIP-932): the leaders of partitions read and write the state of share groups. Only brokers may use them.
 */
export const shareGroupStateHandlers = [
  handler(initializeShareGroupState, { versions: '0', ...access, failed }, (request, _context, dependencies: ShareDependencies) =>
    forEachPartition(request, dependencies, async (key, { stateEpoch, startOffset }) => {
      await dependencies.share.coordinator.run(key, (coordinator, scope) =>
        coordinator.initialize(key, { stateEpoch, startOffset }, scope),
      );
      return {};
    }),
  ),
  handler(readShareGroupState, { versions: '0', ...access, failed }, (request, _context, dependencies: ShareDependencies) =>
    forEachPartition(request, dependencies, async (key, { leaderEpoch }) => {
      const { batches, stateEpoch, startOffset } = await dependencies.share.coordinator.run(key, (coordinator) =>
        coordinator.read(key, leaderEpoch),
      );
      return { stateEpoch, startOffset, stateBatches: batches.map(toStored) };
    }),
  ),
  handler(writeShareGroupState, { versions: '0-1', ...access, failed }, (request, _context, dependencies: ShareDependencies) =>
    forEachPartition(request, dependencies, async (key, { stateBatches, partition: _, ...state }) => {
      const batches = stateBatches.map(fromStored);
      await dependencies.share.coordinator.run(key, (coordinator, scope) => coordinator.write(key, { ...state, batches }, scope));
      return {};
    }),
  ),
  handler(deleteShareGroupState, { versions: '0', ...access, failed }, (request, _context, dependencies: ShareDependencies) =>
    forEachPartition(request, dependencies, async (key) => {
      await dependencies.share.coordinator.run(key, (coordinator) => coordinator.delete(key));
      return {};
    }),
  ),
  handler(readShareGroupStateSummary, { versions: '0-1', ...access, failed }, (request, _context, dependencies: ShareDependencies) =>
    forEachPartition(request, dependencies, async (key) => {
      const { state = noState } = await dependencies.share.coordinator.run(key, (coordinator) => coordinator.summarize(key));
      const { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount } = state;
      return { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount };
    }),
  ),
];

/** Runs an operation for each partition of a request. An error affects only its partition. */
async function forEachPartition<Partition extends { readonly partition: number }, Result extends object>(
  { groupId, topics }: StateRequest<Partition>,
  { clock }: ShareDependencies,
  run: (key: SharePartitionKey, partition: Partition) => Promise<Result>,
) {
  const { scheduler } = clock;
  const results = await scheduler.map(topics, async ({ topicId, partitions }) => ({
    topicId,
    partitions: await scheduler.map(partitions, async (requested) => {
      const { partition } = requested;
      try {
        const result = await run({ groupId, topicId, partition }, requested);
        return { partition, errorCode: 'NONE' as ErrorName, errorMessage: null, ...noState, ...result };
      } catch (thrown) {
        const { errorName, message } = asKafkaError(thrown);
        return { partition, errorCode: errorName, errorMessage: message, ...noState };
      }
    }),
  }));
  return { results };
}
