import { type Address, explainInvalidAddress } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import type { AddRaftVoterRequest } from '#protocol/apis/add-raft-voter.ts';
import type { BeginQuorumEpochRequest, BeginQuorumEpochResponseInput } from '#protocol/apis/begin-quorum-epoch.ts';
import type { EndQuorumEpochRequest } from '#protocol/apis/end-quorum-epoch.ts';
import type { FetchRequest, FetchResponseInput } from '#protocol/apis/fetch.ts';
import type { FetchSnapshotRequest, FetchSnapshotResponseInput } from '#protocol/apis/fetch-snapshot.ts';
import type { RemoveRaftVoterRequest } from '#protocol/apis/remove-raft-voter.ts';
import type { UpdateRaftVoterRequest, UpdateRaftVoterResponseInput } from '#protocol/apis/update-raft-voter.ts';
import type { VoteRequest, VoteResponseInput } from '#protocol/apis/vote.ts';
import { listenerName } from './control-records.ts';
import { metadataTopicId, metadataTopicName } from './metadata-log.ts';
import type {
  AddVoterMessage,
  BeginQuorumEpochMessage,
  ChangeVotersResponse,
  EndQuorumEpochMessage,
  FetchMessage,
  FetchSnapshotMessage,
  QuorumEpochResponse,
  RaftFetchResponse,
  RaftFetchSnapshotResponse,
  RaftVoteResponse,
  RemoveVoterMessage,
  ResponseBase,
  UpdateVoterMessage,
  VoteMessage,
} from './types.ts';

// Converts Kafka requests to the requests of RaftNode, and the responses of RaftNode to Kafka responses.

/**
 * Returns the partition in a request, which must be partition 0 of the metadata topic.
 * @throws KafkaError INVALID_REQUEST if the request contains any other partition
 */
function onlyPartition<P>(topics: readonly { readonly topicName: string; readonly partitions: readonly P[] }[]): P {
  const [topic] = topics;
  const partition = topic?.partitions[0];
  if (topics.length !== 1 || topic?.partitions.length !== 1 || partition === undefined || topic.topicName !== metadataTopicName) {
    throw new KafkaError('INVALID_REQUEST', 'Raft requests must be for partition 0 of __cluster_metadata only.');
  }
  return partition;
}

/**
 * Returns the address of the sender or of a voter; undefined if the request contains no listeners. Brokers connect to this address, and
 * voter changes store it in the metadata log.
 * @throws KafkaError INVALID_REQUEST if the address is invalid
 */
function endpointOf(listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[]): Address | undefined {
  const listener = listeners.find(({ name }) => name === listenerName) ?? listeners[0];
  if (listener === undefined) return undefined;
  const address = { host: listener.host, port: listener.port };
  const fault = explainInvalidAddress(address);
  if (fault !== undefined) throw new KafkaError('INVALID_REQUEST', `The request contains an invalid listener: ${fault}.`);
  return address;
}

export function readVoteRequest(request: VoteRequest): VoteMessage {
  const partition = onlyPartition(request.topics);
  return {
    type: 'vote',
    clusterId: request.clusterId,
    epoch: partition.replicaEpoch,
    candidate: { id: partition.replicaId, directoryId: partition.replicaDirectoryId },
    voter: { id: request.voterId, directoryId: partition.voterDirectoryId },
    lastEpoch: partition.lastOffsetEpoch,
    lastOffset: partition.lastOffset,
    preVote: partition.preVote,
  };
}

export function readBeginQuorumEpochRequest(request: BeginQuorumEpochRequest): BeginQuorumEpochMessage {
  const { leaderEpoch, leaderId, voterDirectoryId } = onlyPartition(request.topics);
  return {
    type: 'beginQuorumEpoch',
    clusterId: request.clusterId,
    epoch: leaderEpoch,
    leaderId,
    leaderAddress: endpointOf(request.leaderEndpoints),
    voter: { id: request.voterId, directoryId: voterDirectoryId },
  };
}

export function readEndQuorumEpochRequest(request: EndQuorumEpochRequest): EndQuorumEpochMessage {
  const { leaderEpoch, leaderId, preferredCandidates } = onlyPartition(request.topics);
  const preferred = preferredCandidates.map(({ candidateDirectoryId, candidateId }) => ({
    id: candidateId,
    directoryId: candidateDirectoryId,
  }));
  return { type: 'endQuorumEpoch', clusterId: request.clusterId, epoch: leaderEpoch, leaderId, preferred };
}

/** Upper limit for the maximum wait time of a fetch. */
const maxWaitMs = 30_000;

export function readFetchRequest(request: FetchRequest): FetchMessage {
  const [topic] = request.topics;
  const partition = topic?.partitions[0];
  const isOurs = topic?.topicId === metadataTopicId || topic?.topic === metadataTopicName;
  if (!isOurs || request.topics.length !== 1 || topic.partitions.length !== 1 || partition?.partition !== 0) {
    throw new KafkaError('INVALID_REQUEST', 'A fetch of the metadata log must be for partition 0 of __cluster_metadata only.');
  }
  return {
    type: 'fetch',
    clusterId: request.clusterId,
    replica: { id: Math.max(request.replicaState.replicaId, request.replicaId), directoryId: partition.replicaDirectoryId },
    epoch: partition.currentLeaderEpoch,
    fetchOffset: partition.fetchOffset,
    lastFetchedEpoch: partition.lastFetchedEpoch,
    highWatermark: partition.highWatermark,
    maxWaitMs: Math.max(0, Math.min(maxWaitMs, request.maxWaitMs)),
  };
}

