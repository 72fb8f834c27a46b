import type { ErrorName } from '#protocol';
import type { RaftContext } from './context.ts';
import { Leader } from './leader.ts';
import type { RaftState } from './state.ts';
import type {
  BeginQuorumEpochMessage,
  ElectionRequest,
  EndQuorumEpochMessage,
  FetchMessage,
  FetchSnapshotMessage,
  RaftRequest,
  VoteMessage,
} from './types.ts';
import { VoteRequestCheck } from './vote-request-check.ts';
import { findVoter, isSameReplica } from './voters.ts';

/** Handles a request from another replica or an admin tool, in any state of this node. */
export function handleRequest(context: RaftContext, state: RaftState, requestId: number, request: RaftRequest): void {
  if (request.type === 'discover') {
    handleDiscovery(context, requestId);
    return;
  }
  if (request.clusterId !== null && context.clusterId !== undefined && request.clusterId !== context.clusterId) {
    respondWithoutData(context, requestId, request, 'INCONSISTENT_CLUSTER_ID');
    return;
  }
  if (request.type === 'vote' || request.type === 'beginQuorumEpoch' || request.type === 'endQuorumEpoch') {
    handleElectionRequest(context, requestId, request);
    return;
  }
  if (!(state instanceof Leader)) {
    respondWithoutData(context, requestId, request, 'NOT_LEADER_OR_FOLLOWER');
    return;
  }
  if (request.type === 'fetch' || request.type === 'fetchSnapshot') {
    handleFetch(context, state, requestId, request);
    return;
  }
  if (request.type === 'updateVoter' && request.epoch !== -1 && request.epoch !== context.election.epoch) {
    respondWithoutData(
      context,
      requestId,
      request,
      request.epoch < context.election.epoch ? 'FENCED_LEADER_EPOCH' : 'UNKNOWN_LEADER_EPOCH',
    );
    return;
  }
  state.changeVoters(requestId, request);
}

function handleDiscovery(context: RaftContext, requestId: number): void {
  context.respond(requestId, {
    type: 'discover',
    clusterId: context.clusterId,
    self: context.clusterId === undefined ? context.self : undefined,
    knownPeers: context.clusterId === undefined ? context.formation.foundPeers() : [],
  });
}

/** Handles the requests that can change the epoch, the vote or the leader. EpochTrust must admit each of them. */
function handleElectionRequest(context: RaftContext, requestId: number, request: ElectionRequest): void {
  if (request.type !== 'endQuorumEpoch' && !context.isThisReplica(request.voter)) {
    respondWithoutData(context, requestId, request, 'INVALID_VOTER_KEY');
    return;
  }
  if (request.epoch < context.election.epoch) {
    respondWithoutData(context, requestId, request, 'FENCED_LEADER_EPOCH');
    return;
  }
  const error = context.trust.admitRequest(request);
  if (error === 'INCONSISTENT_VOTER_SET') {
    context.formation.discoverNow();
    // Deny the vote, but set no error code. AutoJoin uses such responses to find replicas that do not know the leader yet.
    respondWithoutData(context, requestId, request, request.type === 'vote' ? 'NONE' : error);
  } else if (error !== 'NONE') respondWithoutData(context, requestId, request, error);
  else if (request.type === 'vote') handleVote(context, requestId, request);
  else if (request.type === 'beginQuorumEpoch') handleBeginQuorumEpoch(context, requestId, request);
  else handleEndQuorumEpoch(context, requestId, request);
}

function handleVote(context: RaftContext, requestId: number, request: VoteMessage): void {
  const response = (granted: boolean) => {
    context.respond(requestId, { type: 'vote', ...context.responseBase('NONE', context.leader), granted });
  };
  const entersEpoch = request.epoch > context.election.epoch && (!request.preVote || context.trust.isFromKnownSender(request));
  if (entersEpoch) context.transitionTo.unattached(request.epoch);
  const check = new VoteRequestCheck(context, request);
  if (!check.canVote || !check.isLogUpToDate) {
    response(false);
    return;
  }
  if (request.preVote) {
    response(context.current.grantsPreVote);
    return;
  }
  const granted = check.canVoteForCandidate;
  if (granted) {
    context.persistElection({ epoch: request.epoch, leaderId: -1, votedFor: request.candidate });
    // Restarts this node's election timeout, so that the candidate has time to win the election.
    context.transitionTo.unattached(request.epoch);
  }
  response(granted);
}

