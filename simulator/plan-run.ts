import type { MetadataImage } from '#metadata';
import type { Raft } from '#raft';
import { SimulatedObjectServer, type SimulatedWorld } from '#simulated';
import { FullOrHungDisk } from './checkers/full-or-hung-disk.ts';
import { compareReplicas, findUnconvergedPartition } from './checkers/replica-sets.ts';
import { RunningCheckers } from './checkers/running-checkers.ts';
import { ClusterAdmin } from './clients/operator.ts';
import { SimulatedClient } from './clients/simulated-client.ts';
import { corruptingFaultKinds, hasOlderHints, slowingFaultKinds } from './faults/fault.ts';
import { injectFault } from './faults/fault-injectors.ts';
import { FaultScheduler } from './faults/nemesis.ts';
import type { Plan } from './plan/plan.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { Timeline } from './timeline.ts';
import { Violation } from './violation.ts';
import { BackupWorkload } from './workloads/backup-workload.ts';
import { GroupsWorkload } from './workloads/groups-workload.ts';
import { OperationsWorkload } from './workloads/operations-workload.ts';
import { QueuesWorkload } from './workloads/queues-workload.ts';
import { RecordsWorkload } from './workloads/records-workload.ts';
import type { ClientOptions, RunningWorkload, WorkloadContext } from './workloads/running-workload.ts';
import { SchemasWorkload } from './workloads/schemas-workload.ts';
import { SizeLimitWorkload } from './workloads/size-limit-workload.ts';
import { SmallServersWorkload } from './workloads/small-servers-workload.ts';
import { TransactionsWorkload } from './workloads/transactions-workload.ts';

const recoveryTimeoutMs = 60_000;
const faultFreeMs = 2000;

/** Runs one plan: starts the brokers and clients, injects the faults, waits for the recovery, and checks the results. */
export class PlanRun {
  readonly workload: RunningWorkload;
  readonly #plan: Plan;
  readonly #checkers: RunningCheckers;
  readonly #world: SimulatedWorld;
  readonly #timeline: Timeline;
  readonly #cluster: SimulatedCluster;
  readonly #runningClients: SimulatedClient[] = [];
  readonly #operator: ClusterAdmin;
  readonly #faultScheduler: FaultScheduler;
  readonly #bucket: { readonly server: SimulatedObjectServer; readonly key: Buffer | undefined } | undefined;
  #clientLoops: readonly Promise<void>[] = [];
  #workloadFailure: unknown;
  /** True after the clients were stopped. Clients that are created later stop immediately. */
  #isOver = false;

