import { expect, test, vi } from 'vitest';
import { alterQuotas, commitAsNonMember, setPassword } from '#admin';
import { RestorePoint } from '#bucket';
import {
  acknowledgeClaim,
  alterSettings,
  claimRecords,
  committedOffsets,
  coordinatorOf,
  createTopic,
  deleteRecordsBefore,
  IdleWorkers,
  prepareShareGroup,
  withRetry,
} from '#client';
import { type Api, KafkaError, type RequestInput, type ResponseOf } from '#protocol';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { dataPath, TestCluster } from './testing.ts';

/** Runs a test with a cluster that has the topic `orders`, with one record in each partition. */
function withOrders(count: number, run: (old: TestCluster) => Promise<void>): Promise<void> {
  const old = new TestCluster(count);
  return old.run(async () => {
    await old.start();
    await createTopic(old.client, { name: 'orders', partitions: 3, settings: { 'flush.mode': 'os' } });
    for (const partition of [0, 1, 2]) await old.produce('orders', [`order ${partition}`], { partition });
    await run(old);
  });
}

async function replace(old: TestCluster, count: number, options?: Parameters<TestCluster['restore']>[0]): Promise<TestCluster> {
  await old.lose();
  const restored = old.successor(count);
  await restored.restore(options);
  for (const host of restored.hosts) host.cutPower('strict');
  await restored.start();
  return restored;
}

function sendForTransaction<A extends Api>({ client }: TestCluster, api: A, request: RequestInput<A>): Promise<ResponseOf<A>> {
  return withRetry(client, 'read', async () => {
    const response = await client.send(await coordinatorOf(client, 'billing', 'transactional id'), api, request);
    const { errorCode } = response as { errorCode: KafkaError['errorName'] };
    if (errorCode !== 'NONE') throw new KafkaError(errorCode);
    return response;
  });
}

test('restored brokers never report the placeholder address of the voters as unreachable', () =>
  withOrders(1, async (old) => {
    const { brokers } = await replace(old, 3);

    expect(brokers.flatMap(({ raft }) => [...raft.unreachablePeers.keys()])).not.toContain('localhost:0');
  }));

test('a restored cluster has the topics, users and configs of the old cluster, but no metadata of the old brokers', () =>
  withOrders(3, async (old) => {
    const { client, world } = old;
    const throttle = { 'leader.replication.throttled.replicas': '0:3' };
    await alterSettings(client, { kind: 'topic', name: 'orders' }, { 'min.insync.replicas': '2', ...throttle });
    await alterSettings(client, { kind: 'broker', name: '' }, { 'log.retention.ms': '999999999' });
    await alterSettings(client, { kind: 'broker', name: '1' }, { 'log.retention.ms': '888888888' });
    await alterQuotas(client, [{ entityType: 'user', entityName: 'alice' }], { producer_byte_rate: 1000 });
    await setPassword(client, { user: 'alice', password: 'secret', mechanisms: ['SCRAM-SHA-256'], iterations: 4096, random: world.random });
    await old.wait(100);
    const before = old.image;

    const restored = await replace(old, 1);

    const { topics, configs, brokers, features, scramCredentials, clientQuotas, nextProducerId } = restored.image;
    expect(restored.brokers[0]!.raft.clusterId).not.toBe(old.brokers[0]!.raft.clusterId);
    expect(brokers.all().map(({ id }) => id)).toEqual([1]);
    expect(topics.byName('orders')!.id).toBe(before.topics.byName('orders')!.id);
    for (const { replicas, leaderEpoch } of topics.byName('orders')!.partitions)
      expect([replicas, leaderEpoch > 1000]).toEqual([[1], true]);
    expect(nextProducerId).toBeGreaterThanOrEqual(10n ** 9n);
    expect(Object.fromEntries(configs.of('topic', 'orders'))).toEqual({ 'flush.mode': 'os', 'min.insync.replicas': '2' });
    expect(configs.names('broker')).toEqual(['']);
    expect(configs.of('broker', '').get('log.retention.ms')).toBe('999999999');
    expect([features, scramCredentials.of('alice'), clientQuotas.all()]).toEqual([
      before.features,
      before.scramCredentials.of('alice'),
      before.clientQuotas.all(),
    ]);
    await restored.produce('orders', ['new'], { partition: 2 });
    expect((await restored.read('orders', 2)).values).toEqual(['0:order 2', '1:new']);
  }));

