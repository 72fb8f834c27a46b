import type { InterceptedRequest, Outcome } from '#broker';
import { type DescribedGroup, nameOf } from '#client';
import { isInternalTopic } from '#metadata';
import { sleep } from '#platform';
import type { FetchResponse } from '#protocol/apis/fetch.ts';
import type { OffsetFetchResponse } from '#protocol/apis/offset-fetch.ts';
import { pluralize } from '#text';
import { getOrInsert } from '#util';
import type { DirectCluster } from '../direct-cluster.ts';
import { explainLag, findObstacle } from '../group-progress.ts';
import { describeAllGroups, removeMembers } from '../groups.ts';
import type { PlacedRecords, ProducedRecord, RecordProducer } from '../produce-records.ts';
import { readRecords } from '../read-records.ts';
import type { ReadRecord } from '../record.ts';
import type { ResetParts } from '../reset.ts';
import type { RunControl } from '../run-control.ts';
import type { ExploreRun } from './api.ts';
import { nameOfFault, type PlannedFault } from './fault-name.ts';
import { faults } from './faults.ts';
import { contentOfRecord, hideRepeats } from './repeats.ts';
import { Services, StuckServiceError } from './services.ts';
import type { Baseline, FaultHooks, Stage } from './stage.ts';
import { errorIn, type StoryLine, Trace } from './trace.ts';

const pollMs = 5;
/**
 * Minimum time without activity before the services count as idle. A client needs this long to send its next request, even after a commit.
 */
const minQuietMs = 20;
const defaultQuietMs = 100;
/** How long to wait for an expected commit or fetch. It is expected if it occurred in the run without faults. */
const evidenceMs = 1_000;
/** Maximum time to wait until the services are idle. A service that writes on a timer never becomes idle. */
const maxSettleMs = 3_000;
const quickPatienceMs = 2_000;
/** The full timeout for waiting on the services. It is longer than the retry backoffs of all tested clients. */
const fullPatienceMs = 12_000;
/** Extra time for a member to learn from its next heartbeat that its session has expired. */
const heartbeatMs = 4_000;
const longestFetchMs = 600;
const maxCrashes = 3;

/** The options for one run of a test. */
export interface Trial {
  readonly fault?: PlannedFault | undefined;
  /** The observations from the runs without faults. Undefined in the first run. */
  readonly baseline?: Baseline | undefined;
  readonly isExactlyOnce: boolean;
  /** True to use short timeouts. A failure with short timeouts only suggests a bug, and must be confirmed before it is reported. */
  readonly isQuick?: boolean;
  /**
   * If true, `produce` returns only when the services have finished their work. Used for tests that never wait on the cluster themselves,
   * and so might continue before the fault has ended.
   */
  readonly waitsInProduce?: boolean;
}

/**
 * Why a run has failed. `stopped`: a consumer has not resumed consuming. `stuck`: a service cannot be stopped. `fault`: the explorer could
 * not inject the fault.
 */
type FailureType = 'test' | 'stopped' | 'stuck' | 'fault';

export interface RunResult {
  /** Undefined if the test has passed. */
  readonly failure?: { readonly type: FailureType; readonly error: unknown } | undefined;
  readonly hasHappened: boolean;
  /**
   * Whether the test has waited for the services. True if a waiting method of the cluster returned after the last input record was produced
   * and after the fault occurred.
   */
  readonly hasWaited: boolean;
  readonly hasRestarted: boolean;
  readonly hasRedelivered: boolean;
  readonly hasCrashed: boolean;
  /** Whether input was left uncommitted when the test ended. */
  readonly hasLag?: boolean;
  readonly story: readonly StoryLine[];
  readonly seen: Baseline;
}

export interface RunParts extends ResetParts {
  readonly producer: RecordProducer;
}

