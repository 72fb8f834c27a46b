import { isSystemTopic } from '#admin';
import { nameOf } from '#client';
import { type KafkaCluster, type ReadRecord, TimeoutError } from '#embed';
import { type Run, roleOfTopic } from '#explore';
import { ExpectedOutput, fieldsOf, isRandomId, type KeyRules, type Result, resultOfLine } from '#explore/command/index.ts';
import { type Clock, ignoreError } from '#platform';
import { formatDuration } from '#text';
import { CliError, UsageError } from '../cli-error.ts';
import { printNotice } from '../print.ts';

export interface OutputTestOptions {
  /** The input records by topic. */
  readonly inputs: ReadonlyMap<string, readonly ReadRecord[]>;
  /** The timestamps that the init file sets. */
  readonly timestamps: ReadonlySet<number>;
  /** The user's commands. Each returns the lines that it has printed, or throws. */
  readonly input: (() => Promise<unknown>) | undefined;
  readonly dump: (() => Promise<string[]>) | undefined;
  /** Topics and fields. */
  readonly ignored: readonly string[];
  /** Undefined for the default. */
  readonly timeoutMs: number | undefined;
  readonly startTimeoutMs: number;
}

interface Comparison {
  /** One line for each difference from the expected results. */
  readonly problems: readonly string[];
  /** False if waiting could still remove a difference. */
  readonly isFinal: boolean;
}

/** The name of the dump among the outputs. No topic has this name. */
const database = 'the database';
/** Kafka Streams commits every 30 s by default. */
const commitTimeoutMs = 40_000;
/** How long the first run waits for the first result, and for the other input topics after the service has fetched one. */
const discoveryMs = 10_000;
/** How long results must stay unchanged to count as complete. The relay of an outbox often polls every 5 s. */
const stillMs = { topics: 1_000, withDatabase: 6_000 };
/** How long results may take. A service with a database may wait for a lease there, before it sends an event again. */
const defaultTimeoutMs = { topics: 12_000, withDatabase: 60_000 };
const differenceAdvice = 'If a topic does not depend on the input, add --ignore=TOPIC. If a column may differ, leave it out of --dump.';
const connectionAdvice = 'Does it connect to KAFKA_BOOTSTRAP_SERVERS, or to the port in --port?';
const slowStartMs = 30_000;

/** A generated test for a service that has no test of its own. It learns the expected results from runs without faults. */
export class OutputTest {
  readonly #cluster: KafkaCluster;
  readonly #clock: Clock;
  readonly #options: OutputTestOptions;
  readonly #expected = new Map<string, ExpectedOutput>();
  /** The shapes of the records that the service writes before any input, such as a status. They are no results. By topic. */
  readonly #background = new Map<string, Set<string>>();
  /** The written topics that are not compared. */
  #unchecked: string[] = [];
  /** The partitions that the service fetches before its input. Undefined until it has started once. */
  #fetched: string[] | undefined;
  /** True if a result is final only after the commit: a row, or the output of a store of Kafka Streams, which has a cache. */
  #awaitsCommit = true;

