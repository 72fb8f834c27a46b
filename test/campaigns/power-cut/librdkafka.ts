import { createInterface } from 'node:readline';
import { pythonProgram } from '../../compatibility/clients/programs.ts';
import { check, History } from '../../support/history/index.ts';
import type { KafkaClient } from '../../support/kafka-client.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { PipedProducer } from '../../support/load/piped-producer.ts';
import { ensureTopic } from '../../support/load/retry.ts';
import { until } from '../../support/until.ts';
import { timeoutMs } from './powered-cluster.ts';
import type { Workload } from './workloads.ts';

const topic = 'librdkafka';
const partitions = 3;
const sendIntervalMs = 10;
const keptLogLines = 60;

/**
 * An idempotent librdkafka producer that retries through the cuts. Brokers cannot recognize a retry with a new producer epoch, so this
 * workload reports each epoch bump with the responses before it.
 */
export class LibrdkafkaRecords implements Workload {
  readonly name = 'records of librdkafka';
  readonly #client: KafkaClient;
  readonly #producer: PipedProducer;
  readonly #history = new History();
  readonly #kill = () => this.#producer.program.signal('SIGKILL');
  #timer: NodeJS.Timeout | undefined;

  constructor(client: KafkaClient, bootstrap: string, report: (text: string) => void) {
    const program = pythonProgram('librdkafka', 'confluent_plain.py', bootstrap, topic, 'enable.idempotence=true', 'debug=eos,msg');
    if (program === undefined) throw new Error('not installed: confluent-kafka. Run npm run test:install.');
    this.#client = client;
    this.#producer = new PipedProducer(program.command, program.before);
    process.on('exit', this.#kill);
    const recent: string[] = [];
    createInterface({ input: this.#producer.program.process.stderr! }).on('line', (line) => {
      if (recent.push(line) > keptLogLines) recent.shift();
      if (line.includes('epoch bump')) report(`librdkafka raises its producer epoch:\n${recent.splice(0).join('\n')}`);
    });
  }

  get acknowledged(): number {
    return this.#history.count('acknowledged');
  }

  async prepare(): Promise<void> {
    await ensureTopic(this.#client, topic, partitions, {});
  }

  start(): void {
    this.#timer = setInterval(() => {
      const count = this.#history.sends.length;
      const [partition, value] = [count % partitions, `record-${count}`];
      this.#producer.send(partition, value, this.#history.send({ process: 'librdkafka', partition, values: [value], isOrdered: true }));
    }, sendIntervalMs);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
  }

  async check(isFull: boolean): Promise<string[]> {
    const details = () => `librdkafka has not delivered all records:\n${this.#producer.program.errors.slice(-4000)}`;
    await until(() => this.#producer.pendingCount === 0, { forMs: timeoutMs, details });
    const unread = await readLogs(this.#client, { history: this.#history, topic, partitions, isIncremental: !isFull });
    return [...unread, ...check(this.#history)].map((problem) => `${topic}: ${problem}`);
  }

  async close(): Promise<void> {
    await this.#producer.close();
    process.off('exit', this.#kill);
    this.#client.close();
  }
}
