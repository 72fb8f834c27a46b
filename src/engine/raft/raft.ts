import {
  type Address,
  type Clock,
  type Disk,
  formatAddress,
  ignoreError,
  isSameAddress,
  type Logger,
  NetworkError,
  type Platform,
  sleep,
  type Timer,
} from '#platform';
import { batchesIn, KafkaError, maxOffset } from '#protocol';
import type { AddRaftVoterRequest, AddRaftVoterResponseInput } from '#protocol/apis/add-raft-voter.ts';
import type { BeginQuorumEpochRequest, BeginQuorumEpochResponseInput } from '#protocol/apis/begin-quorum-epoch.ts';
import type { DescribeQuorumRequest, DescribeQuorumResponseInput } from '#protocol/apis/describe-quorum.ts';
import type { EndQuorumEpochRequest, EndQuorumEpochResponseInput } from '#protocol/apis/end-quorum-epoch.ts';
import type { FetchRequest, FetchResponseInput } from '#protocol/apis/fetch.ts';
import type { FetchSnapshotRequest, FetchSnapshotResponseInput } from '#protocol/apis/fetch-snapshot.ts';
import type { RemoveRaftVoterRequest, RemoveRaftVoterResponseInput } from '#protocol/apis/remove-raft-voter.ts';
import type { UpdateRaftVoterRequest, UpdateRaftVoterResponseInput } from '#protocol/apis/update-raft-voter.ts';
import type { VoteRequest, VoteResponseInput } from '#protocol/apis/vote.ts';
import { assertOffsetsInOrder, type Log, type LogDirectory, NoSpaceError } from '#storage';
import type { Peer, PeerClient } from '#transport';
import { DurationHistogram, isError, Semaphore } from '#util';
import { ClusterMismatchError } from './cluster-mismatch-error.ts';
import { CommitFeed, type CommittedRecords, type RaftListener } from './commit-feed.ts';
import { readBatchInfos } from './control-records.ts';
import { deliverLog } from './deliver-log.ts';
import { writeFormation } from './formation-file.ts';
import { isFullDisk, retryWhileDiskFull } from './full-disk.ts';
import { checkTruncationOfCommitted } from './lost-metadata.ts';
import { LostVoters } from './lost-voters.ts';
import { MetadataLogWriter } from './metadata-log-writer.ts';
import { unknownAddress } from './new-quorum.ts';
import { type OpenedLog, openLog } from './open-log.ts';
import { PeerRequests } from './peer-requests.ts';
import { PendingRequests } from './pending-requests.ts';
import { describeQuorum } from './quorum-description.ts';
import { writeElection } from './quorum-state.ts';
import { RaftNode } from './raft-node.ts';
import { writeRepair } from './repair-file.ts';
import * as served from './served-requests.ts';
import type { SnapshotStore } from './snapshot-store.ts';
import {
  defaultRaftConfig,
  type ElectionState,
  type EpochEnd,
  type LogView,
  type RaftConfig,
  type RaftEffect,
  type RaftEvent,
  type RaftRequest,
  type RaftResponse,
  type ReplicaKey,
  type SnapshotId,
  type Voter,
} from './types.ts';
import { findVoter, votingMembers } from './voters.ts';

/** Maximum time that a clean shutdown waits for responses to EndQuorumEpoch. */
const resignTimeoutMs = 1000;

export interface RaftOptions {
  readonly platform: Platform;
  readonly nodeId: number;
  readonly directoryId: string;
  readonly clusterId: string | undefined;
  /** Directory of the metadata log: `.../__cluster_metadata-0` */
  readonly directory: string;
  readonly logDirectory: LogDirectory;
  readonly advertised: Address;
  /** Addresses of the other brokers in --peers. */
  readonly peers: readonly Address[];
  readonly client: PeerClient;
  readonly config?: Partial<RaftConfig>;
  /** Called when this broker joins a cluster. Must write the cluster id to meta.properties before the promise resolves. */
  onClusterId(id: string): Promise<void>;
  /**
   * Called when this node has left the quorum, because its disk failed, an invariant was violated or its data belongs to another cluster.
   */
  readonly onFatal?: (error: Error) => void;
}

/**
 * The metadata log of one broker. Runs the RaftNode state machine and carries out its effects on the disk and the network. Events are
 * handled one at a time.
 */
