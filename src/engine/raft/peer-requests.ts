import type { Address } from '#platform';
import { batchesIn, KafkaError } from '#protocol';
import { beginQuorumEpoch } from '#protocol/apis/begin-quorum-epoch.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { endQuorumEpoch } from '#protocol/apis/end-quorum-epoch.ts';
import { type FetchResponse, fetch } from '#protocol/apis/fetch.ts';
import { type FetchSnapshotResponse, fetchSnapshot } from '#protocol/apis/fetch-snapshot.ts';
import { updateRaftVoter } from '#protocol/apis/update-raft-voter.ts';
import { vote } from '#protocol/apis/vote.ts';
import type { Peer, PeerClient } from '#transport';
import { kRaftVersions, listenerName, readBatchInfos } from './control-records.ts';
import { metadataTopicId, metadataTopicName } from './metadata-log.ts';
import type {
  DiscoveryResponse,
  FetchMessage,
  FetchSnapshotMessage,
  RaftFetchResponse,
  RaftFetchSnapshotResponse,
  RaftRequest,
  RaftResponse,
  ResponseBase,
  UpdateVoterMessage,
  VoteMessage,
} from './types.ts';

/** Fetches use a separate connection, because the leader may delay a fetch response until there is new data. */
const fetchChannel = 'raft-fetch';
const requestChannel = 'raft';
const maxFetchBytes = 8 * 1024 * 1024;
const maxSnapshotBytes = 1024 * 1024;

interface Endpoint {
  readonly nodeId: number;
  readonly host: string;
  readonly port: number;
}

/** Sends the requests of RaftNode to other brokers as Kafka requests, and converts the responses. */
export class PeerRequests {
  readonly #client: PeerClient;
  readonly #advertised: Address;

  constructor(client: PeerClient, advertised: Address) {
    this.#client = client;
    this.#advertised = advertised;
  }

  /** @throws NetworkError, KafkaError, ProtocolError if there is no valid response */
  async send(to: Peer, request: RaftRequest, timeoutMs: number): Promise<RaftResponse> {
    if (request.type === 'vote') return this.#vote(to, request, timeoutMs);
    if (request.type === 'fetch') return this.#fetch(to, request, timeoutMs);
    if (request.type === 'fetchSnapshot') return this.#fetchSnapshot(to, request, timeoutMs);
    if (request.type === 'beginQuorumEpoch' || request.type === 'endQuorumEpoch') return this.#quorumEpoch(to, request, timeoutMs);
    if (request.type === 'updateVoter') return this.#updateVoter(to, request, timeoutMs);
    if (request.type === 'discover') return this.#discover(to, timeoutMs);
    throw new KafkaError('INVALID_REQUEST', `Brokers do not send ${request.type} requests to each other.`);
  }

