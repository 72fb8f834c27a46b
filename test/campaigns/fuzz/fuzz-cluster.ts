import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '#platform';
import { TestAuthority } from '#platform/testing.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { freePorts } from '../../support/ports.ts';
import { BackgroundLoad } from './background-load.ts';
import type { BrokerProgram } from './broker-program.ts';
import { BrokerWatch } from './broker-watch.ts';
import { Bystanders } from './bystanders.ts';
import type { LongTick } from './event-loop-monitor.ts';
import { KnownValues } from './known-values.ts';
import { MemoryCgroup } from './memory-limit.ts';
import { describeRequest, type FuzzRequest, nameOf } from './request.ts';
import { isHeavy, RequestHistory } from './request-history.ts';
import { resetCluster } from './reset-cluster.ts';
import { tourRoutes } from './route-tour.ts';
import { startSchemaRegistry } from './schema-registry.ts';
import { type Outcome, RequestSender } from './send-request.ts';
import { bystander, listenerEnvironment } from './users.ts';

/** A broker bug that requests have triggered, for example a crash, a lost record or a missing response. */
export interface Failure {
  readonly what: string;
  /** True if the cluster cannot be used any longer. */
  readonly isFatal: boolean;
  /** The requests that were in progress or had just finished, with the earlier steps of their attacks. */
  readonly suspects: readonly FuzzRequest[];
  /** The request that most likely caused the failure. */
  readonly culprit?: FuzzRequest | undefined;
  readonly stack?: readonly string[] | undefined;
}

export interface FuzzClusterOptions {
  readonly program: BrokerProgram;
  readonly seed: number;
  /** The memory of each broker, in MiB. */
  readonly limitMegabytes: number;
  /** How long a well-behaved client may wait. */
  readonly maxWaitMs: number;
  /** The CPU time that one tick of a broker's event loop may use. */
  readonly maxTickMs: number;
  /** True to find the busiest functions of long ticks. The profiler needs memory. */
  readonly isProfiled: boolean;
  /** Gets the long ticks below the limit if `isProfiled`, and the requests that have raised the peak memory. */
  print(line: string): void;
  /** Called with the outcome of each request. */
  count?(request: FuzzRequest, outcome: Outcome): void;
}

/** After such a tick, the other brokers may have fenced the broker. It may also never end. */
const fatalTickMs = 5_000;
const brokerCount = 3;
const concurrentRequests = 8;
/** Users may create any number of groups, transactional ids and producers, as in Apache Kafka. These settings let them expire during a run. */
const settings = {
  'log.cleaner.backoff.ms': 500,
  'offsets.topic.num.partitions': 6,
  'transaction.state.log.num.partitions': 6,
  'share.coordinator.state.topic.num.partitions': 6,
  'offsets.retention.minutes': 1,
  'offsets.retention.check.interval.ms': 10_000,
  'transactional.id.expiration.ms': 60_000,
  'transaction.remove.expired.transaction.cleanup.interval.ms': 10_000,
};
const wrongBrokerErrors = new Set(['NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR', 'NOT_CONTROLLER']);
/** Topics of the background load, the health check and the bystanders. Generated requests never contain their names. */
const loadTopic = 'load-7c41e9';
const probeTopic = 'probe-7c41e9';
const bystanderTopic = 'bystander-7c41e9';
const ownTopics = [loadTopic, probeTopic, bystanderTopic];
const loadPartitions = 3;
/** Timeout for the cluster to recover after requests. They may cause elections, for example by moving partitions. */
const recoveryTimeoutMs = 40_000;
const probeTimeoutMs = 10_000;

/** A cluster of three brokers with a background load, which receives hostile requests. */
export class FuzzCluster {
  readonly #cluster: BrokerProcesses;
  readonly #watch: BrokerWatch;
  readonly #sender: RequestSender;
  readonly #client: KafkaClient;
  readonly #load: BackgroundLoad;
  readonly #options: FuzzClusterOptions;
  readonly #loginPorts: readonly number[];
  readonly #cgroups: ReadonlyMap<number, MemoryCgroup | undefined>;
  readonly #history = new RequestHistory();
  #bystanders: Bystanders | undefined;
  #isBroken = false;
  #isAborted = false;
  /** The tick with the most CPU time so far, and the request that most likely caused it. */
  worstTick: { readonly cpuMs: number; readonly culprit: FuzzRequest | undefined } = { cpuMs: 0, culprit: undefined };

