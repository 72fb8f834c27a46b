import { expect } from 'vitest';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const options = { brokers: 3, seeds: 1 };
const readinessOf = (cluster: ScenarioCluster, name: string) => cluster.cluster.broker(name)!.status.readiness();
const logOf = (cluster: ScenarioCluster) => cluster.timeline.lines.join('\n');

function restart(cluster: ScenarioCluster, name: string): void {
  cluster.crash(name);
  cluster.start(name);
}

scenario(
  'brokers that have swapped their addresses report the cause, and recover when DNS is correct (M8, L7)',
  options,
  async (cluster) => {
    const { dns } = cluster.world.network;
    const swapped = ['broker-2', 'broker-3'] as const;
    await cluster.createTopic('orders');
    for (const name of swapped) cluster.crash(name);
    for (const name of swapped) dns.freeze(name, cluster.names);
    dns.swapAddresses(...swapped);
    for (const name of swapped) cluster.start(name);

    await cluster.runForMs(8000);

    const cause = `broker-3:9092 resolved to ${dns.addressOf('broker-2')}, where broker 2 answered instead of broker 3`;
    expect(readinessOf(cluster, 'broker-2').why).toContain(cause);
    expect(cluster.cluster.broker('broker-1')!.health.trouble).toContain(cause);
    expect(logOf(cluster)).toContain(`cannot connect to another broker, will retry: ${cause}`);
    expect(logOf(cluster)).not.toContain('quorum recover');

    for (const name of swapped) dns.correct(name);
    await cluster.waitUntilReady();
    await cluster.produce('orders', 'idempotent-1:0:');
  },
);

scenario('a restarted broker becomes ready although nobody can resolve its name (L7)', options, async (cluster) => {
  const { dns } = cluster.world.network;
  const name = cluster.names.find((other) => other !== cluster.cluster.controller)!;
  dns.hide(name, cluster.names);

  restart(cluster, name);

  await cluster.waitUntilReady();
  dns.correct(name);
});

scenario(
  'with ACLs and without logins, a broker whose name does not resolve is refused, and names the cause',
  {
    ...options,
    properties: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
    },
  },
  async (cluster) => {
    const { dns } = cluster.world.network;
    dns.hide('broker-3', cluster.names);

    restart(cluster, 'broker-3');
    await cluster.runForMs(5000);

    expect(readinessOf(cluster, 'broker-3')).toEqual({
      ready: false,
      why: expect.stringMatching(/cannot connect back to broker-3:9092: the name broker-3 does not resolve .*publishNotReadyAddresses/),
    });
    dns.correct('broker-3');
  },
);

scenario(
  'a restarted broker becomes ready if each DNS lookup takes 5 s, and reports the cause while it waits (L7)',
  options,
  async (cluster) => {
    const { dns } = cluster.world.network;
    const name = cluster.names.find((other) => other !== cluster.cluster.controller)!;
    await cluster.runForMs(31_000); // until no broker has a recent answer
    dns.setDelay(5000, cluster.names);

    restart(cluster, name);
    await cluster.runForMs(4000);

    expect(readinessOf(cluster, name).why).toMatch(/the DNS lookup of broker-\d is slow/);
    await cluster.waitUntil(
      () => readinessOf(cluster, name).ready,
      () => readinessOf(cluster, name).why,
      20_000,
    );
  },
);

scenario('a cluster starts again if each DNS lookup takes 5 s (L7)', options, async (cluster) => {
  cluster.world.network.dns.setDelay(5000, cluster.names);

  for (const name of cluster.names) restart(cluster, name);

  await cluster.waitUntilReady();
});
