/**
 * The rules that a broker applies at start-up, as pure functions of its own state and of its peers' responses. See docs/internals/raft.md,
 * "Start-up".
 */

import { compareLogPositions, type LogPosition } from '#metadata';
import { type Address, formatAddress, isDnsName, isSameAddress } from '#platform';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import type { RejoinRequest } from './rejoin-request.ts';

/** How long a restarted voter waits for peers that do not respond. New brokers wait for the same time before they form a cluster. */
const silentPeersGraceMs = 10_000;
/**
 * How long a restarted voter waits for observers that do not respond. This is shorter than the wait for voters, because `--peers` often
 * still lists retired brokers.
 */
const silentObserversGraceMs = 3000;
/**
 * A restarted voter defers its election if another voter has a more recent metadata log. It waits at most this long, because the other
 * voter may be unable to win.
 */
const laterVoterGraceMs = 60_000;

export function isOnlyVoter({ id, voters }: { readonly id: number; readonly voters: readonly { readonly id: number }[] }): boolean {
  return voters.length === 1 && voters[0]!.id === id;
}

export function isOtherCluster(own: PeerStatus, other: PeerStatus): boolean {
  return own.clusterId !== null && other.clusterId !== null && own.clusterId !== other.clusterId;
}

/**
 * A broker of another cluster (`sender`) asks this broker (`own`) to switch to that cluster. Returns whether this broker agrees (C2).
 * The first matching rule applies:
 * 1. This broker's cluster has several voters: refuse.
 * 2. The sender's cluster is older: agree.
 * 3. The sender's cluster is still bootstrapping: agree only if this broker has no records to lose.
 * 4. Otherwise: agree only if the sender's cluster has several voters.
 * @param expected the member that the sender expects at this broker's address
 */
export function acceptsRejoinRequest(own: PeerStatus, sender: PeerStatus, expected: Address & { readonly id: number }): boolean {
  if (expected.id !== own.id || !isSameAddress(expected, own) || own.voters.length !== 1) return false;
  return sender.sinceMs < own.sinceMs || (sender.isBootstrapping ? !own.hasRecords : sender.voters.length > 1);
}

/**
 * This broker formed a cluster while the peer `late` was unreachable. Now the peer responds, and it belongs to another cluster.
 * Decides which of the two clusters survives. The first matching rule applies:
 * 1. This broker's cluster has topics, and the peer is a sole voter without records: this broker's cluster survives.
 * 2. Otherwise: the older cluster survives.
 * @returns true if this broker must join the peer's cluster, false if it must ask the peer to switch clusters
 */
export function stepsDownForLateBroker(own: PeerStatus, late: PeerStatus, hasTopics: boolean): boolean {
  return late.sinceMs < own.sinceMs && (late.hasRecords || late.voters.length !== 1 || !hasTopics);
}

/**
 * Whether this broker should send its newer metadata batches to `sender`.
 *
 * After a restart, an observer may have newer batches than a voter. An observer cannot be elected, so it passes the batches to the voter.
 * This broker must therefore be an observer, and `sender` must be a voter whose election is deferred.
 */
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
  /**
   * Whether `--peers` lists this address. `former` means that the address was already listed when this broker last registered. `new` means
   * that the address was added since.
   */
  readonly listed: 'no' | 'new' | 'former';
  /** Whether this peer's metadata proves that the local metadata log is stale. Used only if the local broker is the only voter. */
  readonly provesStale: boolean;
}

/** The input of the start-up rules: what a broker knows about itself and its peers before it registers with the controller. */
export interface StartFacts {
  readonly own: Pick<PeerStatus, 'id' | 'host' | 'port' | 'clusterId' | 'voters' | 'isElectionDeferred'> & LogPosition;
  /** Whether this broker's metadata log and all its partitions are empty. The broker may still have learned a cluster id from a peer. */
  readonly isEmpty: boolean;
  readonly peers: readonly Peer[];
  /**
   * How long this broker has waited for its peers. These events reset the time to 0:
   * - A peer responds for the first time.
   * - An observer sends newer metadata batches.
   * - Another voter reports a more recent log; see {@link extendsWait}.
   */
  readonly waitedMs: number;
  /** The other brokers that are registered in the metadata log. */
  readonly brokers: readonly Address[];
  /** The number of retired brokers in the metadata log. */
  readonly retired: number;
  /**
   * Whether an operator has chosen this broker's metadata log with `quorum recover`. The broker may then lead, whatever its peers report.
   */
  readonly wasRecovered: boolean;
  readonly rejoinRequest: RejoinRequest | undefined;
}

