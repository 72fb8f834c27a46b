import assert from 'node:assert/strict';
import { type Random, SeededRandom } from '#platform';
import type { SimulatedBatch, SimulatedSnapshot } from '#raft/testing-log.ts';
import { defaultRaftConfig, type RaftRequest, type RaftResponse, type SnapshotId, type Voter } from '#raft/types.ts';
import { findVoter, majorityOf, votingMembers } from '#raft/voters.ts';
import { ActionQueue } from './action-queue.ts';
import { HostileBroker, hostileAddress } from './hostile-broker.ts';
import { InvariantChecker } from './invariant-checker.ts';
import { emptyDisk, type SimulatedDisk } from './simulated-disk.ts';
import { type Mutation, type SimulatedEnvironment, SimulatedNode } from './simulated-node.ts';
import { VoterSets } from './voter-sets.ts';

export interface SimulationOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Duration of the phase with faults, in simulated milliseconds. */
  readonly faultsMs?: number;
  /** Number of brokers that start only after the faults have ended. */
  readonly absent?: number;
  readonly mutation?: Mutation;
  /** Whether to add and remove voters, as an operator would. */
  readonly changes?: boolean;
  /** Whether to corrupt logs and replace disks. A majority always keeps its data. */
  readonly damage?: boolean;
  /** Whether to replace all disks, one at a time, after the faults have ended. */
  readonly replaceAllDisks?: boolean;
  /** Whether a hostile non-voter sends requests to all nodes, also after the other faults have ended. */
  readonly hostile?: boolean;
  /** Receives one line per event. */
  readonly trace?: ((line: string) => void) | undefined;
}

/**
 * Deterministic simulation of several RaftNodes with network faults, crashes and disk failures. Checks the invariants of Raft in each step.
 */
export class SimulatedCluster implements SimulatedEnvironment {
  now = 0;
  readonly random: Random;
  readonly invariants = new InvariantChecker();
  /** New brokers wait less than in production, so that most of a short run has a cluster. */
  readonly config = { ...defaultRaftConfig, formationGraceMs: 400 };
  readonly nodes: (SimulatedNode | undefined)[];
  readonly #disks: SimulatedDisk[];
  readonly #actions = new ActionQueue();
  readonly #options: SimulationOptions;
  readonly #snapshots = new Map<string, SimulatedSnapshot>();
  readonly #cutLinks = new Set<string>();
  /** The disk that each broker had before its last disk replacement. */
  readonly #previousDisks = new Map<number, SimulatedDisk>();
  /** Batches that were on deleted logs and replaced disks, by directory id. */
  readonly #lostBatches = new Map<string, SimulatedBatch[]>();
  readonly #pending = new Map<number, { readonly from: SimulatedNode; readonly requestId: number; readonly to: number }>();
  readonly #hostileBroker: HostileBroker;
  #nextPending = 1;
  #starts = 0;
  #replaced = 0;
  #content = 0;
  #lossPercent = 0;
  #hasHealed = false;
  steps = 0;

  constructor(options: SimulationOptions) {
    this.#options = options;
    this.random = new SeededRandom(options.seed);
    this.#hostileBroker = new HostileBroker(this.random);
    this.nodes = Array.from({ length: options.nodes }, () => undefined);
    this.#disks = Array.from({ length: options.nodes }, (_, index) => emptyDisk(`directory-of-${index + 1}`));
  }

  after(delayMs: number, action: () => void): void {
    this.#actions.push(this.now + delayMs, action);
  }

  nextContent(): string {
    return `#${this.#content++}`;
  }

  snapshotOf(id: SnapshotId): SimulatedSnapshot {
    const snapshot = this.#snapshots.get(`${id.endOffset}-${id.epoch}`);
    assert(snapshot !== undefined, 'the snapshot does not exist');
    return snapshot;
  }

