/** Decides which of two histories gives way when brokers of one address list disagree. See docs/internals/raft.md, "Identity". */

import { compareLogPositions, type LogPosition } from '#metadata';
import { type Address, formatAddress, isDnsName, isSameAddress } from '#platform';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import type { RejoinRequest } from './rejoin-request.ts';

/** How long a voter waits for silent peers, like the founders of a cluster. */
const silentPeersGraceMs = 10_000;
/** Several voters wait less for other brokers, because `--peers` often keeps the addresses of retired ones. */
const silentObserversGraceMs = 3000;
/** Limits the wait for a voter that responds, but cannot win its election. */
const laterVoterGraceMs = 60_000;

export function isOnlyVoter({ id, voters }: { readonly id: number; readonly voters: readonly { readonly id: number }[] }): boolean {
  return voters.length === 1 && voters[0]!.id === id;
}

export function isOtherCluster(own: PeerStatus, other: PeerStatus): boolean {
  return own.clusterId !== null && other.clusterId !== null && own.clusterId !== other.clusterId;
}

/**
 * Whether a broker accepts the claim of another cluster. Only a broker that is its own only voter does, so a claim cannot stop a quorum.
 * It accepts the claim of an older cluster, or of one with several voters. Founders of a younger cluster can claim it only if it is empty.
 * @param expected the member that the sender expects at this address
 */
export function acceptsRejoinRequest(own: PeerStatus, sender: PeerStatus, expected: Address & { readonly id: number }): boolean {
  if (expected.id !== own.id || !isSameAddress(expected, own) || own.voters.length !== 1) return false;
  return sender.sinceMs < own.sinceMs || (sender.isBootstrapping ? !own.hasRecords : sender.voters.length > 1);
}

/**
 * Whether a founder gives way to the cluster at an address that was silent during the founding. Otherwise it claims that broker. A single
 * broker without records loses less than founders with topics.
 */
export function stepsDownForLateBroker(own: PeerStatus, late: PeerStatus, hasTopics: boolean): boolean {
  return late.sinceMs < own.sinceMs && (late.hasRecords || late.voters.length !== 1 || !hasTopics);
}

/** An address of another broker, and its last response. */
export interface Peer {
  readonly address: Address;
  /** Undefined while it is silent. 'unknown' is the response of Apache Kafka. */
  readonly answer: PeerStatus | 'unknown' | undefined;
  /** Whether the address is in `--peers`, and since when. Only a `former` one was there in the last run that has joined the cluster. */
  readonly listed: 'no' | 'new' | 'former';
  /** Whether its metadata proves that the log of the only voter is an older copy. */
  readonly provesStale: boolean;
}

/** What a broker knows before it has joined its cluster. */
export interface StartFacts {
  readonly own: Pick<PeerStatus, 'id' | 'host' | 'port' | 'clusterId' | 'voters' | 'isElectionDeferred'> & LogPosition;
  /** Whether it has neither metadata nor records, so that it has only heard the id of its cluster from a peer. */
  readonly isEmpty: boolean;
  readonly peers: readonly Peer[];
  /** The time since the start, or since a peer has last told something new. */
  readonly waitedMs: number;
  /** The other brokers in the log of the only voter, and the number of those that it has retired. */
  readonly brokers: readonly Address[];
  readonly retired: number;
  /** With `quorum recover`, the operator has decided that this log counts. */
  readonly wasRecovered: boolean;
  readonly rejoinRequest: RejoinRequest | undefined;
}

export type StartDecision =
  | { readonly action: 'wait'; readonly reason: string }
  /** `isProvisional`: an older copy would look the same, so the broker must keep calling its peer. */
  | { readonly action: 'go on'; readonly isProvisional?: boolean }
  /** The data directory does not belong to the cluster of this peer. */
  | { readonly action: 'leave'; readonly address: Address; readonly other: PeerStatus };

const goOn = { action: 'go on' } as const;

/** Decides whether a broker that has just started may take part in its cluster, and start elections. */
export function decideStart(facts: StartFacts): StartDecision {
  const { own } = facts;
  if (!isOnlyVoter(own))
    return findOtherCluster(facts) ?? leaveDeadCluster(facts) ?? (own.isElectionDeferred ? decideColdStart(facts) : goOn);
  const decision = own.isElectionDeferred ? (checkRejoinRequest(facts) ?? decideAlone(facts)) : goOn;
  return decision.action === 'wait' ? (findOtherCluster(facts) ?? decision) : decision;
}

