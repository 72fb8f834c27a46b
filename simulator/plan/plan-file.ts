import { readFileSync } from 'node:fs';
import type { Plan } from './plan.ts';

const maxValueLength = 120;

/** Formats a plan as JSON, for {@link readPlan}. In a long list, each item has its own line, so that it is easy to delete by hand. */
export function writePlan(plan: Plan): string {
  return `${formatValue(plan, '')}\n`;
}

function formatValue(value: unknown, indent: string): string {
  const line = JSON.stringify(value);
  const entries = Object.entries(value ?? {}).filter(([, part]) => part !== undefined);
  if (line.length <= maxValueLength || !entries.some(([, part]) => part instanceof Object)) return line;
  const isList = Array.isArray(value);
  const lines = entries.map(([key, part]) => `${indent}  ${isList ? '' : `${JSON.stringify(key)}: `}${formatValue(part, `${indent}  `)}`);
  return `${line[0]}\n${lines.join(',\n')}\n${indent}${line.at(-1)}`;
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
