import { tmpdir } from 'node:os';
import { isSystemTopic } from '#admin';
import { nameOf } from '#client';
import { clientEnvironment } from '#container';
import {
  type Exploration,
  ExploreError,
  type ExploreOptions,
  type KafkaCluster,
  OptionError,
  type ReadRecord,
  startCluster,
  TimeoutError,
} from '#embed';
import { type Clock, ignoreError, nodePlatform } from '#platform';
import { parseInteger, parsePort } from '../addresses.ts';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printExplanation, printJson, printNotice } from '../print.ts';
import { onStopSignals } from '../signals.ts';
import { checkCommand } from '../up/child-command.ts';
import { ExpectedOutput, type KeyRules } from './expected-output.ts';
import { ServiceProcess } from './service-process.ts';

export interface ExploreFlags {
  readonly init: string;
  readonly guarantee: NonNullable<ExploreOptions['guarantee']>;
  readonly skip?: string;
  readonly fault?: string;
  readonly count: string;
  readonly port?: string;
  readonly verbose?: boolean;
  readonly json?: boolean;
}

const startTimeoutMs = 60_000;
/** Kafka Streams commits every 30 s by default. */
const commitTimeoutMs = 40_000;
/** How long a service may take to stop. The value is the default of `docker stop`. */
const stopGraceMs = 10_000;
/**
 * A shorter time between SIGTERM and SIGKILL. It applies if the service has already ignored SIGTERM in a run without faults. Otherwise,
 * each stop of that service would take the full grace period.
 */
const shortGraceMs = 200;
const minOutputTimeoutMs = 10_000;
const shownLines = 10;

/**
 * `explore -- COMMAND`: tests a service with injected faults. The records of the init file are the input. The output of runs without faults
 * is the expected output.
 */
export async function runExplore(words: readonly string[], flags: ExploreFlags): Promise<ExitCode> {
  try {
    checkCommand(words);
  } catch (error) {
    throw new CliError(`${(error as Error).message} After --, name a program on PATH, or the path of an executable file.`, exitCodes.usage);
  }
  const { clock, disk, random } = nodePlatform();
  const directory = `${tmpdir().replaceAll('\\', '/')}/kafka-lite-explore-${random.uuid()}`;
  const port = flags.port === undefined ? 0 : parsePort('--port', flags.port);
  const processes: ServiceProcess[] = [];
  const interruption = Promise.withResolvers<ExitCode>();
  // The service has its own process group, so no signal of the terminal reaches it.
  const handlers = { onFirstSignal: interruption.resolve, onRepeatedSignal: interruption.resolve };
  const removeHandlers = onStopSignals(clock, handlers, ['SIGINT', 'SIGBREAK', 'SIGQUIT', 'SIGTERM', 'SIGHUP']);
  let cluster: KafkaCluster | undefined;
  let isOver = false;
  const explore = async (started: KafkaCluster) => {
    const test = new OutputTest(started, await takeInputs(started, flags.init), clock);
    const addresses = clientEnvironment({ servers: started.bootstrap, oneServer: started.brokers[0]!, url: started.httpUrl });
    return started.explore(
      async (run) => {
        if (processes.length === 0) printNotice('Running the service twice without faults.');
        const environment = { ...addresses, KAFKA_STATE_DIR: `${directory}/${processes.length}` };
        disk.makeDirectory(environment.KAFKA_STATE_DIR);
        await run.start(() => {
          if (isOver) throw new Error('interrupted');
          const ignoresSigterm = processes[0]?.hasIgnoredSigterm;
          if (ignoresSigterm && processes.length === 1)
            printNotice(`The service has not ended ${stopGraceMs / 1000} s after SIGTERM, so each stop kills it.`);
          const graceMs = ignoresSigterm ? shortGraceMs : stopGraceMs;
          processes.push(new ServiceProcess(words, { clock, environment, graceMs, isVerbose: flags.verbose === true }));
          return processes.at(-1)!;
        });
        await test.run(run.fault !== undefined);
      },
      {
        guarantee: flags.guarantee,
        ...(flags.fault !== undefined && { fault: flags.fault }),
        skip: (flags.skip?.split(',') ?? []) as NonNullable<ExploreOptions['skip']>,
        onProgress: ({ fault, done, total }) => printNotice(`${done + 1}/${total} ${fault}`),
      },
    );
  };
  try {
    cluster = await startCluster({ init: flags.init, brokers: parseInteger(flags.count) ?? (flags.count as never), port });
    const result = await Promise.race([explore(cluster), interruption.promise]);
    return typeof result === 'number' ? result : printResult(result, flags);
  } catch (error) {
    if (error instanceof OptionError) throw new CliError(nameFlag(error.message), exitCodes.usage);
    if (!(error instanceof ExploreError)) throw error;
    const output = error.faults.length > 0 || flags.verbose ? [] : (processes.at(-1)?.tail(shownLines) ?? []);
    const message = [
      nameService(error.message),
      ...(output.length === 0 ? [] : ['The last output of the service:', ...output.map((line) => `  ${line}`)]),
    ].join('\n');
    if (flags.json) printJson({ passed: false, faults: error.faults, message });
    else printExplanation(`${message}\n`);
    return exitCodes.failed;
  } finally {
    isOver = true;
    await Promise.all(processes.map((each) => each.kill()));
    await cluster?.close();
    await disk.removeInBackground(directory).catch(ignoreError);
    removeHandlers();
  }
}

