import { describeFaults, describePlan } from '../plan/describe-plan.ts';
import type { Plan } from '../plan/plan.ts';
import { writePlan } from '../plan/plan-file.ts';
import { runPlan } from '../run-plan.ts';
import { shrinkPlan } from '../shrink.ts';
import { formatFailure, printRunResult } from './report.ts';

/**
 * Removes everything from a failing plan that is not needed to reproduce the failure, and prints the smaller plan as text and as JSON for
 * --plan.
 */
export async function runShrinkCommand(plan: Plan): Promise<number> {
  const smallest = await shrinkPlan(plan, { note: (what) => process.stderr.write(`${what}\n`) });
  if (smallest === undefined) {
    console.log(`seed ${plan.seed} passes: there is nothing to shrink`);
    return 0;
  }
  const result = await runPlan(smallest);
  printRunResult(
    { ...result, failure: formatFailure(result.failure) },
    'npm run simulate -- --plan FILE --trace, with the JSON below in FILE',
  );
  console.log('\nsmallest failing plan:');
  const steps = [...smallest.faults, ...(smallest.workload.operations ?? smallest.workload.steps ?? [])].sort((a, b) => a.atMs - b.atMs);
  for (const line of [...describePlan(smallest), ...describeFaults(steps)]) console.log(line);
  console.log(`\n${writePlan(smallest)}`);
  return 1;
}
