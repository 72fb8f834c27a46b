import type { FaultGenerator } from './draw-faults.ts';
import type { BucketFaultKind, Fault, FaultOf } from './fault.ts';
import type { FaultScheduler } from './nemesis.ts';

export const bucketFaultInjectors: { readonly [K in BucketFaultKind]: (fault: FaultOf<K>, scheduler: FaultScheduler) => void } = {
  'bucket-outage'({ from, forMs }, scheduler) {
    const { unreachableFrom } = scheduler.objectServer!;
    for (const name of from === null ? scheduler.cluster.names : [scheduler.resolveTarget(from)])
      scheduler.startFault(
        `bucket ${name}`,
        forMs,
        () => {
          scheduler.note(`${name} cannot reach the bucket`);
          unreachableFrom.add(name);
        },
        () => {
          scheduler.note(`${name} reaches the bucket again`);
          unreachableFrom.delete(name);
        },
      );
  },

  'flaky-bucket'({ probability, maxLateMs, forMs }, scheduler) {
    const server = scheduler.objectServer!;
    scheduler.startFault(
      'flaky bucket',
      forMs,
      () => {
        scheduler.note(`${Math.round(probability * 100)} % of the changes to the bucket fail`);
        server.faults = { probability, maxLateMs };
      },
      () => {
        scheduler.note('the bucket works again');
        server.faults = undefined;
      },
    );
  },
};

/** Generates the faults of the bucket for `forMs`. It is flaky all the time, because a short run has only a few dozen writes. */
export function drawBucketFaults(generator: FaultGenerator, forMs: number): Fault[] {
  const probability = generator.chooseOne([0.03, 0.1, 0.2]);
  const flaky: Fault = { atMs: 0, kind: 'flaky-bucket', probability, maxLateMs: generator.chooseOne([0, 500, 4000]), forMs };
  if (generator.random.chance(0.5)) return [flaky];
  const from = generator.chooseOne([null, 'controller']);
  return [flaky, { atMs: generator.random.below(forMs), kind: 'bucket-outage', from, forMs: generator.chooseNumber(200, 2500) }];
}
