import type { Address } from '#platform';
import type { ErrorName } from '#protocol';

/** Identifies a replica of the metadata log by broker id and directory id. A broker with a new disk is a different replica (KIP-853). */
export interface ReplicaKey {
  readonly id: number;
  readonly directoryId: string;
}

/** A member of the voter set, with its address. */
export interface Voter extends ReplicaKey {
  readonly address: Address;
  /**
   * Set if this voter was removed and must be added again later. This happens if its disk was replaced, or if the quorum was recovered
   * without it. The voter cannot vote. It stays in the VotersRecord, so that every later leader knows to add it again.
   */
  readonly awaited?: true;
}

/** Identifies a snapshot, which covers all records below `endOffset`. `epoch` is the epoch of the last of these records. */
export interface SnapshotId {
  readonly endOffset: bigint;
  readonly epoch: number;
}

/** An epoch and its end offset in a log. */
export interface EpochEnd {
  readonly epoch: number;
  readonly endOffset: bigint;
}

/** A node's epoch, vote and leader, as persisted in `quorum-state`. */
export interface ElectionState {
  readonly epoch: number;
  /** Broker id of the leader; -1 if it is unknown. */
  readonly leaderId: number;
  readonly votedFor: ReplicaKey | undefined;
}

/** Control records that Raft writes and reads. */
export type ControlRecord =
  | {
      readonly type: 'leaderChange';
      readonly leaderId: number;
      readonly voterIds: readonly number[];
      readonly grantingIds: readonly number[];
    }
  | { readonly type: 'kRaftVersion'; readonly version: number }
  | { readonly type: 'voters'; readonly voters: readonly Voter[]; readonly listenerName?: string | undefined };

/** Offsets, epoch and voter set of a record batch. RaftNode sees these, but never the records. */
export interface BatchInfo {
  readonly baseOffset: bigint;
  readonly lastOffset: bigint;
  readonly epoch: number;
  /** The voter set, if this is a control batch with a VotersRecord. */
  readonly voters?: { readonly offset: bigint; readonly voters: readonly Voter[] };
}

/** Read-only view of the log for RaftNode. A write becomes visible here only after the class Raft has carried it out. */
export interface LogView {
  readonly startOffset: bigint;
  readonly endOffset: bigint;
  /** All records below this offset survive a crash. */
  readonly flushedOffset: bigint;
  /** Epoch of the last record in the log, or of the latest snapshot if the log is empty; 0 if there is neither. */
  readonly lastEpoch: number;
  /**
   * Returns the largest epoch in the log that is at most `epoch`, with its end offset. If the log has no such epoch, returns
   * `epochBeforeStart` and the log start offset.
   */
  endOffsetForEpoch(epoch: number): EpochEnd;
  readonly latestSnapshot: SnapshotId | undefined;
  /** Epoch of the record before `startOffset`, taken from the snapshot that ends there; 0 if the log starts at offset 0. */
  readonly epochBeforeStart: number;
  /** Number of bytes of this snapshot that an earlier attempt has downloaded. */
  partialSnapshotSize(id: SnapshotId): number;
}

interface ClusterRequest {
  /** Cluster id of the sender; null if it does not belong to a cluster yet. */
  readonly clusterId: string | null;
}

export interface VoteMessage extends ClusterRequest {
  readonly type: 'vote';
  readonly epoch: number;
  readonly candidate: ReplicaKey;
  /** The replica whose vote is requested. Id -1 matches any receiver. */
  readonly voter: ReplicaKey;
  readonly lastEpoch: number;
  readonly lastOffset: bigint;
  readonly preVote: boolean;
}

export interface BeginQuorumEpochMessage extends ClusterRequest {
  readonly type: 'beginQuorumEpoch';
  readonly epoch: number;
  readonly leaderId: number;
  readonly leaderAddress: Address | undefined;
  readonly voter: ReplicaKey;
}

export interface EndQuorumEpochMessage extends ClusterRequest {
  readonly type: 'endQuorumEpoch';
  readonly epoch: number;
  readonly leaderId: number;
  /** Preferred successors of the leader, sorted by log end offset, highest first. */
  readonly preferred: readonly ReplicaKey[];
}

/** A request that can change the epoch, the vote or the leader of its receiver. */
export type ElectionRequest = VoteMessage | BeginQuorumEpochMessage | EndQuorumEpochMessage;

export interface FetchMessage extends ClusterRequest {
  readonly type: 'fetch';
  readonly replica: ReplicaKey;
  readonly epoch: number;
  /** The sender has flushed all records below this offset. */
  readonly fetchOffset: bigint;
  readonly lastFetchedEpoch: number;
  readonly highWatermark: bigint;
  readonly maxWaitMs: number;
}

export interface FetchSnapshotMessage extends ClusterRequest {
  readonly type: 'fetchSnapshot';
  readonly replica: ReplicaKey;
  readonly epoch: number;
  readonly snapshot: SnapshotId;
  readonly position: number;
}

export interface AddVoterMessage extends ClusterRequest {
  readonly type: 'addVoter';
  readonly voter: Voter;
  readonly timeoutMs: number;
  readonly ackWhenCommitted: boolean;
}

