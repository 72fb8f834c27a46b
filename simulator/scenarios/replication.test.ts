import { expect } from 'vitest';
import { scenario } from './scenario.ts';

const threeBrokers = { brokers: 3, properties: { 'broker.session.timeout.ms': '2000', 'replica.lag.time.max.ms': '1500' } } as const;

scenario('an acknowledged record survives a crash of its leader (P1)', threeBrokers, async (cluster) => {
  await cluster.createTopic('orders');
  const offset = await cluster.produce('orders', 'idempotent-1:0:paid');
  const leader = cluster.leaderOf('orders');

  cluster.crash(leader);
  await cluster.waitUntil(() => !['', leader].includes(cluster.leaderOf('orders')));

  expect(await cluster.consumeRecord('orders', offset)).toBe('idempotent-1:0:paid');
});

scenario(
  'a leader that is cut off from all other brokers acknowledges no records with acks=all (Jepsen on Kafka 0.8)',
  threeBrokers,
  async (cluster) => {
    await cluster.createTopic('orders');
    await cluster.produce('orders', 'idempotent-1:0:before');
    const previous = cluster.leaderOf('orders');

    cluster.isolateFromBrokers(previous);
    const alone = await cluster.produceOnce(previous, 'orders', 'client-1:0:alone', { timeoutMs: 6000 });
    await cluster.waitUntil(() => !['', previous].includes(cluster.leaderOf('orders')));
    const after = await cluster.produce('orders', 'idempotent-1:1:after');
    cluster.crash(previous);

    expect(alone?.errorCode).not.toBe('NONE');
    expect(after).toBe(1n);
    expect((await cluster.readAll('orders')).records.map(({ value }) => value)).not.toContain('client-1:0:alone');
  },
);

scenario(
  'a follower that becomes leader before it learns the current high watermark keeps all its records (KIP-101)',
  threeBrokers,
  async (cluster) => {
    await cluster.createTopic('orders');
    for (let i = 0; i < 5; i++) await cluster.produce('orders', `idempotent-1:${i}:`);
    const leader = cluster.leaderOf('orders');
    const [follower] = cluster.followersOf('orders');

    cluster.cutPower(follower!);
    await cluster.runForMs(100);
    cluster.start(follower!);
    await cluster.waitUntil(() => cluster.cluster.broker(follower!)?.partitions.replica('orders', 0)?.following !== undefined);
    cluster.crash(leader);
    await cluster.waitUntil(() => !['', leader].includes(cluster.leaderOf('orders')));

    const { records } = await cluster.readAll('orders');
    expect(records.map(({ value }) => value)).toEqual([0, 1, 2, 3, 4].map((i) => `idempotent-1:${i}:`));
  },
);

scenario('consumers do not receive records that the followers have not flushed yet (KAFKA-9835, P10)', threeBrokers, async (cluster) => {
  await cluster.createTopic('orders', { configs: { 'min.insync.replicas': '2' } });
  await cluster.produce('orders', 'idempotent-1:0:committed');
  const leader = cluster.leaderOf('orders');

  for (const follower of cluster.followersOf('orders')) cluster.world.node(follower).disk.setSlowness(1000);
  await cluster.produceWithoutAcks(leader, 'orders', 'acks-0-a:0:not yet');

  expect(await cluster.fetchOnce(leader, 'orders', 1n)).toBeUndefined();
  cluster.endAllFaults();
  await cluster.waitUntil(() => cluster.replicaOn(leader, 'orders').highWatermark === 2n);
  expect(await cluster.consumeRecord('orders', 1n)).toBe('acks-0-a:0:not yet');
});

scenario(
  'consumers never receive the uncommitted records of a former leader that has become a follower (KAFKA-14704)',
  threeBrokers,
  async (cluster) => {
    await cluster.createTopic('orders');
    await cluster.produce('orders', 'idempotent-1:0:before');
    const previous = cluster.leaderOf('orders');
    cluster.isolateFromBrokers(previous);
    for (let i = 0; i < 4; i++) await cluster.produceWithoutAcks(previous, 'orders', `acks-0-a:${i}:`);
    await cluster.waitUntil(() => !['', previous].includes(cluster.leaderOf('orders')));
    for (let i = 1; i < 8; i++) await cluster.produce('orders', `idempotent-1:${i}:after`);

    cluster.endAllFaults();
    const seen: string[] = [];
    while (seen.length < 5) {
      await cluster.runForMs(25);
      const value = await cluster.fetchOnce(previous, 'orders', 1n);
      if (value !== undefined) seen.push(value);
    }

    expect(new Set(seen)).toEqual(new Set(['idempotent-1:1:after']));
  },
);

scenario('a broker that crashes right after its registration stays an eligible leader replica', { brokers: 5 }, async (cluster) => {
  await cluster.createTopic('orders', { replicationFactor: 3, configs: { 'min.insync.replicas': '2' } });
  await cluster.produce('orders', 'idempotent-1:0:paid');
  const [first, second] = cluster.followersOf('orders') as [string, string];
  const brokerId = cluster.cluster.nodeIdOf(second);
  const epoch = () => cluster.cluster.latestImage!.brokers.get(brokerId)!.epoch;
  const register = async () => {
    const before = epoch();
    cluster.start(second);
    await cluster.waitUntil(() => epoch() > before);
  };
  cluster.crash(first);
  await cluster.waitUntil(() => cluster.partitionImage('orders').isr.length === 2);
  cluster.crash(second);
  await cluster.waitUntil(() => cluster.partitionImage('orders').elr.includes(brokerId));

  await register();
  cluster.cutPower(second);
  await register();

  const { isr, elr } = cluster.partitionImage('orders');
  expect([...isr, ...elr]).toContain(brokerId);
});
