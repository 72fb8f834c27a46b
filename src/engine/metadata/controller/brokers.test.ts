import { expect, test } from 'vitest';
import { EffectiveConfigs } from '../configs/effective-configs.ts';
import { createUuid } from '../testing.ts';
import { allocateProducerIds } from './allocate-producer-ids.ts';
import { registerBroker } from './register-broker.ts';
import { createRegistration, createReplicatedCluster, createTopicRequest, TestCluster } from './testing.ts';
import { unregisterBroker } from './unregister-broker.ts';
import { updateFeatures } from './update-features.ts';

test('a new broker is fenced at first, and its broker epoch is the metadata offset of its registration', () => {
  const cluster = new TestCluster();

  const response = cluster.register(2);

  expect(response).toMatchObject({ errorCode: 'NONE', brokerEpoch: 6n });
  expect(cluster.records[6]).toMatchObject({ name: 'RegisterBrokerRecord', value: { brokerEpoch: 6n, fenced: true } });
});

test('a broker is unfenced when it has applied its own registration', () => {
  const cluster = new TestCluster();
  cluster.register(1);

  expect(cluster.heartbeat(1, { currentMetadataOffset: 5n })).toMatchObject({ isCaughtUp: false, isFenced: true });
  expect(cluster.heartbeat(1, { currentMetadataOffset: 6n })).toMatchObject({ isCaughtUp: true, isFenced: false });
  expect(cluster.image.brokers.get(1)?.fenced).toBe(false);
});

test('a broker stays fenced until it has applied every topic change that was confirmed to a client (M1)', () => {
  const cluster = new TestCluster().startBrokers(1);
  cluster.register(2);
  const { epoch } = cluster.image.brokers.get(2)!;
  cluster.createTopics([createTopicRequest('orders')]);
  cluster.controller.rememberConfirmedChange(cluster.image.offset);

  expect(cluster.heartbeat(2, { currentMetadataOffset: epoch })).toMatchObject({ isFenced: true });
  expect(cluster.heartbeat(2)).toMatchObject({ isFenced: false });
});

test('a heartbeat with wantFence fences a broker, or keeps it fenced', () => {
  const cluster = new TestCluster().startBrokers(1);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 1 })]);

  expect(cluster.heartbeat(1, { wantFence: true })).toMatchObject({ isFenced: true });
  expect(cluster.heartbeat(1, { wantFence: true })).toMatchObject({ isFenced: true });

  expect(cluster.leaders('orders')).toEqual([-1]);
});

test('a broker is fenced when all its directories have failed', () => {
  const cluster = new TestCluster().startBrokers(1);

  expect(cluster.heartbeat(1, { offlineLogDirs: [createUuid(5001)] })).toMatchObject({ isFenced: true });
});

test('a broker that re-registers with a different directory or address is rejected until its old session expires (M6)', () => {
  const cluster = new TestCluster().startBrokers(1);
  const elsewhere = [{ name: 'PLAINTEXT', host: 'elsewhere', port: 8080, securityProtocol: 0 }];

  expect(cluster.register(1, 2, { logDirs: [createUuid(77)] }).errorCode).toBe('DUPLICATE_BROKER_REGISTRATION');
  expect(cluster.register(1, 2, { listeners: elsewhere }).errorCode).toBe('DUPLICATE_BROKER_REGISTRATION');
  cluster.advanceClock(3500);

  expect(cluster.register(1, 2, { listeners: elsewhere }).errorCode).toBe('NONE');
});

test('a broker that restarts after a crash with the same directory and address can register immediately (M6)', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2 })]);
  const before = cluster.partitions('orders')[0]!.leaderEpoch;

  const { errorCode, brokerEpoch } = cluster.register(1, 2);

  expect(errorCode).toBe('NONE');
  expect(cluster.records.at(-1)).toMatchObject({ name: 'RegisterBrokerRecord' });
  expect(brokerEpoch).toBe(BigInt(cluster.records.length - 1));
  expect(cluster.leaders('orders')).toEqual([-1, 2]);
  cluster.heartbeat(1);
  expect(cluster.leaders('orders')).toEqual([1, 2]);
  expect(cluster.partitions('orders')[0]!.leaderEpoch).toBe(before + 2);
});

test('a broker that repeats its registration gets the same broker epoch', () => {
  const cluster = new TestCluster();
  const first = cluster.register(1);

  expect(cluster.register(1)).toEqual(first);
});

