import { asKafkaError, type ErrorName, type ResponseInput, toExpectedError } from '#protocol';
import { type AddPartitionsToTxnRequest, addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { type Context, handler } from '../../requests/handler.ts';
import { anyBroker } from '../../requests/sender.ts';
import type { TransactionDependencies } from './dependencies.ts';

type RequestedTopics = AddPartitionsToTxnRequest['v3AndBelowTopics'];
type Transaction = AddPartitionsToTxnRequest['transactions'][number];
type PartitionErrorLookup = (topic: string, partition: number) => ErrorName;
type PartitionErrors = Map<string, Map<number, ErrorName>>;

/** The first transaction.version in which partition leaders, not producers, add partitions to transactions (KIP-890). */
const transactionVersion2 = 2;

/**
 * AddPartitionsToTxn: adds partitions to transactions, or only verifies that they were added. Versions 4 and later are meant for partition
 * leaders (KIP-890), but some producers send them too, because they always use the highest version.
 */
export const handleAddPartitionsToTxn = handler(
  addPartitionsToTxn,
  {
    versions: '0-5',
    access: 'per resource',
    cannotPause: true,
    sender: (request, context) => (request.transactions.some(({ verifyOnly }) => verifyOnly) ? anyBroker(request, context) : undefined),
    failed: ({ v3AndBelowTopics }, { errorName }, apiVersion) =>
      apiVersion >= 4
        ? { throttleTimeMs: 0, errorCode: errorName, resultsByTransaction: [] }
        : { throttleTimeMs: 0, resultsByTopicV3AndBelow: buildTopicResults(v3AndBelowTopics, () => errorName) },
  },
  async (request, context, dependencies: TransactionDependencies): Promise<ResponseInput<typeof addPartitionsToTxn>> => {
    if (context.apiVersion >= 4)
      return {
        throttleTimeMs: 0,
        errorCode: 'NONE',
        resultsByTransaction: await dependencies.clock.scheduler.map(request.transactions, (transaction) =>
          addOrVerifyPartitions(transaction, context, dependencies),
        ),
      };
    const { v3AndBelowTransactionalId, v3AndBelowProducerId, v3AndBelowProducerEpoch, v3AndBelowTopics } = request;
    const producer = {
      transactionalId: v3AndBelowTransactionalId,
      producerId: v3AndBelowProducerId,
      producerEpoch: v3AndBelowProducerEpoch,
    };
    const response = await addPartitions({ ...producer, topics: v3AndBelowTopics }, 0, context, dependencies);
    const lookup: PartitionErrorLookup = (topic, partition) =>
      toExpectedError(addPartitionsToTxn, context.apiVersion, response(topic, partition));
    return { throttleTimeMs: 0, resultsByTopicV3AndBelow: buildTopicResults(v3AndBelowTopics, lookup) };
  },
);

async function addOrVerifyPartitions(transaction: Transaction, context: Context, dependencies: TransactionDependencies) {
  const { transactionalId, topics, verifyOnly } = transaction;
  const response = verifyOnly
    ? await verifyPartitions(transaction, dependencies)
    : await addPartitions(transaction, transactionVersion2, context, dependencies).catch(
        (error: unknown) => () => asKafkaError(error).errorName,
      );
  return { transactionalId, topicResults: buildTopicResults(topics, response) };
}

/**
 * Adds all partitions to the transaction, or none: if one partition is invalid, the others get OPERATION_NOT_ATTEMPTED.
 * @throws KafkaError if the coordinator refuses
 */
async function addPartitions(
  transaction: Omit<Transaction, 'verifyOnly'>,
  clientVersion: number,
  context: Context,
  dependencies: TransactionDependencies,
): Promise<PartitionErrorLookup> {
  const { topics, ...producer } = transaction;
  const { transactionalId } = transaction;
  if (!context.caller.may('write', { transactionalId })) return () => 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED';
  const rejected: PartitionErrors = new Map();
  for (const { name, partitions } of topics) {
    const errors = findPartitionErrors(name, partitions, context, dependencies);
    if (errors.size > 0) rejected.set(name, errors);
  }
  if (rejected.size > 0) return (topic, partition) => rejected.get(topic)?.get(partition) ?? 'OPERATION_NOT_ATTEMPTED';
  await dependencies.transactions.addPartitions({ ...producer, partitions: partitionsByTopic(topics), clientVersion });
  return () => 'NONE';
}

async function verifyPartitions(
  { topics, ...producer }: Transaction,
  { transactions }: TransactionDependencies,
): Promise<PartitionErrorLookup> {
  const responses: PartitionErrors = new Map(topics.map(({ name }) => [name, new Map()]));
  const ask = async (topic: string, partition: number) => {
    const partitions = new Map([[topic, new Set([partition])]]);
    const error = await errorNameOf(() => transactions.verifyPartition({ ...producer, partitions }));
    responses.get(topic)!.set(partition, error);
  };
  await Promise.all(topics.flatMap(({ name, partitions }) => partitions.map((partition) => ask(name, partition))));
  return (topic, partition) => responses.get(topic)!.get(partition)!;
}

/** Returns the errors of the partitions that the caller may not write, or that do not exist. */
function findPartitionErrors(
  topic: string,
  partitions: readonly number[],
  { caller }: Context,
  { image }: TransactionDependencies,
): Map<number, ErrorName> {
  const mayWrite = caller.may('write', { topic });
  const existing = mayWrite ? image().topics.byName(topic)?.partitions : undefined;
  const error = mayWrite ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'TOPIC_AUTHORIZATION_FAILED';
  return new Map(partitions.filter((partition) => existing?.[partition] === undefined).map((partition) => [partition, error]));
}

function partitionsByTopic(topics: RequestedTopics): Map<string, Set<number>> {
  return new Map(topics.map(({ name, partitions }) => [name, new Set(partitions)]));
}

function buildTopicResults(topics: RequestedTopics, response: PartitionErrorLookup) {
  return topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: response(name, partitionIndex) })),
  }));
}

async function errorNameOf(act: () => Promise<void>): Promise<ErrorName> {
  try {
    await act();
    return 'NONE';
  } catch (error) {
    return asKafkaError(error).errorName;
  }
}
