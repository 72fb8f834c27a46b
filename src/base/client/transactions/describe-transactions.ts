/** Transactions as their coordinators know them (ListTransactions and DescribeTransactions, KIP-664). */

import { errorSentence, KafkaError } from '#protocol';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import { chunksOf } from '#text';
import { type Cluster, maxConcurrentBrokers } from '../cluster.ts';
import { coordinatorOf } from '../coordinator.ts';
import type { TopicPartition } from '../metadata.ts';
import { listFromEachBroker } from '../read-metadata.ts';
import { withRetry } from '../retry.ts';

const idsPerRequest = 500;

export interface ListedTransaction {
  readonly transactionalId: string;
  readonly coordinator: number;
  /** State of the transaction as Kafka names it, such as Ongoing or CompleteCommit. */
  readonly state: string;
}

export interface DescribedTransaction extends ListedTransaction {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  readonly timeoutMs: number;
  /** Milliseconds since 1970. Null if no transaction has started. */
  readonly startedAt: number | null;
  readonly partitions: readonly TopicPartition[];
}

/** States in which a transaction has ended, but some partitions still lack its commit or abort marker. */
export const endingStates: readonly string[] = ['PrepareCommit', 'PrepareAbort', 'PrepareEpochFence'];

/** True while a transaction blocks consumers with read_committed. */
export function isOpenTransaction({ state }: ListedTransaction): boolean {
  return state === 'Ongoing' || endingStates.includes(state);
}

export interface TransactionFilter {
  readonly states?: readonly string[];
  readonly producerIds?: readonly bigint[];
}

/**
 * Lists the transactional ids of one broker. Omits those that the client may not describe. An empty filter matches all.
 * @throws KafkaError, NetworkError
 */
export async function listTransactionsOfBroker(
  cluster: Cluster,
  coordinator: number,
  { states = [], producerIds = [] }: TransactionFilter = {},
): Promise<ListedTransaction[]> {
  const request = { stateFilters: [...states], producerIdFilters: [...new Set(producerIds)] };
  const { errorCode, transactionStates } = await cluster.send(coordinator, listTransactions, request);
  if (errorCode !== 'NONE')
    throw new KafkaError(errorCode, `broker ${coordinator} cannot list its transactions: ${errorSentence(errorCode)}`);
  return transactionStates.map(({ transactionalId, transactionState: state }) => ({ transactionalId, coordinator, state }));
}

/** Like {@link listTransactionsOfBroker} for all running brokers, with retries. */
export function listAllTransactions(cluster: Cluster, filter?: TransactionFilter): Promise<ListedTransaction[]> {
  return withRetry(cluster, 'read', async () => {
    const listed = await listFromEachBroker(cluster, (id) => listTransactionsOfBroker(cluster, id, filter));
    // Remove duplicates, because two brokers may list a transaction while its coordinator moves.
    return [...new Map(listed.map((each) => [each.transactionalId, each])).values()];
  });
}

/**
 * Adds the details to listed transactions, and keeps their order. Omits transactional ids that do not exist.
 * @throws KafkaError, NetworkError if a request fails, for example because a coordinator has moved
 */
export async function describeListedTransactions(
  cluster: Cluster,
  listed: readonly Omit<ListedTransaction, 'state'>[],
): Promise<DescribedTransaction[]> {
  const described = new Map<string, DescribedTransaction>();
  const describeAll = async ([coordinator, all]: [number, typeof listed]) => {
    for (const batch of chunksOf(all, idsPerRequest)) {
      const transactionalIds = batch.map(({ transactionalId }) => transactionalId);
      const { transactionStates } = await cluster.send(coordinator, describeTransactions, { transactionalIds });
      for (const { errorCode, transactionalId, ...each } of transactionStates) {
        if (errorCode === 'TRANSACTIONAL_ID_NOT_FOUND') continue;
        if (errorCode !== 'NONE')
          throw new KafkaError(errorCode, `cannot describe transactional id ${transactionalId}: ${errorSentence(errorCode)}`);
        described.set(transactionalId, {
          transactionalId,
          coordinator,
          state: each.transactionState,
          producerId: each.producerId,
          producerEpoch: each.producerEpoch,
          timeoutMs: each.transactionTimeoutMs,
          startedAt: each.transactionStartTimeMs < 0n ? null : Number(each.transactionStartTimeMs),
          partitions: each.topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))),
        });
      }
    }
  };
  const byCoordinator = [...Map.groupBy(listed, ({ coordinator }) => coordinator)];
  await cluster.clock.scheduler.map(byCoordinator, describeAll, { parallel: maxConcurrentBrokers });
  return listed.flatMap(({ transactionalId }) => described.get(transactionalId) ?? []);
}

/**
 * Describes the current or last transaction of a transactional id.
 * @throws KafkaError TRANSACTIONAL_ID_NOT_FOUND
 */
export function describeTransaction(cluster: Cluster, transactionalId: string): Promise<DescribedTransaction> {
  return withRetry(cluster, 'read', async () => {
    const coordinator = await coordinatorOf(cluster, transactionalId, 'transactional id');
    const [described] = await describeListedTransactions(cluster, [{ transactionalId, coordinator }]);
    if (described === undefined)
      throw new KafkaError('TRANSACTIONAL_ID_NOT_FOUND', `transactional id ${JSON.stringify(transactionalId)} does not exist`);
    return described;
  });
}

/**
 * Asks all coordinators for the transactions of some producers. Omits those that the client may not describe.
 * @throws KafkaError, NetworkError if a coordinator does not respond
 */
export async function describeTransactionsOfProducers(cluster: Cluster, producerIds: readonly bigint[]): Promise<DescribedTransaction[]> {
  return producerIds.length === 0 ? [] : describeListedTransactions(cluster, await listAllTransactions(cluster, { producerIds }));
}
