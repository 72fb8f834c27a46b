import { expect } from 'vitest';
import { scenario } from './scenario.ts';

scenario('a spare broker replaces a voter that has been down for a minute', { brokers: 4, seeds: 1 }, async (cluster) => {
  const voters = () => cluster.cluster.running[0]!.raft.committedVoters.map(({ id }) => `broker-${id}`);
  await cluster.waitUntil(() => voters().length === 3, undefined, 40_000);
  const before = voters();
  const dead = before.find((name) => name !== cluster.cluster.controller)!;

  cluster.crash(dead);
  await cluster.runForMs(55_000);
  const afterShortOutage = voters();
  await cluster.runForMs(10_000);

  expect(afterShortOutage).toEqual(before);
  expect(voters()).toEqual(cluster.names.filter((name) => name !== dead));
});
