import type { TopicToCommit } from '#coordinators';
import { asKafkaError, KafkaError } from '#protocol';
import { type TxnOffsetCommitRequest, txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import type { TransactionVerification } from '#replication';
import { type Context, handler } from '../../requests/handler.ts';
import { offsetsTopic } from '../coordination/internal-topics.ts';
import { commitExistingPartitions, topicErrorResponse } from '../groups/offset-commit.ts';
import type { TransactionDependencies } from './dependencies.ts';

/**
 * The first TxnOffsetCommit version in which the broker, not the producer, adds the partition of __consumer_offsets to the transaction
 * (KIP-890).
 */
const firstVersionAddingPartition = 5;

/** TxnOffsetCommit: commits the offsets of a consumer group as part of a transaction. */
export const handleTxnOffsetCommit = handler(
  txnOffsetCommit,
  {
    versions: '0-6',
    access: 'per resource',
    cannotPause: true,
    failed: (request, { errorName }) => ({
      throttleTimeMs: 0,
      topics: request.topics.map((topic) => topicErrorResponse(topic, errorName)),
    }),
  },
  async (request, context, dependencies: TransactionDependencies) => {
    const { apiVersion, caller } = context;
    const { transactionalId, groupId } = request;
    caller.authorize('write', { transactionalId });
    caller.authorize('read', { group: groupId });
    const topics = await commitExistingPartitions(request.topics, apiVersion >= 6, caller, dependencies.image(), (existing) =>
      commitInTransaction(request, existing, context, dependencies),
    );
    return { throttleTimeMs: 0, topics };
  },
);

/** Verifies that the group's partition of __consumer_offsets was added to the transaction, then appends the offsets. */
async function commitInTransaction(
  request: TxnOffsetCommitRequest,
  topics: readonly TopicToCommit[],
  context: Context,
  dependencies: TransactionDependencies,
) {
  const { groupId, producerId, producerEpoch, memberId, groupInstanceId, generationIdOrMemberEpoch } = request;
  const index = dependencies.coordinators.partitionOf('group', groupId);
  const transaction = { producerId, producerEpoch };
  const committer = { memberId, groupInstanceId, generationIdOrMemberEpoch };
  return dependencies.partitions
    .leader(offsetsTopic.name, index)
    .appendWhenVerified(transaction, buildVerification(request, index, context, dependencies), (checkAgain) =>
      dependencies.groups.run('read', groupId, context.caller, (groups, scope) => {
        checkAgain();
        return groups.offsets.commit(groupId, committer, topics, { transaction }, scope);
      }),
    );
}

function buildVerification(
  request: TxnOffsetCommitRequest,
  partition: number,
  { apiVersion }: Context,
  { transactionVerifier }: TransactionDependencies,
): TransactionVerification {
  const { transactionalId, producerId, producerEpoch } = request;
  const adds = apiVersion >= firstVersionAddingPartition;
  const check = { transactionalId, producerId, producerEpoch, topic: offsetsTopic.name, partition, adds };
  return {
    adds,
    verify: () =>
      transactionVerifier.verify(check).catch((thrown: unknown) => {
        const { errorName, message } = asKafkaError(thrown);
        // Hide that the transaction coordinator is missing, because the producer would look for another group coordinator.
        const isMissing = errorName === 'NOT_COORDINATOR' || errorName === 'COORDINATOR_NOT_AVAILABLE';
        throw isMissing ? new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', message) : thrown;
      }),
  };
}