  private constructor(
    cluster: BrokerProcesses,
    client: KafkaClient,
    options: FuzzClusterOptions & { loginPorts: readonly number[]; cgroups: ReadonlyMap<number, MemoryCgroup | undefined> },
  ) {
    this.#cluster = cluster;
    this.#client = client;
    this.#options = options;
    this.#loginPorts = options.loginPorts;
    this.#cgroups = options.cgroups;
    this.#watch = new BrokerWatch(cluster, options.cgroups, options.limitMegabytes);
    this.#sender = new RequestSender(new KnownValues(ownTopics));
    this.#load = new BackgroundLoad(cluster, { topic: loadTopic, partitions: loadPartitions, random: new SeededRandom(options.seed) });
  }

  static async start(options: FuzzClusterOptions): Promise<FuzzCluster> {
    const externalRegistry = { KAFKA_SCHEMA_REGISTRY_URL: await startSchemaRegistry() };
    const loginPorts = await freePorts(brokerCount);
    const limitBytes = options.limitMegabytes * 2 ** 20;
    const authority = await TestAuthority.create();
    const certificate = await authority.issue('CN=broker');
    const cgroups = new Map(loginPorts.map((port, index) => [index + 1, MemoryCgroup.create(`fuzz-${process.pid}-${port}`, limitBytes)]));
    const cluster: BrokerProcesses = await BrokerProcesses.prepare(brokerCount, {
      args: Object.entries({ ...settings, 'memory.max.bytes': limitBytes }).map(([name, value]) => `--config=${name}=${value}`),
      program: options.program.mainFile,
      logsToFiles: true,
      launch: (id) => ({
        nodeArgs: options.program.monitors.flatMap((monitor) => ['--import', monitor]),
        env: {
          ...listenerEnvironment(cluster.port(id), loginPorts[id - 1]!, certificate),
          FUZZ_PROFILE: String(options.isProfiled),
          ...(id === brokerCount && externalRegistry),
        },
        wrapper: cgroups.get(id)?.wrapper ?? [],
      }),
    });
    process.once('exit', () => killNow(cluster, cgroups));
    for (const id of cluster.ids) cluster.startBroker(id);
    await cluster.waitUntilReady(cluster.ids, 120_000, (health) => health.votes);
    const client = new KafkaClient(cluster.bootstrap);
    for (const topic of ownTopics) {
      let error = await client.createTopic(topic, loadPartitions);
      // On a busy machine the controller can change, and the topic may or may not have been created.
      if (error === 'REQUEST_TIMED_OUT') error = await client.createTopic(topic, loadPartitions);
      if (error !== 'NONE' && error !== 'TOPIC_ALREADY_EXISTS') throw new Error(`cannot create topic ${topic}: ${error}`);
    }
    const started = new FuzzCluster(cluster, client, { ...options, loginPorts, cgroups });
    await started.#warmUp();
    started.#bystanders = await Bystanders.start({ ports: loginPorts, ca: authority.cert, ...bystander, name: bystanderTopic });
    return started;
  }