test.each([
  { replicationFactor: undefined, expected: 1 },
  { replicationFactor: 3, expected: 3 },
])(
  'a single-broker cluster keeps its groups when restored as three brokers with replication factor $replicationFactor',
  ({ replicationFactor, expected }) =>
    withOrders(1, async (old) => {
      await commitAsNonMember(old.client, 'billing', [{ topic: 'orders', partition: 1, offset: 1n }]);

      const restored = await replace(old, 3, { replicationFactor });

      const partitionsOf = (topic: string) => restored.image.topics.byName(topic)!.partitions;
      expect(partitionsOf('orders').map(({ replicas }) => [replicas[0], replicas.length])).toEqual([1, 2, 3].map((id) => [id, expected]));
      expect(partitionsOf('__consumer_offsets').map(({ replicas }) => replicas.length)).toEqual([3, 3]);
      expect(partitionsOf('orders').map(({ leaderRecoveryState }) => leaderRecoveryState)).toEqual([0, 0, 0]);
      expect(await committedOffsets(restored.client, 'billing')).toMatchObject([{ partition: 1, offset: 1n }]);
      for (const partition of [0, 1, 2]) expect((await restored.read('orders', partition)).values).toEqual([`0:order ${partition}`]);
    }),
);

test('logs keep their offsets after compaction and deletion', () => {
  const old = new TestCluster(1);
  return old.run(async () => {
    await old.start({ hasBucket: false });
    const settings = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0', 'segment.ms': '100' };
    await createTopic(old.client, { name: 'compacted', settings });
    for (const name of ['divided', 'emptied']) await createTopic(old.client, { name });
    for (const value of 'aabccc') await old.produce('compacted', [value]);
    for (const topic of ['divided', 'emptied']) await old.produce(topic, [...'abc']);
    await deleteRecordsBefore(old.client, [
      { topic: 'divided', partition: 0, offset: 1n },
      { topic: 'emptied', partition: 0, offset: 3n },
    ]);
    await old.wait(200);
    await old.brokers[0]!.runMaintenance();
    await alterSettings(old.client, { kind: 'topic', name: 'compacted' }, { 'cleanup.policy': 'delete' });
    await old.lose();
    await old.start();

    const restored = await replace(old, 1);

    expect(await restored.read('compacted')).toMatchObject({ logStartOffset: 0n, highWatermark: 6n, values: ['1:a', '2:b', '5:c'] });
    expect(await restored.read('divided')).toMatchObject({ logStartOffset: 1n, highWatermark: 3n, values: ['1:b', '2:c'] });
    expect(await restored.read('emptied')).toMatchObject({ logStartOffset: 3n, highWatermark: 3n, values: [] });
    expect(await restored.produce('emptied', ['d'])).toBe(3n);
  });
});

test('if the backup of a log ends with an offset gap, new records in the restored log get offsets after the gap', () =>
  withOrders(1, async (old) => {
    const read = vi.spyOn(RestorePoint.prototype, 'read').mockImplementation(async function* () {});

    const restored = await replace(old, 1).finally(() => read.mockRestore());

    expect(await restored.produce('orders', ['new'])).toBe(1n);
  }));

test('a tiered topic is downloaded completely, and stays readable without a bucket', () =>
  withOrders(1, async (old) => {
    const settings = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1', 'segment.ms': '1' };
    await createTopic(old.client, { name: 'tiered', settings });
    for (const value of 'abc') await old.wait(10).then(() => old.produce('tiered', [value]));
    while (old.brokers[0]!.partitions.replica('tiered', 0)!.log.logStartOffset < 2n) await old.wait(200);
    await old.lose();
    const restored = old.successor(1);

    await restored.restore();

    await restored.start({ hasBucket: false });
    await restored.produce('tiered', ['d']);
    await restored.brokers[0]!.runMaintenance();
    expect((await restored.read('tiered')).values).toEqual(['0:a', '1:b', '2:c', '3:d']);
    expect(restored.image.topics.byName('tiered')!.partitions[0]!.tieredLogStartOffset).toBe(-1n);
  }));