export interface RemoveVoterMessage extends ClusterRequest {
  readonly type: 'removeVoter';
  readonly voter: ReplicaKey;
}

export interface UpdateVoterMessage extends ClusterRequest {
  readonly type: 'updateVoter';
  readonly epoch: number;
  readonly voter: Voter;
}

/** Peer discovery: requests the receiver's cluster id, identity and known peers. Sent as DescribeCluster and DescribeQuorum. */
export interface DiscoveryMessage {
  readonly type: 'discover';
}

export type RaftRequest =
  | VoteMessage
  | BeginQuorumEpochMessage
  | EndQuorumEpochMessage
  | FetchMessage
  | FetchSnapshotMessage
  | AddVoterMessage
  | RemoveVoterMessage
  | UpdateVoterMessage
  | DiscoveryMessage;

/** Fields common to all responses between replicas: the error, and the sender's epoch and leader. */
export interface ResponseBase {
  readonly error: ErrorName;
  readonly epoch: number;
  /** Broker id of the leader; -1 if it is unknown. */
  readonly leaderId: number;
  readonly leaderAddress: Address | undefined;
}

export interface RaftVoteResponse extends ResponseBase {
  readonly type: 'vote';
  readonly granted: boolean;
}

export interface QuorumEpochResponse extends ResponseBase {
  readonly type: 'beginQuorumEpoch' | 'endQuorumEpoch';
}

export interface RaftFetchResponse extends ResponseBase {
  readonly type: 'fetch';
  readonly highWatermark: bigint;
  readonly logStartOffset: bigint;
  readonly diverging?: EpochEnd;
  readonly snapshot?: SnapshotId;
  /**
   * Offset from which the leader reads the records for this response. RaftNode sets this offset, and the class Raft then adds the records.
   */
  readonly readFrom?: bigint;
  /** The complete batches that the follower has received, with correct checksums. */
  readonly batches?: readonly BatchInfo[];
  readonly bytes?: Buffer;
}

export interface RaftFetchSnapshotResponse extends ResponseBase {
  readonly type: 'fetchSnapshot';
  readonly snapshot: SnapshotId;
  readonly position: number;
  /** Set if the leader must read a chunk of the snapshot for this response. The class Raft then adds `bytes` and `size`, or an error. */
  readonly readChunk?: true;
  readonly size: number;
  readonly bytes?: Buffer;
}

export interface ChangeVotersResponse extends ResponseBase {
  readonly type: 'addVoter' | 'removeVoter' | 'updateVoter';
  readonly message: string | null;
}

export interface DiscoveryResponse {
  readonly type: 'discover';
  /** Cluster id of the responding broker; undefined if it does not belong to a cluster yet. */
  readonly clusterId: string | undefined;
  /** The responding broker. Set only while that broker does not belong to a cluster. */
  readonly self: Voter | undefined;
  /** The live peers that the responding broker has found; empty if it belongs to a cluster. */
  readonly knownPeers: readonly ReplicaKey[];
}

export type RaftResponse =
  RaftVoteResponse | QuorumEpochResponse | RaftFetchResponse | RaftFetchSnapshotResponse | ChangeVotersResponse | DiscoveryResponse;

export type RaftEvent =
  | { readonly type: 'tick' }
  /** A request from another replica or an admin tool. The response is a `respond` effect with the same `requestId`. */
  | { readonly type: 'request'; readonly requestId: number; readonly request: RaftRequest }
  /** The response to a request from a `send` effect. */
  | { readonly type: 'response'; readonly requestId: number; readonly response: RaftResponse }
  /** The request from a `send` effect has failed or timed out. `refused` is true if the peer refused the connection. */
  | { readonly type: 'failed'; readonly requestId: number; readonly refused: boolean }
  /** A flush has ended. */
  | { readonly type: 'flushed' }
  /** A fetched snapshot is complete, verified and durable. */
  | { readonly type: 'snapshotReady'; readonly snapshot: SnapshotId; readonly voters: readonly Voter[] }
  /** A fetched snapshot was corrupt and has been deleted. */
  | { readonly type: 'snapshotCorrupt'; readonly snapshot: SnapshotId }
  /**
   * Allows a node whose election is deferred to start elections; see {@link RaftConfig.defersAsOnlyVoter} and {@link
   * RaftConfig.defersAmongVoters}.
   */
  | { readonly type: 'allowElection' }
  /** Batches from an observer's log that this node should append. `after` is the epoch and end offset that precede the first batch. */
  | { readonly type: 'adopt'; readonly after: EpochEnd; readonly batches: readonly BatchInfo[]; readonly bytes: Buffer }
  /** Gives up leadership. If `shutdown` is true, the node also leaves the quorum. */
  | { readonly type: 'resign'; readonly epoch: number | undefined; readonly shutdown: boolean };

/**
 * An action that the class Raft must carry out for RaftNode, which does no I/O itself. Effects are carried out in order. A `persist` effect
 * must be durable before the next effect starts.
 */
