import type { SimulatedObjectServer } from '#simulated';
import type { ClusterAdmin } from '../clients/operator.ts';
import type { WorkloadKind } from '../plan/plan.ts';
import type { SimulatedCluster } from '../simulated-cluster.ts';
import type { Timeline } from '../timeline.ts';
import type { RestorableClients } from '../workloads/running-workload.ts';
import { RequestCapture } from './captured-requests.ts';
import { type Fault, type FaultKind, type FaultTarget, triggeredFaultKinds } from './fault.ts';
import { OverlappingFaults } from './overlapping-faults.ts';
import { FollowerFetchRecorder } from './recorded-fetches.ts';
import { RequestRecorder, resendRequest } from './recorded-requests.ts';

export interface FaultSchedulerOptions {
  readonly cluster: SimulatedCluster;
  readonly timeline: Timeline;
  readonly faults: readonly Fault[];
  /** Sends the administrative requests that some faults need. */
  readonly operator: ClusterAdmin;
  readonly workload: WorkloadKind;
  readonly clients: RestorableClients | undefined;
  readonly objectServer: SimulatedObjectServer | undefined;
}

export const normalNetworkConditions = {
  minDelayMs: 0.1,
  meanExtraDelayMs: 0.2,
  lossProbability: 0,
  splitProbability: 0.05,
  resetProbability: 0,
};
const pollMs = 10;
const faultKindsThatNeedCapture: readonly FaultKind[] = ['replay', ...triggeredFaultKinds];

/** Starts each fault of a plan at its time, and ends it after its duration. {@link endAllFaults} ends all of them early. */
export class FaultScheduler {
  readonly cluster: SimulatedCluster;
  readonly operator: ClusterAdmin;
  readonly clients: RestorableClients | undefined;
  readonly objectServer: SimulatedObjectServer | undefined;
  readonly activeFaults = new OverlappingFaults();
  /** Hosts whose disk has failed, or will fail at the next operation. */
  readonly failedDisks = new Set<string>();
  /** Hosts that keep their page cache after the next disk failure, because only the broker process restarts. */
  readonly keptPageCaches = new Set<string>();
  readonly #timeline: Timeline;
  readonly #faults: readonly Fault[];
  /** Captures the requests to brokers. Undefined if no fault of the plan needs captured requests. */
  readonly captured: RequestCapture | undefined;
  readonly #requestRecorder: RequestRecorder | undefined;
  readonly #fetchRecorder: FollowerFetchRecorder | undefined;
  /** The virtual time until which a broker may exit because of a disk failure, by host. */
  readonly #diskFailureExpectedUntilMs = new Map<string, number>();
  #resendFetchesAfterMs: number | undefined;
  #isOver = false;

  constructor(options: FaultSchedulerOptions) {
    this.cluster = options.cluster;
    this.operator = options.operator;
    this.clients = options.clients;
    this.objectServer = options.objectServer;
    this.#timeline = options.timeline;
    this.#faults = options.faults;
    const has = (...kinds: readonly FaultKind[]) => options.faults.some(({ kind }) => kinds.includes(kind));
    const { world } = options.cluster;
    this.captured = has(...faultKindsThatNeedCapture) ? new RequestCapture(world) : undefined;
    this.#requestRecorder = has('replay') ? new RequestRecorder(this.captured!, options.workload) : undefined;
    this.#fetchRecorder = has('former-fetches') ? new FollowerFetchRecorder(this.captured!) : undefined;
    this.cluster.onStarted = (name) => this.#brokerStarted(name);
    this.cluster.onBrokerFailed = (name, error) => this.#restartAfterDiskFailure(name, error);
  }

  start(inject: (fault: Fault, scheduler: FaultScheduler) => void): void {
    for (const fault of this.#faults) {
      this.runLater(fault.atMs, () => inject(fault, this));
    }
  }

  /** Ends all faults, prevents new faults, and starts all stopped brokers. */
  endAllFaults(): void {
    this.#isOver = true;
    this.note('all faults are over');
    const { world, names } = this.cluster;
    this.activeFaults.endAll();
    world.network.healAll();
    world.network.setConditions(normalNetworkConditions);
    for (const name of names) {
      const node = world.node(name);
      // After a read error, a replica stays offline until its broker restarts.
      if (this.failedDisks.has(name) && this.cluster.isUp(name)) this.cluster.kill(name);
      if (node.isPaused) node.resume();
      node.disk.setSlowness(1);
      node.disk.setCapacity(undefined);
      node.disk.clearFailures();
      node.setClockRate(1);
      this.cluster.startIfDown(name);
    }
  }

