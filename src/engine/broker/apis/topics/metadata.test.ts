import { describe, expect, test } from 'vitest';
import { topicRecords } from '#metadata/testing.ts';
import { type RequestInput, zeroUuid } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { billsId, clusterId, decodeFrame, fenceBrokerRecord, ordersId, TestBroker } from '../../testing.ts';

const metadataVersions = Array.from({ length: 14 }, (_, version) => version);
const operationsNotRequested = -2147483648;
const newTopicId = 'ZnJlc2gtZnJlc2gtZnJlcw';

async function startWithTopics(properties: Record<string, string> = {}): Promise<TestBroker> {
  const broker = await TestBroker.start({ properties });
  broker.commitMetadata(...topicRecords('orders', ordersId, [1, 2, -1]), ...topicRecords('bills', billsId, [2]));
  await broker.waitUntilApplied();
  return broker;
}

describe('Metadata for all topics', () => {
  test.each(metadataVersions)('Metadata v%i returns all topics with their brokers and leaders', async (version) => {
    const broker = await startWithTopics();

    const response = await broker.send(metadata, version, { topics: version === 0 ? [] : null });

    expect(response.brokers).toEqual([
      { nodeId: 1, host: 'localhost', port: 8080, rack: null },
      { nodeId: 2, host: 'localhost', port: 8081, rack: version >= 1 ? 'b' : null },
    ]);
    expect([response.clusterId, response.controllerId]).toEqual([version >= 2 ? clusterId : null, version >= 1 ? 2 : -1]);
    expect(response.topics.map(({ name, topicId, errorCode }) => [name, topicId, errorCode])).toEqual([
      ['bills', version >= 10 ? billsId : zeroUuid, 'NONE'],
      ['orders', version >= 10 ? ordersId : zeroUuid, 'NONE'],
    ]);
    const leaderEpoch = version >= 7 ? 0 : -1;
    expect(response.topics[1]!.partitions).toMatchObject([
      { partitionIndex: 0, errorCode: 'NONE', leaderId: 1, leaderEpoch, replicaNodes: [1], isrNodes: [1], offlineReplicas: [] },
      { partitionIndex: 1, errorCode: 'NONE', leaderId: 2, leaderEpoch },
      { partitionIndex: 2, errorCode: 'LEADER_NOT_AVAILABLE', leaderId: -1 },
    ]);
    expect(broker.lines).toEqual([]);
  });

  test.each(metadataVersions.slice(1))('Metadata v%i returns no topics for an empty list', async (version) => {
    const broker = await startWithTopics();

    expect((await broker.send(metadata, version, { topics: [] })).topics).toEqual([]);
  });
});

