import { tmpdir } from 'node:os';
import { clientEnvironment } from '#container';
import { type Exploration, ExploreError, type ExploreOptions, type KafkaCluster, OptionError, startCluster } from '#embed';
import type { Run } from '#explore';
import { type ProcessOptions, ServiceProcess } from '#explore/command/index.ts';
import { type Address, type Clock, ignoreError, nodePlatform, sleep, waitUpTo } from '#platform';
import { durationExamples, parseDuration } from '#text';
import { parsePort } from '../addresses.ts';
import { CliError, UsageError } from '../cli-error.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { parseInteger } from '../integer-flag.ts';
import { printExplanation, printJson, printNotice, printNotices } from '../print.ts';
import { onStopSignals } from '../signals.ts';
import { checkCommand } from '../up/child-command.ts';
import { OutputTest } from './output-test.ts';

export interface ExploreFlags {
  readonly init?: string;
  readonly input?: string;
  readonly database?: string;
  readonly reset?: string;
  readonly dump?: string;
  readonly ignore?: string;
  readonly guarantee: NonNullable<ExploreOptions['guarantee']>;
  readonly skip?: string;
  readonly include?: string;
  readonly fault?: string;
  readonly timeout?: string;
  readonly startTimeout: string;
  readonly count: string;
  readonly port?: string;
  readonly verbose?: boolean;
  readonly json?: boolean;
}

type Environment = ProcessOptions['environment'];

/** How long a service may take to stop. The value is the default of `docker stop`. */
const stopGraceMs = 10_000;
/**
 * A shorter time between SIGTERM and SIGKILL. It applies if the service has already ignored SIGTERM in a run without faults. Otherwise,
 * each stop of that service would take the full grace period.
 */
const shortGraceMs = 200;
/** How long --input, --reset and --dump may take. */
const commandTimeoutMs = 120_000;
/** The pause before one of them runs again, because waits repeat them. */
const commandPauseMs = 300;
/** The exit code of a shell for an unknown program. */
const commandNotFound = 127;
const shownLines = 10;

const wording = {
  subject: 'service',
  start: 'a command',
  input: '--init',
  database: '--database',
  include: '--include=KIND',
  repeatAdvice: 'Reset its database with --reset, or keep its state in KAFKA_STATE_DIR, so that each run starts anew.',
} as const;

