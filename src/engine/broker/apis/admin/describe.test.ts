import { describe, expect, test, vi } from 'vitest';
import { configRecord, partitionChangeRecord, replicatedTopicRecords, topicRecords } from '#metadata/testing.ts';
import { deleteRecords } from '#protocol/apis/delete-records.ts';
import { describeCluster } from '#protocol/apis/describe-cluster.ts';
import { describeConfigs } from '#protocol/apis/describe-configs.ts';
import { describeLogDirs } from '#protocol/apis/describe-log-dirs.ts';
import { describeProducers } from '#protocol/apis/describe-producers.ts';
import { type DescribeTopicPartitionsResponse, describeTopicPartitions } from '#protocol/apis/describe-topic-partitions.ts';
import { appendTo } from '#replication/testing.ts';
import { billsId, buildBatch, clusterId, ordersId, TestBroker } from '../../testing.ts';

async function startWithOrdersTopic(leaders: readonly number[] = [1]): Promise<TestBroker> {
  const broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId, leaders);
  return broker;
}

describe('DescribeCluster', () => {
  test.each([0, 1, 2])('DescribeCluster v%i returns the unfenced brokers', async (version) => {
    const broker = await startWithOrdersTopic();

    const response = await broker.send(describeCluster, version, { includeClusterAuthorizedOperations: false });

    expect(response).toMatchObject({ errorCode: 'NONE', clusterId, controllerId: 2, endpointType: 1 });
    expect(response.brokers.map(({ brokerId, port, rack, isFenced }) => [brokerId, port, rack, isFenced])).toEqual([
      [1, 8080, null, false],
      [2, 8081, 'b', false],
    ]);
  });

  test('DescribeCluster returns fenced brokers too if includeFencedBrokers is set', async () => {
    const broker = await startWithOrdersTopic();

    const { brokers } = await broker.send(describeCluster, 2, { includeClusterAuthorizedOperations: false, includeFencedBrokers: true });

    expect(brokers.map(({ brokerId, isFenced }) => [brokerId, isFenced])).toEqual([
      [1, false],
      [2, false],
      [3, true],
    ]);
  });

  test('DescribeCluster for controllers returns the voters, including those that are not brokers', async () => {
    const voters = [1, 9].map((id) => ({ id, address: { host: 'controller', port: 9090 + id } }));
    const broker = await TestBroker.start({ raft: { voters } });
    broker.controllerId = 9;

    expect(await broker.send(describeCluster, 1, { includeClusterAuthorizedOperations: false, endpointType: 2 })).toMatchObject({
      controllerId: 9,
      brokers: [
        { brokerId: 1, port: 8080 },
        { brokerId: 9, port: 9099 },
      ],
    });
  });

  test.each([
    { endpointType: 2, expected: 'MISMATCHED_ENDPOINT_TYPE' },
    { endpointType: 3, expected: 'UNSUPPORTED_ENDPOINT_TYPE' },
  ])(
    'DescribeCluster for endpoint type $endpointType returns $expected on a node that is only a broker',
    async ({ endpointType, expected }) => {
      const broker = await TestBroker.start({ properties: { 'process.roles': 'broker' } });

      expect((await broker.send(describeCluster, 1, { includeClusterAuthorizedOperations: false, endpointType })).errorCode).toBe(expected);
    },
  );
});