export class Raft {
  readonly nodeId: number;
  readonly #clock: Clock;
  readonly #disk: Disk;
  readonly #logger: Logger;
  readonly #options: RaftOptions;
  readonly #config: RaftConfig;
  readonly #self: Voter;
  readonly #log: Log;
  readonly #logWriter: MetadataLogWriter;
  readonly #view: LogView;
  readonly #snapshots: SnapshotStore;
  readonly #node: RaftNode;
  readonly #peers: PeerRequests;
  readonly #feed: CommitFeed;
  readonly #events: RaftEvent[] = [];
  /** Effects that RaftNode has returned and that are not carried out yet. */
  #effects: RaftEffect[] = [];
  readonly #requests: PendingRequests;
  #isProvisional = false;
  /** Why the last request to a peer failed, by `host:port`. The entry of a peer is removed when the peer responds again. */
  readonly #unreachablePeers = new Map<string, string>();
  readonly #lostVoters = new LostVoters();
  /** Total time that this node has spent in slow writes of its election state (epoch, vote and leader). */
  #stalledMs = 0;
  #processing = false;
  #started = false;
  #closed = false;
  #timer: Timer | undefined;
  #timerAt = Number.POSITIVE_INFINITY;
  readonly #snapshotWrites = new Semaphore(1);
  /** The batch whose commit latency is being measured. Only one batch is measured at a time. */
  #commitSample: { readonly offset: bigint; readonly appendedAt: number } | undefined;
  /** Commit latency of the batches that this broker has appended as the leader. */
  readonly commitTimes = new DurationHistogram();

  /**
   * Opens or creates the metadata log, and reads the epoch and vote of this node.
   * @throws KafkaError or Error that names the file, if corrupt data cannot be restored from another broker
   */
  static async open(options: RaftOptions): Promise<Raft> {
    const { clusterId, directory, directoryId, logDirectory, nodeId: id, peers } = options;
    const { clock, disk } = options.platform;
    const logger = options.platform.log.child({ part: 'raft' });
    const opened = await openLog({ disk, clock, directory, logDirectory, self: { id, directoryId }, clusterId, peers, logger });
    const { formation } = opened;
    if (
      formation?.founded === false &&
      clusterId === undefined &&
      !formation.named.every((one) => options.peers.some((peer) => isSameAddress(one, peer)))
    ) {
      logger.warn(
        { remembered: formation.named, given: options.peers },
        'the cluster is already being formed with the previous --peers, ignoring the new list',
      );
    }
    return new Raft(options, { logger, ...opened });
  }

