import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { NetworkError, SeededRandom } from '#platform';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { IdempotentProducer } from '../../support/load/idempotent-producer.ts';
import { JavaProducer } from '../../support/load/java-producer.ts';
import { ensureTopic, untilRead } from '../../support/load/retry.ts';
import { until } from '../../support/until.ts';

const topic = 'ledger';
const javaProducerTopic = 'kafkas-ledger';
const partitions = 6;
const producers = 8;
/** Only detects hangs, because the machine may be busy. */
const timeoutMs = 180_000;
/** Small segments, so that brokers roll many segments during a campaign, and write many indexes and producer snapshots. */
const brokerSettings = ['--config', 'log.segment.bytes=1048576', '--config', 'metadata.log.max.record.bytes.between.snapshots=4096'];

export interface CampaignOptions {
  readonly rounds: number;
  /** Seed for the times of the kills and for the written records. The timing of the brokers still varies between runs. */
  readonly seed: number;
  /**
   * An existing directory for the data, which is not deleted. By default, a temporary directory is created, and deleted when
   * {@link CampaignReport.cluster} stops.
   */
  readonly directory?: string;
  /** Whether to also write records with Kafka's Java producer ({@link JavaProducer}). */
  readonly withKafkasProducer?: boolean;
  /** Prints a progress message. */
  progress(line: string): void;
}

export interface CampaignReport {
  readonly acknowledged: number;
  /** Number of records without a response, because their producer was restarted. These records may or may not be in the log. */
  readonly unknown: number;
  readonly topics: number;
  /** Number of records that were acknowledged to Kafka's Java producer. */
  readonly acknowledgedToKafka: number;
  /** Lost, duplicated or reordered records, and errors in the brokers' output. The campaign stops after the first round with problems. */
  readonly problems: readonly string[];
  /** The brokers after a clean shutdown. Their data still exists. */
  readonly cluster: BrokerProcesses;
}

/**
 * Runs three brokers under load, and repeatedly kills all of them at once at random moments. After each restart, checks that every
 * acknowledged record exists once and in order.
 */
export async function runCampaign(options: CampaignOptions): Promise<CampaignReport> {
  const cluster = await BrokerProcesses.prepare(3, { args: brokerSettings, directory: options.directory });
  const campaign = new Campaign(cluster, options);
  try {
    return await campaign.run();
  } catch (error) {
    await cluster.stop({ keep: true });
    throw new Error(`the crash campaign with seed ${options.seed} was aborted by an error. Its data is in ${cluster.directory}`, {
      cause: error,
    });
  }
}

class Campaign {
  readonly #cluster: BrokerProcesses;
  readonly #options: CampaignOptions;
  readonly #random: SeededRandom;
  readonly #history: History;
  readonly #topics = new Set<string>();
  readonly #loggedErrors: string[] = [];
  #producers: IdempotentProducer[] = [];
  #kafkasProducer: JavaProducer | undefined;
  readonly #javaHistory = new History();

  constructor(cluster: BrokerProcesses, options: CampaignOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#history = new History(join(cluster.directory, 'history.jsonl'));
  }