  get areFaultsOver(): boolean {
    return this.#isOver;
  }

  note(what: string): void {
    this.#timeline.note(`* ${what}`);
  }

  /** Runs `action` after a delay, unless {@link endAllFaults} was called before. */
  runLater(delayMs: number, action: () => void): void {
    this.cluster.world.after(delayMs, () => {
      if (!this.#isOver) action();
    });
  }

  /** Calls `action` as soon as the condition holds, if that happens within `withinMs` and before the faults end. */
  waitUntil(holds: () => boolean, withinMs: number, action: () => void): void {
    if (holds()) action();
    else if (withinMs > 0) this.runLater(pollMs, () => this.waitUntil(holds, withinMs - pollMs, action));
  }

  /**
   * Starts a fault that ends after `forMs`. If several faults with the same key overlap, `release` is called only when the last of them
   * ends.
   */
  startFault(key: string, forMs: number, take: () => void, release: () => void): void {
    this.activeFaults.start(key, take, release);
    this.runLater(forMs, () => this.activeFaults.end(key));
  }

  /** Returns the host name of a fault's target at this moment. If the target is off, the fault hits another host. */
  resolveTarget(victim: FaultTarget): string {
    const { names, switchedOn } = this.cluster;
    if (victim === 'controller') return this.cluster.controller ?? switchedOn[0]!;
    if (victim === 'leader') return this.cluster.busiestLeader ?? switchedOn[0]!;
    return switchedOn.includes(victim) ? victim : switchedOn[names.indexOf(victim) % switchedOn.length]!;
  }

  /** Restarts a stopped host after a delay, or immediately if all faults are over. */
  restartHost(name: string, afterMs: number): void {
    this.cluster.world.after(this.#isOver ? 0 : afterMs, () => this.cluster.startIfDown(name));
  }

  resendRequests(count: number, laterMs: number): void {
    const taken = this.#requestRecorder?.takeNewest(count) ?? [];
    this.runLater(laterMs, () => {
      this.note(`${taken.length} requests from ${laterMs} ms ago are sent again`);
      for (const request of taken) resendRequest(this.cluster.world, request);
    });
  }

  /**
   * From now on, whenever a broker restarts, waits for `laterMs` and then resends the fetch requests that the broker sent before the
   * restart.
   */
  resendFetchesAfterRestart(laterMs: number): void {
    this.#resendFetchesAfterMs = laterMs;
  }

  /**
   * Allows the broker on this host to exit because of a disk failure during the next `forMs`. At other times such an exit makes the run
   * fail.
   */
  expectDiskFailure(name: string, forMs: number): void {
    this.#diskFailureExpectedUntilMs.set(name, Math.max(this.#diskFailureExpectedUntilMs.get(name) ?? 0, this.cluster.world.nowMs + forMs));
  }

  #brokerStarted(name: string): void {
    this.#fetchRecorder?.brokerStarted(name);
    const laterMs = this.#resendFetchesAfterMs;
    if (laterMs === undefined) return;
    this.runLater(laterMs, () => {
      const fetches = this.#fetchRecorder!.previousFetchesOf(name);
      this.note(`${fetches.length} fetches of the previous incarnation of ${name} are sent again`);
      for (const request of fetches) resendRequest(this.cluster.world, request);
    });
  }

  /** Restarts a broker that exited after a disk failure, and usually its machine too. Returns false if no disk failure was expected. */
  #restartAfterDiskFailure(name: string, error: unknown): boolean {
    if (this.cluster.world.nowMs > (this.#diskFailureExpectedUntilMs.get(name) ?? -1)) return false;
    this.note(`${name} exited after a disk failure: ${error instanceof Error ? error.message : String(error)}`);
    if (this.keptPageCaches.delete(name)) this.cluster.kill(name);
    else this.cluster.cutPower(name, 'ordered');
    this.restartHost(name, 1000);
    return true;
  }
}
