import {
  type Cluster,
  ClusterWithTimeouts,
  ifAvailable,
  maxSinceFetchMs,
  metadataTopic,
  nameOf,
  readTopicSettings,
  type Shortening,
} from '#client';
import { type Layout, PartitionHealth } from '#metadata';
import { type Address, formatAddress, NetworkError, programVersion, securityErrorOf, sleep } from '#platform';
import { KafkaError, type ResponseOf } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import { describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { describeClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import type { QuarantineItem } from '#storage';
import { describeBrokers } from '../brokers.ts';
import { type GoalProgress, readGoalProgress } from '../goals.ts';

const brokerTimeoutMs = 3_000;
/** How long voters need to find a newly elected leader and fetch from it. */
const leaderDiscoveryMs = 1_500;
const minInsyncReplicas = 'min.insync.replicas';

interface BrokerAddress extends Address {
  readonly id: number;
  readonly rack: string | null;
}

/** Whether this client has reached a broker. */
export interface BrokerReachability extends BrokerAddress {
  readonly address: string;
  /** Clients do not connect to a fenced broker. */
  readonly isFenced: boolean;
  /** Why the broker was not reached. */
  readonly reason?: string;
  /** Whether TLS or the login failed. If so, `reason` says what to do. */
  readonly isSecurityError?: boolean;
  readonly supportsGoals?: boolean;
}

/** The state of a voter of the metadata quorum, as seen by its leader. */
export interface VoterStatus {
  readonly id: number;
  /** Number of records in the metadata log that the voter has not fetched yet. */
  readonly lag: number;
  /** Time since the voter's last fetch; undefined if the cluster does not report it, Infinity if it has not fetched from the current leader. */
  readonly sinceFetchMs: number | undefined;
  readonly sinceCaughtUpMs: number | undefined;
}

/** A data directory, from DescribeLogDirs. */
export interface DirectoryStatus {
  readonly broker: number;
  readonly path: string;
  /** True if reads and writes in the directory fail. */
  readonly isOffline: boolean;
  /** True if the directory is cordoned (KIP-1066), because its disk is full or does not respond. */
  readonly isCordoned: boolean;
  /** Free space on the volume; undefined if the broker does not report it. */
  readonly freeBytes: number | undefined;
  readonly totalBytes: number | undefined;
  readonly setAside?: readonly Omit<QuarantineItem, 'partition' | 'isLoss' | 'isPrecaution'>[];
  readonly shortenings?: readonly Shortening[];
}

export type OpenGoals = Pick<GoalProgress, 'retiring' | 'balance' | 'replicationFactors' | 'remainingMoves' | 'obstacles'>;

/** The state of a cluster, as Kafka's APIs report it. */
export interface InspectedCluster {
  readonly brokers: readonly BrokerReachability[];
  /** The id of the controller; -1 if there is none. */
  readonly controller: number;
  /** Whether the user may describe the cluster. Without this permission, the cluster does not report its quorum, disks and layout. */
  readonly mayDescribe: boolean;
  readonly voters: readonly VoterStatus[] | undefined;
  /** Ids of the observers of the metadata log. */
  readonly observers: readonly number[];
  readonly directories: readonly DirectoryStatus[];
  readonly partitions: PartitionHealth;
  readonly partitionCount: number;
  /** The smallest replication factor of each topic. */
  readonly replicationFactors: ReadonlyMap<string, number>;
  readonly layout?: Layout | undefined;
  /** The unfinished goals. Undefined for Apache Kafka, and if the controller is failing right now. */
  readonly goals?: OpenGoals | undefined;
  /** True in Apache Kafka, where `cluster retire`, `cluster balance` and `topic alter --replication-factor` do not work. */
  readonly lacksGoals: boolean;
}

/** Collects the state of a cluster. @param options.lacksController true to skip the requests that would time out without a controller */
export async function inspectCluster(cluster: Cluster, { lacksController = false } = {}): Promise<InspectedCluster> {
  const { brokers: live, topics, controllerId } = await cluster.send('anyone', metadata, { topics: null, allowAutoTopicCreation: false });
  // A Metadata response omits fenced brokers.
  const registered = (await ifAvailable(() => describeBrokers(cluster)))?.brokers ?? [];
  const known = [...live.map((each) => ({ ...each, id: each.nodeId })), ...registered.map((each) => ({ ...each, id: each.brokerId }))];
  const distinct = [...new Map(known.map((broker) => [broker.id, broker])).values()].sort((a, b) => a.id - b.id);
  const brokers = await Promise.all(
    distinct.map(async ({ id, host, port, rack }): Promise<BrokerReachability> => {
      const isFenced = live.every(({ nodeId }) => nodeId !== id);
      return { id, host, port, rack, address: formatAddress({ host, port }), isFenced, ...(!isFenced && (await checkBroker(cluster, id))) };
    }),
  );
  const quorumOrDenied: Awaited<ReturnType<typeof readQuorumStatus>> = lacksController ? { leader: -1 } : await readQuorumStatus(cluster);
  const mayDescribe = quorumOrDenied !== 'denied';
  const quorum = mayDescribe ? quorumOrDenied : undefined;
  const hasController = (quorum?.leader ?? -1) >= 0;
  const goals = hasController ? await ifAvailable(() => readGoalProgress(new ClusterWithTimeouts(cluster, 0, brokerTimeoutMs))) : undefined;
  // Count the replicas that each partition had before its running move. A Metadata response also lists the replicas that the move is still
  // adding.
  const replicasBeforeMove = new Map(goals?.runningMoves.map((move) => [nameOf(move), move.from.length]));
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex: partition, leaderId: leader, replicaNodes: replicas, isrNodes: isr }) => {
      const topic = name ?? '';
      const replicationFactor = replicasBeforeMove.get(nameOf({ topic, partition })) ?? replicas.length;
      return { topic, partition, leader, replicas, isr, replicationFactor, bytes: 0 };
    }),
  );
  const lacking = new Set(all.filter(({ isr, replicationFactor }) => isr.length < replicationFactor).map(({ topic }) => topic));
  const settings = await ifAvailable(() => readTopicSettings(cluster, [...lacking], [minInsyncReplicas]));
  const partitions = new PartitionHealth();
  const replicationFactors = new Map<string, number>();
  for (const each of all) {
    const { topic, replicationFactor } = each;
    partitions.add(topic, each, replicationFactor, () => Number(settings?.get(topic)?.get(minInsyncReplicas) ?? 0));
    replicationFactors.set(topic, Math.min(replicationFactor, replicationFactors.get(topic) ?? replicationFactor));
  }
  const reachable = brokers.filter(({ isFenced, reason }) => mayDescribe && !isFenced && reason === undefined);
  const directories = (await Promise.all(reachable.map(({ id }) => describeDirectories(cluster, id)))).flat();
  const isFull = (id: number) =>
    directories.some(({ broker }) => broker === id) && directories.every(({ broker, isCordoned }) => broker !== id || isCordoned);
  const layout: Layout = {
    brokers: brokers.map(({ id, rack, isFenced }) => ({
      id,
      rack: rack || null,
      isRetiring: goals?.retiring.includes(id) ?? false,
      isAvailable: !isFenced && !isFull(id),
    })),
    partitions: all,
  };
  return {
    brokers,
    mayDescribe,
    // In a KRaft cluster, a Metadata response may name any live broker as the controller. The real controller is the quorum leader.
    controller: quorum === undefined ? controllerId : quorum.leader,
    voters: quorum?.voters,
    observers: (quorum?.observers ?? []).filter((id) => !goals?.retired.includes(id)),
    directories,
    partitions,
    partitionCount: all.length,
    replicationFactors,
    layout: mayDescribe ? layout : undefined,
    goals,
    lacksGoals: brokers.some(({ supportsGoals }) => supportsGoals === false),
  };
}

