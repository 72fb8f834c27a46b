import { expect, test } from 'vitest';
import { goalRecords, readGoals } from '../configs/goals.ts';
import { alterConfigs, incrementalAlterConfigs } from './alter-configs.ts';
import { createTopicRequest, TestCluster } from './testing.ts';

const [set, remove, append, subtract] = [0, 1, 2, 3] as const;
const [topicType, brokerType, loggerType, metricsType, groupType] = [2, 4, 8, 16, 32] as const;
type ConfigOperation = readonly [name: string, operation: number, value: string | null];

function createClusterWithTopic() {
  const cluster = new TestCluster().startBrokers(1, 2);
  cluster.createTopics([createTopicRequest('orders', { configs: [{ name: 'retention.ms', value: '5' }] })]);
  return cluster;
}

function changeConfigs(
  cluster: TestCluster,
  resourceType: number,
  resourceName: string,
  entries: readonly ConfigOperation[],
  validateOnly = false,
) {
  const configs = entries.map(([name, configOperation, value]) => ({ name, configOperation, value }));
  const request = { resources: [{ resourceType, resourceName, configs }], validateOnly };
  return cluster.execute(incrementalAlterConfigs(cluster.controller, request)).responses[0]!;
}

function configsOf(cluster: TestCluster, resource: 'topic' | 'broker' | 'group' = 'topic', name = 'orders') {
  return Object.fromEntries(cluster.image.configs.of(resource, name));
}

test('IncrementalAlterConfigs sets and deletes configs, and does not change other configs', () => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, topicType, 'orders', [['segment.ms', set, '7']]).errorCode).toBe('NONE');
  expect(configsOf(cluster)).toEqual({ 'retention.ms': '5', 'segment.ms': '7' });
  changeConfigs(cluster, topicType, 'orders', [['retention.ms', remove, null]]);

  expect(configsOf(cluster)).toEqual({ 'segment.ms': '7' });
});

test('a client cannot set goal configs copied from another cluster, and AlterConfigs keeps goals that the request omits', () => {
  const cluster = createClusterWithTopic();
  cluster.execute({ records: goalRecords(cluster.image, { retiring: [2] }), response: undefined });
  const resources = [{ resourceType: brokerType, resourceName: '', configs: [{ name: 'log.retention.ms', value: '5' }] }];

  const copied = changeConfigs(cluster, brokerType, '', [['cluster.goal.retiring.brokers', set, '1']]);
  const replaced = cluster.execute(alterConfigs(cluster.controller, { resources, validateOnly: false })).responses[0]!;

  expect([copied.errorCode, replaced.errorCode]).toEqual(['INVALID_CONFIG', 'NONE']);
  expect(readGoals(cluster.image).retiring).toEqual([2]);
});

test('AlterConfigs keeps the list of users that init files have declared, so that a removed user is not created again', () => {
  const cluster = createClusterWithTopic();
  changeConfigs(cluster, brokerType, '', [['cluster.init.users', append, 'hash']]);
  const resources = [{ resourceType: brokerType, resourceName: '', configs: [] }];

  cluster.execute(alterConfigs(cluster.controller, { resources, validateOnly: false }));

  expect(cluster.image.configs.of('broker', '').get('cluster.init.users')).toBe('hash');
});

test('min.insync.replicas can be set for a topic or for all brokers, but not for a single broker (P4)', () => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, brokerType, '1', [['min.insync.replicas', set, '2']]).errorCode).toBe('INVALID_CONFIG');
  expect(changeConfigs(cluster, brokerType, '', [['min.insync.replicas', set, '2']]).errorCode).toBe('NONE');
});

test('a min.insync.replicas above the replication factor is stored with a warning, and is capped at the replication factor', () => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, topicType, 'orders', [['min.insync.replicas', set, '2']]).errorCode).toBe('NONE');
  expect(changeConfigs(cluster, topicType, 'orders', [['segment.ms', set, '7']]).errorCode).toBe('NONE');

  expect(configsOf(cluster)).toMatchObject({ 'min.insync.replicas': '2' });
  expect(cluster.configs.minInsyncReplicas(cluster.image, 'orders', 0)).toBe(1);
  expect(cluster.warnings).toMatchObject([{ fields: { topic: 'orders', minInsyncReplicas: 2, replicationFactor: 1 } }]);
});

test.each([
  { name: 'sasl.kerberos.min.time.before.relogin', shown: '58000', reason: 'Kerberos is not supported' },
  { name: 'listener.name.plaintext.max.connections.per.ip', shown: '58000', reason: 'one listener' },
  { name: 'listener.name.outside.max.connections', shown: '58000', reason: 'no listener outside' },
  { name: 'log.retension.ms', shown: null, reason: 'Did you mean log.retention.ms' },
  { name: 'plugin.password', shown: null, reason: 'unknown broker config' },
])('the broker config $name is stored, its warning omits the value, and DescribeConfigs returns $shown', ({ name, shown, reason }) => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, brokerType, '1', [[name, set, '58000']]).errorCode).toBe('NONE');

  expect(cluster.warnings).toMatchObject([{ fields: { config: name, reason: expect.stringContaining(reason) } }]);
  expect(JSON.stringify(cluster.warnings)).not.toContain('58000');
  const described = cluster.configs.describeBroker(cluster.image, '1').find((config) => config.name === name);
  expect(described).toMatchObject({ value: shown, sensitive: shown === null, synonyms: [{ value: shown }] });
});

