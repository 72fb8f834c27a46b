import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import kafkajs from 'kafkajs';
import { runMain } from '#cli/testing.ts';
import type { Problem } from '#metadata';
import { ignoreError } from '#platform';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { MetricsPage } from '../../support/metrics-page.ts';
import { mountSmallDisk, type SmallDisk } from '../../support/small-disk.ts';
import { until } from '../../support/until.ts';
import { faultsOf } from '../handovers/moves.ts';
import { formatRecording, type Recording, recordedMetrics } from './recording.ts';

/** The rules see these scrapes 15 s apart, so time is stretched five times: a restart of 6 s stands for one of 30 s. */
const scrapeIntervalMs = 3_000;
/** The default of Prometheus. */
const scrapeTimeoutMs = 10_000;
const problemTimeoutMs = 180_000;
const shownLogLength = 20_000;

export interface Setup {
  /** Default: 3. */
  readonly brokers?: number;
  /** The number of brokers that run at first. Default: all. */
  readonly running?: number;
  readonly config?: readonly string[];
  readonly racks?: readonly string[];
  readonly hasBucket?: boolean;
  /** Gives broker 3 a file system of this size. */
  readonly diskBytes?: number;
}

/** Real brokers with the topic `orders`, and a recording of their metrics. */
export class Stage {
  readonly recording: Recording = new Map();
  readonly directory = mkdtempSync(join(tmpdir(), 'kafka-lite-alerts-'));
  readonly bucket = join(this.directory, 'bucket');
  /** The arguments of the next broker that starts. */
  readonly args = ['--config=offsets.topic.num.partitions=3', '--config=transaction.state.log.num.partitions=3'];
  /** The brokers that Prometheus scrapes. */
  targets: number[] = [];
  brokers!: BrokerProcesses;
  kafka!: kafkajs.Kafka;
  disk: SmallDisk | undefined;
  readonly #cleanup = new AsyncDisposableStack();
  #scrapes = 0;

