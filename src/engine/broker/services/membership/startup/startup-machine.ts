import assert from 'node:assert/strict';
import { isInternalTopic, isRetired, type MetadataImage, readGoals } from '#metadata';
import { type Address, formatAddress, isSameAddress } from '#platform';
import type { PeerStatus } from '#protocol/extensions/compare-clusters.ts';
import { ClusterMismatchError, type Raft } from '#raft';
import { interBrokerAddress } from '../../replicas/replication-peers.ts';
import { type DataDirectory, hasOwnData, hasRecords, type RejoinRequest, rejoinError } from './rejoin-request.ts';
import {
  acceptsRejoinRequest,
  decideStart,
  explainConflict,
  extendsWait,
  isOnlyVoter,
  isOtherCluster,
  logEndOf,
  type Peer,
  type StartFacts,
  stepsDownForLateBroker,
} from './rules.ts';
import type { Call, Member, PeerResponse, StartupEffect, StartupEvent, StartupState } from './states.ts';

const tickMs = 1000;
/**
 * The shorter tick interval of a voter whose election is deferred. The voter polls its peers more often, because the cluster has no
 * controller during that wait.
 */
const deferredTickMs = 100;

/** A read-only view of the local broker, for the start-up state machine. None of its members does I/O. */
export interface LocalBroker {
  readonly raft: Pick<
    Raft,
    'nodeId' | 'directoryId' | 'clusterId' | 'voters' | 'recordedVoters' | 'candidacy' | 'isBootstrapping' | 'state' | 'leader'
  > &
    Pick<Raft, 'hasCaughtUp' | 'logEndOffset' | 'position' | 'lacks'>;
  readonly address: Address;
  readonly logDirectory: DataDirectory;
  /** The addresses in `--peers`. */
  readonly peers: readonly Address[];
  /**
   * A stored rejoin request that this broker has not carried out yet. The request may have expired, so the broker must ask its peers first.
   */
  readonly rejoinRequest: RejoinRequest | undefined;
  image(): MetadataImage;
  /**
   * Whether the broker has registered with the controller since this process started. On a controller-only node: whether the node has
   * caught up with the metadata log.
   */
  isRegistered(): boolean;
  hasController(): boolean;
}

/**
 * The start-up state machine, without I/O. Brokers that list each other in `--peers` can have conflicting metadata logs, and this machine
 * decides which log survives (C1, C2, C7). It keeps running after start-up, because a peer with a conflicting log may return at any time.
 * The individual rules are in rules.ts.
 */
export class StartupMachine {
  readonly #broker: LocalBroker;
  readonly #raft: LocalBroker['raft'];
  /**
   * The addresses of the brokers that this broker polls for their status. The list combines `--peers`, the other voters at start-up, and
   * the brokers named in a stored rejoin request.
   */
  readonly #addresses: readonly Address[];
  /**
   * The Raft leader epoch when this broker started. If a peer has records from a later epoch, the local log may be stale.
   *
   * A power failure can remove the latest local records, but not this epoch. So this epoch can be higher than that of the last record.
   */
  readonly #epochAtStart: number;
  /**
   * The last status received from each address in {@link #addresses}. The status stays in this map if a later request to that address
   * fails.
   */
  readonly #answers = new Map<Address, PeerResponse['status']>();
  /**
   * The status of each reachable broker, by address. A broker is added when it responds or sends a request. It is removed when a request to
   * it fails.
   */
  readonly #responders = new Map<string, PeerStatus>();
  #state: StartupState = { name: 'joining' };
  /**
   * The value of `--peers` when this broker last registered. If one of these peers does not respond after a restart, it may have been
   * retired. A peer that was added to `--peers` later never counts as retired.
   */
  #formerPeers: readonly string[];
  /**
   * A replay of the whole metadata log, up to `logEndOffset`. A sole voter must finish this replay before it may lead.
   * `image` is undefined until the replay has finished.
   */
  #replay: { readonly logEndOffset: bigint; readonly image?: MetadataImage } | undefined;
  #startedAt = 0;
  #lastNewAnswerAt = 0;
  #now = 0;
  #effects: StartupEffect[] = [];

