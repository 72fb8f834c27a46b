import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaError } from '#protocol';
import { alterPartitionReassignments } from '#protocol/apis/alter-partition-reassignments.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { electLeaders } from '#protocol/apis/elect-leaders.ts';
import type { BrokerProcesses } from './broker-processes.ts';
import type { KafkaClient, PartitionState } from './kafka-client.ts';
import type { KafkaProcesses } from './kafka-processes.ts';
import { rethrowUnexpected, untilRead } from './load/retry.ts';
import type { SteadyWriter } from './load/steady-writer.ts';
import { until } from './until.ts';

export type Brokers = BrokerProcesses | KafkaProcesses;

/** The limit of each wait. It only ends a hang. */
export const waitTimeoutMs = 600_000;
/** Poll rarely, because the metadata of 1,000 partitions takes the CPU that the brokers need. */
const pollPauseMs = 450;
const requestTimeoutMs = 15_000;
const longWaitMs = 30_000;

interface OperatorOptions {
  readonly brokers: Brokers;
  readonly client: KafkaClient;
  /** Ends all waits, and prevents the start of a broker. */
  readonly signal: AbortSignal;
  /** Called every 30 s during one wait, with what is still missing. It may throw to end the wait. */
  readonly onLongWait: (obstacle: string) => void;
}

/** Does an operator's work with Kafka's protocol and with signals only, so that our brokers and Apache Kafka get the same requests. */
export class Operator {
  /** The partitions that were seen with another leader, while no leader was meant to move. */
  readonly unplannedMoves = new Set<string>();
  /** The partitions that were seen without a leader at such a time. Our brokers hide their own leadership while they have no lease. */
  readonly leaderless = new Set<string>();
  readonly #brokers: Brokers;
  readonly #client: KafkaClient;
  readonly #signal: AbortSignal;
  readonly #onLongWait: OperatorOptions['onLongWait'];
  /** The wanted replicas of each topic, by partition. */
  readonly #assignments = new Map<string, number[][]>();
  #isMovingLeaders = false;

  constructor({ brokers, client, signal, onLongWait }: OperatorOptions) {
    this.#brokers = brokers;
    this.#client = client;
    this.#signal = signal;
    this.#onLongWait = onLongWait;
  }

  /** Creates a topic with three replicas. It sets min.insync.replicas=2, because Apache Kafka's default differs from ours. */
  async createTopic(name: string, partitions: number): Promise<void> {
    const replicas = Array.from({ length: partitions }, (_, partition) => rotate(this.#brokers.ids, partition).slice(0, 3));
    const assignments = replicas.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
    const topic = { name, numPartitions: -1, replicationFactor: -1, assignments, configs: [{ name: 'min.insync.replicas', value: '2' }] };
    await untilRead(this.#client, async () => {
      const { topics } = await this.#client.send(createTopics, { topics: [topic], timeoutMs: requestTimeoutMs });
      throwFirstError(topics.filter(({ errorCode }) => errorCode !== 'TOPIC_ALREADY_EXISTS'));
    });
    this.#assignments.set(name, replicas);
    await this.waitUntilInSync();
  }

  /** Adds or removes followers, and keeps the leaders. */
  setReplicationFactor(topic: string, replicationFactor: number): Promise<void> {
    return this.#reassign(topic, (replicas) => [...new Set([...replicas, ...this.#brokers.ids])].slice(0, replicationFactor));
  }

  /** Moves the leader of each partition to its first follower. */
  moveLeaders(topic: string): Promise<void> {
    return this.#withLeaderMoves(() => this.#reassign(topic, (replicas) => rotate(replicas, 1)));
  }

  /** Stops a broker with SIGTERM and starts it. Returns when it leads its partitions again. */
  restart(id: number): Promise<void> {
    return this.#withLeaderMoves(async () => {
      void this.#brokers.kill(id, 'SIGTERM');
      await this.waitFor(() => (this.#brokers.isRunning(id) ? `broker ${id} has not stopped` : undefined));
      // Wait for the smaller ISRs, so that stale metadata cannot pass for the broker's return.
      await this.#waitForPartitions(`still have broker ${id} in their ISR`, ({ isr }) => isr.includes(id) && isr.length > 1);
      this.#signal.throwIfAborted();
      this.#brokers.startBroker(id);
      await this.#brokers.waitUntilReady([id], waitTimeoutMs);
      await this.waitUntilInSync();
    });
  }

  /** Waits until each partition has a leader and exactly the wanted replicas, all of them in sync. */
  waitUntilInSync(): Promise<void> {
    return this.#waitForPartitions(
      'lack a leader, a wanted replica or a full ISR',
      ({ leader, replicas, isr }, wanted) => leader < 0 || replicas.join() !== wanted.join() || isr.length < wanted.length,
    );
  }

