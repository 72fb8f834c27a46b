import type { Random } from '#platform';
import { parseRecordValue } from '../../crash/history.ts';
import type { ChaosCluster } from '../cluster.ts';
import type { HistoryFile } from '../history-file.ts';

/** Objects that a client of the chaos test uses. All clients share the history and the end offsets. */
export interface ClientContext {
  readonly cluster: Pick<ChaosCluster, 'name' | 'ids' | 'bootstrap' | 'hasHttp' | 'url'>;
  readonly history: HistoryFile;
  readonly topic: string;
  readonly partitions: number;
  /** The random number generator of this client. */
  readonly random: Random;
  /** For each partition, the offset after the last record that any client has seen. */
  readonly seenEndOffsets: number[];
  /** Reports a violation that the checkers cannot find in the history file. */
  reportProblem(sentence: string): void;
}

/** A running client. */
export interface RunningClient {
  readonly name: string;
  /** Waits for the current request and stops. */
  stop(): Promise<void>;
}

/**
 * A client that repeats `step` until it is stopped. An error that `step` throws ends the client, so `step` must catch the errors that
 * faults can cause.
 */
export class ClientLoop implements RunningClient {
  readonly name: string;
  #isStopped = false;
  #error: unknown;
  readonly #done: Promise<void>;

  constructor(name: string, step: () => Promise<void>, finish: () => Promise<void> = async () => {}) {
    this.name = name;
    this.#done = this.#run(step).then(finish);
  }

  /** @throws Error if the client has already stopped because of an error */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
    if (this.#error !== undefined) throw new Error(`client ${this.name} stopped because of an error`, { cause: this.#error });
  }

  async #run(step: () => Promise<void>): Promise<void> {
    try {
      while (!this.#isStopped) await step();
    } catch (error) {
      this.#error = error;
    }
  }
}

/**
 * Returns the bootstrap addresses, starting with a random broker. With a fixed order, a client could always try the same paused broker
 * first.
 */
export function shuffledBootstrap({ cluster, random }: ClientContext): string[] {
  const addresses = cluster.bootstrap.split(',');
  const first = random.below(addresses.length);
  return [...addresses.slice(first), ...addresses.slice(0, first)];
}

/** Returns the part of a value that the history contains: stream/partition/number. The rest is random padding. */
export function removePadding(value: string): string {
  const parsed = parseRecordValue(value);
  return parsed === undefined ? value.slice(0, 100) : `${parsed.stream}/${parsed.partition}/${parsed.number}`;
}

/** Raises the end offset that clients have seen for a partition, unless it is already higher. */
export function recordEndOffset({ seenEndOffsets: ends }: ClientContext, partition: number, end: number): void {
  ends[partition] = Math.max(ends[partition] ?? 0, end);
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