  async run(): Promise<CampaignReport> {
    const client = new KafkaClient(this.#cluster.bootstrap);
    this.#producers = Array.from({ length: producers }, (_, i) => {
      const stream = `producer-${i}`;
      return new IdempotentProducer({
        client,
        history: this.#history,
        random: this.#random.fork(stream),
        topic,
        stream,
        partition: i % partitions,
      });
    });
    let problems: string[] = [];
    try {
      for (let round = 1; round <= this.#options.rounds && problems.length === 0; round++) problems = await this.#runRound(round, client);
      if (problems.length === 0) problems = await this.#checkStoppedCluster(client);
    } finally {
      client.close();
      this.#kafkasProducer?.kill();
      this.#history.close();
      problems.push(...(await this.#shutDownCleanly()));
    }
    return {
      acknowledged: this.#history.count('acknowledged'),
      unknown: this.#history.count('unknown'),
      acknowledgedToKafka: this.#javaHistory.count('acknowledged'),
      topics: this.#topics.size,
      problems,
      cluster: this.#cluster,
    };
  }

  async #runRound(round: number, client: KafkaClient): Promise<string[]> {
    const before = this.#history.count('acknowledged');
    const readyMs = await this.#startBrokers(round);
    if (round === 1) await this.#startCluster(client);
    const problems = await this.#checkAllPartitions(client, round % 10 === 0);
    if (problems.length > 0) return problems;

    for (const producer of this.#producers) {
      if (this.#random.below(4) === 0) producer.restartWithNewProducerId();
      producer.start();
    }
    const creating = this.#createTopic(`round-${round}`, 1 + this.#random.below(5), client);
    // Wait for one acknowledgement, so that a slow machine also has records to check.
    const hasStarted = () => this.#history.seenEnds.length > 0 || this.#producers.some((producer) => producer.problems.length > 0);
    await until(hasStarted, { forMs: timeoutMs });
    const loadMs = 50 + this.#random.below(1500);
    await new Promise((resolve) => setTimeout(resolve, loadMs));
    await this.#killAll();
    await Promise.all([creating, ...this.#producers.map((producer) => producer.stop())]);

    const written = this.#history.count('acknowledged') - before;
    this.#options.progress(`round ${round}: ready after ${readyMs} ms, killed after ${loadMs} ms of load, ${written} records acknowledged`);
    return [...this.#producers.flatMap((producer) => producer.problems), ...this.#loggedErrors];
  }

  async #startCluster(client: KafkaClient): Promise<void> {
    await ensureTopic(client, topic, partitions);
    this.#topics.add(topic);
    if (!this.#options.withKafkasProducer) return;
    await ensureTopic(client, javaProducerTopic, partitions);
    this.#topics.add(javaProducerTopic);
    this.#kafkasProducer = new JavaProducer({
      bootstrap: this.#cluster.bootstrap,
      topic: javaProducerTopic,
      recordsPerSecond: 1000,
      configFile: join(this.#cluster.directory, 'producer.properties'),
    });
  }

  /** Starts all brokers. In every fifth round, kills them again during the start. @returns how long the start took, in milliseconds */
  async #startBrokers(round: number): Promise<number> {
    if (round > 1 && this.#random.below(5) === 0) {
      for (const id of this.#cluster.ids) this.#cluster.startBroker(id);
      await new Promise((resolve) => setTimeout(resolve, 100 + this.#random.below(900)));
      await this.#killAll();
    }
    const start = performance.now();
    for (const id of this.#cluster.ids) this.#cluster.startBroker(id);
    await this.#cluster.waitUntilReady(this.#cluster.ids, timeoutMs);
    return Math.round(performance.now() - start);
  }

  async #killAll(): Promise<void> {
    await Promise.all(this.#cluster.ids.map((id) => this.#cluster.kill(id)));
    this.#saveBrokerOutput();
  }

  /**
   * Appends the output of the brokers to files for debugging, and collects logged errors. A kill must not cause any error after the
   * restart.
   */
  #saveBrokerOutput(): void {
    for (const id of this.#cluster.ids) {
      const printed = this.#cluster.stdout(id) + this.#cluster.stderr(id);
      appendFileSync(join(this.#cluster.directory, `broker-${id}.log`), printed);
      this.#loggedErrors.push(...printed.split('\n').filter((line) => line.includes('"level":"error"')));
    }
  }

  async #shutDownCleanly(): Promise<string[]> {
    const stopped = await Promise.all(
      this.#cluster.ids.map(async (id) => {
        if (!this.#cluster.isRunning(id)) return [];
        const code = await this.#cluster.kill(id, 'SIGTERM');
        const isClean = existsSync(join(this.#cluster.dataDirectoryOf(id), '.kafka_cleanshutdown'));
        return isClean ? [] : [`broker ${id} did not shut down cleanly (${code}):\n${this.#cluster.stderr(id).slice(-2000)}`];
      }),
    );
    this.#saveBrokerOutput();
    return stopped.flat();
  }

  /** Creates a topic. Later checks expect the topic only if the broker has acknowledged its creation. */
  async #createTopic(name: string, count: number, client: KafkaClient): Promise<void> {
    try {
      if ((await client.createTopic(name, count)) === 'NONE') this.#topics.add(name);
    } catch (error) {
      if (!(error instanceof NetworkError)) throw error;
    }
  }

  /**
   * Reads the partitions and compares them with the sent batches.
   * @param isWhole true to read all records again, false to read only those since the last check
   */
  async #checkAllPartitions(client: KafkaClient, isWhole: boolean): Promise<string[]> {
    await untilRead(client, () => client.refresh());
    const known = new Set(client.topics);
    const problems = [...this.#topics].filter((name) => !known.has(name)).map((name) => `topic ${name} was created but is lost`);
    problems.push(...(await readLogs(client, { history: this.#history, topic, partitions, isIncremental: !isWhole })));
    return [...problems, ...check(this.#history)];
  }

  async #checkStoppedCluster(client: KafkaClient): Promise<string[]> {
    await this.#startBrokers(0);
    const problems = await this.#checkAllPartitions(client, true);
    for (const producer of this.#producers) await producer.waitForResponses(timeoutMs);
    problems.push(...this.#producers.flatMap((producer) => producer.problems), ...(await this.#checkAllPartitions(client, true)));
    if (this.#kafkasProducer !== undefined) problems.push(...(await this.#checkJavaProducer(this.#kafkasProducer, client)));
    return problems;
  }

  async #checkJavaProducer(producer: JavaProducer, client: KafkaClient): Promise<string[]> {
    const history = this.#javaHistory;
    await producer.stop(history);
    return [...(await readLogs(client, { history, topic: javaProducerTopic, partitions })), ...check(history)];
  }
}