  /**
   * Waits for a condition, and watches the leaders meanwhile.
   * @param findObstacle says what is still missing, or returns undefined
   * @throws after {@link waitTimeoutMs}, with the last obstacle
   */
  async waitFor(findObstacle: () => string | undefined | Promise<string | undefined>): Promise<void> {
    let obstacle: string | undefined;
    let reportedAt = performance.now();
    const isDone = async () => {
      await sleep(pollPauseMs, undefined, { signal: this.#signal });
      try {
        await this.#client.refresh();
        if (!this.#isMovingLeaders) this.#watchLeaders();
        obstacle = await findObstacle();
      } catch (error) {
        rethrowUnexpected(error);
        obstacle = String(error);
      }
      if (obstacle !== undefined && performance.now() - reportedAt > longWaitMs) {
        reportedAt = performance.now();
        this.#onLongWait(obstacle);
      }
      return obstacle === undefined;
    };
    await until(isDone, { forMs: waitTimeoutMs, details: () => obstacle! });
  }

  /** Waits until each partition has acknowledged a new record of each running writer. */
  waitForWrites(writers: readonly SteadyWriter[]): Promise<void> {
    const since = performance.now();
    return this.waitFor(() => {
      const late = writers.find((writer) => writer.isWriting && writer.countPartitionsWithoutWriteSince(since) > 0);
      return late && `${late.name} has no new acknowledgement from ${late.countPartitionsWithoutWriteSince(since)} partitions`;
    });
  }

  /** Stops the writers, and waits for their outcomes. */
  stopWriters(writers: readonly SteadyWriter[]): Promise<void> {
    for (const writer of writers) writer.stop();
    return this.waitFor(() => {
      const late = writers.find(({ pendingCount }) => pendingCount > 0);
      return late && `${late.name} has ${late.pendingCount} pending records`;
    });
  }

  #watchLeaders(): void {
    for (const name of this.#findPartitions(({ leader }, wanted) => leader >= 0 && leader !== wanted[0])) this.unplannedMoves.add(name);
    for (const name of this.#findPartitions(({ leader }) => leader < 0)) this.leaderless.add(name);
  }

  async #reassign(name: string, change: (replicas: number[]) => number[]): Promise<void> {
    const wanted = this.#assignments.get(name)!.map(change);
    const topics = [{ name, partitions: wanted.map((replicas, partitionIndex) => ({ partitionIndex, replicas })) }];
    await untilRead(this.#client, async () => {
      const response = await this.#client.send(alterPartitionReassignments, { topics, timeoutMs: requestTimeoutMs });
      throwFirstError([response, ...response.responses.flatMap(({ partitions }) => partitions)]);
    });
    this.#assignments.set(name, wanted);
    await this.waitUntilInSync();
  }

  /** Runs work that moves leaders, and then elects the preferred leaders. Repeats the election, because a busy machine may cancel it. */
  async #withLeaderMoves(work: () => Promise<void>): Promise<void> {
    this.#isMovingLeaders = true;
    await work();
    await this.waitFor(async () => {
      const remaining = this.#findPartitions(({ leader }, wanted) => leader !== wanted[0]);
      if (remaining.length === 0) return undefined;
      await this.#client.send(electLeaders, { electionType: 0, topicPartitions: null, timeoutMs: requestTimeoutMs });
      return `${describePartitions(remaining)} lack their preferred leader`;
    });
    this.#isMovingLeaders = false;
  }

  #waitForPartitions(obstacle: string, isUnfinished: PartitionTest): Promise<void> {
    return this.waitFor(() => {
      const unknown = [...this.#assignments.keys()].find((topic) => this.#client.partitionsOf(topic).length === 0);
      if (unknown !== undefined) return `the metadata lacks topic ${unknown}`;
      const unfinished = this.#findPartitions(isUnfinished);
      return unfinished.length === 0 ? undefined : `${describePartitions(unfinished)} ${obstacle}`;
    });
  }

  #findPartitions(matches: PartitionTest): string[] {
    return [...this.#assignments].flatMap(([topic, wanted]) =>
      this.#client
        .partitionsOf(topic)
        .filter((state) => matches(state, wanted[state.partition]!))
        .map(({ partition }) => `${topic}-${partition}`),
    );
  }
}

type PartitionTest = (state: PartitionState, wantedReplicas: readonly number[]) => boolean;

/** Returns the number of partitions, and one example. */
export function describePartitions(names: readonly string[]): string {
  return `${names.length} partitions, such as ${names[0]},`;
}

function rotate(ids: readonly number[], steps: number): number[] {
  return ids.map((_, index) => ids[(index + steps) % ids.length]!);
}

function throwFirstError(results: readonly { errorCode: KafkaError['errorName']; errorMessage: string | null }[]): void {
  const failed = results.find(({ errorCode }) => errorCode !== 'NONE');
  if (failed !== undefined) throw new KafkaError(failed.errorCode, failed.errorMessage ?? undefined);
}
