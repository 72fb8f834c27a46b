import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Random, SeededRandom } from '#platform';
import { BrokerProcesses } from '../../../support/broker-processes.ts';
import { KafkaClient } from '../../../support/kafka-client.ts';
import { CopierProcess, KeyWriterProcess } from '../transactions/copier.ts';
import { transactionalPrograms } from '../transactions/programs.ts';
import { type TopicFaults, TopicReader } from './topic-reader.ts';

const partitions = 6;
const maxMembersPerGroup = 3;
/**
 * The transaction timeout of the group members. The open transaction of a killed member blocks read_committed consumers for this long,
 * unless another member reuses the transactional id earlier.
 */
const timeoutMs = 15_000;
/** The transaction timeout of the producer that writes the first topic. It may be long, because this producer is never killed. */
const writerTimeoutMs = 60_000;
/** How long a broker may take to start on a busy machine. */
const brokerStartTimeoutMs = 300_000;
const classicGroupSettings = ['session.timeout.ms=6000', 'heartbeat.interval.ms=500', 'max.poll.records=2000'];
/** Consumer settings for each group protocol and assignor. The consumer groups use the entries of this list in turn. */
const protocols = [
  [...classicGroupSettings, 'partition.assignment.strategy=org.apache.kafka.clients.consumer.RangeAssignor'],
  [...classicGroupSettings, 'partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor'],
  ['group.protocol=consumer', 'max.poll.records=2000'],
];
const brokerSettings = {
  'group.consumer.min.session.timeout.ms': 6000,
  'group.consumer.min.heartbeat.interval.ms': 1000,
  'group.consumer.session.timeout.ms': 6000,
  'group.consumer.heartbeat.interval.ms': 1000,
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
};

/**
 * Returns the program that uses Kafka's Java client. Other clients fail after some leader changes, or support the fencing of former group
 * members (KIP-447) only with some group protocols.
 */
const findJavaProgram = () => transactionalPrograms.find(({ client }) => client === 'Java')!;

export interface ChainOptions {
  readonly records: number;
  /** The number of copies. The second topic is a copy of the first one, the third topic is a copy of the second one, and so on. */
  readonly levels: number;
  /** The number of records written per second. */
  readonly rate: number;
  /** The interval between two broker kills. 0 means that no broker is killed. */
  readonly killIntervalMs: number;
  /** The maximum number of broker kills. Unlimited by default. */
  readonly maxKills?: number;
  /** The seed of the random numbers that decide when group members join, leave or are killed. */
  readonly seed: number;
  readonly directory: string;
  readonly progress: (line: string) => void;
}

export interface ChainReport {
  /** The missing, duplicated and reordered records of each topic. The first topic contains the originals, the others contain copies. */
  readonly levels: readonly TopicFaults[];
  readonly seconds: number;
  readonly kills: number;
  readonly joined: number;
  readonly left: number;
  /** The number of group members that were killed. */
  readonly lost: number;
  /** The output of client processes that exited unexpectedly. */
  readonly failures: readonly string[];
  /** True if the test run was stopped because no record was copied for two minutes. */
  readonly isStuck: boolean;
}

/** A consumer group that copies records from the topic `level-${number - 1}` to the topic `level-${number}`. */
interface CopyingGroup {
  readonly number: number;
  readonly members: CopierProcess[];
  /**
   * Killed group members. A new member reuses the transactional id of a killed member, which aborts the killed member's open transaction at
   * once.
   */
  readonly killed: CopierProcess[];
}

/**
 * Copies records exactly once from a first topic to a second one, from there to a third one, and so on. Each copy is made by its own
 * consumer group. Meanwhile, group members join and leave, and brokers are killed.
 */
export class CopyChain {
  readonly #options: ChainOptions;
  readonly #random: Random;
  readonly #levels: CopyingGroup[];
  readonly #stopped: CopierProcess[] = [];
  #brokers: BrokerProcesses | undefined;
  #writer: KeyWriterProcess | undefined;
  #isOver = false;
  #joined = 0;
  #left = 0;
  #lost = 0;
  #kills = 0;

