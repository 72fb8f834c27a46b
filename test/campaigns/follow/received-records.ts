/** A record as the HTTP API returns it, with the value that {@link SteadyWriter} has written. */
export interface ReceivedRecord {
  readonly partition: number;
  readonly offset: number;
  readonly value: { readonly n: number };
}

const maxProblems = 10;

/** Checks that a reader gets all records of each partition once and in order. The records of a partition are numbered from 0. */
export class ReceivedRecords {
  readonly problems: string[] = [];
  readonly #lastOffsets = new Map<number, number>();
  readonly #next = new Map<number, number>();
  #count = 0;

  /** Number of records, including duplicates. */
  get count(): number {
    return this.#count;
  }

  add({ partition, offset, value: { n } }: ReceivedRecord): void {
    this.#count++;
    const expected = this.#next.get(partition) ?? 0;
    if (n < expected) this.report(`partition ${partition}, offset ${offset}: record ${n} is a duplicate, expected ${expected}`);
    if (n > expected) this.report(`partition ${partition}, offset ${offset}: records ${expected} to ${n - 1} are missing`);
    if (offset <= (this.#lastOffsets.get(partition) ?? -1)) this.report(`partition ${partition}: offset ${offset} is out of order`);
    this.#lastOffsets.set(partition, offset);
    this.#next.set(partition, n + 1);
  }

  report(problem: string): void {
    if (this.problems.length < maxProblems) this.problems.push(problem);
  }

  /** Whether the reader has the last record of each partition. @param counts number of written records by partition */
  isComplete(counts: readonly number[]): boolean {
    return counts.every((count, partition) => (this.#next.get(partition) ?? 0) >= count);
  }
}
