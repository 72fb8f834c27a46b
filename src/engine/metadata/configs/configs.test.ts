import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { emptyImage, type MetadataImage } from '../image/image.ts';
import { applyRecords } from '../image/image-builder.ts';
import { brokerConfigs } from './broker-configs.ts';
import { EffectiveConfigs } from './effective-configs.ts';
import { groupConfigs } from './group-configs.ts';
import { validateConfigValue } from './parse.ts';
import { schemaConfigs } from './schema-configs.ts';
import { topicConfigs, topicConfigsHiddenIfUnset } from './topic-configs.ts';
import { checkBrokerProperties, checkChangedConfigs, checkConfig, checkTopicConfigs, findMisspelledBrokerConfig } from './validate.ts';

const resourceTypes = { topic: 2, broker: 4, group: 32 };

function createImageWithConfigs(...configs: readonly ['topic' | 'broker' | 'group', string, string, string][]): MetadataImage {
  return applyRecords(
    configs.map(([resource, resourceName, name, value]) => ({
      name: 'ConfigRecord',
      value: { resourceType: resourceTypes[resource], resourceName, name, value },
    })),
  );
}

function createEffectiveConfigs(properties: Record<string, string> = {}) {
  return new EffectiveConfigs({ nodeId: 1, properties: new Map(Object.entries(properties)) });
}

/** Names, types and defaults from `LogConfig` in Kafka 4.4.0. */
const kafkaTopicConfigs: readonly (readonly [string, string, string])[] = [
  ['cleanup.policy', 'list', 'delete'],
  ['compression.gzip.level', 'int', '-1'],
  ['compression.lz4.level', 'int', '9'],
  ['compression.type', 'string', 'producer'],
  ['compression.zstd.level', 'int', '3'],
  ['delete.retention.ms', 'long', '86400000'],
  ['errors.deadletterqueue.group.enable', 'boolean', 'false'],
  ['file.delete.delay.ms', 'long', '60000'],
  ['flush.messages', 'long', '9223372036854775807'],
  ['flush.ms', 'long', '9223372036854775807'],
  ['follower.replication.throttled.replicas', 'list', ''],
  ['index.interval.bytes', 'int', '4096'],
  ['leader.replication.throttled.replicas', 'list', ''],
  ['local.retention.bytes', 'long', '-2'],
  ['local.retention.ms', 'long', '-2'],
  ['max.compaction.lag.ms', 'long', '9223372036854775807'],
  ['max.decompressed.message.bytes', 'int', '2147483639'],
  ['max.message.bytes', 'int', '1048588'],
  ['message.timestamp.after.max.ms', 'long', '3600000'],
  ['message.timestamp.before.max.ms', 'long', '9223372036854775807'],
  ['message.timestamp.type', 'string', 'CreateTime'],
  ['min.cleanable.dirty.ratio', 'double', '0.5'],
  ['min.compaction.lag.ms', 'long', '0'],
  ['min.insync.replicas', 'int', '1'],
  ['preallocate', 'boolean', 'false'],
  ['remote.copy.lag.bytes', 'long', '-1'],
  ['remote.copy.lag.ms', 'long', '0'],
  ['remote.log.copy.disable', 'boolean', 'false'],
  ['remote.log.delete.on.disable', 'boolean', 'false'],
  ['remote.storage.enable', 'boolean', 'false'],
  ['retention.bytes', 'long', '-1'],
  ['retention.ms', 'long', '604800000'],
  ['segment.bytes', 'int', '1073741824'],
  ['segment.index.bytes', 'int', '10485760'],
  ['segment.jitter.ms', 'long', '0'],
  ['segment.ms', 'long', '604800000'],
  ['unclean.leader.election.enable', 'boolean', 'false'],
];

test('topic configs have the same types and defaults as in Kafka 4.4, except those that Kafka lacks', () => {
  const ours = [...topicConfigs.values()]
    .filter(({ name }) => name !== 'flush.mode' && !topicConfigsHiddenIfUnset.has(name))
    .map(({ name, type, default: value }) => [name, type, value]);

  expect(ours.sort()).toEqual(kafkaTopicConfigs);
});

test('every config has a description and a default that passes validation', () => {
  for (const table of [topicConfigs, brokerConfigs, groupConfigs]) {
    for (const definition of table.values()) {
      if (definition.default !== null) expect(validateConfigValue(definition, definition.default)).toBeUndefined();
      expect(definition.doc).toMatch(/\.$/);
      for (const { broker } of definition.synonyms)
        expect(brokerConfigs.has(broker), `${definition.name} falls back to ${broker}`).toBe(true);
    }
  }
});

