import { createHash } from 'node:crypto';
import { type Address, backoffMs, isDnsName, isSameAddress } from '#platform';
import type { Peer as Recipient } from '#transport';
import type { NodeView, RequestSender, StateTransitions } from './state.ts';
import type { DiscoveryResponse, FormationState, RaftEffect, RaftRequest, RaftResponse, ReplicaKey, Voter } from './types.ts';
import { isSameReplica, majorityOf, sortById } from './voters.ts';

/** Ids that Kafka reserves: the zero UUID and the id of the metadata topic. */
const reservedIds: readonly string[] = ['AAAAAAAAAAAAAAAAAAAAAA', 'AAAAAAAAAAAAAAAAAAAAAQ'];

/** Discovery interval during the first second, so that brokers that start together find each other quickly. */
const initialDiscoveryIntervalMs = 20;
/** Discovery interval for a peer that has been found, but has not found this broker yet. */
const mutualDiscoveryIntervalMs = 4;
const initialDiscoveryPeriodMs = 1000;
/** A peer that has not responded for this long counts as down. */
const peerTimeoutMs = 1000;
/**
 * Initial election timeout while a cluster is being formed. Also staggers the first elections: a broker waits this long once for each
 * broker with a lower id.
 */
const formationElectionTimeoutMs = 100;
/**
 * Maximum time that this broker waits to be discovered by the peers that it has found. The wait is limited, because their `--peers` may not
 * list this broker.
 */
const mutualDiscoveryGraceMs = 400;
/** How long stale DNS may resolve the name of a peer to this broker's own address. DNS caches usually expire within this time. */
const staleDnsMs = 30_000;

/** An address in `--peers`, and the broker that was found there. */
interface Peer {
  readonly address: Address;
  replica: Voter | undefined;
  /** Whether the peer has also discovered this broker. Until then, the peer denies the vote requests of this broker. */
  knowsUs: boolean;
  lastResponseAt: number;
  requestPending: boolean;
  nextRequestAt: number;
}

/** The members of RaftContext that peer discovery uses. */
interface FormationContext extends NodeView {
  readonly peers: readonly Address[];
  readonly transitionTo: StateTransitions;
  clusterId: string | undefined;
  initialVotersCommitted: boolean;
  emit(effect: RaftEffect): void;
  send(requester: RequestSender, to: Recipient, request: RaftRequest): void;
}

/**
 * Peer discovery: joins an existing cluster or forms a new one, given only the addresses in `--peers`. At first, elections and commits need
 * a majority of all brokers in `--peers`, running or not. So the brokers cannot form two separate clusters. A node applies this rule until
 * it knows that the first VotersRecord is committed. For the proof see docs/internals/raft.md, "Forming a cluster".
 */
export class ClusterFormation implements RequestSender {
  readonly #context: FormationContext;
  readonly #peers: readonly Peer[];
  readonly #startedAt: number;
  #persisted: FormationState | undefined;
  #lastDiscoveryAt: number;
  #allFoundAt = Number.POSITIVE_INFINITY;
  #elections = 0;
  #maxVotersSeen = 0;

