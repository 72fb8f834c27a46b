import { setTimeout as sleep } from 'node:timers/promises';
import { NetworkError, type SeededRandom } from '#platform';
import { buildRecordBatch, isRetriable, KafkaError, type LogRecord } from '#protocol';
import type { KafkaClient } from '../kafka-client.ts';

export const topic = 'table';
export const partitions = 2;
const keysPerWriter = 40;
/** Settings with which brokers continuously roll and compact segments, and delete tombstones early. */
export const brokerSettings = ['--config', 'log.cleaner.backoff.ms=50', '--config', 'log.retention.check.interval.ms=100'];
export const topicConfigs = {
  'cleanup.policy': 'compact',
  'segment.ms': '150',
  'min.cleanable.dirty.ratio': '0.01',
  'delete.retention.ms': '300',
  'file.delete.delay.ms': '100',
};

interface WrittenRecord {
  readonly partition: number;
  readonly key: string;
  readonly value: string | null;
}

/** A client that sets and deletes its own keys, one batch at a time. Sends each batch again until the broker responds. */
export class KeyWriter {
  readonly #client: KafkaClient;
  readonly #index: number;
  readonly #random: SeededRandom;
  readonly written: WrittenRecord[] = [];
  readonly problems: string[] = [];
  acknowledged = 0;
  #values = 0;
  #isStopped = false;
  #running: Promise<void> = Promise.resolve();

  constructor(client: KafkaClient, index: number, random: SeededRandom) {
    this.#client = client;
    this.#index = index;
    this.#random = random;
  }

  /** Starts to write with a new producer id. */
  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    const partition = this.#index % partitions;
    const { producerId, producerEpoch } = await this.#untilResponse(() => this.#client.initProducerId());
    let sequence = 0;
    while (!this.#isStopped && this.problems.length === 0) {
      const batch = Array.from({ length: 1 + this.#random.below(20) }, () => this.#next(partition));
      const records = batch.map(({ key, value }) => ({ key, value }));
      const compression = this.#random.chance(0.5) ? 'zstd' : 'none';
      const bytes = buildRecordBatch({
        records,
        timestamp: Date.now(),
        producerId,
        producerEpoch,
        baseSequence: sequence,
        compression,
      });
      await this.#untilResponse(() => this.#client.produce(topic, partition, bytes));
      sequence += records.length;
      this.acknowledged += records.length;
      this.written.push(...batch);
    }
  }

  /** Chooses the next record. Some keys are updated repeatedly. Others are set once, and later deleted permanently. */
  #next(partition: number): WrittenRecord {
    const key = `${this.#index}-${this.#random.chance(0.8) ? this.#random.below(keysPerWriter) : `once-${this.#values >> 4}`}`;
    const value = this.#random.chance(0.3) ? null : `${this.#values++} ${'x'.repeat(this.#random.below(300))}`;
    return { partition, key, value };
  }

  async #untilResponse<EventualResponse extends { errorCode: string; errorMessage?: string | null }>(
    ask: () => Promise<EventualResponse>,
  ): Promise<EventualResponse> {
    for (;;) {
      try {
        const response = await ask();
        if (response.errorCode === 'NONE' || response.errorCode === 'DUPLICATE_SEQUENCE_NUMBER') return response;
        if (!isRetriable(response.errorCode as never)) {
          this.problems.push(`writer ${this.#index} got ${response.errorCode}: ${response.errorMessage}`);
          return response;
        }
      } catch (error) {
        if (!(error instanceof NetworkError) && !(error instanceof KafkaError)) throw error;
      }
      await sleep(30);
      await this.#client.refresh().catch(() => {});
    }
  }
}

/** The last written value of each key, by partition. */
export function latestValuesByPartition(written: readonly WrittenRecord[]): Map<string, string>[] {
  return Array.from({ length: partitions }, (_, index) => latestValues(written.filter(({ partition }) => partition === index)));
}

function latestValues(records: readonly { key: Buffer | string | null; value: Buffer | string | null }[]): Map<string, string> {
  const table = new Map<string, string>();
  for (const { key, value } of records) {
    if (value === null) table.delete(String(key));
    else table.set(String(key), String(value));
  }
  return table;
}

export function describeDifferences(source: string, expected: Map<string, string>, records: readonly LogRecord[]): string[] {
  const found = latestValues(records);
  const short = (value: string | undefined) => value?.split(' ')[0] ?? 'nothing';
  const wrong = [...expected].filter(([key, value]) => found.get(key) !== value);
  const undeleted = [...found.keys()].filter((key) => !expected.has(key));
  return [
    ...wrong.map(([key, value]) => `${source} has ${short(found.get(key))} for key ${key}, expected ${short(value)}`),
    ...undeleted.map((key) => `${source} has ${short(found.get(key))} for key ${key}, but the key was deleted`),
  ];
}