function handleBeginQuorumEpoch(context: RaftContext, requestId: number, request: BeginQuorumEpochMessage): void {
  const { leaderAddress, leaderId } = request;
  const known = request.epoch === context.election.epoch ? context.election.leaderId : -1;
  // Reject a second leader for the same epoch. But accept the new leader if the first one is not a voter, because a non-voter may have
  // falsely declared itself the leader.
  const isOther = known !== leaderId && context.voters.latest.some(({ id }) => id === known);
  if (isOther || leaderId === context.self.id || leaderAddress === undefined) {
    respondWithoutData(context, requestId, request, 'INVALID_REQUEST');
    return;
  }
  const isFollower = known === leaderId && context.current.name === 'follower' && context.leader !== undefined;
  if (!isFollower) context.transitionTo.follower(request.epoch, { id: leaderId, address: leaderAddress });
  respondWithoutData(context, requestId, request, 'NONE');
}

function handleEndQuorumEpoch(context: RaftContext, requestId: number, request: EndQuorumEpochMessage): void {
  if (request.leaderId === context.self.id) {
    respondWithoutData(context, requestId, request, 'INVALID_REQUEST');
    return;
  }
  context.resignedLeader = { id: request.leaderId, epoch: request.epoch };
  const position = request.preferred.findIndex((replica) => isSameReplica(replica, context.self));
  const canStartElection =
    context.current.name === 'follower' || context.current.name === 'unattached' || request.epoch > context.election.epoch;
  if (canStartElection)
    context.transitionTo.unattached(
      request.epoch,
      position < 0 ? context.electionDeadline() : context.now + context.successorBackoffMs(position),
    );
  respondWithoutData(context, requestId, request, 'NONE');
}

function handleFetch(context: RaftContext, leader: Leader, requestId: number, request: FetchMessage | FetchSnapshotMessage): void {
  if (request.epoch < context.election.epoch) {
    respondWithoutData(context, requestId, request, 'FENCED_LEADER_EPOCH');
    return;
  }
  // Reject a fetch from a later epoch only if it comes from a voter. An observer cannot raise the leader's epoch, so a rejected observer
  // would never get records again.
  if (request.epoch > context.election.epoch && findVoter(context.voters.latest, request.replica) !== undefined) {
    respondWithoutData(context, requestId, request, 'UNKNOWN_LEADER_EPOCH');
    return;
  }
  if (request.type === 'fetch') leader.fetch(requestId, request);
  else leader.fetchSnapshot(requestId, request);
}

/** Responds with an error (or NONE), the epoch and the leader, but without data. */
function respondWithoutData(
  context: RaftContext,
  requestId: number,
  request: Exclude<RaftRequest, { type: 'discover' }>,
  error: ErrorName,
): void {
  const responseBase = context.responseBase(error, context.leader);
  if (request.type === 'vote') context.respond(requestId, { type: 'vote', ...responseBase, granted: false });
  else if (request.type === 'fetch') {
    context.respond(requestId, { type: 'fetch', ...responseBase, highWatermark: -1n, logStartOffset: -1n });
  } else if (request.type === 'fetchSnapshot') {
    const { position, snapshot } = request;
    context.respond(requestId, { type: 'fetchSnapshot', ...responseBase, snapshot, position, size: 0 });
  } else if (request.type === 'beginQuorumEpoch' || request.type === 'endQuorumEpoch') {
    context.respond(requestId, { type: request.type, ...responseBase });
  } else {
    context.respond(requestId, { type: request.type, ...responseBase, message: null });
  }
}
