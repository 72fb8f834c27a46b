import assert from 'node:assert/strict';
import type { Random } from '#platform';
import { RaftNode } from '#raft/raft-node.ts';
import { type SimulatedBatch, SimulatedLog, type SimulatedSnapshot } from '#raft/testing-log.ts';
import type { RaftConfig, RaftEffect, RaftEvent, RaftRequest, RaftResponse, SnapshotId, Voter } from '#raft/types.ts';
import { VoterHistory } from '#raft/voters.ts';
import type { InvariantChecker } from './invariant-checker.ts';
import type { SimulatedDisk } from './simulated-disk.ts';

/** The simulated time, network and checks that a node uses. */
export interface SimulatedEnvironment {
  readonly now: number;
  readonly random: Random;
  readonly invariants: InvariantChecker;
  readonly config: RaftConfig;
  after(delayMs: number, action: () => void): void;
  send(from: SimulatedNode, requestId: number, to: { port: number }, request: RaftRequest): void;
  respond(from: SimulatedNode, requestId: number, response: RaftResponse): void;
  snapshotOf(id: SnapshotId): SimulatedSnapshot;
  nextContent(): string;
  /** Checks that a majority of the disks contains all records below a leader's new high watermark. */
  checkLeaderCommit(node: SimulatedNode): void;
  trace(line: () => string): void;
}

/** Bugs that a simulation adds on purpose, to prove that its checks detect them. */
export interface Mutation {
  readonly sendBeforePersist?: boolean;
  readonly forgetFormation?: boolean;
  /** Reports flushes as successful, but makes nothing durable. Applies to observers or to all nodes. */
  readonly flushKeepsNothing?: 'observers' | 'all';
}

const snapshotSize = 3;

/** Runs a RaftNode on a simulated disk and network. */
export class SimulatedNode {
  readonly self: Voter;
  readonly disk: SimulatedDisk;
  readonly core: RaftNode;
  readonly log: SimulatedLog;
  alive = true;
  applied = 0n;
  readonly requests = new Map<number, RaftRequest>();
  readonly #world: SimulatedEnvironment;
  readonly #mutation: Mutation;
  readonly #work: (RaftEvent | RaftEffect[])[] = [];
  #busy = false;
  #timer = 0;
  #lastLedEpoch = -1;

  constructor(
    world: SimulatedEnvironment,
    self: Voter,
    peers: readonly { host: string; port: number }[],
    disk: SimulatedDisk,
    mutation: Mutation,
  ) {
    this.#world = world;
    this.#mutation = mutation;
    this.self = self;
    this.disk = disk;
    this.log = new SimulatedLog(disk.log);
    const voters = new VoterHistory();
    if (this.log.snapshot !== undefined) voters.reset(this.log.snapshot.voters);
    for (const batch of this.log.batches) if (batch.voters !== undefined) voters.append(batch.voters.offset, batch.voters.voters);
    this.applied = this.log.snapshot?.endOffset ?? 0n;
    this.core = new RaftNode({
      self,
      peers,
      clusterId: disk.clusterId,
      election: disk.election,
      formation: disk.formation,
      voters,
      log: this.log,
      config: world.config,
      random: world.random.fork(`node ${self.id} at ${world.now}`),
      now: world.now,
      repairTarget: disk.repairTarget,
    });
    this.#scheduleTick();
  }

  handle(event: RaftEvent): void {
    if (!this.alive) return;
    this.#work.push(event);
    this.#processWork();
  }

