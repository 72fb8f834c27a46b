import { expect } from 'vitest';
import { type Disk, SeededRandom } from '#platform';
import type { CrashMode } from '#simulated';
import { SimulatedWorld, simulatedPlatform } from '#simulated';
import { buildRaftBatch, encodeControlRecord } from './control-records.ts';
import { metadataTopicName } from './metadata-log.ts';
import { RaftNode } from './raft-node.ts';
import { RaftBroker } from './testing-broker.ts';
import { SimulatedLog } from './testing-log.ts';
import {
  type BatchInfo,
  defaultRaftConfig,
  type ElectionState,
  type EpochEnd,
  type FormationState,
  type RaftEffect,
  type RaftRequest,
  type Voter,
} from './types.ts';
import { VoterHistory, zeroDirectoryId } from './voters.ts';

/** A voter whose port equals its broker id. */
export function voter(id: number): Voter {
  return { id, directoryId: `directory-${id}`, address: { host: 'host', port: id } };
}

/** A batch with one record. */
export function batch(offset: bigint, epoch: number, voters?: readonly number[]): BatchInfo & { content: string } {
  const info = { baseOffset: offset, lastOffset: offset, epoch, content: `${offset}@${epoch}` };
  return voters === undefined ? info : { ...info, voters: { offset, voters: voters.map(voter) } };
}

/** Writes a metadata log with these voter sets, one after the other, to the data directory of a stopped broker. */
export function storeVoters(disk: Disk, root: string, ...voterSets: readonly (readonly number[])[]): void {
  const directory = `${root}/${metadataTopicName}-0`;
  disk.makeDirectory(directory);
  const file = disk.open(`${directory}/00000000000000000000.log`, 'create');
  const batches = voterSets.map((ids, offset) =>
    buildRaftBatch([encodeControlRecord({ type: 'voters', voters: ids.map(storedVoter) })], 0, 1, BigInt(offset)),
  );
  file.write(batches, 0);
  file.close();
}

function storedVoter(id: number): Voter {
  return { ...voter(id), directoryId: zeroDirectoryId };
}

export interface NodeOptions {
  /** Default: 0, so that tests can name the next epoch. */
  readonly skippedEpochs?: number;
  readonly id?: number;
  readonly peers?: readonly number[];
  readonly batches?: readonly (BatchInfo & { content: string })[];
  readonly election?: Partial<ElectionState>;
  readonly formation?: FormationState;
  readonly clusterId?: string | undefined;
  readonly repairTarget?: EpochEnd;
}

/**
 * Runs one RaftNode with an in-memory log. The test sends the requests and responses of the other brokers. By default the node is broker 1
 * of the voters 1, 2 and 3.
 */
export class TestNode {
  readonly log: SimulatedLog;
  readonly core: RaftNode;
  now = 0;
  #nextRequestId = 1_000_000;
  #sent: readonly Extract<RaftEffect, { type: 'send' }>[] = [];

  constructor(options: NodeOptions = {}) {
    const {
      id = 1,
      batches = [batch(0n, 1, [1, 2, 3])],
      clusterId = 'cluster',
      election = {},
      formation,
      peers = [2, 3],
      repairTarget,
    } = options;
    this.log = new SimulatedLog({ startOffset: 0n, batches, snapshot: undefined });
    const voters = new VoterHistory();
    for (const info of batches) if (info.voters !== undefined) voters.append(info.voters.offset, info.voters.voters);
    this.core = new RaftNode({
      self: voter(id),
      peers: peers.map((peer) => voter(peer).address),
      clusterId: 'clusterId' in options ? options.clusterId : clusterId,
      election: { epoch: 1, leaderId: -1, votedFor: undefined, ...election },
      formation,
      voters,
      log: this.log,
      config: { ...defaultRaftConfig, skippedEpochs: options.skippedEpochs ?? 0 },
      random: new SeededRandom(1),
      now: 0,
      repairTarget,
    });
  }

  /** Returns the requests of this type from the latest event that made the node send requests. */
  sent(type: RaftRequest['type']): readonly Extract<RaftEffect, { type: 'send' }>[] {
    return this.#sent.filter(({ request }) => request.type === type);
  }

  /** Passes an event to the node, applies the effects to the log and completes flushes. Returns all effects. */
  step(event: Parameters<RaftNode['step']>[0], now = this.now): readonly RaftEffect[] {
    this.now = now;
    return this.#execute(this.core.step(event, now));
  }

  /** Sends a request to the node. `response` is undefined if the node does not respond immediately. */
  request(request: RaftRequest, now = this.now): { readonly response: unknown; readonly effects: readonly RaftEffect[] } {
    const requestId = this.#nextRequestId++;
    const effects = this.step({ type: 'request', requestId, request }, now);
    const respond = effects.find((effect) => effect.type === 'respond' && effect.requestId === requestId);
    return { response: respond?.type === 'respond' ? respond.response : undefined, effects };
  }

  /** Advances the time to the node's next deadline and sends a tick. */
  wait(): readonly RaftEffect[] {
    return this.step({ type: 'tick' }, this.core.deadline);
  }

  /** Makes the node the leader, elected with the votes of these brokers. */
  lead(...granting: number[]): void {
    const granted = (effects: readonly RaftEffect[]): readonly RaftEffect[] =>
      effects.flatMap((effect) => {
        if (effect.type !== 'send' || effect.request.type !== 'vote' || !granting.includes(effect.to.port)) return [];
        const responseBase = { error: 'NONE' as const, epoch: effect.request.epoch, leaderId: -1, leaderAddress: undefined };
        return this.step({ type: 'response', requestId: effect.requestId, response: { type: 'vote', ...responseBase, granted: true } });
      });
    for (let attempt = 0; attempt < 200 && this.core.stateName !== 'leader'; attempt++) {
      for (let effects = this.wait(); effects.length > 0;) effects = granted(effects);
    }
  }

