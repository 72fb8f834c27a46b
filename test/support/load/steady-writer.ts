import type { Readable } from 'node:stream';
import type { Program } from '../../compatibility/clients/programs.ts';
import type { History } from '../history/index.ts';
import { until } from '../until.ts';
import { PipedProducer } from './piped-producer.ts';

const maxTickMs = 100;

/** A plain producer of test/compatibility/clients/, with its settings. */
export interface ProducerKind {
  readonly program: Program;
  /** Producer settings as `NAME=VALUE`. Default: none. */
  readonly settings?: readonly string[];
  /** False if retries may duplicate and reorder records. No producer may lose an acknowledged record, whatever its `acks`. */
  readonly isIdempotent: boolean;
}

interface SteadyWriterOptions extends ProducerKind {
  readonly bootstrap: string;
  readonly topic: string;
  readonly partitions: number;
  /** Time between two records of one partition. */
  readonly intervalMs: number;
  readonly history: History;
}

/** A third-party producer that writes to all partitions of a topic in turn. Its process starts at once, and its records at {@link start}. */
export class SteadyWriter implements Disposable {
  readonly name: string;
  /** The name of the producer in the history. */
  readonly client: string;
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
    this.client = program.client;
    this.#options = options;
    this.#producer = new PipedProducer(program.command, [...program.before, bootstrap, topic, ...settings]);
    this.#newestAcknowledged = Array.from({ length: partitions }, () => -1);
  }

  get isWriting(): boolean {
    return this.#timer !== undefined;
  }

  get stderr(): Readable {
    return this.#producer.program.process.stderr!;
  }

  /** Starts to send, or continues after {@link stop}. */
  start(): void {
    const { partitions, intervalMs } = this.#options;
    const tickMs = Math.min(maxTickMs, intervalMs);
    const sentBefore = this.#records.length;
    let ticks = 0;
    this.#timer = setInterval(() => {
      ticks++;
      while (this.#records.length - sentBefore < (ticks * tickMs * partitions) / intervalMs) this.#send();
    }, tickMs);
  }

  /** Counts the partitions that have acknowledged no record that was sent after `time`. @throws if the producer has exited */
  countPartitionsWithoutWriteSince(time: number): number {
    this.#throwIfExited();
    return this.#newestAcknowledged.filter((sentAt) => sentAt < time).length;
  }

  /** Waits until each partition has acknowledged a new record. @throws after the timeout, or if the producer has exited */
  waitForWrites(timeoutMs: number): Promise<void> {
    const since = performance.now();
    const details = () => this.#describe(`has no new acknowledgement from ${this.countPartitionsWithoutWriteSince(since)} partitions`);
    return until(() => this.countPartitionsWithoutWriteSince(since) === 0, { forMs: timeoutMs, details });
  }

  /** Waits until each record has an outcome. Call {@link stop} first. @throws after the timeout, or if the producer has exited */
  waitForOutcomes(timeoutMs: number): Promise<void> {
    const isDone = () => {
      this.#throwIfExited();
      return this.pendingCount === 0;
    };
    return until(isDone, { forMs: timeoutMs, details: () => this.#describe(`has ${this.pendingCount} pending records`) });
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

  /** Stops sending, and waits for all outcomes and for the end of the process. @throws if the process has failed */
  close(): Promise<void> {
    this.stop();
    return this.#producer.close();
  }

  [Symbol.dispose](): void {
    this.stop();
    this.#producer.program.signal('SIGKILL');
  }

  #throwIfExited(): void {
    const { exitCode, signalCode } = this.#producer.program.process;
    const exit = exitCode ?? signalCode;
    if (exit !== null) throw new Error(this.#describe(`exited with ${exit}`));
  }

  #describe(trouble: string): string {
    return `${this.name} ${trouble}\n${this.#producer.program.errors.slice(-4000)}`;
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