async function checkBroker(cluster: Cluster, id: number): Promise<Partial<BrokerReachability>> {
  const software = { clientSoftwareName: 'kafka-lite-cluster', clientSoftwareVersion: programVersion() };
  try {
    const request = { ...software, includePrivateApis: true };
    const { apiKeys } = await cluster.send(id, apiVersions, request, { timeoutMs: brokerTimeoutMs, channel: 'doctor' });
    return { supportsGoals: apiKeys.some(({ apiKey }) => apiKey === describeClusterGoals.key) };
  } catch (error) {
    if (!(error instanceof NetworkError || error instanceof KafkaError)) throw error;
    const securityError = securityErrorOf(error);
    return { reason: (securityError ?? error).message, isSecurityError: securityError !== undefined };
  }
}

interface QuorumStatus {
  /** Id of the controller; -1 if there is none. */
  readonly leader: number;
  readonly voters?: VoterStatus[];
  /** Ids of the observers of the metadata log. */
  readonly observers?: readonly number[];
}

/** The metadata quorum; undefined for a ZooKeeper cluster, `denied` if the user may not describe the cluster. */
async function readQuorumStatus(cluster: Cluster): Promise<QuorumStatus | 'denied' | undefined> {
  const quorum = await requestQuorum(cluster);
  // A newly elected leader may not have received a fetch from each voter yet. Wait for the voters to fetch, then repeat the request.
  if (quorum === 'denied' || !quorum?.voters?.some(({ sinceFetchMs }) => sinceFetchMs === Number.POSITIVE_INFINITY)) return quorum;
  await sleep(cluster.clock, leaderDiscoveryMs);
  return requestQuorum(cluster);
}

