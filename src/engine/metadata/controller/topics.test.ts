import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import { topicConfigs, topicConfigsHiddenIfUnset } from '../configs/topic-configs.ts';
import { configRecord, createUuid } from '../testing.ts';
import { createPartitions } from './create-partitions.ts';
import { createTopics } from './create-topics.ts';
import { deleteTopics } from './delete-topics.ts';
import { registerBroker } from './register-broker.ts';
import { createRegistration, createTopicRequest, TestCluster } from './testing.ts';

function createClusterOfThree() {
  return new TestCluster().startBrokers(1, 2, 3);
}

test('partitions of a new topic are assigned round-robin to the brokers in id order, starting with the lowest id', () => {
  const cluster = new TestCluster().startBrokers(3, 1, 2);

  cluster.createTopics([createTopicRequest('test'), createTopicRequest('more', { numPartitions: 5 })]);

  expect(cluster.leaders('test')).toEqual([1, 2, 3]);
  expect(cluster.leaders('more')).toEqual([1, 2, 3, 1, 2]);
  expect(cluster.partitions('test')[1]).toEqual({
    partition: 1,
    replicas: [2],
    directories: [createUuid(5002)],
    isr: [2],
    elr: [],
    lastKnownElr: [],
    uncleanLeaderEpoch: -1,
    tieredLogStartOffset: -1n,
    successor: -1,
    damagedReplicas: [],
    addingReplicas: [],
    removingReplicas: [],
    leader: 2,
    leaderEpoch: 0,
    partitionEpoch: 0,
    leaderRecoveryState: 0,
  });
});

test('topics with one partition are spread over all brokers, even if created by a single request', () => {
  const cluster = new TestCluster().startBrokers(1, 2, 3, 4, 5);
  const names = Array.from({ length: 10 }, (_, index) => `one${index}`);

  cluster.createTopics(names.slice(0, 5).map((name) => createTopicRequest(name, { numPartitions: 1, replicationFactor: 3 })));
  for (const name of names.slice(5)) cluster.createTopics([createTopicRequest(name, { numPartitions: 1, replicationFactor: 3 })]);

  expect(names.flatMap((name) => cluster.leaders(name))).toEqual([1, 2, 3, 4, 5, 1, 2, 3, 4, 5]);
});

test('in a CreateTopics response, new topics with the same configs share one config list', () => {
  const cluster = createClusterOfThree();
  const configs = [{ name: 'retention.ms', value: '1000' }];
  const topics = [createTopicRequest('one'), createTopicRequest('two'), createTopicRequest('three', { configs })];

  const [one, two, three] = cluster.execute(createTopics(cluster.controller, { topics, timeoutMs: 1, validateOnly: false }, 7)).topics;

  const retentionOf = (topic: typeof one) => topic!.configs!.find(({ name }) => name === 'retention.ms')!.value;
  expect(one!.configs).toBe(two!.configs);
  expect([retentionOf(two), retentionOf(three)]).toEqual(['604800000', '1000']);
});

test('if the partitions of a new topic cannot be spread evenly, the broker that leads the fewest partitions leads partition 0', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('one', { numPartitions: 1 }), createTopicRequest('gone', { numPartitions: 2 })]);
  cluster.execute(deleteTopics(cluster.controller, { topics: [], topicNames: ['gone'], timeoutMs: 1 }, 5));

  cluster.createTopics([createTopicRequest('two', { numPartitions: 2 }), createTopicRequest('test')]);

  expect(cluster.leaders('two')).toEqual([2, 3]);
  expect(cluster.leaders('test')).toEqual([1, 2, 3]);
});

test('after a controller failover, new partitions still go to the broker with the fewest preferred leaderships', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('one', { numPartitions: 1 })]);

  cluster.replaceController();
  cluster.createTopics([createTopicRequest('other', { numPartitions: 1 })]);

  expect(cluster.leaders('other')).toEqual([2]);
});

