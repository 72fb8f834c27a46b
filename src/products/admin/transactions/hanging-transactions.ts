/**
 * Finds hanging transactions (KIP-664). A hanging transaction is open in a partition, but no coordinator tracks it there, so it never times
 * out. Kafka's tool checks only transactions that have been idle for 15 minutes. This code needs no delay: it reads the partition, asks the
 * coordinators, and reads the partition again. The second read rules out transactions that have completed in the meantime.
 */

import {
  type Cluster,
  ClusterWithTimeouts,
  type DescribedTransaction,
  describeTransactionsOfProducers,
  endingStates,
  findBlockedPartitions,
  findOffsetsOrThrow,
  findOpenTransactions,
  latestTimestamp,
  nameOf,
  type OpenTransaction,
  type PartitionResult,
  readMetadata,
  type TopicPartition,
  withRetry,
} from '#client';
import { KafkaError } from '#protocol';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { findTopic } from '../list-topics.ts';

const stateTopic = '__transaction_state';
/**
 * How long to wait for partition leaders. The wait is short, so that a leaderless partition does not delay the search in other partitions.
 */
const findLeadersMs = 500;

/** An open transaction in a partition, with what the coordinators know about its producer. */
export interface AttributedTransaction extends OpenTransaction {
  /** The latest transaction of the same producer id. Undefined if no coordinator knows the id. */
  readonly described: DescribedTransaction | undefined;
}

export interface HangingTransactions {
  readonly hanging: AttributedTransaction[];
  /** The partitions that were not checked, because they have no leader or the client may not read them. */
  readonly unchecked: (TopicPartition & { readonly reason: string })[];
}

/**
 * Finds the hanging transactions in one topic, or in all topics that the client may describe.
 * @throws KafkaError if the topic does not exist, or as {@link keepHanging} does
 */
export async function findHangingTransactions(cluster: Cluster, topic?: string): Promise<HangingTransactions> {
  if (topic !== undefined) await findTopic(cluster, topic);
  const { topics } = await readMetadata(cluster, topic === undefined ? null : [topic]);
  const all = [...topics.values()].flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })));
  const impatient = new ClusterWithTimeouts(cluster, findLeadersMs, cluster.retryTimeoutMs);
  const unchecked: HangingTransactions['unchecked'] = [];
  const valuesOf = <Value>(partitions: readonly TopicPartition[], results: PartitionResult<Value>[]) =>
    results.map((result, index) => {
      if ('value' in result) return result.value;
      unchecked.push({ ...partitions[index]!, reason: result.error.message });
      return undefined;
    });
  const isBlocked = valuesOf(all, await findBlockedPartitions(impatient, all));
  const blocked = all.filter((_, index) => isBlocked[index]);
  const open = valuesOf(blocked, await findOpenTransactions(impatient, blocked)).flatMap((each) => each ?? []);
  const hanging = await withRetry(cluster, 'read', () => keepHanging(cluster, open));
  return { hanging, unchecked };
}

/**
 * Returns the open transactions that are confirmed to be hanging.
 * @throws KafkaError if the check cannot be completed: a coordinator is down, or the client may not describe all transactional ids
 */
export async function keepHanging(cluster: Cluster, open: readonly OpenTransaction[]): Promise<AttributedTransaction[]> {
  // First rule out the running transactions. They are the majority, and this check is cheaper.
  const suspects = await keepUncoordinated(cluster, open);
  if (suspects.length === 0) return [];
  await requireAccessToAllIds(cluster, suspects[0]!);
  const epochs = await readCoordinatorEpochs(cluster);
  const uncoordinated = await keepUncoordinated(cluster, suspects);
  if (epochs !== (await readCoordinatorEpochs(cluster)))
    throw new KafkaError('NOT_COORDINATOR', 'a transaction coordinator has moved during the search for hanging transactions');
  const results = await findOpenTransactions(cluster, uncoordinated);
  return uncoordinated.filter(({ firstOffset, producerId }, index) => {
    const result = results[index]!;
    if ('error' in result) throw result.error;
    return result.value.some((now) => now.firstOffset === firstOffset && now.producerId === producerId);
  });
}

async function keepUncoordinated(cluster: Cluster, open: readonly OpenTransaction[]): Promise<AttributedTransaction[]> {
  const producerIds = open.map(({ producerId }) => producerId);
  const byProducer = new Map((await describeTransactionsOfProducers(cluster, producerIds)).map((each) => [each.producerId, each]));
  return open.map((each) => ({ ...each, described: byProducer.get(each.producerId) })).filter((each) => !willGetMarker(each));
}

function willGetMarker({ described, ...place }: AttributedTransaction): boolean {
  if (described === undefined) return false;
  // Skip the partition check for a transaction that is ending, because the coordinator removes partitions from its list during that time.
  if (endingStates.includes(described.state)) return true;
  return described.state === 'Ongoing' && described.partitions.some((each) => nameOf(each) === nameOf(place));
}

/**
 * Throws unless the client may describe all transactional ids. ListTransactions silently omits the ids that the client may not describe.
 */
async function requireAccessToAllIds(cluster: Cluster, suspect: OpenTransaction): Promise<void> {
  // Ask for the transactional id `*`, which only an ACL for all transactional ids can match. Send the request to any broker, because a
  // broker checks access even if it is not the coordinator.
  const { transactionStates } = await cluster.send('anyone', describeTransactions, { transactionalIds: ['*'] });
  if (transactionStates[0]?.errorCode === 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
    throw new KafkaError(
      'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
      `cannot tell whether the open transaction in ${nameOf(suspect)} hangs, because this needs DESCRIBE on all transactional ids`,
    );
}

/**
 * Checks that each partition of __transaction_state has a leader that responds to offset requests. If a partition has no leader, no broker
 * lists its transactions.
 * @returns a string that changes whenever a coordinator moves
 */
async function readCoordinatorEpochs(cluster: Cluster): Promise<string> {
  try {
    const partitions = (await readMetadata(cluster, [stateTopic])).topics.get(stateTopic)?.partitions ?? [];
    const places = partitions.map(({ partition }) => ({ topic: stateTopic, partition }));
    await findOffsetsOrThrow(cluster, places, latestTimestamp);
    return partitions.map(({ leaderEpoch }) => leaderEpoch).join();
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    throw new KafkaError(error.errorName, `cannot tell whether a transaction hangs without all coordinators: ${error.message}`);
  }
}
