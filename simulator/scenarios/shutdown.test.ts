import { expect } from 'vitest';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const optionsFor = (brokers: number) => ({ brokers, seeds: 1, properties: { 'controller.quorum.target.voters': '3' } });

/** Creates a partition for each broker. Returns the hosts, with the controller first. */
async function prepare(cluster: ScenarioCluster): Promise<string[]> {
  await cluster.createTopic('orders', { partitions: cluster.names.length, replicationFactor: 3 });
  await cluster.runForMs(2000);
  const controller = cluster.cluster.controller!;
  return [controller, ...cluster.names.filter((name) => name !== controller)];
}

for (const brokers of [3, 5]) {
  for (const position of ['first', 'last']) {
    for (const gapMs of [0, 5, 30]) {
      scenario(
        `no broker of ${brokers} waits for a stopped quorum if they stop ${gapMs} ms apart, the controller ${position}`,
        optionsFor(brokers),
        async (cluster) => {
          const names = await prepare(cluster);
          const startedAt = cluster.world.nowMs;
          const stops: Promise<void>[] = [];

          for (const name of position === 'first' ? names : names.toReversed()) {
            stops.push(cluster.cluster.stop(name));
            await cluster.runForMs(gapMs);
          }
          await cluster.waitFor(Promise.all(stops));

          // A broker may still wait 0.5 s for the end of a follower's fetch.
          expect(cluster.world.nowMs - startedAt).toBeLessThan(900);
        },
      );
    }
  }
}

scenario('a broker waits for a slow controller to move its partitions while one voter of three is down', optionsFor(3), async (cluster) => {
  const [controller, down, stopping] = (await prepare(cluster)) as [string, string, string];
  const id = cluster.cluster.nodeIdOf(stopping);
  await cluster.waitFor(cluster.cluster.stop(down));
  cluster.world.node(controller).pause();

  const stopped = cluster.cluster.stop(stopping);
  await cluster.runForMs(600);
  cluster.world.node(controller).resume();
  await cluster.waitFor(stopped);

  expect(cluster.cluster.latestImage!.brokers.get(id)).toMatchObject({ fenced: true, inControlledShutdown: true });
  expect(cluster.names.map((_, partition) => cluster.leaderOf('orders', partition))).toEqual([controller, controller, controller]);
});
