import { UnknownOutcomeError } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { RecordProducer } from '../../src/products/embed/operations/records/produce-records.ts';
import type { RecordHistory } from '../checkers/record-history.ts';
import type { SimulatedClient } from './simulated-client.ts';

/**
 * Writes records with the producer of `cluster.produce()` (`src/products/embed`). If a call succeeds, its records must be in the log. If a call
 * fails, its records must not be in the log, unless the error is an UnknownOutcomeError.
 */
export class EmbeddedProducer {
  readonly #client: SimulatedClient;
  readonly #history: RecordHistory;
  readonly #producer: RecordProducer;
  #counter = 0;

  constructor(client: SimulatedClient, history: RecordHistory) {
    this.#client = client;
    this.#history = history;
    this.#producer = new RecordProducer(client.remoteCluster(1_000 + client.random.below(10_000)));
  }

  /**
   * Writes to the topics that `topics` returns, until the client is stopped. These topics must never be recreated, because the producer
   * sends their names instead of their ids.
   */
  async run(topics: () => readonly string[]): Promise<void> {
    while (!this.#client.isStopped) {
      const names = topics();
      if (names.length > 0) {
        const topic = this.#client.chooseOne(names);
        const calls = 1 + this.#client.random.below(3);
        await Promise.all(Array.from({ length: calls }, () => this.#write(topic)));
      }
      if (names.length === 0 || this.#client.random.below(2) === 0) await this.#client.pauseRandomly();
    }
  }

  async #write(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    if (found === undefined) return;
    const { topicId, partitions } = found;
    const partition = this.#client.random.below(partitions.length);
    const values = Array.from({ length: 1 + this.#client.random.below(3) }, () => `${this.#client.name}:${this.#counter++}:`);
    const acknowledgedBefore = values.map((value) => this.#history.recordSend(topicId, partition, value))[0]!;
    try {
      const produced = await this.#producer.write(
        await this.#producer.place(
          topic,
          values.map((value) => ({ value, partition })),
        ),
      );
      for (const [index, value] of values.entries())
        this.#history.recordAcknowledgement(topicId, partition, produced[index]!.offset, value, acknowledgedBefore);
    } catch (error) {
      if (error instanceof UnknownOutcomeError) return;
      if (!(error instanceof KafkaError || error instanceof NetworkError)) throw error;
      for (const value of values) this.#history.recordRejection(topicId, partition, value, error.message);
    }
  }
}