/** A claim holds while its cluster responds, and this broker keeps its address. */
function checkRejoinRequest({ own, rejoinRequest, peers, waitedMs }: StartFacts): StartDecision | undefined {
  if (rejoinRequest?.alone === undefined || !isSameAddress(rejoinRequest.alone, own)) return undefined;
  for (const { address, answer: other } of peers)
    if (typeof other === 'object' && other.clusterId === rejoinRequest.clusterId) return { action: 'leave', address, other };
  if (waitedMs >= silentPeersGraceMs) return undefined;
  const reason = `cluster ${rejoinRequest.clusterId} has claimed this address. This broker starts if that cluster is silent for ${silentPeersGraceMs / 1000} s`;
  return { action: 'wait', reason };
}

/** The log of the only voter may be a copy from before other voters joined. */
function decideAlone(facts: StartFacts): StartDecision {
  const { own, brokers, waitedMs } = facts;
  if (facts.wasRecovered) return goOn;
  const peers = facts.peers.filter(({ listed }) => listed !== 'no');
  const later = peers.find(({ provesStale }) => provesStale)?.answer;
  if (typeof later === 'object') {
    const reason = `the data directory is an older copy: broker ${later.id} has later metadata, so this broker waits for a controller. If none can be elected, see "quorum recover --help"`;
    return { action: 'wait', reason };
  }
  const silent = peers.filter((peer) => peer.answer === undefined || isUnrelated(own, peer));
  const retired = Math.min(facts.retired, silent.filter(({ listed }) => listed === 'former').length);
  const [missing, others] = [silent.length - retired, peers.length - retired];
  const isPeer = (broker: Address) => silent.some(({ address, listed }) => listed === 'former' || isSameAddress(address, broker));
  // A second broker never gets a vote.
  const hasTwoBrokers = others === 1 && brokers.length <= 1 && brokers.every(isPeer);
  const isLimited = hasTwoBrokers || 2 * missing <= others;
  if (missing === 0) return goOn;
  if (isLimited && waitedMs >= silentPeersGraceMs) return { ...goOn, isProvisional: hasTwoBrokers };
  const wait = `waits ${isLimited ? `up to ${silentPeersGraceMs / 1000} s ` : ''}for ${silent.map(({ address }) => formatAddress(address)).join(', ')}`;
  const reason = `this broker is the only voter, and ${wait} to confirm that its data directory is no older copy. If a broker is gone for good, remove it from --peers`;
  return { action: 'wait', reason };
}

/** All brokers may start from copies of different ages. Then a majority of older ones must not outvote the latest. */
function decideColdStart({ own, peers, waitedMs }: StartFacts): StartDecision {
  if (waitedMs >= silentPeersGraceMs || peers.some(({ answer }) => answer === 'unknown')) return goOn;
  const answers = peers.flatMap(({ answer }) => (typeof answer === 'object' ? [answer] : []));
  const voters = answers.filter((answer) => isFellowVoter(own, answer));
  const later = voters.find((voter) => compareLogPositions(voter, own) > 0);
  const waitFor = (what: string): StartDecision => ({
    action: 'wait',
    reason: `the cluster has no controller: a majority of its voters must be up, and waits up to ${silentPeersGraceMs / 1000} s for ${what}`,
  });
  if (later !== undefined) return waitFor(`broker ${later.id}, which has later metadata`);
  // That voter has kept running, or has done the waiting. So a failover never waits.
  if (voters.some(({ isElectionDeferred }) => !isElectionDeferred)) return goOn;
  const lacksVoter = own.voters.some(({ id }) => id !== own.id && !answers.some((answer) => answer.id === id));
  const lacksPeer = waitedMs < silentObserversGraceMs && peers.some(({ answer, listed }) => answer === undefined && listed !== 'no');
  return lacksVoter || lacksPeer ? waitFor('the others') : goOn;
}

/** Whether a response restarts the wait of a cold start. On a busy machine, the voter with the latest log needs time for its election. */
export function extendsWait(own: PeerStatus, other: PeerStatus, uptimeMs: number): boolean {
  return uptimeMs < laterVoterGraceMs && isFellowVoter(own, other) && compareLogPositions(other, own) > 0;
}

function isFellowVoter(own: StartFacts['own'], { id, clusterId, voters }: PeerStatus): boolean {
  return clusterId === own.clusterId && voters.some((voter) => voter.id === id);
}

