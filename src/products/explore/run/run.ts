import type { InterceptedRequest, Outcome } from '#broker';
import { nameOf } from '#client';
import type {
  DirectCluster,
  PlacedRecords,
  ProducedRecord,
  ReadRecord,
  RecordProducer,
  ResetParts,
  RunControl,
} from '#embed/explorer-interface.ts';
import { readRecords } from '#embed/explorer-interface.ts';
import { isInternalTopic } from '#metadata';
import { nameOfFault, type PlannedFault } from '../faults/fault-name.ts';
import { faults } from '../faults/fault-table.ts';
import type { FaultHooks, Stage } from '../faults/stage.ts';
import type { Ending, Input, Observation, RunResult } from '../observe/observation.ts';
import { Progress } from '../observe/progress.ts';
import { chooseIdentity, hideRepeats, type Identify } from '../observe/repeats.ts';
import { Story } from '../observe/story.ts';
import { Trace, topicOf } from '../observe/trace.ts';
import type { Database } from '../services/database.ts';
import { Supervisor } from '../services/supervisor.ts';
import { clientPauseMs, evidenceMs, quietMs, startMs } from '../times.ts';
import { intercept } from './intercept.ts';
import { OwnInput } from './own-input.ts';

/** The options for one run of a test. */
export interface Trial {
  readonly fault?: PlannedFault | undefined;
  /** The observation from the runs without faults. Undefined in the first run. */
  readonly baseline?: Observation | undefined;
  readonly isExactlyOnce: boolean;
  /** True to use short timeouts. A failure with short timeouts only suggests a bug, and must be confirmed before it is reported. */
  readonly isQuick?: boolean;
  /**
   * If true, `produce` returns only when the services have finished their work. Used for tests that never wait on the cluster themselves,
   * and so might continue before the fault has ended.
   */
  readonly waitsInProduce?: boolean;
}

export interface RunParts extends ResetParts {
  readonly producer: RecordProducer;
  readonly database: Database;
  /** The topics that the test writes with its own client. */
  readonly inputTopics: readonly string[];
  /** Recognizes the repeats of an output record. Default: by key and value, apart from times. */
  readonly identify?: Identify | undefined;
}

type Owners = Pick<Observation, 'groups' | 'committing' | 'readByTest'>;

/** One run of a test. Connects the test's calls and the requests of its services with one fault. */
export class Run implements Stage, RunControl {
  readonly cluster: DirectCluster;
  readonly database: Database;
  readonly story = new Story();
  readonly trace: Trace;
  readonly progress: Progress;
  readonly supervisor: Supervisor;
  readonly #parts: RunParts;
  readonly #trial: Trial;
  readonly #hooks: FaultHooks;
  readonly #inputs: Input[] = [];
  readonly #ownInput: OwnInput;
  readonly #writtenBefore = new Map<number, Map<string, number>>();
  readonly #startedAt: number;
  #hasEnded = false;

  constructor(parts: RunParts, trial: Trial) {
    const { fault } = trial;
    this.#parts = parts;
    this.#trial = trial;
    this.cluster = parts.direct;
    this.database = parts.database;
    this.trace = new Trace(parts.direct, this.story);
    this.progress = new Progress(parts, this.trace, this.story, trial);
    this.supervisor = new Supervisor(parts, this, fault !== undefined);
    this.#startedAt = this.trace.now;
    this.#hooks = fault === undefined ? {} : faults[fault.kind].inject(this, fault.place, fault.at ?? 0);
    this.#ownInput = new OwnInput(this, parts.inputTopics, (input) => this.#feed(input));
    // A call within a start function gets no fault, like a write.
    this.database.onCall = (access, connection) => {
      if (this.supervisor.isBurying) return 'close';
      const step = this.supervisor.services.isStarting || this.#hasEnded ? undefined : this.trace.noteStep(access, connection);
      const held = step && this.#activeHooks.step?.(step);
      if (this.database.isDown()) this.story.tell('a call to the database fails');
      return held;
    };
  }

  get fault(): string | undefined {
    return this.#trial.fault && nameOfFault(this.#trial.fault);
  }

  get baseline(): Observation {
    return this.#trial.baseline!;
  }

  /** True if the fault ended long ago, but the test neither finishes nor waits for the cluster or for a start. */
  get isTestHanging(): boolean {
    return this.#trial.fault !== undefined && !this.supervisor.services.isStarting && this.progress.isTestHanging;
  }

  intercept(received: InterceptedRequest): Outcome {
    return this.#ownInput.intercept(received, (ofServices) => intercept(this, this.#activeHooks, ofServices));
  }

