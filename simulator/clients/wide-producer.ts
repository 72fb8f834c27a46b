import { type Address, sleep } from '#platform';
import type { SimulatedClient, TopicMetadata } from './simulated-client.ts';

export interface BatchWriter {
  /** Sends one request with a batch for each partition. Returns whether the leader has acknowledged all of them. */
  write(leader: Address, topicId: string, partitions: readonly number[], timeoutMs: number): Promise<boolean>;
}

/** The default of request.timeout.ms in Kafka's clients. */
export const defaultRequestTimeoutMs = 30_000;
const partitionsPerRound = 8;
/** Keeps the load low, because the cost of a run grows with it. */
const maxPauseMs = 800;

/**
 * A producer for topics with many partitions. It writes to all partitions that are new to it at once, and then to a few random ones in each
 * round. Like Kafka's clients, it sends one request to each leader, and keeps its metadata until a write fails.
 */
export class WideProducer {
  readonly #client: SimulatedClient;
  readonly #writer: BatchWriter;
  readonly #known = new Map<string, TopicMetadata>();
  /** The number of partitions that have had their first write, by topic. */
  readonly #written = new Map<string, number>();

  constructor(client: SimulatedClient, writer: BatchWriter) {
    this.#client = client;
    this.#writer = writer;
  }

  /** @param partitionCounts the topics that exist. The operator changes this map */
  async run(partitionCounts: ReadonlyMap<string, number>): Promise<void> {
    while (!this.#client.isStopped) {
      for (const [topic, count] of partitionCounts) await this.#writeRound(topic, count);
      await sleep(this.#client.clock, this.#client.random.below(maxPauseMs));
    }
  }

  /** Whether each partition has had its first write. */
  hasWrittenTo(partitionCounts: ReadonlyMap<string, number>): boolean {
    return partitionCounts.entries().every(([topic, count]) => this.#written.get(topic) === count);
  }

  async #writeRound(topic: string, count: number): Promise<void> {
    const known = this.#known.get(topic);
    const found = known?.partitions.length === count ? known : await this.#client.findTopic(topic);
    if (found?.partitions.length !== count) return;
    this.#known.set(topic, found);
    const written = this.#written.get(topic) ?? 0;
    const partitions =
      written < count
        ? Array.from({ length: count - written }, (_, index) => written + index)
        : new Set(Array.from({ length: partitionsPerRound }, () => this.#client.random.below(count)));
    const byLeader = Map.groupBy(partitions, (partition) => found.partitions[partition]!.leader);
    const results = await Promise.all(
      [...byLeader].map(([leader, led]) => leader && this.#writer.write(leader, found.topicId, led, defaultRequestTimeoutMs)),
    );
    if (results.every(Boolean)) this.#written.set(topic, count);
    else this.#known.delete(topic);
  }
}