test('fenced brokers lead no new partitions, and get replicas only if there are too few other brokers', () => {
  const cluster = createClusterOfThree();
  cluster.advanceClock(3500, 1, 3);

  cluster.createTopics([
    createTopicRequest('test'),
    createTopicRequest('copied', { replicationFactor: 2 }),
    createTopicRequest('everywhere', { replicationFactor: 3 }),
  ]);

  expect(cluster.leaders('test')).toEqual([1, 3, 1]);
  expect(cluster.partitions('copied').map(({ replicas }) => replicas)).toEqual([
    [3, 1],
    [1, 3],
    [3, 1],
  ]);
  expect(cluster.partitions('everywhere')[0]).toMatchObject({ replicas: [1, 3, 2], isr: [1, 3], leader: 1 });
});

test('creating a topic that exists returns an error and does not change the topic (M2)', () => {
  const cluster = createClusterOfThree();
  const [first] = cluster.createTopics([createTopicRequest('test')]);
  const before = cluster.image.topics.byName('test');

  const [second] = cluster.createTopics([createTopicRequest('test', { numPartitions: 9 })]);

  expect(first).toMatchObject({ errorCode: 'NONE', topicId: before!.id, numPartitions: 3, replicationFactor: 1 });
  expect(second).toMatchObject({ errorCode: 'TOPIC_ALREADY_EXISTS', topicId: zeroUuid });
  expect(cluster.image.topics.byName('test')).toBe(before);
});

test.each(['', '.', '..', 'a/b', 'a b', 'ä', 'a\0b', 'x'.repeat(250), '../x'])('CreateTopics rejects the invalid topic name %j', (name) => {
  const cluster = createClusterOfThree();

  expect(cluster.createTopics([createTopicRequest(name)])[0]).toMatchObject({ errorCode: 'INVALID_TOPIC_EXCEPTION' });
  expect(cluster.image.topics.size).toBe(0);
});

test('__cluster_metadata is reserved for the metadata log and rejected as a topic name', () => {
  const cluster = createClusterOfThree();

  expect(cluster.createTopics([createTopicRequest('__cluster_metadata')])[0]).toMatchObject({ errorCode: 'INVALID_REQUEST' });
});

test('names of built-in JavaScript properties, such as constructor, are valid topic names (H7)', () => {
  const names = ['__proto__', 'constructor', 'toString', 'hasOwnProperty', '0', 'x'.repeat(249)];
  const cluster = createClusterOfThree();

  const rows = cluster.createTopics(names.map((name) => createTopicRequest(name)));

  expect(rows.map(({ errorCode }) => errorCode)).toEqual(names.map(() => 'NONE'));
  expect(cluster.image.topics.all().map(({ name }) => name)).toEqual([...names].sort());
});

test('CreateTopics either creates a topic with exactly the requested name, or rejects the name', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string(), fc.stringMatching(/^[a-zA-Z0-9._-]{1,10}$/)), (name) => {
      const cluster = createClusterOfThree();
      const [row] = cluster.createTopics([createTopicRequest(name)]);
      if (row!.errorCode === 'NONE') expect(cluster.image.topics.all().map((topic) => topic.name)).toEqual([name]);
      else expect(row!.errorCode).toBe('INVALID_TOPIC_EXCEPTION');
    }),
  );
});

test("two topics cannot have names that differ only in '.' and '_', unless one request creates both", () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('a.b')]);

  expect(cluster.createTopics([createTopicRequest('a_b')])[0]).toMatchObject({
    errorCode: 'INVALID_TOPIC_EXCEPTION',
    errorMessage: expect.stringContaining('a_b collides with another topic'),
  });
  expect(cluster.createTopics([createTopicRequest('c.d'), createTopicRequest('c_d')]).map(({ errorCode }) => errorCode)).toEqual([
    'NONE',
    'NONE',
  ]);
  expect(cluster.warnings).toMatchObject([{ fields: { topic: 'c_d', other: 'c.d' } }]);
  cluster.execute(deleteTopics(cluster.controller, { topics: [], topicNames: ['a.b'], timeoutMs: 1 }, 5));

  expect(cluster.createTopics([createTopicRequest('a_b')])[0]).toMatchObject({ errorCode: 'NONE' });
});