test("if a topic does not set a list config, APPEND adds elements to the config's default value", () => {
  const cluster = createClusterWithTopic();

  changeConfigs(cluster, topicType, 'orders', [['cleanup.policy', append, 'compact,delete']]);
  expect(configsOf(cluster)).toMatchObject({ 'cleanup.policy': 'delete,compact' });
  changeConfigs(cluster, topicType, 'orders', [['cleanup.policy', subtract, 'delete']]);

  expect(configsOf(cluster)).toMatchObject({ 'cleanup.policy': 'compact' });
});

test('if a config value is invalid, all config changes of this topic are rejected, but not the changes of other topics', () => {
  const cluster = createClusterWithTopic();
  cluster.createTopics([createTopicRequest('other')]);
  const entry = (name: string, value: string) => ({ name, configOperation: set, value });
  const resources = [
    { resourceType: topicType, resourceName: 'orders', configs: [entry('segment.ms', '7'), entry('retention.ms', 'x')] },
    { resourceType: topicType, resourceName: 'other', configs: [entry('segment.ms', '8')] },
  ];

  const { responses } = cluster.execute(incrementalAlterConfigs(cluster.controller, { resources, validateOnly: false }));

  expect(responses.map(({ errorCode }) => errorCode)).toEqual(['INVALID_CONFIG', 'NONE']);
  expect(configsOf(cluster)).toEqual({ 'retention.ms': '5' });
  expect(configsOf(cluster, 'topic', 'other')).toEqual({ 'segment.ms': '8' });
});

test('IncrementalAlterConfigs sets a config of a node that is only a controller', () => {
  const cluster = new TestCluster({ settings: { isVoter: (id) => id === 9 } });

  expect(changeConfigs(cluster, brokerType, '9', [['max.connections', set, '100']]).errorCode).toBe('NONE');
  expect(changeConfigs(cluster, brokerType, '8', [['max.connections', set, '100']]).errorCode).toBe('INVALID_REQUEST');
});

test('IncrementalAlterConfigs with validateOnly changes nothing', () => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, topicType, 'orders', [['segment.ms', set, '7']], true).errorCode).toBe('NONE');
  expect(configsOf(cluster)).toEqual({ 'retention.ms': '5' });
});

test.each([
  [topicType, 'missing', [['retention.ms', set, '1']], 'UNKNOWN_TOPIC_OR_PARTITION'],
  [topicType, '..', [['retention.ms', set, '1']], 'INVALID_TOPIC_EXCEPTION'],
  [topicType, 'orders', [['retention.ms', set, null]], 'INVALID_REQUEST'],
  [topicType, 'orders', [['retention.ms', append, '1']], 'INVALID_CONFIG'],
  [topicType, 'orders', [['retention.ms', 4, '1']], 'INVALID_REQUEST'],
  [
    topicType,
    'orders',
    [
      ['retention.ms', set, '1'],
      ['retention.ms', remove, null],
    ],
    'INVALID_REQUEST',
  ],
  [topicType, 'orders', [['__proto__', set, '2']], 'INVALID_CONFIG'],
  [brokerType, '7', [['log.retention.ms', set, '1']], 'INVALID_REQUEST'],
  [brokerType, '01', [['log.retention.ms', set, '1']], 'INVALID_REQUEST'],
  [brokerType, 'one', [['log.retention.ms', set, '1']], 'INVALID_REQUEST'],
  [brokerType, '1', [['num.partitions', set, '1']], 'INVALID_REQUEST'],
  [brokerType, '1', [['queued.max.requests', set, '1']], 'INVALID_REQUEST'],
  [brokerType, '1', [['listener.name.outside.ssl.client.auth', set, 'none']], 'INVALID_REQUEST'],
  [groupType, '', [['consumer.session.timeout.ms', set, '1']], 'INVALID_REQUEST'],
  [loggerType, '1', [['kafka', set, 'DEBUG']], 'INVALID_REQUEST'],
  [metricsType, 'm', [['interval.ms', set, '1']], 'INVALID_CONFIG'],
  [metricsType, '', [['interval.ms', set, '1000']], 'INVALID_REQUEST'],
  [
    topicType,
    'orders',
    [
      ['min.compaction.lag.ms', set, '50'],
      ['max.compaction.lag.ms', set, '5'],
    ],
    'INVALID_CONFIG',
  ],
] as const)('IncrementalAlterConfigs for resource type %i, name "%s" and changes %j fails with %s', (type, name, entries, error) => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, type, name, entries)).toMatchObject({
    errorCode: error,
    errorMessage: expect.any(String),
    resourceType: type,
    resourceName: name,
  });
});

