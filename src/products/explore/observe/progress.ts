import { type DescribedGroup, nameOf } from '#client';
import type { DirectCluster, ResetParts } from '#embed/explorer-interface.ts';
import { describeAllGroups, explainLag, findObstacle } from '#embed/explorer-interface.ts';
import { sleep } from '#platform';
import * as times from '../times.ts';
import type { Observation } from './observation.ts';
import type { Story } from './story.ts';
import { type Trace, topicOf } from './trace.ts';

/** Tells how far the services of one run have come, and how long they may take. */
export class Progress {
  /** The services count as done after they have been inactive for this time, unless their commits show it. */
  readonly quietMs: number;
  /** How long running services may take for their work. */
  readonly patienceMs: number;
  /** True if the timeouts are short. A failure then only suggests a bug. */
  readonly isQuick: boolean;
  /** The time for which the test has waited although the services were done. It does not count as their working time. */
  pausedMs = 0;
  readonly #parts: ResetParts;
  readonly #cluster: DirectCluster;
  readonly #trace: Trace;
  readonly #story: Story;
  readonly #baseline: Observation | undefined;
  /** How long services without commits must be silent before a wait ends. A fault can double their work. */
  readonly #silenceMs: number;
  readonly #scripts = new Set<Promise<void>>();
  /**
   * Monotonic times. `started`: of the services. `changed`: the test produced a record, or a script began or ended. `polled`: a wait of the
   * test asked whether it may end. `waited`: it got permission. `idle`: it could have got it, if the machine had not been busy.
   */
  readonly #at: Record<'started' | 'changed' | 'polled' | 'waited' | 'idle', number>;

  constructor(
    parts: ResetParts,
    trace: Trace,
    story: Story,
    { baseline, fault, isQuick }: { baseline?: Observation | undefined; fault?: unknown; isQuick?: boolean },
  ) {
    this.#parts = parts;
    this.#cluster = parts.direct;
    this.#trace = trace;
    this.#story = story;
    this.#baseline = baseline;
    this.isQuick = isQuick === true;
    this.quietMs = Math.max(times.quietMs, Math.min(2 * (baseline?.trace.reactionMs ?? 0), times.settleMs));
    this.#silenceMs = fault !== undefined && baseline!.silentMs > times.quietMs ? 3 * baseline!.silentMs : 0;
    this.patienceMs = Math.max(times.patienceMs[isQuick ? 'quick' : 'full'], 2 * (baseline?.workMs ?? 0)) + this.#silenceMs;
    this.#at = { started: trace.now, changed: trace.now, polled: 0, waited: 0, idle: 0 };
  }

  /** How long the services may take to start, or to join their groups again. */
  get returnMs(): number {
    return this.#startMs + times.clientTimerMs + this.patienceMs;
  }

  get #startMs(): number {
    return 2 * (this.#baseline?.startMs ?? 0);
  }

  // The test and the scripts of the fault

  get isPlaying(): boolean {
    return this.#scripts.size > 0;
  }

  get isTestWaiting(): boolean {
    return this.#at.polled > this.#at.changed;
  }

