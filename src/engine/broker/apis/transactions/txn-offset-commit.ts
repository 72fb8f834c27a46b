import type { TopicToCommit } from '#coordinators';
import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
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
  return findOffsetsPartition(index, dependencies).appendWhenVerified(
    transaction,
    buildVerification(request, index, context, dependencies),
    (checkAgain) =>
      dependencies.groups.run('read', groupId, context.caller, (groups, scope) => {
        checkAgain();
        return groups.offsets.commit(groupId, committer, topics, { transaction }, scope);
      }),
  );
}

function findOffsetsPartition(index: number, { partitions }: TransactionDependencies) {
  try {
    return partitions.leader(offsetsTopic.name, index);
  } catch (error) {
    throw new KafkaError('NOT_COORDINATOR', `this broker does not coordinate the group: it does not lead ${offsetsTopic.name}-${index}`, {
      cause: error,
    });
  }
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
        throw new KafkaError(convertVerificationError(errorName, apiVersion), message);
      }),
  };
}

/**
 * Converts an error of the transaction coordinator to an error that producers of this request version know. The producer must not get the
 * transaction coordinator's NOT_COORDINATOR error, because it would look for another group coordinator.
 */
function convertVerificationError(error: ErrorName, apiVersion: number): ErrorName {
  switch (error) {
    case 'PRODUCER_FENCED':
      return 'INVALID_PRODUCER_EPOCH';
    case 'TRANSACTION_ABORTABLE':
      return apiVersion >= 4 ? error : 'INVALID_TXN_STATE';
    case 'CONCURRENT_TRANSACTIONS':
      return apiVersion >= firstVersionAddingPartition ? error : 'COORDINATOR_LOAD_IN_PROGRESS';
    case 'NETWORK_EXCEPTION':
    case 'REQUEST_TIMED_OUT':
    case 'COORDINATOR_NOT_AVAILABLE':
    case 'NOT_COORDINATOR':
      return 'COORDINATOR_LOAD_IN_PROGRESS';
    default:
      return error;
  }
}