/** Replaces an option name in an error with its flag. The cluster validates the flags, but its errors use the option names. */
function nameFlag(message: string): string {
  const option = /^(?:explore\(\): options\.)?(brokers|port|fault|skip)(?:\[\d+\])?=/;
  return message.replace(option, (_, name) => `--${name === 'brokers' ? 'count' : name}=`);
}

/** Replaces "test" with "service" in a message of the explorer, because the user of this command supplies a service, not a test. */
function nameService(message: string): string {
  return message
    .replaceAll(/^The test /gm, 'The service ')
    .replace(/Create all its state.*/, 'Keep all its state in Kafka or in KAFKA_STATE_DIR, so that each run starts anew.');
}

/**
 * Prints the result. The service passes only if it has survived at least one fault. If no fault has affected the service, the command
 * fails.
 */
function printResult({ summary, ...lists }: Exploration, { json }: ExploreFlags): ExitCode {
  const passed = lists.survived.length > 0;
  if (json) printJson({ passed, ...lists });
  else printExplanation(`${nameService(summary)}\n`);
  return passed ? exitCodes.ok : exitCodes.failed;
}

/**
 * Returns the records of the init file, and removes them from their topics. They are written again later, because a service that starts at
 * the latest offset would miss existing records.
 */
async function takeInputs(cluster: KafkaCluster, file: string): Promise<Map<string, ReadRecord[]>> {
  const topics = cluster.declaredTopics.filter(({ records }) => records.length > 0);
  if (topics.length === 0) throw new CliError(`${file} has no records. Add some to the input topics of the service.`, exitCodes.usage);
  const inputs = await Promise.all(topics.map(async ({ name }) => [name, await cluster.records(name)] as const));
  const emptied = topics.map(({ name, partitions, configs }) => [name, { partitions, config: Object.fromEntries(configs) }]);
  await cluster.reset({ topics: Object.fromEntries(emptied) });
  return new Map(inputs);
}

/** A generated test for a service that has no test of its own. It learns the expected output from runs without faults. */
class OutputTest {
  readonly #cluster: KafkaCluster;
  readonly #inputs: ReadonlyMap<string, readonly ReadRecord[]>;
  readonly #expected = new Map<string, ExpectedOutput>();
  readonly #clock: Clock;
  #runs = 0;
  /** True if the service uses state stores of Kafka Streams. The caches of these stores hold back output until the next commit. */
  #hasStores = false;
  #timeoutMs = commitTimeoutMs;

  constructor(cluster: KafkaCluster, inputs: ReadonlyMap<string, readonly ReadRecord[]>, clock: Clock) {
    this.#cluster = cluster;
    this.#clock = clock;
    this.#inputs = inputs;
  }

