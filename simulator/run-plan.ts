import type { DiskPersonalityName } from '#simulated';
import { SimulatedWorld } from '#simulated';
import { CarelessRun } from './careless/careless-run.ts';
import { describePlan } from './plan/describe-plan.ts';
import { drawPlan } from './plan/draw-plan.ts';
import type { Plan, WorkloadKind } from './plan/plan.ts';
import { PlanRun } from './plan-run.ts';
import { preloadHttpServer, preloadRegistry } from './preload-http-server.ts';
import { RedeployRun } from './redeploy/redeploy-run.ts';
import { timelineLogger } from './simulated-cluster.ts';
import { Timeline } from './timeline.ts';

/** These operators can break the promises that the checkers of the other workloads rely on. */
const ownRuns: Partial<Record<WorkloadKind, typeof CarelessRun | typeof RedeployRun>> = { careless: CarelessRun, redeploy: RedeployRun };

export interface RunOptions {
  /** Called with each line of the timeline during the run, including the brokers' log lines. */
  readonly trace?: ((line: string) => void) | undefined;
}

/** The result of running one plan. */
export interface RunResult {
  readonly seed: number;
  readonly failure: Error | undefined;
  readonly timeline: readonly string[];
  readonly virtualMs: number;
  readonly events: number;
  /** A hash of all events. It is always the same for the same plan and the same code. */
  readonly digest: number;
  readonly acknowledged: number;
  readonly read: number;
  readonly elections: number;
  /** How often each notable event of the workload has happened. */
  readonly counts: Readonly<Record<string, number>>;
  /** The highest value of each measurement of the workload. */
  readonly maxima: Readonly<Record<string, number>>;
}

export function runSeed(
  seed: number,
  options: RunOptions & { readonly workload?: WorkloadKind; readonly disk?: DiskPersonalityName | undefined } = {},
): Promise<RunResult> {
  return runPlan(drawPlan(seed, options.workload, options.disk), options);
}

/**
 * Runs a plan in a simulated world. Clients write and read while faults are injected. Then the faults end, and the cluster must recover
 * with all acknowledged records. Finally all brokers restart at once, and everything is checked again.
 */
export async function runPlan(plan: Plan, options: RunOptions = {}): Promise<RunResult> {
  await preloadHttpServer();
  if (plan.workload.kind === 'schemas') await preloadRegistry();
  const { syncMs, readMs = 0.1 } = plan.configuration;
  let timeline: Timeline | undefined;
  const world = new SimulatedWorld({
    seed: plan.seed,
    disk: { personality: plan.disk ?? 'linux', syncDelay: { minMs: 0.2, meanMs: syncMs }, readDelay: { minMs: 0.05, meanMs: readMs } },
    log: (name) => timelineLogger(name, () => timeline!, options.trace === undefined ? 'warn' : 'debug'),
  });
  timeline = new Timeline(() => world.nowMs, options.trace);
  for (const line of describePlan(plan)) timeline.note(line);
  const run = new (ownRuns[plan.workload.kind] ?? PlanRun)(plan, world, timeline);
  let failure: Error | undefined;
  const onUnhandledRejection = (error: unknown) => run.recordFailure(error);
  process.on('unhandledRejection', onUnhandledRejection);
  try {
    await run.runAllPhases();
  } catch (error) {
    failure = error instanceof Error ? error : new Error(String(error));
    timeline.note(`FAILED ${failure.message}`);
  }
  run.close();
  process.off('unhandledRejection', onUnhandledRejection);
  return {
    seed: plan.seed,
    failure,
    timeline: failure === undefined && options.trace === undefined ? [] : timeline.lines,
    virtualMs: world.nowMs,
    events: world.eventCount,
    digest: world.digest,
    acknowledged: run.workload.acknowledgedCount,
    read: run.workload.readCount,
    elections: run.elections,
    counts: run.workload.counts ?? {},
    maxima: run instanceof PlanRun ? (run.workload.maxima ?? {}) : {},
  };
}