  /** Whether the test has given the services time to finish: in a wait of the cluster, or by taking long enough. */
  get hasTestWaited(): boolean {
    return !this.isPlaying && (this.#at.waited >= this.#at.changed || this.#trace.now - this.#at.changed >= this.patienceMs);
  }

  /** See `Observation.silentMs`. */
  get silentMs(): number {
    return this.#trace.now - Math.max(this.#at.idle, this.#at.changed, this.#trace.deliveredAt);
  }

  /** True if the fault ended long ago, but the test has neither finished nor called a wait of the cluster. */
  get isTestHanging(): boolean {
    const { started, changed, polled } = this.#at;
    return !this.isPlaying && this.#trace.now - Math.max(started, changed, polled) > this.#startMs + this.patienceMs;
  }

  noteStart(): void {
    this.#at.started = this.#trace.now;
    this.#trace.noteStart();
  }

  noteChange(): void {
    this.#at.changed = this.#trace.activeAt = this.#trace.now;
  }

  /** Runs a script of the fault. In the meantime, the test's waits neither return nor time out. The promise never rejects. */
  play(script: () => Promise<unknown>): Promise<void> {
    // Silence before the script says nothing about how the services react to it.
    this.noteChange();
    const playing = script()
      .then(
        () => {},
        (error) => this.#story.fail('fault', error),
      )
      .finally(() => {
        this.#scripts.delete(playing);
        this.noteChange();
      });
    this.#scripts.add(playing);
    return playing;
  }

  async untilPlayed(): Promise<void> {
    await Promise.all(this.#scripts);
  }

  /** Whether a wait of the test may end: the fault is over, and the services have caught up and are idle. */
  async isSettled(): Promise<boolean> {
    this.#at.polled = this.#trace.now;
    // Ignore a partition that nobody fetches yet, because the test may start its service later.
    const hasCaughtUp = !this.findBehind().some((partition) => this.#trace.fetched.has(partition));
    const isSettled = !this.isPlaying && hasCaughtUp && (await this.isIdle(Math.max(this.quietMs, this.#silenceMs))) && !this.isPlaying;
    if (!isSettled) return false;
    this.#at.waited = this.#trace.now;
    this.#at.idle = Math.min(this.#trace.now, this.#trace.activeAt + this.quietMs);
    return true;
  }

  /** Whether a wait in a run with a fault has timed out. The time of the fault and of a start does not count. */
  isOverdue(startedAt: number, timeoutMs: number): boolean {
    const { now, upAt = this.#at.started + this.#startMs } = this.#trace;
    const limitMs = this.isQuick ? this.patienceMs : Math.max(timeoutMs, this.patienceMs);
    return !this.isPlaying && now - Math.max(startedAt, this.#at.changed, upAt) >= limitMs;
  }

  /** Waits for a condition, but no longer than `maxMs`, and not after the run has failed. @returns whether it holds */
  async until(condition: () => boolean | Promise<boolean>, maxMs: number): Promise<boolean> {
    const startedAt = this.#trace.now;
    while (!(await condition())) {
      if (this.#trace.now >= startedAt + maxMs || this.#story.failure !== undefined || this.#cluster.state === 'closed') return false;
      await this.pause(startedAt);
    }
    return true;
  }

  /** Sleeps between two checks. A long wait checks less often, so that it leaves the CPU to the services. */
  pause(waitingSince: number): Promise<void> {
    return sleep(this.#cluster.clock, Math.min(Math.max(times.pollMs, (this.#trace.now - waitingSince) / 20), times.quietMs));
  }

  async untilSettled(): Promise<void> {
    const startedAt = this.#trace.now;
    await this.until(async () => (await this.isSettled()) || this.isOverdue(startedAt, times.patienceMs.full), Number.POSITIVE_INFINITY);
  }

  // The services

  isQuiet(ms = this.quietMs): boolean {
    return this.#trace.now - this.#trace.activeAt >= ms;
  }

  /** Whether the input so far has been delivered. Ignores the partitions that nobody reads without faults. */
  get hasDeliveredAll(): boolean {
    const { sent, positions } = this.#trace;
    return [...sent].every(
      ([partition, count]) => !this.#baseline?.trace.positions.has(partition) || (positions.get(partition) ?? 0) >= count,
    );
  }

  /** The partitions in which a group of the services is behind, unless it also is without faults. A quiet group may only be backing off. */
  findBehind(): string[] {
    return this.#trace
      .findBehind(this.#baseline?.commitsPromptly, this.#baseline?.groups)
      .filter((partition) => this.#baseline?.behind.includes(partition) === false);
  }

  /** Waits until the services have handled their records, as far as the brokers can tell. */
  async untilIdle(): Promise<void> {
    await this.until(() => this.isIdle(), times.patienceMs.full);
  }

  /** Waits until the services fetch a partition, and have handled all input so far. A slow handler also looks idle, but has not committed. */
  async untilReadyFor(partition: string): Promise<void> {
    await this.until(() => this.#trace.fetched.has(partition) && this.hasDeliveredAll, this.returnMs);
    await this.untilIdle();
    if (!this.isQuick && this.#baseline!.trace.committedAt > 0) await this.until(async () => !(await this.hasLag()), this.patienceMs);
  }

  /**
   * Waits until the services consume again. If they do not, the run fails.
   * @param since monotonic time, after which they must have fetched
   * @param readers the result of {@link countReaders} before the fault
   */
  async untilBack(since: number, readers: number): Promise<void> {
    if (this.#trace.fetchedAt === 0 || this.#baseline?.trace.deliveries.length === 0) return;
    // A service without a group may not fetch until new records arrive. It is also back if it has committed all input.
    const isReading = async () => this.#trace.fetchedAt > since || (this.#baseline?.readers === 0 && (await this.hasCommittedAll()));
    if (await this.until(async () => (await isReading()) && (await this.countReaders()) >= readers, this.returnMs)) return;
    this.#story.fail('stopped', new Error(`The service has not consumed again within ${Math.round(this.returnMs / 1000)} s.`));
  }

  /**
   * Whether a group has uncommitted records.
   * @param among the ids of the groups to check. Default: all groups of the services
   */
  async hasLag(among?: readonly string[]): Promise<boolean> {
    const groups = this.#findBusyGroups().filter((group) => among?.includes(group) ?? true);
    const lags = await Promise.all(groups.map((group) => explainLag(this.#cluster, group, 0n, undefined).catch(String)));
    return lags.some((lag) => lag !== undefined);
  }

  async hasCommittedAll(): Promise<boolean> {
    return this.#findBusyGroups().length > 0 && !(await this.hasLag());
  }

  /** Counts the consuming groups that own a partition from which the services get records without faults. */
  async countReaders({ positions } = this.#baseline?.trace ?? this.#trace): Promise<number> {
    const reads = ({ members }: DescribedGroup) =>
      members.some(({ partitions }) => partitions?.some((each) => positions.has(nameOf(each))));
    return (await this.findConsumingGroups()).filter(reads).length;
  }

  /** Whether each group with members is stable, and fetches its partitions if it has any. */
  async areGroupsReady(): Promise<boolean> {
    const isIdle = ({ state, members }: DescribedGroup) =>
      (state === 'Stable' || state === 'Empty') && members.every(({ partitions }) => !partitions?.length);
    const expected = (await describeAllGroups(this.#cluster)).filter((group) => !isIdle(group));
    const consuming = await this.findConsumingGroups();
    return expected.every(({ groupId }) => consuming.some((group) => group.groupId === groupId));
  }

  /** The groups that would get the next record. */
  async findConsumingGroups(): Promise<DescribedGroup[]> {
    const stable = (await describeAllGroups(this.#cluster).catch(() => [])).filter(({ state }) => state === 'Stable');
    const obstacles = await Promise.all(
      stable.map((group) => findObstacle(this.#cluster, this.#parts.clients, group).catch(() => ({ isCertain: true }))),
    );
    return stable.filter((_, index) => !obstacles[index]?.isCertain);
  }

  /**
   * Whether the services are idle. The most reliable sign is that they have fetched and committed all input. Otherwise, they count as idle
   * after a period without activity.
   */
  async isIdle(quietMs = this.quietMs): Promise<boolean> {
    const { now, deliveredAt, sent, deliveries } = this.#trace;
    const expectedMs = Math.max(times.evidenceMs, quietMs);
    if (this.isQuiet(expectedMs) || now - Math.max(this.#at.changed, deliveredAt) > times.settleMs + expectedMs) return true;
    if (sent.size + deliveries.length === 0) return this.isQuiet();
    if (!this.isQuiet(times.requestMs)) return false;
    return (await this.hasCommittedAll()) || (!this.#baseline?.commitsPromptly && this.hasDeliveredAll && this.isQuiet(quietMs));
  }

  /** The groups that read a topic with records of this run, without those of the test. */
  #findBusyGroups(): string[] {
    const { groups, sent, positions, stored } = this.#trace;
    const busy = new Set([...sent.keys(), ...positions.keys()].map(topicOf).concat([...stored.keys()]));
    const { readByTest = [], groups: ofServices = [] } = this.#baseline ?? {};
    const isBusy = (group: string, topic: string) => busy.has(topic) && (ofServices.includes(group) || !readByTest.includes(topic));
    return [...groups].filter(([group, topics]) => topics.values().some((topic) => isBusy(group, topic))).map(([group]) => group);
  }
}