export type RaftEffect =
  | { readonly type: 'persistElection'; readonly election: ElectionState }
  | { readonly type: 'persistFormation'; readonly formation: FormationState | undefined }
  | { readonly type: 'persistClusterId'; readonly clusterId: string }
  | { readonly type: 'appendControl'; readonly epoch: number; readonly records: readonly ControlRecord[] }
  | { readonly type: 'appendData'; readonly epoch: number; readonly records: readonly Buffer[] }
  | { readonly type: 'appendFetched'; readonly batches: readonly BatchInfo[]; readonly bytes: Buffer }
  | { readonly type: 'truncate'; readonly offset: bigint }
  /** Starts a flush of the log. A `flushed` event follows when the flush has ended. */
  | { readonly type: 'flush' }
  /** Sends a request. If the broker at the address is not `expectedId`, the request fails like a refused connection. */
  | {
      readonly type: 'send';
      readonly requestId: number;
      readonly to: Address;
      readonly expectedId: number | 'anyone';
      readonly request: RaftRequest;
    }
  | { readonly type: 'respond'; readonly requestId: number; readonly response: RaftResponse }
  | { readonly type: 'highWatermark'; readonly offset: bigint }
  /**
   * Reports a leader change; `leaderId` is -1 if there is no leader. If this node is the new leader, RaftNode returns this effect only
   * after the node's whole log is committed.
   */
  | { readonly type: 'leaderChange'; readonly leaderId: number; readonly epoch: number }
  | { readonly type: 'writeSnapshot'; readonly snapshot: SnapshotId; readonly position: number; readonly bytes: Buffer }
  | { readonly type: 'finishSnapshot'; readonly snapshot: SnapshotId }
  /** The repair of a corrupt log is complete: delete the repair file. This node is now allowed to vote. */
  | { readonly type: 'repaired' }
  /**
   * Replaces the log with a snapshot: deletes all records, restarts the log at the snapshot's end offset and sends the snapshot to the
   * listeners.
   */
  | { readonly type: 'installSnapshot'; readonly snapshot: SnapshotId }
  /** This node must leave the quorum because of a configuration error. `message` is for the operator. */
  | { readonly type: 'fatal'; readonly message: string };

/** Content of `formation.json`, which keeps the original `--peers` while the cluster is being formed. See formation.ts. */
export interface FormationState {
  /** Addresses of the other brokers in `--peers` when this broker started to form the cluster. */
  readonly named: readonly Address[];
  /** Whether this node knows that the cluster's first VotersRecord is committed. */
  readonly founded: boolean;
}

export interface RaftConfig {
  /** Minimum election timeout. A voter without a leader starts an election after a random time between this value and twice this value. */
  readonly electionTimeoutMs: number;
  /** Maximum backoff of a candidate that has lost an election. */
  readonly electionBackoffMaxMs: number;
  /**
   * Fetch timeout. A follower starts an election if no fetch has succeeded for this long. A leader resigns if no majority has fetched for
   * 1.5 times as long.
   */
  readonly fetchTimeoutMs: number;
  readonly fetchMaxWaitMs: number;
  /** Timeout of a request to another broker. */
  readonly requestTimeoutMs: number;
  readonly retryBackoffMs: number;
  /** Interval of the discovery requests to each peer before the broker belongs to a cluster. */
  readonly discoveryIntervalMs: number;
  /**
   * How long a broker that has found a majority of `--peers` waits for the other peers before it forms a cluster. One of those peers may
   * already have a cluster. The wait restarts each time another broker is found. With Infinity, a cluster forms only when all peers
   * respond.
   */
  readonly formationGraceMs: number;
  /**
   * The leader automatically adds the brokers that were down when the cluster was formed, until the quorum has this many voters. Operators
   * can add more voters.
   */
  readonly maxVoters: number;
  /**
   * Minimum number of epochs that a node skips in its first election after a restart. The maximum is twice this number; see
   * RaftContext.nextEpoch.
   */
  readonly skippedEpochs: number;
  /** Whether this node can form a new cluster. Otherwise it waits until a peer belongs to a cluster, and joins as an observer. */
  readonly formsCluster: boolean;
  /**
   * Whether a node that restarts as the only voter defers its election until `allowElection`. Its log may have been restored from a backup
   * that was taken before other voters joined.
   */
  readonly defersAsOnlyVoter: boolean;
  /**
   * Whether a restarted node defers its election even if there are other voters. All their logs may have been restored from backups, and
   * the node with the most recent log must be elected.
   */
  readonly defersAmongVoters: boolean;
}

export const defaultRaftConfig: RaftConfig = {
  skippedEpochs: 500,
  electionTimeoutMs: 1000,
  electionBackoffMaxMs: 1000,
  fetchTimeoutMs: 2000,
  fetchMaxWaitMs: 500,
  requestTimeoutMs: 2000,
  retryBackoffMs: 50,
  discoveryIntervalMs: 200,
  formationGraceMs: 10_000,
  maxVoters: 5,
  formsCluster: true,
  defersAsOnlyVoter: false,
  defersAmongVoters: false,
};
