import { once } from 'node:events';
import { createWriteStream, type WriteStream } from 'node:fs';

interface SendInvokedLine {
  readonly op: number;
  readonly process: string;
  readonly f: 'send';
  readonly type: 'invoke';
  readonly at: number;
  readonly partition: number;
  readonly values: readonly string[];
  readonly isOrdered: boolean;
}

interface SendCompletedLine {
  readonly op: number;
  readonly process: string;
  readonly f: 'send';
  readonly type: 'ok' | 'fail' | 'info';
  readonly at: number;
  readonly offset?: number;
  readonly error?: string;
}

interface ReadInvokedLine {
  readonly op: number;
  readonly process: string;
  readonly f: 'read' | 'end';
  readonly type: 'invoke';
  readonly at: number;
  readonly broker: number;
  readonly partition: number;
  readonly requestedOffset?: number;
}

interface ReadCompletedLine {
  readonly op: number;
  readonly process: string;
  readonly f: 'read';
  readonly type: 'ok';
  readonly at: number;
  readonly broker: number;
  readonly partition: number;
  readonly requestedOffset: number;
  readonly values: readonly string[];
  /** Omitted if the offsets are consecutive, starting with `requestedOffset`. */
  readonly offsets?: readonly number[];
  readonly highWatermark?: number;
  readonly isOutOfRange?: boolean;
  readonly finalReading?: number;
}

interface EndOffsetLine {
  readonly op: number;
  readonly process: string;
  readonly f: 'end';
  readonly type: 'ok';
  readonly at: number;
  readonly partition: number;
  readonly offset: number;
}

interface FaultLine {
  readonly process: 'nemesis';
  readonly f: 'fault';
  readonly type: 'info';
  readonly at: number;
  readonly what: string;
}

/** One line of a history file. */
export type HistoryLine = SendInvokedLine | SendCompletedLine | ReadInvokedLine | ReadCompletedLine | EndOffsetLine | FaultLine;

/** A batch that was sent and has no response yet. */
export interface PendingSend {
  readonly op: number;
  readonly process: string;
}

/** The result of a fetch, with the time of its request. */
export interface ReadResult {
  readonly process: string;
  readonly broker: number;
  readonly partition: number;
  readonly requestedOffset: number;
  readonly invokedAt: number;
  readonly records: readonly { readonly offset: number; readonly value: string }[];
  readonly highWatermark?: number;
  readonly isOutOfRange?: boolean;
  readonly finalReading?: number;
}

/** How many values one client sent, by outcome, and how many it read. */
export interface ClientTotals {
  ok: number;
  fail: number;
  info: number;
  read: number;
}

/**
 * Writes the history of a run to a file, one JSON object per line. Each request has two lines: one with the time at which it was sent, and
 * one with its outcome. Successful fetches without records are omitted.
 */
export class HistoryFile {
  readonly path: string;
  readonly counts = new Map<string, ClientTotals>();
  /** By partition: the time of the last acknowledgement, and the longest time between two acknowledgements. */
  readonly gaps = new Map<number, { lastAt: number; longestMs: number }>();
  readonly #stream: WriteStream;
  readonly #start = performance.now();
  #ops = 0;

  constructor(path: string) {
    this.path = path;
    this.#stream = createWriteStream(path, { flags: 'a' });
  }

  /** Milliseconds since the start of the history. */
  now(): number {
    return Math.round((performance.now() - this.#start) * 1000) / 1000;
  }

  send(process: string, partition: number, values: readonly string[], isOrdered: boolean): PendingSend {
    const op = this.#ops++;
    this.#write({ op, process, f: 'send', type: 'invoke', at: this.now(), partition, values, isOrdered });
    return { op, process };
  }

  ok({ op, process }: PendingSend, partition: number, offset: number | undefined, count: number): void {
    const at = this.now();
    this.#countsOf(process).ok += count;
    const gap = this.gaps.get(partition) ?? { lastAt: at, longestMs: 0 };
    this.gaps.set(partition, { lastAt: at, longestMs: Math.max(gap.longestMs, at - gap.lastAt) });
    this.#write({ op, process, f: 'send', type: 'ok', at, ...(offset === undefined ? {} : { offset }) });
  }

  fail({ op, process }: PendingSend, error: string, count: number): void {
    this.#countsOf(process).fail += count;
    this.#write({ op, process, f: 'send', type: 'fail', at: this.now(), error });
  }

  info({ op, process }: PendingSend, error: string, count: number): void {
    this.#countsOf(process).info += count;
    this.#write({ op, process, f: 'send', type: 'info', at: this.now(), error });
  }

  read({ invokedAt, records, ...rest }: ReadResult): void {
    const op = this.#ops++;
    const { process, broker, partition, requestedOffset } = rest;
    this.#countsOf(process).read += records.length;
    const isConsecutive = records.every(({ offset }, i) => offset === requestedOffset + i);
    const offsets = isConsecutive ? {} : { offsets: records.map(({ offset }) => offset) };
    this.#write({ op, process, f: 'read', type: 'invoke', at: invokedAt, broker, partition, requestedOffset });
    this.#write({ op, f: 'read', type: 'ok', at: this.now(), ...rest, ...offsets, values: records.map(({ value }) => value) });
  }

  end(process: string, broker: number, partition: number, invokedAt: number, offset: number): void {
    const op = this.#ops++;
    this.#write({ op, process, f: 'end', type: 'invoke', at: invokedAt, broker, partition });
    this.#write({ op, process, f: 'end', type: 'ok', at: this.now(), partition, offset });
  }

  fault(what: string): void {
    this.#write({ process: 'nemesis', f: 'fault', type: 'info', at: this.now(), what });
  }

  /** Adds up the totals of all clients whose name starts with `prefix`. */
  total(prefix = ''): ClientTotals {
    const sum = { ok: 0, fail: 0, info: 0, read: 0 };
    for (const [process, { ok, fail, info, read }] of this.counts) {
      if (!process.startsWith(prefix)) continue;
      sum.ok += ok;
      sum.fail += fail;
      sum.info += info;
      sum.read += read;
    }
    return sum;
  }

  async close(): Promise<void> {
    this.#stream.end();
    await once(this.#stream, 'close');
  }

  #countsOf(process: string): ClientTotals {
    const known = this.counts.get(process);
    if (known !== undefined) return known;
    const counts = { ok: 0, fail: 0, info: 0, read: 0 };
    this.counts.set(process, counts);
    return counts;
  }

  #write(line: HistoryLine): void {
    this.#stream.write(`${JSON.stringify(line)}\n`);
  }
}