test('an open transaction is aborted, and its producer is fenced', () =>
  withOrders(1, async (old) => {
    const init = { transactionalId: 'billing', transactionTimeoutMs: 600_000 };
    const { producerId, producerEpoch } = await sendForTransaction(old, initProducerId, init);
    const producer = { transactionalId: 'billing', producerId, producerEpoch };
    await old.produce('orders', ['open'], { ...producer, isTransactional: true, baseSequence: 0 });

    const restored = await replace(old, 1);

    expect(await restored.read('orders')).toMatchObject({ aborted: [1n], lastStableOffset: 3n });
    await expect(sendForTransaction(restored, endTxn, { ...producer, committed: true })).rejects.toMatchObject({
      errorName: 'INVALID_PRODUCER_ID_MAPPING',
    });
    await expect(
      restored.produce('orders', ['late'], { ...producer, partition: 1, isTransactional: true, baseSequence: 0 }),
    ).rejects.toThrow();
    await expect(sendForTransaction(restored, initProducerId, { ...init, ...producer })).rejects.toMatchObject({
      errorName: 'PRODUCER_FENCED',
    });
    const next = await sendForTransaction(restored, initProducerId, init);
    expect(next.producerId).toBeGreaterThan(producerId + 10n ** 9n);
    expect(next.producerId).toBeLessThan(restored.image.nextProducerId);
  }));

test('a share group gets exactly the records that it has not acknowledged', () =>
  withOrders(1, async (old) => {
    const claim = async ({ client, image, world: { random } }: TestCluster) => {
      const options = { groupId: 'workers', memberId: random.uuid(), limits: { records: 10, bytes: 1000 }, waitMs: 2000, random };
      const found = await claimRecords(client, {
        ...options,
        topics: [image.topics.byName('jobs')!],
        idleWorkers: new IdleWorkers(client, random),
      });
      return { claim: found?.claim, values: found?.records.map(({ record }) => String(record.value)) };
    };
    await createTopic(old.client, { name: 'jobs' });
    await prepareShareGroup(old.client, 'workers', 'first', ['jobs']);
    // The first fetch sets the start offset of the group.
    await claim(old);
    await old.produce('jobs', ['done']);
    await acknowledgeClaim(old.client, 'workers', (await claim(old)).claim!, 'accept');
    await old.produce('jobs', ['locked']);
    await claim(old);
    await old.produce('jobs', ['waiting']);

    const restored = await replace(old, 1);

    await restored.produce('jobs', ['new']);
    expect((await claim(restored)).values).toEqual(['locked', 'waiting', 'new']);
  }));

test('a restore drops the committed offsets of an excluded topic, so a later topic with the same name cannot inherit them', () =>
  withOrders(1, async (old) => {
    await commitAsNonMember(old.client, 'billing', [{ topic: 'orders', partition: 0, offset: 1n }]);

    const restored = await replace(old, 1, { excludedTopics: ['orders'] });

    await createTopic(restored.client, { name: 'orders' });
    expect(await committedOffsets(restored.client, 'billing')).toEqual([]);
  }));

test('a restored cluster can itself be restored, both before and after it has continued the backup', () =>
  withOrders(1, async (old) => {
    const first = await replace(old, 1);
    await first.produce('orders', ['before the takeover']);
    const second = await replace(first, 1);
    expect(second.image.nextProducerId).not.toBe(first.image.nextProducerId);
    await second.produce('orders', ['after the takeover']);
    await second.wait(3000);

    const third = await replace(second, 1);

    expect((await third.read('orders')).values).toEqual(['0:order 0', '1:after the takeover']);
  }));

test('brokers that are restored one by one form a cluster, but only with the same options', () =>
  withOrders(1, async (old) => {
    await old.wait(600);
    const restored = old.successor(3);
    const { clusterId, point } = await restored.restore({ ids: [1] });
    await old.produce('orders', ['later']);
    await old.lose();
    const same = { clusterId, choice: { sequence: point.sequence } };

    await expect(restored.restore({ ids: [2], clusterId })).rejects.toThrow('was restored from another point');
    await expect(restored.restore({ ids: [2], ...same, replicationFactor: 2 })).rejects.toThrow('with other options');
    for (const id of [2, 3]) await restored.restore({ ids: [id], ...same });
    await restored.start({ hasBucket: false });

    expect(new Set(restored.brokers.map(({ cluster }) => cluster.metadata.configs.of('broker', '').get('bucket.take.over'))).size).toBe(1);
    for (const partition of [0, 1, 2]) expect((await restored.read('orders', partition)).values).toEqual([`0:order ${partition}`]);
  }));