  /** True if the kernel enforces the memory limit. Otherwise, the fuzzer compares the peak resident memory with it. */
  get hasCgroups(): boolean {
    return [...this.#cgroups.values()].every((cgroup) => cgroup !== undefined);
  }

  get acknowledged(): number {
    return this.#load.acknowledged;
  }

  get longestWaits(): Readonly<Record<string, number>> {
    return this.#bystanders?.longestWaits ?? {};
  }

  get highestMegabytes(): number {
    return this.#watch.highestMegabytes;
  }

  /** The directory with the brokers' logs and data. */
  get directory(): string {
    return this.#cluster.directory;
  }

  /** Makes {@link send} return early. */
  abort(): void {
    this.#isAborted = true;
  }

  /** Sends requests, a few at a time, and then checks that the cluster still works. Stops at the first fatal failure. */
  async send(requests: readonly FuzzRequest[]): Promise<Failure[]> {
    const failures: Failure[] = [];
    const attacks = Object.values(Object.groupBy(requests, ({ number }) => number)) as FuzzRequest[][];
    const lane = async (waiting: FuzzRequest[][]) => {
      for (let steps = waiting.shift(); steps !== undefined; steps = waiting.shift()) failures.push(...(await this.#sendSteps(steps)));
    };
    const kindOf = (steps: FuzzRequest[]) => (steps[0]!.delivery === 'silent' ? 'silent' : isHeavy(steps) ? 'heavy' : 'light');
    const { silent = [], heavy = [], light = [] } = Object.groupBy(attacks, kindOf);
    // A broker that is blocked forever sends no response, after which the fuzzer would check it.
    const timer = setInterval(() => failures.push(...this.#check()), 200);
    await Promise.all([lane(heavy), ...Array.from({ length: concurrentRequests - 1 }, () => lane(light))]);
    // Silent connections come last and alone. Other requests could use up the memory for requests, too.
    await lane(silent);
    clearInterval(timer);
    if (this.#isBroken || this.#isAborted) return failures;
    const problem = await this.#findWhatDoesNotWork();
    if (problem === undefined) await this.#reset();
    failures.push(...this.#check());
    if (problem !== undefined && !this.#isBroken) {
      this.#isBroken = true;
      failures.push({ what: problem, isFatal: true, suspects: requests });
    }
    return failures;
  }

  /** Stops the load and the brokers. @returns the records that are lost, duplicated or reordered */
  async stop(options: { keep: boolean }): Promise<Failure[]> {
    this.#sender.close();
    await this.#bystanders?.stop();
    const problems = await this.#load.stop(!this.#isBroken && !this.#isAborted);
    this.#client.close();
    if (!this.#isBroken && !this.#isAborted) await this.#printRetained('at the end');
    await this.#cluster.stop(options).catch(() => {}); // A broker that exited is already a failure.
    for (const cgroup of this.#cgroups.values()) cgroup?.remove();
    return problems.map((what) => ({ what, isFatal: true, suspects: [] }));
  }

  async #sendSteps(steps: readonly FuzzRequest[]): Promise<Failure[]> {
    const failures: Failure[] = [];
    for (const [index, request] of steps.entries()) {
      if (this.#isBroken || this.#isAborted) break;
      if (request.delayMs !== undefined) await sleep(request.delayMs);
      const suspects = steps.slice(0, index + 1);
      const outcome = await this.#sendToRightBroker(request, suspects, steps.length > 1);
      this.#options.count?.(request, outcome);
      failures.push(...this.#check());
      if (outcome.failure !== undefined && !this.#isBroken)
        failures.push({ what: outcome.failure, isFatal: false, suspects, culprit: request });
    }
    return failures;
  }

  /** Sends a request to one broker after another, until it reaches the leader, the coordinator or the controller. */
  async #sendToRightBroker(request: FuzzRequest, steps: readonly FuzzRequest[], isAwaited: boolean): Promise<Outcome> {
    for (let attempt = 0; ; attempt++) {
      const broker = 1 + ((request.broker - 1 + attempt) % brokerCount);
      const port = request.user === 'admin' ? this.#cluster.port(broker) : this.#loginPorts[broker - 1]!;
      const outcome = await this.#history.record(steps, () => this.#sender.send(request, port, isAwaited && 'api' in request));
      if (!wrongBrokerErrors.has(outcome.name) || attempt === brokerCount - 1) return outcome;
    }
  }

  /**
   * Sends a valid request for each route to each broker. The brokers then load their code, and compile their validators.
   * Ignores errors and long ticks until then.
   */
  async #warmUp(): Promise<void> {
    await this.#findWhatDoesNotWork();
    await this.#reset();
    const random = new SeededRandom(0);
    const common = { number: 0, user: 'admin', delivery: 'whole', changes: [] } as const;
    const findCoordinator = { api: 'FindCoordinator', version: 4, body: { keyType: 1, coordinatorKeys: [probeTopic] } };
    await Promise.all(
      this.#cluster.ids.map(async (broker) => {
        for (const request of [findCoordinator, ...tourRoutes(random, `warm-${broker}`, false)])
          await this.#sender.send({ ...common, broker, ...request }, this.#cluster.port(broker));
      }),
    );
    await this.#printRetained('at the start');
    this.#watch.check();
  }

  async #printRetained(when: string): Promise<void> {
    if (process.platform === 'win32') return;
    const all = await Promise.all(this.#cluster.ids.map((id) => this.#cluster.measureRetained(id)));
    const [megabytes, connections] = [all.map((each) => each.megabytes), all.map((each) => each.connections)];
    this.#options.print(
      `After a garbage collection ${when}: ${megabytes.join(', ')} MiB; closed connections in memory: ${connections.join(', ')}`,
    );
  }

  #reset(): Promise<void> {
    return resetCluster(this.#cluster.url(1), ownTopics);
  }

  #check(): Failure[] {
    if (this.#isBroken) return [];
    const megabytesBefore = this.highestMegabytes;
    const found = this.#watch
      .check()
      .flatMap(({ broker, problems, longTicks }) => [
        ...longTicks.flatMap((tick) => this.#checkTick(broker, tick)),
        ...problems.map((problem) => ({ ...problem, ...this.#history.findSuspects(Date.now() - 100, Date.now()) })),
      ]);
    for (const what of this.#bystanders?.takeProblems(this.#options.maxWaitMs) ?? [])
      found.push({ what, isFatal: false, ...this.#history.findSuspects(Date.now() - this.#options.maxWaitMs, Date.now()) });
    if (this.highestMegabytes > Math.max(megabytesBefore, 0.8 * this.#options.limitMegabytes))
      this.#printWarning(`Peak of ${Math.round(this.highestMegabytes)} MiB`, this.#history.findSuspects(Date.now(), Date.now()).culprit);
    this.#isBroken ||= found.some(({ isFatal }) => isFatal);
    // The fuzzer need not wait for the responses of a broken cluster.
    if (this.#isBroken) for (const id of this.#cluster.ids) void this.#cluster.kill(id);
    return found;
  }

  #printWarning(what: string, culprit: FuzzRequest | undefined, stack: readonly string[] = []): void {
    this.#options.print([`${what}: ${culprit ? describeRequest(culprit).slice(0, 400) : 'background work'}`, ...stack].join('\n    '));
  }

  #checkTick(broker: number, { cpuMs, startedAt, endedAt, stack }: LongTick): Failure[] {
    const { suspects, culprit } = this.#history.findSuspects(startedAt, endedAt);
    if (cpuMs > this.worstTick.cpuMs) this.worstTick = { cpuMs, culprit };
    if (cpuMs <= this.#options.maxTickMs) {
      if (stack !== undefined) this.#printWarning(`Tick of ${cpuMs} ms`, culprit, stack);
      return [];
    }
    const what = `${culprit === undefined ? 'background work' : nameOf(culprit)} blocked the event loop of broker ${broker} for ${cpuMs} ms`;
    return [{ what, isFatal: cpuMs >= fatalTickMs, suspects, culprit, stack }];
  }

  /**
   * Checks that each broker can write and read a record, and that the cluster has a controller. Retries until a timeout.
   * @returns the problem, or undefined if there is none
   */
  async #findWhatDoesNotWork(): Promise<string | undefined> {
    const deadline = performance.now() + recoveryTimeoutMs;
    for (;;) {
      const problems = await Promise.all([this.#findController(), ...this.#cluster.ids.map((id) => this.#probe(id))]);
      const problem = problems.find((each) => each !== undefined);
      if (problem === undefined || performance.now() > deadline || this.#isAborted) return problem;
      if (this.#cluster.ids.some((id) => !this.#cluster.isRunning(id))) return problem;
      await sleep(500);
    }
  }

  async #findController(): Promise<string | undefined> {
    const controller = await this.#client.controller().catch((error: unknown) => `${error}`);
    return typeof controller === 'number' && controller > 0 ? undefined : `the cluster has no controller: ${controller}`;
  }

  /** Writes a record with acks=all through a broker, and reads it. @returns the problem, or undefined if there is none */
  async #probe(id: number): Promise<string | undefined> {
    const partition = id - 1;
    const signal = AbortSignal.timeout(probeTimeoutMs);
    try {
      const body = JSON.stringify({ topic: probeTopic, partition, message: `probe ${id}` });
      const written = await fetch(this.#cluster.url(id, '/produce'), { method: 'POST', body, signal });
      const writtenText = await written.text();
      if (written.status !== 200) return `broker cannot write: HTTP ${written.status} ${writtenText}`;
      const { offset } = JSON.parse(writtenText) as { offset: number };
      const read = await fetch(this.#cluster.url(id, `/consume?topic=${probeTopic}&partition=${partition}&offset=${offset}`), { signal });
      const readText = await read.text();
      return readText.includes(`probe ${id}`) ? undefined : `broker cannot read: HTTP ${read.status} ${readText}`;
    } catch (error) {
      return `broker does not respond: ${(error as Error).cause ?? error}`;
    }
  }
}

/** Kills the brokers and removes their cgroups while this process exits. It cannot wait for events then. */
function killNow(cluster: BrokerProcesses, cgroups: ReadonlyMap<number, MemoryCgroup | undefined>): void {
  const running = cluster.ids.filter((id) => cluster.isRunning(id));
  for (const id of running) process.kill(cluster.pid(id), 'SIGKILL');
  if (running.length > 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_000);
  for (const cgroup of cgroups.values()) cgroup?.remove();
}
