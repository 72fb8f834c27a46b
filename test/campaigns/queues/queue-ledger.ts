type Outcome = 'accept' | 'reject';

const codes = { accept: 1, reject: 2 } as const;

/** Tracks the deliveries and the final state of each record of a topic that a share group reads. */
export class QueueLedger {
  readonly #outcomes: readonly Uint8Array[];
  readonly #unknown: readonly Uint8Array[];
  readonly #deliveries: readonly Uint8Array[];
  readonly problems: string[] = [];
  accepted = 0;
  rejected = 0;
  redelivered = 0;

  /** @param sizes number of records of each partition */
  constructor(sizes: readonly number[]) {
    this.#outcomes = sizes.map((size) => new Uint8Array(size));
    this.#unknown = sizes.map((size) => new Uint8Array(size));
    this.#deliveries = sizes.map((size) => new Uint8Array(size));
  }

  get completed(): number {
    return this.accepted + this.rejected;
  }

  deliver(partition: number, first: number, last: number, deliveryCount: number): void {
    const [outcomes, unknown, deliveries] = [this.#outcomes[partition]!, this.#unknown[partition]!, this.#deliveries[partition]!];
    for (let offset = first; offset <= last; offset++) {
      if (outcomes[offset] !== 0) this.#report(`${partition}/${offset} is delivered again after it was completed`);
      if (deliveryCount < deliveries[offset]!) this.#report(`the delivery count of ${partition}/${offset} falls to ${deliveryCount}`);
      // The record was available, so an acknowledgement without a response has not completed it.
      unknown[offset] = 0;
      deliveries[offset] = deliveryCount;
    }
    if (deliveryCount > 1) this.redelivered += last - first + 1;
  }

  /** Call this when an acknowledgement was sent and its result is not known yet. */
  attempt(partition: number, first: number, last: number): void {
    this.#unknown[partition]!.fill(1, first, last + 1);
  }

  complete(partition: number, first: number, last: number, outcome: Outcome): void {
    const outcomes = this.#outcomes[partition]!;
    for (let offset = first; offset <= last; offset++) {
      if (outcomes[offset] !== 0) this.#report(`${partition}/${offset} is completed twice`);
      outcomes[offset] = codes[outcome];
    }
    this.#unknown[partition]!.fill(0, first, last + 1);
    if (outcome === 'accept') this.accepted += last - first + 1;
    else this.rejected += last - first + 1;
  }

  /** Counts the records whose last acknowledgement had no response, and reports those that nobody has completed. */
  finish(deliveryCountLimit: number): { unknown: number; exhausted: number } {
    const found = { unknown: 0, exhausted: 0 };
    for (const [partition, outcomes] of this.#outcomes.entries())
      for (const [offset, outcome] of outcomes.entries()) {
        if (outcome !== 0) continue;
        if (this.#unknown[partition]![offset] === 1) found.unknown++;
        else if (this.#deliveries[partition]![offset]! >= deliveryCountLimit) found.exhausted++;
        else this.#report(`${partition}/${offset} is lost after ${this.#deliveries[partition]![offset]} deliveries`);
      }
    return found;
  }

  #report(problem: string): void {
    if (this.problems.length < 20) this.problems.push(problem);
  }
}
