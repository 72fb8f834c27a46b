import { expect } from 'vitest';
import { CorruptLogError } from '#storage';
import { type CapturedRequest, RequestCapture } from '../faults/captured-requests.ts';
import { resendRequest } from '../faults/recorded-requests.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const [fetchKey, alterPartitionKey] = [1, 56];
const brokerProperties = {
  'broker.session.timeout.ms': '3000',
  'replica.lag.time.max.ms': '500',
  'max.incremental.fetch.session.cache.slots': '0',
};
/** With five brokers and a replication factor of 3, at least one of five partitions has no replica on the controller. */
const fiveBrokers = { brokers: 5, properties: brokerProperties } as const;

/**
 * Creates the topic `orders` and finds a partition without a replica on the controller. Returns its leader, and its followers in the order
 * in which they would become leader.
 */
async function createPartitionOutsideController(cluster: ScenarioCluster) {
  await cluster.createTopic('orders', { partitions: 5, replicationFactor: 3 });
  const { cluster: simulated } = cluster;
  const controller = simulated.nodeIdOf(simulated.controller!);
  const partition = [0, 1, 2, 3, 4].find((index) => !cluster.partitionImage('orders', index).replicas.includes(controller))!;
  const leader = cluster.leaderOf('orders', partition);
  const [second, third] = cluster
    .partitionImage('orders', partition)
    .replicas.map((id) => simulated.hostNameOf(id)!)
    .filter((name) => name !== leader);
  return { partition, controller: simulated.controller!, leader, second: second!, third: third! };
}

/** Calls `onRequest` for each request of one API from one broker to another. */
function captureRequests(capture: RequestCapture, apiKey: number, from: string, to: string, onRequest: (request: CapturedRequest) => void) {
  capture.listen((request) => {
    if (request.from.host === from && request.to.host === to && request.apiKey === apiKey) onRequest(request);
  });
}

const isInSync = (cluster: ScenarioCluster, name: string, partition: number) =>
  cluster.partitionImage('orders', partition).isr.includes(cluster.cluster.nodeIdOf(name));

scenario(
  'the high watermark does not exceed the log end offset of a replica that is joining the ISR (KAFKA-9672, P3)',
  fiveBrokers,
  async (cluster) => {
    const capture = new RequestCapture(cluster.world);
    const { partition, controller, leader, second } = await createPartitionOutsideController(cluster);
    await cluster.produce('orders', 'idempotent-1:0:before', partition);
    cluster.crash(second);
    await cluster.waitUntil(() => !isInSync(cluster, second, partition));
    await cluster.produce('orders', 'idempotent-1:1:without it', partition);

    let isAsked = false;
    captureRequests(capture, alterPartitionKey, leader, controller, () => {
      if (isAsked || cluster.replicaOn(leader, 'orders', partition).leader?.proposal === undefined) return;
      isAsked = true;
      cluster.disconnect(leader, second);
      cluster.world.network.cut(controller, leader, 'one-way');
    });
    cluster.start(second);
    await cluster.waitUntil(() => isAsked);
    await cluster.runForMs(700);
    cluster.world.after(1000, () => cluster.endAllFaults());
    // During this produce request, HighWatermarkChecker compares the high watermark with the log end of the new ISR member.
    await cluster.produce('orders', 'idempotent-1:2:while', partition);

    expect((await cluster.readAll('orders', partition)).records).toHaveLength(3);
  },
);

scenario(
  "a replica joins the ISR only after it has all records below the leader epoch's start offset (KAFKA-7128, P6)",
  { brokers: 3, properties: brokerProperties },
  async (cluster) => {
    await cluster.createTopic('orders');
    await cluster.produce('orders', 'idempotent-1:0:');
    const previous = cluster.leaderOf('orders');
    const [next, behind] = cluster.followersOf('orders') as [string, string];
    cluster.crash(behind);
    await cluster.waitUntil(() => !isInSync(cluster, behind, 0));
    for (let i = 1; i < 5; i++) await cluster.produce('orders', `idempotent-1:${i}:`);

    // The next leader does not know yet that the last record is committed.
    cluster.crash(previous);
    cluster.crash(next);
    cluster.start(next);
    cluster.start(behind);
    await cluster.waitUntilReady();
    await cluster.waitUntil(() => cluster.leaderOf('orders') === next && isInSync(cluster, behind, 0));

    expect(cluster.replicaOn(behind, 'orders').log.logEndOffset).toBe(5n);
  },
);