  constructor(options: ChainOptions) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#levels = Array.from({ length: options.levels }, (_, index) => ({ number: index + 1, members: [], killed: [] }));
  }

  async run(): Promise<ChainReport> {
    const { records, rate, directory } = this.#options;
    const started = performance.now();
    const args = Object.entries(brokerSettings).flatMap(([name, value]) => ['--config', `${name}=${value}`]);
    const brokersDirectory = join(directory, 'brokers');
    mkdirSync(brokersDirectory, { recursive: true });
    this.#brokers = await BrokerProcesses.prepare(3, { directory: brokersDirectory, args, logsToFiles: true });
    for (const id of this.#brokers.ids) this.#brokers.startBroker(id);
    await this.#brokers.waitUntilReady(this.#brokers.ids, brokerStartTimeoutMs);
    using client = new KafkaClient(this.#brokers.bootstrap);
    const topics = Array.from({ length: this.#options.levels + 1 }, (_, level) => `level-${level}`);
    for (const topic of topics) await client.createTopic(topic, partitions);
    const readers = topics.map((topic) => new TopicReader(client, topic, partitions));
    for (const level of this.#levels) for (let i = 0; i < 2; i++) this.#join(level);
    this.#writer = new KeyWriterProcess(findJavaProgram(), {
      bootstrap: this.#brokers.bootstrap,
      topic: topics[0]!,
      partitions,
      records,
      rate,
      transactionalId: 'writer',
      timeoutMs: writerTimeoutMs,
    });
    this.#writer.start();

    let problem: unknown;
    const acts = Promise.all([this.#killBrokers(), this.#moveMembers()]).catch((error: unknown) => {
      problem = error;
      this.#isOver = true;
    });
    const isStuck = !(await this.#untilCopied(readers, started));
    this.#isOver = true;
    await acts;
    if (problem !== undefined) throw problem;
    await Promise.all([...this.#members(), this.#writer].map((each) => each.stop()));
    for (const id of this.#brokers.ids) if (!this.#brokers.isRunning(id)) this.#brokers.startBroker(id);
    await this.#brokers.waitUntilReady(this.#brokers.ids, brokerStartTimeoutMs);
    // Read all topics once more, to find duplicates that were written after the previous read.
    for (const reader of readers) await reader.read();
    return {
      levels: readers.map((reader) => reader.faults(records)),
      seconds: (performance.now() - started) / 1000,
      ...{ kills: this.#kills, joined: this.#joined, left: this.#left, lost: this.#lost },
      failures: [...this.#writer.failures, ...[...this.#members(), ...this.#stopped].flatMap(({ failures }) => failures)],
      isStuck,
    };
  }

  /** Stops all processes. @throws if a broker exited unexpectedly */
  async stop(options: { keep: boolean }): Promise<void> {
    this.#isOver = true;
    await Promise.all([...this.#members(), this.#writer].map((each) => each?.stop('SIGKILL')));
    await this.#brokers?.stop(options);
  }

  /** Waits until all topics have all records. @returns false if no record was copied for two minutes */
  async #untilCopied(readers: readonly TopicReader[], started: number): Promise<boolean> {
    let [sum, moved, reportedAt] = [0, performance.now(), performance.now()];
    while (!this.#isOver) {
      for (const reader of readers) await reader.read();
      const counts = readers.map(({ count }) => count);
      const now = performance.now();
      if (counts.every((count) => count >= this.#options.records)) return true;
      if (counts.reduce((a, b) => a + b) > sum) moved = now;
      sum = counts.reduce((a, b) => a + b);
      if (now - moved > 120_000) return false;
      if (now - reportedAt > 5000) {
        reportedAt = now;
        const members = this.#levels.map((level) => level.members.length).join('+');
        this.#options.progress(
          `${((now - started) / 1000).toFixed(0)} s: ${counts.join(' > ')}; ${members} members, ${this.#kills} brokers killed`,
        );
      }
      await sleep(300);
    }
    return true;
  }

  async #killBrokers(): Promise<void> {
    const { killIntervalMs, maxKills = Number.POSITIVE_INFINITY } = this.#options;
    while (killIntervalMs > 0 && this.#kills < maxKills && (await this.#wait(killIntervalMs))) {
      const brokers = this.#brokers!;
      const id = brokers.ids[this.#kills % brokers.ids.length]!;
      this.#kills++;
      await brokers.kill(id);
      await this.#wait(Math.min(3000, killIntervalMs / 2));
      brokers.startBroker(id);
      await brokers.waitUntilReady([id], brokerStartTimeoutMs);
    }
  }

  /** Adds, stops or kills a group member every three to nine seconds. */
  async #moveMembers(): Promise<void> {
    while (await this.#wait(3000 + this.#random.below(6000))) {
      const level = this.#levels[this.#random.below(this.#levels.length)]!;
      const { members } = level;
      if (members.length < maxMembersPerGroup && (members.length === 1 || this.#random.below(2) === 0)) {
        this.#join(level);
        continue;
      }
      const [member] = members.splice(this.#random.below(members.length), 1);
      const isKilled = this.#random.below(2) === 0;
      if (isKilled) this.#lost++;
      else this.#left++;
      if (isKilled) level.killed.push(member!);
      else this.#stopped.push(member!);
      await member!.stop(isKilled ? 'SIGKILL' : 'SIGTERM');
    }
  }

  #join({ number, members, killed }: CopyingGroup): void {
    this.#joined++;
    const member = killed.pop() ?? this.#newMember(number);
    members.push(member);
    member.start();
  }

  #newMember(number: number): CopierProcess {
    return new CopierProcess(findJavaProgram(), {
      ...{ bootstrap: this.#brokers!.bootstrap, source: `level-${number - 1}`, target: `level-${number}`, group: `copiers-${number}` },
      ...{ partitions, copies: 1, abortEvery: 20, transactionalId: `copier-${number}-${this.#joined}`, timeoutMs },
      settings: protocols[(number - 1) % protocols.length]!,
    });
  }

  #members(): CopierProcess[] {
    return this.#levels.flatMap(({ members, killed }) => [...members, ...killed]);
  }

  /** Waits for `ms` milliseconds, or until the test run ends. @returns false if it has ended */
  async #wait(ms: number): Promise<boolean> {
    for (const end = performance.now() + ms; !this.#isOver && performance.now() < end;) await sleep(100);
    return !this.#isOver;
  }
}