  constructor(context: FormationContext, remembered: FormationState | undefined, now: number) {
    this.#context = context;
    this.#persisted = remembered;
    this.#startedAt = now;
    this.#lastDiscoveryAt = now;
    const addresses = remembered?.founded === false ? remembered.named : context.peers;
    this.#peers = addresses.filter(isFirstOccurrence).map((address) => ({
      address,
      replica: undefined,
      knowsUs: false,
      lastResponseAt: Number.NEGATIVE_INFINITY,
      requestPending: false,
      nextRequestAt: now,
    }));
    if (this.brokerCount === 1) this.#allFoundAt = now;
  }

  /** Number of brokers in `--peers`, plus this broker. A broker with two addresses in the list counts only once. */
  get brokerCount(): number {
    const found: string[] = [this.#context.self.directoryId];
    let count = 1;
    for (const { replica } of this.#peers) {
      if (replica !== undefined && found.includes(replica.directoryId)) continue;
      if (replica !== undefined) found.push(replica.directoryId);
      count++;
    }
    return count;
  }

  /**
   * Addresses of the other brokers. While the cluster is being formed, these are the addresses saved in `formation.json`; otherwise those
   * in `--peers`.
   */
  get addresses(): readonly Address[] {
    return this.#peers.map((peer) => peer.address);
  }

  /**
   * Whether the leader still adds late brokers as voters automatically. Late brokers are those that were down when the cluster was formed.
   */
  get addsLateBrokers(): boolean {
    return this.#persisted?.founded === true;
  }

  /**
   * The addresses of peers that have not responded to discovery recently. A response is ignored if the peer already belongs to a cluster.
   */
  get silentAddresses(): readonly Address[] {
    return this.#peers.filter(({ lastResponseAt }) => this.#context.now - lastResponseAt > peerTimeoutMs).map(({ address }) => address);
  }

  /** The initial voters if the cluster were formed now: this broker and the live peers that it has found. */
  initialVoters(): readonly Voter[] {
    const initialVoters: Voter[] = [this.#context.self];
    for (const peer of this.#peers) {
      if (peer.replica === undefined || this.#context.now - peer.lastResponseAt > peerTimeoutMs) continue;
      if (!initialVoters.some(({ directoryId, id }) => directoryId === peer.replica?.directoryId || id === peer.replica?.id)) {
        initialVoters.push(peer.replica);
      }
    }
    return initialVoters;
  }

  /** Whether this replica was found at one of the `--peers` addresses. */
  hasFoundReplica(replica: ReplicaKey): boolean {
    return this.#peers.some(({ replica: found }) => found !== undefined && isSameReplica(found, replica));
  }

  /** The live peers that this broker has found. This broker lists them in its discovery responses. */
  foundPeers(): readonly ReplicaKey[] {
    return this.initialVoters().slice(1);
  }

  /** Sends the next discovery requests immediately. Called after a request from an unknown broker. */
  discoverNow(): void {
    for (const peer of this.#peers) peer.nextRequestAt = Math.min(peer.nextRequestAt, this.#context.now);
  }

  /**
   * Monotonic time at which a broker without a cluster starts an election. Infinity if the broker has not found a majority of `--peers`
   * yet.
   */
  electionAt(): number {
    const initialVoters = this.initialVoters();
    if (initialVoters.length < majorityOf(this.brokerCount)) return Number.POSITIVE_INFINITY;
    const { config, now, self } = this.#context;
    // Delay the election until stale DNS entries have expired. This broker has found only itself, but that may be because it has taken over
    // its peer's old IP address. In that case it must join the peer instead of forming a new cluster.
    if (this.brokerCount === 1 && this.#peers.some(({ address }) => isOtherName(address, self.address)))
      return this.#startedAt + staleDnsMs;
    // Brokers with a higher id wait longer, so that brokers that find each other at the same moment do not split the vote.
    const delay = initialVoters.filter(({ id }) => id < self.id).length * formationElectionTimeoutMs;
    const allKnowUs = this.#peers.every((peer) => peer.knowsUs || peer.replica?.directoryId === self.directoryId);
    if (initialVoters.length < this.brokerCount) return this.#lastDiscoveryAt + config.formationGraceMs + delay;
    if (!allKnowUs) return this.#lastDiscoveryAt + (Number.isFinite(config.formationGraceMs) ? mutualDiscoveryGraceMs : Infinity) + delay;
    return Math.min(this.#allFoundAt, now) + delay;
  }

  /** Election timeout while a cluster is being formed. Starts short and doubles with each failed election. */
  electionTimeoutMs(): number {
    return backoffMs({ initialMs: formationElectionTimeoutMs, maxMs: this.#context.config.electionTimeoutMs }, this.#elections++);
  }

  /**
   * Persists the list of peers before this broker first votes, so that a restart with other `--peers` does not change how many votes a
   * candidate needs.
   */
  persistPeers(): void {
    if (this.#persisted !== undefined || this.#context.initialVotersCommitted || this.#peers.length === 0) return;
    this.#persist({ named: this.addresses, founded: false });
  }

  /** Called when the high watermark advances. The first advance commits the cluster's first VotersRecord. */
  highWatermarkAdvanced(): void {
    const context = this.#context;
    if (context.highWatermark === 0n) return;
    if (!context.initialVotersCommitted) this.#handleInitialVotersCommitted();
    const voters = context.voters.asOf(context.highWatermark).length;
    // Stop adding voters automatically if an operator has removed a voter, or if no more voters can be added.
    if (this.addsLateBrokers && (voters < this.#maxVotersSeen || !this.#canAddVoters())) this.#persist(undefined);
    this.#maxVotersSeen = Math.max(this.#maxVotersSeen, voters);
  }

  tick(): void {
    const { clusterId, now } = this.#context;
    if (clusterId !== undefined) return;
    for (const peer of this.#peers) {
      if (peer.requestPending || now < peer.nextRequestAt) continue;
      peer.requestPending = true;
      this.#context.send(this, { id: 'anyone', address: peer.address }, { type: 'discover' });
    }
  }

  deadline(): number {
    let next = Number.POSITIVE_INFINITY;
    if (this.#context.clusterId !== undefined) return next;
    for (const peer of this.#peers) if (!peer.requestPending) next = Math.min(next, peer.nextRequestAt);
    return next;
  }

  handleResponse(_request: RaftRequest, response: RaftResponse, from: Address): void {
    const peer = this.#peers.find(({ address }) => isSameAddress(address, from));
    if (peer === undefined || response.type !== 'discover') return;
    if (response.clusterId === undefined) this.#handleNewBroker(peer, response);
    else this.#handleExistingCluster(peer, response.clusterId);
    this.#scheduleNextRequest(peer);
  }

  handleFailure(_request: RaftRequest, _refused: boolean, to: Address): void {
    const peer = this.#peers.find(({ address }) => isSameAddress(address, to));
    if (peer !== undefined) this.#scheduleNextRequest(peer);
  }

  #scheduleNextRequest(peer: Peer): void {
    const { now, config } = this.#context;
    peer.requestPending = false;
    const isEarly = now - Math.max(this.#startedAt, this.#lastDiscoveryAt) < initialDiscoveryPeriodMs;
    const interval = !isEarly
      ? config.discoveryIntervalMs
      : peer.replica !== undefined && !peer.knowsUs
        ? mutualDiscoveryIntervalMs
        : initialDiscoveryIntervalMs;
    peer.nextRequestAt = now + Math.min(interval, config.discoveryIntervalMs);
  }

  #handleNewBroker(peer: Peer, response: DiscoveryResponse): void {
    const { now, self } = this.#context;
    if (response.self?.id === self.id && response.self.directoryId !== self.directoryId) {
      const { host, port } = peer.address;
      this.#context.emit({
        type: 'fatal',
        message: `The broker at ${host}:${port} also has id ${self.id}. Give each broker a unique --id.`,
      });
      return;
    }
    const isNew = response.self !== undefined && (peer.replica === undefined || !isSameReplica(peer.replica, response.self));
    if (isNew || now - peer.lastResponseAt > peerTimeoutMs) this.#lastDiscoveryAt = now;
    peer.replica = response.self;
    peer.lastResponseAt = now;
    peer.knowsUs = response.knownPeers.some((replica) => isSameReplica(replica, self));
    const complete = this.initialVoters().length === this.brokerCount;
    if (!complete) this.#allFoundAt = Number.POSITIVE_INFINITY;
    else if (this.#allFoundAt === Number.POSITIVE_INFINITY) this.#allFoundAt = now;
  }

  #handleExistingCluster(peer: Peer, clusterId: string): void {
    const context = this.#context;
    peer.lastResponseAt = Number.NEGATIVE_INFINITY;
    if (context.clusterId !== undefined) return;
    this.persistPeers();
    context.clusterId = clusterId;
    context.emit({ type: 'persistClusterId', clusterId });
    if (!context.canStartElection) context.transitionTo.unattached(context.election.epoch);
  }

  #handleInitialVotersCommitted(): void {
    const context = this.#context;
    context.initialVotersCommitted = true;
    const { initial } = context.voters;
    // Persist the cluster id first, so that a crash between the two writes cannot leave a formed cluster without a cluster id.
    if (context.clusterId === undefined && initial !== undefined) {
      context.clusterId = clusterIdOf(initial);
      context.emit({ type: 'persistClusterId', clusterId: context.clusterId });
    }
    if (this.#persisted !== undefined) {
      // Keep the `--peers` list only on an initial voter, which uses the list to add missing voters. A broker that joined later never adds
      // its own peers as voters.
      const isBootstrapVoter = initial?.some((voter) => isSameReplica(voter, context.self)) ?? false;
      this.#persist(isBootstrapVoter && this.#canAddVoters() ? { named: this.addresses, founded: true } : undefined);
    }
  }

  /**
   * Whether the leader can add more voters. True if some brokers in `--peers` are not voters yet, and there are fewer than `maxVoters`
   * voters.
   */
  #canAddVoters(): boolean {
    return this.#context.voters.recorded.length < Math.min(this.brokerCount, this.#context.config.maxVoters);
  }

  #persist(formation: FormationState | undefined): void {
    this.#persisted = formation;
    this.#context.emit({ type: 'persistFormation', formation });
  }
}

/** Whether two addresses have the same port but different DNS names. This is typical of two brokers in one deployment. */
function isOtherName(one: Address, other: Address): boolean {
  return one.port === other.port && isDnsName(one.host) && isDnsName(other.host) && !isSameAddress(one, other);
}

function isFirstOccurrence(address: Address, index: number, all: readonly Address[]): boolean {
  return all.findIndex((other) => isSameAddress(other, address)) === index;
}

/**
 * Derives the cluster id from the initial voter set. Every broker has this voter set in its log, so all brokers derive the same cluster id.
 * Different clusters get different ids, because the directory ids of the voters are random.
 */
function clusterIdOf(initialVoters: readonly Voter[]): string {
  const content = sortById(initialVoters).map(({ id, directoryId, address }) => [id, directoryId, address.host, address.port]);
  for (let attempt = 0; ; attempt++) {
    const digest = createHash('sha256')
      .update(JSON.stringify([attempt, content]))
      .digest();
    const id = digest.subarray(0, 16).toString('base64url');
    if (!id.startsWith('-') && !reservedIds.includes(id)) return id;
  }
}
