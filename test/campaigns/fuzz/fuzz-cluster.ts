import { SeededRandom } from '#platform';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { BackgroundLoad } from './background-load.ts';
import { BrokerWatch } from './broker-watch.ts';
import { fuzzTopics } from './kafka-requests.ts';
import { KnownValues } from './known-values.ts';
import type { FuzzRequest } from './request.ts';
import { type Outcome, RequestSender } from './send-request.ts';

/** A broker bug that requests have triggered, for example a crash, a lost record or a missing response. */
export interface Failure {
  readonly what: string;
  /** True if the cluster cannot be used any longer. */
  readonly isFatal: boolean;
  /** The requests that were in progress or had just finished. */
  readonly suspects: readonly FuzzRequest[];
}

const brokerCount = 3;
const concurrentRequests = 8;
/** Without memory.max.bytes, V8 collects garbage too late on a machine with a lot of memory, and the limit of BrokerWatch means nothing. */
const memoryMegabytes = 768;
const wrongBrokerErrors = new Set(['NOT_LEADER_OR_FOLLOWER', 'NOT_COORDINATOR', 'NOT_CONTROLLER']);
/** Topics of the background load and of the health check. Generated requests never contain their names. */
const loadTopic = 'load-7c41e9';
const probeTopic = 'probe-7c41e9';
const loadPartitions = 3;
/** Timeout for the cluster to recover after requests. They may cause elections, for example by moving partitions. */
const recoveryTimeoutMs = 40_000;
const probeTimeoutMs = 10_000;
const monitor = new URL('./event-loop-monitor.ts', import.meta.url).href;

/** A cluster of three brokers with a background load, which receives hostile requests. */
export class FuzzCluster {
  readonly #cluster: BrokerProcesses;
  readonly #watch: BrokerWatch;
  readonly #sender: RequestSender;
  readonly #client: KafkaClient;
  readonly #load: BackgroundLoad;
  readonly #count: (request: FuzzRequest, outcome: Outcome) => void;
  readonly #inProgress = new Set<FuzzRequest>();
  #isBroken = false;
  #isAborted = false;

  private constructor(
    cluster: BrokerProcesses,
    client: KafkaClient,
    seed: number,
    count: (request: FuzzRequest, outcome: Outcome) => void,
  ) {
    this.#cluster = cluster;
    this.#client = client;
    this.#count = count;
    this.#watch = new BrokerWatch(cluster);
    this.#sender = new RequestSender(new KnownValues([loadTopic, probeTopic]));
    this.#load = new BackgroundLoad(cluster, { topic: loadTopic, partitions: loadPartitions, random: new SeededRandom(seed) });
  }

  /** @param count called with the outcome of each request */
  static async start(seed: number, count: (request: FuzzRequest, outcome: Outcome) => void = () => {}): Promise<FuzzCluster> {
    const cluster = await BrokerProcesses.start(brokerCount, {
      args: [`--config=memory.max.bytes=${memoryMegabytes * 2 ** 20}`],
      logsToFiles: true,
      launch: () => ({ nodeArgs: ['--import', monitor], env: {} }),
    });
    process.once('exit', () => killNow(cluster));
    const client = new KafkaClient(cluster.bootstrap);
    for (const topic of [loadTopic, probeTopic, ...fuzzTopics]) {
      let error = await client.createTopic(topic, loadPartitions);
      // On a busy machine the controller can change, and the topic may or may not have been created.
      if (error === 'REQUEST_TIMED_OUT') error = await client.createTopic(topic, loadPartitions);
      if (error !== 'NONE' && error !== 'TOPIC_ALREADY_EXISTS') throw new Error(`cannot create topic ${topic}: ${error}`);
    }
    const started = new FuzzCluster(cluster, client, seed, count);
    await started.#warmUp();
    return started;
  }

  get acknowledged(): number {
    return this.#load.acknowledged;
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
    const waiting = [...requests];
    const lane = async () => {
      for (let request = waiting.shift(); request !== undefined && !this.#isBroken && !this.#isAborted; request = waiting.shift()) {
        this.#inProgress.add(request);
        const outcome = await this.#sendToRightBroker(request);
        this.#count(request, outcome);
        if (outcome.failure !== undefined) failures.push({ what: outcome.failure, isFatal: false, suspects: [request] });
        failures.push(...this.#check([...this.#inProgress]));
        this.#inProgress.delete(request);
      }
    };
    await Promise.all(Array.from({ length: concurrentRequests }, lane));
    if (this.#isBroken || this.#isAborted) return failures;
    const problem = await this.#findWhatDoesNotWork();
    failures.push(...this.#check(requests));
    if (problem !== undefined && !this.#isBroken) {
      this.#isBroken = true;
      failures.push({ what: problem, isFatal: true, suspects: requests });
    }
    return failures;
  }

  /** Stops the load and the brokers. @returns the records that are lost, duplicated or reordered */
  async stop(options: { keep: boolean }): Promise<Failure[]> {
    this.#sender.close();
    const problems = await this.#load.stop(!this.#isBroken && !this.#isAborted);
    this.#client.close();
    await this.#cluster.stop(options).catch(() => {}); // A broker that exited is already a failure.
    return problems.map((what) => ({ what, isFatal: true, suspects: [] }));
  }

  /** Sends a request to one broker after another, until it reaches the leader, the coordinator or the controller. */
  async #sendToRightBroker(request: FuzzRequest): Promise<Outcome> {
    for (let attempt = 0; ; attempt++) {
      const broker = 1 + ((request.broker - 1 + attempt) % brokerCount);
      const outcome = await this.#sender.send(request, this.#cluster.port(broker));
      if (!wrongBrokerErrors.has(outcome.name) || attempt === brokerCount - 1) return outcome;
    }
  }

  /** Sends the first requests to each broker, which then loads its HTTP server and metrics. Ignores errors that brokers log until then. */
  async #warmUp(): Promise<void> {
    await this.#findWhatDoesNotWork();
    for (const id of this.#cluster.ids) await fetch(this.#cluster.url(id, '/metrics')).then((response) => response.text());
    this.#watch.check();
  }

  #check(suspects: readonly FuzzRequest[]): Failure[] {
    const found = this.#watch.check().map((problem) => ({ ...problem, suspects }));
    this.#isBroken ||= found.some(({ isFatal }) => isFatal);
    return found;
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
      await new Promise((resolve) => setTimeout(resolve, 500));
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

function killNow(cluster: BrokerProcesses): void {
  for (const id of cluster.ids) if (cluster.isRunning(id)) process.kill(cluster.pid(id), 'SIGKILL');
}
