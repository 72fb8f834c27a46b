import { expect, onTestFinished, test } from 'vitest';
import { alterClusterGoals } from '#protocol/extensions/cluster-goals.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { preloadHttpServer } from '../preload-http-server.ts';
import { scenario } from './scenario.ts';
import { ScenarioCluster } from './scenario-cluster.ts';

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

test('O8: five brokers get five voters, although a retirement comes before the fifth has joined', async () => {
  const cluster = new ScenarioCluster(1, { brokers: 5 });
  const operator = new SimulatedClient(cluster.world, 'operator', cluster.cluster.addresses, { usesPrivateApis: true });
  const voters = () => cluster.cluster.running[0]?.raft.committedVoters.map(({ id }) => id) ?? [];
  const retire = async (cancel: boolean) => {
    const request = { retire: [4], cancel, replicationFactors: [] };
    expect(await cluster.waitFor(operator.send(cluster.cluster.addresses[0]!, alterClusterGoals, request))).toMatchObject({
      errorCode: 'NONE',
    });
  };
  onTestFinished(() => cluster.close());
  await preloadHttpServer();
  for (const name of cluster.names.slice(0, 4)) cluster.start(name);
  await cluster.waitUntilReady();
  await retire(false);
  await cluster.waitUntil(() => voters().length === 3);
  await retire(true);

  cluster.start('broker-5');
  await cluster.runForMs(40_000);

  expect(voters()).toEqual([1, 2, 3, 4, 5]);
}, 60_000);
