import { expect } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { FencedError } from '../clients/transactional-producer.ts';
import { startNearLastProducerEpoch } from './exhausted-producer-epochs.ts';
import { scenario } from './scenario.ts';
import { TransactionTestBench } from './transaction-bench.ts';

const produceApiKey = 0;
const endTxnApiKey = 26;
const writeTxnMarkersApiKey = 27;

const brokerProperties = {
  'broker.session.timeout.ms': '2000',
  'replica.lag.time.max.ms': '1500',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '300',
};
const threeBrokers = { brokers: 3, isTransactional: true, properties: brokerProperties } as const;

scenario(
  'a new producer fences the previous producer with the same transactional id and aborts its transaction (T4)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const formerCoordinator = await bench.startProducer('payer');
    await bench.beginAndWrite(formerCoordinator);

    const next = await bench.startProducer('payer', { host: 'another' });
    const value = await bench.runTransaction(next);

    await expect(bench.endTransaction(formerCoordinator, true)).rejects.toThrow(FencedError);
    expect(await bench.readAndCheckAll()).toEqual([value]);
  },
);

scenario(
  'a partition rejects transaction markers from a former transaction coordinator (KAFKA-9144, T8)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const producer = await bench.startProducer('payer', { version: 1 });
    const first = await bench.runTransaction(producer);
    await bench.waitUntilNoneOpen();
    const markers = bench.captured.filter(({ apiKey }) => apiKey === writeTxnMarkersApiKey);
    const formerCoordinator = bench.coordinatorOf('__transaction_state');

    cluster.crash(formerCoordinator);
    await cluster.waitUntil(() => !['', formerCoordinator].includes(bench.coordinatorOf('__transaction_state')));
    const second = await bench.runTransaction(producer);
    await bench.waitUntilNoneOpen();
    cluster.start(formerCoordinator);
    await cluster.waitUntilReady();
    const third = await bench.beginAndWrite(producer);
    bench.resendRequests(markers.filter(({ to }) => to.host === cluster.leaderOf('orders')));
    await cluster.runForMs(500);

    // This succeeds only if the old transaction markers have not ended the open transaction.
    await bench.endTransaction(producer, false);
    expect(await bench.readAndCheckAll()).toEqual([first, second]);
    expect(await bench.readAndCheckAll()).not.toContain(third);
  },
);

scenario(
  'a batch that arrives after its transaction was aborted does not open a new transaction (KAFKA-12671, KAFKA-14884, T7)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { partitions: 2 });
    const producer = await bench.startProducer('payer', { version: 1, timeoutMs: 1000 });
    await bench.beginAndWrite(producer, 'orders', 0);
    const late = bench.captured.filter(({ apiKey, from }) => apiKey === produceApiKey && from === 'payer');

    // Exceed the transaction timeout, so that the coordinator aborts the transaction.
    await cluster.runForMs(3000);
    await bench.waitUntilNoneOpen();
    bench.resendRequests(late);
    await cluster.runForMs(1000);

    await bench.waitUntilNoneOpen(1000);
    expect(late.length).toBeGreaterThan(0);
    expect(await bench.readAndCheckAll()).toEqual([]);
  },
);

scenario(
  'a transactional batch for a partition that was not added to the transaction is rejected (KAFKA-14884, T7)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { partitions: 2 });
    const producer = await bench.startProducer('payer', { version: 1 });
    const { incarnation } = producer.beginTransaction();
    await cluster.waitFor(producer.send('orders', 0, [`${incarnation!.name}.0:0:`]));
    await bench.endTransaction(producer, false);
    await bench.waitUntilNoneOpen();

    const leader = { host: cluster.leaderOf('orders', 1), port: 9092 };
    const records = buildRecordBatch({ records: [{ value: 'late' }], ...incarnation!.producer!, baseSequence: 0, isTransactional: true });
    const { id: topicId } = cluster.cluster.latestImage!.topics.byName('orders')!;
    const topicData = [{ name: 'orders', topicId, partitionData: [{ index: 1, records }] }];
    const request = { transactionalId: 'payer', acks: -1, timeoutMs: 2000, topicData };
    const response = await cluster.waitFor(bench.createClient('late').send(leader, produce, request, { maxVersion: 11 }));

    expect(response?.responses[0]?.partitionResponses[0]?.errorCode).toBe('TRANSACTION_ABORTABLE');
    await bench.waitUntilNoneOpen(1000);
    expect(await bench.readAndCheckAll()).toEqual([]);
  },
);

scenario(
  'with transaction version 2, a delayed EndTxn request does not end the next transaction (KAFKA-17754, T5)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const producer = await bench.startProducer('payer');
    const first = await bench.runTransaction(producer);
    const late = bench.captured.filter(({ apiKey }) => apiKey === endTxnApiKey);
    await bench.waitUntilNoneOpen();

    await bench.beginAndWrite(producer);
    bench.resendRequests(late);
    await cluster.runForMs(1000);
    await bench.endTransaction(producer, false);

    expect(late).toHaveLength(1);
    expect(await bench.readAndCheckAll()).toEqual([first]);
  },
);

