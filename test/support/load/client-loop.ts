import type { Random } from '#platform';
import type { History } from '../history/index.ts';

/** The cluster and the topic of a client. All clients share the history. */
export interface ClientContext {
  readonly cluster: { readonly ids: readonly number[]; readonly bootstrap: string; url(id: number, path: string): string };
  readonly history: History;
  readonly topic: string;
  readonly partitions: number;
  /** The random number generator of this client. */
  readonly random: Random;
  /** Reports a violation that the checkers cannot find in the history. */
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

/** Builds a unique record value. The history keeps the part before the padding as its name. */
export function recordValueFor(stream: string, partition: number, number: number, padding = ''): string {
  return `${stream}/${partition}/${number}/${padding}`;
}
