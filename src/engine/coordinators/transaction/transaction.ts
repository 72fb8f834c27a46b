/**
 * Transaction states of a transactional id, in the order of Kafka's state numbers. This broker never uses the states Dead and
 * PrepareEpochFence.
 */
export const transactionStatuses = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
  'Dead',
  'PrepareEpochFence',
] as const;
export type TransactionStatus = (typeof transactionStatuses)[number];

/** Partitions by topic. */
export type TopicPartitions = ReadonlyMap<string, ReadonlySet<number>>;
export const noPartitions: TopicPartitions = new Map();

/** State of a transactional id and its current transaction, as stored in `__transaction_state`. */
export interface Transaction {
  readonly transactionalId: string;
  readonly status: TransactionStatus;
  readonly producerId: bigint;
  /**
   * Current producer epoch. While a transaction is being completed, this is the epoch of its markers, and also of the producer's next
   * transaction.
   */
  readonly producerEpoch: number;
  /**
   * Previous producer epoch. A producer that has lost a response repeats its request with this epoch (KIP-360). -1 if there is no previous
   * epoch, or if it is unknown after a coordinator failover.
   */
  readonly lastProducerEpoch: number;
  /** Previous producer id, which was replaced because its epochs were exhausted. -1n if there is none. */
  readonly previousProducerId: bigint;
  /** New producer id for the next transaction, if the epochs of the current producer id are exhausted. Otherwise -1n. */
  readonly nextProducerId: bigint;
  readonly timeoutMs: number;
  /**
   * Partitions of the current transaction. While the transaction is being completed, some of these partitions may not have their marker
   * yet.
   */
  readonly partitions: TopicPartitions;
  /** When the transaction started, in milliseconds since 1970. -1 before the first transaction. */
  readonly startMs: number;
  readonly updatedMs: number;
  /** Transaction version that the client used in its last request. 0 if the coordinator has fenced the producer. */
  readonly clientVersion: number;
}

/** Record in `__transaction_state` for one transactional id. In a tombstone, `transaction` is null. */
export interface TransactionRecord {
  readonly transactionalId: string;
  readonly transaction: Transaction | null;
}

/** Producer id and epoch, which identify a producer. */
export interface ProducerIdAndEpoch {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** First transaction version in which every transaction has its own producer epoch (KIP-890). */
export const epochPerTransactionVersion = 2;
const largestEpoch = 0x7fff;

/** Whether clients have used all epochs of a producer id. The highest epoch (32,767) is reserved for fencing. */
export function hasExhaustedEpochs(producerEpoch: number): boolean {
  return producerEpoch >= largestEpoch - 1;
}

/** Whether an epoch is the highest one, which no producer may use. */
export function isReservedEpoch(producerEpoch: number): boolean {
  return producerEpoch >= largestEpoch;
}

/**
 * The epoch that fences a producer: its current epoch plus one. The highest epoch (32,767) is not incremented, because epochs are int16
 * values. No coordinator assigns the highest epoch to a producer, but a client can send it.
 */
export function fencingEpoch(producerEpoch: number): number {
  return Math.min(producerEpoch + 1, largestEpoch);
}

/** Estimated memory of the state of a transactional id, in bytes. */
export function bytesOfTransaction(transaction: Transaction | null | undefined): number {
  if (transaction == null) return 0;
  let bytes = 500 + 2 * transaction.transactionalId.length;
  for (const [topic, partitions] of transaction.partitions) bytes += 300 + topic.length + 40 * partitions.size;
  return bytes;
}

export function isCompleting({ status }: Transaction): boolean {
  return status === 'PrepareCommit' || status === 'PrepareAbort';
}

/** Producer id and epoch of the next transaction, which can start when the current transaction is complete. */
export function nextProducer({ producerId, producerEpoch, nextProducerId }: Transaction): ProducerIdAndEpoch {
  return nextProducerId >= 0n ? { producerId: nextProducerId, producerEpoch: 0 } : { producerId, producerEpoch };
}

export function isSameProducer(a: ProducerIdAndEpoch, b: ProducerIdAndEpoch): boolean {
  return a.producerId === b.producerId && a.producerEpoch === b.producerEpoch;
}

export function includesPartitions(partitions: TopicPartitions, others: TopicPartitions): boolean {
  for (const [topic, indexes] of others) for (const index of indexes) if (!partitions.get(topic)?.has(index)) return false;
  return true;
}

export function mergePartitions(partitions: TopicPartitions, others: TopicPartitions): TopicPartitions {
  const all = new Map(partitions);
  for (const [topic, indexes] of others) {
    const merged = new Set(all.get(topic));
    for (const index of indexes) merged.add(index);
    all.set(topic, merged);
  }
  return all;
}