test('the name of a deleted topic no longer collides with the names of new topics', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('a.b')]);

  cluster.execute(deleteTopics(cluster.controller, { topics: [], topicNames: ['a.b'], timeoutMs: 1 }, 5));

  expect(cluster.controller.similarTopics('a.b')).toStrictEqual(cluster.controller.similarTopics('never.created'));
});

test('CreateTopics rejects a topic that is in the request twice, and creates the other topics', () => {
  const cluster = createClusterOfThree();

  const rows = cluster.createTopics([createTopicRequest('a'), createTopicRequest('b'), createTopicRequest('a')]);

  expect(rows.map(({ name, errorCode }) => [name, errorCode])).toEqual([
    ['a', 'INVALID_REQUEST'],
    ['b', 'NONE'],
  ]);
});

test.each([
  { change: { numPartitions: 0 }, error: 'INVALID_PARTITIONS' },
  { change: { numPartitions: -2 }, error: 'INVALID_PARTITIONS' },
  { change: { numPartitions: 10_001 }, error: 'POLICY_VIOLATION' },
  { change: { numPartitions: 2 ** 31 - 1 }, error: 'POLICY_VIOLATION' },
  { change: { replicationFactor: 0 }, error: 'INVALID_REPLICATION_FACTOR' },
  { change: { replicationFactor: 4 }, error: 'INVALID_REPLICATION_FACTOR' },
  { change: { configs: [{ name: 'retention.ms', value: 'x' }] }, error: 'INVALID_CONFIG' },
  { change: { configs: [{ name: 'retention.ms', value: null }] }, error: 'INVALID_CONFIG' },
  { change: { configs: [{ name: 'cleanup.policy', value: 'delete,'.repeat(10_000) }] }, error: 'INVALID_CONFIG' },
  { change: { assignments: [{ partitionIndex: 0, brokerIds: [1] }] }, error: 'INVALID_REQUEST' },
])('CreateTopics with $change fails with $error', ({ change, error }) => {
  const cluster = createClusterOfThree();

  const [row] = cluster.createTopics([createTopicRequest('test', change)]);

  expect(row).toMatchObject({ errorCode: error, errorMessage: expect.any(String) });
  expect(cluster.image.topics.size).toBe(0);
});

test.each([
  {
    assigned: [
      [0, [1]],
      [2, [2]],
    ],
    error: 'INVALID_REPLICA_ASSIGNMENT',
    because: 'partition 1 is missing',
  },
  {
    assigned: [
      [0, [1]],
      [0, [2]],
    ],
    error: 'INVALID_REPLICA_ASSIGNMENT',
    because: 'partition 0 is assigned twice',
  },
  { assigned: [[0, []]], error: 'INVALID_REPLICA_ASSIGNMENT', because: 'the list of brokers is empty' },
  { assigned: [[0, [9]]], error: 'INVALID_REPLICA_ASSIGNMENT', because: 'broker 9 is not registered' },
  { assigned: [[0, [1, 1]]], error: 'INVALID_REPLICA_ASSIGNMENT', because: 'broker 1 is listed twice' },
  {
    assigned: [
      [0, [1, 2]],
      [1, [1]],
    ],
    error: 'INVALID_REPLICA_ASSIGNMENT',
    because: 'the partitions have different replication factors',
  },
] as {
  assigned: [number, number[]][];
  error: string;
  because: string;
}[])('CreateTopics rejects the replica assignment $assigned: $because', ({ assigned, error }) => {
  const cluster = createClusterOfThree();
  const assignments = assigned.map(([partitionIndex, brokerIds]) => ({ partitionIndex, brokerIds }));

  const [row] = cluster.createTopics([createTopicRequest('test', { numPartitions: -1, replicationFactor: -1, assignments })]);

  expect(row!.errorCode).toBe(error);
});

