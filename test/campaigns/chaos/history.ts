import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import type { HistoryLine } from './history-file.ts';

/** A batch of values that a producer sent to a partition. */
export interface SentBatch {
  readonly process: string;
  readonly partition: number;
  /**
   * The ids of the values ({@link History.text} returns their texts). In the log, the values must be next to each other and in this order.
   */
  readonly values: readonly number[];
  /** When the request was sent, in milliseconds on a clock that all clients share. */
  readonly invokedAt: number;
  /** When the response arrived, on the same clock. Infinity if there was none. */
  readonly completedAt: number;
  /**
   * `ok`: acknowledged. `fail`: rejected, so the values must not be in the log. `info`: unknown, because there was no clear response, so
   * the values may be in the log, but only once.
   */
  readonly outcome: 'ok' | 'fail' | 'info';
  /** The offset of the first value. Undefined if the response contained none. */
  readonly offset: number | undefined;
  /** True if the producer is idempotent. The log must contain its values in the order of their numbers (see {@link parseStream}). */
  readonly isOrdered: boolean;
}

/** The values that one fetch returned. */
export interface FetchedValues {
  readonly process: string;
  readonly broker: number;
  readonly partition: number;
  readonly requestedOffset: number;
  readonly values: readonly number[];
  /** The offset of each value. Undefined if the offsets are consecutive, starting with `requestedOffset`. */
  readonly offsets: readonly number[] | undefined;
  /** The high watermark in the response. Undefined for HTTP. */
  readonly highWatermark: number | undefined;
  /**
   * True if the broker responded with OFFSET_OUT_OF_RANGE, although this client had already read all records below the requested offset.
   */
  readonly isOutOfRange: boolean;
  /** Set if the fetch is part of a final reading, which reads all partitions at the end of the run. */
  readonly finalReading: number | undefined;
}

/** The log end offset that a ListOffsets response contained. */
export interface EndOffset {
  readonly process: string;
  readonly partition: number;
  readonly offset: number;
}

/**
 * Everything that clients sent and received during a run, for the checkers. To save memory, values are represented by numeric ids, and
 * offsets by numbers below 2^53.
 */
export class History {
  readonly sends: SentBatch[] = [];
  readonly reads: FetchedValues[] = [];
  /** The log end offsets that clients have seen, in the order in which each client saw them. */
  readonly ends: EndOffset[] = [];
  readonly #texts: string[] = [];
  readonly #ids = new Map<string, number>();

  /** The number of different values. */
  get size(): number {
    return this.#texts.length;
  }

  idOf(text: string): number {
    const known = this.#ids.get(text);
    if (known !== undefined) return known;
    this.#ids.set(text, this.#texts.length);
    return this.#texts.push(text) - 1;
  }

  text(value: number): string {
    return this.#texts[value]!;
  }

  /** At the end of a run, clients read all partitions several times. Returns the numbers of these final readings, in ascending order. */
  get finalReadings(): number[] {
    return [...new Set(this.reads.flatMap(({ finalReading }) => finalReading ?? []))].sort((a, b) => a - b);
  }

  /** Returns the values that one final reading of all partitions has found, by partition and offset. */
  finalLogs(reading: number): Map<number, number[]> {
    const logs = new Map<number, number[]>();
    for (const read of this.reads) {
      if (read.finalReading !== reading) continue;
      const log = logs.get(read.partition) ?? [];
      logs.set(read.partition, log);
      read.values.forEach((value, i) => {
        log[offsetOfValue(read, i)] = value;
      });
    }
    return logs;
  }
}

export function offsetOfValue(read: FetchedValues, index: number): number {
  return read.offsets?.[index] ?? read.requestedOffset + index;
}

/**
 * Splits a value of the form `producer/partition/number` into its stream, `producer/partition`, and its number. The numbers of a stream
 * increase. A restarted producer gets a new name, and so starts new streams.
 */
export function parseStream(text: string): { stream: string; number: number } {
  const end = text.lastIndexOf('/');
  return { stream: text.slice(0, end), number: Number(text.slice(end + 1)) };
}

/** Loads a history from a file that {@link HistoryFile} has written. A batch without a response gets the outcome `info`. */
export async function loadHistory(file: string): Promise<History> {
  const history = new History();
  const open = new Map<number, Extract<HistoryLine, { f: 'send'; type: 'invoke' }>>();
  for await (const text of createInterface({ input: createReadStream(file), crlfDelay: Number.POSITIVE_INFINITY })) {
    if (text === '') continue;
    const line = JSON.parse(text) as HistoryLine;
    if (line.f === 'send' && line.type === 'invoke') open.set(line.op, line);
    else if (line.f === 'send') {
      const invoked = open.get(line.op)!;
      open.delete(line.op);
      history.sends.push(toSentBatch(history, invoked, { outcome: line.type, at: line.at, offset: line.offset }));
    } else if (line.f === 'read' && line.type === 'ok') {
      const { process, broker, partition, requestedOffset, offsets, highWatermark, finalReading } = line;
      const values = line.values.map((value) => history.idOf(value));
      const isOutOfRange = line.isOutOfRange === true;
      history.reads.push({ process, broker, partition, requestedOffset, values, offsets, highWatermark, finalReading, isOutOfRange });
    } else if (line.f === 'end' && line.type === 'ok') {
      history.ends.push({ process: line.process, partition: line.partition, offset: line.offset });
    }
  }
  for (const invoked of open.values()) {
    history.sends.push(toSentBatch(history, invoked, { outcome: 'info', at: Number.POSITIVE_INFINITY, offset: undefined }));
  }
  return history;
}

function toSentBatch(
  history: History,
  { process, partition, values, at, isOrdered }: Extract<HistoryLine, { f: 'send'; type: 'invoke' }>,
  response: { outcome: SentBatch['outcome']; at: number; offset: number | undefined },
): SentBatch {
  return {
    process,
    partition,
    values: values.map((value) => history.idOf(value)),
    invokedAt: at,
    completedAt: response.outcome === 'info' ? Number.POSITIVE_INFINITY : response.at,
    outcome: response.outcome,
    offset: response.offset,
    isOrdered,
  };
}
