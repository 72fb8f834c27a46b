import { backoffMs, backoffs } from '#platform';
import { IdMap } from '#util';
import { Deadlines } from '../runtime/index.ts';
import type { DecisionBuilder } from './decision-builder.ts';

/** Timers of the group coordinator, such as session timeouts. Setting a timer replaces an earlier timer with the same name. */
export class GroupTimers {
  readonly #deadlines = new Deadlines();
  readonly #actions = new IdMap<string, (builder: DecisionBuilder) => void>();

  get next(): number | undefined {
    return this.#deadlines.next;
  }

  /**
   * Sets a timer.
   * @param at monotonic time at which the timer expires
   */
  set(name: string, at: number, action: (builder: DecisionBuilder) => void): void {
    this.#deadlines.set(name, at);
    this.#actions.set(name, action);
  }

  /**
   * Cancels a timer.
   * @returns a function that restores the timer; undefined if no timer has this name
   */
  cancel(name: string): (() => void) | undefined {
    const [at, action] = [this.#deadlines.at(name), this.#actions.get(name)];
    this.#deadlines.cancel(name);
    this.#actions.delete(name);
    return at === undefined || action === undefined ? undefined : () => this.set(name, at, action);
  }

  /** Returns the monotonic time at which a timer expires. */
  at(name: string): number | undefined {
    return this.#deadlines.at(name);
  }

  has(name: string): boolean {
    return this.#actions.has(name);
  }

  /**
   * Runs the action of one expired timer. If the records of the action cannot be appended, the timer runs again after 0.5 s, unless a new
   * timer with the same name was set.
   */
  runExpired(builder: DecisionBuilder): void {
    const name = this.#deadlines.takeExpired(builder.now.monotonic);
    if (name === undefined) return;
    const action = this.#actions.get(name)!;
    this.#actions.delete(name);
    builder.onAppendFailure((_error, later) => {
      if (!this.has(name)) this.set(name, later.now.monotonic + backoffMs(backoffs.storage), action);
    });
    action(builder);
  }
}
