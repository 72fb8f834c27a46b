/** The states of a Raft node, and the read-only view of the node that its components use. */
import type { Address } from '#platform';
import type { ElectionState, EpochEnd, LogView, RaftConfig, RaftRequest, RaftResponse, ReplicaKey, Voter } from './types.ts';
import type { VoterHistory } from './voters.ts';

/** The leader of the current epoch, as far as this node knows. */
export interface KnownLeader {
  readonly id: number;
  readonly address: Address | undefined;
}

export type StateName = 'unattached' | 'follower' | 'prospective' | 'candidate' | 'leader' | 'resigned';

/** A state of the KRaft state machine, such as follower or leader. RaftNode holds the current state. */
export interface RaftState {
  readonly name: StateName;
  readonly leader: KnownLeader | undefined;
  readonly votedFor: ReplicaKey | undefined;
  /** Monotonic time at which `tick` must be called next. */
  deadline(): number;
  tick(): void;
  /** Monotonic time from which this node asks other brokers for the leader; undefined if it does not. See LeaderSearch. */
  readonly searchAt?: number | undefined;
  /** Whether a node in this state grants pre-votes to candidates with an up-to-date log. */
  readonly grantsPreVote: boolean;
  /** Handles the response to a request that this state has sent. Not called after the node has left the state. */
  handleResponse(request: RaftRequest, response: RaftResponse, from: Address): void;
  /** Called when a request that this state has sent failed or timed out. `refused` is true if the peer refused the connection. */
  handleFailure(request: RaftRequest, refused: boolean, to: Address): void;
  /** Called after a flush of the log. `log.flushedOffset` may have advanced. */
  flushed(): void;
  /** Called before the node enters another state. */
  leave(): void;
}

/** Functions that move the node to another state, such as follower or candidate. */
export interface StateTransitions {
  /** @param electionAt monotonic time at which this node starts an election, if it can be a candidate */
  unattached(epoch: number, electionAt?: number): void;
  follower(epoch: number, leader: { readonly id: number; readonly address: Address }): void;
  prospective(): void;
  /** @param granting the voters that have granted the pre-vote */
  candidate(granting: readonly Voter[]): void;
  leader(granting: readonly Voter[]): void;
  resigned(): void;
}

/** Sends Raft requests and handles their responses. Implemented by each RaftState, the peer discovery and the leader search. */
export interface RequestSender {
  handleResponse(request: RaftRequest, response: RaftResponse, from: Address): void;
  handleFailure(request: RaftRequest, refused: boolean, to: Address): void;
}

/** The read-only part of RaftContext. See RaftContext for the documentation of these members. */
export interface NodeView {
  readonly self: Voter;
  readonly config: RaftConfig;
  readonly log: LogView;
  readonly voters: VoterHistory;
  readonly now: number;
  readonly clusterId: string | undefined;
  readonly initialVotersCommitted: boolean;
  readonly highWatermark: bigint;
  readonly repairTarget: EpochEnd | undefined;
  readonly election: ElectionState;
  readonly current: RaftState;
  readonly leader: KnownLeader | undefined;
  readonly isElectionDeferred: boolean;
  readonly canStartElection: boolean;
}
