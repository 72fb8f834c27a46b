import { defaultBucketLimits } from '#bucket';
import { SeededRandom } from '#platform';
import type { RedeployStep } from '../redeploy/steps.ts';
import type { Plan } from './plan.ts';

/** Generates a plan of the redeploy workload. An owner counts as gone after 2.5 s, and restore points expire within seconds. */
export function drawRedeployPlan(seed: number): Plan {
  const random = new SeededRandom(seed).fork('plan redeploy');
  const choose = <const T>(...list: readonly T[]): T => list[random.below(list.length)]!;
  const brokers = Array.from({ length: choose(1, 1, 3) }, () => ({ rack: null, startMs: 0 }));
  const properties = {
    'bucket.upload.interval.ms': '300',
    'bucket.idle.interval.ms': '1000',
    'bucket.shutdown.timeout.ms': '4000',
    'bucket.retention.ms': choose('2000', '60000'),
    'remote.log.manager.task.interval.ms': '500',
    ...(random.chance(0.4) && { 'metadata.log.max.record.bytes.between.snapshots': '300' }),
  };
  const limits = {
    ...defaultBucketLimits,
    mergedExtents: choose(3, 24),
    entriesPerCatalog: choose(3, 8),
    mergeIntervalMs: 1000,
    sweepIntervalMs: choose(500, 2000),
  };
  const drawSteps = (): RedeployStep[] => {
    const afterMs = random.below(choose(100, 1500));
    const ending = choose('clean-stop', 'clean-stop', 'one-by-one', 'kill');
    const forMs = 500 + random.below(3500);
    const dice = random.below(20);
    if (dice < 6) return [{ afterMs, kind: 'redeploy', ending, overlapMs: choose(null, random.below(3000)) }];
    if (dice < 8) return [{ afterMs, kind: 'restart', ending, isAll: random.chance(0.5) }];
    if (dice < 11) return [{ afterMs, kind: 'mistake', mistake: choose('other-path', 'unshared-path', 'old-copy', 'other-key'), forMs }];
    if (dice < 12) return [{ afterMs, kind: 'revive', forMs }];
    if (dice < 13) return [{ afterMs, kind: 'change-key' }];
    if (dice < 17) return [{ afterMs, kind: 'store', condition: choose('full', 'refused', 'slow', 'flaky', 'damages', 'damages'), forMs }];
    // Only a new uploader reads the entries.
    return [
      { afterMs: 1000 + afterMs, kind: 'store', condition: 'denies', forMs: choose(forMs, 6000) },
      { afterMs: 0, kind: 'restart', ending, isAll: false },
    ];
  };
  const redeploys = Array.from({ length: 3 + random.below(4) }, drawSteps).flat();
  const bucket = { limits, meanDelayMs: choose(1, 5), isEncrypted: random.chance(0.3), ignoresChecksums: random.chance(0.5) };
  const drawContest = (): RedeployStep => {
    const common = { afterMs: random.below(1500), skewMs: choose(0, 0, -20_000, 20_000) };
    if (random.chance(0.5)) {
      const absence = choose('pause', 'cut-before-announcement', 'cut-after-announcement');
      return { ...common, kind: 'displace', absence, forMs: random.below(choose(1000, 6000)), restarts: random.chance(0.3) };
    }
    const outage = choose('none', 'all-requests', 'writes', 'large-writes', 'paused-successor');
    return { ...common, kind: 'wait', outage, forMs: 1000 + random.below(4000), stops: choose('owner', 'owner', 'successor') };
  };
  if (random.chance(0.7)) redeploys.splice(random.below(redeploys.length + 1), 0, drawContest());
  const workload = { kind: 'redeploy', topics: [], clients: [], acts: [], redeploys } as const;
  return {
    seed,
    topology: { brokers },
    configuration: { properties, syncMs: 0.8, bucket },
    workload,
    faultMs: 0,
    faults: [],
    mayLose: true,
  };
}
