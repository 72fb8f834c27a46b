import {
  type Cluster,
  ClusterWithTimeouts,
  createRequestError,
  describeLogDirectories,
  type LogDirectory,
  type MetadataSnapshot,
  maxSinceFetchMs,
  type Quorum,
  readMetadata,
  readQuorum,
} from '#client';
import { backoffs, formatAddress, NetworkError, retry } from '#platform';
import { asSentence, KafkaError } from '#protocol';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';
import { getOrInsert, isError } from '#util';
import { describeBrokers } from './brokers.ts';
import { type GoalProgress, readGoalProgress } from './goals.ts';
import { findPeerWarnings } from './peer-warnings.ts';

/** A registered broker, or a voter that is not a broker. */
export interface NodeStatus {
  readonly id: number;
  /** host:port. Null if the cluster does not report it. */
  readonly address: string | null;
  /** A retiring broker may be running or down: see `isRunning`. */
  readonly state: 'running' | 'down' | 'retiring';
  readonly isRunning: boolean;
  /** The role in the metadata quorum. The controller is also a voter. Null if the quorum is unknown. */
  readonly role: 'controller' | 'voter' | 'observer' | null;
  /** False for a node with `process.roles=controller`, which has no replicas. */
  readonly isBroker: boolean;
  readonly rack: string | null;
  /** The number of replicas and of leaders on this node. Counts only the topics that the client may describe. */
  readonly replicas: number;
  readonly leaders: number;
  /** Size of all replicas. Null if the broker does not respond. */
  readonly bytes: bigint | null;
  /** The fullest disk of the broker. Null if it is unknown. */
  readonly disk: { readonly totalBytes: bigint; readonly usableBytes: bigint } | null;
}

/** A running reassignment. Its byte counts are -1 for Apache Kafka, which does not report them. */
export type RunningMove = GoalProgress['runningMoves'][number];

export interface ClusterStatus {
  readonly clusterId: string;
  /** Null if there is no controller, or if the client may not describe the quorum. */
  readonly controller: number | null;
  /** Sorted by id. */
  readonly brokers: readonly NodeStatus[];
  readonly retired: readonly number[];
  /** Progress of the controller's goals. Null if there is no controller, or if the cluster runs Apache Kafka. */
  readonly goals: Omit<GoalProgress, 'retired' | 'runningMoves'> | null;
  readonly runningMoves: readonly RunningMove[];
  /** One warning for each part of the status that is unknown, with the reason. Also warns about brokers that run without --peers. */
  readonly warnings: readonly string[];
}

/** Keep this timeout short, because the status matters most when brokers are down. */
const requestTimeoutMs = 3_000;
const reconnectTimeoutMs = 500;

/**
 * Describes all nodes, the goals and the running moves. At least one broker must respond. If another broker or the controller does not
 * respond, its values are null, and `warnings` has the reason.
 * @throws KafkaError, NetworkError if no broker responds
 */
export async function readClusterStatus(anyCluster: Cluster): Promise<ClusterStatus> {
  const cluster = new ClusterWithTimeouts(anyCluster, 0, requestTimeoutMs);
  const [{ clusterId, brokers }, { topics }] = await Promise.all([describeBrokers(anyCluster), readMetadata(anyCluster, null)]);
  const running = brokers.filter(({ isFenced }) => !isFenced).map(({ brokerId }) => brokerId);
  // Query the brokers first and the controller afterwards. A request that waits for a controller blocks later requests on its connection.
  const disks = await Promise.all(running.map((id) => orFailure(readDisks(cluster, id))));
  const [quorum, work] = await Promise.all([orFailure(readQuorum(cluster)), orFailure(readWork(cluster))]);
  const known = isError(quorum) ? undefined : quorum;
  const { goals, retired, runningMoves } = isError(work) ? { goals: null, retired: [], runningMoves: [] } : work;
  const loads = countReplicas(topics);
  const registered = new Map(brokers.map((broker) => [broker.brokerId, broker]));
  const ids = new Set([...registered.keys(), ...(known?.currentVoters.map(({ replicaId }) => replicaId) ?? []), ...loads.keys()]);
  const describe = (id: number): NodeStatus => {
    const broker = registered.get(id);
    const address = broker ?? known?.nodes.find(({ nodeId }) => nodeId === id)?.listeners[0];
    const directories = disks[running.indexOf(id)];
    // If no controller is available to fence brokers, treat a broker that does not respond as down.
    const isSilent = known === undefined && directories instanceof NetworkError;
    const isRunning = broker === undefined ? !loads.has(id) && isFetching(known, id) : !broker.isFenced && !isSilent;
    return {
      id,
      address: address === undefined ? null : formatAddress(address),
      state: goals?.retiring.includes(id) ? 'retiring' : isRunning ? 'running' : 'down',
      isRunning,
      role: known === undefined ? null : roleOf(known, id),
      isBroker: broker !== undefined || loads.has(id),
      rack: broker?.rack ?? null,
      ...(loads.get(id) ?? { replicas: 0, leaders: 0 }),
      ...(directories === undefined || isError(directories) ? { bytes: null, disk: null } : diskUseOf(directories)),
    };
  };
  const warnings = running.flatMap((id, index) => warningFor(`The disk use of broker ${id} is unknown`, disks[index]));
  warnings.unshift(...(known === undefined ? [explainUnknownQuorum(quorum as Error)] : warningFor('The goals are unknown', work)));
  if (goals !== null) for (const { problem, advice } of await findPeerWarnings(cluster)) warnings.push(`${asSentence(problem)} ${advice}`);
  const nodes = [...ids].sort((a, b) => a - b).map(describe);
  return { clusterId, controller: known?.leaderId ?? null, brokers: nodes, retired, goals, runningMoves, warnings };
}