/** Requests the state of the metadata quorum. Only its leader can respond, so without a leader the request times out or fails. */
async function requestQuorum(cluster: Cluster): Promise<QuorumStatus | 'denied' | undefined> {
  const request = { topics: [{ topicName: metadataTopic, partitions: [{ partitionIndex: 0 }] }] };
  try {
    const response = await cluster.send('anyone', describeQuorum, request);
    if (response.errorCode === 'CLUSTER_AUTHORIZATION_FAILED') return 'denied';
    const quorum = response.topics[0]?.partitions[0];
    const leader = quorum?.currentVoters.find(({ replicaId }) => replicaId === quorum.leaderId);
    if (quorum === undefined || quorum.errorCode !== 'NONE' || leader === undefined) return { leader: -1 };
    const voters = quorum.currentVoters.map((voter) => toVoterStatus(voter, leader));
    // After a disk replacement, the leader lists the lost data directory as an observer for a while. The lost directory no longer fetches,
    // so omit it.
    const observers = quorum.observers
      .map((observer) => toVoterStatus(observer, leader))
      .filter(({ sinceFetchMs = 0 }) => sinceFetchMs < maxSinceFetchMs);
    const ids = observers.map(({ id }) => id).filter((id) => voters.every((voter) => voter.id !== id));
    return { leader: quorum.leaderId, voters, observers: ids };
  } catch (error) {
    if (error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION') return undefined;
    if (error instanceof KafkaError || error instanceof NetworkError) return { leader: -1 };
    throw error;
  }
}

type Voter = ResponseOf<typeof describeQuorum>['topics'][number]['partitions'][number]['currentVoters'][number];

function toVoterStatus({ replicaId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp }: Voter, leader: Voter): VoterStatus {
  // In the leader's own entry, the last fetch and last caught-up timestamps are the current time on the leader's clock.
  const since = (timestamp: bigint, now: bigint) => {
    if (now < 0n) return undefined;
    return timestamp < 0n ? Number.POSITIVE_INFINITY : Number(now - timestamp);
  };
  return {
    id: replicaId,
    lag: Number(leader.logEndOffset - (logEndOffset < 0n ? 0n : logEndOffset)),
    sinceFetchMs: since(lastFetchTimestamp, leader.lastFetchTimestamp),
    sinceCaughtUpMs: since(lastCaughtUpTimestamp, leader.lastCaughtUpTimestamp),
  };
}

async function describeDirectories(cluster: Cluster, broker: number): Promise<DirectoryStatus[]> {
  const response = await ifAvailable(() =>
    cluster.send(broker, describeLogDirs, { topics: [] }, { timeoutMs: brokerTimeoutMs, channel: 'doctor' }),
  );
  const reportedBytes = (bytes: bigint) => (bytes < 0n ? undefined : Number(bytes));
  return (response?.results ?? []).map(({ errorCode, logDir, totalBytes, usableBytes, isCordoned, setAside, shortened }) => ({
    broker,
    path: logDir,
    isOffline: errorCode !== 'NONE',
    isCordoned,
    freeBytes: reportedBytes(usableBytes),
    totalBytes: reportedBytes(totalBytes),
    setAside: setAside.map((item) => ({ ...item, bytes: Number(item.bytes), timeMs: Number(item.timeMs) })),
    shortenings: shortened.map((replica) => ({ ...replica, broker })),
  }));
}