  append(content: string): void {
    if (!this.alive || !this.core.isEstablishedLeader || this.#busy) return;
    const { effects } = this.core.append(this.core.epoch, [Buffer.from(content)], this.#world.now);
    this.#work.unshift([...effects]);
    this.#processWork();
  }

  /** Creates a snapshot at the high watermark and deletes the log before it. */
  snapshot(): void {
    const batch = this.log.batches.findLast(({ lastOffset }) => lastOffset < this.core.highWatermark);
    if (!this.alive || batch === undefined || this.#busy || this.log.flushedOffset < this.core.highWatermark) return;
    const endOffset = batch.lastOffset + 1n;
    this.log.deletePrefix({ endOffset, epoch: batch.epoch, voters: this.core.votersAsOf(endOffset) });
  }

  crash(): SimulatedDisk {
    this.alive = false;
    return { ...this.disk, flushedOffset: this.log.flushedOffset, log: this.log.crash((bound) => this.#world.random.below(bound)) };
  }

  #processWork(): void {
    while (!this.#busy && this.alive) {
      const work = this.#work.shift();
      if (work === undefined) break;
      if (!Array.isArray(work)) {
        this.#work.unshift([...this.core.step(work, this.#world.now)]);
        if (this.core.leaderState !== undefined) this.#checkLeader();
        continue;
      }
      const effect = work.shift();
      if (effect === undefined) continue;
      this.#work.unshift(work);
      this.#execute(effect);
    }
    if (this.alive && !this.#busy) this.#scheduleTick();
  }

  #checkLeader(): void {
    const { epoch } = this.core;
    if (this.#lastLedEpoch === epoch) return;
    this.#lastLedEpoch = epoch;
    this.#world.trace(() => `${this.self.id} leads epoch ${epoch} from offset ${this.core.leaderState!.epochStartOffset}`);
    this.#world.invariants.checkLeader(this.self, epoch, this.log.batches, this.log.startOffset, this.disk);
  }

  #scheduleTick(): void {
    const timer = ++this.#timer;
    const { deadline } = this.core;
    if (deadline === Number.POSITIVE_INFINITY) return;
    this.#world.after(Math.max(0, deadline - this.#world.now), () => {
      if (this.alive && timer === this.#timer) this.handle({ type: 'tick' });
    });
  }

  /** Simulates a durable write with a random delay. Later effects wait for the write. */
  #persist(write: () => void): void {
    const { random } = this.#world;
    const delay = random.below(10) === 0 ? random.below(40) : random.below(3);
    if (this.#mutation.sendBeforePersist === true) {
      this.#world.after(delay, () => this.alive && write());
      return;
    }
    this.#busy = true;
    this.#world.after(delay, () => {
      if (!this.alive) return;
      write();
      this.#busy = false;
      this.#processWork();
    });
  }

  #execute(effect: RaftEffect): void {
    const world = this.#world;
    if (effect.type === 'persistElection') this.#persist(() => void (this.disk.election = effect.election));
    else if (effect.type === 'persistFormation') {
      if (effect.formation?.founded === true) this.#initialVotersCommitted();
      if (this.#mutation.forgetFormation !== true) this.#persist(() => void (this.disk.formation = effect.formation));
    } else if (effect.type === 'persistClusterId') {
      world.invariants.checkClusterId(this.self.id, effect.clusterId);
      this.#initialVotersCommitted();
      this.#persist(() => void (this.disk.clusterId = effect.clusterId));
    } else if (effect.type === 'appendControl') {
      const baseOffset = this.log.endOffset;
      const lastOffset = baseOffset + BigInt(effect.records.length) - 1n;
      const index = effect.records.findIndex((record) => record.type === 'voters');
      const record = effect.records[index];
      const voters = record?.type === 'voters' ? { offset: baseOffset + BigInt(index), voters: record.voters } : undefined;
      this.log.append({ baseOffset, lastOffset, epoch: effect.epoch, content: world.nextContent(), ...(voters && { voters }) });
    } else if (effect.type === 'appendData') {
      const baseOffset = this.log.endOffset;
      const lastOffset = baseOffset + BigInt(effect.records.length) - 1n;
      this.log.append({ baseOffset, lastOffset, epoch: effect.epoch, content: String(effect.records[0]) });
    } else if (effect.type === 'appendFetched') {
      for (const batch of effect.batches) this.log.append(batch as SimulatedBatch);
    } else if (effect.type === 'truncate') {
      assert(this.core.leaderState === undefined, 'a leader truncates its own log (R4)');
      this.log.truncate(effect.offset);
    } else if (effect.type === 'flush') {
      const isVoter = this.core.voters.some(({ id, directoryId }) => id === this.self.id && directoryId === this.self.directoryId);
      const lostFlushes = this.#mutation.flushKeepsNothing;
      const done = this.log.flush(lostFlushes === 'all' || (lostFlushes === 'observers' && !isVoter));
      world.after(world.random.below(10) === 0 ? world.random.below(40) : world.random.below(3), () => {
        if (!this.alive) return;
        done();
        this.handle({ type: 'flushed' });
      });
    } else if (effect.type === 'send') {
      if ('epoch' in effect.request) world.invariants.checkSentEpoch(this.self.id, effect.request.epoch, this.disk.election);
      world.send(this, effect.requestId, effect.to, effect.request);
    } else if (effect.type === 'respond') this.#respond(effect.requestId, effect.response);
    else if (effect.type === 'highWatermark') this.#commit(effect.offset);
    else if (effect.type === 'writeSnapshot') {
      const key = `${effect.snapshot.endOffset}-${effect.snapshot.epoch}`;
      this.log.partial.set(key, effect.position + effect.bytes.length);
    } else if (effect.type === 'finishSnapshot') {
      const { voters } = world.snapshotOf(effect.snapshot);
      world.after(1, () => this.handle({ type: 'snapshotReady', snapshot: effect.snapshot, voters }));
    } else if (effect.type === 'repaired') {
      world.trace(() => `the log of ${this.self.id} is repaired up to offset ${this.log.endOffset}`);
      world.invariants.checkRepair(this.self.id, this.disk.lost, this.log);
      this.#persist(() => void (this.disk.repairTarget = undefined));
    } else if (effect.type === 'installSnapshot') {
      assert(this.core.leaderState === undefined, 'a leader installs a snapshot (R11)');
      this.log.startAt(world.snapshotOf(effect.snapshot));
      this.applied = effect.snapshot.endOffset;
    } else if (effect.type === 'fatal') assert.fail(effect.message);
  }