  private constructor(options: RaftOptions, parts: OpenedLog & { logger: Logger }) {
    const { clock, disk, random } = options.platform;
    this.#options = options;
    this.nodeId = options.nodeId;
    this.#clock = clock;
    this.#disk = disk;
    this.#logger = parts.logger;
    this.#config = { ...defaultRaftConfig, ...options.config };
    this.#self = { id: options.nodeId, directoryId: options.directoryId, address: options.advertised };
    this.#log = parts.log;
    this.#logWriter = new MetadataLogWriter({
      log: parts.log,
      clock,
      logger: parts.logger,
      isClosed: () => this.#closed,
      onFlushed: () => this.#dispatch({ type: 'flushed' }),
      onFlushFailed: (error) => this.#fail(error),
    });
    this.#snapshots = parts.snapshots;
    this.#view = parts.view;
    this.#node = new RaftNode({
      self: this.#self,
      peers: options.peers,
      clusterId: options.clusterId,
      election: parts.election,
      formation: parts.formation,
      voters: parts.voters,
      log: this.#view,
      config: this.#config,
      random: random.fork('raft'),
      now: clock.monotonic(),
      repairTarget: parts.repairTarget,
    });
    this.#requests = new PendingRequests({
      log: parts.log,
      snapshots: parts.snapshots,
      isLeader: (epoch) => this.#node.leaderState !== undefined && this.#node.epoch === epoch,
      onCorruption: (error) => this.#fail(error),
    });
    this.#peers = new PeerRequests(options.client, options.advertised);
    const position = parts.loaded?.id.endOffset ?? 0n;
    this.#feed = new CommitFeed({
      log: parts.log,
      position,
      clock,
      logger: parts.logger,
      failed: (error) => this.#fail(error),
    });
    if (parts.loaded !== undefined) this.#feed.push({ type: 'snapshot', snapshot: parts.loaded });
  }

  /** The leader of the metadata log. The id is -1 and the address undefined if this node knows no leader. */
  get leader(): { readonly leaderId: number; readonly leaderEpoch: number; readonly address: Address | undefined } {
    const { epoch: leaderEpoch, leader } = this.#node;
    return { leaderId: leader?.id ?? -1, leaderEpoch, address: leader?.address };
  }

  /** Id of the data directory. The broker id and the directory id together identify a voter (KIP-853). */
  get directoryId(): string {
    return this.#self.directoryId;
  }

  /** Cluster id; undefined until this broker has joined or formed a cluster. */
  get clusterId(): string | undefined {
    return this.#node.clusterId;
  }

  /** Why the last request to a peer failed, by `host:port`. Contains only peers that have not responded since. */
  get unreachablePeers(): ReadonlyMap<string, string> {
    return this.#unreachablePeers;
  }

  /** State name as in Kafka: leader, follower, observer, candidate, prospective, unattached or resigned. */
  get state(): string {
    const { stateName, voters } = this.#node;
    return stateName === 'follower' && findVoter(voters, this.#self) === undefined ? 'observer' : stateName;
  }

  /** Id of the broker that this node has voted for in the current epoch; -1 if it has not voted. */
  get votedFor(): number {
    return this.#node.votedFor?.id ?? -1;
  }

  /** Number of observers; undefined if this node is not the leader. */
  get observerCount(): number | undefined {
    return this.#node.leaderState?.progress.observers(this.#node.voters, this.#now()).length;
  }

  /** Ids of the voters that have not fetched within the fetch timeout. Empty unless this node is the leader. */
  get silentVoters(): readonly number[] {
    const { leaderState, voters } = this.#node;
    if (leaderState === undefined) return [];
    const since = this.#now() - this.#config.fetchTimeoutMs;
    const isSilent = (voter: Voter) => (leaderState.progress.of(voter)?.lastFetchMs ?? -1) < since;
    return voters.filter((voter) => voter.id !== this.nodeId && isSilent(voter)).map(({ id }) => id);
  }

  get isFormed(): boolean {
    return this.#node.clusterId !== undefined;
  }

  /**
   * Whether this node is replacing its corrupt metadata log with a copy of the leader's log. This node does not vote until the copy is
   * complete.
   */
  get isRepairing(): boolean {
    return this.#node.repairTarget !== undefined;
  }

  get highWatermark(): bigint {
    return this.#node.highWatermark;
  }

  /**
   * Whether the listeners have received the whole log, including a record of the current leader. If so, the listeners also have all records
   * that earlier leaders have committed.
   */
  get hasCaughtUp(): boolean {
    const { leader, epochOfLeader } = this.#node;
    return leader !== undefined && this.#view.lastEpoch === epochOfLeader && this.#feed.position >= this.logEndOffset;
  }

  /** The listeners have received all records below this offset. */
  get deliveredOffset(): bigint {
    return this.#feed.position;
  }

  get logEndOffset(): bigint {
    return this.#log.logEndOffset;
  }

  /** Describes the committed batch with this offset. If a snapshot has replaced that batch, describes the first batch of the log. */
  async findBatch(offset: bigint): Promise<Omit<CommittedRecords, 'records'> | undefined> {
    const fetchOffset = maxOffset(offset, this.#log.logStartOffset);
    const [batch] = batchesIn((await this.#log.read({ fetchOffset, upTo: this.highWatermark, maxBytes: 1 })).records);
    if (batch === undefined) return undefined;
    const { baseOffset, lastOffset, partitionLeaderEpoch: leaderEpoch, maxTimestamp } = batch;
    return { baseOffset, lastOffset, leaderEpoch, appendTimestamp: Number(maxTimestamp) };
  }

  /** Wall-clock time of the first record in the log; 0 if there is none. The cluster is at least that old. */
  async findFirstTimestamp(): Promise<number> {
    const { logStartOffset, logEndOffset } = this.#log;
    const [batch] = batchesIn((await this.#log.read({ fetchOffset: logStartOffset, upTo: logEndOffset, maxBytes: 1 })).records);
    return Number(batch?.maxTimestamp ?? 0);
  }

  /** The epoch of the last record, and the offset up to which this node knows the log to be committed. */
  get position(): { readonly lastEpoch: number; readonly committed: EpochEnd } {
    const { highWatermark: endOffset } = this;
    const epoch = this.#log.epochs.epochOf(endOffset - 1n) ?? this.#view.epochBeforeStart;
    return { lastEpoch: this.#view.lastEpoch, committed: { epoch, endOffset } };
  }

  /**
   * Whether this log lacks records that another node knows to be committed. @param committed the `committed` field of the other node's
   * {@link position}
   */
  lacks({ epoch, endOffset }: EpochEnd): boolean {
    if (endOffset <= this.#view.startOffset) return false;
    const own = this.#view.endOffsetForEpoch(epoch);
    return own.epoch !== epoch || own.endOffset < endOffset;
  }

  /**
   * The restriction that start-up puts on this node.
   * - deferred: it starts no election until {@link allowElection}; see {@link RaftConfig.defersAsOnlyVoter}.
   * - provisional: it leads as the only voter, but its log may be stale. Until {@link confirmLeadership}, it hides its epoch from nodes
   *   with later metadata. Those nodes would otherwise follow it, and stop when they had to truncate committed records.
   */
  get candidacy(): 'deferred' | 'provisional' | 'unrestricted' {
    if (this.#node.isElectionDeferred) return 'deferred';
    return this.#hidesEpoch ? 'provisional' : 'unrestricted';
  }

  allowElection({ isProvisional }: { readonly isProvisional: boolean }): void {
    this.#isProvisional = isProvisional;
    this.#dispatch({ type: 'allowElection' });
  }

  confirmLeadership(): void {
    this.#isProvisional = false;
  }

  /**
   * Reads the batches that follow `end`, the end of another node's log. Returns no batches unless the other log is a prefix of this log.
   */
  async readAfter(end: EpochEnd): Promise<Buffer> {
    const { logStartOffset, logEndOffset: upTo } = this.#log;
    if (end.endOffset <= logStartOffset || this.#log.epochs.epochOf(end.endOffset - 1n) !== end.epoch || end.endOffset >= upTo)
      return Buffer.alloc(0);
    const { records } = await this.#log.read({ fetchOffset: end.endOffset, upTo, maxBytes: 1 << 20 });
    // Return the batches only if the first one starts exactly at the end of the other node's log. That log can end in the middle of a local
    // batch, if a voter has reused an epoch after a restore from a backup.
    const [first] = batchesIn(records);
    return first?.baseOffset === end.endOffset ? records : Buffer.alloc(0);
  }

  /**
   * Appends the batches that an observer has read from its log with {@link readAfter}. Does nothing unless this node's election is still
   * deferred and no leader is known.
   */
  adopt(after: EpochEnd, bytes: Buffer): void {
    this.#dispatch({ type: 'adopt', after, batches: readBatchInfos(batchesIn(bytes)), bytes });
  }

  /** Records the directory id that a broker of this cluster currently uses; see {@link lostVoters}. */
  noteReplica(replica: ReplicaKey): void {
    this.#lostVoters.noteReplica(this.voters, replica);
  }

  /** Delivers the whole log to a listener, including uncommitted records. */
  async replay(listener: RaftListener): Promise<void> {
    await deliverLog(this.#log, { loaded: await this.#snapshots.loadLatest() }, listener, { clock: this.#clock, log: this.#logger });
  }

  /**
   * Whether this broker is a bootstrap voter that still waits for a broker in `--peers` to join. That broker did not respond when the
   * cluster was formed.
   */
  get isBootstrapping(): boolean {
    return this.#node.formation.addsLateBrokers;
  }

  /** The number of voters, including an uncommitted one. During the bootstrap, each broker in `--peers` counts. */
  get expectedVoterCount(): number {
    return Math.max(this.voters.length, this.isBootstrapping ? this.#node.formation.brokerCount : 0);
  }

  /** Whether the voters are still the bootstrap voters. */
  get hasInitialVoters(): boolean {
    return this.#node.hasInitialVoters;
  }

  /** The peer addresses that have not responded recently. This broker waits for them before it forms a cluster. */
  get silentAddresses(): readonly Address[] {
    return this.#node.formation.silentAddresses;
  }

  /** The latest voter set in the log. Also contains voters that were removed but will be added again automatically. */
  get recordedVoters(): readonly Voter[] {
    return this.#node.recordedVoters;
  }

  /** The latest voter set in the log, committed or not. */
  get voters(): readonly Voter[] {
    return this.#node.voters;
  }

  /**
   * The latest voter set known to be committed. Also contains voters that were removed but will be added again automatically; see
   * {@link Voter.awaited}.
   */
  get committedVoters(): readonly Voter[] {
    return this.#node.committedVoters;
  }

  /** Whether this node can vote: the committed voter set contains it, and its log is intact. */
  get isVoter(): boolean {
    return !this.isRepairing && findVoter(votingMembers(this.committedVoters), this.#self) !== undefined;
  }

  /** Voters whose disk was lost or replaced, as far as this node has seen. */
  get lostVoters(): readonly Voter[] {
    return this.#lostVoters.findLostVoters(this.voters);
  }

  /**
   * Adds a listener for committed records, snapshots and leader changes. Call this before {@link start}. Listeners are called synchronously
   * and in order.
   */
  addListener(listener: RaftListener): void {
    this.#feed.add(listener);
  }

  /** Joins the quorum. */
  start(): void {
    this.#started = true;
    this.#feed.run();
    this.#dispatch({ type: 'tick' });
  }

  /**
   * Resigns if this node is the leader, then leaves the quorum. Does not close the metadata log, because the LogDirectory closes all logs.
   */
  async shutdown(): Promise<void> {
    if (this.#closed) return;
    this.#dispatch({ type: 'resign', epoch: undefined, shutdown: true });
    const deadline = this.#clock.monotonic() + resignTimeoutMs;
    while (!this.#closed && this.#node.isResigning && this.#clock.monotonic() < deadline) await sleep(this.#clock, 5);
    this.#close();
    await this.#snapshotWrites.idle();
  }

  /**
   * Appends one atomic batch to the metadata log. Returns the offset of its last record.
   * @throws KafkaError NOT_CONTROLLER if this node is not the leader of `leaderEpoch`
   */
  append(leaderEpoch: number, records: readonly Buffer[]): bigint {
    if (records.length === 0) throw new KafkaError('INVALID_RECORD', 'A metadata batch must contain at least one record.');
    if (this.#closed || this.#effects.length > 0) throw new KafkaError('NOT_CONTROLLER');
    const { effects, lastOffset } = this.#node.append(leaderEpoch, records, this.#now());
    const failure = this.#executeAppend(effects);
    if (failure !== undefined) {
      // If the disk is full, nothing was appended, and the caller can retry.
      if (!(failure instanceof NoSpaceError)) this.#fail(failure);
      throw failure;
    }
    if (lastOffset >= this.#node.highWatermark) this.#commitSample ??= { offset: lastOffset, appendedAt: this.#clock.monotonic() };
    this.#setTimer();
    return lastOffset;
  }

  /** Gives up leadership if this node is still the leader of `leaderEpoch`. */
  resign(leaderEpoch: number): void {
    this.#dispatch({ type: 'resign', epoch: leaderEpoch, shutdown: false });
  }

  /**
   * Writes a snapshot of all records up to and including `lastContainedOffset`, which must be committed. Then deletes all snapshots except
   * the latest two. Also deletes the log records that both of these snapshots cover.
   * @param records read later, in steps. Must not change until the promise resolves.
   */
  createSnapshot(
    lastContainedOffset: bigint,
    lastContainedEpoch: number,
    lastContainedTimestamp: number,
    records: Iterable<Buffer>,
  ): Promise<void> {
    const endOffset = lastContainedOffset + 1n;
    if (endOffset > this.#node.highWatermark) {
      return Promise.reject(
        new KafkaError(
          'INVALID_REQUEST',
          `Cannot create a snapshot up to offset ${lastContainedOffset}, because this offset is not committed.`,
        ),
      );
    }
    const voters = this.#node.votersAsOf(endOffset);
    return this.#snapshotWrites.run(() =>
      this.#writeSnapshot({ endOffset, epoch: lastContainedEpoch }, lastContainedTimestamp, voters, records),
    );
  }

  async vote(request: VoteRequest): Promise<VoteResponseInput> {
    return served.buildVoteResponse(await this.#handleRequest(served.readVoteRequest(request), 'vote'));
  }

  async beginQuorumEpoch(request: BeginQuorumEpochRequest): Promise<BeginQuorumEpochResponseInput> {
    return served.buildQuorumEpochResponse(await this.#handleRequest(served.readBeginQuorumEpochRequest(request), 'beginQuorumEpoch'));
  }

  async endQuorumEpoch(request: EndQuorumEpochRequest): Promise<EndQuorumEpochResponseInput> {
    return served.buildQuorumEpochResponse(await this.#handleRequest(served.readEndQuorumEpochRequest(request), 'endQuorumEpoch'));
  }

  async fetch(request: FetchRequest): Promise<FetchResponseInput> {
    return served.buildFetchResponse(await this.#handleRequest(served.readFetchRequest(request), 'fetch'));
  }

  async fetchSnapshot(request: FetchSnapshotRequest): Promise<FetchSnapshotResponseInput> {
    return served.buildFetchSnapshotResponse(await this.#handleRequest(served.readFetchSnapshotRequest(request), 'fetchSnapshot'));
  }

  async describeQuorum(request: DescribeQuorumRequest): Promise<DescribeQuorumResponseInput> {
    const now = { wall: this.#clock.now(), monotonic: this.#now() };
    return describeQuorum(request, this.#node, this.#view, this.#self, now);
  }

  /**
   * Tells an observer that this node is the leader, and ignores the response. An observer cannot find the leader by itself if all voters
   * were replaced while the observer was down.
   */
  announceLeader({ id, directoryId, address }: Voter): void {
    if (this.#node.leaderState === undefined || this.#hidesEpoch) return;
    const leader = { epoch: this.#node.epoch, leaderId: this.nodeId, leaderAddress: this.#self.address };
    const request = { type: 'beginQuorumEpoch', clusterId: this.clusterId ?? null, ...leader, voter: { id, directoryId } } as const;
    this.#peers.send({ id, address }, request, this.#config.requestTimeoutMs).catch(ignoreError);
  }

  async addRaftVoter(request: AddRaftVoterRequest): Promise<AddRaftVoterResponseInput> {
    return served.buildVoterChangeResponse(await this.#handleRequest(served.readAddVoterRequest(request), 'addVoter'));
  }

  async removeRaftVoter(request: RemoveRaftVoterRequest): Promise<RemoveRaftVoterResponseInput> {
    return served.buildVoterChangeResponse(await this.#handleRequest(served.readRemoveVoterRequest(request), 'removeVoter'));
  }

  async updateRaftVoter(request: UpdateRaftVoterRequest): Promise<UpdateRaftVoterResponseInput> {
    return served.buildUpdateVoterResponse(await this.#handleRequest(served.readUpdateVoterRequest(request), 'updateVoter'));
  }

  get #hidesEpoch(): boolean {
    return this.#isProvisional && this.voters.length === 1;
  }

  /** The data directory. */
  get #root(): string {
    return this.#options.logDirectory.path;
  }

  /** Carries out the effects of an append synchronously. If the append fails, still sends the responses to waiting fetches. */
  #executeAppend(effects: readonly RaftEffect[]): unknown {
    let failure: unknown;
    for (const effect of effects) {
      try {
        void this.#execute(effect);
      } catch (error) {
        failure ??= error;
      }
    }
    return failure;
  }

  #handleRequest<T extends RaftResponse['type']>(request: RaftRequest, _type: T): Promise<Extract<RaftResponse, { type: T }>> {
    if (this.#closed || !this.#started || (this.#hidesEpoch && this.#mayKnowMore(request)))
      return Promise.reject(new KafkaError('BROKER_NOT_AVAILABLE', 'This broker is not part of the metadata quorum.'));
    return this.#requests.open((requestId) => this.#dispatch({ type: 'request', requestId, request }));
  }

  #mayKnowMore(request: RaftRequest): boolean {
    if (request.type === 'fetch') return this.lacks({ epoch: request.lastFetchedEpoch, endOffset: request.fetchOffset });
    return ['vote', 'beginQuorumEpoch', 'endQuorumEpoch', 'updateVoter'].includes(request.type);
  }

  #dispatch(event: RaftEvent): void {
    if (this.#closed) return;
    this.#events.push(event);
    if (!this.#processing) this.#processEvents();
  }

  /** Passes the queued events to RaftNode and carries out its effects. Runs synchronously until an effect must wait for I/O. */
  #processEvents(): void {
    this.#processing = true;
    try {
      while (!this.#closed) {
        const effect = this.#effects.shift();
        if (effect !== undefined) {
          const pending = this.#execute(effect);
          if (pending === undefined) continue;
          pending.then(
            () => this.#processEvents(),
            (error: unknown) => this.#fail(error),
          );
          return;
        }
        assertOffsetsInOrder(this.#log);
        // Listeners may append records, so call them only after all effects of earlier events are carried out.
        this.#feed.run();
        const event = this.#events.shift();
        if (event === undefined) break;
        this.#effects = [...this.#node.step(event, this.#now())];
      }
    } catch (error) {
      this.#fail(error);
    }
    this.#processing = false;
    this.#setTimer();
  }

  #setTimer(): void {
    const at = this.#closed || !this.#started ? Number.POSITIVE_INFINITY : this.#node.deadline;
    if (at === this.#timerAt) return;
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerAt = at;
    if (at === Number.POSITIVE_INFINITY) return;
    this.#timer = this.#clock.after(Math.max(0, at - this.#now()), () => {
      this.#timerAt = Number.POSITIVE_INFINITY;
      this.#dispatch({ type: 'tick' });
    });
  }

  /** Carries out an effect of RaftNode, such as an append or a request. Returns a promise if the next effect must wait for it. */
  #execute(effect: RaftEffect): Promise<void> | undefined {
    switch (effect.type) {
      case 'persistElection':
        return this.#retryWhileDiskFull(() => this.#writeElection(effect.election));
      case 'persistFormation': {
        const written = this.#retryWhileDiskFull(() => writeFormation(this.#disk, this.#options.directory, effect.formation));
        if (effect.formation?.founded === false) return written;
        // Do not wait for this write of `formation.json`: no later effect depends on it, and waiting would delay commits.
        written.catch((error: unknown) => this.#fail(error));
        return undefined;
      }
      case 'persistClusterId':
        this.#logger.info({ clusterId: effect.clusterId }, 'joined the cluster');
        return this.#retryWhileDiskFull(() => this.#options.onClusterId(effect.clusterId));
      case 'appendControl':
        return this.#logWriter.appendControl(effect.epoch, effect.records);
      case 'appendData':
        this.#logWriter.appendData(effect.epoch, effect.records);
        return undefined;
      case 'appendFetched':
        return this.#logWriter.appendFetched(effect);
      case 'truncate':
        if (effect.offset >= this.#log.highWatermark) return this.#logWriter.truncate(effect.offset);
        return checkTruncationOfCommitted(this.#log, effect.offset, this.leader.leaderId).then(() =>
          this.#logWriter.truncate(effect.offset),
        );
      case 'flush':
        this.#logWriter.flush();
        return undefined;
      case 'send':
        this.#send(effect.requestId, { id: effect.expectedId, address: effect.to }, effect.request);
        return undefined;
      case 'respond':
        this.#requests.respond(effect.requestId, effect.response);
        return undefined;
      case 'highWatermark':
        this.#log.highWatermark = effect.offset;
        this.#observeCommitLatency(effect.offset);
        this.#feed.push({ type: 'commit', upTo: effect.offset });
        return undefined;
      case 'leaderChange':
        if (effect.leaderId === -1) this.#logger.info({ epoch: effect.epoch }, 'the metadata log has no leader');
        else this.#logger.info({ leader: effect.leaderId, epoch: effect.epoch }, 'the metadata log has a new leader');
        this.#commitSample = undefined;
        this.#feed.push({ type: 'leader', leaderId: effect.leaderId, leaderEpoch: effect.epoch });
        return undefined;
      case 'writeSnapshot':
        this.#snapshots.writeDownloadedChunk(effect.snapshot, effect.position, effect.bytes);
        return undefined;
      case 'finishSnapshot':
        void this.#finishSnapshot(effect.snapshot);
        return undefined;
      case 'repaired':
        this.#logger.info({}, 'the metadata log is repaired; this broker is allowed to vote in controller elections again');
        return this.#retryWhileDiskFull(() => writeRepair(this.#disk, this.#root, undefined));
      case 'installSnapshot':
        return this.#installSnapshot(effect.snapshot);
      case 'fatal':
        this.#fail(new ClusterMismatchError(effect.message));
        return undefined;
    }
  }

  /**
   * Returns the current time for RaftNode, minus the time spent in slow writes of the election state. Without this correction, a request
   * could time out during a slow write, before it is even sent.
   */
  #now(): number {
    return this.#clock.monotonic() - this.#stalledMs;
  }

  async #writeElection(election: ElectionState): Promise<void> {
    const startedAt = this.#clock.monotonic();
    await writeElection({ disk: this.#disk, directory: this.#options.directory, root: this.#root }, election);
    const tookMs = Math.floor(this.#clock.monotonic() - startedAt);
    if (tookMs > this.#config.electionTimeoutMs / 4) this.#stalledMs += tookMs;
  }

  #observeCommitLatency(highWatermark: bigint): void {
    if (this.#commitSample === undefined || highWatermark <= this.#commitSample.offset) return;
    this.commitTimes.observe(this.#clock.monotonic() - this.#commitSample.appendedAt);
    this.#commitSample = undefined;
  }

  #retryWhileDiskFull(write: () => Promise<void>): Promise<void> {
    return retryWhileDiskFull(write, { clock: this.#clock, logger: this.#logger, shouldRetry: () => !this.#closed });
  }

  #send(requestId: number, peer: Peer, request: RaftRequest): void {
    const to = peer.address;
    const waitMs = request.type === 'fetch' ? request.maxWaitMs : 0;
    this.#peers.send(peer, request, waitMs + this.#config.requestTimeoutMs).then(
      (response) => {
        this.#unreachablePeers.delete(formatAddress(to));
        this.#lostVoters.handleResponse(this.voters, request, response, to);
        this.#dispatch({ type: 'response', requestId, response });
      },
      (error: unknown) => {
        if (!isSameAddress(to, unknownAddress)) this.#unreachablePeers.set(formatAddress(to), (error as Error).message);
        // Reconnect to a peer that reports another cluster id. That peer had no cluster id when the connection was verified, and has joined
        // another cluster since then.
        if (error instanceof KafkaError && error.errorName === 'INCONSISTENT_CLUSTER_ID') this.#options.client.renewConnections(peer);
        const refused = error instanceof NetworkError && error.code === 'ECONNREFUSED';
        this.#logger.debug({ to, type: request.type, error: (error as Error).message }, 'a Raft request to another broker failed');
        this.#dispatch({ type: 'failed', requestId, refused });
      },
    );
  }

  async #finishSnapshot(snapshot: { endOffset: bigint; epoch: number }): Promise<void> {
    try {
      const content = await this.#snapshots.completeDownload(snapshot);
      if (content === undefined) this.#dispatch({ type: 'snapshotCorrupt', snapshot });
      else this.#dispatch({ type: 'snapshotReady', snapshot, voters: content.voters });
    } catch (error) {
      this.#fail(error);
    }
  }

  async #installSnapshot(id: { endOffset: bigint; epoch: number }): Promise<void> {
    const snapshot = await this.#snapshots.read(id);
    await this.#log.truncateFullyAndStartAt(id.endOffset);
    this.#log.highWatermark = id.endOffset;
    this.#feed.push({ type: 'snapshot', snapshot });
    await this.#snapshots.deleteOldSnapshots();
  }

  async #writeSnapshot(id: SnapshotId, lastContainedTimestamp: number, voters: readonly Voter[], records: Iterable<Buffer>): Promise<void> {
    if (this.#closed || (this.#snapshots.latest?.endOffset ?? -1n) >= id.endOffset) return;
    try {
      await this.#snapshots.create(id, { lastContainedLogTimestamp: lastContainedTimestamp, voters, records }, this.#clock);
      const oldest = await this.#snapshots.deleteOldSnapshots();
      if (oldest !== undefined && oldest.endOffset > this.#log.logStartOffset) await this.#log.incrementLogStartOffset(oldest.endOffset);
    } catch (error) {
      // No data is lost if the snapshot cannot be written, because old log records are deleted only after a successful snapshot.
      if (!isFullDisk(error)) this.#fail(error);
      throw error;
    }
  }

  /** Leaves the quorum until the next start of the broker. Called after a disk failure or a violated invariant, which are not retriable. */
  #fail(error: unknown): void {
    if (this.#closed) return;
    const isUnexpected = isError(error) && !(error instanceof ClusterMismatchError);
    this.#logger.error(
      { error: isUnexpected ? (error.stack ?? error.message) : String(error) },
      'fatal error, leaving the metadata quorum',
    );
    this.#close();
    this.#options.onFatal?.(isError(error) ? error : new Error(String(error)));
  }

  #close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#feed.close();
    this.#events.length = 0;
    this.#effects.length = 0;
    this.#requests.rejectAll();
  }
}