test('a manual replica assignment is used unchanged, even if its partitions are not in order', () => {
  const cluster = createClusterOfThree();
  const assignments = [
    { partitionIndex: 1, brokerIds: [3, 1] },
    { partitionIndex: 0, brokerIds: [2, 3] },
  ];

  cluster.createTopics([createTopicRequest('test', { numPartitions: -1, replicationFactor: -1, assignments })]);

  expect(cluster.leaders('test')).toEqual([2, 3]);
  expect(cluster.partitions('test').map(({ isr }) => isr)).toEqual([
    [2, 3],
    [3, 1],
  ]);
});

test('a topic that is created without a partition count and a replication factor gets the broker defaults', () => {
  const cluster = new TestCluster({ properties: { 'num.partitions': '4' } }).startBrokers(1);

  const [row] = cluster.createTopics([createTopicRequest('test', { numPartitions: -1, replicationFactor: -1 })]);

  expect(row).toMatchObject({ numPartitions: 4, replicationFactor: 1 });
});

test('the replication factor cannot exceed the number of brokers', () => {
  const cluster = createClusterOfThree();

  cluster.createTopics([createTopicRequest('test', { replicationFactor: 3 })]);

  expect(cluster.partitions('test').map(({ replicas }) => replicas)).toEqual([
    [1, 2, 3],
    [2, 3, 1],
    [3, 1, 2],
  ]);
  expect(cluster.createTopics([createTopicRequest('more', { replicationFactor: 4 })])[0]).toMatchObject({
    errorCode: 'INVALID_REPLICATION_FACTOR',
    errorMessage: expect.stringContaining('only 3 are registered'),
  });
});

test.each([
  { brokers: [1], expected: { replicationFactor: 1, minInsyncReplicas: '1' } },
  { brokers: [1, 2], expected: { replicationFactor: 2, minInsyncReplicas: '1' } },
  { brokers: [1, 2, 3], expected: { replicationFactor: 3, minInsyncReplicas: '2' } },
  { brokers: [1, 2, 3, 4, 5], expected: { replicationFactor: 3, minInsyncReplicas: '2' } },
])('in a cluster with brokers $brokers, the defaults for a new topic are $expected', ({ brokers, expected }) => {
  const cluster = new TestCluster().startBrokers(...brokers);

  const [row] = cluster.createTopics([createTopicRequest('test', { replicationFactor: -1 })]);

  expect(row).toMatchObject({ replicationFactor: expected.replicationFactor });
  expect(row!.configs!.find(({ name }) => name === 'min.insync.replicas')).toMatchObject({
    value: expected.minInsyncReplicas,
    configSource: 5,
  });
  expect(cluster.configs.minInsyncReplicas(cluster.image, 'test', 0)).toBe(Number(expected.minInsyncReplicas));
});

test('the effective min.insync.replicas is at most the replication factor', () => {
  const cluster = createClusterOfThree();
  const configs = [{ name: 'min.insync.replicas', value: '3' }];
  cluster.createTopics([
    createTopicRequest('one', { replicationFactor: 1 }),
    createTopicRequest('three', { replicationFactor: 3, configs }),
  ]);
  cluster.execute({ records: [configRecord(4, '', 'min.insync.replicas', '2')], response: undefined });

  expect(cluster.configs.minInsyncReplicas(cluster.image, 'one', 0)).toBe(1);
  expect(cluster.configs.minInsyncReplicas(cluster.image, 'three', 0)).toBe(3);
});

test('topics cannot be created before at least one broker is unfenced', () => {
  const cluster = new TestCluster();
  cluster.execute(registerBroker(cluster.controller, createRegistration(1), 0));

  expect(cluster.createTopics([createTopicRequest('test')])[0]).toMatchObject({ errorCode: 'INVALID_REPLICATION_FACTOR' });
});