  start(index: number): void {
    if (this.nodes[index]?.alive === true) return;
    this.#starts++;
    const disk = this.#disks[index]!;
    this.trace(() => `${index + 1} starts on ${disk.directoryId}${disk.repairTarget === undefined ? '' : ', with a log to repair'}`);
    const others = this.#addresses().filter((address) => address.port !== index);
    // Sometimes restart with other --peers while the cluster is being formed. The node must still use the original list.
    const isForming = disk.clusterId === undefined && disk.election.epoch > 0;
    const peers = isForming && this.random.below(2) === 0 ? others.filter(() => this.random.below(2) === 0) : others;
    this.nodes[index] = new SimulatedNode(this, this.#voter(index), peers, disk, this.#options.mutation ?? {});
  }

  crash(index: number): void {
    const node = this.nodes[index];
    if (node?.alive !== true) return;
    this.trace(() => `${index + 1} crashes as ${node.core.stateName} in epoch ${node.core.epoch}`);
    this.#disks[index] = node.crash();
  }

  /** Crashes a node and corrupts its log. When the node restarts, its log is empty and must be repaired. */
  damage(index: number): void {
    this.crash(index);
    const disk = this.#disks[index]!;
    const { epoch } = disk.election;
    const before = disk.repairTarget?.endOffset ?? 0n;
    // Sometimes the whole log directory is lost, so the flushed offset is unknown.
    const endOffset = this.random.below(4) === 0 ? 2n ** 63n - 1n : disk.flushedOffset > before ? disk.flushedOffset : before;
    this.trace(() => `the log of ${index + 1} becomes corrupt in epoch ${epoch}, the repair target is offset ${endOffset}`);
    this.#rememberLostBatches(index);
    const lost = [...disk.lost, ...disk.log.batches];
    this.#disks[index] = { ...disk, log: emptyDisk('').log, flushedOffset: 0n, repairTarget: { epoch, endOffset }, lost };
  }

  /** Replaces a broker's disk with an empty one. */
  replaceDisk(index: number): void {
    this.crash(index);
    this.#rememberLostBatches(index);
    this.trace(() => `the disk of ${index + 1} is replaced`);
    this.#previousDisks.set(index, this.#disks[index]!);
    this.#disks[index] = emptyDisk(`directory-of-${index + 1}-${++this.#replaced}`);
  }

  /** Restores the previous disk of a broker, as when a container moves back to its former host. */
  restorePreviousDisk(index: number): void {
    const previousDisk = this.#previousDisks.get(index);
    assert(previousDisk !== undefined, `the disk of broker ${index + 1} was never replaced`);
    this.crash(index);
    this.#rememberLostBatches(index);
    this.trace(() => `${index + 1} gets its previous disk back`);
    this.#previousDisks.set(index, this.#disks[index]!);
    this.#disks[index] = previousDisk;
  }

  /**
   * Remembers the batches of a lost disk. The node had flushed and acknowledged these batches, so they still count as replicated to this
   * node.
   */
  #rememberLostBatches(index: number): void {
    const { directoryId, log } = this.#disks[index]!;
    this.#lostBatches.set(directoryId, [...(this.#lostBatches.get(directoryId) ?? []), ...log.batches]);
  }

  trace(line: () => string): void {
    this.#options.trace?.(`${this.now.toFixed(1).padStart(9)}  ${line()}`);
  }