scenario(
  'with transaction version 1, a delayed EndTxn request does not end the next transaction if the producer has a new epoch (KIP-360)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const producer = await bench.startProducer('payer', { version: 1 });
    const first = await bench.runTransaction(producer);
    const late = bench.captured.filter(({ apiKey }) => apiKey === endTxnApiKey);
    await bench.waitUntilNoneOpen();

    await cluster.waitFor(producer.initialize());
    await bench.beginAndWrite(producer);
    bench.resendRequests(late);
    await cluster.runForMs(1000);
    await bench.endTransaction(producer, false);

    expect(late).toHaveLength(1);
    expect(await bench.readAndCheckAll()).toEqual([first]);
  },
);

scenario(
  'a producer can begin a transaction while the markers of its previous transaction are still being written (KAFKA-18575)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { partitions: 3 });
    const producer = await bench.startProducer('payer');
    const values: string[] = [];

    // Slow down the disk of one partition leader, so that it writes the transaction markers late.
    cluster.world.node(cluster.leaderOf('orders', 0)).disk.setSlowness(60);
    for (let round = 0; round < 6; round++) {
      const { id } = producer.beginTransaction();
      const sent = [0, 1, 2].map((partition) => producer.send('orders', partition, [`${id}:${partition}:`]));
      await cluster.waitFor(Promise.all(sent));
      if ((await bench.endTransaction(producer, round % 3 !== 2)) === 'committed')
        values.push(...[0, 1, 2].map((partition) => `${id}:${partition}:`));
    }
    cluster.endAllFaults();

    expect((await bench.readAndCheckAll()).sort()).toEqual(values.sort());
  },
);

scenario(
  'a transactional producer gets a new producer id when its epochs are exhausted, and loses no transaction (KAFKA-18660, KAFKA-19367, T10)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const restore = startNearLastProducerEpoch();
    try {
      const producer = await bench.startProducer('payer');
      const values: string[] = [];
      for (let round = 0; round < 8; round++) {
        const value = await bench.runTransaction(producer, round % 3 !== 1);
        if (round % 3 !== 1) values.push(value);
        // Let another broker become the coordinator. It must know the new producer id.
        if (round % 2 === 0) {
          const formerCoordinator = bench.coordinatorOf('__transaction_state');
          cluster.crash(formerCoordinator);
          await cluster.waitUntil(() => !['', formerCoordinator].includes(bench.coordinatorOf('__transaction_state')));
          cluster.start(formerCoordinator);
          await cluster.waitUntilReady();
        }
      }
      expect(await bench.readAndCheckAll()).toEqual(values);
      expect(new Set(bench.history.incarnations.assignedProducerIds.map((name) => name.split('/')[0])).size).toBeGreaterThan(1);
    } finally {
      restore();
    }
  },
);

scenario(
  'a new transaction coordinator completes the prepared transactions of the crashed coordinator (KAFKA-16352, KAFKA-9777, T1)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { partitions: 3 });
    const producer = await bench.startProducer('payer');
    const coordinator = bench.coordinatorOf('__transaction_state');
    const partition = [0, 1, 2].find((index) => cluster.leaderOf('orders', index) !== coordinator)!;
    const value = await bench.beginAndWrite(producer, 'orders', partition);

    // The transaction is prepared, but its markers do not reach the partition before the coordinator crashes.
    cluster.world.network.cut(coordinator, cluster.leaderOf('orders', partition), 'one-way');
    await bench.endTransaction(producer, true);
    cluster.crash(coordinator);
    cluster.world.network.healAll();
    await cluster.waitUntil(() => !['', coordinator].includes(bench.coordinatorOf('__transaction_state')));

    await bench.waitUntilNoneOpen(5000);
    expect(await bench.readAndCheckAll()).toEqual([value]);
    expect(await bench.runTransaction(producer, true, 'orders', partition)).toBeTypeOf('string');
  },
);

scenario('an idle transaction coordinator steps down if other brokers cannot connect to it', threeBrokers, async (cluster) => {
  const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { partitions: 3 });
  const producer = await bench.startProducer('payer');
  const { replicas } = cluster.partitionImage('__transaction_state');
  const hostOf = (id: number) => cluster.cluster.hostNameOf(id)!;
  const others = replicas.filter((id) => hostOf(id) !== cluster.cluster.controller);
  await cluster.startReassignment('__transaction_state', [...new Set([...others, ...replicas])]);
  const coordinator = hostOf(others[0]!);
  await cluster.waitUntil(() => bench.coordinatorOf('__transaction_state') === coordinator);
  await cluster.runForMs(1000);
  const partition = [0, 1, 2].find((index) => cluster.leaderOf('orders', index) !== coordinator)!;
  const { network } = cluster.world;

  for (const name of cluster.followersOf('__transaction_state')) {
    network.setConditions({ dropsNewConnections: true }, name, coordinator);
    network.reset(name, coordinator);
  }
  const cutAt = cluster.world.nowMs;
  const value = await bench.runTransaction(producer, true, 'orders', partition);

  expect(cluster.world.nowMs - cutAt).toBeLessThan(20_000);
  network.setConditions({ dropsNewConnections: false });
  expect(await bench.readAndCheckAll()).toEqual([value]);
});

