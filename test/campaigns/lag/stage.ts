import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { Kafka, logLevel, Partitioners, type Producer, type ProducerConfig } from 'kafkajs';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { javaProgram, nodeProgram, type Program, pythonProgram } from '../../compatibility/clients/programs.ts';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import type { ClientName, Situation } from './situations.ts';

/**
 * Each program gets the bootstrap servers as its argument, and runs many consumers. The input line
 * `ID TOPIC RECORD_MS FAULT FAULT_OFFSET SETTING=VALUE...` starts one, and the line `ID` closes it. A crashed consumer restarts after 5 s.
 *
 * The kafkajs program prints `cut-off ID` when a connection of a member fails, `connected ID` when its coordinator has accepted a join or
 * a heartbeat, and `outside ID` when it has closed.
 */
const programs: Record<ClientName, Program | undefined> = {
  kafkajs: nodeProgram('kafkajs', 'kafkajs-staged.ts'),
  librdkafka: pythonProgram('librdkafka', 'confluent_staged.py', 'classic'),
  'librdkafka, KIP-848': pythonProgram('librdkafka-848', 'confluent_staged.py', 'consumer'),
  Java: javaProgram('java', 'StagedConsumers'),
};

/** One situation with one client. The group and its topic have the same name. */
export interface StagedGroup {
  readonly group: string;
  readonly client: ClientName;
  readonly situation: Situation;
}

const records = (count: number, partition = 0) => Array.from({ length: count }, () => ({ partition, value: 'x'.repeat(1_000) }));

/** Runs the producers and consumers of situations until it is disposed. */
export class Stage {
  readonly #cluster: BrokerProcesses;
  readonly #api: KafkaHttp;
  readonly #stopped = new AbortController();
  readonly #children = new Map<string, ChildProcess>();
  readonly #producers: Producer[] = [];
  /** By the id of each consumer. `cutOffUntil` is infinite while it is cut off. */
  readonly #consumers: { readonly group: string; cutOffUntil: number }[] = [];

  constructor(cluster: BrokerProcesses) {
    this.#cluster = cluster;
    this.#api = createClient(cluster.url(1));
  }

