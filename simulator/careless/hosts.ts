import { RejoinError } from '#broker';
import { ClusterMismatchError, type Raft } from '#raft';
import { dataDirectory } from '../data-files.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { Timeline } from '../timeline.ts';
import { type LinkState, slowBytesPerSecond } from './steps.ts';

/** Runs the brokers as a service manager does, sets their links, and knows since when they could have heard from each other. */
export class Hosts {
  readonly cluster: SimulatedCluster;
  /** The brokers that have stopped on purpose, with their message. */
  readonly refusals = new Map<string, string>();
  /** The controllers of quorums with several voters, by cluster id and epoch. */
  readonly controllers = new Map<string, Raft>();
  #isEpochReused = false;
  readonly #timeline: Timeline;
  readonly #startedAt = new Map<string, number>();
  readonly #links = new Map<string, { readonly state: LinkState | undefined; readonly sinceMs: number }>();
  readonly #timers = new Set<{ readonly atMs: number; readonly key: string; run(): void }>();

  constructor(cluster: SimulatedCluster, timeline: Timeline) {
    this.cluster = cluster;
    this.#timeline = timeline;
    cluster.onStarted = (name) => {
      this.#startedAt.set(name, this.nowMs);
      this.refusals.delete(name);
    };
    cluster.onBrokerFailed = (name, error) => {
      // After two restores of a majority, one in 500 elections reuses an epoch. No log shows that, so a broker can only fail an assertion.
      if (!(error instanceof ClusterMismatchError) && !this.watchControllers()) return false;
      if (!(error instanceof RejoinError)) this.refusals.set(name, String(error));
      this.#after(0, `process ${name}`, () => {
        if (cluster.isUp(name)) cluster.kill(name);
        if (error instanceof RejoinError) cluster.startIfDown(name);
      });
      return true;
    };
  }

  get nowMs(): number {
    return this.cluster.world.nowMs;
  }

  /** Notes the current controllers. Returns whether an epoch has had two of them. */
  watchControllers(): boolean {
    for (const { raft } of this.cluster.running) {
      if (raft.leader.leaderId !== raft.nodeId || raft.voters.length === 1) continue;
      const epoch = `${raft.clusterId} ${raft.leader.leaderEpoch}`;
      this.#isEpochReused ||= (this.controllers.get(epoch) ?? raft) !== raft;
      this.controllers.set(epoch, raft);
    }
    return this.#isEpochReused;
  }

  /** Replaces an earlier plan to start this broker. */
  startLater(name: string, delayMs: number): void {
    this.#after(delayMs, `process ${name}`, () => this.cluster.startIfDown(name));
  }

  cancelStart(name: string): void {
    this.#cancel(`process ${name}`);
  }

  /** Whether a start or a repair is planned for now. The caller interrupts the simulation and calls {@link runDueWork}. */
  get hasDueWork(): boolean {
    for (const { atMs } of this.#timers) if (atMs <= this.nowMs) return true;
    return false;
  }

  runDueWork(): void {
    for (const timer of [...this.#timers]) if (timer.atMs <= this.nowMs && this.#timers.delete(timer)) timer.run();
  }

  uptimeMs(name: string): number {
    return this.cluster.broker(name) === undefined ? 0 : this.nowMs - this.#startedAt.get(name)!;
  }

  linkOf(name: string): LinkState | undefined {
    return this.#links.get(name)?.state;
  }

  /** For how long the link of a host has been in its current state. */
  linkAgeMs(name: string): number {
    return this.nowMs - (this.#links.get(name)?.sinceMs ?? Number.NEGATIVE_INFINITY);
  }

  /** For how long a broker has been running with an intact link. */
  reachableMs(name: string): number {
    return this.linkOf(name) === undefined ? Math.min(this.uptimeMs(name), this.linkAgeMs(name)) : 0;
  }

  setLink(name: string, state: LinkState | undefined, forMs = 0): void {
    const { names, world } = this.cluster;
    this.#timeline.note(`> the link of ${name} is ${state ?? 'repaired'}`);
    this.#links.set(name, { state, sinceMs: this.nowMs });
    if (state === undefined) this.#cancel(`link ${name}`);
    else this.#after(forMs, `link ${name}`, () => this.setLink(name, undefined));
    for (const other of names.filter((other) => other !== name)) {
      this.#applyLink(name, other);
      this.#applyLink(other, name);
      if (state === 'firewalled') world.network.reset(name, other);
    }
  }

  /** The cluster id in the data directory of a host. */
  clusterIdOn(name: string): string | undefined {
    const { disk } = this.cluster.world.node(name);
    const path = `${dataDirectory}/meta.properties`;
    return disk.stat(path) && /^cluster\.id=(.+)$/m.exec(disk.contentOf(path).toString())?.[1];
  }

  /** Whether /readyz would respond with 200. */
  isReady(name: string): boolean {
    const status = this.cluster.broker(name)?.status;
    return status !== undefined && status.findProbeFailure() === undefined;
  }

  #applyLink(from: string, to: string): void {
    const { network } = this.cluster.world;
    const [sender, receiver] = [this.linkOf(from), this.linkOf(to)];
    if (sender === 'isolated' || sender === 'mute' || receiver === 'isolated') network.cut(from, to, 'one-way');
    else network.healOneWay(from, to);
    const bytesPerSecond = receiver === 'slow' ? slowBytesPerSecond : Number.POSITIVE_INFINITY;
    network.setConditions({ bytesPerSecond, dropsNewConnections: receiver === 'firewalled' }, from, to);
  }

  #after(delayMs: number, key: string, run: () => void): void {
    this.#cancel(key);
    this.#timers.add({ atMs: this.nowMs + delayMs, key, run });
  }

  #cancel(key: string): void {
    for (const timer of this.#timers) if (timer.key === key) this.#timers.delete(timer);
  }
}
