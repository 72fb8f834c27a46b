import { bindHandlers, type Handler } from '../requests/handler.ts';
import { handleAddPartitionsToTxn } from './add-partitions-to-txn.ts';
import type { TransactionDependencies } from './dependencies.ts';
import { handleInitProducerId } from './init-producer-id.ts';
import { handleAddOffsetsToTxn, handleDescribeTransactions, handleEndTxn, handleListTransactions } from './transactions.ts';
import { handleTxnOffsetCommit } from './txn-offset-commit.ts';
import { handleWriteTxnMarkers } from './write-txn-markers.ts';

/** Handlers of producer ids and transactions. */
export function createTransactionHandlers(dependencies: TransactionDependencies): Handler[] {
  return bindHandlers(dependencies, [
    handleAddPartitionsToTxn,
    handleInitProducerId,
    handleAddOffsetsToTxn,
    handleEndTxn,
    handleDescribeTransactions,
    handleListTransactions,
    handleTxnOffsetCommit,
    handleWriteTxnMarkers,
  ]);
}