test.each([
  ['retention.ms', '-2', 'retention.ms=-2: must be at least -1'],
  ['retention.ms', '7d', 'retention.ms=7d: must be a 64-bit integer, in milliseconds (1 day is 86400000)'],
  ['retention.ms', '9223372036854775808', 'must be a 64-bit integer'],
  ['segment.bytes', '100', 'segment.bytes=100: must be at least 1048576'],
  ['segment.bytes', '2147483648', 'must be an integer from'],
  ['cleanup.policy', 'shred', 'cleanup.policy=shred: must be a list of delete, compact'],
  ['compression.type', 'lzma', 'must be one of'],
  ['preallocate', 'yes', 'preallocate=yes: must be true or false'],
  ['min.cleanable.dirty.ratio', '1.5', 'must be from 0 to 1'],
  ['follower.replication.throttled.replicas', 'all', 'partition:broker'],
  ['no.such.config', '1', 'no.such.config: unknown topic config'],
  ['__proto__', '1', '__proto__: unknown topic config'],
  ['bad\u0007name', '1', 'bad?name: unknown topic config'],
])('%s=%s is rejected with INVALID_CONFIG: %s', (name, value, message) => {
  expect(() => checkTopicConfigs(new Map([[name, value]]))).toThrow(
    expect.objectContaining({ errorName: 'INVALID_CONFIG', message: expect.stringContaining(message) }),
  );
});

test.each([
  ['cleanup.policy', 'compact'],
  ['cleanup.policy', 'compact, delete'],
  ['retention.ms', '-1'],
  ['retention.ms', ' 1000 '],
  ['preallocate', 'TRUE'],
  ['min.cleanable.dirty.ratio', '5e-1'],
  ['leader.replication.throttled.replicas', '0:1,1:2'],
  ['leader.replication.throttled.replicas', '*'],
  ['flush.mode', 'os'],
])('%s=%s is valid', (name, value) => {
  expect(() => checkTopicConfigs(new Map([[name, value]]))).not.toThrow();
});

test('flush.messages is rejected together with flush.mode=os, because flush.messages would have no effect', () => {
  const configs = new Map([
    ['flush.mode', 'os'],
    ['flush.messages', '1'],
  ]);

  expect(() => checkTopicConfigs(configs)).toThrow('flush.messages=1');
});

test('for any text as a config value, checkConfig() either succeeds or throws INVALID_CONFIG', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(...topicConfigs.keys()), fc.string(), (name, value) => {
      try {
        checkConfig('topic', name, value);
      } catch (error) {
        expect(error).toMatchObject({ errorName: 'INVALID_CONFIG' });
      }
    }),
  );
});

test('only dynamic broker configs can be changed while the broker runs', () => {
  expect(() => checkChangedConfigs('broker', new Map([['log.retention.ms', '1000']]), ['log.retention.ms'])).not.toThrow();
  expect(() => checkChangedConfigs('broker', new Map([['num.partitions', '3']]), ['num.partitions'])).toThrow(
    'can only be set when the broker starts',
  );
  expect(() => checkChangedConfigs('broker', new Map([['log.retention.hours', '24']]), ['log.retention.hours'])).toThrow(
    'set log.retention.ms instead',
  );
});

test.each([
  { name: 'num.partition', expected: ['num.partitions'], because: 'it is misspelled' },
  { name: 'num.partitions', expected: [], because: 'it exists' },
  { name: 'replica.fetch.min.bytes', expected: [], because: 'Apache Kafka has it, though it is similar to replica.fetch.max.bytes' },
  { name: 'my.plugin', expected: [], because: 'it may belong to a plugin' },
])('the suggestions for the broker config $name are $expected: $because', ({ name, expected }) => {
  expect(findMisspelledBrokerConfig(name).slice(0, 1)).toEqual(expected);
});

test('invalid config values are rejected at broker startup, but unknown config names only cause a warning', () => {
  expect(
    checkBrokerProperties(
      new Map([
        ['num.partitions', '3'],
        ['my.plugin', 'x'],
        ['ssl.provider', 'x'],
        ['listener.name.internal.ssl.keystore.type', 'PKCS12'],
        ['listener.name.internal.ssl.provider', 'x'],
      ]),
      [{ name: 'INTERNAL', protocol: 'SSL' }],
    ),
  ).toEqual([
    'ignoring unknown broker setting my.plugin: check the spelling',
    'ignoring broker setting ssl.provider: TLS is provided by Node.js, not by Java. The other ssl.* settings still decide which certificates and ciphers are valid.',
    'ignoring broker setting listener.name.internal.ssl.provider: TLS is provided by Node.js, not by Java. The other ssl.* settings still decide which certificates and ciphers are valid.',
  ]);
  expect(() => checkBrokerProperties(new Map([['num.partitions', '0']]), [])).toThrow('num.partitions=0: must be at least 1');
  expect(() => checkBrokerProperties(new Map([['listener.name.internal.ssl.client.auth', 'yes']]), [])).toThrow(
    'listener.name.internal.ssl.client.auth=yes: must be one of none, requested, required',
  );
});

