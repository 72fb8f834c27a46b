import type { Cluster } from '#client';
import { TransactionService } from '#coordinators';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import type { Coordination } from '../coordination/index.ts';
import { transactionsTopic } from '../coordination/internal-topics.ts';
import { handleAddPartitionsToTxn } from './add-partitions-to-txn.ts';
import { handleInitProducerId } from './init-producer-id.ts';
import type { ProducerIdManager } from './producer-id-manager.ts';
import { TransactionVerifier } from './transaction-verifier.ts';
import { handleAddOffsetsToTxn, handleDescribeTransactions, handleEndTxn, handleListTransactions } from './transactions.ts';
import { handleTxnOffsetCommit } from './txn-offset-commit.ts';
import { handleWriteTxnMarkers } from './write-txn-markers.ts';

/** Timeout for the requests between transaction coordinators and partition leaders. */
const timeoutMs = 10_000;

/** Request handlers for InitProducerId and the transaction APIs. */
export const transactionHandlers = [
  handleAddPartitionsToTxn,
  handleInitProducerId,
  handleAddOffsetsToTxn,
  handleEndTxn,
  handleDescribeTransactions,
  handleListTransactions,
  handleTxnOffsetCommit,
  handleWriteTxnMarkers,
];

/** Creates this broker's transaction coordinator, and connects it to the partitions of __transaction_state. */
export function createTransactions(coordination: Coordination, client: () => Cluster, producerIds: ProducerIdManager) {
  const { clock, log, logger, configs, image, memory, coordinators, onFatalError } = coordination;
  const read = configs.ofBroker(image());
  const transactions = new TransactionService({
    clock,
    logger,
    memory,
    settings: {
      timeoutCheckMs: read('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
      expiryCheckMs: read('transaction.remove.expired.transaction.cleanup.interval.ms'),
      expirationMs: read('transactional.id.expiration.ms'),
    },
    maxTimeoutMs: () => read('transaction.max.timeout.ms'),
    partitions: () => image().topics.byName(transactionsTopic.name)?.partitions.length,
    nextProducerId: () => producerIds.next(),
    leaderOf: (topic, partition) => image().topics.byName(topic)?.partitions[partition]?.leader,
    send: (brokerId, request) => client().send(brokerId, writeTxnMarkers, request, { timeoutMs }),
    onFatalError: (error) => onFatalError?.(error),
  });
  coordinators.add('transaction', transactionsTopic, transactions);
  const transactionVerifier = new TransactionVerifier({
    clock,
    log,
    image,
    send: (brokerId, request) => client().send(brokerId, addPartitionsToTxn, request, { timeoutMs }),
  });
  return { transactions, transactionVerifier };
}
