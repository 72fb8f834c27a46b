/**
 * The two ways to abort a transaction. Normally, its coordinator aborts it. If no coordinator tracks the transaction, an abort marker is
 * written directly to one partition.
 */

import {
  type Cluster,
  coordinatorOf,
  createRequestError,
  type DescribedTransaction,
  describeTransaction,
  describeTransactionsOfProducers,
  findOpenTransactions,
  isRetriableFailure,
  nameOf,
  sendToTransactionCoordinator,
  type TopicPartition,
  UnknownOutcomeError,
  withRetry,
} from '#client';
import { type ErrorName, KafkaError } from '#protocol';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import { findAcls, toAclFilters } from '../access/acls.ts';
import { type AttributedTransaction, keepHanging } from './hanging-transactions.ts';

/** The default of transaction.max.timeout.ms. */
const maxTimeoutMs = 15 * 60_000;
const abortStates: readonly string[] = ['PrepareEpochFence', 'PrepareAbort', 'CompleteAbort'];
/** Errors of WriteTxnMarkers after which the marker may still have been written. */
const errorsAfterPossibleAppend: readonly ErrorName[] = ['REQUEST_TIMED_OUT', 'NOT_LEADER_OR_FOLLOWER', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND'];

/** Tells a transaction from the earlier and later ones of its transactional id. */
const identity = ['producerId', 'producerEpoch', 'startedAt'] as const;
type TransactionIdentity = Partial<Record<(typeof identity)[number], unknown>>;

/**
 * Returns the transaction that {@link abortTransaction} would abort, and changes nothing.
 * @param shown the transaction that the user has seen. Any other one is refused
 * @throws KafkaError TRANSACTIONAL_ID_NOT_FOUND; INVALID_TXN_STATE unless the transaction is ongoing
 */
export async function planAbort(cluster: Cluster, transactionalId: string, shown?: TransactionIdentity): Promise<DescribedTransaction> {
  const described = await describeTransaction(cluster, transactionalId);
  if (shown !== undefined && identity.some((fact) => shown[fact] !== described[fact]))
    throw refusal(`the transaction of ${JSON.stringify(transactionalId)} has ended in the meantime`);
  if (described.state === 'Ongoing') return described;
  throw refusal(`transactional id ${JSON.stringify(transactionalId)} has no transaction to abort: its state is ${described.state}`);
}

/**
 * Aborts the ongoing transaction of a transactional id in all its partitions, and fences its producer (forceTerminateTransaction, KIP-939).
 * @returns the transaction before the abort
 * @throws KafkaError as {@link planAbort} does; INVALID_TXN_STATE if the transaction has ended by itself in the meantime
 */
export async function abortTransaction(
  cluster: Cluster,
  transactionalId: string,
  shown?: TransactionIdentity,
): Promise<DescribedTransaction> {
  // Check that a transaction is open before sending InitProducerId. Otherwise, that request could create a new transactional id, or fence a
  // producer needlessly.
  const described = await planAbort(cluster, transactionalId, shown);
  const name = JSON.stringify(transactionalId);
  const errorCode = await withRetry(cluster, 'write', async () => {
    const coordinator = await coordinatorOf(cluster, transactionalId, 'transactional id');
    const { errorCode } = await cluster.send(coordinator, initProducerId, fenceRequest(described));
    if (errorCode === 'NONE' || errorCode === 'CONCURRENT_TRANSACTIONS') return errorCode;
    throw createRequestError(`transactional id ${transactionalId}`, errorCode);
  });
  // Check the state, because CONCURRENT_TRANSACTIONS can mean that the coordinator has started the abort, or that it is completing a
  // commit.
  if (errorCode === 'NONE' || !abortStates.includes((await describeTransaction(cluster, transactionalId)).state))
    throw refusal(`the transaction of ${name} ended just before the abort, and may be committed. Its producer may be fenced`);
  await fence(cluster, described).catch((error: unknown) => {
    if (!isRetriableFailure(error)) throw error;
    const message = `the transaction of ${name} is aborted, but some partitions may still lack the marker. Start the brokers that are down`;
    throw new KafkaError('CONCURRENT_TRANSACTIONS', message, { cause: error });
  });
  return described;
}

/** Starts a new producer epoch. Waits until the coordinator has ended the open transaction, if there is one. */
async function fence(cluster: Cluster, described: DescribedTransaction): Promise<void> {
  await sendToTransactionCoordinator(
    cluster,
    described.transactionalId,
    initProducerId,
    fenceRequest(described),
    ({ errorCode }) => errorCode,
  );
}

function fenceRequest({ transactionalId, timeoutMs }: DescribedTransaction) {
  return { transactionalId, transactionTimeoutMs: Math.min(timeoutMs, maxTimeoutMs) };
}

/** Identifies a transaction in the log of a partition. */
export interface TransactionStart extends TopicPartition {
  readonly startOffset: bigint;
}

/**
 * Returns the producer to fence before aborting its hanging transaction. Without fencing, the producer could start a new transaction just
 * before the abort marker is written. The marker would then abort part of the new transaction.
 */
export function producerToFence({ described, producerEpoch }: AttributedTransaction): DescribedTransaction | undefined {
  return described !== undefined && described.producerEpoch <= producerEpoch ? described : undefined;
}

/**
 * Returns the transaction that {@link abortHangingTransaction} would abort, and changes nothing.
 * @throws KafkaError INVALID_TXN_STATE if no transaction starts at the offset, or if it does not hang
 */
export async function planHangingAbort(
  cluster: Cluster,
  { topic, partition, startOffset }: TransactionStart,
): Promise<AttributedTransaction> {
  const result = (await findOpenTransactions(cluster, [{ topic, partition }]))[0]!;
  if ('error' in result) throw result.error;
  const place = `offset ${startOffset} of ${nameOf({ topic, partition })}`;
  const open = result.value.find(({ firstOffset }) => firstOffset === startOffset);
  if (open === undefined) {
    const others = result.value.slice(0, 10).map(({ firstOffset }) => firstOffset);
    throw refusal(`no open transaction starts at ${place}${others.length === 0 ? '' : `. Start offsets there: ${others.join(', ')}`}`);
  }
  const [hanging] = await keepHanging(cluster, [open]);
  if (hanging === undefined) {
    const [owner] = await describeTransactionsOfProducers(cluster, [open.producerId]);
    const advice =
      owner?.state === 'Ongoing'
        ? `A marker would abort only a part of it. Abort it by its transactional id ${JSON.stringify(owner.transactionalId)}`
        : 'Its coordinator is ending it, or has just ended it';
    throw refusal(`the transaction at ${place} does not hang. ${advice}`);
  }
  if (hanging.described === undefined && cluster.clock.now() - hanging.lastTimestamp < maxTimeoutMs && (await mayHideIds(cluster)))
    throw refusal(
      `the transaction at ${place} may belong to a transactional id that a DENY ACL hides. Retry 15 minutes after its last record`,
    );
  return hanging;
}

/**
 * True if any ACL denies any user DESCRIBE on transactional ids. All users count, because a client cannot find out which ACLs apply to
 * itself.
 */
async function mayHideIds(cluster: Cluster): Promise<boolean> {
  const rules = (['describe', 'all'] as const).map((operation) => ({ operation, permission: 'deny' as const }));
  try {
    const acls = await findAcls(cluster, toAclFilters({ rules }, { withPatterns: false }));
    return acls.some(({ resourceType }) => resourceType === 'transactionalId');
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'SECURITY_DISABLED') return false;
    throw error;
  }
}