test.each([
  { properties: { 'group.consumer.session.timeout.ms': '45' }, message: 'must be at least group.consumer.min.session.timeout.ms, 45000' },
  { properties: { 'group.consumer.heartbeat.interval.ms': '20000' }, message: 'must be at most group.consumer.max.heartbeat.interval.ms' },
  {
    properties: { 'group.consumer.min.session.timeout.ms': '1', 'group.consumer.session.timeout.ms': '5000' },
    message: 'group.consumer.session.timeout.ms=5000: must be more than group.consumer.heartbeat.interval.ms, 5000',
  },
])('a broker refuses to start with the invalid consumer group configs $properties', ({ properties, message }) => {
  expect(() => checkBrokerProperties(new Map(Object.entries(properties)), [])).toThrow(message);
});

test('a group config that is not set for the group has the value of the corresponding broker config', () => {
  const configs = createEffectiveConfigs({ 'group.consumer.session.timeout.ms': '50000' });

  const described = configs.describeResource(emptyImage, 'group', 'readers');

  expect(described.find(({ name }) => name === 'consumer.session.timeout.ms')).toMatchObject({ value: '50000', source: 'static' });
});

test('a topic config takes precedence over per-broker configs, cluster-wide configs and startup properties', () => {
  const places: ['topic' | 'broker', string, string, string][] = [
    ['topic', 'orders', 'retention.ms', '1'],
    ['broker', '1', 'log.retention.ms', '2'],
    ['broker', '', 'log.retention.ms', '3'],
  ];
  const configs = createEffectiveConfigs({ 'log.retention.minutes': '1', 'log.retention.hours': '2' });

  const values = places.map((_, index) => configs.topic(createImageWithConfigs(...places.slice(index)), 'orders', 'retention.ms'));

  expect(values).toEqual([1, 2, 3]);
  expect(configs.topic(emptyImage, 'orders', 'retention.ms')).toBe(60000);
  expect(createEffectiveConfigs({ 'log.retention.hours': '2' }).topic(emptyImage, 'orders', 'retention.ms')).toBe(7200000);
  expect(createEffectiveConfigs().topic(emptyImage, 'orders', 'retention.ms')).toBe(604800000);
  expect(createEffectiveConfigs({ 'log.retention.hours': '-1' }).topic(emptyImage, 'orders', 'retention.ms')).toBe(-1);
});

test('configs that are set for another broker have no effect on this broker', () => {
  expect(createEffectiveConfigs().topic(createImageWithConfigs(['broker', '2', 'log.retention.ms', '5']), 'orders', 'retention.ms')).toBe(
    604800000,
  );
});

test('DescribeConfigs returns a schema registry config of a topic only while the config is set', () => {
  const image = createImageWithConfigs(['topic', 'orders', 'value.payload.validation', 'TRUE']);

  const described = createEffectiveConfigs().describeTopic(image, 'orders');

  expect(described.filter(({ name }) => schemaConfigs.has(name))).toMatchObject([{ name: 'value.payload.validation', value: 'true' }]);
});

test('DescribeConfigs for a topic returns each config once, with its source and its synonyms in order of precedence', () => {
  const image = createImageWithConfigs(['topic', 'orders', 'retention.ms', '1'], ['broker', '', 'log.retention.ms', '3']);

  const described = createEffectiveConfigs({ 'log.retention.minutes': '1' }).describeTopic(image, 'orders');

  expect(described.map(({ name }) => name)).toEqual([...topicConfigs.keys()].filter((name) => !topicConfigsHiddenIfUnset.has(name)).sort());
  expect(described.find(({ name }) => name === 'retention.ms')).toMatchObject({
    value: '1',
    source: 'topic',
    type: 'long',
    readOnly: false,
    synonyms: [
      { name: 'retention.ms', value: '1', source: 'topic' },
      { name: 'log.retention.ms', value: '3', source: 'dynamic-default-broker' },
      { name: 'log.retention.minutes', value: '1', source: 'static' },
      { name: 'log.retention.hours', value: '168', source: 'default' },
    ],
  });
  expect(described.find(({ name }) => name === 'segment.bytes')).toMatchObject({
    source: 'default',
    synonyms: [{ name: 'log.segment.bytes', source: 'default' }],
  });
});

