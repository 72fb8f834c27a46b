import { setTimeout as sleep } from 'node:timers/promises';
import { type Cluster, GroupConsumer } from '#client';
import type { Random } from '#platform';

export interface GroupReaderOptions {
  readonly cluster: Cluster;
  readonly random: Random;
  readonly topic: string;
  readonly partitions: number;
  readonly groupId: string;
}

/** A member of a consumer group that reads a topic, and checks that the group misses no record after restarts of the brokers. */
export class GroupReader {
  readonly #options: GroupReaderOptions;
  #consumer: GroupConsumer | undefined;
  #running: Promise<void> = Promise.resolve();
  readonly #next: bigint[];
  readonly problems: string[] = [];
  /** Records that were delivered more than once, because their offsets were not committed yet when all brokers stopped. */
  repeated = 0;

  constructor(options: GroupReaderOptions) {
    this.#options = options;
    this.#next = Array.from({ length: options.partitions }, () => 0n);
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

  /** Waits until the group has read all records. @param ends the end offset of each partition @returns the problems found */
  async check(ends: readonly bigint[], timeoutMs: number): Promise<string[]> {
    const deadline = performance.now() + timeoutMs;
    const isBehind = () => this.#next.some((position, partition) => position < ends[partition]!);
    while (isBehind() && performance.now() < deadline && this.problems.length === 0) await sleep(100);
    const { groupId, topic } = this.#options;
    if (isBehind()) this.problems.push(`${groupId} has read ${topic} up to ${this.#next}, but it ends at ${ends}`);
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
      deliver: async ({ partition }, { offset }) => {
        const expected = this.#next[partition]!;
        if (offset > expected) this.problems.push(`${groupId}: ${topic}-${partition} skips the records from ${expected} to ${offset - 1n}`);
        if (offset < expected) this.repeated++;
        else this.#next[partition] = offset + 1n;
      },
    });
  }
}