export type StartDecision =
  | { readonly action: 'wait'; readonly reason: string }
  /**
   * The broker may continue its start-up. `isProvisional` means that its only peer has not confirmed that the local metadata log is
   * current. The broker then leads anyway, but keeps asking that peer.
   */
  | { readonly action: 'go on'; readonly isProvisional?: boolean }
  /** The broker must leave its cluster, because the peer at `address` has a different cluster id than the local data directory. */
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

/**
 * Decides whether a rejoin request from an earlier run still applies. The request tells this broker to join another cluster.
 * @returns
 * - `leave` if the other cluster responds.
 * - `wait` if the other cluster has not responded yet.
 * - undefined if there is no request, or if it has expired. It expires if this broker has a new address, or if the wait times out.
 */
function checkRejoinRequest({ own, rejoinRequest, peers, waitedMs }: StartFacts): StartDecision | undefined {
  if (rejoinRequest?.alone === undefined || !isSameAddress(rejoinRequest.alone, own)) return undefined;
  for (const { address, answer: other } of peers)
    if (typeof other === 'object' && other.clusterId === rejoinRequest.clusterId) return { action: 'leave', address, other };
  if (waitedMs >= silentPeersGraceMs) return undefined;
  const reason = `cluster ${rejoinRequest.clusterId} expects one of its members at this address. This broker starts if that cluster is silent for ${silentPeersGraceMs / 1000} s`;
  return { action: 'wait', reason };
}

/**
 * Decides whether a broker that is the only voter in its own metadata log may become leader. That log may be stale: it could come from a
 * backup that was taken before other voters joined.
 */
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
  // If the cluster has only two brokers, the peer is an observer. An observer cannot have become leader while this broker was down.
  // So if the peer does not respond in time, this broker may become a provisional leader.
  const hasTwoBrokers = others === 1 && brokers.length <= 1 && brokers.every(isPeer);
  const isLimited = hasTwoBrokers || 2 * missing <= others;
  if (missing === 0) return goOn;
  if (isLimited && waitedMs >= silentPeersGraceMs) return { ...goOn, isProvisional: hasTwoBrokers };
  const wait = `waits ${isLimited ? `up to ${silentPeersGraceMs / 1000} s ` : ''}for ${silent.map(({ address }) => formatAddress(address)).join(', ')}`;
  const reason = `this broker is the only voter, and ${wait} to confirm that its data directory is not stale. If a broker is gone for good, remove it from --peers`;
  return { action: 'wait', reason };
}

/**
 * Decides whether a restarted voter may start elections, in a cluster with several voters. The voter first waits for its peers, because a
 * peer may have a more recent log. Without this wait, voters restored from backups could elect a leader with a stale log.
 */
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
  // If another voter is not deferring its election, it has either kept running or finished its own wait.
  // Stop waiting in that case, so that this voter does not delay a failover.
  if (voters.some(({ isElectionDeferred }) => !isElectionDeferred)) return goOn;
  const lacksVoter = own.voters.some(({ id }) => id !== own.id && !answers.some((answer) => answer.id === id));
  const lacksPeer = waitedMs < silentObserversGraceMs && peers.some(({ answer, listed }) => answer === undefined && listed !== 'no');
  return lacksVoter || lacksPeer ? waitFor('the others') : goOn;
}

/**
 * Whether this restarted voter should wait longer before it starts an election. A voter with a more recent log (`other`) should win, but
 * its election can be slow on a busy machine. So this voter keeps waiting, until its uptime reaches {@link laterVoterGraceMs}.
 */
export function extendsWait(own: PeerStatus, other: PeerStatus, uptimeMs: number): boolean {
  return uptimeMs < laterVoterGraceMs && isFellowVoter(own, other) && compareLogPositions(other, own) > 0;
}

function isFellowVoter(own: StartFacts['own'], { id, clusterId, voters }: PeerStatus): boolean {
  return clusterId === own.clusterId && voters.some((voter) => voter.id === id);
}

