import { goProgram, javaProgram, nodeProgram, onlyInstalled, pythonProgram } from '../programs.ts';

/**
 * Programs that write transactions with each installed client. Their arguments, commands and output are the same; the README describes
 * them.
 */
export const transactionalPrograms = onlyInstalled([
  javaProgram('Java', 'TransactionalProgram'),
  pythonProgram('confluent-kafka', 'confluent_transactions.py'),
  pythonProgram('aiokafka', 'aiokafka_transactions.py'),
  goProgram('franz-go', 'franzTransactions'),
  nodeProgram('kafkajs', 'kafkajs-transactions.ts'),
  nodeProgram('platformatic', 'platformatic-transactions.ts'),
]);

/**
 * Clients that fetch committed offsets without require_stable (KIP-447), and so do not wait for offset commits in open transactions. After
 * a rebalance during a transaction, these clients copy some records twice, even with brokers of Apache Kafka. Each transaction is still
 * atomic.
 */
export const readsUnstableOffsets: ReadonlySet<string> = new Set(['kafkajs', 'platformatic']);
