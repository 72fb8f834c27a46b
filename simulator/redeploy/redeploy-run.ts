import { Bucket, BucketError, copyBackup, findTieredTopics, RestoreSource } from '#bucket';
import { ObjectStoreError, type SeededRandom, sleep } from '#platform';
import { SimulatedObjectServer, type SimulatedWorld } from '#simulated';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { createTopicWithRetries } from '../clients/topic-requests.ts';
import type { Plan } from '../plan/plan.ts';
import type { Timeline } from '../timeline.ts';
import { Violation } from '../violation.ts';
import { advice, outcomes } from './advice.ts';
import { type Access, Deployment } from './deployment.ts';
import { type Acknowledged, DropChecker, findMissing, findUnserved, snapshotOf, topicNames, topicsOf, writeRecords } from './records.ts';
import type { Ending, RedeployStep } from './steps.ts';
import { cutOff, startCondition, startOutage, withMistake } from './store-faults.ts';

const checkIntervalMs = 100;
const recoveryTimeoutMs = 40_000;
/** After a fault of the store, the uploader needs this long for its next attempts. */
const aftermathMs = 4000;
/** An owner that reaches its bucket knows of a successor after this time. */
const announcementMs = 1200;
/** An owner has forgotten a successor that has been gone for this time. */
const expiryMs = 5000;
/** After an outage, the successor reaches the bucket this much earlier than the owner. */
const headStartMs = 700;
/** Longer than any lease. */
const longOutageMs = 3000;

type StepOf<Kind> = Extract<RedeployStep, { kind: Kind }>;

/** A cluster with its writer, and the records that it must have. */
interface Generation {
  readonly deployment: Deployment;
  readonly client: SimulatedClient;
  /** How far the wall clocks of the brokers and the writer are ahead. */
  readonly skewMs: number;
  records: Acknowledged[];
  /** The time of the simulation at the last acknowledgement. */
  acknowledgedAtMs: number;
}

/**
 * Runs a plan of the redeploy workload: the careless operator of a bucket. A record may get lost only with a disk whose broker has said so, or
 * was killed. In the end, the newest cluster must accept writes and serve all other records, and its backup must have them.
 */