test('a broker with the data directory of another broker is rejected (M6)', () => {
  const cluster = new TestCluster().startBrokers(1);

  expect(cluster.register(2, 1, { logDirs: [createUuid(5001)] }).errorCode).toBe('DUPLICATE_BROKER_REGISTRATION');
});

const supportedFeatures = [{ name: 'eligible.leader.replicas.version', minSupportedVersion: 0, maxSupportedVersion: 1 }];
test.each([
  { because: 'the broker belongs to another cluster (M6)', change: { clusterId: 'another' }, error: 'INCONSISTENT_CLUSTER_ID' },
  { because: 'it contains no supported features', change: { features: [] }, error: 'UNSUPPORTED_VERSION' },
  {
    because: 'the broker does not support the metadata.version',
    change: { features: [...supportedFeatures, { name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 25 }] },
    error: 'UNSUPPORTED_VERSION',
  },
  {
    because: 'the broker does not support eligible leader replicas, which are enabled',
    change: { features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 33 }] },
    error: 'UNSUPPORTED_VERSION',
  },
])('a broker registration is rejected if $because', ({ change, error }) => {
  const cluster = new TestCluster();

  expect(cluster.execute(registerBroker(cluster.controller, createRegistration(1, 1, change), 0)).errorCode).toBe(error);
  expect(cluster.image.brokers.all()).toEqual([]);
});

test('heartbeats are rejected if they come from an unknown broker, or were sent before the broker restarted', () => {
  const cluster = new TestCluster().startBrokers(1);
  const old = cluster.image.brokers.get(1)!.epoch;
  cluster.register(1, 2);

  expect(cluster.heartbeat(1, { brokerEpoch: old }).errorCode).toBe('STALE_BROKER_EPOCH');
  expect(cluster.heartbeat(9).errorCode).toBe('BROKER_ID_NOT_REGISTERED');
});

test('a broker is fenced when its session times out, and brokers that still send heartbeats stay unfenced', () => {
  const cluster = new TestCluster().startBrokers(1, 2, 3);
  cluster.createTopics([createTopicRequest('orders')]);

  cluster.advanceClock(2500, 1, 3);
  expect(cluster.leaders('orders')).toEqual([1, 2, 3]);
  cluster.advanceClock(1000, 1, 3);

  expect(cluster.image.brokers.get(2)?.fenced).toBe(true);
  expect(cluster.leaders('orders')).toEqual([1, -1, 3]);
  expect(cluster.partitions('orders')[1]).toMatchObject({ isr: [], elr: [2], lastKnownElr: [2], leaderEpoch: 1, partitionEpoch: 1 });
});

test('a broker that restarts leads its unreplicated partitions again, with a higher leader epoch', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2 })]);
  cluster.advanceClock(3500, 1);

  cluster.heartbeat(2);

  expect(cluster.leaders('orders')).toEqual([1, 2]);
  expect(cluster.partitions('orders')[1]).toMatchObject({ isr: [2], leaderEpoch: 2 });
});

test('a broker that restarts with a replaced disk does not lead partitions whose log was on the old disk', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2 })]);
  cluster.advanceClock(3500, 1);

  cluster.register(2, 2, { logDirs: [createUuid(99)] });
  cluster.heartbeat(2);

  expect(cluster.image.brokers.get(2)?.fenced).toBe(false);
  expect(cluster.leaders('orders')).toEqual([1, -1]);
});

test('a new controller waits for a full session timeout before it fences a broker', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.now += 2900;
  cluster.replaceController();

  cluster.advanceClock(2500);
  expect(cluster.image.brokers.all().map(({ fenced }) => fenced)).toEqual([false, false]);
  cluster.advanceClock(1000, 1);

  expect(cluster.image.brokers.all().map(({ fenced }) => fenced)).toEqual([false, true]);
});

test('a controlled shutdown leaves unreplicated partitions of the broker without a leader', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2 })]);

  expect(cluster.heartbeat(2, { wantShutDown: true })).toMatchObject({ isFenced: true, shouldShutDown: true });

  expect(cluster.leaders('orders')).toEqual([1, -1]);
  expect(cluster.image.brokers.get(2)).toMatchObject({ fenced: true, inControlledShutdown: true });
  expect(cluster.register(2, 2).errorCode).toBe('NONE');
});