test('configs can be set for a broker, for all brokers and for a group', () => {
  const cluster = createClusterWithTopic();

  expect(changeConfigs(cluster, brokerType, '1', [['log.retention.ms', set, '1']]).errorCode).toBe('NONE');
  expect(changeConfigs(cluster, brokerType, '', [['log.retention.ms', set, '2']]).errorCode).toBe('NONE');
  expect(changeConfigs(cluster, groupType, 'readers', [['consumer.session.timeout.ms', set, '50000']]).errorCode).toBe('NONE');

  expect(configsOf(cluster, 'broker', '1')).toEqual({ 'log.retention.ms': '1' });
  expect(configsOf(cluster, 'broker', '')).toEqual({ 'log.retention.ms': '2' });
  expect(configsOf(cluster, 'group', 'readers')).toEqual({ 'consumer.session.timeout.ms': '50000' });
});

test.each([
  ['consumer.session.timeout.ms', '45', 'consumer.session.timeout.ms=45: must be at least group.consumer.min.session.timeout.ms, 45000'],
  ['consumer.session.timeout.ms', '60001', 'must be at most group.consumer.max.session.timeout.ms, 60000'],
  ['consumer.heartbeat.interval.ms', '100', 'must be at least group.consumer.min.heartbeat.interval.ms, 5000'],
  ['share.record.lock.duration.ms', '1000', 'must be at least group.share.min.record.lock.duration.ms, 15000'],
  ['share.delivery.count.limit', '11', 'must be at most group.share.max.delivery.count.limit, 10'],
  ['streams.num.standby.replicas', '9', 'must be at most group.streams.max.standby.replicas, 2'],
])('the group config %s=%s is rejected: %s', (name, value, message) => {
  const response = changeConfigs(createClusterWithTopic(), groupType, 'readers', [[name, set, value]]);

  expect(response).toMatchObject({ errorCode: 'INVALID_CONFIG', errorMessage: expect.stringContaining(message) });
});

test('IncrementalAlterConfigs rejects a topic that is in the request twice', () => {
  const cluster = createClusterWithTopic();
  const resource = { resourceType: topicType, resourceName: 'orders', configs: [] };

  const { responses } = cluster.execute(
    incrementalAlterConfigs(cluster.controller, { resources: [resource, resource], validateOnly: false }),
  );

  expect(responses.map(({ errorCode }) => errorCode)).toEqual(['INVALID_REQUEST', 'INVALID_REQUEST']);
});

test('AlterConfigs rejects a config that is in the request twice, and changes nothing', () => {
  const cluster = createClusterWithTopic();
  const configs = ['1', '2'].map((value) => ({ name: 'retention.ms', value }));
  const request = { resources: [{ resourceType: topicType, resourceName: 'orders', configs }], validateOnly: false };

  const { responses } = cluster.execute(alterConfigs(cluster.controller, request));

  expect(responses).toMatchObject([{ errorCode: 'INVALID_REQUEST', errorMessage: expect.stringContaining('retention.ms') }]);
  expect(configsOf(cluster)).toEqual({ 'retention.ms': '5' });
});

test('AlterConfigs sets the topic configs in the request, and resets all other configs of the topic to their defaults', () => {
  const cluster = createClusterWithTopic();
  const resources = [{ resourceType: topicType, resourceName: 'orders', configs: [{ name: 'segment.ms', value: '7' }] }];

  cluster.execute(alterConfigs(cluster.controller, { resources, validateOnly: false }));

  expect(configsOf(cluster)).toEqual({ 'segment.ms': '7' });
});

test('setting a config to its current value writes no metadata record', () => {
  const cluster = createClusterWithTopic();
  const records = cluster.records.length;

  changeConfigs(cluster, topicType, 'orders', [['retention.ms', set, '5']]);

  expect(cluster.records).toHaveLength(records);
});

test('the configs of thousands of topics are changed in steps, so that they do not block the event loop', () => {
  const cluster = new TestCluster().startBrokers(1, 2);
  const names = Array.from({ length: 500 }, (_, index) => `topic-${index}`);
  cluster.createTopics(names.map((name) => createTopicRequest(name, { numPartitions: 10, replicationFactor: 2 })));
  const configs = [{ name: 'min.insync.replicas', configOperation: set, value: '2' }];
  const resources = names.map((resourceName) => ({ resourceType: topicType, resourceName, configs }));

  const steps = [...incrementalAlterConfigs(cluster.controller, { resources, validateOnly: false })];

  // Half of the steps are for the partitions that the new value of min.insync.replicas may change.
  expect(steps.length).toBeGreaterThan(90);
});
