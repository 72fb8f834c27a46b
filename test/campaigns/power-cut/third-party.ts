import { createInterface } from 'node:readline';
import { pythonProgram } from '../../compatibility/clients/programs.ts';
import { check, History } from '../../support/history/index.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { ensureTopic } from '../../support/load/retry.ts';
import { type ProducerKind, SteadyWriter } from '../../support/load/steady-writer.ts';
import { timeoutMs } from './powered-cluster.ts';
import type { Workload } from './workloads.ts';

const partitions = 3;
/** Time between two records of one partition. It is short, so that each cut follows an acknowledgement closely. */
const intervalMs = 10;
const keptLogLines = 60;

/** A third-party producer that lives through the cuts. It has its own topic. */
export class ThirdPartyRecords implements Workload {
  readonly name: string;
  protected readonly writer: SteadyWriter;
  readonly #topic: string;
  readonly #client: KafkaClient;
  readonly #history = new History();
  readonly #kill = () => this.writer[Symbol.dispose]();

  constructor(client: KafkaClient, bootstrap: string, producer: ProducerKind) {
    this.name = `records of ${producer.program.client}`;
    this.#topic = producer.program.client;
    this.#client = client;
    this.writer = new SteadyWriter({ ...producer, bootstrap, topic: this.#topic, partitions, intervalMs, history: this.#history });
    process.on('exit', this.#kill);
  }

  get acknowledged(): number {
    return this.#history.count('acknowledged');
  }

  async prepare(): Promise<void> {
    await ensureTopic(this.#client, this.#topic, partitions, {});
  }

  start(): void {
    this.writer.start();
  }

  async stop(): Promise<void> {
    this.writer.stop();
  }

  async check(isFull: boolean): Promise<string[]> {
    await this.writer.waitForOutcomes(timeoutMs);
    const unread = await readLogs(this.#client, { history: this.#history, topic: this.#topic, partitions, isIncremental: !isFull });
    return [...unread, ...check(this.#history)].map((problem) => `${this.#topic}: ${problem}`);
  }

  async close(): Promise<void> {
    await this.writer.close();
    process.off('exit', this.#kill);
    this.#client.close();
  }
}

/**
 * An idempotent librdkafka producer that retries through the cuts. Brokers cannot recognize a retry with a new producer epoch, so this
 * workload reports each epoch bump with the responses before it.
 */
export class LibrdkafkaRecords extends ThirdPartyRecords {
  constructor(client: KafkaClient, bootstrap: string, report: (text: string) => void) {
    const program = pythonProgram('librdkafka', 'confluent_plain.py');
    if (program === undefined) throw new Error('not installed: confluent-kafka. Run npm run test:install.');
    super(client, bootstrap, { program, settings: ['enable.idempotence=true', 'debug=eos,msg'], isIdempotent: true });
    const recent: string[] = [];
    createInterface({ input: this.writer.stderr }).on('line', (line) => {
      if (recent.push(line) > keptLogLines) recent.shift();
      if (line.includes('epoch bump')) report(`librdkafka raises its producer epoch:\n${recent.splice(0).join('\n')}`);
    });
  }
}
