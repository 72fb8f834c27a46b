import {
  type Cluster,
  ClusterWithTimeouts,
  compareTopicPartitions,
  describeTransaction,
  findOpenTransactions,
  ifAvailable,
  nameOf,
} from '#client';
import { findTopics } from '../list-topics.ts';
import { transactionAsJson } from '../transactions/transaction-json.ts';
import { findTopicGroups } from './topic-groups.ts';

/**
 * Timeout for looking up the start offsets of a transaction and the groups that it blocks. After a timeout, the result omits these details.
 */
const requestTimeoutMs = 3_000;
/** Maximum number of topics whose consumer groups are looked up. Each topic costs one request to every coordinator. */
const maxTopicsWithGroups = 10;

/**
 * Describes a transaction with its start offset in each partition, and the groups that have not read past that offset.
 * @throws KafkaError TRANSACTIONAL_ID_NOT_FOUND
 */
export async function inspectTransaction(slowCluster: Cluster, transactionalId: string) {
  const described = await describeTransaction(slowCluster, transactionalId);
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  const summary = transactionAsJson(described, cluster.clock.now());
  const [results = [], groups = []] = await Promise.all([
    ifAvailable(() => findOpenTransactions(cluster, described.partitions)),
    ifAvailable(async () => {
      const topics = await findTopics(cluster, summary.topics.slice(0, maxTopicsWithGroups));
      return (await Promise.all(topics.map((topic) => findTopicGroups(cluster, topic)))).flat();
    }),
  ]);
  const positions = Map.groupBy(
    groups.flatMap(({ groupId, offsets }) => offsets.map((position) => ({ ...position, groupId }))),
    nameOf,
  );
  const partitions = described.partitions.map((place, index) => {
    const result = results[index];
    const open = result && 'value' in result ? result.value.find(({ producerId }) => producerId === described.producerId) : undefined;
    const blocked = open && positions.get(nameOf(place))?.filter(({ offset }) => offset <= open.firstOffset);
    return { ...place, startOffset: open?.firstOffset ?? null, blockedGroups: blocked?.map(({ groupId }) => groupId) ?? [] };
  });
  return { ...summary, partitions: partitions.sort(compareTopicPartitions) };
}