export class RedeployRun {
  readonly workload = { acknowledgedCount: 0, readCount: 0, counts: {} as Record<string, number> };
  readonly elections = 0;
  readonly #plan: Plan;
  readonly #world: SimulatedWorld;
  readonly #timeline: Timeline;
  readonly #random: SeededRandom;
  readonly #generations: Generation[] = [];
  #createdCount = 0;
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
    this.#generations.push(this.#createGeneration(0));
    const { deployment, client } = this.#current;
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
      else if (kind === 'wait') await this.#waitBesideOwner(step);
      else if (kind === 'displace') await this.#displace(step);
      else await this.#redeploy(step);
    }
    await this.#sleep(Math.max(1000, this.#healthyAtMs - this.#world.nowMs));
    await this.#checkFinalState();
  }

  #createGeneration(skewMs: number): Generation {
    const name = `cluster${++this.#createdCount}`;
    const { topology, configuration } = this.#plan;
    const onError = (error: unknown) => this.recordFailure(error);
    const note = (what: string) => this.#timeline.note(what);
    const deployment = new Deployment(name, topology.brokers.length, { world: this.#world, configuration, note, onError });
    const generation: Generation = {
      deployment,
      client: new SimulatedClient(this.#world, `${name}-writer`, deployment.addresses),
      skewMs,
      records: [],
      acknowledgedAtMs: 0,
    };
    for (const host of [...deployment.hosts, generation.client.name]) this.#world.node(host).jumpClock(skewMs);
    writeRecords(generation.client, (record) => {
      this.workload.acknowledgedCount++;
      generation.records.push(record);
      generation.acknowledgedAtMs = this.#world.nowMs;
    }).catch(onError);
    return generation;
  }

  async #redeploy({ ending, overlapMs }: StepOf<'redeploy'>): Promise<void> {
    const old = this.#current;
    // Just after a restart, the prefix is still released, and a successor may take it.
    const isReleased = (await snapshotOf(this.#access, this.#platform).loadCatalog()).head?.isReleased;
    const wasHealthy = this.#isHealthy && this.#isBackedUp(old.deployment) && !isReleased;
    const endOld = () => this.#end(old.deployment, ending, wasHealthy);
    const ended = overlapMs === null ? Promise.resolve(await endOld()) : this.#sleep(overlapMs).then(endOld);
    const next = this.#startSuccessor(0);
    const isClean = await ended;
    old.client.stop();
    await this.#finishRedeploy(next, ending, isClean);
    if (wasHealthy && ending !== 'kill' && !next.deployment.restoredPoint?.isFinal)
      throw new Violation('B13', 'a clean stop has not released the prefix');
  }

  /** The disks of a killed cluster count as lost. A broker that exits with an error has reported its records. */
  async #finishRedeploy(next: Generation, ending: Ending, isClean: boolean): Promise<void> {
    await this.#waitForSuccessor(next);
    const [lost] = this.#switchTo(next);
    if (lost === undefined) return;
    if (isClean)
      throw new Violation('B13', `all brokers have stopped cleanly, but their successor lacks offset ${lost.offset} of ${lost.topic}`);
    this.#noteOutcome(ending === 'kill' ? 'noDisk' : 'quarantined');
  }

  /** Starts brokers with `--restore-if-empty`. An orchestrator starts a command again that has failed. */
  #startSuccessor(skewMs: number): Generation {
    const next = this.#createGeneration(this.#current.skewMs + skewMs);
    const { deployment } = next;
    this.#current.deployment.successor = deployment;
    const start = (): Promise<void> =>
      deployment.takeOver(this.#access).catch((error: unknown) => {
        if (!(error instanceof ObjectStoreError || error instanceof BucketError)) return this.recordFailure(error);
        deployment.obstacle = error.message;
        this.#world.node(deployment.hosts[0]!).platform.clock.after(500, () => void start());
      });
    void start();
    return next;
  }

  /** Only a backup that really is damaged may need the operator. */
  async #waitForSuccessor({ deployment }: Generation): Promise<void> {
    const helpAtMs = this.#world.nowMs + 10_000;
    const needsHelp = async () =>
      this.#isHealthy &&
      this.#world.nowMs > helpAtMs &&
      advice.restoreByHand.test(deployment.obstacle ?? '') &&
      (await snapshotOf(this.#access, this.#platform).loadCatalog()).unknownSequence > 0;
    const describe = () => `the successor does not start: ${deployment.obstacle}`;
    await this.#waitUntil('C7', describe, async () => deployment.isReady || (deployment.running.size === 0 && needsHelp()));
    if (deployment.running.size > 0) return;
    this.#noteOutcome('operator');
    this.#note('restores by hand');
    await deployment.restoreByHand(this.#access);
    await this.#start(deployment, deployment.hosts);
    await this.#waitUntil(
      'B9',
      () => 'the restored cluster has no backup',
      async () => deployment.running.values().some(({ broker }) => broker.backup.status?.latestPointMs !== undefined),
    );
  }

  /** Makes a successor the current cluster. The operator works on its hosts, and so has its clock. @returns the records that it lacks */
  #switchTo(next: Generation): Acknowledged[] {
    const old = this.#current;
    const ends = new Map(next.deployment.restoredPoint?.partitions().map(({ topic, endOffset }) => [topic, endOffset]));
    const isKept = ({ topic, offset }: Acknowledged) => offset < (ends.get(topic) ?? 0n);
    next.records.unshift(...old.records.filter(isKept));
    this.#generations.push(next);
    this.#world.node('operator').jumpClock(next.skewMs - old.skewMs);
    return old.records.filter((record) => !isKept(record));
  }

  async #waitBesideOwner({ outage, forMs, skewMs, stops }: StepOf<'wait'>): Promise<void> {
    if (!(await this.#settle())) return;
    const old = this.#current;
    const next = this.#startSuccessor(skewMs);
    await this.#sleep(announcementMs);
    const endOutage = startOutage(this.#access.server, outage, old.deployment, next.deployment);
    // With the short times of this workload, a successor cannot tell a shorter pause from a slow request.
    await this.#sleep(outage === 'paused-successor' ? Math.max(forMs, longOutageMs) : forMs);
    endOutage();
    this.#world.after(headStartMs, cutOff(this.#access.server, old.deployment.hosts));
    await this.#sleep(announcementMs);
    if (next.deployment.leasedAtMs !== undefined)
      throw new Violation('B16', 'a successor has displaced an owner that could not write either, or was not silent');
    await this.#waitUntilWritable('after an outage beside a successor');
    if (stops === 'owner') {
      await this.#end(old.deployment, 'clean-stop', true);
      old.client.stop();
      return this.#finishRedeploy(next, 'clean-stop', true);
    }
    next.client.stop();
    await next.deployment.end('kill');
    await this.#sleep(expiryMs);
    const reconnect = cutOff(this.#access.server, old.deployment.hosts);
    // The check after this pause fails.
    const resume = this.#random.chance(0.5) ? old.deployment.pause() : undefined;
    await this.#sleep(longOutageMs);
    resume?.();
    await this.#waitUntilWritable('during an outage without a successor');
    reconnect();
    await this.#waitUntilBackedUp();
  }

  async #displace({ absence, forMs, skewMs, restarts }: StepOf<'displace'>): Promise<void> {
    if (!(await this.#settle())) return;
    const old = this.#current;
    const { deployment, client } = old;
    const next = this.#startSuccessor(skewMs);
    if (absence === 'cut-after-announcement') await this.#sleep(announcementMs);
    const endAbsence = absence === 'pause' ? deployment.pause() : cutOff(this.#access.server, deployment.hosts);
    if (restarts && absence !== 'pause') await this.#restart({ ending: 'kill', isAll: true });
    await this.#waitForSuccessor(next);
    await this.#sleep(forMs);
    endAbsence();
    const isDisplaced = async () => deployment.running.values().every(({ broker }) => broker.backup.displacement !== undefined);
    await this.#waitUntil('B17', () => 'an owner does not notice that it is displaced', isDisplaced);
    client.stop();
    await this.#sleep(500);
    if (old.acknowledgedAtMs > next.deployment.leasedAtMs!) {
      if (absence !== 'cut-before-announcement')
        throw new Violation('B17', `an owner has acknowledged a record after the take-over (${absence})`);
      this.#noteOutcome('cutOff');
    }
    const lost = this.#switchTo(next);
    if (lost.length > 0) await this.#rescue(old, lost);
    await deployment.end('kill');
  }

  /** A displaced cluster must report the records that its successor lacks, and serve them. */
  async #rescue({ deployment, client }: Generation, lost: readonly Acknowledged[]): Promise<void> {
    const messages = await deployment.readMessages(deployment.hosts[0]!);
    const report = advice.rescueRecords.exec(messages);
    if (report === null || lost[0]!.timeMs < Date.parse(report.groups!['time'] ?? ''))
      throw new Violation('C4', `a displaced cluster does not report the record "${lost[0]!.value}": ${messages}`);
    let missing: string | undefined;
    const isServed = async () => (missing = await findUnserved(client, lost, { fromStart: false })) === undefined;
    await this.#waitUntil('C3', () => `a displaced cluster does not serve ${missing}`, isServed);
    this.#noteOutcome('quarantined');
  }

  /** Waits until earlier faults have no more effect. @returns false if they have damaged the backup for good */
  async #settle(): Promise<boolean> {
    await this.#sleep(Math.max(0, this.#healthyAtMs + aftermathMs - this.#world.nowMs));
    await this.#waitUntilBackedUp();
    return this.#isBackedUp(this.#current.deployment);
  }

  #waitUntilWritable(when: string): Promise<void> {
    const { records } = this.#current;
    // The next response can be for an earlier write.
    const from = records.length + 1;
    const findStuck = () => topicNames.find((name) => !records.slice(from).some(({ topic }) => topic === name));
    return this.#waitUntil(
      'C7',
      () => `${findStuck()} accepts no writes ${when}`,
      async () => findStuck() === undefined,
    );
  }

  async #end(deployment: Deployment, ending: Ending, mustSucceed: boolean): Promise<boolean> {
    const isClean = await deployment.end(ending);
    if (!isClean && ending !== 'kill' && mustSucceed)
      throw new Violation('B13', 'a clean stop leaves records behind, although the bucket works');
    return isClean;
  }

  async #restart({ ending, isAll }: Pick<StepOf<'restart'>, 'ending' | 'isAll'>): Promise<void> {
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

  /** Without tiered records, another bucket would be no mistake. A broker that refuses to run must name the correction. */
  async #makeMistake({ mistake, forMs }: StepOf<'mistake'>): Promise<void> {
    const { deployment } = this.#current;
    const host = deployment.hosts[this.#random.below(deployment.hosts.length)]!;
    if (findTieredTopics(deployment.running.get(host)!.broker.cluster.metadata).length === 0) return;
    await deployment.end('clean-stop', [host]);
    await deployment.start(host, withMistake(this.#access, mistake, this.#world), {
      readsHead: mistake !== 'unshared-path' && this.#isHealthy,
    });
    await this.#sleep(forMs);
    const messages = await deployment.readMessages(host);
    if (advice.correctFlags.test(messages)) this.#noteOutcome('operator');
    else if (!deployment.running.has(host)) throw new Violation('C7', `${host} refuses to run, and does not say what to do: ${messages}`);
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
    await this.#waitUntilWritable('after all faults');
    client.stop();
    await this.#sleep(500);
    let missing: string | undefined;
    const isServed = async () => (missing = await findUnserved(client, records)) === undefined;
    await this.#waitUntil('C7', () => `the cluster does not serve ${missing}`, isServed);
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

  #noteOutcome(outcome: keyof typeof outcomes): void {
    if (!(outcomes[outcome] in this.workload.counts)) this.#note(outcomes[outcome]);
  }

  #note(kind: string, details?: string): void {
    this.#timeline.note(`> ${kind}${details === undefined ? '' : ` ${details}`}`);
    this.workload.counts[kind] = (this.workload.counts[kind] ?? 0) + 1;
  }
}
