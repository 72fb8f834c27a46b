import type { Plan } from './plan/plan.ts';
import { type RunResult, runPlan } from './run-plan.ts';
import { Violation } from './violation.ts';

/**
 * Number of seeds with which a smaller plan must pass before it counts as passing. One seed is not enough, because the removal of a fault
 * changes the timing of all later events.
 */
const attemptsPerPlan = 3;

export interface ShrinkOptions {
  readonly runPlan?: (plan: Plan) => Promise<Pick<RunResult, 'failure'>>;
  readonly note?: (what: string) => void;
}

/**
 * Removes everything from a failing plan that is not needed to reproduce the failure: first faults (by delta debugging), then operations,
 * clients, admin actions and topics, and finally the time after the last fault. Returns undefined if the plan passes.
 */
export async function shrinkPlan(plan: Plan, options: ShrinkOptions = {}): Promise<Plan | undefined> {
  const shrinker = new PlanShrinker(options);
  return shrinker.shrink(plan);
}

class PlanShrinker {
  readonly #run: (plan: Plan) => Promise<Pick<RunResult, 'failure'>>;
  readonly #note: (what: string) => void;
  #failureId = '';
  #best!: Plan;

  constructor(options: ShrinkOptions) {
    this.#run = options.runPlan ?? runPlan;
    this.#note = options.note ?? (() => {});
  }

  async shrink(plan: Plan): Promise<Plan | undefined> {
    const { failure } = await this.#run(plan);
    if (failure === undefined) return undefined;
    this.#failureId = identifyFailure(failure);
    this.#best = plan;
    this.#note(`${plan.faults.length} faults: ${this.#failureId}`);
    for (let before = -1; before !== countParts(this.#best);) {
      before = countParts(this.#best);
      await this.#minimizeFaults();
      await this.#minimize(
        (best) => best.workload.operations ?? [],
        (best, operations) => changeWorkload(best, { operations }),
      );
      await this.#minimize(
        (best) => best.workload.steps ?? [],
        (best, steps) => changeWorkload(best, { steps }),
      );
      await this.#minimize(
        (best) => best.workload.redeploys ?? [],
        (best, redeploys) => changeWorkload(best, { redeploys }),
      );
      await this.#minimize(
        (best) => best.workload.chores ?? [],
        (best, chores) => changeWorkload(best, { chores }),
      );
      await this.#minimize(
        (best) => best.workload.clients,
        (best, clients) => changeWorkload(best, { clients }),
      );
      await this.#minimize(
        (best) => best.workload.acts,
        (best, acts) => changeWorkload(best, { acts }),
      );
      await this.#minimize(
        (best) => best.workload.topics.slice(1),
        (best, others) => changeWorkload(best, { topics: [best.workload.topics[0]!, ...others] }),
      );
    }
    await this.#minimizeTime();
    return this.#best;
  }

  /** Removes unneeded faults with Zeller's ddmin algorithm. */
  async #minimizeFaults(): Promise<void> {
    for (let parts = 2; this.#best.faults.length > 0;) {
      const { faults } = this.#best;
      const size = Math.ceil(faults.length / parts);
      let smaller = false;
      for (let from = 0; from < faults.length && !smaller; from += size) {
        smaller = await this.#tryPlan({ ...this.#best, faults: [...faults.slice(0, from), ...faults.slice(from + size)] });
      }
      if (smaller) parts = Math.max(2, parts - 1);
      else if (size <= 1) return;
      else parts = Math.min(faults.length, parts * 2);
    }
  }

  /** Removes unneeded operations, clients, admin actions or topics, one at a time. */
  async #minimize<T>(items: (best: Plan) => readonly T[], without: (best: Plan, left: T[]) => Plan): Promise<void> {
    for (let index = items(this.#best).length - 1; index >= 0; index--) {
      await this.#tryPlan(
        without(
          this.#best,
          items(this.#best).filter((_, at) => at !== index),
        ),
      );
    }
  }

  async #minimizeTime(): Promise<void> {
    const last = Math.max(
      this.#best.faults.at(-1)?.atMs ?? 0,
      (this.#best.workload.operations ?? this.#best.workload.steps)?.at(-1)?.atMs ?? 0,
    );
    for (const faultMs of [last + 500, last + 2000, last + 6000]) {
      if (faultMs < this.#best.faultMs && (await this.#tryPlan({ ...this.#best, faultMs }))) return;
    }
  }

  async #tryPlan(plan: Plan): Promise<boolean> {
    for (let dice = 0; dice < attemptsPerPlan; dice++) {
      const candidate = { ...plan, seed: plan.seed + dice * 1_000_003 };
      const { failure } = await this.#run(candidate);
      if (failure === undefined || identifyFailure(failure) !== this.#failureId) continue;
      this.#best = candidate;
      this.#note(
        `${candidate.faults.length} faults, ${candidate.workload.clients.length} clients, ${candidate.workload.acts.length} admin actions`,
      );
      return true;
    }
    return false;
  }
}

function changeWorkload(plan: Plan, changed: Partial<Plan['workload']>): Plan {
  return { ...plan, workload: { ...plan.workload, ...changed } };
}

function countParts({ faults, workload }: Plan): number {
  return (
    faults.length +
    workload.clients.length +
    workload.acts.length +
    workload.topics.length +
    (workload.operations ?? workload.steps ?? workload.redeploys ?? workload.chores ?? []).length
  );
}

/** Identifies a failure by its invariant, or by its message without numbers. */
export function identifyFailure(failure: Error): string {
  return failure instanceof Violation ? failure.invariant : failure.message.replaceAll(/\d+/g, '#').slice(0, 80);
}