test('a broker in controlled shutdown is fenced only after other brokers have become leaders of its partitions', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2, replicationFactor: 2 })]);

  expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ isFenced: false, shouldShutDown: false });
  expect(cluster.leaders('orders')).toEqual([2, 2]);
  expect(cluster.heartbeat(1, { wantShutDown: true })).toMatchObject({ isFenced: true, shouldShutDown: true });

  expect(cluster.partitions('orders').map(({ isr }) => isr)).toEqual([[2], [2]]);
});

test('a heartbeat can cordon only the directories of the broker that sends it', () => {
  const cluster = new TestCluster().startBrokers(1);
  const { directories } = cluster.image.brokers.get(1)!;

  cluster.heartbeat(1, { cordonedLogDirs: [createUuid(1), directories[0]!, directories[0]!] });

  expect(cluster.image.brokers.get(1)!.cordonedDirectories).toEqual(directories);
});

test('UnregisterBroker removes a stopped broker; a running broker gets a warning, and its partitions move', () => {
  const cluster = new TestCluster().startBrokers(1, 2, 3);
  cluster.createTopics([createTopicRequest('orders', { replicationFactor: 3 })]);
  const unregister = (brokerId: number) => cluster.execute(unregisterBroker(cluster.controller, { brokerId })).errorCode;
  cluster.advanceClock(3500, 1, 2);

  expect([unregister(3), unregister(3), unregister(2)]).toEqual(['NONE', 'BROKER_ID_NOT_REGISTERED', 'NONE']);

  expect(cluster.image.brokers.all().map(({ id }) => id)).toEqual([1]);
  expect(cluster.leaders('orders')).toEqual([1, 1, 1]);
  expect(cluster.warnings).toMatchObject([{ fields: { brokerId: 2 } }]);
});

test('producer id blocks never overlap, even after a controller change (I5)', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  const allocate = (brokerId: number) => {
    const brokerEpoch = cluster.image.brokers.get(brokerId)!.epoch;
    return cluster.execute(allocateProducerIds(cluster.controller, { brokerId, brokerEpoch }));
  };

  const starts = [allocate(1), allocate(2)];
  cluster.replaceController();
  starts.push(allocate(2));

  expect(starts.map(({ producerIdStart, producerIdLen }) => [producerIdStart, producerIdLen])).toEqual([
    [0n, 1000],
    [1000n, 1000],
    [2000n, 1000],
  ]);
  expect(allocateProducerIds(cluster.controller, { brokerId: 1, brokerEpoch: 99n }).response.errorCode).toBe('STALE_BROKER_EPOCH');
  expect(allocateProducerIds(cluster.controller, { brokerId: 7, brokerEpoch: 99n }).response.errorCode).toBe('BROKER_ID_NOT_REGISTERED');
});

test('the first metadata records of a new cluster set the levels of all supported features, and nothing else', () => {
  expect(new TestCluster().records).toEqual([
    { name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 33 } },
    { name: 'FeatureLevelRecord', value: { name: 'eligible.leader.replicas.version', featureLevel: 1 } },
    { name: 'FeatureLevelRecord', value: { name: 'group.version', featureLevel: 1 } },
    { name: 'FeatureLevelRecord', value: { name: 'share.version', featureLevel: 2 } },
    { name: 'FeatureLevelRecord', value: { name: 'streams.version', featureLevel: 1 } },
    { name: 'FeatureLevelRecord', value: { name: 'transaction.version', featureLevel: 2 } },
  ]);
});

test('if the first controller is started with a value for min.insync.replicas, this value becomes the cluster default', () => {
  const cluster = new TestCluster({ properties: { 'min.insync.replicas': '2' } }).startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { replicationFactor: 2 })]);

  expect(cluster.controller.bootstrap()).toEqual([]);
  expect(new EffectiveConfigs({ nodeId: 2 }).minInsyncReplicas(cluster.image, 'orders', 0)).toBe(2);
});

/** Creates a cluster with the metadata.version of Apache Kafka 4.3. */
function createOlderCluster(): TestCluster {
  const cluster = new TestCluster().startBrokers(1);
  cluster.execute({
    records: [{ name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 30 } }],
    response: undefined,
  });
  return cluster;
}