  #respond(requestId: number, response: RaftResponse): void {
    const world = this.#world;
    const request = this.requests.get(requestId);
    this.requests.delete(requestId);
    if ('epoch' in response) world.invariants.checkSentEpoch(this.self.id, response.epoch, this.disk.election);
    if (request?.type === 'vote' && !request.preVote && response.type === 'vote' && response.granted) {
      const { directoryId } = request.voter;
      assert(
        directoryId === this.self.directoryId,
        `${this.self.id} votes for directory ${directoryId}, but its directory is ${this.self.directoryId} (R2)`,
      );
      world.invariants.checkVote(this.self, request.epoch, request.candidate, this.disk);
      world.trace(() => `${this.self.id} votes for ${request.candidate.id} in epoch ${request.epoch}`);
    }
    let filled = response;
    if (response.type === 'fetch' && response.readFrom !== undefined) {
      const { readFrom } = response;
      filled = { ...response, batches: this.log.from(readFrom, 5) };
    } else if (response.type === 'fetchSnapshot' && response.readChunk === true) {
      const has = this.log.snapshot?.endOffset === response.snapshot.endOffset && this.log.snapshot.epoch === response.snapshot.epoch;
      filled = has
        ? { ...response, size: snapshotSize, bytes: Buffer.alloc(Math.min(2, snapshotSize - response.position)) }
        : { ...response, error: 'SNAPSHOT_NOT_FOUND' };
    }
    world.respond(this, requestId, filled);
  }

  #initialVotersCommitted(): void {
    if (this.core.leaderState !== undefined && this.core.highWatermark > 0n) this.#world.checkLeaderCommit(this);
    this.#world.invariants.initialVotersCommitted = true;
  }

  #commit(highWatermark: bigint): void {
    const newBatches = this.log.from(this.applied).filter((batch) => batch.lastOffset < highWatermark);
    assert(newBatches.length === 0 || newBatches[0]!.baseOffset === this.applied, `${this.self.id} skips offset ${this.applied} (R7)`);
    if (this.core.leaderState !== undefined) this.#world.checkLeaderCommit(this);
    this.#world.invariants.checkCommit(this.self.id, this.core.epoch, newBatches);
    assert(highWatermark >= this.applied, `the high watermark of ${this.self.id} decreases (R9)`);
    this.applied = highWatermark;
  }
}