scenario(
  'a restarted follower does not join the ISR because of a delayed fetch request from before the restart (KAFKA-15221, P6)',
  { ...fiveBrokers, properties: { ...brokerProperties, 'log.flush.mode': 'os' } },
  async (cluster) => {
    const capture = new RequestCapture(cluster.world);
    const { partition, leader, second } = await createPartitionOutsideController(cluster);
    const fetches: CapturedRequest[] = [];
    captureRequests(capture, fetchKey, second, leader, (request) => fetches.push(request));
    for (let i = 0; i < 5; i++) await cluster.produce('orders', `idempotent-1:${i}:`, partition);

    cluster.cutPower(second, 'strict');
    await cluster.waitUntil(() => !isInSync(cluster, second, partition));
    cluster.disconnect(leader, second);
    cluster.start(second);
    await cluster.waitUntil(() => cluster.cluster.latestImage!.brokers.get(cluster.cluster.nodeIdOf(second))!.fenced === false);
    await cluster.runForMs(100);
    // Only the first record was fsynced, together with the new directory.
    expect(cluster.replicaOn(second, 'orders', partition).log.logEndOffset).toBe(1n);
    for (const request of fetches) resendRequest(cluster.world, request);
    await cluster.runForMs(700);

    expect(isInSync(cluster, second, partition)).toBe(false);
  },
);

scenario(
  'a follower with a corrupt log stays out of the ISR, even if its fetch request from before the corruption arrives late (P6)',
  fiveBrokers,
  async (cluster) => {
    const capture = new RequestCapture(cluster.world);
    const { partition, leader, second } = await createPartitionOutsideController(cluster);
    for (let i = 0; i < 5; i++) await cluster.produce('orders', `idempotent-1:${i}:`, partition);
    cluster.crash(second);
    await cluster.waitUntil(() => !isInSync(cluster, second, partition));
    const fetches: CapturedRequest[] = [];
    captureRequests(capture, fetchKey, second, leader, (request) => fetches.push(request));
    cluster.start(second);
    await cluster.waitUntil(() => isInSync(cluster, second, partition));

    cluster.world.network.cut(leader, second, 'one-way');
    const { logDirectory } = cluster.cluster.broker(second)!.telemetry.services;
    logDirectory.partition('orders', partition)!.markCorrupt(new CorruptLogError('orders', 'no copy fits into this log'));
    cluster.cluster.damagedReplicas.add(`${second}:orders-${partition}`);
    await cluster.waitUntil(() => !isInSync(cluster, second, partition));
    await cluster.waitUntil(() => cluster.replicaOn(second, 'orders', partition)?.log.logEndOffset === 0n);
    for (const request of fetches) resendRequest(cluster.world, request);
    await cluster.runForMs(700);

    expect(isInSync(cluster, second, partition)).toBe(false);
  },
);

scenario(
  'after two leader failovers in a row, replicas with diverged logs truncate all records that differ (KIP-279)',
  fiveBrokers,
  async (cluster) => {
    const { partition, leader, second, third } = await createPartitionOutsideController(cluster);
    const end = (name: string) => cluster.replicaOn(name, 'orders', partition).log.logEndOffset;
    await cluster.produce('orders', 'idempotent-1:0:common', partition);

    // The third replica receives records that the second replica lacks.
    // The second replica then becomes leader and appends other records at the same offsets.
    cluster.disconnect(leader, second);
    cluster.disconnect(second, third);
    for (let i = 0; i < 3; i++) await cluster.produceWithoutAcks(leader, 'orders', `acks-0-a:${i}:`, partition);
    await cluster.waitUntil(() => end(third) === 4n);
    cluster.crash(leader);
    await cluster.waitUntil(() => cluster.replicaOn(second, 'orders', partition).leaderEpoch !== undefined);
    for (let i = 0; i < 5; i++) await cluster.produceWithoutAcks(second, 'orders', `acks-0-b:${i}:`, partition);
    cluster.crash(second);
    await cluster.waitUntil(() => cluster.leaderOf('orders', partition) === third);
    cluster.endAllFaults();
    await cluster.waitUntilReady();
    const last = await cluster.produce('orders', 'idempotent-1:1:after', partition);

    expect(last).toBe(4n);
    // After each scenario, `recoverAndCheck` compares the logs of all replicas (L3, P9).
  },
);
