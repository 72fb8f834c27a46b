import { randomBytes } from 'node:crypto';
import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { committedOffsets } from '#client';
import type { GroupEvent } from '../../compatibility/clients/groups/history.ts';
import { MemberProcess } from '../../compatibility/clients/groups/member.ts';
import { javaProgram } from '../../compatibility/clients/programs.ts';
import { check, History } from '../../support/history/index.ts';
import { JavaProducer } from '../../support/load/java-producer.ts';
import { longestPause } from '../../support/load/pauses.ts';
import { until } from '../../support/until.ts';
import { type ResizedCluster, timeoutMs } from './cluster.ts';

/** The Java producer writes to `orders`. `archive` is filled once, and has nearly all bytes. */
export const topics = { orders: 'orders', archive: 'archive' } as const;
const partitionCounts = { orders: 6, archive: 24 };
/** `billing` consumes all the time. `idle` commits only once, so that no later commit hides a lost one. */
const groups = { billing: 'billing', idle: 'idle' } as const;
const archivedValueBytes = 4096;

/** A step of the campaign, in milliseconds since 1970. */
export interface Period {
  readonly name: string;
  readonly from: number;
  readonly to: number;
}

/** Kafka's Java producer and consumer. They know only the address of the first broker, and are never restarted. */
export class Load {
  readonly #cluster: ResizedCluster;
  /** Client settings as `name=value`. */
  readonly #login: readonly string[];
  readonly #histories = { orders: new History(), archive: new History() };
  readonly #producer: JavaProducer;
  readonly #consumer: MemberProcess;
  readonly #events: GroupEvent[] = [];
  /** Number of events that are in the history. */
  #recorded = 0;
  readonly #reader = this.#histories.orders.reader(groups.billing, { mayRepeatUncommitted: true });

  /** Creates the topics, and waits until records flow. @param bytes size of `archive` */
  static async start(cluster: ResizedCluster, bytes: number, recordsPerSecond: number): Promise<Load> {
    const [login] = await Promise.all([
      cluster.isSecure ? addUser(cluster) : [],
      ...Object.values(topics).map((topic) => cluster.run('topic', 'create', topic, `--partitions=${partitionCounts[topic]}`)),
    ]);
    const load = new Load(cluster, login, recordsPerSecond);
    const archived = createArchive(bytes);
    const lines = archived.flatMap((values, partition) => values.map((value) => `${JSON.stringify({ partition, value })}\n`));
    await cluster.runWithInput(lines.join(''), 'produce', topics.archive, '--input=ndjson', '--keep-partitions');
    await cluster.run('group', 'reset', groups.idle, `--topic=${topics.archive}`, '--to-latest', '--execute');
    for (const [partition, values] of archived.entries()) {
      load.#histories.archive.send({ process: 'cli', partition, values, isOrdered: true, invokedAt: 0 }).acknowledged(0);
      load.#histories.archive.commit(groups.idle, partition, values.length);
    }
    await load.untilProgress();
    return load;
  }

  private constructor(cluster: ResizedCluster, login: readonly string[], recordsPerSecond: number) {
    this.#cluster = cluster;
    this.#login = login;
    const configFile = join(cluster.directory, 'producer.properties');
    // With small batches, the producer changes the partition often.
    const settings = [...login, 'batch.size=256'].join('\n');
    this.#producer = new JavaProducer({ bootstrap: cluster.bootstrap, topic: topics.orders, recordsPerSecond, configFile, settings });
    // The consumer exits when its standard input closes.
    this.#consumer = this.#startConsumer(topics.orders, groups.billing, this.#events);
    process.on('exit', () => this.#producer.kill());
  }

  /** Waits until the consumer has committed a new offset. */
  async untilProgress(): Promise<void> {
    const start = this.#events.length;
    await until(() => this.#events.slice(start).some(({ type }) => type === 'committed'), {
      forMs: timeoutMs,
      details: () => `the clients make no progress\n${this.#consumer.errorOutput}`,
    });
  }