test('brokers cannot start after an interrupted restore, and a rerun resumes the same restore point', () =>
  withOrders(1, async (old) => {
    await createTopic(old.client, { name: 'large' });
    for (const value of 'ab') await old.produce('large', [value.repeat(300_000)]);
    await old.wait(600);
    const restored = old.successor(1);
    const interrupted = new AbortController();
    const get = old.store.get.bind(old.store);
    const reads = vi.spyOn(old.store, 'get').mockImplementation((name, range) => {
      if (range !== undefined && range.length > 500_000) interrupted.abort(new Error('Ctrl-C'));
      return get(name, range);
    });

    await expect(restored.restore({ signal: interrupted.signal })).rejects.toThrow('Ctrl-C');
    await expect(restored.start()).rejects.toThrow('The restore into /data has not finished');
    await old.produce('orders', ['later']);
    await old.lose();
    reads.mockRestore();
    const open = vi.spyOn(restored.hosts[0]!.platform.disk, 'open');
    const { notes } = await restored.restore();
    const created = open.mock.calls.filter(([path, mode]) => mode === 'create' && path.includes('/orders-'));
    await restored.start();

    expect([notes, created]).toEqual([['Continuing the interrupted restore.'], []]);
    expect((await restored.read('orders')).values).toEqual(['0:order 0']);
    expect((await restored.read('large')).highWatermark).toBe(2n);
  }));

test('after a power failure at any time during a restore, no broker starts until the restore is repeated', () =>
  withOrders(1, async (old) => {
    await old.produce('orders', [...'abc']);
    await deleteRecordsBefore(old.client, [{ topic: 'orders', partition: 0, offset: 2n }]);
    await old.lose();
    let crashes = 0;
    for (let delayMs = 1, isDone = false; !isDone; delayMs += 4) {
      const restored = old.successor(1);
      const [host] = restored.hosts;
      void restored.restore().then(() => (isDone = true));
      await old.wait(delayMs);
      host!.cutPower('hostile');
      const has = (name: string) => host!.disk.stat(`${dataPath}/${name}`) !== undefined;
      if (has('unfinished-restore.json') || !has('meta.properties')) {
        crashes++;
        await restored.restore();
      }
      await restored.start({ hasBucket: false });
      expect(await restored.read('orders')).toMatchObject({ logStartOffset: 2n, values: ['2:b', '3:c'] });
      host!.kill();
    }
    expect(crashes).toBeGreaterThan(5);
  }));

test('a restore writes nothing if the directory is not empty or the disk is too small', () =>
  withOrders(1, async (old) => {
    await createTopic(old.client, { name: 'large' });
    await old.produce('large', ['a'.repeat(300_000)]);
    await old.lose();
    const restored = old.successor(2);
    const [first, second] = restored.hosts.map(({ platform }) => platform.disk);
    second!.makeDirectory(`${dataPath}/photos`);

    await expect(restored.restore()).rejects.toThrow('/data is not empty: it contains photos');
    second!.removeDirectory(dataPath);
    vi.spyOn(second!, 'totalBytes').mockReturnValue(1_000_000);
    vi.spyOn(second!, 'freeBytes').mockReturnValue(500_000);
    await expect(restored.restore({ replicationFactor: 2 })).rejects.toThrow(/needs 58\d KiB in \/data, but the disk has room for 427 KiB/);
    expect(first!.stat(dataPath)).toBeUndefined();

    const { image } = await restored.restore({ replicationFactor: 2, excludedTopics: ['large'] });
    expect(image.topics.all().map(({ name }) => name)).toEqual(['orders']);
  }));

test('a long bucket.retention.ms from the flags of the old brokers becomes a config of the restored cluster', () =>
  withOrders(1, async (old) => {
    const restored = await replace(old, 1);

    expect(restored.brokers[0]!.cluster.metadata.configs.of('broker', '').get('bucket.retention.ms')).toBe('2592000000');
  }));

test.each([
  { before: '43200', given: undefined, stored: '43200', because: 'the default would expire offsets' },
  { before: '60', given: undefined, stored: undefined, because: 'the default keeps them longer' },
  { before: '43200', given: '60', stored: undefined, because: 'the operator has chosen another value' },
])('offsets.retention.minutes=$before of the old brokers is restored as $stored: $because', ({ before, given, stored }) => {
  const name = 'offsets.retention.minutes';
  const old = new TestCluster(1);
  return old.run(async () => {
    await old.start({ configs: { [name]: before } });

    const restored = await replace(old, 1, { properties: new Map(given === undefined ? [] : [[name, given]]) });

    expect(restored.image.configs.of('broker', '').get(name)).toBe(stored);
    await alterSettings(restored.client, { kind: 'broker', name: '' }, { [name]: '20160' });
  });
});