describe('DescribeTopicPartitions', () => {
  async function withThree(): Promise<TestBroker> {
    const broker = await TestBroker.start();
    broker.commitMetadata(
      ...topicRecords('b', ordersId, [1, 2, 1]),
      ...topicRecords('a', billsId, [1, -1]),
      ...topicRecords('c', 'Y2NjY2NjY2NjY2NjY2NjYw', [2]),
    );
    await broker.waitUntilApplied();
    return broker;
  }

  test('DescribeTopicPartitions returns all partitions in pages, sorted by topic name and without duplicates', async () => {
    const broker = await withThree();
    const pages: string[][] = [];
    let cursor: DescribeTopicPartitionsResponse['nextCursor'] = null;
    do {
      const response: DescribeTopicPartitionsResponse = await broker.send(describeTopicPartitions, 0, {
        topics: [],
        responsePartitionLimit: 2,
        cursor,
      });
      pages.push(response.topics.flatMap(({ name, partitions }) => partitions.map(({ partitionIndex }) => `${name}-${partitionIndex}`)));
      cursor = response.nextCursor;
    } while (cursor !== null);

    expect(pages).toEqual([
      ['a-0', 'a-1'],
      ['b-0', 'b-1'],
      ['b-2', 'c-0'],
    ]);
  });

  test('DescribeTopicPartitions returns each requested topic once, and an error for a missing topic', async () => {
    const broker = await withThree();
    const topics = ['missing', 'a', 'a', '..'].map((name) => ({ name }));

    const response = await broker.send(describeTopicPartitions, 0, { topics, responsePartitionLimit: 2000, cursor: null });

    expect(response.topics.map(({ name, errorCode }) => [name, errorCode])).toEqual([
      ['..', 'INVALID_TOPIC_EXCEPTION'],
      ['a', 'NONE'],
      ['missing', 'UNKNOWN_TOPIC_OR_PARTITION'],
    ]);
    expect(response.topics[1]!.partitions.map(({ leaderId, errorCode }) => [leaderId, errorCode])).toEqual([
      [1, 'NONE'],
      [-1, 'LEADER_NOT_AVAILABLE'],
    ]);
    expect(response.nextCursor).toBeNull();
  });

  test.each([
    { responsePartitionLimit: 0, cursor: null, expected: ['a-0'], because: 'a page has at least one partition' },
    { responsePartitionLimit: -1, cursor: null, expected: ['a-0'], because: 'a page has at least one partition' },
    {
      responsePartitionLimit: 9,
      cursor: { topicName: 'aa', partitionIndex: 1 },
      expected: ['b-0', 'b-1', 'b-2', 'c-0'],
      because: 'its topic does not exist',
    },
    {
      responsePartitionLimit: 9,
      cursor: { topicName: 'b', partitionIndex: 99 },
      expected: ['c-0'],
      because: 'partition b-99 does not exist',
    },
  ])(
    'DescribeTopicPartitions with limit $responsePartitionLimit and cursor $cursor returns $expected: $because',
    async ({ responsePartitionLimit, cursor, expected }) => {
      const broker = await withThree();

      const { topics } = await broker.send(describeTopicPartitions, 0, { topics: [], responsePartitionLimit, cursor });

      expect(topics.flatMap(({ name, partitions }) => partitions.map(({ partitionIndex }) => `${name}-${partitionIndex}`))).toEqual(
        expected,
      );
    },
  );

  test('DescribeTopicPartitions rejects a cursor with a negative partition index', async () => {
    const broker = await withThree();
    const cursor = { topicName: 'a', partitionIndex: -2 };

    const { topics } = await broker.send(describeTopicPartitions, 0, { topics: [{ name: 'a' }], responsePartitionLimit: 9, cursor });

    expect(topics).toMatchObject([{ name: 'a', errorCode: 'INVALID_REQUEST', partitions: [] }]);
  });
});