  async start(situations: readonly Situation[], clients: readonly ClientName[]): Promise<StagedGroup[]> {
    const groups = clients.flatMap((client) => {
      if (programs[client] === undefined) throw new Error(`${client} is not installed. Run npm run test:install.`);
      return situations.map((situation) => ({ group: `${situation.name}.${programs[client]!.client}`, client, situation }));
    });
    const producer = await this.#connect();
    for (const { group, situation } of groups) await this.#createTopic(group, group, situation, producer);
    for (const staged of groups) await this.#startConsumers(staged, producer);
    // A group with several consumers gets no input until all of them have joined. Otherwise the first one may take a long batch, and the
    // true answer is then `blocked-rebalance`.
    const forming = new Map(groups.flatMap(({ group, situation: { consumers = 1 } }) => (consumers > 1 ? [[group, consumers]] : [])));
    this.#repeat(1_000, async () => {
      if (forming.size === 0) return;
      for (const { group, members } of (await this.#api.listGroups({ state: 'Stable', limit: 1_000 })).groups)
        if ((members ?? 0) >= (forming.get(group) ?? 0)) forming.delete(group);
    });
    let second = 0;
    this.#repeat(1_000, () => {
      second++;
      const topicMessages = groups.flatMap(({ group, situation: { input, everySeconds = 1 } }) =>
        input && second % everySeconds === 0 && !forming.has(group)
          ? [{ topic: group, messages: input.flatMap((rate, at) => records(rate * everySeconds, at)) }]
          : [],
      );
      return producer.sendBatch({ topicMessages });
    });
    return groups;
  }

  /** Returns the seconds since a consumer of the group was last cut off, by its own report: 0 if it still is, and infinite if none was. */
  secondsSinceCutOff(group: string): number {
    const until = Math.max(...this.#consumers.filter((consumer) => consumer.group === group).map(({ cutOffUntil }) => cutOffUntil));
    return Math.max(0, performance.now() - until) / 1000;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort();
    for (const child of this.#children.values()) child.kill('SIGKILL');
    await Promise.allSettled(this.#producers.map((producer) => producer.disconnect()));
  }

  async #createTopic(topic: string, group: string, situation: Partial<Situation>, producer: Producer): Promise<void> {
    const { input = [0], backlog = 0, topicSettings = {}, isNew } = situation;
    await this.#api.createTopic({ name: topic, partitions: input.length, config: topicSettings });
    if (!isNew) await this.#api.commitGroupOffsets({ group, offsets: input.map((_, partition) => ({ topic, partition, offset: 0 })) });
    for (let left = backlog; left > 0; left -= 250) await producer.send({ topic, messages: records(Math.min(left, 250)) });
  }

  async #startConsumers(staged: StagedGroup, producer: Producer): Promise<void> {
    const { group, situation } = staged;
    const { script, consumers = 1 } = situation;
    const batch = { topic: group, messages: records(3) };
    if (script === 'oldTopic') await this.#createTopic(`${group}.old`, group, { backlog: 20 }, producer);
    if (script === 'expiredTopic') {
      const topic = `${group}.idle`;
      await this.#createTopic(topic, group, { backlog: 20, topicSettings: { 'retention.ms': '10000' } }, producer);
      await this.#api.commitGroupOffsets({ group, offsets: [{ topic, partition: 0, offset: 20 }] });
    }
    if (script === 'quota') await this.#api.updateQuotas({ clients: { 'client-id': group }, quotas: { consumer_byte_rate: 3_000 } });
    if (script === 'openTransaction')
      await (await (await this.#connect({ transactionalId: group, transactionTimeout: 900_000 })).transaction()).send(batch);
    const stops = Array.from({ length: consumers }, () => this.#consume(staged, script === 'quota' ? { 'client.id': group } : {}));
    if (script === 'healthyNeighbor')
      this.#consume({ ...staged, situation: { ...situation, fault: ['hang', -1] } }, { 'group.id': `${group}.neighbor` });
    if (script === 'otherService') {
      await this.#createTopic(`${group}.other`, group, { backlog: 20, isNew: true }, producer);
      this.#consume(staged, { 'client.id': 'other', topics: `${group}.other` });
    }
    if (script === 'lateMember')
      this.#pause(15_000).then(
        () => this.#consume(staged, { 'client.id': 'late' }),
        () => {},
      );
    if (script === 'flappingMember')
      this.#repeat(12_000, async () => {
        const stop = this.#consume(staged);
        await this.#pause(6_000).then(stop);
      });
    if (script === 'rollingRestart')
      this.#repeat(12_000, async () => {
        await this.#pause(6_000);
        const stop = stops.shift();
        if (stop === undefined) return;
        this.#consume(staged);
        await this.#pause(6_000).then(stop);
      });
    if (script === 'transactions') {
      let count = 0;
      let writer: Producer | undefined;
      this.#repeat(3_000, async () => {
        // After an error, a new producer aborts the transaction of the old one.
        const current = writer ?? (await this.#connect({ transactionalId: group }));
        writer = undefined;
        const transaction = await current.transaction();
        await transaction.send(batch);
        await this.#pause(1_000);
        await (++count % 3 === 0 ? transaction.abort() : transaction.commit());
        writer = current;
      });
    }
  }

  /** @returns a function that closes the consumer */
  #consume({ group, client, situation }: StagedGroup, more: Record<string, string> = {}): () => void {
    const { recordMs = 0, fault = ['hang', -1] } = situation;
    const id = this.#consumers.push({ group: more['group.id'] ?? group, cutOffUntil: Number.NEGATIVE_INFINITY }) - 1;
    // The campaign can outlast the default max.poll.interval.ms of five minutes, after which a hung consumer would leave its group.
    const maxPoll = situation.fault?.[0] === 'hang' && { 'max.poll.interval.ms': '900000' };
    const settings = Object.entries({ 'group.id': group, 'auto.offset.reset': 'earliest', ...maxPoll, ...situation.settings, ...more });
    const start = () => {
      const child = this.#processOf(client, fault[0] === 'exit' ? group : client);
      child.stdin!.write(`${[id, group, recordMs, ...fault, ...settings.map((pair) => pair.join('='))].join(' ')}\n`);
      if (fault[0] === 'exit') child.once('exit', () => this.#pause(5_000).then(start, () => {}));
    };
    start();
    return () => this.#children.get(client)!.stdin!.write(`${id}\n`);
  }

  #processOf(client: ClientName, key: string): ChildProcess {
    if (this.#children.get(key)?.exitCode !== null) {
      const { command, before } = programs[client]!;
      const child = spawn(command, [...before, this.#cluster.bootstrap], {
        stdio: ['pipe', 'pipe', 'inherit'],
        env: { ...process.env, NODE_NO_WARNINGS: '1' },
      });
      createInterface({ input: child.stdout }).on('line', (line) => this.#readReport(line));
      this.#children.set(key, child);
    }
    return this.#children.get(key)!;
  }

  #readReport(line: string): void {
    const [, state, id] = /^(cut-off|connected|outside) (\d+)$/.exec(line) ?? [];
    const consumer = this.#consumers[Number(id)];
    if (consumer === undefined) console.log(line);
    else consumer.cutOffUntil = state === 'cut-off' ? Number.POSITIVE_INFINITY : Math.min(consumer.cutOffUntil, performance.now());
  }

  async #connect(config: ProducerConfig = {}): Promise<Producer> {
    const kafka = new Kafka({ brokers: this.#cluster.bootstrap.split(','), connectionTimeout: 20_000, logLevel: logLevel.NOTHING });
    const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...config });
    this.#producers.push(producer);
    await producer.connect();
    return producer;
  }

  /** Ignores errors, because a broker is killed on purpose. */
  async #repeat(everyMs: number, action: () => Promise<unknown>): Promise<void> {
    while (!this.#stopped.signal.aborted) await Promise.allSettled([action(), this.#pause(everyMs)]);
  }

  #pause(ms: number): Promise<void> {
    return pause(ms, undefined, { ref: false }).then(() => this.#stopped.signal.throwIfAborted());
  }
}
