import { readFileSync } from 'node:fs';
import type { Plan } from './plan.ts';

/** Formats a plan as JSON, for {@link readPlan}. Each fault has its own line, so that it is easy to delete by hand. */
export function writePlan(plan: Plan): string {
  const { faults, ...rest } = plan;
  const lines = faults.map((fault) => `    ${JSON.stringify(fault)}`);
  return `${JSON.stringify(rest, undefined, 2).slice(0, -2)},\n  "faults": [${lines.length === 0 ? '' : `\n${lines.join(',\n')}\n  `}]\n}\n`;
}

/**
 * Reads a plan from a JSON file.
 * @throws Error if a part of the plan is missing
 */
export function readPlan(path: string): Plan {
  const plan = JSON.parse(readFileSync(path, 'utf8')) as Plan;
  for (const part of ['seed', 'topology', 'configuration', 'workload', 'faultMs', 'faults', 'mayLose'] as const) {
    if (plan[part] === undefined) throw new Error(`${path} is not a simulator plan: "${part}" is missing`);
  }
  return plan;
}
