import { Bucket, BucketError, copyBackup, findTieredTopics, RestoreSource } from '#bucket';
import { ObjectStoreError, type SeededRandom, SimulatedObjectServer, type SimulatedWorld, sleep } from '#platform';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import type { Plan } from '../plan/plan.ts';
import type { Timeline } from '../timeline.ts';
import { Violation } from '../violation.ts';
import { type Access, Deployment } from './deployment.ts';
import { type Acknowledged, DropChecker, findMissing, findUnserved, snapshotOf, topicsOf, writeRecords } from './records.ts';
import type { Ending, RedeployStep } from './steps.ts';
import { startCondition, withMistake } from './store-faults.ts';

const checkIntervalMs = 100;
const recoveryTimeoutMs = 40_000;
/** After a fault of the store, the uploader needs this long for its next attempts. */
const aftermathMs = 4000;

type StepOf<Kind> = Extract<RedeployStep, { kind: Kind }>;

/** A cluster with its writer, and the records that it must have. */
interface Generation {
  readonly deployment: Deployment;
  readonly client: SimulatedClient;
  records: Acknowledged[];
}

/**
 * Runs a plan of the redeploy workload: the careless operator of a bucket. A record may get lost only with a disk whose broker has said so, or
 * was killed. In the end, the newest cluster must serve all others, and its backup must have them.
 */
export class RedeployRun {
  readonly workload = { acknowledgedCount: 0, readCount: 0, counts: {} as Record<string, number> };
  readonly elections = 0;
  readonly #plan: Plan;
  readonly #world: SimulatedWorld;
  readonly #timeline: Timeline;
  readonly #random: SeededRandom;
  readonly #generations: Generation[] = [];
  #access: Access;
  /** The time at which the store works again. */
  #healthyAtMs = Number.NEGATIVE_INFINITY;
  #failure: unknown;

  constructor(plan: Plan, world: SimulatedWorld, timeline: Timeline) {
    this.#plan = plan;
    this.#world = world;
    this.#timeline = timeline;
    this.#random = world.random.fork('operator');
    this.#access = this.#createAccess(plan.configuration.bucket!.isEncrypted);
  }

