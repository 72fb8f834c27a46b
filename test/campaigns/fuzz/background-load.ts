import { join } from 'node:path';
import type { SeededRandom } from '#platform';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { readAllPartitions } from '../chaos/final-reading.ts';
import { loadHistory } from '../chaos/history.ts';
import { HistoryFile } from '../chaos/history-file.ts';
import { runAllCheckers } from '../chaos/verdict.ts';
import type { ClientContext, RunningClient } from '../chaos/workload/context.ts';
import { startOwnProducer } from '../chaos/workload/own-producer.ts';
import { startFollowingReader } from '../chaos/workload/own-reader.ts';

const finalReadingTimeoutMs = 60_000;

/** Writes and reads numbered records while the fuzzer runs. The checkers of the chaos test then look for lost and duplicate records. */
export class BackgroundLoad {
  readonly #context: Omit<ClientContext, 'random'>;
  readonly #clients: RunningClient[];
  readonly #problems: string[] = [];

  constructor(cluster: BrokerProcesses, options: { topic: string; partitions: number; random: SeededRandom }) {
    const { topic, partitions, random } = options;
    this.#context = {
      cluster: {
        name: 'kafka-lite-cluster',
        ids: cluster.ids,
        bootstrap: cluster.bootstrap,
        hasHttp: true,
        url: (id, path) => cluster.url(id, path),
      },
      history: new HistoryFile(join(cluster.directory, 'history.jsonl')),
      topic,
      partitions,
      seenEndOffsets: [],
      reportProblem: (sentence) => this.#problems.push(sentence),
    };
    this.#clients = [
      startOwnProducer('own-1', { ...this.#context, random: random.fork('own-1') }),
      startFollowingReader('follow-1', { ...this.#context, random: random.fork('follow-1') }),
    ];
  }

  /** Number of acknowledged records. */
  get acknowledged(): number {
    return this.#context.history.total('own-').ok;
  }

  /** Stops the clients. If `isChecked`, also reads all records and checks them. @returns the problems that were found */
  async stop(isChecked: boolean): Promise<string[]> {
    const ended = await Promise.allSettled(this.#clients.map((client) => client.stop()));
    if (isChecked) this.#problems.push(...(await readAllPartitions(this.#context, 1, finalReadingTimeoutMs)));
    const { history } = this.#context;
    await history.close();
    if (!isChecked) return [];
    const findings = runAllCheckers(await loadHistory(history.path)).flatMap(({ name, examples }) =>
      examples.map((example) => `${name}: ${example}`),
    );
    const stopped = ended.flatMap((each) => (each.status === 'rejected' ? [`${each.reason}: ${each.reason.cause?.stack}`] : []));
    return [...this.#problems, ...stopped, ...findings];
  }
}