/**
 * Reads the log directories of a broker. Reconnects if the connection was closed, because the broker may still be running. A partition
 * leader that has lost its lease closes connections after a Metadata request.
 */
function readDisks(cluster: Cluster, brokerId: number): Promise<readonly LogDirectory[]> {
  const isRetriable = (error: unknown) => error instanceof NetworkError && error.code !== 'ETIMEDOUT';
  const options = { backoff: backoffs.request, timeoutMs: reconnectTimeoutMs, isRetriable };
  return retry(cluster.clock, options, () => describeLogDirectories(cluster, brokerId));
}

async function orFailure<T>(request: Promise<T>): Promise<T | KafkaError | NetworkError> {
  try {
    return await request;
  } catch (error) {
    if (error instanceof KafkaError || error instanceof NetworkError) return error;
    throw error;
  }
}

function warningFor(subject: string, result: unknown): string[] {
  return isError(result) ? [`${subject}: ${result.message.replace(/\.$/, '')}.`] : [];
}

function explainUnknownQuorum(error: Error): string {
  const isRefused = error instanceof KafkaError && ['CLUSTER_AUTHORIZATION_FAILED', 'UNSUPPORTED_VERSION'].includes(error.errorName);
  if (isRefused) return warningFor('The voters and goals are unknown', error)[0]!;
  return 'The cluster has no controller, so the leaders may be stale, and the voters and goals are unknown. A majority of the voters must run.';
}

/**
 * Reads the cluster's goals and its running partition reassignments. For Apache Kafka, which has no goals, reads only the reassignments.
 */
async function readWork(cluster: Cluster): Promise<Pick<ClusterStatus, 'goals' | 'retired' | 'runningMoves'>> {
  try {
    const { retired, runningMoves, ...goals } = await readGoalProgress(cluster);
    return { goals, retired, runningMoves };
  } catch (error) {
    if (!(error instanceof KafkaError && error.errorName === 'UNSUPPORTED_VERSION')) throw error;
  }
  const { errorCode, errorMessage, topics } = await cluster.send('controller', listPartitionReassignments, {});
  if (errorCode !== 'NONE') throw createRequestError('the reassignments', errorCode, errorMessage);
  const runningMoves = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
      topic: name,
      partition: partitionIndex,
      from: replicas.filter((id) => !addingReplicas.includes(id)),
      to: replicas.filter((id) => !removingReplicas.includes(id)),
      bytes: -1n,
      copiedBytes: -1n,
    })),
  );
  return { goals: null, retired: [], runningMoves };
}

function countReplicas(topics: MetadataSnapshot['topics']): Map<number, { replicas: number; leaders: number }> {
  const loads = new Map<number, { replicas: number; leaders: number }>();
  for (const { partitions } of topics.values())
    for (const { replicas, leader } of partitions)
      for (const id of replicas) {
        const load = getOrInsert(loads, id, () => ({ replicas: 0, leaders: 0 }));
        load.replicas++;
        if (id === leader) load.leaders++;
      }
  return loads;
}

function roleOf({ leaderId, currentVoters }: Quorum, id: number): NodeStatus['role'] {
  if (id === leaderId) return 'controller';
  return currentVoters.some(({ replicaId }) => replicaId === id) ? 'voter' : 'observer';
}

/** True if a voter has fetched recently, according to the controller's clock. */
function isFetching(quorum: Quorum | undefined, id: number): boolean {
  const lastFetchOf = (node: number | undefined) => quorum?.currentVoters.find(({ replicaId }) => replicaId === node)?.lastFetchTimestamp;
  return id === quorum?.leaderId || (lastFetchOf(quorum?.leaderId) ?? 0n) - (lastFetchOf(id) ?? -1n) <= maxSinceFetchMs;
}

function diskUseOf(directories: readonly LogDirectory[]): Pick<NodeStatus, 'bytes' | 'disk'> {
  let bytes = 0n;
  for (const { topics } of directories)
    for (const { partitions } of topics) for (const { partitionSize } of partitions) bytes += partitionSize;
  const freeShare = ({ totalBytes, usableBytes }: LogDirectory) => Number(usableBytes) / Number(totalBytes);
  const [fullest] = directories.filter(({ totalBytes }) => totalBytes > 0n).sort((a, b) => freeShare(a) - freeShare(b));
  return { bytes, disk: fullest === undefined ? null : { totalBytes: fullest.totalBytes, usableBytes: fullest.usableBytes } };
}