  async #vote(to: Peer, request: VoteMessage, timeoutMs: number): Promise<RaftResponse> {
    const { candidate, voter } = request;
    const partition = {
      partitionIndex: 0,
      replicaEpoch: request.epoch,
      replicaId: candidate.id,
      replicaDirectoryId: candidate.directoryId,
      voterDirectoryId: voter.directoryId,
      lastOffsetEpoch: request.lastEpoch,
      lastOffset: request.lastOffset,
      preVote: request.preVote,
    };
    const topics = [{ topicName: metadataTopicName, partitions: [partition] }];
    const response = await this.#client.send(
      to,
      vote,
      { clusterId: request.clusterId, voterId: voter.id, topics },
      { channel: requestChannel, timeoutMs },
    );
    const result = onlyPartition(response);
    return { type: 'vote', ...responseBaseOf(result, result, response.nodeEndpoints), granted: result.voteGranted };
  }

  async #quorumEpoch(
    to: Peer,
    request: Extract<RaftRequest, { type: 'beginQuorumEpoch' | 'endQuorumEpoch' }>,
    timeoutMs: number,
  ): Promise<RaftResponse> {
    const { clusterId, epoch: leaderEpoch, leaderId } = request;
    const leaderEndpoints = [{ name: listenerName, ...this.#advertised }];
    const options = { channel: requestChannel, timeoutMs };
    if (request.type === 'beginQuorumEpoch') {
      const { id: voterId, directoryId: voterDirectoryId } = request.voter;
      const topics = [{ topicName: metadataTopicName, partitions: [{ partitionIndex: 0, voterDirectoryId, leaderId, leaderEpoch }] }];
      const response = await this.#client.send(to, beginQuorumEpoch, { clusterId, voterId, topics, leaderEndpoints }, options);
      const result = onlyPartition(response);
      return { type: request.type, ...responseBaseOf(result, result, response.nodeEndpoints) };
    }
    const preferredCandidates = request.preferred.map(({ id, directoryId }) => ({ candidateId: id, candidateDirectoryId: directoryId }));
    const preferredSuccessors = request.preferred.map(({ id }) => id);
    const partition = { partitionIndex: 0, leaderId, leaderEpoch, preferredCandidates, preferredSuccessors };
    const topics = [{ topicName: metadataTopicName, partitions: [partition] }];
    const response = await this.#client.send(to, endQuorumEpoch, { clusterId, topics, leaderEndpoints }, options);
    const result = onlyPartition(response);
    return { type: request.type, ...responseBaseOf(result, result, response.nodeEndpoints) };
  }

  async #fetch(to: Peer, request: FetchMessage, timeoutMs: number): Promise<RaftFetchResponse> {
    const partition = {
      partition: 0,
      currentLeaderEpoch: request.epoch,
      fetchOffset: request.fetchOffset,
      lastFetchedEpoch: request.lastFetchedEpoch,
      partitionMaxBytes: maxFetchBytes,
      replicaDirectoryId: request.replica.directoryId,
      highWatermark: request.highWatermark,
    };
    const response = await this.#client.send(
      to,
      fetch,
      {
        clusterId: request.clusterId,
        replicaState: { replicaId: request.replica.id },
        maxWaitMs: request.maxWaitMs,
        minBytes: 0,
        maxBytes: maxFetchBytes,
        topics: [{ topic: metadataTopicName, topicId: metadataTopicId, partitions: [partition] }],
        forgottenTopicsData: [],
      },
      { channel: fetchChannel, timeoutMs },
    );
    return convertFetchResponse(response);
  }

  async #fetchSnapshot(to: Peer, request: FetchSnapshotMessage, timeoutMs: number): Promise<RaftFetchSnapshotResponse> {
    const partition = {
      partition: 0,
      currentLeaderEpoch: request.epoch,
      snapshotId: request.snapshot,
      position: BigInt(request.position),
      replicaDirectoryId: request.replica.directoryId,
    };
    const response: FetchSnapshotResponse = await this.#client.send(
      to,
      fetchSnapshot,
      {
        clusterId: request.clusterId,
        replicaId: request.replica.id,
        maxBytes: maxSnapshotBytes,
        topics: [{ name: metadataTopicName, partitions: [partition] }],
      },
      { channel: fetchChannel, timeoutMs },
    );
    const result = onlyPartition(response);
    return {
      type: 'fetchSnapshot',
      ...responseBaseOf(result, result.currentLeader, response.nodeEndpoints),
      snapshot: result.snapshotId,
      position: Number(result.position),
      size: Number(result.size),
      bytes: result.unalignedRecords,
    };
  }

  async #updateVoter(to: Peer, request: UpdateVoterMessage, timeoutMs: number): Promise<RaftResponse> {
    const { address, directoryId, id } = request.voter;
    const response = await this.#client.send(
      to,
      updateRaftVoter,
      {
        clusterId: request.clusterId,
        currentLeaderEpoch: request.epoch,
        voterId: id,
        voterDirectoryId: directoryId,
        listeners: [{ name: listenerName, ...address }],
        kRaftVersionFeature: kRaftVersions,
      },
      { channel: requestChannel, timeoutMs },
    );
    const { host, leaderEpoch, leaderId, port } = response.currentLeader;
    const leaderAddress = leaderId >= 0 ? { host, port } : undefined;
    return { type: 'updateVoter', error: response.errorCode, epoch: leaderEpoch, leaderId, leaderAddress, message: null };
  }

  async #discover(to: Peer, timeoutMs: number): Promise<DiscoveryResponse> {
    const options = { channel: requestChannel, timeoutMs };
    const { clusterId } = await this.#client.send(
      to,
      describeCluster,
      { includeClusterAuthorizedOperations: false, endpointType: 1 },
      options,
    );
    if (clusterId !== '') return { type: 'discover', clusterId, self: undefined, knownPeers: [] };
    const topics = [{ topicName: metadataTopicName, partitions: [{ partitionIndex: 0 }] }];
    const response = await this.#client.send(to, describeQuorum, { topics }, options);
    const discovery = response.topics[0]?.partitions[0]?.discovery;
    const listener = response.nodes.find(({ nodeId }) => nodeId === discovery?.self.id)?.listeners[0];
    const self = discovery && listener && { ...discovery.self, address: { host: listener.host, port: listener.port } };
    return { type: 'discover', clusterId: undefined, self, knownPeers: discovery?.foundPeers ?? [] };
  }
}

/** Returns the partition in a response about the metadata log, which has only one partition. */
function onlyPartition<P>(response: { readonly errorCode: string; readonly topics: readonly { readonly partitions: readonly P[] }[] }): P {
  const partition = response.topics[0]?.partitions[0];
  if (partition === undefined) {
    throw new KafkaError(
      response.errorCode === 'NONE' ? 'INVALID_REQUEST' : (response.errorCode as 'NONE'),
      'The response from the other broker contains no partition.',
    );
  }
  return partition;
}

function responseBaseOf(
  { errorCode: error }: { readonly errorCode: ResponseBase['error'] },
  { leaderEpoch: epoch, leaderId }: { readonly leaderEpoch: number; readonly leaderId: number },
  endpoints: readonly Endpoint[],
): ResponseBase {
  const endpoint = endpoints.find(({ nodeId }) => nodeId === leaderId);
  return { error, epoch, leaderId, leaderAddress: endpoint && { host: endpoint.host, port: endpoint.port } };
}

function convertFetchResponse(response: FetchResponse): RaftFetchResponse {
  const partition = response.responses[0]?.partitions[0];
  if (partition === undefined) {
    throw new KafkaError(
      response.errorCode === 'NONE' ? 'INVALID_REQUEST' : response.errorCode,
      'The response from the other broker contains no partition.',
    );
  }
  const { divergingEpoch, snapshotId } = partition;
  const bytes = partition.records ?? Buffer.alloc(0);
  const batches = [...batchesIn(bytes)];
  const size = batches.reduce((sum, batch) => sum + batch.sizeInBytes, 0);
  return {
    type: 'fetch',
    ...responseBaseOf(partition, partition.currentLeader, response.nodeEndpoints),
    highWatermark: partition.highWatermark,
    logStartOffset: partition.logStartOffset,
    ...(divergingEpoch.epoch >= 0 && { diverging: divergingEpoch }),
    ...(snapshotId.epoch >= 0 && { snapshot: snapshotId }),
    batches: readBatchInfos(batches),
    bytes: bytes.subarray(0, size),
  };
}
