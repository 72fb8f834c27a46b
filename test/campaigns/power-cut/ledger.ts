import { createTopic } from '#client';
import type { Random } from '#platform';
import { check, History } from '../../support/history/index.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import type { LoadClients } from '../../support/load/clients.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { type BatchPlan, IdempotentProducer, planSmallBatch } from '../../support/load/idempotent-producer.ts';
import type { Workload } from './workloads.ts';

const topic = 'ledger';
const [minLargeBytes, maxLargeBytes] = [16_000, 1_000_000];

/** Plans an uncompressed batch of 16 KB to 1 MB. Most batches are below 100 KB, so that the disks fill slowly. */
function planLargeBatch(random: Random): BatchPlan {
  const bytes = minLargeBytes * (maxLargeBytes / minLargeBytes) ** (random.fraction() ** 2);
  const count = 1 + random.below(4);
  // A length that does not divide the size of a disk block makes each block of the value different.
  const pattern = () => random.bytes(509).toString('hex');
  return { paddings: Array.from({ length: count }, () => ''.padEnd(bytes / count, pattern())), compression: 'none' };
}

const small = { plan: planSmallBatch, pauseMs: 5 };
const large = { plan: planLargeBatch, pauseMs: 30 };
const alternating = { plan: (random: Random) => (random.below(4) === 0 ? planLargeBatch : planSmallBatch)(random), pauseMs: 10 };
/** The producers of each partition. Small appends become durable in the journal, and large ones in the log file. */
const producersByPartition = [[small], [small], [large], [small, large], [alternating]];

/** Idempotent producers that write small and large batches. Every acknowledged record must exist once, in order and unchanged. */
export class Ledger implements Workload {
  readonly name = 'records';
  readonly #clients: LoadClients;
  readonly #reader: KafkaClient;
  readonly #connections: KafkaClient[] = [];
  readonly #history = new History();
  readonly #producers: readonly IdempotentProducer[];

  constructor(clients: LoadClients, random: Random) {
    this.#clients = clients;
    this.#reader = this.#connect();
    this.#producers = producersByPartition.flatMap((kinds, partition) =>
      kinds.map(({ plan, pauseMs }, index) => {
        const stream = `producer-${partition}-${index}`;
        const settings = { topic, stream, partition, pauseMs, planBatch: plan, random: random.fork(stream) };
        return new IdempotentProducer({ client: this.#connect(), history: this.#history, ...settings });
      }),
    );
  }

  get acknowledged(): number {
    return this.#history.count('acknowledged');
  }

  async prepare(): Promise<void> {
    await createTopic(this.#clients.cluster, { name: topic, partitions: producersByPartition.length });
  }

  start(): void {
    for (const producer of this.#producers) producer.start();
  }

  /** Batches without a response are sent again at the next start, so the check sees what the cut has left of them. */
  async stop(): Promise<void> {
    await Promise.all(this.#producers.map((producer) => producer.stop()));
  }

  async check(isFull: boolean): Promise<string[]> {
    const problems = this.#producers.flatMap((producer) => producer.problems);
    const reading = { history: this.#history, topic, partitions: producersByPartition.length, isIncremental: !isFull };
    problems.push(...(await readLogs(this.#reader, reading)), ...check(this.#history));
    return problems.map((problem) => `${topic}: ${problem}`);
  }

  close(): void {
    for (const client of this.#connections) client.close();
  }

  #connect(): KafkaClient {
    const client = this.#clients.createKafkaClient();
    this.#connections.push(client);
    return client;
  }
}
