import { tmpdir } from 'node:os';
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
import { ignoreError, nodePlatform } from '#platform';
import { parseInteger, parsePort } from '../addresses.ts';
import { CliError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { printExplanation, printJson, printNotice } from '../print.ts';
import { onStopSignals } from '../signals.ts';
import { checkCommand } from '../up/child-command.ts';
import { ExpectedOutput } from './expected-output.ts';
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
const shownLines = 10;

/** `explore -- COMMAND`: the records of the init file are the input, and the output without faults is the oracle. */
export async function runExplore(words: readonly string[], flags: ExploreFlags): Promise<ExitCode> {
  checkCommand(words);
  const { clock, disk, random } = nodePlatform();
  const directory = `${tmpdir().replaceAll('\\', '/')}/kafka-lite-${random.uuid()}`;
  const port = flags.port === undefined ? 0 : parsePort('--port', flags.port);
  const processes: ServiceProcess[] = [];
  const interruption = Promise.withResolvers<ExitCode>();
  const removeHandlers = onStopSignals(clock, { onFirstSignal: interruption.resolve, onRepeatedSignal: interruption.resolve });
  let cluster: KafkaCluster | undefined;
  let isOver = false;
  const explore = async (started: KafkaCluster) => {
    const test = new OutputTest(started, await takeInputs(started, flags.init));
    const addresses = clientEnvironment({ servers: started.bootstrap, oneServer: started.brokers[0]!, url: started.httpUrl });
    printNotice('Running the service twice without faults.');
    return started.explore(
      async (run) => {
        const environment = { ...addresses, KAFKA_STATE_DIR: `${directory}/${processes.length}` };
        disk.makeDirectory(environment.KAFKA_STATE_DIR);
        await run.start(() => {
          if (isOver) throw new Error('interrupted');
          return processes[processes.push(new ServiceProcess(words, environment, clock, flags.verbose === true)) - 1]!;
        });
        await test.run();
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
    if (error instanceof OptionError) throw new CliError(error.message, exitCodes.usage);
    if (!(error instanceof ExploreError)) throw error;
    const output = error.faults.length > 0 || flags.verbose ? [] : (processes.at(-1)?.tail(shownLines) ?? []);
    const message = [error.message, ...(output.length === 0 ? [] : ['The last output of the service:', ...output])].join('\n');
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

/** A service that no fault has reached has not passed. */
function printResult({ summary, ...lists }: Exploration, { json }: ExploreFlags): ExitCode {
  const passed = lists.survived.length > 0;
  if (json) printJson({ passed, ...lists });
  else printExplanation(`${summary}\n`);
  return passed ? exitCodes.ok : exitCodes.failed;
}

/** Takes the records out of the topics of the init file. A service that starts at the latest offset would not see them there. */
async function takeInputs(cluster: KafkaCluster, file: string): Promise<Map<string, ReadRecord[]>> {
  const topics = cluster.declaredTopics.filter(({ records }) => records.length > 0);
  if (topics.length === 0) throw new CliError(`${file} has no records. Add some to the input topics of the service.`, exitCodes.usage);
  const inputs = await Promise.all(topics.map(async ({ name }) => [name, await cluster.records(name)] as const));
  const emptied = topics.map(({ name, partitions, configs }) => [name, { partitions, config: Object.fromEntries(configs) }]);
  await cluster.reset({ topics: Object.fromEntries(emptied) });
  return new Map(inputs);
}

/** The test of a service that has none. Its first two runs learn what to expect. */
class OutputTest {
  readonly #cluster: KafkaCluster;
  readonly #inputs: ReadonlyMap<string, readonly ReadRecord[]>;
  readonly #expected = new Map<string, ExpectedOutput>();
  #runs = 0;

  constructor(cluster: KafkaCluster, inputs: ReadonlyMap<string, readonly ReadRecord[]>) {
    this.#cluster = cluster;
    this.#inputs = inputs;
  }

  async run(): Promise<void> {
    const cluster = this.#cluster;
    const number = ++this.#runs;
    const groups = await this.#untilConsuming();
    for (const [topic, records] of this.#inputs) {
      const copies = records.map(({ keyBytes: key, valueBytes: value, headerList, partition, timestamp }) => {
        return { key, value, partition, timestamp, headers: Object.fromEntries(headerList.map((header) => [header.key, header.value])) };
      });
      await cluster.produce(topic, copies);
    }
    if (number === 1) return this.#learn(groups);
    const problems: string[] = [];
    let hasTimedOut = false;
    for (const [topic, expected] of this.#expected) {
      const until = (records: readonly ReadRecord[]) => (number === 2 ? records.length >= expected.count : expected.isCompleteIn(records));
      const timeout = number === 2 ? commitTimeoutMs : undefined;
      const found: ReadRecord[] | undefined = hasTimedOut
        ? undefined
        : await cluster.records(topic, { until, timeout }).catch(ignoreTimeout);
      hasTimedOut ||= found === undefined;
      const records = found ?? (await cluster.records(topic).catch(ignoreError)) ?? [];
      if (number === 2) expected.learnFrom(records);
      problems.push(...expected.compare(records));
    }
    if (problems.length > 0) throw new (hasTimedOut ? TimeoutError : Error)(problems.join('\n'));
  }

  /** @returns the groups of the service */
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

  /** The service is done when it has committed its input, or has had the time for that. */
  async #learn(groups: readonly string[]): Promise<void> {
    const cluster = this.#cluster;
    await Promise.all(groups.map((group) => cluster.waitFor.lag(group, 0, { timeout: commitTimeoutMs }).catch(ignoreTimeout)));
    const isOutput = (topic: string) => !this.#inputs.has(topic) && !/-(changelog|repartition)$/.test(topic);
    const findOutputs = () => new Set(cluster.requests({ api: 'Produce' }).flatMap(({ topics }) => topics.filter(isOutput)));
    // A service may commit before it writes.
    const [anyTopic] = this.#inputs.keys();
    await cluster.records(anyTopic!, { until: () => findOutputs().size > 0 }).catch(ignoreTimeout);
    await cluster.records(anyTopic!, { until: () => false, timeout: 1_000 }).catch(ignoreTimeout);
    for (const topic of findOutputs()) this.#expected.set(topic, new ExpectedOutput(topic, await cluster.records(topic)));
    if ([...this.#expected.values()].every(({ count }) => count === 0))
      throw new Error('The service has written no record. Without an output topic, explore it in a test, which can check its results.');
  }
}

function ignoreTimeout(error: unknown): undefined {
  if (!(error instanceof TimeoutError)) throw error;
}
