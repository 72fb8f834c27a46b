/** The decisions of start-up, as functions of facts. See docs/internals/raft.md, "Start-up". */

import { compareLogPositions, type LogPosition } from '#metadata';
import { type Address, formatAddress, isDnsName, isSameAddress } from '#platform';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import type { RejoinRequest } from './rejoin-request.ts';

/** How long a restarted voter waits for silent peers. New brokers wait as long before they form a cluster. */
const silentPeersGraceMs = 10_000;
/** The wait for peers that are not voters. It is shorter, because `--peers` often still lists retired brokers. */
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
 * Whether a broker leaves its cluster when a member of another cluster asks it to rejoin (C2). Only a broker that is its cluster's only
 * voter leaves, so the request cannot stop a quorum. An older cluster always wins. A younger cluster wins if it has several voters. If
 * the younger cluster is still bootstrapping, it wins only against a broker without records.
 * @param expected the member that the sender expects at this address
 */
export function acceptsRejoinRequest(own: PeerStatus, sender: PeerStatus, expected: Address & { readonly id: number }): boolean {
  if (expected.id !== own.id || !isSameAddress(expected, own) || own.voters.length !== 1) return false;
  return sender.sinceMs < own.sinceMs || (sender.isBootstrapping ? !own.hasRecords : sender.voters.length > 1);
}

/**
 * Whether a bootstrap voter steps down, because a broker that was silent during the bootstrap has an older cluster. Otherwise the voter
 * asks the late broker to rejoin. A cluster with topics does not step down for a single broker without records, which has less to lose.
 */
export function stepsDownForLateBroker(own: PeerStatus, late: PeerStatus, hasTopics: boolean): boolean {
  return late.sinceMs < own.sinceMs && (late.hasRecords || late.voters.length !== 1 || !hasTopics);
}

/** Whether an observer sends its further batches to a voter whose election is deferred. The observer itself cannot be elected. */
export function sharesLaterMetadata(own: PeerStatus, sender: PeerStatus, expected: { readonly id: number }): boolean {
  return (
    sender.isElectionDeferred && sender.clusterId === own.clusterId && expected.id === -1 && !own.voters.some(({ id }) => id === own.id)
  );
}

export function logEndOf({ lastEpoch: epoch, logEndOffset: endOffset }: PeerStatus): PeerStatus['committed'] {
  return { epoch, endOffset };
}

/** Another broker's address, with the last status that the broker has sent. */
export interface Peer {
  readonly address: Address;
  /** Undefined until the peer responds. 'unknown' if the peer is Apache Kafka. */
  readonly answer: PeerStatus | 'unknown' | undefined;
  /** Whether `--peers` lists the address. `former` means that the last run which registered had the address too. */
  readonly listed: 'no' | 'new' | 'former';
  /** Whether the peer's metadata proves that the only voter's log is stale. */
  readonly provesStale: boolean;
}

/** The facts that a broker has before it registers. */
export interface StartFacts {
  readonly own: Pick<PeerStatus, 'id' | 'host' | 'port' | 'clusterId' | 'voters' | 'isElectionDeferred'> & LogPosition;
  /** Whether the broker has neither metadata nor records. It then has only a cluster id, learned from a peer. */
  readonly isEmpty: boolean;
  readonly peers: readonly Peer[];
  /** The time since the start, or since the last response that restarted the wait. */
  readonly waitedMs: number;
  /** The other brokers that are registered in the metadata log. */
  readonly brokers: readonly Address[];
  /** The number of retired brokers in the metadata log. */
  readonly retired: number;
  /** Whether an operator has chosen this log with `quorum recover`. That choice overrides all evidence from peers. */
  readonly wasRecovered: boolean;
  readonly rejoinRequest: RejoinRequest | undefined;
}

export type StartDecision =
  | { readonly action: 'wait'; readonly reason: string }
  /** `isProvisional`: the log may be stale, so the broker must keep calling its peer while it leads. */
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

/** Follows a stored rejoin request, unless this broker has a new address, or the requesting cluster stays silent. */
function checkRejoinRequest({ own, rejoinRequest, peers, waitedMs }: StartFacts): StartDecision | undefined {
  if (rejoinRequest?.alone === undefined || !isSameAddress(rejoinRequest.alone, own)) return undefined;
  for (const { address, answer: other } of peers)
    if (typeof other === 'object' && other.clusterId === rejoinRequest.clusterId) return { action: 'leave', address, other };
  if (waitedMs >= silentPeersGraceMs) return undefined;
  const reason = `cluster ${rejoinRequest.clusterId} expects one of its members at this address. This broker starts if that cluster is silent for ${silentPeersGraceMs / 1000} s`;
  return { action: 'wait', reason };
}

