import { expect, test } from 'vitest';
import { drawRedeployPlan } from '../plan/draw-redeploy-plan.ts';
import type { RedeployStep } from '../redeploy/steps.ts';
import { runPlan } from '../run-plan.ts';

const afterMs = 1000;
const redeploy = (ending: 'clean-stop' | 'one-by-one' | 'kill', overlapMs: number | null = null): RedeployStep => ({
  afterMs,
  kind: 'redeploy',
  ending,
  overlapMs,
});

const stories: Readonly<Record<string, readonly RedeployStep[]>> = {
  'redeploys follow each other at once': [redeploy('clean-stop'), { ...redeploy('clean-stop'), afterMs: 0 }],
  'the brokers stop one by one, while their successors wait': [redeploy('one-by-one', 4000)],
  'the old brokers return after a take-over': [redeploy('kill'), { afterMs, kind: 'revive', forMs: 3000 }],
  'the bucket is full during a redeploy': [{ afterMs, kind: 'store', condition: 'full', forMs: 8000 }, redeploy('clean-stop')],
  'the bucket is down while a successor waits': [{ afterMs, kind: 'wait', outage: 'writes', forMs: 3000, skewMs: 20_000, stops: 'owner' }],
  'a paused owner is displaced': [{ afterMs, kind: 'displace', absence: 'pause', forMs: 0, skewMs: 0, restarts: false }],
  'the key changes': [{ afterMs, kind: 'change-key' }, redeploy('clean-stop')],
  'a broker has a copy of the bucket': [{ afterMs, kind: 'mistake', mistake: 'old-copy', forMs: 3000 }],
};

test.each(Object.keys(stories).flatMap((story) => [1, 3].map((count) => ({ story, count }))))(
  'no record is lost silently if $story ($count brokers)',
  async ({ story, count }) => {
    const plan = drawRedeployPlan(1);
    const topology = { brokers: Array.from({ length: count }, () => ({ rack: null, startMs: 0 })) };

    const { failure, timeline, read } = await runPlan({ ...plan, topology, workload: { ...plan.workload, redeploys: stories[story]! } });

    expect(failure, timeline.join('\n')).toBeUndefined();
    expect(read).toBeGreaterThan(0);
  },
);
