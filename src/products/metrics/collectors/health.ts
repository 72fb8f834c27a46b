import { describeKind, healthLevels, levelOf, mergeProblems, problemKinds } from '#metadata';
import { defineGauge } from '../definition.ts';
import type { Collector } from '../metric-samples.ts';

const level = defineGauge('kafkalite_health', 'broker', [], 'The worst problem of the cluster: 0 ok, 1 warn, 2 fail. Use max, not sum.');
const problem = defineGauge(
  'kafkalite_problem',
  'broker',
  ['kind', 'level', 'broker', 'consumergroup'],
  `1 for each problem that /readyz, \`doctor\` and the console show. Use max, not sum. The kinds are ${problemKinds.join(', ')}.`,
);

/** Metrics of the cluster's health. Every broker reports all problems, because the broker that has a problem may be unable to report it. */
export function healthCollector(): Collector {
  return {
    title: 'Health',
    metrics: [level, problem],
    async collect({ telemetry, samples }) {
      const { problems } = await telemetry.health.read();
      samples.set(level, healthLevels.indexOf(levelOf(problems)));
      // Merge the problems, because a broker can have two problems of the same kind, such as two expiring certificates.
      for (const { kind, broker = '', group = '' } of mergeProblems(problems.map((each) => [each])))
        samples.set(problem, 1, kind, describeKind(kind).level, broker, group);
    },
  };
}