test('CreateTopics with validateOnly returns the same response but creates no topic', () => {
  const cluster = createClusterOfThree();

  const rows = cluster.createTopics([createTopicRequest('test'), createTopicRequest('..')], { validateOnly: true });

  expect(rows.map(({ errorCode }) => errorCode)).toEqual(['NONE', 'INVALID_TOPIC_EXCEPTION']);
  expect(rows[0]).toMatchObject({ topicId: expect.not.stringMatching(zeroUuid), numPartitions: 3 });
  expect(cluster.image.topics.size).toBe(0);
});

test('since version 5, the CreateTopics response contains every config with its source', () => {
  const cluster = createClusterOfThree();
  const configs = [{ name: 'retention.ms', value: '5' }];

  const [row] = cluster.createTopics([createTopicRequest('test', { configs })], { version: 5 });
  const [old] = cluster.createTopics([createTopicRequest('old', { configs })], { version: 4 });

  expect(row!.configs).toHaveLength(topicConfigs.size - topicConfigsHiddenIfUnset.size);
  expect(row!.configs!.find(({ name }) => name === 'retention.ms')).toEqual({
    name: 'retention.ms',
    value: '5',
    readOnly: false,
    configSource: 1,
    isSensitive: false,
  });
  expect(row!.configs!.find(({ name }) => name === 'segment.ms')).toMatchObject({ configSource: 5 });
  expect(old!.configs).toBeNull();
});

test('DeleteTopics deletes topics by name or by id, and returns a result for each topic (M3)', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('a'), createTopicRequest('b'), createTopicRequest('c')]);
  const id = cluster.image.topics.byName('b')!.id;
  const topics = [
    { name: 'a', topicId: zeroUuid },
    { name: null, topicId: id },
    { name: 'missing', topicId: zeroUuid },
    { name: null, topicId: createUuid(1) },
    { name: null, topicId: zeroUuid },
    { name: 'c', topicId: id },
  ];

  const { responses } = cluster.execute(deleteTopics(cluster.controller, { topics, topicNames: [], timeoutMs: 1 }, 6));

  expect(responses.map(({ name, errorCode }) => [name, errorCode])).toEqual([
    ['a', 'NONE'],
    ['b', 'NONE'],
    ['missing', 'UNKNOWN_TOPIC_OR_PARTITION'],
    [null, 'UNKNOWN_TOPIC_ID'],
    [null, 'INVALID_REQUEST'],
    ['c', 'INVALID_REQUEST'],
  ]);
  expect(cluster.image.topics.all().map(({ name }) => name)).toEqual(['c']);
});

test('DeleteTopics does not delete a topic that is in the request both by name and by id', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('a')]);
  const topics = [
    { name: 'a', topicId: zeroUuid },
    { name: null, topicId: cluster.image.topics.byName('a')!.id },
  ];

  const { responses } = cluster.execute(deleteTopics(cluster.controller, { topics, topicNames: [], timeoutMs: 1 }, 6));

  expect(responses).toMatchObject([{ name: 'a', errorCode: 'INVALID_REQUEST' }]);
  expect(cluster.image.topics.size).toBe(1);
});

test('a recreated topic has a new id and none of the configs of the deleted topic (M3)', () => {
  const cluster = createClusterOfThree();
  const [first] = cluster.createTopics([createTopicRequest('a', { configs: [{ name: 'retention.ms', value: '5' }] })]);
  cluster.execute(deleteTopics(cluster.controller, { topics: [], topicNames: ['a'], timeoutMs: 1 }, 5));

  const [second] = cluster.createTopics([createTopicRequest('a')]);

  expect(second!.topicId).not.toBe(first!.topicId);
  expect(cluster.image.configs.of('topic', 'a').size).toBe(0);
});