/**
 * `explore -- COMMAND`: tests a service with injected faults. The records of the init file are the input. The results of runs without faults
 * are the expected results.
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
  const timeouts = {
    timeoutMs: flags.timeout === undefined ? undefined : parseTimeout('--timeout', flags.timeout),
    startTimeoutMs: parseTimeout('--start-timeout', flags.startTimeout),
  };
  const programs = new Programs(clock, flags.verbose === true);
  const interruption = Promise.withResolvers<ExitCode>();
  // The service has its own process group, so no signal of the terminal reaches it.
  const handlers = { onFirstSignal: interruption.resolve, onRepeatedSignal: interruption.resolve };
  const removeHandlers = onStopSignals(clock, handlers, ['SIGINT', 'SIGBREAK', 'SIGQUIT', 'SIGTERM', 'SIGHUP']);
  let cluster: KafkaCluster | undefined;
  let reportSoFar: (() => ExploreError) | undefined;
  const explore = async (started: KafkaCluster) => {
    const { inputs, timestamps, reset } = await takeInputs(started, flags);
    const commandOf = (flag: 'input' | 'reset' | 'dump') =>
      flags[flag] === undefined ? undefined : () => programs.runCommand(`--${flag}`, flags[flag]!);
    const test = new OutputTest(started, clock, {
      inputs,
      timestamps,
      input: commandOf('input'),
      dump: commandOf('dump'),
      ignored: split(flags.ignore),
      ...timeouts,
    });
    const explorer = started.createExplorer(toOptions(flags), {
      identify: test.identify,
      wording: {
        ...wording,
        get judge() {
          return test.judge;
        },
      },
    });
    reportSoFar = () => explorer.interrupt('The remaining faults were not tried.');
    const proxied = flags.database === undefined ? undefined : await explorer.database.proxy(flags.database);
    const addresses = clientEnvironment({ servers: started.bootstrap, oneServer: started.brokers[0]!, url: started.httpUrl });
    let runs = 0;
    const prepareRun = async () => {
      const KAFKA_STATE_DIR = `${directory}/${runs++}`;
      disk.makeDirectory(KAFKA_STATE_DIR);
      programs.environment = { ...addresses, KAFKA_STATE_DIR, ...(proxied && describeDatabase(flags.database!, proxied.server)) };
      await reset();
      await commandOf('reset')?.().catch((error) =>
        Promise.reject(error instanceof CliError ? error : new ExploreError('not-judged', error.message)),
      );
    };
    printNotice('Running the service twice without faults.');
    await prepareRun();
    const { summary, ...lists } = await explorer.explore(async ({ start }, run) => {
      await start(() => programs.startService(words, run, proxied && describeDatabase(proxied.text, proxied.proxy)));
      await test.run(run);
    }, prepareRun);
    return { ...lists, summary: [summary, ...test.blindSpots].join('\n') };
  };
  try {
    cluster = await startCluster({
      ...(flags.init !== undefined && { init: flags.init }),
      brokers: parseInteger(flags.count) ?? (flags.count as never),
      port,
    });
    const result = await Promise.race([explore(cluster), interruption.promise]);
    if (typeof result !== 'number') return printResult(result, flags);
    const soFar = reportSoFar?.();
    if (soFar?.faults.length) printFailure(soFar.faults, soFar.message, flags);
    return result;
  } catch (error) {
    if (error instanceof OptionError) throw new CliError(nameFlag(error.message), exitCodes.usage);
    if (!(error instanceof ExploreError)) throw error;
    if (error.cause instanceof CliError) throw error.cause;
    const output = error.faults.length > 0 || error.cause === undefined || flags.verbose ? [] : programs.lastOutput;
    const message = [error.message, ...(output.length === 0 ? [] : ['The last output of the service:', ...output.map(indent)])].join('\n');
    printFailure(error.faults, message, flags);
    return exitCodes.failed;
  } finally {
    await programs.close();
    await cluster?.close();
    await disk.removeInBackground(directory).catch(ignoreError);
    removeHandlers();
  }
}

/** The processes that the command starts: the service, and the user's shell commands. */
class Programs {
  /** The variables of the current run. */
  environment: Environment = {};
  readonly #clock: Clock;
  readonly #isVerbose: boolean;
  readonly #services: ServiceProcess[] = [];
  readonly #commands = new Set<ServiceProcess>();
  /** When the command of each flag last ended, in monotonic time. */
  readonly #endedAt = new Map<string, number>();
  #isClosed = false;

  constructor(clock: Clock, isVerbose: boolean) {
    this.#clock = clock;
    this.#isVerbose = isVerbose;
  }

  get lastOutput(): string[] {
    return this.#services.at(-1)?.tail(shownLines) ?? [];
  }

