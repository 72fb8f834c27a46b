import type { Layout } from '#metadata';
import { type Address, formatAddress, NetworkError, programVersion, securityErrorOf, sleep } from '#platform';
import { KafkaError, type ResponseOf } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import { describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { describeClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { readGoalProgress } from '../admin/goals.ts';
import { maxSinceFetchMs, metadataTopic } from '../admin/quorum.ts';
import { readTopicSettings } from '../admin/settings.ts';
import { type Cluster, ClusterWithTimeouts, ifAvailable } from '../cluster.ts';
import { nameOf } from '../metadata.ts';
import type { CertificateExpiry } from './certificate-findings.ts';
import { type ClockSkew, minimumSkewMs } from './clock-findings.ts';
import type { BrokerReachability, InspectedCluster } from './cluster-findings.ts';
import type { DirectoryStatus } from './disk-findings.ts';
import type { VoterStatus } from './quorum-findings.ts';

const brokerTimeoutMs = 3_000;
/** How long voters need to find a newly elected leader and fetch from it. */
const leaderDiscoveryMs = 1_500;
const minInsyncReplicas = 'min.insync.replicas';

interface BrokerAddress extends Address {
  readonly id: number;
  readonly rack: string | null;
}

/** Reads what the Kafka protocol does not report. Each result is undefined if the broker does not respond. */
export interface BrokerProbes {
  /** The `Date` header of an HTTP response. */
  readDate(broker: Address): Promise<string | undefined>;
  /** Milliseconds until the certificate expires. Undefined without TLS. */
  readCertificateRemainingMs(broker: Address): Promise<number | undefined>;
}

/** Collects the state of a cluster for `doctor`. */
export async function inspectCluster(cluster: Cluster, probes: BrokerProbes): Promise<InspectedCluster> {
  const { brokers, topics, controllerId } = await cluster.send('anyone', metadata, { topics: null, allowAutoTopicCreation: false });
  const registered = await registeredBrokers(cluster);
  const brokerAddresses = [...brokers.map(({ nodeId, host, port, rack }) => ({ id: nodeId, host, port, rack })), ...registered].sort(
    (a, b) => a.id - b.id,
  );
  const distinct = [...new Map(brokerAddresses.map((broker) => [broker.id, broker])).values()];
  const unfenced = new Set(brokers.map(({ nodeId }) => nodeId));
  const reached = await Promise.all(
    distinct.map((broker) =>
      unfenced.has(broker.id) ? checkBroker(cluster, broker) : { id: broker.id, address: formatAddress(broker), reached: false },
    ),
  );
  const reachable = distinct.filter((_, index) => reached[index]!.reached);
  const minimum = await readMinIsr(
    cluster,
    topics.map(({ name }) => name ?? ''),
  );
  const quorumOrDenied = await readQuorumStatus(cluster);
  const mayDescribe = quorumOrDenied !== 'denied';
  const quorum = mayDescribe ? quorumOrDenied : undefined;
  const hasController = (quorum?.leader ?? -1) >= 0;
  // The goals are undefined in Apache Kafka, and if the controller fails at this moment.
  const goals = hasController ? await ifAvailable(() => readGoalProgress(new ClusterWithTimeouts(cluster, 0, brokerTimeoutMs))) : undefined;
  // Metadata also lists the replicas that a move is still adding.
  const replicasBeforeMove = new Map(goals?.runningMoves.map((move) => [nameOf(move), move.from.length]));
  const partitions = topics.flatMap(({ name: topic, partitions: partitionStates }) =>
    partitionStates.map(({ partitionIndex, leaderId, replicaNodes, isrNodes }) => {
      const name = nameOf({ topic: topic ?? '', partition: partitionIndex });
      const replicas = replicasBeforeMove.get(name) ?? replicaNodes.length;
      return { name, leader: leaderId, replicas, isr: isrNodes.length, minIsr: minimum.get(topic ?? '') };
    }),
  );
  const directories = (await Promise.all(reachable.map(({ id }) => describeDirectories(cluster, id)))).flat();
  const isFull = (id: number) =>
    directories.some(({ broker }) => broker === id) && directories.every(({ broker, isCordoned }) => broker !== id || isCordoned);
  const layout: Layout = {
    brokers: distinct.map(({ id, rack }) => ({
      id,
      rack: rack || null,
      isRetiring: goals?.retiring.includes(id) ?? false,
      isAvailable: unfenced.has(id) && !isFull(id),
    })),
    partitions: topics.flatMap(({ name, partitions: states }) =>
      states.map(({ partitionIndex: partition, replicaNodes: replicas, isrNodes: isr }) => {
        return { topic: name ?? '', partition, replicas, isr, replicationFactor: replicas.length, bytes: 0 };
      }),
    ),
  };
  return {
    brokers: reached,
    mayDescribe,
    // In a KRaft cluster, a Metadata response may name any live broker as the controller. The real controller is the quorum leader.
    controller: quorum === undefined ? controllerId : quorum.leader,
    voters: quorum?.voters,
    observers: (quorum?.observers ?? []).filter((id) => !goals?.retired.includes(id)),
    clocks: await measureClockSkew(cluster, reachable, probes),
    certificates: await readCertificates(reachable, probes),
    directories,
    partitions,
    layout: mayDescribe ? layout : undefined,
    goals,
  };
}

async function checkBroker(cluster: Cluster, { id, host, port }: BrokerAddress): Promise<BrokerReachability> {
  const address = formatAddress({ host, port });
  const software = { clientSoftwareName: 'kafka-lite-cluster', clientSoftwareVersion: programVersion() };
  try {
    const request = { ...software, includePrivateApis: true };
    const { apiKeys } = await cluster.send(id, apiVersions, request, { timeoutMs: brokerTimeoutMs, channel: 'doctor' });
    return { id, address, reached: true, supportsGoals: apiKeys.some(({ apiKey }) => apiKey === describeClusterGoals.key) };
  } catch (error) {
    if (!(error instanceof NetworkError || error instanceof KafkaError)) throw error;
    const securityError = securityErrorOf(error);
    return { id, address, reached: false, reason: (securityError ?? error).message, isSecurityError: securityError !== undefined };
  }
}

/**
 * Requests all registered brokers, including fenced brokers, which a Metadata response omits. Returns an empty list if the cluster does not
 * support KIP-1073.
 */
async function registeredBrokers(cluster: Cluster): Promise<BrokerAddress[]> {
  const request = { includeClusterAuthorizedOperations: false, includeFencedBrokers: true };
  const response = await sendIfSupported(() => cluster.send('anyone', describeCluster, request));
  return (response?.brokers ?? []).map(({ brokerId, host, port, rack }) => ({ id: brokerId, host, port, rack }));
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
  // For itself, the leader returns the current time of its clock as the last fetch and last caught-up timestamps.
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

async function readMinIsr(cluster: Cluster, topics: readonly string[]): Promise<Map<string, number>> {
  const settings = await sendIfSupported(() => readTopicSettings(cluster, topics, [minInsyncReplicas]));
  return new Map(
    [...(settings ?? [])].flatMap(([topic, values]) =>
      values.get(minInsyncReplicas) ? [[topic, Number(values.get(minInsyncReplicas))]] : [],
    ),
  );
}

async function readCertificates(brokers: readonly BrokerAddress[], probes: BrokerProbes): Promise<CertificateExpiry[]> {
  const expiries = await Promise.all(
    brokers.map(async (broker) => ({ id: broker.id, remainingMs: await probes.readCertificateRemainingMs(broker) })),
  );
  return expiries.flatMap(({ id, remainingMs }) => (remainingMs === undefined ? [] : [{ id, remainingMs }]));
}

/** Measures the clock skew of each broker that serves HTTP. */
async function measureClockSkew({ clock }: Cluster, brokers: readonly BrokerAddress[], probes: BrokerProbes): Promise<ClockSkew[]> {
  const seen = await Promise.all(
    brokers.map(async (broker) => {
      const sentAt = clock.now();
      const date = await probes.readDate(broker);
      return { id: broker.id, skewMs: minimumSkewMs(date, sentAt, clock.now()) };
    }),
  );
  return seen.flatMap(({ id, skewMs }) => (skewMs === undefined ? [] : [{ id, skewMs }]));
}

async function describeDirectories(cluster: Cluster, broker: number): Promise<DirectoryStatus[]> {
  const response = await sendIfSupported(() =>
    cluster.send(broker, describeLogDirs, { topics: [] }, { timeoutMs: brokerTimeoutMs, channel: 'doctor' }),
  );
  const reportedBytes = (bytes: bigint) => (bytes < 0n ? undefined : Number(bytes));
  return (response?.results ?? []).map(
    ({ errorCode, logDir, totalBytes, usableBytes, isCordoned, hasSlowDisk, setAside, damagedRanges }) => ({
      broker,
      path: logDir,
      isOffline: errorCode !== 'NONE',
      isCordoned,
      hasSlowDisk,
      freeBytes: reportedBytes(usableBytes),
      totalBytes: reportedBytes(totalBytes),
      damagedRanges,
      setAside: setAside.map((item) => ({ ...item, bytes: Number(item.bytes), timeMs: Number(item.timeMs) })),
    }),
  );
}

/** Sends a request. Returns undefined if the broker responds with an error, for example because it does not support the API. */
async function sendIfSupported<T>(send: () => Promise<T>): Promise<T | undefined> {
  try {
    return await send();
  } catch (error) {
    if (error instanceof KafkaError) return undefined;
    throw error;
  }
}
