import { Agent } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createParser } from 'eventsource-parser';
import { Program } from '#cli/testing.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import { until } from '../../support/until.ts';
import { longestPause } from '../chaos/pauses.ts';
import { ClientLoop } from '../chaos/workload/context.ts';
import { checkPartition, type ReadRecord } from '../crash/check-history.ts';
import { History, recordValueFor } from '../crash/history.ts';
import { checkAcknowledgements, JavaProducer, kafkaToolArguments } from '../crash/kafkas-producer.ts';
import { brokerIds, type SecureCluster, timeoutMs } from './secure-cluster.ts';

const partitions = [0, 1, 2];

/** A time in which no client may notice anything, in milliseconds since 1970. */
export interface Period {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

/**
 * Clients that trust only the CA that is current at their start: Kafka's Java producer and consumer on one topic, and HTTPS producers and an
 * SSE reader on another one. All records need acks=all.
 */
export class Load {
  readonly ca: string;
  readonly topics: { readonly java: string; readonly http: string };
  readonly #cluster: SecureCluster;
  readonly #history = new History();
  readonly #producer: JavaProducer;
  readonly #consumer: Program;
  readonly #httpProducers: ClientLoop[];
  readonly #reader: ClientLoop;
  readonly #stopsReader = new AbortController();
  /** The records of the SSE reader, in the format of the Java consumer. */
  readonly #events: string[] = [];
  /** The times of the acknowledgements, by HTTP producer. */
  readonly #times = new Map<string, number[]>();
  readonly #streamEnds: number[] = [];
  readonly #failures: { readonly time: number; readonly text: string }[] = [];

  /** Creates the topics, and waits until records flow through all their partitions. */
  static async start(cluster: SecureCluster, name: string): Promise<Load> {
    const topics = { java: `java-${name}`, http: `http-${name}` };
    const shape = { partitions: partitions.length, replicas: 3, settings: { 'min.insync.replicas': '2' } };
    for (const topic of Object.values(topics)) await cluster.https(1, '/v1/topics', { body: { name: topic, ...shape } });
    const load = new Load(cluster, topics);
    await load.untilProgress();
    return load;
  }