  constructor(plan: Plan, world: SimulatedWorld, timeline: Timeline) {
    this.#plan = plan;
    this.#world = world;
    this.#timeline = timeline;
    const { topology, configuration, faults, mayLose } = plan;
    const areLogsIntact = !faults.some(({ kind }) => corruptingFaultKinds.includes(kind));
    this.#checkers = new RunningCheckers({
      timeline,
      mayLose,
      areLogsIntact,
      hasOlderHints: hasOlderHints(faults),
      hasManyPartitions: plan.workload.kind === 'small-servers',
      cluster: () => this.#cluster,
    });
    if (!faults.some(({ kind }) => slowingFaultKinds.includes(kind))) this.#checkers.images.add({ check: checkNoSlowDisk });
    const bucket = configuration.bucket && {
      server: new SimulatedObjectServer(world, configuration.bucket),
      key: configuration.bucket.isEncrypted ? world.random.fork('bucket key').bytes(32) : undefined,
      limits: configuration.bucket.limits,
    };
    this.#bucket = bucket;
    this.#cluster = new SimulatedCluster({
      world,
      brokers: topology.brokers,
      timeline,
      properties: configuration.properties,
      memoryBytes: configuration.memoryBytes,
      observers: this.#checkers.observers,
      bucket: bucket && ((name) => ({ store: bucket.server.connect(name), key: bucket.key, limits: bucket.limits })),
    });
    this.#operator = new ClusterAdmin(this.#createClient('operator'), this.#cluster);
    this.workload = this.#createWorkload(plan);
    this.#faultScheduler = new FaultScheduler({
      cluster: this.#cluster,
      timeline,
      faults,
      operator: this.#operator,
      workload: plan.workload.kind,
      clients: this.workload.restorable,
      objectServer: bucket?.server,
    });
  }

  get elections(): number {
    return this.#checkers.leaders.electionCount;
  }

  async runAllPhases(): Promise<void> {
    for (const [index, { startMs }] of this.#plan.topology.brokers.entries())
      if (startMs !== null) this.#faultScheduler.restartHost(this.#cluster.names[index]!, startMs);
    this.#startWorkloads();
    this.#faultScheduler.start(injectFault);
    await this.#run({ forMs: this.#plan.faultMs });
    this.#faultScheduler.endAllFaults();
    this.workload.faultsEnded();
    await this.#waitUntilReady();
    await this.#restoreVoters();
    await this.#run({ forMs: 1000 });
    await this.#waitForPromise(this.#operator.electLastReplicas(), 'L2', 'an election did not finish');
    await this.#run({ forMs: 2000 });
    // An fsync on a stalled disk can end several seconds after the fault. Wait for it, because the next check blocks the disk of another
    // broker, and a majority of the disks must accept writes.
    await this.#waitUntilReady();
    // A broker stays ready while its vote waits for such an fsync.
    const isFollowing = ({ raft }: { raft: Raft }) =>
      raft.hasCaughtUp && this.#cluster.hostNameOf(raft.leader.leaderId) === this.#cluster.controller;
    await this.#waitForCondition('L1', 'a broker does not follow the controller', () => this.#cluster.running.every(isFollowing));
    await this.#checkFullOrHungDisk();
    await this.workload.waitUntilStable();
    await this.#endWorkloads();
    await this.workload.reachGoals?.();
    await this.#verifyResults();
    // This workload has no faults, and a recovery of all its partitions would add half to the cost of a run.
    if (this.#plan.workload.kind === 'small-servers') return;
    this.#restartAllBrokers();
    await this.#waitUntilReady();
    await this.#verifyResults();
    await this.#checkNoChangesWithoutFaults();
  }

  /** Makes the run fail with an error that happened outside the clients and brokers. */
  recordFailure(error: unknown): void {
    this.#workloadFailure ??= error;
  }

  /** Closes the HTTP listeners of the brokers. Their timers run in real time and would keep this process alive. */
  close(): void {
    this.#cluster.closeHttpListeners();
  }

  #createClient(name: string, options: ClientOptions = {}): SimulatedClient {
    const client = new SimulatedClient(this.#world, name, this.#cluster.bootstrap, options);
    if (this.#isOver) client.stop();
    else if (!options.staysToTheEnd) this.#runningClients.push(client);
    return client;
  }

  #createWorkload(plan: Plan): RunningWorkload {
    const context: WorkloadContext = {
      plan,
      cluster: this.#cluster,
      timeline: this.#timeline,
      client: (name, options) => this.#createClient(name, options),
      waitForPromise: (work, invariant, otherwise, timeoutMs) => this.#waitForPromise(work, invariant, otherwise, timeoutMs),
      waitForCondition: (invariant, otherwise, holds) => this.#waitForCondition(invariant, otherwise, holds),
      runForMs: (ms) => this.#run({ forMs: ms }),
      stopClients: () => this.#stopClients(),
    };
    switch (plan.workload.kind) {
      case 'records':
      case 'storage':
        return new RecordsWorkload(context, this.#checkers.committed);
      case 'operations':
        return new OperationsWorkload(context, this.#checkers);
      case 'small-servers':
        return new SmallServersWorkload(context, this.#checkers);
      case 'schemas':
        return new SchemasWorkload(context);
      case 'backup':
        return new BackupWorkload(context, this.#checkers, this.#bucket!);
      case 'size-limit':
        return new SizeLimitWorkload(context, this.#checkers, this.#bucket);
      case 'transactions':
        return new TransactionsWorkload(context);
      case 'groups':
        return new GroupsWorkload(context);
      case 'queues':
        return new QueuesWorkload(context);
      case 'careless':
      case 'redeploy':
        throw new Error('this workload has a run of its own');
    }
  }

  #startWorkloads(): void {
    this.#clientLoops = this.workload.start();
    for (const work of this.#clientLoops) {
      work.catch((error: unknown) => {
        this.#workloadFailure ??= error;
      });
    }
  }

  /** Fills up or hangs the disk of one broker while clients still write, and checks that other brokers take over its partitions (L6). */
  async #checkFullOrHungDisk(): Promise<void> {
    const { faults, workload, topology } = this.#plan;
    const fault = faults.find(({ kind }) => kind === 'disk-stall' || kind === 'full-disk');
    const name = this.#cluster.busiestLeader;
    if (fault === undefined || name === undefined || workload.kind !== 'records') return;
    // With only two voters, both must vote to elect a new controller. A voter with a full or hung disk cannot vote.
    if (topology.brokers.length < 3) return;
    this.#timeline.note(`the disk of ${name} accepts no more writes: ${fault.kind}`);
    // With flush.mode=os, a hang blocks no write, and may show only in a checkpoint. That has two fsyncs, so the broker waits twice as long.
    const hasOnlyCheckpoints = this.#plan.configuration.properties['log.flush.mode'] === 'os';
    const retryTimeoutMs = FullOrHungDisk.maxBlockedMs * (this.#cluster.controller === name || hasOnlyCheckpoints ? 2 : 1);
    const disk = new FullOrHungDisk(this.#cluster, name, fault.kind as 'disk-stall' | 'full-disk');
    await this.#run({ forMs: retryTimeoutMs, until: () => disk.hasRegainedSpace });
    const { blockedPartitions: blocked } = disk;
    disk.recover();
    if (blocked.length > 0) throw new Violation('L6', `${name} accepts no writes, but still leads ${blocked.join(', ')}`);
  }

  #stopClients(): void {
    this.#isOver = true;
    for (const client of this.#runningClients) client.stop();
  }

  async #endWorkloads(): Promise<void> {
    this.#stopClients();
    await this.#waitForPromise(Promise.allSettled(this.#clientLoops), 'L2', 'a client request did not finish');
  }

  async #restoreVoters(): Promise<void> {
    if (!this.#plan.faults.some(({ kind }) => kind === 'voter-change' || kind === 'replace-disk')) return;
    await this.#waitForPromise(this.#operator.restoreVoters(), 'L1', 'the voters could not be restored');
  }

  /**
   * Cuts the power of all brokers at once and restarts them. With `log.flush.mode=os`, a power failure may lose acknowledged records, so this
   * method kills the broker processes instead.
   */
  #restartAllBrokers(): void {
    const isLazy = this.#plan.configuration.properties['log.flush.mode'] === 'os';
    for (const name of this.#cluster.names) {
      if (!this.#cluster.isUp(name)) continue;
      if (isLazy) this.#cluster.kill(name);
      else this.#cluster.cutPower(name, 'hostile');
    }
    for (const name of this.#cluster.names) this.#cluster.startIfDown(name);
  }

  async #waitUntilReady(): Promise<void> {
    const { members } = this.#cluster;
    const ready = () =>
      members.every(
        ({ duty, broker }) => duty === 'off' || (broker !== undefined && (duty === 'retired' || broker.status.readiness().ready)),
      );
    await this.#run({ forMs: recoveryTimeoutMs, until: ready });
    if (ready()) return;
    const states = this.#cluster.switchedOn.map((name) => `${name}: ${this.#cluster.broker(name)?.status.readiness().why ?? 'not open'}`);
    throw new Violation('L1', `not ready ${recoveryTimeoutMs / 1000} s after the faults ended: ${states.join('; ')}`);
  }

  /** Waits until all brokers have equal metadata and all replicas have converged, and then checks the results of all clients. */
  async #verifyResults(): Promise<void> {
    this.#timeline.note('verifying');
    const images = () => this.#cluster.running.map(({ name, broker }) => ({ name, image: broker.cluster.metadata }));
    await this.#waitForCondition(
      'M5',
      'the brokers have different metadata',
      () => new Set(images().map(({ image }) => image.offset)).size === 1,
    );
    await this.#waitForCondition(
      'L3',
      () => findUnconvergedPartition(this.#cluster) ?? '',
      () => findUnconvergedPartition(this.#cluster) === undefined,
    );
    compareReplicas(this.#cluster, (topicId) => this.workload.wasCompacted?.(topicId) ?? false);
    await this.workload.verifyResults();
  }

  /** Checks that there are no elections and no ISR changes without faults (L4). */
  async #checkNoChangesWithoutFaults(): Promise<void> {
    // Skip this check if a bit was flipped: the broker may detect the corruption only now, and its replica then leaves the ISR.
    if (this.#cluster.damagedReplicas.size > 0) return;
    const changes = () => `${this.elections} elections and ${this.#checkers.images.isrChanges} ISR changes`;
    const before = changes();
    await this.#run({ forMs: faultFreeMs });
    if (changes() !== before)
      throw new Violation('L4', `the cluster changed during ${faultFreeMs / 1000} s without faults: ${before} before, ${changes()} after`);
  }

  /**
   * Runs the simulation until the promise settles.
   * @throws Violation of `invariant` after a timeout
   */
  async #waitForPromise<T>(work: Promise<T>, invariant: string, otherwise: string | (() => string), timeoutMs?: number): Promise<T> {
    let settled = false;
    const settle = () => {
      settled = true;
    };
    work.then(settle, settle);
    await this.#waitForCondition(invariant, otherwise, () => settled, timeoutMs);
    return work;
  }

  async #waitForCondition(
    invariant: string,
    otherwise: string | (() => string),
    holds: () => boolean,
    timeoutMs = recoveryTimeoutMs,
  ): Promise<void> {
    await this.#run({ forMs: timeoutMs, until: holds });
    if (!holds())
      throw new Violation(invariant, `${typeof otherwise === 'string' ? otherwise : otherwise()} (${timeoutMs / 1000} s later)`);
  }

  async #run(options: { forMs: number; until?: () => boolean }): Promise<void> {
    await this.#cluster.run({ forMs: options.forMs, until: () => this.#workloadFailure !== undefined || (options.until?.() ?? false) });
    if (this.#workloadFailure !== undefined) throw this.#workloadFailure;
  }
}

function checkNoSlowDisk(image: MetadataImage): void {
  const slow = image.brokers.all().find(({ hasSlowDisk }) => hasSlowDisk);
  if (slow !== undefined) throw new Violation('L8', `the disk of broker ${slow.id} is marked as slow, although no fault has slowed it`);
}