/**
 * Returns the decision `leave` if every broker in `--peers` belongs to a different cluster than this broker. Otherwise returns undefined.
 */
function findOtherCluster({ own, peers }: StartFacts): StartDecision | undefined {
  const listed = peers.filter(({ listed }) => listed !== 'no');
  // A voter's address may be a DNS name. A stale DNS entry can point to a broker of another cluster. So a response from such an address is
  // no reason to leave this cluster.
  const mayBeStale = ({ address }: Peer) => isDnsName(address.host) && own.voters.some((voter) => isSameAddress(voter, address));
  if (listed.length === 0 || !listed.every((peer) => isUnrelated(own, peer) && !mayBeStale(peer))) return undefined;
  return { action: 'leave', address: listed[0]!.address, other: listed[0]!.answer as PeerStatus };
}

/**
 * A new, empty broker takes its cluster id from the first peer that responds. That peer's cluster may be dead, because its voters have
 * moved to another cluster. This function decides whether the new broker leaves the dead cluster.
 */
function leaveDeadCluster({ own, isEmpty, peers, waitedMs }: StartFacts): StartDecision | undefined {
  const listed = peers.filter(({ listed }) => listed !== 'no');
  if (!isEmpty || (waitedMs < silentPeersGraceMs && listed.some(({ answer }) => answer === undefined))) return undefined;
  const answers = listed.flatMap(({ answer }) => (typeof answer === 'object' ? [answer] : []));
  const members = answers.filter(({ clusterId, logEndOffset }) => clusterId === own.clusterId && logEndOffset > 0n);
  if (!members.every((member) => findReplacedVoters(member, answers) !== undefined)) return undefined;
  // Join only a cluster with several voters. A cluster with one voter could die too, because that voter may still move to another cluster.
  const peer = listed.find((each) => isUnrelated(own, each) && (each.answer as PeerStatus).voters.length > 1);
  return peer && { action: 'leave', address: peer.address, other: peer.answer as PeerStatus };
}

/**
 * Finds the voters of this cluster that now report a different cluster id.
 * @returns their broker ids, or undefined if they are fewer than half of the voters
 */
function findReplacedVoters(own: Pick<PeerStatus, 'clusterId' | 'voters'>, others: readonly PeerStatus[]): number[] | undefined {
  const foreign = others.filter(({ clusterId }) => clusterId !== null && clusterId !== own.clusterId);
  const ids = own.voters.map(({ id }) => id).filter((id) => foreign.some((other) => other.id === id));
  return ids.length > 0 && 2 * ids.length >= own.voters.length ? ids : undefined;
}

/**
 * Whether a peer belongs to another cluster that has finished bootstrapping. A peer that is still bootstrapping does not count, because the
 * two brokers can still end up in the same cluster.
 */
function isUnrelated(own: StartFacts['own'], { answer }: Peer): boolean {
  return typeof answer === 'object' && answer.clusterId !== null && answer.clusterId !== own.clusterId && !answer.isBootstrapping;
}

/**
 * Explains to the operator why this broker cannot get a controller without manual action, and how to fix that. Returns undefined if the
 * peers' responses show no such problem.
 * @param others the statuses of the peers that respond
 * @param lacks returns true if the local metadata log is missing records below the given log position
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
  // The voters whose logs end before the epoch of this broker's last committed record.
  const forgetful = new Set(older.filter(({ lastEpoch }) => lastEpoch < own.committed.epoch).map(({ id }) => id));
  const leadsAlone = (voter: PeerStatus) => !voter.isElectionDeferred && isOnlyVoter(voter);
  // A voter whose log ends in an older epoch may simply be lagging. But the metadata log has forked in each of these cases:
  // - This broker lacks records that the voter knows to be committed.
  // - The voter is free to elect itself, because it considers itself the only voter.
  // - The voter is free to start elections, and the `forgetful` voters are a majority.
  const fork = older.find(
    (voter) => lacks(voter.committed) || leadsAlone(voter) || (!voter.isElectionDeferred && 2 * forgetful.size > own.voters.length),
  );
  return (
    fork &&
    `this broker has no controller: voter ${fork.id} runs from a stale data directory, so the cluster has two histories. To join that voter, ${rejoin}. To keep the history of this broker, see "Restored voters" in docs/operating/lost-disks.md`
  );
}