  private constructor(cluster: SecureCluster, topics: Load['topics']) {
    this.#cluster = cluster;
    this.topics = topics;
    this.ca = cluster.securityFile(1, 'ca.pem');
    const { bootstrap, clientSettings } = cluster;
    const configFile = join(cluster.directory, `${topics.java}.properties`);
    // With small batches, the producer changes the partition often.
    const settings = `${clientSettings}batch.size=256\n`;
    this.#producer = new JavaProducer({ bootstrap, topic: topics.java, recordsPerSecond: 500, configFile, settings });
    this.#consumer = new Program('java', [
      ...kafkaToolArguments('consumer.ConsoleConsumer'),
      ...['--bootstrap-server', bootstrap, '--topic', topics.java, '--from-beginning', '--command-config', configFile],
      ...['--formatter-property', 'print.partition=true', '--formatter-property', 'print.offset=true'],
    ]);
    process.on('exit', () => {
      this.#producer.kill();
      this.#consumer.signal('SIGKILL');
    });
    this.#httpProducers = brokerIds.flatMap((id) => [
      this.#produce(`keep-alive-${id}`, id, new Agent({ keepAlive: true })),
      this.#produce(`new-connections-${id}`, id, false),
    ]);
    this.#reader = this.#follow();
  }

  /** Waits until both readers have got new records from every partition, and every HTTP producer an acknowledgement. */
  async untilProgress(): Promise<void> {
    const [start, output, events] = [Date.now(), this.#consumer.output.length, this.#events.length];
    const hasAll = (lines: string) => partitions.every((partition) => lines.includes(`Partition:${partition}`));
    await until(
      () =>
        hasAll(this.#consumer.output.slice(output)) &&
        hasAll(this.#events.slice(events).join()) &&
        [...this.#times.values()].every((times) => times.at(-1)! > start),
      { forMs: timeoutMs, details: () => `the clients make no progress\n${this.#consumer.errors}\n${this.#failures.at(-1)?.text}` },
    );
  }

  /** Stops the clients, and compares their records with the logs. Reports what the clients have noticed in the periods. */
  async stop(client: KafkaClient, periods: readonly Period[], report: (line: string) => void): Promise<string[]> {
    const [acknowledged] = await Promise.all([this.#producer.stop(), ...this.#httpProducers.map((producer) => producer.stop())]);
    await client.refresh();
    const [java, http] = [await readLogs(client, this.topics.java), await readLogs(client, this.topics.http)];
    const problems = [
      ...java.flatMap((log, partition) => checkAcknowledgements(partition, acknowledged, log)),
      ...http.flatMap((log, partition) => checkPartition(partition, this.#history.batches, log)),
      ...(await checkReader('the Java consumer', java, () => this.#consumer.output.split('\n').slice(0, -1))),
      ...(await checkReader('the SSE reader', http, () => this.#events)),
    ];
    this.#consumer.signal('SIGKILL');
    this.#stopsReader.abort();
    await this.#reader.stop();
    report(`${acknowledged.length} records of the Java producer and ${this.#history.countOf('acknowledged')} over HTTPS were acknowledged`);
    const javaTimes = acknowledged.map(({ timestamp }) => timestamp);
    for (const { name, from, to } of periods) {
      const failed = this.#failures.filter(({ time }) => time >= from && time <= to);
      const ends = this.#streamEnds.filter((time) => time >= from && time <= to);
      const httpPause = Math.max(...[...this.#times.values()].map((times) => longestPause(times, from, to)));
      report(
        `${name}: ${failed.length} failed requests, ${ends.length} ended streams; longest pause ${longestPause(javaTimes, from, to)} ms (Java), ${httpPause} ms (HTTPS)`,
      );
      problems.push(...failed.map(({ text }) => `during ${name}: ${text}`));
    }
    return problems;
  }

  /** Sends each record once. The broker forwards two of three records to another one. */
  #produce(name: string, brokerId: number, agent: Agent | false): ClientLoop {
    const times: number[] = [];
    this.#times.set(name, times);
    let number = 0;
    return new ClientLoop(name, async () => {
      const partition = number % partitions.length;
      const batch = this.#history.sent(name, partition, number, 1);
      const body = { partition, value: recordValueFor(name, partition, number++) };
      try {
        const response = await this.#cluster.https(brokerId, `/v1/topics/${this.topics.http}/records`, { body, agent, ca: this.ca });
        this.#history.acknowledged(batch, BigInt((JSON.parse(response) as { offset: number }).offset));
        times.push(Date.now());
      } catch (error) {
        this.#failures.push({ time: Date.now(), text: `${name}: ${error}` });
      }
      await sleep(agent === false ? 50 : 10);
    });
  }

  /** Follows the topic, and continues on the next broker after a lost connection. */
  #follow(): ClientLoop {
    let [attempt, from] = [0, 'earliest'];
    return new ClientLoop('sse', async () => {
      const parser = createParser({
        onEvent: ({ id, event, data }) => {
          from = id ?? from;
          if (event !== undefined) return;
          const { partition, ...record } = JSON.parse(data) as ReadRecord & { partition: number };
          this.#events.push(formatRecord(partition, record));
        },
      });
      const options = { ca: this.ca, headers: { accept: 'text/event-stream' }, signal: this.#stopsReader.signal };
      const read = async (id: number) => {
        const response = await this.#cluster.open(id, `/v1/topics/${this.topics.http}/records?from=${from}`, options);
        if (response.statusCode !== 200) throw new Error(`broker ${id} responded with ${response.resume().statusCode}`);
        for await (const chunk of response.setEncoding('utf8')) parser.feed(chunk);
      };
      // A broker may end a stream at any time, for example on a busy machine. That is no failure.
      await read(brokerIds[++attempt % brokerIds.length]!).then(
        () => this.#streamEnds.push(Date.now()),
        (error: unknown) => this.#failures.push({ time: Date.now(), text: `the SSE reader: ${error}` }),
      );
      await sleep(100);
    });
  }
}

function readLogs(client: KafkaClient, topic: string): Promise<ReadRecord[][]> {
  const read = async (partition: number) => {
    const log: ReadRecord[] = [];
    for await (const { offset, value } of client.records(topic, partition)) log.push({ offset, value: String(value) });
    return log;
  };
  return Promise.all(partitions.map(read));
}

function formatRecord(partition: number, { offset, value }: ReadRecord): string {
  return `Partition:${partition}\tOffset:${offset}\t${value}`;
}

/** Checks that a reader gets all records of each partition once and in order. */
async function checkReader(name: string, logs: readonly ReadRecord[][], lines: () => readonly string[]): Promise<string[]> {
  await until(() => lines().length >= logs.flat().length, { forMs: timeoutMs }).catch(() => {});
  return logs.flatMap((log, partition) => {
    const expected = log.map((record) => formatRecord(partition, record));
    const received = lines().filter((line) => line.startsWith(`Partition:${partition}\t`));
    const index = [...expected, undefined].findIndex((line, at) => line !== received[at]);
    return index < 0 ? [] : [`${name} got ${received[index] ?? 'nothing'} instead of ${expected[index] ?? 'nothing'}`];
  });
}
