import { describeGroupHistory, type GroupHistory } from '#protocol/extensions/group-history.ts';
import { chunksOf } from '#text';
import { IdMap } from '#util';
import { type Cluster, ClusterWithTimeouts, ifAvailable } from '../cluster.ts';
import { hasWaitingRecords } from '../groups/lag.ts';
import { nameOf } from '../metadata.ts';
import { type PartitionSizes, readPartitionSizes } from '../requests/log-dirs.ts';
import { readTopicSettings, requestSettings } from '../requests/settings.ts';
import { describeTransactionsOfProducers } from '../transactions/describe-transactions.ts';
import { findOpenTransactions, listProducers } from '../transactions/open-transactions.ts';
import { type GroupFacts, type GroupPosition, type GroupToDiagnose, isBlocked, isOvertaken, type Verdict } from './facts.ts';
import { judgeGroup } from './rules.ts';

/**
 * Short timeout, because a diagnosis is needed most when brokers are down. The diagnosis omits any data that it cannot get in this time.
 */
const requestTimeoutMs = 3_000;
/** Five minutes. */
const defaultSamples = 30;
const groupsPerRequest = 100;

export interface Diagnosis extends Verdict {
  /** The history of the group. Undefined if the cluster is Apache Kafka, or if the group is only a few seconds old. */
  readonly history: GroupHistory | undefined;
}

/**
 * Determines whether groups are behind, and why. The console, `group describe`, `doctor` and the HTTP API all use this function. With
 * Apache Kafka, the diagnosis omits the behavior of the consumers, because Kafka keeps no history of a group's offsets.
 * @param maxSamples length of the returned history
 * @returns the diagnoses in the order of `givenGroups`
 */
export async function diagnoseGroups(
  slowCluster: Cluster,
  givenGroups: readonly GroupToDiagnose[],
  { maxSamples = defaultSamples } = {},
): Promise<Diagnosis[]> {
  const cluster = new ClusterWithTimeouts(slowCluster, 0, requestTimeoutMs);
  const groups = await cluster.clock.scheduler.map(givenGroups, (group) => applyIsolation(cluster, group), { parallel: 8 });
  const positions = groups.flatMap(({ offsets }) => offsets);
  const waiting = positions.filter(hasWaitingRecords);
  const [histories, offlineReplicasOf, retentionOf, transactionOf, hasTransactions, shorteningsOf] = await Promise.all([
    readHistories(cluster, groups, maxSamples),
    findOfflinePartitions(cluster, positions),
    readRetention(cluster, waiting),
    findBlockingTransactions(cluster, positions),
    findTransactionalPartitions(cluster, positions.filter(isOvertaken)),
    findShortenedPartitions(cluster, positions.filter(isOvertaken)),
  ]);
  const now = cluster.clock.now();
  return cluster.clock.scheduler.map(groups, (group) => {
    const history = histories.get(group.groupId);
    const facts = { ...group, now, history, offlineReplicasOf, retentionOf, transactionOf, hasTransactions, shorteningsOf };
    return { ...judgeGroup(facts), history };
  });
}

/**
 * Applies the isolation level of a share group. By default, a share group also reads the records of open transactions, so no transaction
 * blocks it.
 */
async function applyIsolation(cluster: Cluster, group: GroupToDiagnose): Promise<GroupToDiagnose> {
  if (group.type !== 'share' || !group.offsets.some(isBlocked)) return group;
  const settings = await ifAvailable(() => requestSettings(cluster, { kind: 'group', name: group.groupId }));
  if (settings?.find(({ name }) => name === 'share.isolation.level')?.value !== 'read_uncommitted') return group;
  return { ...group, offsets: group.offsets.map((position) => ({ ...position, waitsForTransaction: false })) };
}

async function readHistories(cluster: Cluster, groups: readonly GroupToDiagnose[], maxSamples: number) {
  const histories = new IdMap<string, GroupHistory>();
  await Promise.all(
    Array.from(
      Map.groupBy(groups, ({ coordinator }) => coordinator),
      async ([coordinator, all]) => {
        for (const batch of chunksOf(all, groupsPerRequest)) {
          const groupIds = batch.map(({ groupId }) => groupId);
          const response = await ifAvailable(() => cluster.send(coordinator, describeGroupHistory, { groupIds, maxSamples }));
          if (response === undefined) return;
          for (const history of response.groups) histories.set(history.groupId, history);
        }
      },
    ),
  );
  return histories;
}