describe('DescribeConfigs', () => {
  test.each([
    { resourceType: 4, resourceName: '1', name: 'leader.replication.throttled.rate' },
    { resourceType: 32, resourceName: 'readers', name: 'streams.task.offset.interval.ms' },
  ])('DescribeConfigs returns $name only while it is set', async ({ resourceType, resourceName, name }) => {
    const broker = await TestBroker.start();
    const describeAfter = async (value: string | null) => {
      broker.commitMetadata(configRecord(resourceType, resourceName, name, value));
      const { results } = await broker.send(describeConfigs, 4, { resources: [{ resourceType, resourceName, configurationKeys: [name] }] });
      return results[0]!.configs;
    };

    expect(await describeAfter('45000')).toMatchObject([{ value: '45000', readOnly: false }]);
    expect(await describeAfter(null)).toEqual([]);
  });

  test('DescribeConfigs lists no default values among the synonyms of a client metrics subscription', async () => {
    const broker = await TestBroker.start();
    broker.commitMetadata(configRecord(16, 'app', 'metrics', '*'));

    const resources = [{ resourceType: 16, resourceName: 'app', configurationKeys: null }];
    const { results } = await broker.send(describeConfigs, 4, { resources, includeSynonyms: true });

    expect(results[0]!.configs.flatMap(({ synonyms }) => synonyms)).toEqual([{ name: 'metrics', value: '*', source: 7 }]);
  });

  test.each([1, 2, 3, 4])('DescribeConfigs v%i returns all topic configs with their sources', async (version) => {
    const broker = await startWithOrdersTopic();
    broker.commitMetadata(configRecord(2, 'orders', 'retention.ms', '1000'));

    const { results } = await broker.send(describeConfigs, version, {
      resources: [{ resourceType: 2, resourceName: 'orders', configurationKeys: null }],
      includeSynonyms: true,
    });

    expect(results).toMatchObject([{ errorCode: 'NONE', resourceType: 2, resourceName: 'orders' }]);
    const byName = new Map(results[0]!.configs.map((found) => [found.name, found]));
    expect(byName.get('retention.ms')).toMatchObject({ value: '1000', configSource: 1, readOnly: false, isSensitive: false });
    expect(byName.get('retention.ms')!.synonyms.length).toBeGreaterThan(1);
    expect(byName.get('cleanup.policy')).toMatchObject({ value: 'delete', configSource: 5 });
    expect(byName.get('cleanup.policy')!.configType).toBe(version >= 3 ? 7 : 0);
    expect(byName.size).toBeGreaterThan(20);
  });

  test.each([
    { type: 2, name: 'missing', expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { type: 2, name: '..', expected: 'INVALID_TOPIC_EXCEPTION' },
    { type: 4, name: '1', expected: 'NONE' },
    { type: 4, name: '', expected: 'NONE' },
    { type: 4, name: '2', expected: 'INVALID_REQUEST' },
    { type: 4, name: 'x', expected: 'INVALID_REQUEST' },
    { type: 32, name: 'a-group', expected: 'NONE' },
    { type: 32, name: '', expected: 'INVALID_REQUEST' },
    { type: 16, name: 'a-subscription', expected: 'NONE' },
    { type: 16, name: '', expected: 'INVALID_REQUEST' },
    { type: 8, name: '1', expected: 'NONE' },
    { type: 8, name: '2', expected: 'INVALID_REQUEST' },
    { type: -1, name: '1', expected: 'INVALID_REQUEST' },
  ])('DescribeConfigs for resource "$name" of type $type returns $expected', async ({ type, name, expected }) => {
    const broker = await startWithOrdersTopic();
    const resources = [{ resourceType: type, resourceName: name, configurationKeys: null }];

    expect((await broker.send(describeConfigs, 4, { resources, includeDocumentation: true })).results).toMatchObject([
      { errorCode: expected, resourceType: type, resourceName: name },
    ]);
    expect(broker.lines).toEqual([]);
  });

  test.each([
    { name: 'preallocate', stored: ' TRUE ', expected: 'true' },
    { name: 'cleanup.policy', stored: 'compact, delete', expected: 'compact,delete' },
    { name: 'retention.ms', stored: ' 1000 ', expected: '1000' },
  ])('DescribeConfigs returns "$expected" if $name was set to "$stored"', async ({ name, stored, expected }) => {
    const broker = await startWithOrdersTopic();
    broker.commitMetadata(configRecord(2, 'orders', name, stored));

    const resources = [{ resourceType: 2, resourceName: 'orders', configurationKeys: [name] }];
    const { results } = await broker.send(describeConfigs, 4, { resources });

    expect(results[0]!.configs.map(({ value }) => value)).toEqual([expected]);
  });

  test('DescribeConfigs rejects a request for more than 10,000 groups, whose response would use up the memory', async () => {
    const broker = await startWithOrdersTopic();
    const resources = Array.from({ length: 10_001 }, (_, index) => ({
      resourceType: 32,
      resourceName: `g${index}`,
      configurationKeys: null,
    }));

    const { results } = await broker.send(describeConfigs, 4, { resources, includeSynonyms: true, includeDocumentation: true });

    expect(new Set(results.map(({ errorCode }) => errorCode))).toEqual(new Set(['INVALID_REQUEST']));
  });

  test('DescribeConfigs returns only the requested configs, and each requested resource only once', async () => {
    const broker = await startWithOrdersTopic();
    const resource = { resourceType: 2, resourceName: 'orders', configurationKeys: ['retention.ms', 'no.such.key'] };

    const { results } = await broker.send(describeConfigs, 4, { resources: [resource, resource, resource] });

    expect(results.map(({ configs }) => configs.map(({ name }) => name))).toEqual([['retention.ms']]);
  });
});

describe('DescribeLogDirs', () => {
  test.each([1, 2, 3, 4, 5])('DescribeLogDirs v%i returns the size of each replica on this broker', async (version) => {
    const broker = await startWithOrdersTopic([1, 2, 1]);
    const batch = buildBatch(['some text']);
    await broker.appendCommitted(batch);
    const { monitor } = broker.logDirectory;
    vi.spyOn(monitor, 'status', 'get').mockReturnValue({ ...monitor.status, freeBytes: 123_456, totalBytes: 654_321 });

    const { results } = await broker.send(describeLogDirs, version, { topics: null });

    expect(results).toMatchObject([
      {
        errorCode: 'NONE',
        logDir: '/data',
        usableBytes: version >= 4 ? 123_456n : -1n,
        totalBytes: version >= 4 ? 654_321n : -1n,
        topics: [
          {
            name: 'orders',
            partitions: [
              { partitionIndex: 0, partitionSize: BigInt(batch.length), offsetLag: 0n, isFutureKey: false },
              { partitionIndex: 2, partitionSize: 0n },
            ],
          },
        ],
      },
    ]);
  });

  test('DescribeLogDirs returns only the requested partitions', async () => {
    const broker = await startWithOrdersTopic([1, 1]);

    const { results } = await broker.send(describeLogDirs, 4, {
      topics: [
        { topic: 'orders', partitions: [1, 7] },
        { topic: 'x', partitions: [0] },
      ],
    });

    expect(results[0]!.topics.map(({ name, partitions }) => [name, partitions.map(({ partitionIndex }) => partitionIndex)])).toEqual([
      ['orders', [1]],
    ]);
  });

  test('DescribeLogDirs returns KAFKA_STORAGE_ERROR for an offline log directory', async () => {
    const broker = await startWithOrdersTopic();
    broker.disk.failNext('sync', 'EIO', { path: 'orders-0' });
    await appendTo(broker.leader(), buildBatch(['x']), 0, 1000);
    await broker.pass(100);

    expect((await broker.send(describeLogDirs, 4, { topics: null })).results).toMatchObject([
      { errorCode: 'KAFKA_STORAGE_ERROR', topics: [], usableBytes: -1n, totalBytes: -1n },
    ]);
  });
});

describe('DescribeProducers', () => {
  test('DescribeProducers returns idempotent producers with their last sequence', async () => {
    const broker = await startWithOrdersTopic([1, 2]);
    await broker.appendCommitted(buildBatch(['a', 'b', 'c'], { producerId: 5n, producerEpoch: 1, baseSequence: 0 }));

    const { topics } = await broker.send(describeProducers, 0, { topics: [{ name: 'orders', partitionIndexes: [0, 1, 2] }] });

    expect(topics[0]!.partitions).toMatchObject([
      {
        errorCode: 'NONE',
        activeProducers: [{ producerId: 5n, producerEpoch: 1, lastSequence: 2, coordinatorEpoch: -1, currentTxnStartOffset: -1n }],
      },
      { errorCode: 'NOT_LEADER_OR_FOLLOWER' },
      { errorCode: 'UNKNOWN_TOPIC_OR_PARTITION' },
    ]);
  });
});

test.each([
  { role: 'is a follower', changes: { leader: 2 } },
  { role: 'has no leader', changes: { leader: -1 } },
])('DescribeProducers succeeds on a replica that $role', async ({ changes }) => {
  const broker = await TestBroker.start();
  broker.commitMetadata(...replicatedTopicRecords('orders', ordersId, [1, 2]));
  await broker.waitUntilApplied();
  const { log } = broker.leader();
  log.append(buildBatch(['a'], { producerId: 5n, producerEpoch: 1, baseSequence: 0 }), { leaderEpoch: 0, origin: 'client' });

  broker.commitMetadata(partitionChangeRecord(ordersId, changes));
  await broker.waitUntilApplied();

  const { topics } = await broker.send(describeProducers, 0, { topics: [{ name: 'orders', partitionIndexes: [0] }] });
  expect(topics[0]!.partitions).toMatchObject([{ errorCode: 'NONE', activeProducers: [{ producerId: 5n, lastSequence: 0 }] }]);
});

describe('DeleteRecords', () => {
  test.each([0, 1, 2])('DeleteRecords v%i advances the log start offset and returns it', async (version) => {
    const broker = await startWithOrdersTopic([1, 2]);
    await broker.appendCommitted(buildBatch(['a']), buildBatch(['b']));
    const partitions = [
      { partitionIndex: 0, offset: 1n },
      { partitionIndex: 1, offset: 1n },
      { partitionIndex: 2, offset: 1n },
    ];

    const { topics } = await broker.send(deleteRecords, version, { topics: [{ name: 'orders', partitions }], timeoutMs: 1000 });

    expect(topics[0]!.partitions.map(({ errorCode, lowWatermark }) => [errorCode, lowWatermark])).toEqual([
      ['NONE', 1n],
      ['NOT_LEADER_OR_FOLLOWER', -1n],
      ['UNKNOWN_TOPIC_OR_PARTITION', -1n],
    ]);
  });

  test.each([
    { offset: -1n, expected: 'NONE', lowWatermark: 2n },
    { offset: 2n, expected: 'NONE', lowWatermark: 2n },
    { offset: 3n, expected: 'OFFSET_OUT_OF_RANGE', lowWatermark: -1n },
  ])('DeleteRecords before offset $offset of a log that ends at offset 2 returns $expected', async ({ offset, expected, lowWatermark }) => {
    const broker = await startWithOrdersTopic();
    await broker.appendCommitted(buildBatch(['a']), buildBatch(['b']));

    const { topics } = await broker.send(deleteRecords, 2, {
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, offset }] }],
      timeoutMs: 1000,
    });

    expect(topics[0]!.partitions[0]).toEqual({ partitionIndex: 0, errorCode: expected, lowWatermark });
  });

  test.each(['__consumer_offsets', '__share_group_state'])('DeleteRecords rejects the internal topic %s', async (name) => {
    const broker = await TestBroker.start();

    const { topics } = await broker.send(deleteRecords, 2, {
      topics: [{ name, partitions: [{ partitionIndex: 0, offset: -1n }] }],
      timeoutMs: 1000,
    });

    expect(topics[0]!.partitions[0]).toEqual({ partitionIndex: 0, errorCode: 'INVALID_TOPIC_EXCEPTION', lowWatermark: -1n });
  });
});
