import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { BrokersInProcess } from '../../support/brokers-in-process.ts';
import { until } from '../../support/until.ts';

let cluster: BrokersInProcess;
let api: KafkaHttp;

beforeAll(async () => {
  cluster = await BrokersInProcess.start(3);
  api = createClient(cluster.url(0, ''));
  await api.createTopic({ name: 'orders', partitions: 3, replicationFactor: 1 });
  // The throttle lets the first fetch pass, so each partition needs more than one.
  for (let index = 0; index < 12; index++)
    await api.writeRecords({ topic: 'orders', records: { partition: index % 3, value: 'x'.repeat(800_000) } });
});
afterAll(async () => {
  await cluster?.[Symbol.asyncDispose]();
});

const replicasOfOrders = async () => (await api.listPartitions({ topic: 'orders' })).partitions.map(({ replicas }) => replicas);
const untilDone = () => until(async () => (await api.getGoals()).done);

// The tests use the cluster as the previous ones have left it.
describe('the routes in /v1/goals', { timeout: 60_000 }, () => {
  test('a dry run returns the plan, and stores no goal', async () => {
    const plan = await api.retireBroker({ broker: 3, dryRun: true, throttledRate: 1_000_000 });

    expect(plan).toMatchObject({ dryRun: true, remainingMoves: 1, throttledRate: 1_000_000, fewerReplicas: [] });
    expect(plan.moves).toMatchObject([{ topic: 'orders', from: [3] }]);
    expect(plan.brokers.find(({ id }) => id === 3)).toMatchObject({ before: { replicas: 1 }, after: { replicas: 0 } });
    expect(plan.voters.after).not.toContain(3);
    expect(await api.getGoals()).toMatchObject({ done: true, retiring: [] });
  });

  test('a goal that the cluster cannot reach is rejected', async () => {
    await expect(api.retireBroker({ broker: 9 })).rejects.toMatchObject({ status: 404, code: 'BROKER_ID_NOT_REGISTERED' });
    await expect(api.changeReplicationFactor({ topic: 'missing', replicationFactor: 2 })).rejects.toMatchObject({ status: 404 });
    await expect(api.changeReplicationFactor({ topic: 'orders', replicationFactor: 4 })).rejects.toMatchObject({ status: 400 });
  });

  test('throttled goals show their running replica moves, and cancelling the goals reverts these moves', async () => {
    const before = await replicasOfOrders();
    await api.changeReplicationFactor({ topic: 'orders', replicationFactor: 2, throttledRate: 1_024 });
    await api.retireBroker({ broker: 3 });
    await api.balanceCluster({});
    await until(async () => (await api.getGoals()).runningMoves.length > 0);
    expect(await api.getGoals()).toMatchObject({
      done: false,
      retiring: [3],
      balance: true,
      replicationFactors: [{ topic: 'orders', replicationFactor: 2 }],
      throttledRate: 1_024,
    });

    await api.cancelBalance();
    await api.cancelRetirement({ broker: 3 });
    await api.cancelReplicationFactorChange({ topic: 'orders' });

    expect(await api.getGoals()).toMatchObject({ done: true, retiring: [], balance: false, replicationFactors: [] });
    await expect.poll(replicasOfOrders).toEqual(before);
  });

  test('raising the replication factor of a topic over HTTP adds replicas to each partition', async () => {
    await api.changeReplicationFactor({ topic: 'orders', replicationFactor: 3 });
    await untilDone();

    await expect.poll(async () => (await replicasOfOrders()).map(({ length }) => length)).toEqual([3, 3, 3]);
  });

  test('a broker retirement that lowers a replication factor needs explicit confirmation', async () => {
    const fewerReplicas = [{ topic: 'orders', from: 3, to: 2 }];
    await expect(api.retireBroker({ broker: 3 })).rejects.toMatchObject({
      status: 409,
      code: 'FEWER_REPLICAS',
      problem: { fewerReplicas },
    });
    expect(await api.getGoals()).toMatchObject({ done: true });

    await api.retireBroker({ broker: 3, allowFewerReplicas: true });
    await untilDone();

    expect(await api.getGoals()).toMatchObject({ retired: [3] });
    await expect.poll(async () => (await api.listBrokers()).brokers.map(({ id }) => id)).toEqual([1, 2]);
  });
});