test('feature levels can be raised if every broker supports the new level', () => {
  const cluster = createOlderCluster();
  const update = (feature: string, maxVersionLevel: number) => {
    const featureUpdates = [{ feature, maxVersionLevel, allowDowngrade: false, upgradeType: 1 }];
    return cluster.execute(updateFeatures(cluster.controller, { timeoutMs: 1, featureUpdates, validateOnly: false })).errorCode;
  };

  expect(update('metadata.version', 31)).toBe('NONE');
  expect(update('metadata.version', 30)).toBe('INVALID_UPDATE_VERSION');
  expect(update('metadata.version', 99)).toBe('INVALID_UPDATE_VERSION');
  expect(update('group.version', 2)).toBe('INVALID_UPDATE_VERSION');
  expect(update('no.such.feature', 1)).toBe('INVALID_UPDATE_VERSION');
  expect(cluster.image.features).toEqual(
    new Map([
      ['eligible.leader.replicas.version', 1],
      ['group.version', 1],
      ['metadata.version', 31],
      ['share.version', 2],
      ['streams.version', 1],
      ['transaction.version', 2],
    ]),
  );
});

const [upgrade, safeDowngrade, unsafeDowngrade, unknownType] = [1, 2, 3, 9];

test.each([
  { change: ['group.version', 0, upgrade], expected: 'INVALID_UPDATE_VERSION', because: 'the request is an upgrade' },
  { change: ['group.version', 0, safeDowngrade], expected: 'NONE', because: 'only clients depend on the level' },
  { change: ['transaction.version', 0, unsafeDowngrade], expected: 'NONE', because: 'only clients depend on the level' },
  { change: ['share.version', 0, safeDowngrade], expected: 'NONE', because: 'only clients depend on the level' },
  { change: ['share.version', 0, unknownType], expected: 'INVALID_UPDATE_VERSION', because: 'there is no such upgrade type' },
  { change: ['metadata.version', 31, safeDowngrade], expected: 'INVALID_UPDATE_VERSION', because: 'the level would rise' },
  { change: ['metadata.version', 29, safeDowngrade], expected: 'INVALID_UPDATE_VERSION', because: 'the records differ' },
  { change: ['metadata.version', 29, unsafeDowngrade], expected: 'INVALID_UPDATE_VERSION', because: 'the records differ' },
  { change: ['kraft.version', 0, safeDowngrade], expected: 'INVALID_UPDATE_VERSION', because: 'the quorum is dynamic' },
  { change: ['kraft.version', 1, upgrade], expected: 'NONE', because: 'nothing changes' },
  { change: ['eligible.leader.replicas.version', 0, safeDowngrade], expected: 'NONE', because: 'all ISRs are large enough' },
] as const)('UpdateFeatures with $change returns $expected, because $because', ({ change: [feature, maxVersionLevel, type], expected }) => {
  const cluster = createOlderCluster();
  const before = cluster.image.features;
  const featureUpdates = [{ feature, maxVersionLevel, allowDowngrade: false, upgradeType: type! }];

  const { errorCode } = cluster.execute(updateFeatures(cluster.controller, { timeoutMs: 1, featureUpdates, validateOnly: false }));

  expect(errorCode).toBe(expected);
  expect(cluster.image.features.get(feature) ?? 0).toBe(
    expected === 'NONE' && feature !== 'kraft.version' ? maxVersionLevel : (before.get(feature) ?? 0),
  );
});

test('metadata.version can be lowered to a level that has the same record formats', () => {
  const cluster = createOlderCluster();
  const update = (maxVersionLevel: number, upgradeType: number) => {
    const featureUpdates = [{ feature: 'metadata.version', maxVersionLevel, allowDowngrade: false, upgradeType }];
    return cluster.execute(updateFeatures(cluster.controller, { timeoutMs: 1, featureUpdates, validateOnly: false })).errorCode;
  };

  expect(update(31, upgrade!)).toBe('NONE');
  expect(update(30, safeDowngrade!)).toBe('NONE');
  expect(cluster.image.features.get('metadata.version')).toBe(30);
  expect(update(32, upgrade!)).toBe('NONE');
  expect(update(31, safeDowngrade!)).toBe('INVALID_UPDATE_VERSION');
});

test('eligible.leader.replicas.version cannot be lowered while a partition has too few in-sync replicas', () => {
  const cluster = createReplicatedCluster({ 'min.insync.replicas': '2' });
  const featureUpdates = [
    { feature: 'eligible.leader.replicas.version', maxVersionLevel: 0, allowDowngrade: false, upgradeType: safeDowngrade! },
  ];
  const lower = () => cluster.execute(updateFeatures(cluster.controller, { timeoutMs: 1, featureUpdates, validateOnly: false })).errorCode;

  cluster.alterPartition('orders', [1]);
  expect(lower()).toBe('INVALID_UPDATE_VERSION');
  cluster.alterPartition('orders', [1, 2, 3]);
  expect(lower()).toBe('NONE');
});