  /** Records the offsets that the cluster has for both groups. {@link stop} compares them with the commits. */
  async readOffsets(step: string): Promise<void> {
    const { orders, archive } = this.#histories;
    for (const event of this.#events.slice(this.#recorded)) {
      if (event.type === 'record') this.#reader.receive(event.partition, event.offset, event.value);
      if (event.type === 'committed') orders.commit(groups.billing, event.partition, event.offset);
    }
    this.#recorded = this.#events.length;
    for (const [group, history] of [[groups.billing, orders] as const, [groups.idle, archive] as const])
      history.storedOffsets(group, await this.#cluster.inspect(({ cluster }) => committedOffsets(cluster, group)), step);
  }

  /** Stops the clients, reads both topics with new Java consumers, and compares all records. @returns the problems */
  async stop(periods: readonly Period[], report: (line: string) => void): Promise<string[]> {
    const { orders, archive } = this.#histories;
    const times = await this.#producer.stop(orders);
    await Promise.all([this.#read(topics.orders), this.#read(topics.archive)]);
    await untilConsumed(this.#consumer, this.#events, orders.finalEnds);
    await this.#consumer.stop();
    await this.readOffsets('at the end');
    const pauses = periods.map(({ name, from, to }) => ({ name, ms: longestPause(times, from, to) }));
    for (const { name, ms } of pauses) report(`the producer paused for at most ${ms} ms: ${name}`);
    const longest = longestPause(times, times[0]!, times.at(-1)!);
    report(`${times.length} records were acknowledged, and the longest pause of the producer was ${longest} ms`);
    return [...check(orders), ...check(archive)];
  }

  /** Records a final reading of a topic. */
  async #read(topic: keyof typeof topics): Promise<void> {
    const partitions = Array.from({ length: partitionCounts[topic] }, (_, partition) => partition);
    const ends = await this.#cluster.inspect(async (clients) => {
      using client = clients.createKafkaClient();
      await client.refresh();
      return await Promise.all(partitions.map(async (partition) => Number(await client.endOffset(topic, partition))));
    });
    const events: GroupEvent[] = [];
    const reader = this.#startConsumer(topic, `reader-${topic}`, events);
    await untilConsumed(reader, events, ends);
    await reader.kill();
    const records = events.filter((event) => event.type === 'record');
    for (const partition of partitions) {
      const log = records.filter((record) => record.partition === partition);
      this.#histories[topic].read({ process: reader.name, partition, requestedOffset: 0, finalReading: 1 }, log);
    }
  }

  #startConsumer(topic: string, group: string, events: GroupEvent[]): MemberProcess {
    const { client, command, before } = javaProgram('Java', 'GroupMember')!;
    const program = {
      client,
      speaks: 'lines',
      command: (...args: string[]) => [command, ...before, ...args, ...this.#login] as const,
    } as const;
    return new MemberProcess({ program, name: group, bootstrap: this.#cluster.bootstrap, topic, group, events });
  }
}

/** Creates the values of each partition. The largest partition has eight times the size of the smallest one. */
function createArchive(bytes: number): string[][] {
  const weights = Array.from({ length: partitionCounts.archive }, (_, partition) => 2 ** (partition % 4));
  const recordsPerWeight = bytes / archivedValueBytes / weights.reduce((sum, weight) => sum + weight);
  const createValue = () => randomBytes(archivedValueBytes / 2).toString('hex');
  return weights.map((weight) => Array.from({ length: Math.ceil(weight * recordsPerWeight) }, createValue));
}

/** Adds a user who may only produce and consume. @returns its client settings */
async function addUser(cluster: ResizedCluster): Promise<string[]> {
  const [password, passwordFile, ca] = [
    randomBytes(12).toString('hex'),
    join(cluster.directory, 'password'),
    join(cluster.directory, 'ca.pem'),
  ];
  writeFileSync(passwordFile, password);
  copyFileSync(cluster.securityFile(1, 'ca.pem'), ca);
  await cluster.run('user', 'add', 'shop', `--password-file=${passwordFile}`);
  await cluster.run('acl', 'add', '--user=shop', '--producer', '--consumer', '--topic=*', '--group=*');
  return [
    'security.protocol=SASL_SSL',
    'sasl.mechanism=SCRAM-SHA-512',
    `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="shop" password="${password}";`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${ca}`,
  ];
}

/** Waits until a consumer has committed the end offset of each partition. */
async function untilConsumed(consumer: MemberProcess, events: readonly GroupEvent[], ends: readonly number[]): Promise<void> {
  const isAtEnd = (end: number, partition: number) =>
    end === 0 || events.some((event) => event.type === 'committed' && event.partition === partition && event.offset >= end);
  await until(() => ends.every(isAtEnd), {
    forMs: timeoutMs,
    details: () => `group ${consumer.name} does not reach the offsets ${ends}\n${consumer.errorOutput}`,
  });
}
