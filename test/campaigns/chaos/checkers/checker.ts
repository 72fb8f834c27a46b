import type { History } from '../history.ts';

/** Maximum number of violations that a checker describes. Further violations are only counted. */
const maxDescribedFindings = 20;

/** The number of violations that a checker has found, and descriptions of the first 20 violations. */
export class Findings {
  readonly examples: string[] = [];
  count = 0;

  add(sentence: () => string): void {
    if (this.count++ < maxDescribedFindings) this.examples.push(sentence());
  }
}

/** Finds one kind of violation in the history of a run. The running time must be linear in the size of the history. */
export interface Checker {
  readonly name: string;
  /** The ids of the checked invariants (docs/internals/invariants.md). */
  readonly invariants: string;
  /** A short description of the violation, for the report. */
  readonly finds: string;
  check(history: History): Findings;
}