test('deleting topics is rejected if delete.topic.enable is false', () => {
  const cluster = new TestCluster({ properties: { 'delete.topic.enable': 'false' } }).startBrokers(1);
  cluster.createTopics([createTopicRequest('a')]);

  const { response } = deleteTopics(cluster.controller, { topics: [], topicNames: ['a'], timeoutMs: 1 }, 5);

  expect(response.responses[0]!.errorCode).toBe('TOPIC_DELETION_DISABLED');
});

test('CreatePartitions continues the round-robin assignment of the existing partitions', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('a', { numPartitions: 2 })]);

  const request = { topics: [{ name: 'a', count: 5, assignments: null }], timeoutMs: 1, validateOnly: false };
  const { results } = cluster.execute(createPartitions(cluster.controller, request));

  expect(results).toEqual([{ name: 'a', errorCode: 'NONE', errorMessage: null }]);
  expect(cluster.leaders('a')).toEqual([1, 2, 3, 1, 2]);
});

test('CreatePartitions returns a result for each topic', () => {
  const cluster = createClusterOfThree();
  cluster.createTopics([createTopicRequest('a'), createTopicRequest('b'), createTopicRequest('c')]);
  const topics = [
    { name: 'a', count: 3, assignments: null },
    { name: 'missing', count: 3, assignments: null },
    { name: 'b', count: 4, assignments: [{ brokerIds: [1] }, { brokerIds: [2] }] },
    { name: 'c', count: 4, assignments: [{ brokerIds: [2] }] },
    { name: 'd', count: 20_000, assignments: null },
    { name: 'd', count: 20_000, assignments: null },
  ];

  const { results } = cluster.execute(createPartitions(cluster.controller, { topics, timeoutMs: 1, validateOnly: false }));

  expect(results.map(({ errorCode }) => errorCode)).toEqual([
    'INVALID_PARTITIONS',
    'UNKNOWN_TOPIC_OR_PARTITION',
    'INVALID_REPLICA_ASSIGNMENT',
    'NONE',
    'INVALID_REQUEST',
  ]);
  expect(cluster.leaders('c')).toEqual([1, 2, 3, 2]);
});

test('thousands of topics are created in steps, so that they do not block the event loop', () => {
  const cluster = createClusterOfThree();
  const topics = Array.from({ length: 2_000 }, (_, index) => createTopicRequest(`topic-${index}`, { numPartitions: 1 }));

  const steps = [...createTopics(cluster.controller, { topics, timeoutMs: 1, validateOnly: false }, 7)];

  expect(steps.length).toBeGreaterThan(100);
});

test.each([
  { ignoresCase: false, expected: 'NONE' },
  { ignoresCase: true, expected: 'INVALID_TOPIC_EXCEPTION' },
])(
  'with ignoresCase=$ignoresCase, a topic name that differs from an existing name only in case gets $expected',
  ({ ignoresCase, expected }) => {
    const cluster = new TestCluster({ settings: { nameRules: { ignoresCase, canStore: () => true } } }).startBrokers(1);
    const create = (...names: string[]) => cluster.createTopics(names.map((name) => createTopicRequest(name))).map((row) => row.errorCode);

    expect(create('orders', 'Orders', 'a.b')).toEqual(['NONE', expected, 'NONE']);
    cluster.replaceController();

    expect(create('ORDERS', '__Cluster_Metadata', '__CONSUMER_OFFSETS')).toEqual([expected, expected, expected]);
    expect(create('A_b', '__consumer_offsets')).toEqual(['NONE', 'NONE']);
  },
);

test('a topic is rejected with an explanation if its name is not a valid directory name on the disk', () => {
  const nameRules = { ignoresCase: true, canStore: (name: string) => name !== 'con.x-0' };
  const cluster = new TestCluster({ settings: { nameRules } }).startBrokers(1);

  expect(cluster.createTopics([createTopicRequest('con.x'), createTopicRequest('con')])).toMatchObject([
    { errorCode: 'INVALID_TOPIC_EXCEPTION', errorMessage: expect.stringContaining("Windows reserves 'con'") },
    { errorCode: 'NONE' },
  ]);
});