async function findOfflinePartitions(cluster: Cluster, positions: readonly GroupPosition[]): Promise<GroupFacts['offlineReplicasOf']> {
  const names = topicsOf(positions.filter(({ logEndOffset }) => logEndOffset === null));
  if (names.length > 0) await ifAvailable(() => cluster.refresh(names));
  const topics = new Map(names.map((name) => [name, cluster.metadata.topics.byName(name)]));
  return ({ topic, partition }) => {
    const found = topics.get(topic)?.partitions[partition];
    return found !== undefined && found.leader < 0 && found.replicas.length > 0 ? found.replicas : undefined;
  };
}

async function readRetention(cluster: Cluster, waiting: readonly GroupPosition[]): Promise<GroupFacts['retentionOf']> {
  const settings = await ifAvailable(() =>
    readTopicSettings(cluster, topicsOf(waiting), ['cleanup.policy', 'retention.ms', 'retention.bytes']),
  );
  const limitOf = (topic: string, name: string) =>
    settings?.get(topic)?.get('cleanup.policy')?.includes('delete') ? Number(settings.get(topic)!.get(name) ?? -1) : -1;
  const limitedBySize = waiting.filter(({ topic }) => limitOf(topic, 'retention.bytes') >= 0);
  const sizes = await readSizes(cluster, limitedBySize);
  return ({ topic, partition }) => {
    const size = sizes?.get(topic)?.get(partition)?.bytes;
    const limits = { retentionMs: limitOf(topic, 'retention.ms'), retentionBytes: limitOf(topic, 'retention.bytes') };
    return { ...limits, sizeBytes: size === undefined ? undefined : Number(size) };
  };
}

async function findShortenedPartitions(cluster: Cluster, positions: readonly GroupPosition[]): Promise<GroupFacts['shorteningsOf']> {
  const sizes = await readSizes(cluster, positions);
  return ({ topic, partition }) => ({
    leader: cluster.metadata.topics.byName(topic)?.partitions[partition]?.leader,
    replicas: sizes?.get(topic)?.get(partition)?.shortenings ?? [],
  });
}

async function readSizes(cluster: Cluster, positions: readonly GroupPosition[]): Promise<PartitionSizes | undefined> {
  const topics = Array.from(
    Map.groupBy(positions, ({ topic }) => topic),
    ([name, each]) => ({ name, partitions: each.reduce((most, { partition }) => Math.max(most, partition + 1), 0) }),
  );
  return topics.length === 0 ? undefined : ifAvailable(() => readPartitionSizes(cluster, topics));
}

async function findBlockingTransactions(cluster: Cluster, positions: readonly GroupPosition[]): Promise<GroupFacts['transactionOf']> {
  const blocked = new Map(positions.filter(isBlocked).map((place) => [nameOf(place), place]));
  const results = (await ifAvailable(() => findOpenTransactions(cluster, [...blocked.values()]))) ?? [];
  const oldest = results.flatMap((result) => ('value' in result ? result.value.slice(0, 1) : []));
  const producerIds = oldest.map(({ producerId }) => producerId);
  const described = (await ifAvailable(() => describeTransactionsOfProducers(cluster, producerIds))) ?? [];
  const byProducer = new Map(described.map((transaction) => [transaction.producerId, transaction]));
  const byPartition = new Map(oldest.map((open) => [nameOf(open), { open, described: byProducer.get(open.producerId) }]));
  return (position) => byPartition.get(nameOf(position));
}

async function findTransactionalPartitions(cluster: Cluster, positions: readonly GroupPosition[]): Promise<GroupFacts['hasTransactions']> {
  const results = (await ifAvailable(() => listProducers(cluster, positions))) ?? [];
  const producers = results.flatMap((result) => ('value' in result ? result.value : []));
  const names = new Set(producers.filter(({ coordinatorEpoch }) => coordinatorEpoch >= 0).map(nameOf));
  return (position) => names.has(nameOf(position));
}

function topicsOf(positions: readonly GroupPosition[]): string[] {
  return [...new Set(positions.map(({ topic }) => topic))];
}
