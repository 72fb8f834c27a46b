import { expect, test } from 'vitest';
import { nodePlatform } from '#platform';
import type { SupervisedBroker } from '#supervisor';
import { startBrokers } from './up-command.ts';
import type { ClusterPlan } from './up-options.ts';

test('`up` waits for a single broker that still appears retired after its retirement was cancelled', async () => {
  const plan = { id: 1, hasData: true };
  const broker = { plan, isRetired: true, hasStarted: false, problem: 'retired' as string | undefined, start() {} };

  const starting = startBrokers({} as ClusterPlan, [broker as unknown as SupervisedBroker], nodePlatform().clock, () => false);
  await new Promise(setImmediate);
  Object.assign(broker, { isRetired: false, hasStarted: true, problem: undefined });

  expect((await starting)?.brokers).toEqual([plan]);
});