  startService(words: readonly string[], run: Run, variables: Environment = {}): ServiceProcess {
    const ignoresSigterm = this.#services[0]?.hasIgnoredSigterm;
    if (ignoresSigterm && this.#services.length === 1)
      printNotice(`The service has not ended ${stopGraceMs / 1000} s after SIGTERM, so each stop kills it.`);
    const KAFKA_INSTANCE = String(this.#services.filter(({ hasEnded }) => !hasEnded).length + 1);
    const service = this.#start(words, {
      environment: { ...this.environment, ...variables, KAFKA_INSTANCE },
      graceMs: ignoresSigterm ? shortGraceMs : stopGraceMs,
      onLine: (line) => {
        run.story.log(line);
        if (this.#isVerbose) printNotices(`${line}\n`);
      },
    });
    this.#services.push(service);
    return service;
  }

  /** Runs a shell command. @returns the lines of its stdout that are not empty. @throws with its last output, if it fails */
  async runCommand(flag: string, command: string): Promise<string[]> {
    await sleep(this.#clock, Math.max(0, (this.#endedAt.get(flag) ?? Number.NEGATIVE_INFINITY) + commandPauseMs - this.#clock.monotonic()));
    const lines: string[] = [];
    const onLine = (line: string, stream: string) => stream === 'stdout' && line.trim() !== '' && lines.push(line);
    const child = this.#start([command], { environment: this.environment, graceMs: 0, usesShell: true, onLine });
    this.#commands.add(child);
    await waitUpTo(this.#clock, commandTimeoutMs, child.exited);
    const reason = child.hasEnded ? await child.exited : `it has not ended after ${commandTimeoutMs / 1000} s`;
    await child.kill();
    this.#commands.delete(child);
    this.#endedAt.set(flag, this.#clock.monotonic());
    if (child.exitCode === 0) return lines;
    const message = [`The command of ${flag} has failed: ${reason}.`, ...child.tail(shownLines).map(indent)].join('\n');
    throw child.exitCode === commandNotFound ? new CliError(message, exitCodes.usage) : new Error(message);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all([...this.#services, ...this.#commands].map((each) => each.kill()));
  }

  #start(words: readonly string[], options: Omit<ProcessOptions, 'clock'>): ServiceProcess {
    if (this.#isClosed) throw new Error('interrupted');
    return new ServiceProcess(words, { ...options, clock: this.#clock });
  }
}

function toOptions({ guarantee, fault, skip, include }: ExploreFlags): ExploreOptions {
  return {
    guarantee,
    ...(fault !== undefined && { fault }),
    skip: split(skip) as NonNullable<ExploreOptions['skip']>,
    include: split(include) as NonNullable<ExploreOptions['include']>,
    onProgress: ({ fault, done, total }) => printNotice(`${done + 1}/${total} ${fault}`),
  };
}

function describeDatabase(url: string, { host, port }: Address): Environment {
  return { DATABASE_URL: url, DATABASE_HOST: host, DATABASE_PORT: String(port) };
}

function parseTimeout(flag: string, text: string): number {
  const ms = parseDuration(text);
  if (!ms) throw new UsageError(flag, text, 'not a duration above 0', `Examples: ${durationExamples}`);
  return ms;
}

/** Replaces an option name in an error with its flag. The cluster validates the flags, but its errors use the option names. */
function nameFlag(message: string): string {
  const option = /^(?:createExplorer\(\): options\.)?(brokers|port|fault|skip|include|address)(?:\[\d+\])?=/;
  const flags: Record<string, string> = { brokers: 'count', address: 'database' };
  return message.replace(option, (_, name) => `--${flags[name] ?? name}=`);
}

function printResult({ summary, ...lists }: Exploration, { json }: ExploreFlags): ExitCode {
  if (json) printJson({ passed: true, ...lists, summary });
  else printExplanation(`${summary}\n`);
  return exitCodes.ok;
}

function printFailure(faults: readonly string[], message: string, { json }: ExploreFlags): void {
  if (json) printJson({ passed: false, faults, message });
  else printExplanation(`${message}\n`);
}

/**
 * Returns the records of the init file, and a reset that leaves their topics empty. They are written again later, because a service that
 * starts at the latest offset would miss existing records.
 */
async function takeInputs(cluster: KafkaCluster, { init, input }: ExploreFlags) {
  const topics = cluster.declaredTopics.filter(({ records }) => records.length > 0);
  if (topics.length === 0 && input === undefined)
    throw new CliError(`${init} has no records. Add some to the input topics of the service, or add --input.`, exitCodes.usage);
  const inputs = await Promise.all(topics.map(async ({ name }) => [name, await cluster.records(name)] as const));
  const emptied = topics.map(({ name, partitions, configs }) => [name, { partitions, config: Object.fromEntries(configs) }]);
  const timestamps = new Set(
    topics.flatMap(({ records }) => records.flatMap(({ timestamp }) => (timestamp === undefined ? [] : Number(timestamp)))),
  );
  return { inputs: new Map(inputs), timestamps, reset: () => cluster.reset({ topics: Object.fromEntries(emptied) }) };
}

function split(list: string | undefined): string[] {
  return list?.split(',') ?? [];
}

function indent(line: string): string {
  return `  ${line}`;
}
