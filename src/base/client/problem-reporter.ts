import type { Clock } from '#platform';
import type { ReadOutcome } from './reader/partition-reader.ts';

/** How long a problem must last before it is reported. Leader elections and coordinator moves cause short problems, which are normal. */
const reportAfterMs = 1_500;

/** Tells the user once about a problem that persists, such as an unavailable coordinator, and once when it is resolved. */
export class ProblemReporter {
  readonly #clock: Clock;
  readonly #note: (line: string) => void;
  readonly #resolvedText: string;
  #since: number | undefined;
  #isReported = false;

  /**
   * Creates a reporter for one kind of problem.
   * @param resolvedText message to print when the problem is resolved
   */
  constructor(clock: Clock, note: (line: string) => void, resolvedText: string) {
    this.#clock = clock;
    this.#note = note;
    this.#resolvedText = resolvedText;
  }

  report(problem: string): void {
    const now = this.#clock.monotonic();
    this.#since ??= now;
    if (this.#isReported || now - this.#since < reportAfterMs) return;
    this.#isReported = true;
    this.#note(`${problem.replace(/\.?$/, '.')} Retrying until the problem is resolved.`);
  }

  /** Reports the first failure among the outcomes of a response. If there is no failure, marks the problem as resolved. */
  observe(outcomes: Iterable<ReadOutcome>): void {
    const failure = [...outcomes].find((outcome) => outcome.type === 'failure');
    if (failure === undefined) this.resolve();
    else this.report(failure.error.message);
  }

  resolve(): void {
    if (this.#isReported) this.#note(this.#resolvedText);
    this.#since = undefined;
    this.#isReported = false;
  }
}