scenario(
  'unused transactional ids expire, even if their tombstones do not fit in one batch (KAFKA-13099)',
  {
    ...threeBrokers,
    properties: {
      ...brokerProperties,
      'message.max.bytes': '700',
      'transactional.id.expiration.ms': '4000',
      'transaction.remove.expired.transaction.cleanup.interval.ms': '6000',
    },
  },
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    for (let id = 0; id < 25; id++) await bench.startProducer(`payer-${id}`, { host: 'payer' });
    const known = () => cluster.cluster.latestImage!.topics.byName('__transaction_state') !== undefined;
    expect(known()).toBe(true);

    await cluster.runForMs(16_000);
    const producer = await bench.startProducer('payer-0', { host: 'again' });

    // The transactional id had expired. When it is used again, it gets a new producer id with epoch 0.
    expect(bench.history.incarnations.assignedProducerIds.filter((name) => name.endsWith('/0'))).toHaveLength(26);
    expect(await bench.runTransaction(producer)).toBeTypeOf('string');
  },
);

scenario(
  'a read_committed consumer receives no aborted records, whatever offset it starts from (Redpanda #3036, P10, T2)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const [committer, aborter] = [await bench.startProducer('committer'), await bench.startProducer('aborter')];
    const kept: string[] = [];
    for (let round = 0; round < 4; round++) {
      const { id } = aborter.beginTransaction();
      await cluster.waitFor(aborter.send('orders', 0, [`${id}:0:`, `${id}:1:`, `${id}:2:`]));
      kept.push(await bench.runTransaction(committer));
      await bench.endTransaction(aborter, false);
    }
    await bench.waitUntilNoneOpen();
    const end = cluster.replicaOn(cluster.leaderOf('orders'), 'orders').highWatermark;

    // Fetch from every offset, including offsets in the middle of a batch.
    for (let offset = 0n; offset < end; offset++) {
      const given = await bench.fetchCommittedFrom('orders', offset);
      expect(kept.slice(kept.length - given.length)).toEqual(given);
    }
    expect(await bench.readAndCheckAll()).toEqual(kept);
  },
);

scenario(
  'a consumer receives all acknowledged records after power failures during partition reassignments (Redpanda #3003)',
  { ...threeBrokers, brokers: 4 },
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster, { replicationFactor: 3 });
    const producer = await bench.startProducer('payer');
    const values: string[] = [];
    for (let round = 0; round < 4; round++) {
      for (let i = 0; i < 4; i++) values.push(await bench.runTransaction(producer));
      const leader = cluster.leaderOf('orders');
      const { replicas } = cluster.partitionImage('orders');
      const [newcomer] = [1, 2, 3, 4].filter((id) => !replicas.includes(id));
      const others = [newcomer!, ...replicas.filter((id) => cluster.cluster.hostNameOf(id) !== leader)];
      await cluster.reassign('orders', others);
      cluster.cutPower(leader, 'hostile');
      await cluster.waitUntil(() => !['', leader].includes(cluster.leaderOf('orders')));
      values.push(await bench.runTransaction(producer));
      cluster.start(leader);
      await cluster.waitUntilReady();
    }

    expect(await bench.readAndCheckAll()).toEqual(values);
  },
);

scenario(
  'TxnOffsetCommit returns only the errors of a coordinator if the group coordinator stops while it verifies transactions (K1)',
  threeBrokers,
  async (cluster) => {
    const bench = await TransactionTestBench.createWithOrdersTopic(cluster);
    const producers = [];
    for (let index = 0; index < 8; index++) producers.push(await bench.startProducer(`copier-${index}`, { version: 1 }));
    let isRunning = true;
    const commits = producers.map(async (producer) => {
      let offset = 0n;
      for (; isRunning; offset++) {
        producer.beginTransaction();
        await producer.sendOffsets({ group: producer.transactionalId, topic: 'orders', offsets: new Map([[0, offset]]) });
        await producer.endTransaction(true);
      }
      return offset;
    });

    for (let restarts = 0; restarts < 4; restarts++) {
      await cluster.runForMs(500);
      const coordinator = bench.coordinatorOf('__consumer_offsets');
      await cluster.waitFor(cluster.cluster.stop(coordinator));
      cluster.start(coordinator);
      await cluster.waitUntilReady();
    }
    isRunning = false;

    // The scenario also fails if a broker reports an unexpected error code.
    expect(await cluster.waitFor(Promise.all(commits))).not.toContain(0n);
  },
);