const fullDisk = (brokerId: number) => ({ cordonedLogDirs: [createUuid(5000 + brokerId)] });

test('a broker with a full disk leaves the ISR of replicated partitions, and cannot rejoin until it has free space again', () => {
  const cluster = createReplicatedCluster();

  expect(cluster.heartbeat(1, fullDisk(1))).toMatchObject({ isFenced: false });
  cluster.heartbeat(1, fullDisk(1));
  cluster.handOver();
  cluster.heartbeat(1, fullDisk(1));
  expect(cluster.partition('orders')).toMatchObject({ leader: 2, isr: [2, 3] });
  expect(cluster.alterPartition('orders', [1, 2, 3]).errorCode).toBe('INELIGIBLE_REPLICA');

  cluster.heartbeat(1, { cordonedLogDirs: [] });
  expect(cluster.alterPartition('orders', [1, 2, 3]).errorCode).toBe('NONE');
  cluster.balanceLeaders();
  cluster.handOver();
  expect(cluster.partition('orders')).toMatchObject({ leader: 1, isr: [1, 2, 3] });
});

test('a broker with a full disk still leads internal topics, which have reserved space', () => {
  const cluster = new TestCluster().startBrokers(1, 2, 3);
  cluster.createTopics([createTopicRequest('__consumer_offsets', { numPartitions: 1, replicationFactor: 3 })]);
  const before = cluster.partitions('__consumer_offsets')[0]!;

  for (const id of [1, 1, 2, 2, 3, 3]) cluster.heartbeat(id, fullDisk(id));

  expect(cluster.partitions('__consumer_offsets')[0]).toMatchObject({ leader: before.leader, isr: before.isr });
});

test('a heartbeat that reports the same full disk again writes no metadata records', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2, replicationFactor: 2 })]);
  for (let i = 0; i < 2; i++) cluster.heartbeat(2, fullDisk(2));
  const { length } = cluster.records;

  cluster.heartbeat(2, fullDisk(2));

  expect(cluster.records).toHaveLength(length);
});

test('the last in-sync replica stays the leader even if its disk is full', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 1, replicationFactor: 2 })]);

  for (let i = 0; i < 2; i++) cluster.heartbeat(1, fullDisk(1));
  cluster.handOver();
  cluster.heartbeat(1, fullDisk(1));
  for (let i = 0; i < 2; i++) cluster.heartbeat(2, fullDisk(2));

  expect(cluster.partitions('orders')[0]).toMatchObject({ leader: 2, isr: [2] });
});

test('new partitions get leaders whose disks are not full', () => {
  const cluster = new TestCluster().startBrokers(1, 2, 3);
  cluster.heartbeat(1, fullDisk(1));

  cluster.createTopics([
    createTopicRequest('orders', { numPartitions: 3, replicationFactor: 3 }),
    createTopicRequest('single', { numPartitions: 3 }),
  ]);

  expect(cluster.leaders('orders')).toEqual([2, 3, 2]);
  expect(cluster.partitions('orders')[0]!.isr).toEqual([2, 3]);
  expect(cluster.partitions('single').flatMap(({ replicas }) => replicas)).toEqual([3, 2, 3]);
});

test('a broker that starts with a full disk is unfenced, but joins no ISR', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { numPartitions: 2, replicationFactor: 2 })]);
  cluster.register(2, 2);

  expect(cluster.heartbeat(2, fullDisk(2))).toMatchObject({ isFenced: false });

  expect(cluster.leaders('orders')).toEqual([1, 1]);
  expect(cluster.image.brokers.get(2)?.cordonedDirectories).toEqual([createUuid(5002)]);
});

test.each(['the same', 'a new'])(
  '%s controller unfences a broker only after the broker has applied the record that fenced it',
  (controller) => {
    const cluster = createReplicatedCluster();
    const beforeFencing = cluster.image.offset;
    cluster.heartbeat(1, { wantFence: true });
    if (controller === 'a new') cluster.replaceController();

    expect(cluster.heartbeat(1, { currentMetadataOffset: beforeFencing })).toMatchObject({ isFenced: true });
    expect(cluster.heartbeat(1)).toMatchObject({ isFenced: false });
  },
);
