import type { DescribeQuorumRequest, DescribeQuorumResponseInput } from '#protocol/apis/describe-quorum.ts';
import { listenerName } from './control-records.ts';
import { metadataTopicName } from './metadata-log.ts';
import type { RaftNode } from './raft-node.ts';
import type { Progress } from './replica-progress.ts';
import type { LogView, ReplicaKey, Voter } from './types.ts';
import { isSameReplica } from './voters.ts';

type PartitionDescription = DescribeQuorumResponseInput['topics'][number]['partitions'][number];
type ReplicaDescription = PartitionDescription['currentVoters'][number];

/**
 * Builds the DescribeQuorum response. The leader describes all voters and observers; other brokers respond with NOT_LEADER_OR_FOLLOWER.
 * Before the cluster is formed, the response serves peer discovery and lists all brokers as observers. The non-standard field `discovery`
 * then identifies this broker and its peers in that list.
 */
export function describeQuorum(
  request: DescribeQuorumRequest,
  node: RaftNode,
  log: LogView,
  self: Voter,
  now: { readonly wall: number; readonly monotonic: number },
): DescribeQuorumResponseInput {
  const isForUs = request.topics.every(
    ({ topicName, partitions }) => topicName === metadataTopicName && partitions.every((one) => one.partitionIndex === 0),
  );
  if (!isForUs || request.topics.length === 0) {
    const partitions = [{ ...emptyDescription(node), errorCode: 'UNKNOWN_TOPIC_OR_PARTITION' as const }];
    const topics = request.topics.map(({ topicName }) => ({ topicName, partitions }));
    return { errorCode: 'NONE', errorMessage: null, topics, nodes: [] };
  }
  const described = node.clusterId === undefined ? describeWithoutCluster(node, self) : describeCluster(node, log, self, now);
  return {
    errorCode: 'NONE',
    errorMessage: null,
    topics: [{ topicName: metadataTopicName, partitions: [described.partition] }],
    nodes: described.nodes,
  };
}

interface QuorumDescription {
  readonly partition: PartitionDescription;
  readonly nodes: NonNullable<DescribeQuorumResponseInput['nodes']>;
}

function emptyDescription(node: RaftNode): PartitionDescription {
  return {
    partitionIndex: 0,
    errorCode: 'NONE',
    errorMessage: null,
    leaderId: -1,
    leaderEpoch: node.epoch,
    highWatermark: -1n,
    currentVoters: [],
    observers: [],
  };
}

function describeWithoutCluster(node: RaftNode, self: Voter): QuorumDescription {
  const observers = [self, ...node.foundPeers].map((replica) => describeReplica(replica, -1n));
  const discovery = { self, foundPeers: node.foundPeers };
  return { partition: { ...emptyDescription(node), observers, discovery }, nodes: [voterEndpoints(self)] };
}

function describeCluster(
  node: RaftNode,
  log: LogView,
  self: Voter,
  now: { readonly wall: number; readonly monotonic: number },
): QuorumDescription {
  const { leaderState } = node;
  const leaderId = node.leader?.id ?? -1;
  if (leaderState === undefined)
    return { partition: { ...emptyDescription(node), errorCode: 'NOT_LEADER_OR_FOLLOWER', leaderId }, nodes: [] };
  const wallTime = (monotonic: number) => BigInt(monotonic < 0 ? -1 : Math.round(now.wall - (now.monotonic - monotonic)));
  const progress = (replica: ReplicaKey, known: Progress | undefined): ReplicaDescription =>
    describeReplica(replica, known?.endOffset ?? -1n, wallTime(known?.lastFetchMs ?? -1), wallTime(known?.lastCaughtUpMs ?? -1));
  const currentVoters = node.voters.map((voter) =>
    isSameReplica(voter, self)
      ? describeReplica(voter, log.endOffset, BigInt(Math.round(now.wall)), BigInt(Math.round(now.wall)))
      : progress(voter, leaderState.progress.of(voter)),
  );
  const observers = leaderState.progress.observers(node.voters, now.monotonic).map((known) => progress(known.replica, known));
  const { highWatermark } = node;
  return {
    partition: { ...emptyDescription(node), leaderId, highWatermark, currentVoters, observers },
    nodes: node.voters.map(voterEndpoints),
  };
}

function describeReplica(
  replica: ReplicaKey,
  logEndOffset: bigint,
  lastFetchTimestamp = -1n,
  lastCaughtUpTimestamp = -1n,
): ReplicaDescription {
  return { replicaId: replica.id, replicaDirectoryId: replica.directoryId, logEndOffset, lastFetchTimestamp, lastCaughtUpTimestamp };
}

function voterEndpoints({ address, id }: Voter): QuorumDescription['nodes'][number] {
  return { nodeId: id, listeners: [{ name: listenerName, host: address.host, port: address.port }] };
}