describe('Metadata for one topic', () => {
  test.each([
    { name: 'missing', expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { name: '__proto__', expected: 'UNKNOWN_TOPIC_OR_PARTITION' },
    { name: '..', expected: 'INVALID_TOPIC_EXCEPTION' },
    { name: '', expected: 'INVALID_TOPIC_EXCEPTION' },
    { name: 'x'.repeat(250), expected: 'INVALID_TOPIC_EXCEPTION' },
    { name: 'a/b', expected: 'INVALID_TOPIC_EXCEPTION' },
  ])('Metadata for a topic named "$name" returns $expected in every version', async ({ name, expected }) => {
    const broker = await startWithTopics({ 'auto.create.topics.enable': 'false' });

    for (const version of metadataVersions) {
      const { topics } = await broker.send(metadata, version, { topics: [{ name }] });
      expect(topics).toMatchObject([{ name, errorCode: expected, partitions: [] }]);
    }
  });

  test('Metadata v12 returns a topic that the client requests by id', async () => {
    const broker = await startWithTopics();

    const { topics } = await broker.send(metadata, 12, { topics: [{ topicId: ordersId, name: null }] });

    expect(topics).toMatchObject([{ name: 'orders', topicId: ordersId, errorCode: 'NONE' }]);
  });

  test('Metadata for an unknown topic id returns no topic name', async () => {
    const broker = await startWithTopics();
    const topicId = 'bm9ib2R5LW5vYm9keS1ubw';

    const { topics } = await broker.send(metadata, 12, { topics: [{ topicId, name: null }] });

    expect(topics).toMatchObject([{ name: null, topicId, errorCode: 'UNKNOWN_TOPIC_ID' }]);
    expect(broker.sent).toEqual([]);
  });

  test.each([
    { version: 10, wanted: { topicId: ordersId, name: null } },
    { version: 11, wanted: { topicId: ordersId, name: 'orders' } },
    { version: 10, wanted: { topicId: zeroUuid, name: null } },
  ])('Metadata v$version rejects topic ids', async ({ version, wanted }) => {
    const broker = await startWithTopics();

    const { topics } = await broker.send(metadata, version, { topics: [wanted] });

    expect(topics.map(({ errorCode }) => errorCode)).toEqual(['INVALID_REQUEST']);
    expect(broker.lines).toEqual([]);
  });

  test('Metadata returns a topic once, even if the request contains it many times', async () => {
    const broker = await startWithTopics();

    const { topics } = await broker.send(metadata, 9, { topics: Array(1000).fill({ name: 'orders' }) });

    expect(topics).toHaveLength(1);
  });

  test('Metadata returns authorized operations only if the client requests them', async () => {
    const broker = await startWithTopics();
    const topics = [{ name: 'orders' }];

    const plain = await broker.send(metadata, 10, { topics });
    const wanted = await broker.send(metadata, 10, {
      topics,
      includeTopicAuthorizedOperations: true,
      includeClusterAuthorizedOperations: true,
    });

    expect([plain.topics[0]!.topicAuthorizedOperations, plain.clusterAuthorizedOperations]).toEqual([
      operationsNotRequested,
      operationsNotRequested,
    ]);
    expect([wanted.topics[0]!.topicAuthorizedOperations, wanted.clusterAuthorizedOperations]).toEqual([0b110111111000, 0b1111110100000]);
  });
});

describe('Metadata for a missing topic', () => {
  test('Metadata auto-creates a missing topic if the client and the broker allow it, and returns a retriable error until the topic exists', async () => {
    const broker = await startWithTopics();

    const { topics } = await broker.send(metadata, 9, { topics: [{ name: 'fresh' }, { name: '..' }, { name: 'orders' }] });

    expect(topics.map(({ errorCode }) => errorCode)).toEqual(['UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_TOPIC_EXCEPTION', 'NONE']);
    expect(broker.sent).toMatchObject([
      { api: 'CreateTopics', request: { topics: [{ name: 'fresh', numPartitions: -1, replicationFactor: -1 }] } },
    ]);
  });

  test.each([
    { name: 'num.partitions', expected: { numPartitions: 2, replicationFactor: -1 } },
    { name: 'default.replication.factor', expected: { numPartitions: -1, replicationFactor: 2 } },
  ])(
    "an auto-create request contains the broker's own $name, because a separate controller does not know that value",
    async ({ name, expected }) => {
      const broker = await startWithTopics({ [name]: '2' });

      await broker.send(metadata, 9, { topics: [{ name: 'fresh' }] });

      expect(broker.sent).toMatchObject([{ request: { topics: [expected] } }]);
    },
  );

  test.each([
    { request: { allowAutoTopicCreation: false }, properties: {}, because: 'the client does not allow it' },
    { request: {}, properties: { 'auto.create.topics.enable': 'false' }, because: 'auto.create.topics.enable is false' },
  ])('Metadata does not create a missing topic: $because', async ({ request, properties }) => {
    const broker = await startWithTopics(properties as Record<string, string>);

    await broker.send(metadata, 9, { topics: [{ name: 'fresh' }], ...request });

    expect(broker.sent).toEqual([]);
  });

  test('concurrent Metadata requests for the same missing topic cause one CreateTopics request, and a later request retries a failed creation', async () => {
    const broker = await startWithTopics();
    let fail: (error: Error) => void = () => {};
    broker.onSend = () =>
      new Promise((_, reject) => {
        fail = reject;
      });
    const send = () => broker.send(metadata, 9, { topics: [{ name: 'fresh' }] });

    await send();
    await send();
    expect(broker.sent).toHaveLength(1);

    fail(new Error('the controller is unreachable'));
    await broker.pass(1);
    await send();
    expect(broker.sent).toHaveLength(2);
    expect(broker.lines).toEqual(['could not auto-create topics']);
  });

  test('the broker logs a warning if it cannot auto-create a topic for a Metadata request', async () => {
    const broker = await startWithTopics();
    broker.onSend = async () => ({ topics: [{ name: 'fresh', errorCode: 'INVALID_REPLICATION_FACTOR', errorMessage: 'too few brokers' }] });

    await broker.send(metadata, 9, { topics: [{ name: 'fresh' }] });
    await broker.pass(1);

    expect(broker.lines).toEqual(['could not auto-create topics']);
  });
});

describe('Metadata during a topic creation', () => {
  /** Requests metadata for the missing topic `fresh`. The controller creates the topic when the test calls `finish`. */
  async function startTopicCreation() {
    const broker = await startWithTopics();
    const created = Promise.withResolvers<unknown>();
    broker.onSend = () => created.promise;
    const send = (request: RequestInput<typeof metadata>) => Promise.resolve(broker.dispatch(metadata, 9, request));
    return {
      broker,
      send,
      first: send({ topics: [{ name: 'fresh' }] }),
      finish() {
        broker.commitMetadata(...topicRecords('fresh', newTopicId, [1]));
        created.resolve({ topics: [{ name: 'fresh', errorCode: 'NONE' }] });
      },
    };
  }

  test('Metadata requests for a topic that is being created wait for the creation, and return the partition leader', async () => {
    const { broker, send, first, finish } = await startTopicCreation();
    const second = send({ topics: [{ name: 'fresh' }], allowAutoTopicCreation: false });
    finish();

    const responses = await broker.done(Promise.all([first, second]));

    expect(responses.map((result) => decodeFrame(metadata, 9, result).topics)).toMatchObject(
      Array(2).fill([{ errorCode: 'NONE', partitions: [{ leaderId: 1 }] }]),
    );
  });

  test.each([{ topics: [{ name: 'orders' }] }, { topics: null }])(
    'a Metadata request for $topics does not wait for a pending topic creation',
    async (request) => {
      const { broker } = await startTopicCreation();
      const before = broker.clock.monotonic();

      const { topics } = await broker.send(metadata, 9, request);

      expect(topics).toContainEqual(expect.objectContaining({ name: 'orders', errorCode: 'NONE' }));
      expect(broker.clock.monotonic()).toBe(before);
    },
  );

  test('a Metadata request waits at most 3 s for the creation of a topic, and then returns LEADER_NOT_AVAILABLE', async () => {
    const { broker, first } = await startTopicCreation();
    const before = broker.clock.monotonic();

    const { topics } = decodeFrame(metadata, 9, await broker.done(first));

    expect(topics).toMatchObject([{ name: 'fresh', errorCode: 'LEADER_NOT_AVAILABLE' }]);
    expect(broker.clock.monotonic() - before).toBe(3_000);
  });
});

test('a broker whose session with the controller may have expired returns LEADER_NOT_AVAILABLE for a topic that it does not know', async () => {
  const broker = await startWithTopics();
  broker.hasBrokerSession = false;

  const { topics } = await broker.send(metadata, 9, { topics: [{ name: 'fresh' }], allowAutoTopicCreation: false });

  expect(topics).toMatchObject([{ name: 'fresh', errorCode: 'LEADER_NOT_AVAILABLE' }]);
});

describe('Controller id in Metadata responses', () => {
  test.each([
    { controllerId: 2, fence: [], expected: 2, because: 'the controller is unfenced' },
    { controllerId: 3, fence: [], expected: 1, because: 'broker 3 is fenced' },
    { controllerId: -1, fence: [], expected: 1, because: 'the controller is unknown' },
    { controllerId: 3, fence: [1], expected: 2, because: 'this broker is fenced, too' },
    { controllerId: 3, fence: [1, 2], expected: -1, because: 'all brokers are fenced' },
  ])(
    'Metadata returns controller id $expected when the controller is broker $controllerId and brokers $fence are fenced: $because',
    async ({ controllerId, fence, expected }) => {
      const broker = await startWithTopics();
      broker.controllerId = controllerId;
      if (fence.length > 0) broker.commitMetadata(...fence.map(fenceBrokerRecord));

      expect((await broker.send(metadata, 9, { topics: [] })).controllerId).toBe(expected);
    },
  );
});

test('Metadata closes the connection if the broker has lost its leader lease and leads no other requested partition', async () => {
  const broker = await TestBroker.start();
  const replicated = topicRecords('orders', ordersId, [1]).map((record) =>
    record.name === 'PartitionRecord'
      ? { ...record, value: { ...record.value, replicas: [1, 2], isr: [1, 2], directories: [zeroUuid, zeroUuid] } }
      : record,
  );
  broker.commitMetadata(...replicated, ...topicRecords('bills', billsId, [1]));
  await broker.waitUntilApplied();
  const leadersOf = async (...names: string[]) => {
    const { topics } = await broker.send(metadata, 12, { topics: names.map((name) => ({ name })) });
    return { leaders: topics.map(({ partitions }) => partitions[0]!.leaderId), isClosed: broker.client.isEnding };
  };
  expect(await leadersOf('orders')).toEqual({ leaders: [1], isClosed: false });

  broker.hasBrokerSession = false;
  await broker.world.run({ forMs: 60_000 });

  expect(await leadersOf('orders', 'bills')).toEqual({ leaders: [-1, 1], isClosed: false });
  expect(await leadersOf('orders')).toEqual({ leaders: [-1], isClosed: true });
});

test('while all brokers are fenced, a Metadata response with topics lists the responding broker', async () => {
  const broker = await startWithTopics();
  broker.commitMetadata(...[1, 2].map(fenceBrokerRecord));

  expect((await broker.send(metadata, 12, { topics: null })).brokers).toMatchObject([{ nodeId: 1 }]);
  expect((await broker.send(metadata, 12, { topics: [] })).brokers).toEqual([]);
});