  async start({ brokers = 3, running = brokers, config = [], racks, hasBucket, diskBytes }: Setup): Promise<void> {
    const { directory, args } = this;
    this.#cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
    args.push(...config.map((each) => `--config=${each}`), ...(hasBucket ? [`--bucket=file://${this.bucket}`] : []));
    const nodeArgs = ['--import', join(import.meta.dirname, '..', 'handovers', 'faulty-disk.ts')];
    const launch = (id: number) => ({
      nodeArgs,
      env: { FAULTS: faultsOf(directory, id), ...(racks && { KAFKA_BROKER_RACK: racks[id - 1]! }) },
    });
    this.brokers = await BrokerProcesses.prepare(brokers, { directory, args, launch });
    if (diskBytes !== undefined) {
      this.disk = mountSmallDisk(this.brokers.dataDirectoryOf(3), diskBytes);
      if (this.disk === undefined) throw new Error('cannot mount a small disk. Run the campaign as root.');
      this.#cleanup.defer(() => this.disk!.remove());
    }
    this.#cleanup.defer(() => this.brokers.stop({ keep: true }));
    this.targets = this.brokers.ids.slice(0, running);
    for (const id of this.targets) this.brokers.startBroker(id);
    await this.untilInSync();
    this.kafka = new kafkajs.Kafka({ brokers: this.brokers.bootstrap.split(',').slice(0, running), logLevel: kafkajs.logLevel.NOTHING });
    await this.createTopic({ topic: 'orders', numPartitions: 12, replicationFactor: Math.min(3, running) });
    this.repeat(scrapeIntervalMs, () => this.#scrape());
    await this.scrapes(2);
  }

  async createTopic(topic: kafkajs.ITopicConfig): Promise<void> {
    const admin = this.kafka.admin();
    await admin.createTopics({ topics: [topic], waitForLeaders: false, timeout: 30_000 }).finally(() => admin.disconnect());
  }

  async producer(options: kafkajs.ProducerConfig = {}): Promise<kafkajs.Producer> {
    const producer = this.kafka.producer({ createPartitioner: kafkajs.Partitioners.DefaultPartitioner, ...options });
    await producer.connect();
    return producer;
  }

  /** Writes to every partition of `orders` until the story ends. @param ageMs how old the timestamps are */
  async keepWriting(ageMs = 0): Promise<void> {
    const producer = await this.producer();
    const message = (_: unknown, partition: number) => ({ partition, value: 'paid', timestamp: String(Date.now() - ageMs) });
    this.repeat(300, () => producer.send({ topic: 'orders', messages: Array.from({ length: 12 }, message) }).catch(ignoreError));
  }

  /** Reads `orders` until the story ends, and commits after each batch. */
  async keepReading(groupId: string, eachMessage = async () => {}): Promise<kafkajs.Consumer> {
    const consumer = this.kafka.consumer({ groupId, maxWaitTimeInMs: 500 });
    await consumer.subscribe({ topic: 'orders', fromBeginning: true });
    await consumer.run({ eachMessage });
    return consumer;
  }

  /** Restarts a broker. At least one scrape finds it down. */
  async restart(id: number, signal: NodeJS.Signals = 'SIGTERM', whileDown = () => {}): Promise<void> {
    await this.brokers.kill(id, signal);
    whileDown();
    await this.scrapes(1);
    this.brokers.startBroker(id);
    await this.brokers.waitUntilReady([id]);
  }

  async command(...words: string[]): Promise<void> {
    const program = runMain([...words, `--bootstrap-server=${this.brokers.bootstrap}`]);
    if ((await program.ended) !== 0) throw new Error(`${words.join(' ')} failed: ${program.errors}`);
  }

  untilInSync(): Promise<void> {
    return this.brokers.waitUntilReady(this.targets, problemTimeoutMs, ({ trouble }) => trouble === null);
  }

  /** Waits until the last scrape has a problem. */
  untilProblem(kind: Problem['kind']): Promise<void> {
    const last = () => this.#problems().flatMap(([series, all]) => (all.at(-1) === '1' ? series : []));
    const holds = () => last().some((series) => series.includes(`kind="${kind}"`));
    return until(holds, { forMs: problemTimeoutMs, details: () => `waiting for ${kind}, found ${last().join(' ')}` });
  }

  /** Waits for more scrapes. */
  scrapes(count: number): Promise<void> {
    const end = this.#scrapes + count;
    return until(() => this.#scrapes >= end, { forMs: count * (scrapeIntervalMs + scrapeTimeoutMs) * 2 });
  }

  /** Repeats an action until the story ends. An error ends the repetition, and fails the story. */
  repeat(pauseMs: number, act: () => Promise<unknown>): void {
    let failure: unknown;
    (async () => {
      for (; !this.#cleanup.disposed; await sleep(pauseMs)) await act();
    })().catch((error: unknown) => (failure = error));
    this.#cleanup.defer(() => (failure === undefined ? undefined : Promise.reject(failure)));
  }

  /** Returns the end of each broker's log, and the problems at each scrape. */
  describe(): string {
    const logs = (this.brokers?.ids ?? []).map((id) => `broker ${id}:\n${this.brokers.stderr(id).slice(-shownLogLength)}`);
    return [...logs, formatRecording(new Map(this.#problems()))].join('\n');
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#cleanup.disposeAsync();
  }

  #problems(): [series: string, values: string[]][] {
    return [...this.recording].filter(([series]) => series.startsWith('kafkalite_problem'));
  }

  async #scrape(): Promise<void> {
    const found = new Map((await Promise.all(this.targets.map((id) => this.#scrapeBroker(id)))).flat());
    if (this.#cleanup.disposed) return;
    for (const series of found.keys()) if (!this.recording.has(series)) this.recording.set(series, Array(this.#scrapes).fill('_'));
    for (const [series, values] of this.recording) values.push(String(found.get(series) ?? '_'));
    this.#scrapes++;
  }

  async #scrapeBroker(id: number): Promise<(readonly [string, number])[]> {
    const text = await fetch(this.brokers.url(id, '/metrics'), { signal: AbortSignal.timeout(scrapeTimeoutMs) })
      .then((response) => (response.ok ? response.text() : undefined))
      .catch(ignoreError);
    const samples = text === undefined ? [] : new MetricsPage(text).samples.filter(({ name }) => recordedMetrics.has(name));
    return [{ name: 'up', labels: {}, value: Number(text !== undefined) }, ...samples].map(({ name, labels, value }) => {
      const pairs = Object.entries({ instance: String(id), ...labels }).filter(([, content]) => content !== '');
      return [`${name}{${pairs.map(([label, content]) => `${label}="${content}"`).join()}}`, value];
    });
  }
}