  async run(hasFault: boolean): Promise<void> {
    const cluster = this.#cluster;
    const number = ++this.#runs;
    const groups = await this.#untilConsuming();
    // Remember the records that the service writes before it gets any input, such as a status record at startup. They are not results of
    // the input.
    const unrelated = this.#findWritten();
    for (const [topic, records] of this.#inputs) {
      const copies = records.map(({ keyBytes: key, valueBytes: value, headerList, partition, timestamp }) => {
        return { key, value, partition, timestamp, headers: Object.fromEntries(headerList.map((header) => [header.key, header.value])) };
      });
      await cluster.produce(topic, copies);
    }
    if (number === 1) return this.#learn(groups, new Set([...unrelated, ...this.#inputs.keys()]));
    const problems: string[] = [];
    const startedAt = this.#clock.monotonic();
    if (this.#hasStores) await this.#untilCommitted(groups);
    let hasTimedOut = false;
    for (const [topic, expected] of this.#expected) {
      const until = (records: readonly ReadRecord[]) => (hasFault ? expected.isCompleteIn(records) : expected.isAsLongAs(records));
      const found: ReadRecord[] | undefined = hasTimedOut
        ? undefined
        : await cluster.records(topic, { until, timeout: this.#timeoutMs }).catch(ignoreTimeout);
      hasTimedOut ||= found === undefined;
      const records = found ?? (await cluster.records(topic).catch(ignoreError)) ?? [];
      const ignored = expected.varying.length;
      // Use every run without faults to find the fields that vary between runs. Two runs are not enough, because a coarse timestamp, such
      // as the minute, may change only later.
      if (!hasFault) expected.learnFrom(records);
      if (expected.varying.length > ignored)
        printNotice(`Ignoring what differs between these runs in ${topic}: ${expected.varying.join(', ')}.`);
      problems.push(...expected.compare(records));
    }
    if (number === 2) this.#timeoutMs = Math.max(minOutputTimeoutMs, Math.ceil(2 * (this.#clock.monotonic() - startedAt)));
    if (problems.length > 0) throw new (hasTimedOut ? TimeoutError : Error)(problems.join('\n'));
  }

  /** Waits until the service consumes. @returns the groups of the service */
  async #untilConsuming(): Promise<string[]> {
    const cluster = this.#cluster;
    const topics = [...this.#inputs.keys()];
    const until = () => cluster.requests({ api: 'Fetch' }).some((fetch) => fetch.topics.some((topic) => topics.includes(topic)));
    if (!(await cluster.records(topics[0]!, { until, timeout: startTimeoutMs }).catch(ignoreTimeout)))
      throw new TimeoutError(
        `The service has not fetched from ${topics.join(' or ')}. It must connect to KAFKA_BOOTSTRAP_SERVERS, or to the port in --port.`,
      );
    const joins = cluster.requests().filter(({ api }) => api === 'JoinGroup' || api.endsWith('GroupHeartbeat'));
    const groups = [...new Set(joins.map(({ request }) => request['groupId'] as string))];
    for (const group of groups) await cluster.waitFor.group(group, 'stable', { timeout: startTimeoutMs });
    return groups;
  }

  #findWritten(): string[] {
    return this.#cluster.requests({ api: 'Produce' }).flatMap(({ topics }) => topics);
  }

  async #untilCommitted(groups: readonly string[]): Promise<void> {
    await Promise.all(groups.map((group) => this.#cluster.waitFor.lag(group, 0, { timeout: this.#timeoutMs }).catch(ignoreTimeout)));
  }

  /**
   * Records the service's output as the expected output. First waits until the service has committed its input offsets, or until a timeout.
   */
  async #learn(groups: readonly string[], ignored: ReadonlySet<string>): Promise<void> {
    const cluster = this.#cluster;
    await this.#untilCommitted(groups);
    const isOutput = (topic: string) => !ignored.has(topic) && !isSystemTopic(topic) && !/-(changelog|repartition)$/.test(topic);
    const findOutputs = () => new Set(this.#findWritten().filter(isOutput));
    // Also wait for output records, because a service may commit its offsets before it writes its output.
    const [anyTopic] = this.#inputs.keys();
    await cluster.records(anyTopic!, { until: () => findOutputs().size > 0 }).catch(ignoreTimeout);
    await cluster.records(anyTopic!, { until: () => false, timeout: 1_000 }).catch(ignoreTimeout);
    this.#hasStores = this.#findWritten().some((topic) => topic.endsWith('-changelog'));
    const ordered = findOrderedKeys([...this.#inputs.values()].flat());
    for (const topic of findOutputs()) {
      const policy = cluster.declaredTopics.find(({ name }) => name === topic)?.configs.get('cleanup.policy');
      const isTable = this.#hasStores || policy?.includes('compact') === true;
      this.#expected.set(topic, new ExpectedOutput(topic, await cluster.records(topic), { isTable, ordered }));
    }
    if ([...this.#expected.values()].every(({ count }) => count === 0))
      throw new Error('The service has written no record. Without an output topic, explore it in a test, which can check its results.');
  }
}

function findOrderedKeys(inputs: readonly ReadRecord[]): KeyRules['ordered'] {
  const isOnePartition = (records: readonly ReadRecord[]) => new Set(records.map(nameOf)).size === 1;
  if (isOnePartition(inputs)) return 'all';
  return new Set([...Map.groupBy(inputs, ({ key }) => key)].filter(([, records]) => isOnePartition(records)).map(([key]) => key));
}

function ignoreTimeout(error: unknown): undefined {
  if (!(error instanceof TimeoutError)) throw error;
}
