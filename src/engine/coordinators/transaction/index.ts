/** Transaction coordinator: assigns producer ids and epochs to transactional ids, and commits or aborts their transactions. */

export { transactionRecordCodec } from './records.ts';
export { type Transaction, transactionStatuses } from './transaction.ts';
export type { TransactionFilter } from './transaction-coordinator.ts';
export { TransactionService } from './transaction-service.ts';
