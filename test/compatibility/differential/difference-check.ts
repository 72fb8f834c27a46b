import type { AcceptedDifference } from './accepted.ts';
import type { Difference } from './compare.ts';

/** Matches a difference in which we return an error, and Apache Kafka returns none. */
const refusal = /errorCode "(?!NONE")\w+" \/ "NONE"$/;

/** Compares the observed differences with a table of accepted ones, in both directions. */
export class DifferenceCheck {
  readonly #rows: readonly AcceptedDifference[];
  readonly #observed: string[] = [];

  constructor(rows: readonly AcceptedDifference[]) {
    this.#rows = rows;
  }

  isAccepted(difference: Difference): boolean {
    const text = describe(difference);
    return this.#rows.some((row) => explains(row, text));
  }

  /** Remembers differences. @returns those that the table does not explain */
  observe(differences: readonly Difference[]): string[] {
    this.#observed.push(...differences.map(describe));
    return differences.filter((difference) => !this.isAccepted(difference)).map(describe);
  }

  /** Lists the rows that were not observed, and those that refuse an accepted request without a reason of data loss or security. */
  findWrongRows(): string[] {
    return this.#rows.flatMap((row) => {
      const unobserved = row.where.filter((pattern) => !this.#observed.some((text) => pattern.test(text)));
      const isUnjustified =
        !row.isErrorElsewhere &&
        !/^(Data loss|Security): /.test(row.because) &&
        this.#observed.some((text) => refusal.test(text) && explains(row, text));
      return [
        ...unobserved.map((pattern) => `no difference matches ${pattern}: ${row.here}`),
        ...(isUnjustified ? [`refuses what Apache Kafka accepts, but not to protect data or security: ${row.here}`] : []),
      ];
    });
  }
}

function explains({ where, alsoCauses = [] }: AcceptedDifference, text: string): boolean {
  return [...where, ...alsoCauses].some((pattern) => pattern.test(text));
}

function describe({ where, ours, kafka }: Difference): string {
  return `${where} ${ours} / ${kafka}`;
}