test.each(
  [...topicConfigs.values()].flatMap(({ name, synonyms }) =>
    synonyms.filter(({ factor }) => factor > 1).map((each) => ({ name, ...each })),
  ),
)('DescribeConfigs returns $name in milliseconds, and its synonym $broker in its own unit', ({ name, broker, factor }) => {
  const described = createEffectiveConfigs({ [broker]: '3' }).describeTopic(emptyImage, 'orders');

  const { value, synonyms } = described.find((config) => config.name === name)!;
  expect([value, synonyms[0]]).toEqual([String(3 * factor), { name: broker, value: '3', source: 'static' }]);
});

test('DescribeConfigs for a broker marks a config as read-only only if it cannot change at runtime', () => {
  const described = createEffectiveConfigs({ 'num.partitions': '4' }).describeBroker(
    createImageWithConfigs(['broker', '1', 'log.segment.bytes', '2000000']),
    '1',
  );

  expect(described.find(({ name }) => name === 'num.partitions')).toMatchObject({ value: '4', source: 'static', readOnly: true });
  expect(described.find(({ name }) => name === 'log.segment.bytes')).toMatchObject({
    value: '2000000',
    source: 'dynamic-broker',
    readOnly: false,
  });
});

test('DescribeConfigs for all brokers returns only the configs that are set for all brokers', () => {
  const described = createEffectiveConfigs().describeBroker(createImageWithConfigs(['broker', '', 'log.segment.bytes', '2000000']), '');

  expect(described).toMatchObject([{ name: 'log.segment.bytes', source: 'dynamic-default-broker' }]);
});

test('logConfig() returns the configs of a topic as parsed values', () => {
  const image = createImageWithConfigs(
    ['topic', 'orders', 'cleanup.policy', 'compact,delete'],
    ['topic', 'orders', 'flush.mode', 'os'],
    ['topic', 'orders', 'segment.bytes', '2000000'],
  );

  const config = createEffectiveConfigs().logConfig(image, 'orders');

  expect(config).toMatchObject({
    cleanupPolicy: ['compact', 'delete'],
    flush: 'os',
    segmentBytes: 2_000_000,
    messageTimestampBeforeMaxMs: 2n ** 63n - 1n,
  });
});

test('a ticket secret may end with a line break, as in a Kubernetes Secret that was made from a file', () => {
  const check = (secret: string) => () => checkBrokerProperties(new Map([['http.ticket.secret', secret]]), []);

  expect(check('0123456789abcdef\n')).not.toThrow();
  expect(check('short\n')).toThrow('at least 16 characters');
});

test.each([
  ['true', true],
  ['TRUE', true],
  [' True ', true],
  ['FALSE', false],
])('the boolean broker config value "%s" is read as %s', (value, expected) => {
  const name = 'controller.quorum.formation.require.all';

  expect(createEffectiveConfigs({ [name]: value }).broker(emptyImage, name)).toBe(expected);
});

test.each([
  ['zookeeper.connect', 'Brokers do not use ZooKeeper'],
  ['zookeeper.session.timeout.ms', 'Brokers do not use ZooKeeper'],
  ['reserved.broker.max.id', 'Set node.id'],
  ['advertised.host.name', 'Set listeners and advertised.listeners'],
  ['log.message.format.version', 'Apache Kafka has removed it'],
  ['control.plane.listener.name', 'Apache Kafka has removed it'],
  ['confluent.license.topic.replication.factor', 'Confluent Platform'],
  ['config.providers.file.class', 'Config providers are not supported'],
  ['rsm.config.storage.root', 'Tiered storage is built in'],
  ['max.request.size', 'a setting of clients'],
])('the setting %s is not called misspelled, and its warning says: %s', (name, reason) => {
  expect(checkBrokerProperties(new Map([[name, '1']]), [])).toEqual([expect.stringContaining(reason)]);
  expect(findMisspelledBrokerConfig(name)).toEqual([]);
});

test.each([
  ['retention.ms', 'It is a setting of topics. For all topics, set log.retention.ms.'],
  ['max.message.bytes', 'It is a setting of topics. For all topics, set message.max.bytes.'],
  ['confluent.value.schema.validation', 'It is a setting of topics.'],
])('the warning for the topic setting %s on a broker says: %s', (name, reason) => {
  expect(checkBrokerProperties(new Map([[name, '1']]), [])).toEqual([`ignoring broker setting ${name}: ${reason}`]);
});