  constructor(cluster: KafkaCluster, clock: Clock, options: OutputTestOptions) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#options = options;
  }

  /** The compared topics and dump, for the summary. */
  get judge(): string {
    const topics = [...this.#expected.keys()].filter((name) => name !== database);
    return [topics.length > 0 && `the records of ${topics.join(', ')}`, this.#expected.has(database) && 'the output of --dump']
      .filter(Boolean)
      .join(' and ');
  }

  /** Summary lines for the topics, fields and database that are not compared. */
  get blindSpots(): string[] {
    const fields = [...this.#expected].flatMap(([name, { varying }]) => (varying.length === 0 ? [] : `${varying.join(', ')} in ${name}`));
    const background = [...this.#background.keys()].filter((topic) => this.#expected.has(topic));
    const others = [
      ...new Set([...this.#unchecked, ...this.#options.ignored]),
      ...fields,
      ...background.map((topic) => `records in ${topic} like those before the input`),
    ];
    return [
      ...(others.length === 0 ? [] : [`Not compared: ${others.join('; ')}.`]),
      ...(this.#expected.has(database) ? [] : ['No database was compared, so a double booking there would pass. Add --reset and --dump.']),
    ];
  }

  readonly identify = (record: ReadRecord): string => this.#expected.get(record.topic)?.identify(record) ?? String(record.offset);

  async run(run: Run): Promise<void> {
    const isFirst = this.#fetched === undefined;
    await this.#untilConsuming(run);
    await this.#giveInput(run, isFirst);
    const startedAt = this.#clock.monotonic();
    if (this.#awaitsCommit) await this.#until(run, async () => !(await run.progress.hasLag()), commitTimeoutMs, startedAt);
    if (isFirst) return this.#learn(run);
    if (run.fault === undefined) await this.#learnVaryingFields(run);
    let found: Comparison | undefined;
    const isOver = async () => (found = await this.#compare()).isFinal || (await this.#hasStoppedWorking(run));
    if (run.fault !== undefined) await this.#until(run, isOver, this.#timeoutMs(run), startedAt);
    const { problems, isFinal: isCertain } = found?.isFinal ? found : await this.#compare();
    if (problems.length === 0) return;
    if (run.fault === undefined) throw new Error([...problems, differenceAdvice].join('\n'));
    if (isCertain) throw new Error(problems.join('\n'));
    const waited = formatDuration((this.#clock.monotonic() - startedAt) / 1000);
    throw new TimeoutError([...problems, `That is the state after ${waited}. --timeout sets the longest wait.`].join('\n'));
  }

  #timeoutMs({ database }: Run): number {
    const { dump, input, timeoutMs } = this.#options;
    return timeoutMs ?? defaultTimeoutMs[dump || input || database.isKnown ? 'withDatabase' : 'topics'];
  }

  /** Whether the default timeout may end early: the service has committed all input, and does not poll its database. */
  async #hasStoppedWorking({ database, progress }: Run): Promise<boolean> {
    // Count only answers, because a pool says goodbye when it closes an idle connection.
    const isUnused = database.isKnown && this.#clock.monotonic() - database.answeredAt > defaultTimeoutMs.topics;
    return this.#options.timeoutMs === undefined && isUnused && progress.isQuiet(defaultTimeoutMs.topics) && progress.hasCommittedAll();
  }

  /** Waits until the service fetches all its topics, because a consumer that starts at the latest offset would miss earlier records. */
  async #untilConsuming(run: Run): Promise<void> {
    const { inputs } = this.#options;
    const { fetched } = run.trace;
    const partitions = [...inputs.values()].flat().map(nameOf);
    const isFetching = () => partitions.length === 0 || partitions.some((partition) => fetched.has(partition));
    const problem = `The service has not fetched from ${[...inputs.keys()].join(' or ')}. ${connectionAdvice}`;
    if (!(await this.#untilStarted(run, isFetching, () => problem)))
      throw new TimeoutError(`${problem} If it needs longer, raise --start-timeout.`);
    const fetches = (all: readonly string[]) => () => all.every((partition) => fetched.has(partition));
    if (this.#fetched !== undefined) await this.#until(run, fetches(this.#fetched), commitTimeoutMs);
    else if (partitions.length > 0) {
      await this.#until(run, fetches(partitions), discoveryMs);
      await this.#untilStill(run, async () => fetched.size);
    }
    await this.#until(run, () => run.progress.areGroupsReady(), commitTimeoutMs);
    this.#fetched ??= [...fetched];
  }

  async #giveInput(run: Run, isFirst: boolean): Promise<void> {
    const { input, inputs } = this.#options;
    let failure: Error | undefined;
    let early = run.trace.writes.length;
    // Repeat the command while the service starts, because nothing else shows when its HTTP port or its tables exist.
    const tryInput = async () => {
      early = run.trace.writes.length;
      failure = await input!().then(ignoreResult, (error: Error) => error);
      if (failure !== undefined && (run.story.hasHappened || failure instanceof CliError)) throw failure;
      return failure === undefined;
    };
    if (input !== undefined && !(await this.#untilStarted(run, tryInput, () => failure?.message ?? ''))) throw failure;
    // A command that inserts rows succeeds before the service is up. So wait for the service too.
    const isUp = () => run.trace.writes.length + run.trace.fetched.size > 0;
    const problem = `The service has written no record. ${connectionAdvice}`;
    if (!(await this.#untilStarted(run, isUp, () => problem))) throw new TimeoutError(problem);
    if (isFirst) await this.#noteBackground(run.trace.writes.slice(0, inputs.size > 0 ? undefined : early));
    for (const [topic, records] of inputs) {
      const copies = records.map(({ keyBytes: key, valueBytes: value, headerList, partition, timestamp: given }) => {
        // Give a record the current time, unless the file has one. A service may treat old records differently.
        const timestamp = this.#options.timestamps.has(given) ? given : this.#clock.now();
        return { key, value, partition, timestamp, headers: Object.fromEntries(headerList.map((header) => [header.key, header.value])) };
      });
      await this.#cluster.produce(topic, copies);
    }
  }

  async #noteBackground(writes: Run['trace']['writes']): Promise<void> {
    for (const { topic, before, contents } of writes)
      this.#background.set(topic, new Set((await this.#read(topic, new Set())).slice(0, before + contents.length).map(shapeOf)));
  }

  /** Records the results of the first run as the expected ones. */
  async #learn(run: Run): Promise<void> {
    const { inputs, dump, ignored } = this.#options;
    const findWritten = () => [...run.trace.stored.keys()].filter((topic) => !isSystemTopic(topic));
    const findResults = () => findWritten().filter((topic) => !ignored.includes(topic));
    const readAll = async () => new Map(await Promise.all(findResults().map(async (topic) => [topic, await this.#read(topic)] as const)));
    // Also wait for output records, because a service may commit its offsets before it writes its output.
    if (dump === undefined) await this.#until(run, async () => [...(await readAll()).values()].flat().length > 0, discoveryMs);
    await this.#untilStill(run, async () => [[...(await readAll()).values()].flat().length, await dump?.()]);
    const hasStores = findWritten().some((topic) => topic.endsWith('-changelog'));
    const ordered = findOrderedKeys([...inputs.values()].flat());
    for (const [topic, records] of await readAll()) {
      if (records.length === 0 || this.#isInternal(run, topic, records)) continue;
      const policy = this.#cluster.declaredTopics.find(({ name }) => name === topic)?.configs.get('cleanup.policy');
      this.#expected.set(
        topic,
        new ExpectedOutput(topic, records, { isTable: hasStores || policy?.includes('compact') === true, ordered }, ignored),
      );
    }
    const rows = (await dump?.())?.map(resultOfLine);
    if (rows?.length === 0) throw new Error('--dump has printed nothing. It must print the rows that the input changes.');
    if (rows !== undefined)
      this.#expected.set(database, new ExpectedOutput(database, rows, { isTable: false, ordered: new Set() }, ignored));
    if (this.#expected.size === 0) throw new Error('The service has written no result to a topic. Add --dump to compare its database.');
    const unknown = ignored.find((name) => !findWritten().includes(name) && !this.#expected.values().some((each) => each.hasField(name)));
    if (unknown !== undefined)
      throw new UsageError('--ignore', unknown, 'the results have no such topic or field', 'A field looks like value.order.id');
    this.#unchecked = findWritten().filter((topic) => !this.#expected.has(topic));
    this.#awaitsCommit = (hasStores || dump !== undefined) && run.trace.committedAt > 0;
  }

  /** Whether a topic holds work in progress, such as retries. A correct service writes other records there after a fault. */
  #isInternal({ trace }: Run, topic: string, records: readonly Result[]): boolean {
    const { inputs } = this.#options;
    if (inputs.has(topic) || roleOfTopic(topic) === 'streams') return true;
    const isCopy = ({ value }: Result) => [...inputs.values()].flat().some((input) => input.value === value);
    return trace.fetched.has(nameOf({ topic, partition: 0 })) && (roleOfTopic(topic) !== undefined || records.some(isCopy));
  }

  /** Uses every later run without faults. Two runs are not enough, because a field may change only now and then. */
  async #learnVaryingFields(run: Run): Promise<void> {
    const { dump } = this.#options;
    const isComplete = async () => {
      for (const [name, expected] of this.#expected) if (!expected.isAsLongAs(await this.#read(name))) return false;
      return true;
    };
    await this.#until(run, isComplete, this.#timeoutMs(run));
    // Rows may still change, unless they already are the expected ones.
    if (dump !== undefined && (await this.#compare()).problems.length > 0) await this.#untilStill(run, dump);
    for (const [name, expected] of this.#expected) {
      const known = expected.varying.length;
      // The user has chosen the columns of the dump. So a difference there is an error, unless the value is plainly random.
      expected.learnFrom(await this.#read(name), this.#clock.now(), name === database ? isRandomId : undefined);
      if (expected.varying.length > known)
        printNotice(`Ignoring what differs between these runs in ${name}: ${expected.varying.join(', ')}.`);
    }
  }

  async #compare(): Promise<Comparison> {
    const problems: string[] = [];
    let isFinal = true;
    for (const [name, expected] of this.#expected) {
      const known = problems.length;
      const results = await this.#read(name).catch((error: Error) => void problems.push(error.message));
      if (results !== undefined) problems.push(...expected.compare(results));
      // Offer --ignore only for records. In a row, the changed field is most likely the result itself.
      const changed = name === database ? [] : expected.findChangedFields(results ?? []);
      if (changed.length > 0)
        problems.push(`They differ in ${changed.join(' and ')}. If a fault may change that, add --ignore=${changed}.`);
      // A row may still change, but a record stays.
      isFinal &&= name === database ? problems.length === known : results !== undefined && expected.isCompleteIn(results);
    }
    return { problems, isFinal };
  }

  /** Reads the dump, or the records of a topic. A topic that does not exist yet is empty. */
  async #read(name: string, background = this.#background.get(name)): Promise<Result[]> {
    if (name === database) return (await this.#options.dump!()).map(resultOfLine);
    const records = (await this.#cluster.records(name).catch(ignoreError)) ?? [];
    return records.filter((record) => !background?.has(shapeOf(record)));
  }

  async #untilStill(run: Run, readState: () => Promise<unknown>): Promise<void> {
    const { dump, input } = this.#options;
    const neededMs = (dump ?? input) ? stillMs.withDatabase : stillMs.topics;
    let last = { state: '', since: 0 };
    const isStill = async () => {
      const state = JSON.stringify(await readState());
      if (state !== last.state) last = { state, since: this.#clock.monotonic() };
      return this.#clock.monotonic() - last.since >= neededMs;
    };
    if (await this.#until(run, isStill, commitTimeoutMs)) run.progress.pausedMs += neededMs;
  }

  /** Waits for a sign that the service has started. In the first run, tells the user if that takes long. */
  async #untilStarted(run: Run, check: () => boolean | Promise<boolean>, explain: () => string): Promise<boolean> {
    const notice = this.#clock.after(slowStartMs, () => this.#expected.size === 0 && printNotice(`Still waiting. ${explain()}`));
    return this.#until(run, check, this.#options.startTimeoutMs).finally(() => notice.cancel());
  }

  /** Waits until the fault is over, the service is idle, and a condition holds. @returns false after a timeout */
  async #until(run: Run, check: () => boolean | Promise<boolean>, timeoutMs: number, since = this.#clock.monotonic()): Promise<boolean> {
    const isOverdue = () => (run.fault === undefined ? this.#clock.monotonic() - since >= timeoutMs : run.isOverdue(since, timeoutMs));
    for (; !((await run.isSettled(since)) && (await check())); await run.progress.pause(since)) if (isOverdue()) return false;
    return true;
  }
}

/** Describes a record without the values that have a digit, such as times, counters and ids. */
function shapeOf(record: Result): string {
  return Array.from(fieldsOf(record), ([place, value]) => `${place}=${/\d/.test(value) ? '' : value}`)
    .sort()
    .join();
}

function findOrderedKeys(inputs: readonly ReadRecord[]): KeyRules['ordered'] {
  const isOnePartition = (records: readonly ReadRecord[]) => new Set(records.map(nameOf)).size === 1;
  if (isOnePartition(inputs)) return 'all';
  return new Set([...Map.groupBy(inputs, ({ key }) => key)].filter(([, records]) => isOnePartition(records)).map(([key]) => key));
}

function ignoreResult(): undefined {}
