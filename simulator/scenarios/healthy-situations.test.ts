/** Stages situations that look like a fault to one of our own rules. See docs/internals/own-rules.md. */
import { expect } from 'vitest';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';
import { TransactionTestBench } from './transaction-bench.ts';

const fiveBrokers = { brokers: 5, seeds: 1, properties: { 'transaction.state.log.num.partitions': '1' } };

/** Moves topics to two brokers, and kills all others. @returns the two brokers, whose sessions have long expired */
async function keepReplicasWithoutController(cluster: ScenarioCluster, topics: readonly string[]): Promise<string[]> {
  const voters = cluster.cluster.broker(cluster.cluster.controller!)!.raft.voters.map(({ id }) => cluster.cluster.hostNameOf(id));
  const others = cluster.names.filter((name) => name !== cluster.cluster.controller);
  const kept = others.sort((a, b) => Number(voters.includes(a)) - Number(voters.includes(b))).slice(0, 2);
  const replicas = kept.map((name) => cluster.cluster.nodeIdOf(name));
  for (const topic of topics) await cluster.reassign(topic, replicas);
  await cluster.runForMs(1000);

  for (const name of cluster.names) if (!kept.includes(name)) cluster.crash(name);
  await cluster.runForMs(15_000);

  expect(kept.map((name) => cluster.cluster.broker(name)!.status.hasBrokerSession)).toEqual([false, false]);
  return kept;
}

scenario('a leader without a broker session is named and accepts writes while its followers fetch', fiveBrokers, async (cluster) => {
  await cluster.createTopic('orders', { replicationFactor: 3 });
  await cluster.produce('orders', 'before');

  await keepReplicasWithoutController(cluster, ['orders']);

  // This producer finds the leader with a Metadata request.
  expect(await cluster.produce('orders', 'all')).toBe(1n);
  expect(await cluster.produceOnce(cluster.leaderOf('orders'), 'orders', 'one', { acks: 1 })).toEqual({ errorCode: 'NONE', offset: 2n });
});

scenario('a leader without a broker session lets a write wait while its follower waits for its disk', fiveBrokers, async (cluster) => {
  await cluster.createTopic('orders', { replicationFactor: 3 });
  await cluster.produce('orders', 'before');
  await keepReplicasWithoutController(cluster, ['orders']);

  cluster.world.node(cluster.followersOf('orders')[0]!).disk.stallNext('sync', 8000);
  const result = await cluster.produceOnce(cluster.leaderOf('orders'), 'orders', 'slow', { acks: 1, timeoutMs: 20_000 });

  expect(result).toEqual({ errorCode: 'NONE', offset: 1n });
});

scenario(
  'a transaction coordinator without a broker session commits while its followers fetch',
  { ...fiveBrokers, isTransactional: true },
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { replicationFactor: 3 });
    const producer = await bench.startProducer('payer');
    await keepReplicasWithoutController(cluster, ['orders', '__transaction_state']);

    const value = await bench.runTransaction(producer);

    expect(await bench.readAndCheckAll()).toEqual([value]);
  },
);

scenario('brokers without a controller pass /readyz as long as they replicate', fiveBrokers, async (cluster) => {
  const probe = async (name: string) => (await cluster.waitFor(cluster.sendHttpRequest(name, { method: 'GET', path: '/readyz' })))?.status;
  await cluster.createTopic('orders', { replicationFactor: 3 });
  const [first, second] = (await keepReplicasWithoutController(cluster, ['orders'])) as [string, string];

  expect([await probe(first), await probe(second)]).toEqual([200, 200]);

  cluster.disconnect(first, second);
  await cluster.runForMs(4000);
  expect([await probe(first), await probe(second)]).toEqual([503, 503]);
});

scenario('a preferred replica gets its leadership back although its broker is busy', { brokers: 3, seeds: 1 }, async (cluster) => {
  await cluster.createTopic('orders');
  await cluster.produce('orders', 'before');
  const busy = cluster.followersOf('orders').find((name) => name !== cluster.cluster.controller)!;
  const node = cluster.world.node(busy);
  let isBusy = true;
  // Each pause is longer than the controller waits for a connection.
  const pause = () => {
    if (!isBusy) return;
    node.pause();
    cluster.world.after(1200, () => {
      node.resume();
      cluster.world.after(50, pause);
    });
  };
  pause();

  await cluster.startReassignment('orders', [...new Set([cluster.cluster.nodeIdOf(busy), ...cluster.partitionImage('orders').replicas])]);

  await cluster.waitUntil(() => cluster.leaderOf('orders') === busy, undefined, 15_000);
  isBusy = false;
});

scenario('a follower rejoins the ISR after its old fetch has arrived late', { brokers: 3, seeds: 1 }, async (cluster) => {
  await cluster.createTopic('orders');
  await cluster.produce('orders', 'committed');
  const leader = cluster.leaderOf('orders');
  const replicaId = cluster.cluster.nodeIdOf(cluster.followersOf('orders')[0]!);
  const { leaderEpoch } = cluster.partitionImage('orders');

  cluster.replicaOn(leader, 'orders').handleFollowerFetch({
    replicaId,
    brokerEpoch: cluster.cluster.latestImage!.brokers.get(replicaId)!.epoch,
    currentLeaderEpoch: leaderEpoch,
    fetchOffset: 0n,
    lastFetchedEpoch: -1,
    logStartOffset: 0n,
    session: { lastUsed: cluster.world.node(leader).platform.clock.monotonic() },
  });

  await cluster.waitUntil(() => !cluster.partitionImage('orders').isr.includes(replicaId), undefined, 1000);
  await cluster.waitUntil(() => cluster.partitionImage('orders').isr.includes(replicaId), undefined, 2000);
  expect(cluster.partitionImage('orders').leaderEpoch).toBe(leaderEpoch);
  expect(cluster.replicaOn(leader, 'orders').highWatermark).toBe(1n);
});
