import { Agent } from 'node:https';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createParser } from 'eventsource-parser';
import { Program } from '#cli/testing.ts';
import { check, History } from '../../support/history/index.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import { ClientLoop, recordValueFor } from '../../support/load/client-loop.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { JavaProducer, kafkaToolArguments } from '../../support/load/java-producer.ts';
import { longestPause } from '../../support/load/pauses.ts';
import { brokerIds, type SecureCluster, timeoutMs } from '../../support/secure-cluster.ts';
import { until } from '../../support/until.ts';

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
  readonly #received = this.#history.reader('the SSE reader', { mayRepeatUncommitted: false });
  /** The times of the acknowledgements, by HTTP producer. */
  readonly #times = new Map<string, number[]>();
  readonly #streamEnds: number[] = [];
  readonly #failures: { readonly time: number; readonly text: string }[] = [];

  /** Creates the topics, and waits until records flow through all their partitions. */
  static async start(cluster: SecureCluster, name: string): Promise<Load> {
    const topics = { java: `java-${name}`, http: `http-${name}` };
    const shape = { partitions: partitions.length, replicationFactor: 3, config: { 'min.insync.replicas': '2' } };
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
    const [start, output, positions] = [Date.now(), this.#consumer.output.length, [...this.#received.positions]];
    await until(
      () =>
        partitions.every((partition) => this.#consumer.output.includes(`Partition:${partition}`, output)) &&
        partitions.every((partition) => this.#received.positions[partition] !== positions[partition]) &&
        [...this.#times.values()].every((times) => times.at(-1)! > start),
      { forMs: timeoutMs, details: () => `the clients make no progress\n${this.#consumer.errors}\n${this.#failures.at(-1)?.text}` },
    );
  }

  /** Stops the clients, and compares their records with the logs. Reports what the clients have noticed in the periods. */
  async stop(client: KafkaClient, periods: readonly Period[], report: (line: string) => void): Promise<string[]> {
    const [java, http] = [new History(), this.#history];
    const [javaTimes] = await Promise.all([this.#producer.stop(java), ...this.#httpProducers.map((producer) => producer.stop())]);
    const problems = [
      ...(await readLogs(client, { history: java, topic: this.topics.java, partitions: partitions.length })),
      ...(await readLogs(client, { history: http, topic: this.topics.http, partitions: partitions.length })),
    ];
    const consumed = () => [...this.#consumer.output.matchAll(/^Partition:(\d+)\tOffset:(\d+)\t(.*)\n/gm)];
    const hasCaughtUp = () =>
      consumed().length >= javaTimes.length && http.finalEnds.every((end, partition) => (this.#received.positions[partition] ?? 0) >= end);
    // Ignore a timeout, because the checkers report a reader that is behind.
    await until(hasCaughtUp, { forMs: timeoutMs }).catch(() => {});
    const consumer = java.reader('the Java consumer', { mayRepeatUncommitted: false });
    for (const [, partition, offset, value] of consumed()) consumer.receive(Number(partition), Number(offset), value!);
    problems.push(...check(java), ...check(http));
    this.#consumer.signal('SIGKILL');
    this.#stopsReader.abort();
    await this.#reader.stop();
    report(`${javaTimes.length} records of the Java producer and ${http.count('acknowledged')} over HTTPS were acknowledged`);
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
      const body = { partition, value: recordValueFor(name, partition, number++) };
      const send = this.#history.send({ process: name, partition, values: [body.value], isOrdered: true });
      try {
        const response = await this.#cluster.https(brokerId, `/v1/topics/${this.topics.http}/records`, { body, agent, ca: this.ca });
        send.acknowledged((JSON.parse(response) as { offset: number }).offset);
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
          const { partition, offset, value } = JSON.parse(data) as { partition: number; offset: number; value: string };
          this.#received.receive(partition, offset, value);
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
