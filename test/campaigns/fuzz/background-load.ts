import { join } from 'node:path';
import type { SeededRandom } from '#platform';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { check, History } from '../../support/history/index.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import type { ClientContext, RunningClient } from '../../support/load/client-loop.ts';
import { readLogs } from '../../support/load/final-reading.ts';
import { startOwnProducer } from '../../support/load/own-producer.ts';
import { startFollowingReader } from '../../support/load/own-reader.ts';

/** Writes and reads numbered records while the fuzzer runs. The checkers then look for lost and duplicate records. */
export class BackgroundLoad {
  readonly #context: Omit<ClientContext, 'random'>;
  readonly #clients: RunningClient[];
  readonly #problems: string[] = [];

  constructor(cluster: BrokerProcesses, options: { topic: string; partitions: number; random: SeededRandom }) {
    const { topic, partitions, random } = options;
    this.#context = {
      cluster,
      history: new History(join(cluster.directory, 'history.jsonl')),
      topic,
      partitions,
      reportProblem: (sentence) => this.#problems.push(sentence),
    };
    this.#clients = [
      startOwnProducer('own-1', { ...this.#context, random: random.fork('own-1') }),
      startFollowingReader('follow-1', { ...this.#context, random: random.fork('follow-1') }),
    ];
  }

  /** Number of acknowledged records. */
  get acknowledged(): number {
    return this.#context.history.count('acknowledged');
  }

  /** Stops the clients. If `isChecked`, also reads all records and checks them. @returns the problems that were found */
  async stop(isChecked: boolean): Promise<string[]> {
    const ended = await Promise.allSettled(this.#clients.map((client) => client.stop()));
    const { history, cluster } = this.#context;
    using client = new KafkaClient(cluster.bootstrap);
    if (isChecked) this.#problems.push(...(await readLogs(client, this.#context)));
    history.close();
    if (!isChecked) return [];
    const stopped = ended.flatMap((each) => (each.status === 'rejected' ? [`${each.reason}: ${each.reason.cause?.stack}`] : []));
    return [...this.#problems, ...stopped, ...check(history)];
  }
}