  #execute(effects: readonly RaftEffect[]): readonly RaftEffect[] {
    let flushed = false;
    const sent = effects.filter((effect) => effect.type === 'send');
    if (sent.length > 0) this.#sent = sent;
    for (const effect of effects) {
      const baseOffset = this.log.endOffset;
      if (effect.type === 'appendControl') {
        const lastOffset = baseOffset + BigInt(effect.records.length) - 1n;
        this.log.append({ baseOffset, lastOffset, epoch: effect.epoch, content: 'control' });
      } else if (effect.type === 'appendFetched') {
        for (const info of effect.batches) this.log.append({ ...info, content: 'fetched' });
      } else if (effect.type === 'truncate') this.log.truncate(effect.offset);
      else if (effect.type === 'flush') {
        this.log.flush()();
        flushed = true;
      }
    }
    return flushed ? [...effects, ...this.step({ type: 'flushed' })] : effects;
  }
}

const port = 9092;
export const metadataDirectory = '/data/__cluster_metadata-0';

/** Simulated hosts, each with at most one RaftBroker. */
export class TestHosts {
  readonly world: SimulatedWorld;
  /** The running brokers by host name. */
  readonly brokers = new Map<string, RaftBroker>();

  constructor(seed: number) {
    this.world = new SimulatedWorld({ seed });
  }

  /** Starts the broker of a host, by default with b1, b2 and b3 as peers. @param peers host or host:port */
  async start(name: string, peers: readonly string[] = ['b1', 'b2', 'b3'], ownPort = port): Promise<RaftBroker> {
    const broker = await this.world.finish(this.startInBackground(name, peers, ownPort));
    this.brokers.set(name, broker);
    return broker;
  }

  /** Starts the broker of a host, but does not wait until it has started. */
  startInBackground(name: string, peers: readonly string[] = ['b1', 'b2', 'b3'], ownPort = port): Promise<RaftBroker> {
    return RaftBroker.start({
      platform: simulatedPlatform(this.world, name),
      nodeId: Number(name.slice(1)),
      address: { host: name, port: ownPort },
      hosts: ['0.0.0.0'],
      peers: peers.map((peer) => addressOf(peer)).filter(({ host }) => host !== name),
      directory: '/data',
    });
  }

  async until(what: string, holds: () => boolean, withinMs = 20_000): Promise<void> {
    await this.world.run({ forMs: withinMs, until: holds });
    expect(holds(), `${what} within ${withinMs} ms`).toBe(true);
  }

  get leader(): RaftBroker | undefined {
    return [...this.brokers.values()].find((broker) => broker.isLeader);
  }

  /** Host names of the running followers. */
  get followers(): string[] {
    return [...this.brokers.keys()].filter((name) => !this.brokers.get(name)!.isLeader);
  }

  /** Waits for a leader and returns its host name. */
  async leaderName(): Promise<string> {
    await this.until('a leader', () => this.leader !== undefined);
    return `b${this.leader!.raft.nodeId}`;
  }

  /** Waits for a leader, appends a record and waits until all brokers have committed it. */
  async commit(value: string): Promise<void> {
    await this.until('a leader', () => this.leader !== undefined);
    this.leader?.append(value);
    await this.until(`${value} on all`, () => [...this.brokers.values()].every(({ committed }) => committed.at(-1) === value));
  }

  /** Commits each value, and then lets all running brokers write a snapshot. Each snapshot but the first deletes older log records. */
  async commitWithSnapshots(values: readonly string[]): Promise<void> {
    for (const value of values) {
      await this.commit(value);
      for (const { raft, committed } of this.brokers.values()) {
        const records = committed.map((text) => Buffer.from(text));
        await this.world.finish(raft.createSnapshot(raft.deliveredOffset - 1n, raft.leader.leaderEpoch, 1_000, records));
      }
    }
  }

  /** Lets a follower fall so far behind that it replaces its log with the leader's snapshot. Returns its host name. Its log is then empty. */
  async replaceLogWithSnapshot(): Promise<string> {
    const name = this.followers[0]!;
    this.kill(name);
    await this.commitWithSnapshots(['x', 'y', 'z']);
    const { raft } = await this.start(name);
    await this.until('the snapshot', () => raft.deliveredOffset === this.leader?.raft.logEndOffset);
    return name;
  }

  remove(name: string): void {
    this.brokers.delete(name);
  }

  kill(name: string): void {
    this.world.node(name).kill();
    this.remove(name);
  }

  cutPower(name: string, mode: CrashMode = 'hostile'): void {
    this.world.node(name).cutPower(mode);
    this.remove(name);
  }

  async stop(name: string): Promise<void> {
    await this.world.finish(this.brokers.get(name)!.stop());
    this.remove(name);
  }

  /** Flips a bit in a file of a host's metadata directory. @param at position as a fraction of the file size */
  flipBit(name: string, file: string, at: number): void {
    const { disk } = this.world.node(name);
    const path = `${metadataDirectory}/${file}`;
    disk.flipBit(path, Math.floor(disk.stat(path)!.size * at));
  }
}

function addressOf(peer: string): { host: string; port: number } {
  const [host = '', own] = peer.split(':');
  return { host, port: own === undefined ? port : Number(own) };
}

/** Starts b1, b2 and b3 and waits for a leader that has all three as voters. */
export async function startThreeBrokers(seed: number): Promise<TestHosts> {
  const hosts = new TestHosts(seed);
  for (const name of ['b1', 'b2', 'b3']) await hosts.start(name);
  await hosts.until('three voters', () => hosts.leader?.raft.voters.length === 3);
  return hosts;
}