  constructor(broker: LocalBroker, formerPeers: readonly string[]) {
    const { raft, rejoinRequest, peers } = broker;
    this.#broker = broker;
    this.#raft = raft;
    this.#formerPeers = formerPeers;
    this.#epochAtStart = raft.leader.leaderEpoch;
    const voters = raft.candidacy === 'deferred' ? raft.voters.filter(({ id }) => id !== raft.nodeId).map(({ address }) => address) : [];
    const requesters = rejoinRequest?.alone && isSameAddress(rejoinRequest.alone, broker.address) ? rejoinRequest.addresses : [];
    this.#addresses = [...peers, ...[...voters, ...requesters].filter((one) => !peers.some((peer) => isSameAddress(peer, one)))];
  }

  /**
   * The current start-up state. The getter recomputes it from Raft's state and the broker's registration, because these can change without
   * notifying this state machine. The states `steppingDown` and `stopped` are returned unchanged.
   */
  get state(): StartupState {
    const state = this.#state;
    if (state.name === 'steppingDown' || state.name === 'stopped') return state;
    if (this.#raft.candidacy === 'deferred') return state.name === 'electionDeferred' ? state : { name: 'electionDeferred' };
    return { name: this.#raft.candidacy === 'provisional' ? 'provisional' : this.#progress };
  }

  /**
   * Handles one event, and returns the effects. The caller must execute the effects in order.
   * @param now monotonic time in milliseconds
   */
  step(event: StartupEvent, now: number): StartupEffect[] {
    this.#now = now;
    this.#effects = [];
    this.#state = event.type === 'stop' && this.#state.name !== 'steppingDown' ? { name: 'stopped' } : this.state;
    assert(!this.#is('provisional') || this.#raft.voters.length === 1, 'a provisional leader has further voters');
    if (event.type === 'start') this.#startedAt = this.#lastNewAnswerAt = now;
    if (event.type === 'start' || event.type === 'tick') this.#tick();
    else if (event.type === 'request') this.#handleRequest(event.own, event.sender, event.expected);
    else if (event.type === 'response') this.#handleResponse(event.own, event.call, event.response);
    else if (event.type === 'replayed') this.#handleReplay(event.logEndOffset, event.image);
    return this.#effects;
  }

  /** Explains why this broker has no controller. Undefined if the responses of its peers show no reason. */
  explainWait(): string | undefined {
    const { state } = this;
    const conflict = explainConflict(this.#describeLog(), [...this.#responders.values()], (end) => this.#raft.lacks(end));
    return conflict ?? (state.name === 'electionDeferred' ? state.reason : undefined);
  }

  /**
   * Returns the status that this broker reports to its peers.
   * @param sinceMs wall-clock time of the first record in the metadata log
   */
  describeSelf(sinceMs: bigint): PeerStatus {
    const hasTopics = this.#isOnlyVoter && hasUserTopics(this.#latestImage);
    return { ...this.#describeLog(), sinceMs, hasRecords: hasRecords(this.#broker.logDirectory) || hasTopics };
  }

  // Events

  #tick(): void {
    if (this.#is('steppingDown', 'stopped')) return;
    this.#effects.push({ type: 'scheduleTick', delayMs: this.#is('electionDeferred') ? deferredTickMs : tickMs });
    if (this.#raft.clusterId === undefined) return;
    for (const expected of this.#findMissingMembers())
      for (const address of this.#findPeersOf(expected)) this.#effects.push({ type: 'call', call: { address, expected } });
    if (this.#progress !== 'joining') this.#rememberPeers();
    if (this.#progress !== 'member' || this.#is('provisional')) this.#ask(this.#addresses);
    this.#decide();
  }

  #handleRequest(own: PeerStatus, sender: PeerStatus, expected: Member): void {
    const isNew = ![...this.#answers.values()].some((answer) => answer !== 'unknown' && answer.id === sender.id);
    if (isOtherCluster(own, sender)) {
      if (acceptsRejoinRequest(own, sender, expected)) this.#stepDown(sender);
      // This broker's cluster has just formed, and the sender's cluster is older. If the sender is in `--peers`, this broker may have to
      // join the older cluster. Poll the addresses in `--peers` now, to find out whether the sender is one of them.
      else if (own.isBootstrapping && sender.sinceMs < own.sinceMs) this.#ask(this.#broker.peers, { skipsBackoff: true });
    } else if ((expected.id === own.id || this.#is('provisional')) && this.#leadsStaleLog(sender)) this.#stepDown(sender);
    else if (own.isElectionDeferred && isNew) this.#ask(this.#addresses, { skipsBackoff: true });
    if (this.#replay?.image?.brokers.get(sender.id) !== undefined) this.#confirmWith(sender);
    if (sender.clusterId === own.clusterId) this.#responders.set(formatAddress(sender), sender);
  }

  #handleResponse(own: PeerStatus, { address, expected }: Call, response: PeerResponse | undefined): void {
    const peer = response?.status === 'unknown' ? undefined : response?.status;
    this.#responders.delete(formatAddress(address));
    if (peer !== undefined) this.#responders.set(formatAddress(address), peer);
    if (peer?.clusterId === own.clusterId) this.#effects.push({ type: 'noteReplica', replica: peer });
    if (response === undefined) return;
    if (expected !== undefined) {
      if (peer?.id === expected.id && isOtherCluster(own, peer)) this.#warnOfOtherCluster(own, peer, address, expected);
    } else if (peer !== undefined && response.laterMetadata?.length && this.#isMember(peer) && this.#raft.state === 'unattached') {
      this.#effects.push({ type: 'log', fields: { from: peer.id }, message: 'copying later metadata from a broker that is no voter' });
      this.#effects.push({ type: 'adopt', own, batches: response.laterMetadata });
      this.#lastNewAnswerAt = this.#now;
      this.#answers.delete(address);
    } else this.#handleAnswer(own, address, response.status);
  }

  #handleAnswer(own: PeerStatus, address: Address, peer: PeerResponse['status']): void {
    const isNew = !this.#answers.has(address) || (peer !== 'unknown' && extendsWait(own, peer, this.#now - this.#startedAt));
    if (isNew) this.#lastNewAnswerAt = this.#now;
    this.#answers.set(address, peer);
    this.#confirmWith(peer);
    const image = this.#broker.image();
    const isKnown = (id: number) => image.brokers.get(id) !== undefined || this.#raft.voters.some((voter) => voter.id === id);
    if (peer === 'unknown' || !own.isBootstrapping || !isOtherCluster(own, peer) || isKnown(peer.id)) this.#decide();
    else if (stepsDownForLateBroker(own, peer, image.topics.size > 0)) this.#stepDown({ ...peer, ...address });
    else this.#effects.push({ type: 'call', call: { address, expected: peer } });
  }

  #handleReplay(logEndOffset: bigint, image: MetadataImage): void {
    const state = this.#state;
    if (this.#replay?.logEndOffset === logEndOffset) this.#replay = { logEndOffset, image };
    if (state.name !== 'steppingDown') this.#decide();
    else if (state.logEndOffset === logEndOffset) this.#rejoin(state.peer, { ...this.#broker.address, hasTopics: hasUserTopics(image) });
  }

  // Transitions

  /**
   * Applies the start-up rules to a broker that has not registered yet. The state can change in two ways:
   * - The broker may now start elections. The state changes from `electionDeferred` to `joining` or `provisional`.
   * - The broker must leave its cluster. The state changes to `steppingDown` or `stopped`.
   */
  #decide(): void {
    if (this.#is('steppingDown', 'stopped')) return;
    const isDeferred = this.#is('electionDeferred');
    if (this.#progress !== 'joining') {
      // This broker has registered, so the cluster has a controller. Elections no longer need to be deferred.
      // Exception: a local log that names this broker as the only voter may be stale. Wait until that log has the current voter set.
      if (isDeferred && !this.#isOnlyVoter) this.#effects.push({ type: 'allowElection', isProvisional: false });
      return;
    }
    const image = isDeferred && this.#isOnlyVoter ? this.#replayLog() : this.#broker.image();
    if (image === undefined) return;
    const facts = this.#collectFacts(image);
    const decision = decideStart(facts);
    assert(isDeferred || decision.action !== 'wait', 'start-up waits, although elections are allowed');
    if (decision.action === 'wait') this.#state = { name: 'electionDeferred', reason: decision.reason };
    else if (decision.action === 'leave') this.#leave(decision.address, decision.other);
    else if (isDeferred) this.#allowElection(facts.peers, decision.isProvisional ?? false);
  }

  #allowElection(peers: readonly Peer[], isProvisional: boolean): void {
    assert(!isProvisional || this.#isOnlyVoter, 'one of several voters leads provisionally');
    const silent = peers.filter(({ answer }) => answer === undefined).map(({ address }) => formatAddress(address));
    if (silent.length > 0 && this.#isOnlyVoter)
      this.#effects.push({ type: 'log', fields: { silent }, message: 'leading without a response from all peers' });
    if (this.#broker.rejoinRequest !== undefined) this.#effects.push({ type: 'removeRejoinRequest' });
    this.#effects.push({ type: 'allowElection', isProvisional });
  }

  /**
   * On a provisional leader, uses the peer's status to check whether the local metadata log is stale. The state changes from `provisional`
   * to `stopped` if the log is stale, and to `member` otherwise.
   */
  #confirmWith(peer: PeerResponse['status']): void {
    if (!this.#is('provisional') || !this.#raft.hasCaughtUp) return;
    if (peer !== 'unknown' && (peer.id === this.#raft.nodeId || !this.#isMember(peer))) return;
    if (peer !== 'unknown' && this.#leadsStaleLog(peer)) this.#stepDown(peer);
    else this.#effects.push({ type: 'confirmLeadership' });
  }

  #leave(address: Address, peer: PeerStatus): void {
    // The peer belongs to another cluster. This broker joins that cluster in two cases:
    // - This broker's stored rejoin request names that cluster.
    // - This broker has no data, so it has nothing to lose. Its current cluster id is only a copy from another broker.
    if (this.#broker.rejoinRequest?.clusterId === peer.clusterId || this.#isEmpty) this.#stepDown(peer);
    else
      this.#fail(
        new ClusterMismatchError(
          `The data directory belongs to cluster ${this.#raft.clusterId}, but ${formatAddress(address)} belongs to cluster ${peer.clusterId}. ` +
            'Correct --peers or --data. To join that cluster, move the data directory away, and start with a new one.',
        ),
      );
  }

  /** Abandons the local metadata log in favour of the log of `peer`. The next state is `steppingDown` or `stopped`. */
  #stepDown(peer: PeerStatus): void {
    const { clusterId, logEndOffset } = this.#raft;
    if (this.#is('steppingDown', 'stopped')) return;
    if (this.#isOnlyVoter && peer.clusterId !== clusterId) {
      this.#state = { name: 'steppingDown', peer, logEndOffset };
      this.#effects.push({ type: 'replayLog', logEndOffset });
    } else this.#rejoin(peer);
  }

  #rejoin({ clusterId, host, port, voters }: PeerStatus, alone?: RejoinRequest['alone']): void {
    const { address: own, logDirectory } = this.#broker;
    const known = [{ host, port }, ...voters].map(({ host, port }) => [formatAddress({ host, port }), { host, port }] as const);
    const addresses = [...new Map(known).values()].filter((address) => !isSameAddress(address, own));
    const request = { clusterId: clusterId!, addresses, ...(alone && { alone }) };
    // Suppose that this broker is the only voter, has topics or records, and is still deferring its first election. Its next start will
    // then repeat the same check with its peers. So the broker does not need to store the rejoin request.
    const asksAgain = this.#raft.candidacy === 'deferred' && this.#isOnlyVoter && hasOwnData(logDirectory, request);
    this.#fail(rejoinError(logDirectory, this.#raft.clusterId, request), asksAgain ? undefined : request);
  }

  #fail(error: Error, rejoinRequest?: RejoinRequest): void {
    assert(!this.#is('stopped'), 'start-up fails twice');
    this.#state = { name: 'stopped' };
    this.#effects.push({ type: 'fail', error, rejoinRequest });
  }

  // Other effects

  #ask(addresses: readonly Address[], { skipsBackoff = false } = {}): void {
    for (const address of addresses) this.#effects.push({ type: 'call', call: { address }, skipsBackoff });
  }

  #rememberPeers(): void {
    const addresses = this.#broker.peers.map(formatAddress);
    if (addresses.join() === this.#formerPeers.join()) return;
    this.#formerPeers = addresses;
    this.#effects.push({ type: 'savePeers', addresses });
  }

  /**
   * Returns the image of the whole metadata log. Starts a replay of the log if necessary, and returns undefined until that replay has
   * finished.
   */
  #replayLog(): MetadataImage | undefined {
    const { logEndOffset } = this.#raft;
    if (this.#replay === undefined || (this.#replay.image !== undefined && this.#replay.logEndOffset !== logEndOffset)) {
      this.#replay = { logEndOffset };
      this.#effects.push({ type: 'replayLog', logEndOffset });
    }
    return this.#replay.image;
  }

  #warnOfOtherCluster(own: PeerStatus, peer: PeerStatus, address: Address, expected: Member): void {
    const accepts = acceptsRejoinRequest(peer, own, expected);
    const outcome = accepts ? 'it joins this cluster, or stops' : 'clients that connect to it use that cluster';
    const message = `a broker of another cluster runs at the address of broker ${peer.id}: ${outcome}`;
    this.#effects.push({
      type: 'warn',
      key: `${peer.id}`,
      fields: { address: formatAddress(address), clusterId: peer.clusterId },
      message,
    });
  }

  // Facts

  #is(...names: StartupState['name'][]): boolean {
    return names.includes(this.#state.name);
  }

  /**
   * The start-up state, derived only from whether the broker has registered and whether the cluster is bootstrapping. Unlike `state`, it is
   * never `electionDeferred` or `provisional`.
   */
  get #progress(): 'joining' | 'bootstrapping' | 'member' {
    if (!this.#broker.isRegistered()) return 'joining';
    return this.#raft.isBootstrapping ? 'bootstrapping' : 'member';
  }

  get #latestImage(): MetadataImage {
    return (this.#raft.candidacy === 'deferred' ? this.#replay?.image : undefined) ?? this.#broker.image();
  }

  get #isEmpty(): boolean {
    return this.#raft.logEndOffset === 0n && !hasRecords(this.#broker.logDirectory);
  }

  get #isOnlyVoter(): boolean {
    return isOnlyVoter({ id: this.#raft.nodeId, voters: this.#raft.voters });
  }

  get #wasRecovered(): boolean {
    return this.#raft.recordedVoters.some(({ awaited }) => awaited);
  }

  /**
   * Returns the other cluster members that may be down or unreachable.
   * - With a controller: the fenced brokers.
   * - Without a controller: all brokers and voters, because nobody fences a broker that fails.
   */
  #findMissingMembers(): Member[] {
    const [image, hasController, raft] = [this.#broker.image(), this.#broker.hasController(), this.#raft];
    if (isRetired(image, raft.nodeId, raft.directoryId)) return [];
    const brokers = image.brokers
      .all()
      .filter(({ fenced }) => fenced || !hasController)
      .map(({ id }) => ({ id, ...interBrokerAddress(id, image)! }));
    const voters = hasController ? [] : raft.voters.map(({ id, address }) => ({ id, ...address }));
    return [...brokers, ...voters].filter(({ id }) => id !== raft.nodeId);
  }

  /**
   * Returns the addresses at which to look for a member. The metadata log has an address for the member, but another cluster may use that
   * address by now.
   * - If `--peers` also lists the address, returns only that address.
   * - Otherwise, returns all of `--peers`.
   */
  #findPeersOf(member: Member): readonly Address[] {
    const same = this.#broker.peers.filter((address) => isSameAddress(address, member));
    return same.length > 0 ? same : this.#broker.peers;
  }

  /**
   * Whether a peer's status proves that the local metadata log is stale. The peer must have records that the local log lacks.
   * - Committed records always count.
   * - Uncommitted records count only while this broker is starting, and only if their epoch is later than {@link #epochAtStart}.
   */
  #provesStale(peer: PeerStatus): boolean {
    const raft = this.#raft;
    const hasOtherEpoch = this.#is('electionDeferred', 'provisional') && peer.lastEpoch > this.#epochAtStart && raft.lacks(logEndOf(peer));
    return this.#isMember(peer) && (hasOtherEpoch || raft.lacks(peer.committed));
  }

  /** Whether this broker is the only voter and the current leader, but `peer` has more recent metadata. */
  #leadsStaleLog(peer: PeerStatus): boolean {
    const { leader, nodeId, hasCaughtUp } = this.#raft;
    return this.#isOnlyVoter && leader.leaderId === nodeId && hasCaughtUp && !this.#wasRecovered && this.#provesStale(peer);
  }

  /**
   * Whether a peer belongs to this cluster and is not retired.
   *
   * Two retired brokers may still consider themselves voters, and elect their own leader. Their metadata logs then diverge from the
   * cluster's log. So a retired broker's log cannot be trusted.
   */
  #isMember({ id, directoryId, clusterId }: PeerStatus): boolean {
    return clusterId === this.#raft.clusterId && !isRetired(this.#latestImage, id, directoryId);
  }

  #collectFacts(image: MetadataImage): StartFacts {
    const own = this.#describeLog();
    const describe = (address: Address): Peer[] => {
      const answer = this.#answers.get(address);
      if (isSameAddress(address, own) || (typeof answer === 'object' && answer.directoryId === own.directoryId)) return [];
      const age = this.#formerPeers.includes(formatAddress(address)) ? 'former' : 'new';
      const provesStale = typeof answer === 'object' && this.#provesStale(answer);
      return [{ address, answer, listed: this.#broker.peers.includes(address) ? age : 'no', provesStale }];
    };
    return {
      own,
      isEmpty: this.#isEmpty,
      peers: this.#addresses.flatMap(describe),
      waitedMs: this.#now - this.#lastNewAnswerAt,
      brokers: image.brokers.all().flatMap(({ id }) => (id === own.id ? [] : [interBrokerAddress(id, image)!])),
      retired: readGoals(image).retired.size,
      wasRecovered: this.#wasRecovered,
      rejoinRequest: this.#broker.rejoinRequest,
    };
  }

  #describeLog(): Omit<PeerStatus, 'sinceMs' | 'hasRecords'> {
    const { nodeId: id, directoryId, clusterId = null, isBootstrapping, candidacy, logEndOffset, position } = this.#raft;
    const voters = this.#raft.voters.map(({ id, address }) => ({ id, ...address }));
    const log = { clusterId, voters, isBootstrapping, isElectionDeferred: candidacy === 'deferred', logEndOffset, ...position };
    return { id, ...this.#broker.address, directoryId, ...log };
  }
}

function hasUserTopics(image: MetadataImage): boolean {
  return image.topics.all().some(({ name }) => !isInternalTopic(name));
}