export function readFetchSnapshotRequest(request: FetchSnapshotRequest): FetchSnapshotMessage {
  const [topic] = request.topics;
  const partition = topic?.partitions[0];
  if (topic?.name !== metadataTopicName || request.topics.length !== 1 || topic.partitions.length !== 1 || partition?.partition !== 0) {
    throw new KafkaError('INVALID_REQUEST', 'FetchSnapshot requests must be for partition 0 of __cluster_metadata only.');
  }
  return {
    type: 'fetchSnapshot',
    clusterId: request.clusterId,
    replica: { id: request.replicaId, directoryId: partition.replicaDirectoryId },
    epoch: partition.currentLeaderEpoch,
    snapshot: partition.snapshotId,
    position: Number(partition.position),
  };
}

export function readAddVoterRequest(request: AddRaftVoterRequest): AddVoterMessage {
  const address = endpointOf(request.listeners);
  if (address === undefined) throw new KafkaError('INVALID_REQUEST', 'The AddRaftVoter request contains no listener for the new voter.');
  return {
    type: 'addVoter',
    clusterId: request.clusterId,
    voter: { id: request.voterId, directoryId: request.voterDirectoryId, address },
    timeoutMs: Math.max(0, request.timeoutMs),
    ackWhenCommitted: request.ackWhenCommitted,
  };
}

export function readRemoveVoterRequest(request: RemoveRaftVoterRequest): RemoveVoterMessage {
  const { clusterId, voterDirectoryId: directoryId, voterId: id } = request;
  return { type: 'removeVoter', clusterId, voter: { id, directoryId } };
}

export function readUpdateVoterRequest(request: UpdateRaftVoterRequest): UpdateVoterMessage {
  const address = endpointOf(request.listeners);
  if (address === undefined) throw new KafkaError('INVALID_REQUEST', 'The UpdateRaftVoter request contains no listener for the voter.');
  const voter = { id: request.voterId, directoryId: request.voterDirectoryId, address };
  return { type: 'updateVoter', clusterId: request.clusterId, epoch: request.currentLeaderEpoch, voter };
}

function leaderEndpoints({ leaderAddress, leaderId }: ResponseBase): { nodeId: number; host: string; port: number }[] {
  return leaderAddress === undefined ? [] : [{ nodeId: leaderId, host: leaderAddress.host, port: leaderAddress.port }];
}

/** Top-level error code of a response. Only INCONSISTENT_CLUSTER_ID is a top-level error, as in Kafka. */
const topLevelError = (error: ErrorName): ErrorName => (error === 'INCONSISTENT_CLUSTER_ID' ? error : 'NONE');

export function buildVoteResponse(response: RaftVoteResponse): VoteResponseInput {
  const { epoch, error, granted, leaderId } = response;
  const partition = { partitionIndex: 0, errorCode: error, leaderId, leaderEpoch: epoch, voteGranted: granted };
  return {
    errorCode: topLevelError(error),
    topics: [{ topicName: metadataTopicName, partitions: [partition] }],
    nodeEndpoints: leaderEndpoints(response),
  };
}

/** Builds a BeginQuorumEpoch or EndQuorumEpoch response. Both have the same fields. */
export function buildQuorumEpochResponse(response: QuorumEpochResponse): BeginQuorumEpochResponseInput {
  const { epoch, error, leaderId } = response;
  const partition = { partitionIndex: 0, errorCode: error, leaderId, leaderEpoch: epoch };
  return {
    errorCode: topLevelError(error),
    topics: [{ topicName: metadataTopicName, partitions: [partition] }],
    nodeEndpoints: leaderEndpoints(response),
  };
}

export function buildFetchResponse(response: RaftFetchResponse): FetchResponseInput {
  const { diverging, epoch, error, highWatermark, leaderId, logStartOffset, snapshot } = response;
  return {
    throttleTimeMs: 0,
    errorCode: topLevelError(error),
    responses: [
      {
        topic: metadataTopicName,
        topicId: metadataTopicId,
        partitions: [
          {
            partitionIndex: 0,
            errorCode: error,
            highWatermark,
            lastStableOffset: highWatermark,
            logStartOffset,
            ...(diverging && { divergingEpoch: diverging }),
            ...(snapshot && { snapshotId: snapshot }),
            currentLeader: { leaderId, leaderEpoch: epoch },
            abortedTransactions: null,
            records: response.bytes ?? null,
          },
        ],
      },
    ],
    nodeEndpoints: leaderEndpoints(response),
  };
}

export function buildFetchSnapshotResponse(response: RaftFetchSnapshotResponse): FetchSnapshotResponseInput {
  const { epoch, error, leaderId, position, size, snapshot } = response;
  const partition = {
    index: 0,
    errorCode: error,
    snapshotId: { endOffset: snapshot.endOffset, epoch: snapshot.epoch },
    currentLeader: { leaderId, leaderEpoch: epoch },
    size: BigInt(size),
    position: BigInt(position),
    unalignedRecords: response.bytes ?? Buffer.alloc(0),
  };
  return {
    throttleTimeMs: 0,
    errorCode: topLevelError(error),
    topics: [{ name: metadataTopicName, partitions: [partition] }],
    nodeEndpoints: leaderEndpoints(response),
  };
}

export function buildVoterChangeResponse({ error, message }: ChangeVotersResponse): {
  throttleTimeMs: number;
  errorCode: ErrorName;
  errorMessage: string | null;
} {
  return { throttleTimeMs: 0, errorCode: error, errorMessage: message };
}

export function buildUpdateVoterResponse(response: ChangeVotersResponse): UpdateRaftVoterResponseInput {
  const { epoch, error, leaderAddress, leaderId } = response;
  const currentLeader = { leaderId, leaderEpoch: epoch, host: leaderAddress?.host ?? '', port: leaderAddress?.port ?? 0 };
  return { throttleTimeMs: 0, errorCode: error, currentLeader };
}
