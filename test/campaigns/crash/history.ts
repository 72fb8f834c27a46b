import { appendFileSync } from 'node:fs';

/** A batch that a producer has sent, and whether the broker has acknowledged it. */
export interface SentBatch {
  /** Name of the producer, which numbers its records in each partition consecutively. */
  readonly stream: string;
  readonly partition: number;
  /** Number of the first record in the batch. The numbers of the other records are consecutive. */
  readonly first: number;
  readonly count: number;
  /**
   * `acknowledged`: all records must exist once. `unknown`: there was no response, so either all records exist once or none. `refused`: the
   * broker has rejected the batch, so no record may exist.
   */
  outcome: 'unknown' | 'acknowledged' | 'refused';
  /** Offset of the first record; undefined if the broker has reported a duplicate without an offset. */
  baseOffset: bigint | undefined;
}

/** Is notified of each batch that a test producer sends, and later of the broker's response. */
export interface BatchOutcomeLog {
  /** Call this before a batch is sent. Its outcome is `unknown` until {@link acknowledged} is called. */
  sent(stream: string, partition: number, first: number, count: number): SentBatch;
  acknowledged(batch: SentBatch, baseOffset: bigint | undefined): void;
}

/**
 * Keeps a list of all batches that were sent, in order. Also writes each acknowledgement to a file, so that it survives a crash of the test
 * process.
 */
export class History implements BatchOutcomeLog {
  readonly batches: SentBatch[] = [];
  readonly #file: string | undefined;

  constructor(file?: string) {
    this.#file = file;
  }

  sent(stream: string, partition: number, first: number, count: number): SentBatch {
    const batch: SentBatch = { stream, partition, first, count, outcome: 'unknown', baseOffset: undefined };
    this.batches.push(batch);
    return batch;
  }

  acknowledged(batch: SentBatch, baseOffset: bigint | undefined): void {
    batch.outcome = 'acknowledged';
    batch.baseOffset = baseOffset;
    this.#note(batch);
  }

  markRejected(batch: SentBatch): void {
    batch.outcome = 'refused';
    this.#note(batch);
  }

  countOf(outcome: SentBatch['outcome']): number {
    return this.batches.reduce((sum, batch) => (batch.outcome === outcome ? sum + batch.count : sum), 0);
  }

  #note({ stream, partition, first, count, outcome, baseOffset }: SentBatch): void {
    if (this.#file === undefined) return;
    appendFileSync(this.#file, `${JSON.stringify({ stream, partition, first, count, outcome, baseOffset: baseOffset?.toString() })}\n`);
  }
}

/** Builds the value of a record, which contains the name of its producer, its partition and its number, and padding. */
export function recordValueFor(stream: string, partition: number, number: number, padding = ''): string {
  return `${stream}/${partition}/${number}/${padding}`;
}

/** Parses a record value that {@link recordValueFor} has built. */
export function parseRecordValue(value: string): { stream: string; partition: number; number: number } | undefined {
  const [stream, partition, number, padding] = value.split('/');
  if (stream === undefined || padding === undefined) return undefined;
  return { stream, partition: Number(partition), number: Number(number) };
}