  send(from: SimulatedNode, requestId: number, to: { port: number }, request: RaftRequest): void {
    const copies = this.#lossPercent > 0 && this.random.below(20) === 0 ? 2 : 1;
    for (let copy = 0; copy < copies; copy++) {
      if (this.#isMessageLost(from.self.address.port, to.port)) continue;
      this.after(this.#randomDelay(), () => this.#deliver(from, requestId, to.port, request));
    }
  }

  respond(from: SimulatedNode, requestId: number, response: RaftResponse): void {
    const pending = this.#pending.get(requestId);
    this.#pending.delete(requestId);
    if (pending === undefined || this.#isMessageLost(from.self.address.port, pending.from.self.address.port)) return;
    this.after(this.#randomDelay(), () => pending.from.handle({ type: 'response', requestId: pending.requestId, response }));
  }

  /** Checks that a leader commits only records that a majority has flushed (R8). */
  checkLeaderCommit(node: SimulatedNode): void {
    const highWatermark = node.core.highWatermark;
    const last = node.log.batches.findLast((batch) => batch.lastOffset < highWatermark);
    if (last === undefined) return;
    assert(last.epoch === node.core.epoch, `${node.self.id} commits a batch of old epoch ${last.epoch} in epoch ${node.core.epoch} (R8)`);
    // Use the voter set in the log. The RaftNode may already use the voter set of a VotersRecord that is not in the log yet.
    const { voters } = node.log;
    const holders = voters.filter((voter) => {
      const other = this.nodes[voter.address.port];
      const disk = this.#disks[voter.address.port]!;
      if (this.#lostBatches.get(voter.directoryId)?.some(({ content }) => content === last.content)) return true;
      if (other === undefined || disk.directoryId !== voter.directoryId) return false;
      if ((other.alive ? other.log : disk.log).startOffset > last.lastOffset) return true;
      return other.alive ? other.log.isDurable(last) : disk.log.batches.some(({ content }) => content === last.content);
    }).length;
    const needed = !this.invariants.initialVotersCommitted ? majorityOf(this.#options.nodes) : majorityOf(voters.length);
    assert(
      holders >= needed,
      `broker ${node.self.id} commits up to offset ${highWatermark}, flushed on ${holders} voters instead of at least ${needed} (R8)`,
    );
  }

  /** Advances the simulated time and runs the scheduled actions. */
  run(untilMs: number, until: () => boolean = () => false): void {
    for (;;) {
      const next = this.#actions.pop();
      if (next === undefined) break;
      if (next.at > untilMs || until()) {
        this.#actions.push(next.at, next.action);
        break;
      }
      this.now = Math.max(this.now, next.at);
      this.steps++;
      next.action();
    }
    if (!until()) this.now = Math.max(this.now, untilMs);
  }

  /** Runs a client that appends records while random faults happen. */
  runWithFaults(): void {
    const { absent = 0, faultsMs = 20_000, nodes } = this.#options;
    const { random } = this;
    this.#lossPercent = random.below(3) === 0 ? 0 : random.below(15);
    const present = nodes - absent;
    for (let index = 0; index < present; index++) this.after(random.below(random.below(2) === 0 ? 50 : 3000), () => this.start(index));
    const act = () => {
      if (this.now > faultsMs) return;
      const index = random.below(present);
      const action = random.below(100);
      if (action < 6 && this.#options.damage === true) this.#damageDisk(index);
      else if (action < 25) this.crash(index);
      else if (action < 60) this.start(index);
      else if (action < 70) this.#partition(index);
      else if (action < 80) this.healLinks();
      else if (action < 88) this.snapshot(index);
      else if (action < 95 && this.#options.changes === true) this.#changeVotersAndCrash(index);
      else this.append();
      this.after(random.below(action < 60 ? 800 : 300), act);
    };
    const write = () => {
      if (this.now > faultsMs) return;
      this.append();
      this.after(random.below(400), write);
    };
    if (this.isAttacked) this.attack();
    this.after(200, act);
    this.after(200, write);
    this.run(faultsMs);
  }

  /** Sends requests of a hostile non-voter to all nodes from now on, and checks that the epochs grow only slowly (R15). */
  attack(): void {
    // Each start allows one jump by an unknown voter and one skip. Then each node allows 10 epochs per second. Elections add a few more.
    const maxEpoch = this.#starts * 11_000 + (this.now / 1000) * 20 * this.nodes.length;
    // A node cannot tell the attacker from a voter that it does not know. An election that needs such a node completes without the attack.
    const voterSets = new Set(this.runningNodes.map(({ core }) => core.voters.map(({ id }) => id).join()));
    const pauses = this.#hasHealed && this.leader === undefined && voterSets.size > 1;
    for (const node of pauses ? [] : this.runningNodes) {
      assert(node.core.epoch <= maxEpoch, `a non-voter has raised the epoch of broker ${node.self.id} to ${node.core.epoch} (R15)`);
      node.handle({ type: 'request', requestId: this.#nextPending++, request: this.#hostileBroker.requestFor(node) });
    }
    this.after(1 + this.random.below(100), () => this.attack());
  }

  get isAttacked(): boolean {
    return this.#options.hostile === true;
  }

  /** Adds or removes a voter, and then often crashes a node. */
  #changeVotersAndCrash(index: number): void {
    this.changeVoters(index);
    const crashSoon = (victim: number) => this.after(this.random.below(30), () => this.#hasHealed || this.crash(victim));
    if (this.random.below(2) === 0) crashSoon(index);
    if (this.random.below(4) === 0) crashSoon(this.random.below(this.nodes.length));
  }

  /** Appends a record on each node that considers itself the leader. */
  append(): void {
    for (const node of this.nodes) node?.append(this.nextContent());
  }

  /** Ends all network faults and starts all nodes. */
  heal(options: { absent?: number } = {}): void {
    this.#hasHealed = true;
    this.#lossPercent = 0;
    this.healLinks();
    for (let index = 0; index < this.nodes.length - (options.absent ?? 0); index++) this.start(index);
  }

  get runningNodes(): readonly SimulatedNode[] {
    return this.nodes.filter((node) => node?.alive === true) as SimulatedNode[];
  }

  get leader(): SimulatedNode | undefined {
    return this.runningNodes.filter((node) => node.core.isEstablishedLeader).sort((a, b) => b.core.epoch - a.core.epoch)[0];
  }

  /** Whether all running nodes follow one leader and have the same, fully committed log. Only observers may be in a later epoch. */
  get hasConverged(): boolean {
    const { leader } = this;
    if (leader === undefined) return false;
    return this.runningNodes.every(({ core, log, self }) => {
      // Such an observer cannot finish a repair either, because a repair ends with a leader of the node's epoch.
      const isObserverInLaterEpoch = core.epoch > leader.core.epoch && findVoter(leader.core.voters, self) === undefined;
      return (
        core.clusterId !== undefined &&
        core.leader?.id === leader.self.id &&
        (isObserverInLaterEpoch || (core.epoch === leader.core.epoch && core.repairTarget === undefined)) &&
        core.highWatermark === leader.log.endOffset &&
        log.endOffset === leader.log.endOffset
      );
    });
  }

  /** Describes the state of all nodes, for error messages. */
  describe(): string {
    return this.nodes
      .map((node, index) => {
        if (node?.alive !== true) return `${index}: down`;
        const { core, log } = node;
        return `${index}: ${core.stateName} epoch ${core.epoch} log ${log.startOffset}..${log.endOffset} hw ${core.highWatermark} voters ${core.recordedVoters.map(({ awaited, id }) => (awaited === true ? `(${id})` : id))} cluster ${core.clusterId}${core.repairTarget === undefined ? '' : ' repairing'}`;
      })
      .join('\n');
  }

  snapshot(index: number): void {
    const node = this.nodes[index];
    if (node?.alive !== true) return;
    node.snapshot();
    const { snapshot } = node.log;
    if (snapshot !== undefined) this.#snapshots.set(`${snapshot.endOffset}-${snapshot.epoch}`, snapshot);
  }

  #deliver(from: SimulatedNode, requestId: number, to: number, request: RaftRequest): void {
    if (to === hostileAddress.port) {
      if (request.type === 'fetch') from.handle({ type: 'response', requestId, response: this.#hostileBroker.responseFor(from) });
      return;
    }
    const node = this.nodes[to];
    if (node?.alive !== true) {
      this.after(this.#randomDelay(), () => from.handle({ type: 'failed', requestId, refused: true }));
      return;
    }
    const id = this.#nextPending++;
    this.#pending.set(id, { from, requestId, to });
    node.requests.set(id, request);
    node.handle({ type: 'request', requestId: id, request });
  }

  #randomDelay(): number {
    const { random } = this;
    return random.below(30) === 0 && this.#lossPercent > 0 ? random.below(1500) : 0.1 + random.below(4);
  }

  #isMessageLost(from: number, to: number): boolean {
    return this.#cutLinks.has(`${from}>${to}`) || (this.#lossPercent > 0 && this.random.below(100) < this.#lossPercent);
  }

  /** Cuts the links between a node and some of the other nodes, in one or both directions. */
  #partition(index: number): void {
    this.trace(() => `${index + 1} is cut off from others`);
    for (let other = 0; other < this.nodes.length; other++) {
      if (other === index || this.random.below(3) === 0) continue;
      this.#cutLinks.add(`${index}>${other}`);
      if (this.random.below(4) > 0) this.#cutLinks.add(`${other}>${index}`);
    }
  }

  /** Partitions the network: cuts all links between the nodes in `side` and the other nodes. Heals all links within each side. */
  split(side: readonly number[]): void {
    this.healLinks();
    this.trace(() => `${side.map((index) => index + 1)} are cut off from the others`);
    for (const index of side) {
      for (let other = 0; other < this.nodes.length; other++) {
        if (!side.includes(other)) this.#cutLinks.add(`${index}>${other}`).add(`${other}>${index}`);
      }
    }
  }

  healLinks(): void {
    if (this.#cutLinks.size > 0) this.trace(() => 'all cuts are healed');
    this.#cutLinks.clear();
  }

  /** Corrupts a log or replaces a disk. If a majority of the voters would lose their data, only crashes the node. */
  #damageDisk(index: number): void {
    const sets = new VoterSets(this.nodes, this.#disks);
    if (!this.invariants.initialVotersCommitted || !sets.canLoseDisk(index)) this.crash(index);
    else if (this.#previousDisks.get(index)?.clusterId !== undefined && this.random.below(2) === 0) this.restorePreviousDisk(index);
    else if (this.random.below(2) === 0) this.damage(index);
    // Do not replace a majority of the disks: brokers with empty disks would form a new cluster (see docs/internals/raft.md).
    else if (sets.emptyDisks + 1 < majorityOf(this.nodes.length)) this.replaceDisk(index);
    else this.crash(index);
  }

  /** Asks the leader to add this broker as a voter, or to remove it if it is already a voter. */
  changeVoters(index: number): void {
    const voter = this.#voter(index);
    const { leader } = this;
    if (leader === undefined || this.#disks.some(({ repairTarget }) => repairTarget !== undefined)) return;
    const member = leader.core.voters.find(({ id }) => id === voter.id);
    const rest = leader.core.voters.filter(({ id }) => id !== voter.id);
    if (!new VoterSets(this.nodes, this.#disks).hasIntactMajority(member === undefined ? [...rest, voter] : rest)) return;
    const request: RaftRequest =
      member === undefined
        ? { type: 'addVoter', clusterId: null, voter, timeoutMs: 3000, ackWhenCommitted: true }
        : { type: 'removeVoter', clusterId: null, voter: member };
    this.trace(() => `${leader.self.id} receives ${request.type} ${voter.id}`);
    leader.handle({ type: 'request', requestId: this.#nextPending++, request });
  }

  /** Ids of the running brokers whose disk was replaced, and whose own log does not list them as voters again yet. */
  get replacedVoters(): readonly number[] {
    const members = this.leader?.core.committedVoters ?? [];
    return this.runningNodes
      .filter(({ self }) => members.some(({ id }) => id === self.id))
      .filter(({ core, self }) => findVoter(votingMembers(core.committedVoters), self) === undefined)
      .map(({ self }) => self.id);
  }

  get replacesAllDisks(): boolean {
    return this.#options.replaceAllDisks === true;
  }

  #voter(index: number): Voter {
    return { id: index + 1, directoryId: this.#disks[index]!.directoryId, address: { host: 'node', port: index } };
  }

  #addresses(): readonly { host: string; port: number }[] {
    return this.nodes.map((_, port) => ({ host: 'node', port }));
  }
}