/** One run of a test. Watches the services, injects one fault, and decides when the test's waits may end. */
export class Run implements Stage, RunControl, ExploreRun {
  readonly cluster: DirectCluster;
  readonly trace: Trace;
  readonly quietMs: number;
  readonly #parts: RunParts;
  readonly #trial: Trial;
  readonly #services: Services;
  readonly #hooks: FaultHooks;
  readonly #inputs = new Map<string, string[]>();
  readonly #steps: Map<string, number>[] = [];
  readonly #scripts = new Set<Promise<void>>();
  /**
   * The group of each pending member, by member id. A pending member has received its id, but has not joined yet (KIP-394). DescribeGroups
   * does not show such members.
   */
  readonly #pendingMembers = new Map<string, string>();
  readonly #startedAt: number;
  /**
   * Monotonic time of the last activity: the test produced a record, or the script of a fault ended. Timeouts are measured from this time.
   */
  #changedAt = 0;
  #polledAt = Number.NEGATIVE_INFINITY;
  #failure: RunResult['failure'];
  #state: 'running' | 'ending' | 'ended' = 'running';
  #restarting: Promise<void> | undefined;
  /** The number of groups that must be consuming again after a fault. */
  #groups = 0;
  #expiredAt = Number.NEGATIVE_INFINITY;
  #crashes = 0;
  #crashLimit = maxCrashes;
  #isCommitted = false;
  #hasHappened = false;
  #hasWaited = false;
  #hasRestarted = false;

  constructor(parts: RunParts, trial: Trial) {
    const { fault, baseline } = trial;
    this.#parts = parts;
    this.#trial = trial;
    this.cluster = parts.direct;
    this.trace = new Trace(parts.direct);
    this.#startedAt = this.#changedAt = this.trace.now;
    this.quietMs = Math.max(defaultQuietMs, Math.min(2 * (baseline?.trace.reactionMs ?? 0), maxSettleMs));
    this.#services = new Services(parts.direct.clock, (reason) => this.noteCrash(reason));
    this.#hooks = fault === undefined ? {} : faults[fault.kind](this, fault.place, fault.at ?? 0);
  }

  get fault(): string | undefined {
    return this.#trial.fault && nameOfFault(this.#trial.fault);
  }

  get baseline(): Baseline {
    return this.#trial.baseline!;
  }

  get isTestWaiting(): boolean {
    return this.#polledAt > this.#changedAt;
  }

  get #patienceMs(): number {
    return Math.max(this.#trial.isQuick ? quickPatienceMs : fullPatienceMs, 2 * (this.#trial.baseline?.durationMs ?? 0));
  }