/** Decides whether the only voter may lead. Its log may be a backup from before other voters joined. */
function decideAlone(facts: StartFacts): StartDecision {
  const { own, brokers, waitedMs } = facts;
  if (facts.wasRecovered) return goOn;
  const peers = facts.peers.filter(({ listed }) => listed !== 'no');
  const later = peers.find(({ provesStale }) => provesStale)?.answer;
  if (typeof later === 'object') {
    const reason = `the data directory is stale: broker ${later.id} has later metadata, so this broker waits for a controller. If none can be elected, see "quorum recover --help"`;
    return { action: 'wait', reason };
  }
  const silent = peers.filter((peer) => peer.answer === undefined || isUnrelated(own, peer));
  const retired = Math.min(facts.retired, silent.filter(({ listed }) => listed === 'former').length);
  const [missing, others] = [silent.length - retired, peers.length - retired];
  const isPeer = (broker: Address) => silent.some(({ address, listed }) => listed === 'former' || isSameAddress(address, broker));
  // A cluster of two brokers has only one voter, so its other broker cannot have elected a leader.
  const hasTwoBrokers = others === 1 && brokers.length <= 1 && brokers.every(isPeer);
  const isLimited = hasTwoBrokers || 2 * missing <= others;
  if (missing === 0) return goOn;
  if (isLimited && waitedMs >= silentPeersGraceMs) return { ...goOn, isProvisional: hasTwoBrokers };
  const wait = `waits ${isLimited ? `up to ${silentPeersGraceMs / 1000} s ` : ''}for ${silent.map(({ address }) => formatAddress(address)).join(', ')}`;
  const reason = `this broker is the only voter, and ${wait} to confirm that its data directory is not stale. If a broker is gone for good, remove it from --peers`;
  return { action: 'wait', reason };
}

/** Decides whether one of several voters may start elections. After a restore from backups, stale voters must not outvote the latest log. */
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
  // Do not wait if another voter has kept running, or has finished its own wait. So a failover is never delayed.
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

/** Decides to leave if all addresses in `--peers` belong to another cluster. */
function findOtherCluster({ own, peers }: StartFacts): StartDecision | undefined {
  const listed = peers.filter(({ listed }) => listed !== 'no');
  // Ignore the response from a voter's DNS name, because a stale DNS entry may lead to another cluster.
  const mayBeStale = ({ address }: Peer) => isDnsName(address.host) && own.voters.some((voter) => isSameAddress(voter, address));
  if (listed.length === 0 || !listed.every((peer) => isUnrelated(own, peer) && !mayBeStale(peer))) return undefined;
  return { action: 'leave', address: listed[0]!.address, other: listed[0]!.answer as PeerStatus };
}

/**
 * Decides whether an empty broker leaves a cluster whose voters were replaced. A new broker joins the cluster of the first peer that
 * responds, and that peer may be a leftover. The new cluster must have several voters, because a single voter may still step down.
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

/** Returns the ids of this cluster's voters that now run in other clusters. Undefined if the remaining voters are a majority. */
function findReplacedVoters(own: Pick<PeerStatus, 'clusterId' | 'voters'>, others: readonly PeerStatus[]): number[] | undefined {
  const foreign = others.filter(({ clusterId }) => clusterId !== null && clusterId !== own.clusterId);
  const ids = own.voters.map(({ id }) => id).filter((id) => foreign.some((other) => other.id === id));
  return ids.length > 0 && 2 * ids.length >= own.voters.length ? ids : undefined;
}

/** Whether a peer belongs to another cluster for good. A bootstrapping peer does not: it will step down, or ask this broker to rejoin. */
function isUnrelated(own: StartFacts['own'], { answer }: Peer): boolean {
  return typeof answer === 'object' && answer.clusterId !== null && answer.clusterId !== own.clusterId && !answer.isBootstrapping;
}

/**
 * Explains why a broker can get no controller until an operator acts, and what to do. Undefined without evidence of that.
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
  // Look for a fork. Without a fork, a majority has each committed epoch, and each log has all records committed before its last epoch.
  const forgetful = new Set(older.filter(({ lastEpoch }) => lastEpoch < own.committed.epoch).map(({ id }) => id));
  const leadsAlone = (voter: PeerStatus) => !voter.isElectionDeferred && isOnlyVoter(voter);
  const fork = older.find(
    (voter) => lacks(voter.committed) || leadsAlone(voter) || (!voter.isElectionDeferred && 2 * forgetful.size > own.voters.length),
  );
  return (
    fork &&
    `this broker has no controller: voter ${fork.id} runs from a stale data directory, so the cluster has two histories. To join that voter, ${rejoin}. To keep the history of this broker, see "Restored voters" in docs/operating/lost-disks.md`
  );
}