  /** No hooks when the test has ended, so that the fault cannot trigger during the final stop. */
  get #activeHooks(): FaultHooks {
    return this.supervisor.isEnding && !this.progress.isPlaying ? {} : this.#hooks;
  }

  async produce(input: PlacedRecords): Promise<ProducedRecord[]> {
    await this.#ownInput.written;
    const produced = await this.#feed(input);
    if (this.#trial.waitsInProduce) await this.progress.untilSettled();
    return produced;
  }

  /** Writes the test's records, as the fault wants. */
  async #feed(input: PlacedRecords): Promise<ProducedRecord[]> {
    const { progress, trace } = this;
    // Wait until all fetches that started before this run have ended, because this run has not intercepted them.
    if (this.supervisor.isEmpty && (await progress.findConsumingGroups()).length > 0)
      await progress.until(() => trace.now > this.#startedAt + clientPauseMs, clientPauseMs);
    const { name: topic } = input.topic;
    const before = this.#inputs.filter((each) => each.topic === topic).length;
    this.#writtenBefore.set(this.#inputs.length, new Map(Array.from(trace.stored, ([name, { length }]) => [name, length])));
    for (const record of input.records) this.#inputs.push({ topic, partition: nameOf({ topic, partition: record.partition }), record });
    const writing = this.#hooks.produce?.(input, before) ?? this.write(input);
    if (this.#trial.fault !== undefined) writing.catch((error) => this.story.fail('fault', error));
    const produced = await writing;
    progress.noteChange();
    return produced;
  }

  async write(input: PlacedRecords, author = 'the test'): Promise<ProducedRecord[]> {
    if (input.records.length === 0) return [];
    this.trace.noteInput(input, author);
    this.progress.noteChange();
    return this.#parts.producer.write(input);
  }

  async isSettled(startedAt: number): Promise<boolean> {
    if (this.#hasEnded) throw new Error('This run of the test has ended.');
    if (this.story.failure !== undefined) throw this.story.failure.error;
    // A test's own producer may send in the background, so its records can arrive after the wait has begun.
    if (this.#parts.inputTopics.length > 0 && this.trace.now - startedAt < 2 * quietMs) return false;
    return this.progress.isSettled();
  }

  isOverdue(startedAt: number, timeoutMs: number): boolean {
    if (this.#trial.fault !== undefined) return this.progress.isOverdue(startedAt, timeoutMs);
    // Do not count the start of a process. Its start function returns at once, and the test cannot know how long the rest takes.
    const { now, upAt = this.#startedAt + startMs } = this.trace;
    return now - Math.max(startedAt, this.supervisor.services.canBeKilled ? upAt : 0) >= timeoutMs;
  }

  show(topic: string, records: readonly ReadRecord[]): { records: ReadRecord[]; hasSurplus: boolean } {
    if (this.#trial.fault === undefined) return { records: [...records], hasSurplus: false };
    const usual = this.baseline.contents.get(topic) ?? [];
    const identify = this.#parts.identify ?? chooseIdentity(usual);
    const expected = usual.map(identify);
    // Expect only the output for the input that the test has produced so far. Otherwise, a duplicate could be mistaken for an identical
    // record that the service writes for later input.
    const expectedSoFar = expected.slice(0, this.baseline.writtenBefore.get(this.#inputs.length)?.get(topic));
    const distinct = this.#trial.isExactlyOnce ? [...records] : hideRepeats(records, expectedSoFar, identify);
    const shown = this.#hooks.show?.(distinct, expected, identify) ?? distinct;
    return { records: shown, hasSurplus: shown.length > expected.length };
  }

  /**
   * Waits until the fault is over, checks that the consumers are consuming again, and stops the services.
   * @param failure the error of the test
   */
  async finish(failure?: { readonly error: unknown }): Promise<RunResult> {
    const { progress, story, supervisor, trace } = this;
    const { baseline, fault } = this.#trial;
    const [endedAt, behind, calls, silentMs] = [trace.now, progress.findBehind(), trace.calls, progress.silentMs];
    const judgeEnding = this.#noteEnd(behind);
    if (failure !== undefined) story.fail('test', failure.error);
    await progress.untilSettled();
    if (story.failure === undefined && story.hasHappened) await progress.untilBack(supervisor.expiredAt, this.baseline.readers);
    const seen = await this.#observe(endedAt);
    const errors = [...story.errors].filter(([shape]) => !baseline?.errors.has(shape)).map(([, text]) => text);
    const [ending, lines, events, consuming] = [judgeEnding(), [...story.lines], trace.events.length, await this.#findConsuming()];
    await supervisor.end();
    // A history ends where its story does.
    trace.events.length = events;
    const afterStop = {
      lateCalls: trace.calls - calls,
      behind: trace.findBehind().filter((partition) => seen.behind.includes(partition)),
      ...(await this.#findOwners(consuming)),
    };
    // A handler may go on after its commit. Its further calls show that, unless the service polls.
    const wasAtWork =
      ending === 'recovered' && afterStop.lateCalls > (baseline?.lateCalls ?? Number.POSITIVE_INFINITY) && !baseline?.trace.pollsDatabase;
    const told = { ending: wasAtWork ? 'behind' : ending, behind, story: lines, remarks: [...story.remarks], errors } as const;
    const unfiltered = fault && story.failure?.type === 'test' ? await this.#findUnfiltered() : undefined;
    this.#hasEnded = true;
    if (this.cluster.state === 'open') await this.#hooks.undo?.();
    return {
      ...told,
      unfiltered,
      hasRestarted: supervisor.restarts > 0,
      failure: story.failure,
      seen: { ...seen, silentMs, ...afterStop, ...(await this.#readTopics()) },
    };
  }

  /** Notes the state at the end of the test. @returns a function that tells, once the services have settled, what the test has judged */
  #noteEnd(behind: readonly string[]): () => Ending {
    const { progress, story, trace } = this;
    const hasHappened = () => this.#trial.fault === undefined || story.hasHappened;
    const countDeliveries = () => trace.deliveries.filter(({ partition }) => trace.sent.has(partition)).length;
    const [hasWaited, deliveries] = [hasHappened() && progress.hasTestWaited, countDeliveries()];
    return () => {
      if (!hasHappened()) return 'no-fault';
      if (!hasWaited) return 'early';
      return behind.length === 0 && countDeliveries() === deliveries ? 'recovered' : 'behind';
    };
  }

  /** Describes the run, while its services are still running. @param endedAt when the test ended */
  async #observe(endedAt: number): Promise<Omit<Observation, 'contents' | 'compactedTopics' | 'lateCalls' | keyof Owners | 'silentMs'>> {
    const { database, progress, supervisor, trace } = this;
    const { canBeKilled, hosts } = supervisor.services;
    const upAt = Math.min(trace.upAt ?? this.#startedAt, endedAt);
    const isPrompt = trace.committedAt > 0 && trace.committedAt - trace.deliveredAt < evidenceMs + trace.reactionMs;
    const commitsPromptly = isPrompt && !(await progress.hasLag());
    return {
      inputs: this.#inputs,
      writtenBefore: this.#writtenBefore,
      behind: trace.findBehind(commitsPromptly),
      trace,
      services: supervisor.isEmpty ? 'none' : canBeKilled ? 'killable' : hosts.has('listeners') ? 'listeners' : 'stoppable',
      database: database.usedAt > this.#startedAt ? 'used' : database.isKnown ? 'unused' : 'unknown',
      readers: await progress.countReaders(trace),
      commitsPromptly,
      startMs: upAt - this.#startedAt,
      workMs: Math.max(0, endedAt - upAt - progress.pausedMs),
      errors: this.story.errors,
    };
  }

  async #findConsuming(): Promise<string[]> {
    return (await this.progress.findConsumingGroups()).map(({ groupId }) => groupId);
  }

  /** Tells the services' consumers from the test's: they end with the services. @param consuming the groups before that stop */
  async #findOwners(consuming: readonly string[]): Promise<Owners> {
    const { supervisor, trace } = this;
    // A service that was started outside the test does not end.
    const left = supervisor.isEmpty && this.#parts.inputTopics.length === 0 ? [] : await this.#findConsuming();
    const groups = consuming.filter((group) => !left.includes(group));
    const isOnlyOfServices = (topic: string) => {
      const readers = [...trace.groups].filter(([, topics]) => topics.has(topic));
      return readers.length > 0 && readers.every(([group]) => groups.includes(group) && !trace.testGroups.has(group));
    };
    const fetched = new Set(trace.positions.keys().map(topicOf));
    const lags = await Promise.all(groups.map((group) => this.progress.hasLag([group])));
    const committing = groups.filter((_, index) => !lags[index]);
    return { groups, committing, readByTest: [...trace.stored.keys()].filter((topic) => fetched.has(topic) && !isOnlyOfServices(topic)) };
  }

  async #findUnfiltered(): Promise<string | undefined> {
    const shared = [...this.trace.groups].flatMap(([group, topics]) => (this.trace.isBystander(group) ? [...topics] : []));
    for (const topic of this.cluster.state === 'open' ? [...this.baseline.readByTest, ...shared] : []) {
      const records = await readRecords(this.cluster, topic, {}).catch(() => []);
      const shown = this.show(topic, records).records;
      if (records.some((record, index) => record !== shown[index])) return topic;
    }
    return undefined;
  }

  async #readTopics(): Promise<Pick<Observation, 'contents' | 'compactedTopics'>> {
    const isNeeded = this.#trial.fault === undefined && this.story.failure === undefined;
    const topics = isNeeded ? this.cluster.image.topics.all().flatMap(({ name }) => (isInternalTopic(name) ? [] : name)) : [];
    const contents = await Promise.all(topics.map(async (topic) => [topic, await readRecords(this.cluster, topic, {})] as const));
    const isCompacted = (topic: string) => this.cluster.image.configs.of('topic', topic).get('cleanup.policy')?.includes('compact');
    return { contents: new Map(contents), compactedTopics: topics.filter(isCompacted) };
  }
}