  async start(start: Parameters<ExploreRun['start']>[0]): Promise<void> {
    if (this.#state !== 'running') throw new Error('run.start(): this run has ended. Await it within the test.');
    await this.#restarting;
    await this.#services.add(start);
  }

  /**
   * Restarts a crashed service, as a supervisor would. A crash fails the run only if no fault was injected, or if the service keeps
   * crashing.
   */
  noteCrash(reason: string): void {
    this.trace.tell(`the service crashes: ${reason}`);
    if (this.#restarting !== undefined || this.#state !== 'running') return;
    if (this.#trial.fault === undefined || this.#services.isEmpty || ++this.#crashes > this.#crashLimit)
      this.#failure ??= { type: 'test', error: new Error(`The service crashes: ${reason}`) };
    else void this.play(() => this.restart());
  }

  // The test's calls

  async produce(input: PlacedRecords): Promise<ProducedRecord[]> {
    // Wait until all fetches that started before this run have ended, because this run has not intercepted them.
    if (this.#services.isEmpty && (await this.#findConsumingGroups()).length > 0)
      await this.until(() => this.trace.now > this.#startedAt + longestFetchMs, longestFetchMs);
    const { name: topic } = input.topic;
    const partitions = getOrInsert(this.#inputs, topic, () => []);
    const before = partitions.length;
    this.#steps.push(new Map(this.trace.written));
    this.#changedAt = this.trace.now;
    for (const { partition } of input.records) partitions.push(nameOf({ topic, partition }));
    const writing = this.#hooks.produce?.(input, before) ?? this.write(input);
    if (this.#trial.fault !== undefined) writing.catch((error) => this.#fail('fault', error));
    const produced = await writing;
    this.#hasWaited = false;
    if (this.#trial.waitsInProduce) await this.#untilSettled();
    return produced;
  }

  async isSettled(): Promise<boolean> {
    this.#polledAt = this.trace.now;
    if (this.#state === 'ended') throw new Error('This run of the test has ended.');
    if (this.#failure !== undefined) throw this.#failure.error;
    const isSettled = this.#scripts.size === 0 && (await this.#isIdle()) && this.#scripts.size === 0;
    this.#hasWaited ||= isSettled;
    return isSettled;
  }

  isOverdue(startedAt: number, timeoutMs: number): boolean {
    const { fault, baseline, isQuick } = this.#trial;
    // Use a shorter timeout after the last commit, because no retry or redelivery is left to wait for.
    const patienceMs = this.#isCommitted
      ? Math.min(this.#patienceMs, Math.max(maxSettleMs, 2 * (baseline?.durationMs ?? 0)))
      : this.#patienceMs;
    const limitMs = fault === undefined ? timeoutMs : isQuick || timeoutMs < fullPatienceMs ? patienceMs : Math.max(timeoutMs, patienceMs);
    const isOverdue =
      this.#scripts.size === 0 && this.trace.now - Math.max(startedAt, fault === undefined ? 0 : this.#changedAt) >= limitMs;
    this.#hasWaited ||= isOverdue;
    return isOverdue;
  }

  show(topic: string, records: readonly ReadRecord[]): { records: ReadRecord[]; hasSurplus: boolean } {
    if (this.#trial.fault === undefined) return { records: [...records], hasSurplus: false };
    const expected = this.baseline.contents.get(topic) ?? [];
    // Expect only the output for the input that the test has produced so far. Otherwise, a duplicate could be mistaken for an identical
    // record that the service writes for later input.
    const expectedSoFar = expected.slice(0, this.baseline.steps[this.#steps.length]?.get(topic));
    const distinct = this.#trial.isExactlyOnce ? [...records] : hideRepeats(records, expectedSoFar);
    const shown = this.#hooks.show?.(distinct, expected) ?? distinct;
    return { records: shown, hasSurplus: shown.length > expected.length };
  }

  /** True if the fault ended long ago, but the test has not finished and is not in one of the cluster's waiting methods. */
  get isTestHanging(): boolean {
    const idleMs = this.trace.now - Math.max(this.#changedAt, this.#polledAt);
    return this.#trial.fault !== undefined && this.#scripts.size === 0 && idleMs > this.#patienceMs;
  }

  /**
   * Waits until the fault is over, checks that the consumers are consuming again, and stops the services. @param failure the error of the
   * test
   */
  async finish(failure?: { readonly error: unknown }): Promise<RunResult> {
    const hasWaited = this.#hasWaited && this.#scripts.size === 0;
    const durationMs = this.trace.now - this.#startedAt;
    if (failure !== undefined) this.#fail('test', failure.error);
    await this.#untilSettled();
    if (this.#failure === undefined && this.#hasHappened) {
      this.#groups = this.baseline.groups;
      await this.play(() => this.untilBack());
    }
    const { trace } = this;
    const groups = (await this.#findConsumingGroups()).length;
    const hasLag = !(await this.#hasCommittedAll());
    const commitsPromptly = trace.committedAt - trace.deliveredAt < evidenceMs + trace.reactionMs && !hasLag;
    const services = this.#services.isEmpty ? 'none' : this.#services.canBeKilled ? 'killable' : 'stoppable';
    const [story, hasHappened] = [[...trace.story], this.#hasHappened];
    this.#state = 'ending';
    await Promise.all(this.#scripts);
    await this.#stop('stop').catch((error) => this.#fail('stuck', error));
    this.#state = 'ended';
    const seen = {
      inputs: this.#inputs,
      steps: this.#steps,
      trace,
      services,
      groups,
      commitsPromptly,
      durationMs,
      ...(await this.#readTopics()),
    } as const;
    const { hasRedelivered } = trace;
    return {
      failure: this.#failure,
      hasHappened,
      hasWaited,
      hasRestarted: this.#hasRestarted,
      hasRedelivered,
      hasCrashed: this.#crashes > 0,
      hasLag,
      story,
      seen,
    };
  }

  /** Ends the run early, and rejects the test's pending waits on the cluster. */
  abort(error: unknown): void {
    this.#fail('test', error);
  }

  // The requests of clients

  intercept(received: InterceptedRequest): Outcome {
    const api = received.api.name;
    if (this.#state === 'ended') return received.serve();
    if (api === 'Fetch') return this.#fetch(received);
    if (api === 'Produce') return this.#write(received);
    if (api === 'OffsetCommit' || api === 'TxnOffsetCommit') return this.#commit(received);
    if (api === 'JoinGroup') return this.#join(received);
    if (api === 'OffsetFetch')
      return whenServed(received.serve(), (response) => this.trace.withFirstPositions(received, response as OffsetFetchResponse));
    if (api !== 'EndTxn' && !api.endsWith('Heartbeat')) return received.serve();
    return whenServed(received.serve(), (response) => {
      const [actor, error] = [this.trace.actorOf(received), errorIn(response)];
      if (api === 'EndTxn') {
        const verb = (received.request as { committed: boolean }).committed ? 'commits' : 'aborts';
        this.trace.activeAt = this.trace.now;
        this.trace.tell(`${actor} ${verb} its transaction${error ? `: ${error}` : ''}`);
      } else if (error === 'UNKNOWN_MEMBER_ID') this.trace.tell(`${actor} sends a heartbeat: ${error}`);
      return response;
    });
  }

  /** The hooks of the fault. Empty after the test has ended, so that the fault cannot trigger during the final stop. */
  get #activeHooks(): FaultHooks {
    return this.#state === 'running' || this.#scripts.size > 0 ? this.#hooks : {};
  }

  #join(received: InterceptedRequest): Outcome {
    const { groupId, memberId } = received.request as { groupId: string; memberId: string };
    this.#pendingMembers.delete(memberId);
    return whenServed(received.serve(), (response) => {
      if (errorIn(response) === 'MEMBER_ID_REQUIRED') this.#pendingMembers.set((response as { memberId: string }).memberId, groupId);
      return response;
    });
  }

  #fetch(received: InterceptedRequest): Outcome {
    this.trace.noteFetch(received);
    return whenServed(received.serve(), async (served) => {
      let response = served as FetchResponse;
      for (const delivery of this.trace.deliveriesIn(received, response)) {
        if (await this.#activeHooks.deliver?.(delivery)) response = this.trace.without(delivery.partition, response);
        else this.trace.noteDelivery(received, delivery);
      }
      return response;
    });
  }

  #write(received: InterceptedRequest): Outcome {
    const writes = this.trace.noteWrites(received);
    const disturbed = this.#activeHooks.write?.(writes, received);
    // Allow more crashes, because a service may exit after each failed write. Crashes count as a crash loop only if they continue after the
    // fault has ended.
    if (disturbed !== undefined) this.#crashLimit = this.#crashes + maxCrashes;
    return Promise.resolve(disturbed ?? received.serve()).then((response) => {
      for (const write of writes) this.trace.noteWritten(received, write, errorIn(response));
      return response;
    });
  }

  #commit(received: InterceptedRequest): Outcome {
    const commits = this.trace.commitsIn(received);
    const delay = this.#activeHooks.commit?.(commits);
    return whenServed(delay === undefined ? received.serve() : Promise.allSettled([delay]).then(() => received.serve()), (response) => {
      this.trace.noteCommits(received, commits, errorIn(response));
      this.#activeHooks.committed?.(commits, errorIn(response));
      return response;
    });
  }

  // Faults control the run through the following methods. See Stage for their documentation.

  play(script: () => Promise<unknown>): Promise<void> {
    this.#hasWaited = false;
    const playing = script()
      .then(
        () => {},
        (error) => this.#fail('fault', error),
      )
      .finally(() => {
        this.#scripts.delete(playing);
        this.#changedAt = this.trace.activeAt = this.trace.now;
      });
    this.#scripts.add(playing);
    return playing;
  }

  happen(text: string): void {
    if (!this.#hasHappened) this.trace.tell(text.startsWith(',') ? this.trace.story.pop()!.text + text : text, { isFault: true });
    this.#hasHappened = true;
  }

  async until(condition: () => boolean | Promise<boolean>, maxMs: number): Promise<boolean> {
    for (const deadline = this.trace.now + maxMs; !(await condition()); await sleep(this.cluster.clock, pollMs))
      if (this.trace.now >= deadline || this.#failure !== undefined || this.cluster.state === 'closed') return false;
    return true;
  }

  async untilIdle(): Promise<void> {
    await this.until(() => this.#isIdle(), fullPatienceMs);
  }

  async write(input: PlacedRecords): Promise<ProducedRecord[]> {
    if (input.records.length === 0) return [];
    this.trace.tell(`the test writes ${pluralize(input.records.length, 'record')} to ${input.topic.name}`);
    this.#changedAt = this.trace.activeAt = this.trace.now;
    return this.#parts.producer.write(input);
  }

  async expireSessions(partition: string): Promise<boolean> {
    const groups = await describeAllGroups(this.cluster);
    const ownersIn = ({ members }: DescribedGroup) =>
      members.filter(({ partitions }) => partitions?.some((each) => nameOf(each) === partition));
    this.#groups = Math.max(this.#groups, groups.filter(({ members }) => members.length > 0).length);
    this.#expiredAt = this.trace.now;
    await Promise.all(groups.map((group) => removeMembers(this.cluster, group, ownersIn(group))));
    return groups.some((group) => ownersIn(group).length > 0);
  }

  async untilBack(since = this.#expiredAt): Promise<void> {
    // The services count as consuming again once they have fetched. Services without a group also count once they have committed all input,
    // because they might not fetch until new records arrive.
    const isReading = async () => this.trace.fetchedAt > since || (this.baseline.groups === 0 && (await this.#hasCommittedAll()));
    const isBack = async () => (await isReading()) && (await this.#findConsumingGroups()).length >= this.#groups;
    const waitMs = this.#patienceMs + heartbeatMs;
    if (this.trace.fetchedAt === 0 || (await this.until(isBack, waitMs))) return;
    this.#fail('stopped', new Error(`The service has not consumed again within ${Math.round(waitMs / 1000)} s.`));
  }

  restart(how: 'stop' | 'kill' = 'stop', afterStop?: () => void): Promise<void> {
    const restart = async () => {
      this.#hasRestarted = true;
      this.#groups = Math.max(this.#groups, (await this.#findConsumingGroups()).length);
      if (how === 'stop') this.trace.tell('the service is told to stop');
      await this.#stop(how).finally(afterStop);
      if (this.#state !== 'running' || this.#failure !== undefined) return;
      this.trace.positions.clear();
      this.trace.tell('the service starts again');
      await this.#services.startAgain().catch((error) => this.#fail('stopped', error));
    };
    // If a crash has already triggered a restart, reuse that restart and call `afterStop` immediately.
    if (this.#restarting !== undefined) afterStop?.();
    const startedAt = this.trace.now;
    this.#restarting ??= restart().finally(() => (this.#restarting = undefined));
    return this.#restarting.then(() => this.untilBack(startedAt));
  }

  /** Stops the services. Then ends their sessions and transactions at once, instead of waiting for the timeouts. */
  async #stop(how: 'stop' | 'kill'): Promise<void> {
    const { brokers, clients } = this.#parts;
    for (const error of await this.#services.stop(how)) {
      // Ignore stop errors in a run with a fault, because the last commit of a correct service may then fail.
      if (this.#trial.fault === undefined) this.#fail('test', error);
      else this.trace.tell(`its stop function throws: ${String((error as Error)?.message ?? error).split('\n')[0]}`);
    }
    if (this.#services.isEmpty || this.cluster.state === 'closed') return;
    const removeGone = async () => {
      const groups = await describeAllGroups(this.cluster);
      const isGone = ({ groupId }: DescribedGroup, memberId: string) => clients.presenceOf(groupId, memberId) !== 'connected';
      await Promise.all(
        groups.map((group) =>
          removeMembers(
            this.cluster,
            group,
            group.members.filter(({ memberId }) => isGone(group, memberId)),
          ),
        ),
      );
      return groups.every((group) => group.members.every(({ memberId }) => isGone(group, memberId)));
    };
    await this.until(removeGone, defaultQuietMs);
    for (const [memberId, groupId] of this.#pendingMembers) {
      this.#pendingMembers.delete(memberId);
      await removeMembers(this.cluster, { groupId, type: 'classic' }, [{ memberId }]);
    }
    await Promise.all(brokers.map(({ broker }) => broker?.abortOpenTransactions()));
  }

  // Judging

  #fail(type: FailureType, error: unknown): void {
    if (error instanceof StuckServiceError) this.#failure = { type: 'stuck', error };
    this.#failure ??= { type, error };
  }

  async #untilSettled(): Promise<void> {
    while (this.#failure === undefined && !(await this.isSettled())) await sleep(this.cluster.clock, pollMs);
  }

  /**
   * Whether the services are idle. The most reliable sign is that they have fetched and committed all input. Otherwise, they count as idle
   * after a period without activity.
   */
  async #isIdle(): Promise<boolean> {
    const { now, activeAt, deliveredAt, positions } = this.trace;
    const { baseline } = this.#trial;
    const quietMs = now - activeAt;
    const expectedMs = Math.max(evidenceMs, this.quietMs);
    this.#isCommitted = quietMs >= minQuietMs && (await this.#hasCommittedAll());
    if (this.#isCommitted || now - Math.max(this.#changedAt, deliveredAt) > maxSettleMs + expectedMs || quietMs >= expectedMs) return true;
    if (this.#inputs.size + this.trace.deliveries.length === 0) return true;
    if (quietMs < minQuietMs) return false;
    const counts = Map.groupBy([...this.#inputs.values()].flat(), (partition) => partition);
    const isUnfetched = ([partition, records]: [string, unknown[]]) =>
      baseline?.trace.positions.has(partition) && !this.#hasRestarted && (positions.get(partition) ?? 0) < records.length;
    return !baseline?.commitsPromptly && ![...counts].some(isUnfetched) && quietMs >= this.quietMs;
  }

  async #hasCommittedAll(): Promise<boolean> {
    const lags = await Promise.all([...this.trace.groups].map((group) => explainLag(this.cluster, group, 0n, undefined).catch(String)));
    return lags.length > 0 && lags.every((lag) => lag === undefined);
  }

  /** The groups that would get the next record. */
  async #findConsumingGroups(): Promise<DescribedGroup[]> {
    const stable = (await describeAllGroups(this.cluster).catch(() => [])).filter(({ state }) => state === 'Stable');
    const obstacles = await Promise.all(
      stable.map((group) => findObstacle(this.cluster, this.#parts.clients, group).catch(() => ({ isCertain: true }))),
    );
    return stable.filter((_, index) => !obstacles[index]?.isCertain);
  }

  async #readTopics(): Promise<Pick<Baseline, 'contents' | 'compactedTopics'>> {
    const isNeeded = this.#trial.fault === undefined && this.#failure === undefined;
    const topics = isNeeded ? this.cluster.image.topics.all().flatMap(({ name }) => (isInternalTopic(name) ? [] : name)) : [];
    const contents = await Promise.all(
      topics.map(async (topic) => [topic, (await readRecords(this.cluster, topic, {})).map(contentOfRecord)] as const),
    );
    const isCompacted = (topic: string) => this.cluster.image.configs.of('topic', topic).get('cleanup.policy')?.includes('compact');
    return { contents: new Map(contents), compactedTopics: topics.filter(isCompacted) };
  }
}

/** Calls `change` with the response to a request, if the request has a response. */
async function whenServed(outcome: Outcome, change: (response: object) => object | Promise<object>): Promise<Awaited<Outcome>> {
  const response = await outcome;
  return typeof response === 'object' && response !== null ? change(response) : response;
}
