import { setTimeout as sleep } from 'node:timers/promises';
import { type Cluster, GroupConsumer } from '#client';
import type { Random } from '#platform';
import type { History, StreamReader } from '../history/index.ts';

export interface GroupReaderOptions {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly topic: string;
  readonly history: History;
  readonly groupId: string;
}

/** A member of a consumer group that records what it reads. */
export class GroupReader {
  readonly #options: GroupReaderOptions;
  #consumer: GroupConsumer | undefined;
  #running: Promise<void> = Promise.resolve();
  readonly #reader: StreamReader;
  readonly problems: string[] = [];
  /** Records that were delivered more than once, because their offsets were not committed yet when all brokers stopped. */
  repeated = 0;
  /** All deliveries of records. */
  received = 0;

  constructor(options: GroupReaderOptions) {
    this.#options = options;
    this.#reader = options.history.reader(options.groupId, { mayRepeatUncommitted: true });
  }

  /** Joins the group, and continues at its committed offsets. */
  start(): void {
    const consumer = this.#createConsumer();
    this.#consumer = consumer;
    this.#running = consumer.run().catch((error: unknown) => {
      this.problems.push(`${this.#options.groupId}: the consumer failed: ${(error as Error).stack}`);
    });
  }

  /** Commits the offsets of all records that were read, and leaves the group. */
  async stop(): Promise<void> {
    await this.#consumer?.stop();
    await this.#running;
  }

  /** Waits until the group has read all records. @param ends the end offset of each partition @returns the failures of the consumer */
  async catchUp(ends: readonly number[], timeoutMs: number): Promise<string[]> {
    const deadline = performance.now() + timeoutMs;
    const isBehind = () => ends.some((end, partition) => (this.#reader.positions[partition] ?? 0) < end);
    while (isBehind() && performance.now() < deadline && this.problems.length === 0) await sleep(100);
    return this.problems;
  }

  #createConsumer(): GroupConsumer {
    const { cluster, random, groupId, topic } = this.#options;
    return new GroupConsumer({
      cluster,
      groupId,
      topic,
      memberId: random.uuid(),
      note: () => {},
      deliver: async ({ partition }, { offset, value }) => {
        this.received++;
        this.repeated += Math.max(0, (this.#reader.positions[partition] ?? 0) - Number(offset));
        this.#reader.receive(partition, Number(offset), value ?? '');
      },
    });
  }
}
