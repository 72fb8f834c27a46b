import { type Transaction, type TransactionFilter, transactionStatuses } from '#coordinators';
import { compileNamePattern } from '#metadata';
import { asKafkaError, type ResponseInput } from '#protocol';
import { addOffsetsToTxn } from '#protocol/apis/add-offsets-to-txn.ts';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { type ListTransactionsRequest, listTransactions } from '#protocol/apis/list-transactions.ts';
import { type Context, handler } from '../../requests/handler.ts';
import { offsetsTopic } from '../coordination/internal-topics.ts';
import type { TransactionDependencies } from './dependencies.ts';

type DescribedTransaction = ResponseInput<typeof describeTransactions>['transactionStates'][number];

/** The first EndTxn version that increases the producer epoch after each transaction (KIP-890). */
const firstVersionWithEpochBump = 5;
const noProducerId = { producerId: -1n, producerEpoch: -1 };

/** AddOffsetsToTxn: adds a group's partition of __consumer_offsets to a transaction. */
export const handleAddOffsetsToTxn = handler(
  addOffsetsToTxn,
  { versions: '0-4', access: 'per resource' },
  async (
    request,
    context,
    { coordinators, topicCreator, transactions }: TransactionDependencies,
  ): Promise<ResponseInput<typeof addOffsetsToTxn>> => {
    const { transactionalId, groupId, producerId, producerEpoch } = request;
    authorizeWrite(transactionalId, context);
    context.caller.authorize('read', { group: groupId });
    // Wait for __consumer_offsets, which may not exist yet. Older producers send AddOffsetsToTxn before they send FindCoordinator for the
    // group.
    await topicCreator.waitForCoordinatorTopic(0, context.caller);
    const partitions = new Map([[offsetsTopic.name, new Set([coordinators.partitionOf('group', groupId)])]]);
    await transactions.addPartitions({ transactionalId, producerId, producerEpoch, partitions, clientVersion: 0 });
    return { throttleTimeMs: 0, errorCode: 'NONE' };
  },
);

/**
 * EndTxn: commits or aborts a transaction. Responds when the decision is committed in __transaction_state. The transaction markers are
 * written afterwards.
 */
export const handleEndTxn = handler(
  endTxn,
  { versions: '0-5', access: 'per resource' },
  async (
    { transactionalId, producerId, producerEpoch, committed },
    context,
    { transactions }: TransactionDependencies,
  ): Promise<ResponseInput<typeof endTxn>> => {
    authorizeWrite(transactionalId, context);
    const clientVersion = context.apiVersion >= firstVersionWithEpochBump ? 2 : 0;
    const { connection } = context.caller;
    const ended = transactions.endTxn({ transactionalId, producerId, producerEpoch, committed, clientVersion, connection });
    const { errorCode, producer = noProducerId } = await ended;
    return { throttleTimeMs: 0, errorCode, ...producer };
  },
);

/** DescribeTransactions: returns the state of transactions. */
export const handleDescribeTransactions = handler(
  describeTransactions,
  {
    versions: '0',
    access: 'per resource',
    failed: ({ transactionalIds }, error) => ({
      throttleTimeMs: 0,
      transactionStates: transactionalIds.map((id) => transactionErrorResponse(id, error)),
    }),
  },
  async ({ transactionalIds }, context, dependencies: TransactionDependencies) => ({
    throttleTimeMs: 0,
    transactionStates: await dependencies.clock.scheduler.map(transactionalIds, (id) => describeTransaction(id, context, dependencies)),
  }),
);

/** ListTransactions: lists the transactions that this broker coordinates. */
export const handleListTransactions = handler(
  listTransactions,
  {
    versions: '0-2',
    access: 'per resource',
    afterCatchUp: true,
  },
  async (request, { caller }, { clock, transactions }: TransactionDependencies): Promise<ResponseInput<typeof listTransactions>> => {
    const unknownStateFilters = request.stateFilters.filter((state) => !transactionStatuses.some((known) => known === state));
    const matchesName = request.transactionalIdPattern ? compileNamePattern(request.transactionalIdPattern) : () => true;
    const found = await transactions.list(buildTransactionFilter(request));
    const isWanted = await clock.scheduler.map(
      found,
      ({ transactionalId }) => caller.mayAsFilter('describe', { transactionalId }) && matchesName(transactionalId),
    );
    const transactionStates = found
      .filter((_, index) => isWanted[index])
      .map(({ transactionalId, producerId, status }) => ({ transactionalId, producerId, transactionState: status }));
    return { throttleTimeMs: 0, errorCode: 'NONE', unknownStateFilters, transactionStates };
  },
);

async function describeTransaction(
  transactionalId: string,
  { caller }: Context,
  { transactions }: TransactionDependencies,
): Promise<DescribedTransaction> {
  try {
    caller.authorize('describe', { transactionalId });
    const { status, timeoutMs, startMs, producerId, producerEpoch, partitions } = await transactions.describe(transactionalId);
    const topics = Array.from(partitions, ([topic, indexes]) => ({ topic, partitions: [...indexes] }));
    return {
      errorCode: 'NONE',
      transactionalId,
      transactionState: status,
      transactionTimeoutMs: timeoutMs,
      transactionStartTimeMs: BigInt(startMs),
      producerId,
      producerEpoch,
      topics: topics.filter(({ topic }) => caller.mayAsFilter('describe', { topic })),
    };
  } catch (error) {
    return transactionErrorResponse(transactionalId, error);
  }
}

function transactionErrorResponse(transactionalId: string, error: unknown): DescribedTransaction {
  const { errorName: errorCode } = asKafkaError(error);
  const nothing = {
    transactionState: '',
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0n,
    producerId: 0n,
    producerEpoch: 0,
    topics: [],
  };
  return { errorCode, transactionalId, ...nothing };
}

/**
 * Builds the filter of a ListTransactions request. The filter selects transactions that match all conditions of the request. An empty
 * condition matches all transactions.
 * @throws KafkaError INVALID_REGULAR_EXPRESSION
 */
function buildTransactionFilter({ stateFilters, producerIdFilters, durationFilter }: ListTransactionsRequest): TransactionFilter {
  return {
    matches: ({ status, producerId, startMs }: Transaction, nowMs) =>
      (stateFilters.length === 0 || stateFilters.includes(status)) &&
      (producerIdFilters.length === 0 || producerIdFilters.includes(producerId)) &&
      (durationFilter < 0n || BigInt(nowMs - startMs) > durationFilter),
  };
}

function authorizeWrite(transactionalId: string, { caller }: Context): void {
  caller.authorize('write', { transactionalId });
}
