import { expect } from 'vitest';
import { scenario } from './scenario.ts';

const checksOften = { 'log.retention.check.interval.ms': '500', 'log.cleaner.backoff.ms': '500', 'log.roll.ms': '500' };

for (const [defaults, configs] of [
  [{ 'log.retention.ms': '1000' }, { 'retention.ms': '-1' }],
  [{ 'log.retention.bytes': '1' }, { 'retention.bytes': '-1' }],
] as const)
  scenario(
    `a broker that waits for its quorum does not apply ${Object.keys(defaults)} to a topic with its own setting`,
    { brokers: 3, seeds: 1, properties: { ...checksOften, ...defaults } },
    async (cluster) => {
      await cluster.createTopic('orders', { configs });
      for (const index of [0, 1, 2]) {
        await cluster.produce('orders', `idempotent-1:${index}:paid`);
        await cluster.runForMs(1500);
      }
      for (const name of cluster.names) cluster.crash(name);

      cluster.start('broker-1');
      await cluster.runForMs(10_000);
      for (const name of ['broker-2', 'broker-3']) cluster.start(name);
      await cluster.waitUntilReady();

      expect(cluster.names.map((name) => cluster.replicaOn(name, 'orders').logStartOffset)).toEqual([0n, 0n, 0n]);
    },
  );