/** Finds out that all addresses in `--peers` belong to another cluster. */
function findOtherCluster({ own, peers }: StartFacts): StartDecision | undefined {
  const listed = peers.filter(({ listed }) => listed !== 'no');
  // DNS may be at fault instead of `--peers`, if the metadata log has a voter with this name.
  const mayBeStale = ({ address }: Peer) => isDnsName(address.host) && own.voters.some((voter) => isSameAddress(voter, address));
  if (listed.length === 0 || !listed.every((peer) => isUnrelated(own, peer) && !mayBeStale(peer))) return undefined;
  return { action: 'leave', address: listed[0]!.address, other: listed[0]!.answer as PeerStatus };
}

/**
 * A new broker joins the cluster of the first peer that responds. That peer may be left over from a cluster whose voters were replaced.
 * Only several voters count as a replacement, because a single one may still give way to a rejoinRequest.
 */
function leaveDeadCluster({ own, isEmpty, peers, waitedMs }: StartFacts): StartDecision | undefined {
  const listed = peers.filter(({ listed }) => listed !== 'no');
  if (!isEmpty || (waitedMs < silentPeersGraceMs && listed.some(({ answer }) => answer === undefined))) return undefined;
  const answers = listed.flatMap(({ answer }) => (typeof answer === 'object' ? [answer] : []));
  const members = answers.filter(({ clusterId, logEndOffset }) => clusterId === own.clusterId && logEndOffset > 0n);
  if (!members.every((member) => findReplacedVoters(member, answers) !== undefined)) return undefined;
  const peer = listed.find((each) => isUnrelated(own, each) && (each.answer as PeerStatus).voters.length > 1);
  return peer && { action: 'leave', address: peer.address, other: peer.answer as PeerStatus };
}

/** The voters of a broker that belong to other clusters now. Undefined if the remaining ones are a majority. */
function findReplacedVoters(own: Pick<PeerStatus, 'clusterId' | 'voters'>, others: readonly PeerStatus[]): number[] | undefined {
  const foreign = others.filter(({ clusterId }) => clusterId !== null && clusterId !== own.clusterId);
  const ids = own.voters.map(({ id }) => id).filter((id) => foreign.some((other) => other.id === id));
  return ids.length > 0 && 2 * ids.length >= own.voters.length ? ids : undefined;
}

/** Whether an address has another cluster. Founders do not count, because they give way to this broker or claim it. */
function isUnrelated(own: StartFacts['own'], { answer }: Peer): boolean {
  return typeof answer === 'object' && answer.clusterId !== null && answer.clusterId !== own.clusterId && !answer.isBootstrapping;
}

/**
 * Says why a broker will find no controller without an operator, and what to do. Undefined if nothing shows that.
 * @param others the brokers that respond
 * @param lacks whether the log of this broker lacks records up to this end
 */
export function explainConflict(
  own: StartFacts['own'] & Pick<PeerStatus, 'committed'>,
  others: readonly PeerStatus[],
  lacks: (end: PeerStatus['committed']) => boolean,
): string | undefined {
  const rejoin = 'move the data directory away, and start with a new one';
  if (own.clusterId !== null && [own, ...others].every(({ logEndOffset }) => logEndOffset === 0n))
    return 'the cluster has no controller, and no broker that responds has its metadata. Start the other brokers. If all disks were lost, stop all brokers, and give each a new data directory and only the remaining brokers as --peers';
  const voters = others.filter(({ id }) => own.voters.some((voter) => voter.id === id));
  const foreign = findReplacedVoters(own, others);
  if (foreign !== undefined)
    return `the cluster has no controller: another cluster runs in place of its voters (${foreign.join(', ')}). Check --peers and DNS. To join that cluster, ${rejoin}`;
  const older = voters.filter((voter) => voter.clusterId === own.clusterId && voter.logEndOffset > 0n && voter.lastEpoch < own.lastEpoch);
  // In one history, a majority has each committed epoch, and a log has all that was committed before its last epoch.
  const forgetful = new Set(older.filter(({ lastEpoch }) => lastEpoch < own.committed.epoch).map(({ id }) => id));
  const leadsAlone = (voter: PeerStatus) => !voter.isElectionDeferred && isOnlyVoter(voter);
  const fork = older.find(
    (voter) => lacks(voter.committed) || leadsAlone(voter) || (!voter.isElectionDeferred && 2 * forgetful.size > own.voters.length),
  );
  return (
    fork &&
    `this broker has no controller: voter ${fork.id} runs from an older copy, so the cluster has two histories. To join that voter, ${rejoin}. To keep the history of this broker, see "Restored voters" in docs/operating/lost-disks.md`
  );
}