/**
 * Writes an abort marker for a hanging transaction (KIP-664). Never retries the marker, because it could end a later transaction.
 * @returns the transaction before the abort
 * @throws KafkaError as {@link planHangingAbort} does; UnknownOutcomeError
 */
export async function abortHangingTransaction(cluster: Cluster, start: TransactionStart): Promise<AttributedTransaction> {
  const planned = await planHangingAbort(cluster, start);
  const producer = producerToFence(planned);
  if (producer !== undefined) await fence(cluster, producer);
  const { topic, partition, producerId, producerEpoch, coordinatorEpoch } =
    producer === undefined ? planned : await planHangingAbort(cluster, start);
  await cluster.refresh([topic]);
  const leader = cluster.metadata.topics.byName(topic)?.partitions[partition]?.leader ?? -1;
  if (leader < 0) throw new KafkaError('LEADER_NOT_AVAILABLE', `partition ${nameOf(start)} has no leader`);
  const topics = [{ name: topic, partitionIndexes: [partition] }];
  // Use coordinator epoch 0 if the partition knows none. A partition learns the coordinator epoch only from the first marker of the
  // producer.
  const marker = { producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), transactionResult: false, topics };
  await withRetry({ clock: cluster.clock, retryTimeoutMs: 0 }, 'write', async () => {
    const { markers } = await cluster.send(leader, writeTxnMarkers, { markers: [marker] });
    const errorCode = markers[0]?.topics[0]?.partitions[0]?.errorCode ?? 'UNKNOWN_SERVER_ERROR';
    if (errorCode === 'NONE') return;
    const error = createRequestError(`partition ${nameOf(start)}`, errorCode);
    throw errorsAfterPossibleAppend.includes(errorCode) ? new UnknownOutcomeError(error) : error;
  });
  return planned;
}

function refusal(message: string): KafkaError {
  return new KafkaError('INVALID_TXN_STATE', message);
}