  async runAllPhases(): Promise<void> {
    let isDone = false;
    const drops = new DropChecker(this.#platform);
    this.#operate().then(
      () => (isDone = true),
      (error: unknown) => this.recordFailure(error),
    );
    while (!isDone) {
      await this.#world.run({ forMs: checkIntervalMs, until: () => this.#failure !== undefined });
      if (this.#failure !== undefined) throw this.#failure;
      for (const { deployment } of this.#generations) drops.check(deployment).catch((error: unknown) => this.recordFailure(error));
      if (this.#world.nowMs > 20 * recoveryTimeoutMs) throw new Violation('L2', 'a step of the operator does not end');
    }
  }

  recordFailure(error: unknown): void {
    this.#failure ??= error;
  }

  close(): void {}

  get #platform() {
    return this.#world.node('operator').platform;
  }

  get #current(): Generation {
    return this.#generations.at(-1)!;
  }

  async #operate(): Promise<void> {
    const { deployment, client } = this.#addGeneration();
    await deployment.takeOver(this.#access);
    for (const topic of topicsOf(deployment.hosts.length)) await createTopicWithRetries(client, topic);
    await this.#waitUntilBackedUp();
    for (const step of this.#plan.workload.redeploys ?? []) {
      await this.#sleep(step.afterMs);
      const { kind, afterMs: _, ...details } = step;
      this.#note(kind === 'store' ? `store ${step.condition}` : kind, JSON.stringify(details));
      if (kind === 'store') this.#disturbStore(step);
      else if (kind === 'restart') await this.#restart(step);
      else if (kind === 'mistake') await this.#makeMistake(step);
      else if (kind === 'revive') await this.#revive(step);
      else if (kind === 'change-key') await this.#changeKey();
      else if (!(await this.#redeploy(step))) return;
    }
    await this.#sleep(Math.max(1000, this.#healthyAtMs - this.#world.nowMs));
    await this.#checkFinalState();
  }

  #addGeneration(): Generation {
    const name = `cluster${this.#generations.length + 1}`;
    const { topology, configuration } = this.#plan;
    const onError = (error: unknown) => this.recordFailure(error);
    const note = (what: string) => this.#timeline.note(what);
    const deployment = new Deployment(name, topology.brokers.length, { world: this.#world, configuration, note, onError });
    const generation: Generation = {
      deployment,
      client: new SimulatedClient(this.#world, `${name}-writer`, deployment.addresses),
      records: [],
    };
    this.#generations.push(generation);
    writeRecords(generation.client, (record) => {
      this.workload.acknowledgedCount++;
      generation.records.push(record);
    }).catch(onError);
    return generation;
  }

  /** @returns false if the successor has refused a backup that really is damaged */
  async #redeploy({ ending, overlapMs }: StepOf<'redeploy'>): Promise<boolean> {
    const old = this.#current;
    // Just after a restart, the prefix is still released, and a successor may take it.
    const isReleased = (await snapshotOf(this.#access, this.#platform).loadCatalog()).head?.isReleased;
    const wasHealthy = this.#isHealthy && this.#isBackedUp(old.deployment) && !isReleased;
    const endOld = () => this.#end(old.deployment, ending, wasHealthy);
    const ended = overlapMs === null ? Promise.resolve(await endOld()) : this.#sleep(overlapMs).then(endOld);
    const next = this.#addGeneration();
    let isStarted = false;
    const start = async () => {
      while (!isStarted) isStarted = await next.deployment.takeOver(this.#access).then(() => true, this.#waitForRetry);
    };
    start().catch((error: unknown) => this.recordFailure(error));
    const isClean = await ended;
    const endedAtMs = this.#world.nowMs;
    old.client.stop();
    const isDamaged = async () => (await snapshotOf(this.#access, this.#platform).loadCatalog()).unknownSequence > 0;
    const describe = () => `the successor does not start: ${next.deployment.obstacle}`;
    await this.#waitUntil(
      'B9',
      describe,
      async () =>
        next.deployment.isReady || (this.#isHealthy && !isStarted && (await isDamaged()) && this.#world.nowMs > endedAtMs + 10_000),
    );
    if (!isStarted) {
      this.#note('runs that end with a damaged entry');
      return false;
    }
    const { restoredPoint } = next.deployment;
    if (wasHealthy && ending !== 'kill' && !restoredPoint?.isFinal) throw new Violation('B13', 'a clean stop has not released the prefix');
    const ends = new Map(restoredPoint?.partitions().map(({ topic, endOffset }) => [topic, endOffset]));
    const kept = old.records.filter(({ topic, offset }) => offset < (ends.get(topic) ?? 0n));
    const lost = old.records.find((record) => !kept.includes(record));
    if (lost !== undefined && isClean)
      throw new Violation('B13', `all brokers have stopped cleanly, but their successor lacks offset ${lost.offset} of ${lost.topic}`);
    if (lost !== undefined) this.#note('redeploys that leave records on the old disks');
    next.records.unshift(...kept);
    return true;
  }

  /** An orchestrator starts a command again that has failed. */
  readonly #waitForRetry = async (error: unknown): Promise<false> => {
    if (!(error instanceof ObjectStoreError || error instanceof BucketError)) throw error;
    this.#current.deployment.obstacle = error.message;
    await this.#sleep(500);
    return false;
  };

  async #end(deployment: Deployment, ending: Ending, mustSucceed: boolean): Promise<boolean> {
    const isClean = await deployment.end(ending);
    if (!isClean && ending !== 'kill' && mustSucceed)
      throw new Violation('B13', 'a clean stop leaves records behind, although the bucket works');
    return isClean;
  }

  async #restart({ ending, isAll }: StepOf<'restart'>): Promise<void> {
    const { deployment } = this.#current;
    const hosts = isAll ? deployment.hosts : [deployment.controller ?? deployment.hosts[0]!];
    await deployment.end(ending, hosts);
    await this.#start(deployment, hosts);
  }

  async #start(deployment: Deployment, hosts: readonly string[]): Promise<void> {
    // A store that hides all entries looks like another bucket.
    const isReady = async () => {
      await Promise.all(hosts.filter((host) => !deployment.running.has(host)).map((host) => deployment.start(host, this.#access)));
      return deployment.isReady;
    };
    await this.#waitUntil('L1', () => 'the brokers do not get ready', isReady);
  }

  /** Without tiered records, another bucket would be no mistake. */
  async #makeMistake({ mistake, forMs }: StepOf<'mistake'>): Promise<void> {
    const { deployment } = this.#current;
    const host = deployment.hosts[this.#random.below(deployment.hosts.length)]!;
    if (findTieredTopics(deployment.running.get(host)!.broker.cluster.metadata).length === 0) return;
    await deployment.end('clean-stop', [host]);
    await deployment.start(host, withMistake(this.#access, mistake, this.#world), {
      readsHead: mistake !== 'unshared-path' && this.#isHealthy,
    });
    await this.#sleep(forMs);
    await deployment.end('kill', [host]);
    await this.#start(deployment, [host]);
  }

  async #revive({ forMs }: StepOf<'revive'>): Promise<void> {
    const old = this.#generations.at(-2)?.deployment;
    if (old === undefined || !this.#isHealthy) return;
    const client = new SimulatedClient(this.#world, `writer-${this.#world.nowMs.toFixed(0)}`, old.addresses);
    await Promise.all(old.hosts.map((host) => old.start(host, this.#access)));
    const knowsSuccessor = (await snapshotOf(this.#access, this.#platform).loadCatalog()).unknownSequence === 0;
    const onAcknowledged = () => this.recordFailure(new Violation('B14', 'a cluster accepts records after its successor has taken over'));
    if (knowsSuccessor) writeRecords(client, onAcknowledged).catch((error: unknown) => this.recordFailure(error));
    await this.#sleep(forMs);
    client.stop();
    await old.end('kill');
  }

  async #changeKey(): Promise<void> {
    const { deployment } = this.#current;
    if (!this.#isHealthy || !this.#isBackedUp(deployment)) return;
    const target = this.#createAccess(this.#random.chance(0.7));
    const connect = ({ server, key }: Access) => new Bucket({ store: server.connect('operator'), key }, this.#platform);
    const copy = async () => {
      const source = await RestoreSource.open(connect(this.#access), { takesLease: true });
      // A sweep that has begun before the lease can delete a pack. The second run has no such rival.
      return copyBackup(source, connect(target)).finally(() => source.close());
    };
    const ignoreDamage = (error: unknown) => (error instanceof BucketError ? false : Promise.reject(error));
    if (await copy().catch(ignoreDamage)) throw new Violation('B15', 'the copy of a running cluster counts as complete');
    await this.#end(deployment, 'clean-stop', true);
    if (await copy().catch(ignoreDamage)) this.#access = target;
    this.#note(this.#access === target ? 'changed keys' : 'refused copies');
    await this.#start(deployment, deployment.hosts);
  }

  #disturbStore({ condition, forMs }: StepOf<'store'>): void {
    this.#world.after(forMs, startCondition(this.#access.server, condition, this.#random));
    this.#healthyAtMs = Math.max(this.#healthyAtMs, this.#world.nowMs + forMs);
  }

  async #checkFinalState(): Promise<void> {
    const { client, records } = this.#current;
    client.stop();
    await this.#sleep(500);
    let missing: string | undefined;
    const isServed = async () => (missing = await findUnserved(client, records)) === undefined;
    await this.#waitUntil('C4', () => `the cluster does not serve ${missing}`, isServed);
    await this.#waitUntilBackedUp();
    const source = await RestoreSource.open(snapshotOf(this.#access, this.#platform), { takesLease: false });
    const point = await source.findPoint();
    for (const { name } of topicsOf(1)) {
      const partition = point.partitions().find(({ topic }) => topic === name);
      missing = findMissing(records, name, partition === undefined ? [] : await Array.fromAsync(point.read(partition)));
      if (missing !== undefined) throw new Violation('C3', `the backup lacks ${missing}`);
    }
    this.workload.readCount = records.length;
  }

  get #isHealthy(): boolean {
    return this.#world.nowMs > this.#healthyAtMs + aftermathMs;
  }

  /** False while the uploader waits for an entry that a fault has damaged for good. */
  #isBackedUp({ running }: Deployment): boolean {
    return running.values().every(({ broker }) => (broker.backup.status?.damage.length ?? 0) === 0);
  }

  #waitUntilBackedUp(): Promise<void> {
    const nowMs = this.#platform.clock.now();
    const statuses = () => [...this.#current.deployment.running.values()].flatMap(({ broker }) => broker.backup.status ?? []);
    const describe = () => `there is no new restore point: ${statuses().map(({ problem }) => problem)}`;
    return this.#waitUntil('B9', describe, async () =>
      statuses().some(({ currentAsOfMs = 0, damage }) => currentAsOfMs > nowMs && !damage.some((each) => each.includes('packs/'))),
    );
  }

  async #waitUntil(invariant: string, describe: () => string, holds: () => Promise<boolean>): Promise<void> {
    for (const deadline = this.#world.nowMs + recoveryTimeoutMs; !(await holds()); await this.#sleep(checkIntervalMs))
      if (this.#world.nowMs > deadline) throw new Violation(invariant, describe());
  }

  #createAccess(isEncrypted: boolean): Access {
    const { meanDelayMs, ignoresChecksums = false } = this.#plan.configuration.bucket!;
    const server = Object.assign(new SimulatedObjectServer(this.#world, { meanDelayMs }), { ignoresChecksums });
    return { server, key: isEncrypted ? this.#random.bytes(32) : undefined };
  }

  #sleep(ms: number): Promise<void> {
    return sleep(this.#platform.clock, ms);
  }

  #note(kind: string, details?: string): void {
    this.#timeline.note(`> ${kind}${details === undefined ? '' : ` ${details}`}`);
    this.workload.counts[kind] = (this.workload.counts[kind] ?? 0) + 1;
  }
}
