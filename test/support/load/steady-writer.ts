import type { Program } from '../../compatibility/clients/programs.ts';
import type { History } from '../history/index.ts';
import { PipedProducer } from './piped-producer.ts';

const tickMs = 100;

interface SteadyWriterOptions {
  readonly program: Program;
  /** Producer settings as `NAME=VALUE`. Default: none. */
  readonly settings?: readonly string[];
  readonly bootstrap: string;
  readonly topic: string;
  readonly partitions: number;
  /** Time between two records of one partition. */
  readonly intervalMs: number;
  readonly isIdempotent: boolean;
  readonly history: History;
}

/** A third-party producer that writes to all partitions of a topic in turn. Its process starts at once, and its records at {@link start}. */
export class SteadyWriter implements Disposable {
  readonly name: string;
  /** The number of failed sends for each error message. */
  readonly failures = new Map<string, number>();
  readonly #options: SteadyWriterOptions;
  readonly #producer: PipedProducer;
  /** Each record's send time, and the time of its acknowledgement or error. */
  readonly #records: { readonly sentAt: number; endedAt?: number }[] = [];
  /** The send time of the newest acknowledged record of each partition. */
  readonly #newestAcknowledged: number[];
  #timer: NodeJS.Timeout | undefined;

  constructor(options: SteadyWriterOptions) {
    const { program, bootstrap, topic, partitions, settings = [] } = options;
    this.name = `${program.client} on ${topic}`;
    this.#options = options;
    this.#producer = new PipedProducer(program.command, [...program.before, bootstrap, topic, ...settings]);
    this.#newestAcknowledged = Array.from({ length: partitions }, () => -1);
  }

  get isWriting(): boolean {
    return this.#timer !== undefined;
  }

  start(): void {
    const { partitions, intervalMs } = this.#options;
    let ticks = 0;
    this.#timer = setInterval(() => {
      ticks++;
      while (this.#records.length < (ticks * tickMs * partitions) / intervalMs) this.#send();
    }, tickMs);
  }

  /** Counts the partitions that have acknowledged no record that was sent after `time`. @throws if the producer has exited */
  countPartitionsWithoutWriteSince(time: number): number {
    const { process, errors } = this.#producer.program;
    const exit = process.exitCode ?? process.signalCode;
    if (exit !== null) throw new Error(`${this.name} exited with ${exit}\n${errors.slice(-2000)}`);
    return this.#newestAcknowledged.filter((sentAt) => sentAt < time).length;
  }

  /** Returns the longest time from a send to its outcome, of the records that were sent in a period. A pending record counts until now. */
  longestWaitMs(from: number, to: number): number {
    return this.#records
      .filter(({ sentAt }) => sentAt >= from && sentAt < to)
      .reduce((longest, { sentAt, endedAt = performance.now() }) => Math.max(longest, endedAt - sentAt), 0);
  }

  /** Stops sending. Records without an outcome are counted in {@link pendingCount}. */
  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  get pendingCount(): number {
    return this.#producer.pendingCount;
  }

  [Symbol.dispose](): void {
    this.stop();
    this.#producer.program.signal('SIGKILL');
  }

  #send(): void {
    const { program, partitions, isIdempotent, history } = this.#options;
    const [partition, value] = [this.#records.length % partitions, `${program.client}/${this.#records.length}`];
    const record: { sentAt: number; endedAt?: number } = { sentAt: performance.now() };
    this.#records.push(record);
    const details = { process: program.client, partition, isOrdered: isIdempotent, mayBeDuplicated: !isIdempotent };
    const send = history.send({ ...details, values: [value] });
    this.#producer.send(partition, value, {
      ...send,
      acknowledged: (offset) => {
        record.endedAt = performance.now();
        this.#newestAcknowledged[partition] = Math.max(this.#newestAcknowledged[partition]!, record.sentAt);
        send.acknowledged(offset);
      },
      unknown: (line) => {
        record.endedAt = performance.now();
        // Mask the numbers, so that the same error of different partitions counts as one.
        const message = line.replace(`${value} failed `, '').replaceAll(/\d+/g, 'N');
        this.failures.set(message, (this.failures.get(message) ?? 0) + 1);
        send.unknown(line);
      },
    });
  }
}
