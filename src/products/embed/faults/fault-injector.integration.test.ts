import { Kafka, type KafkaConfig, logLevel } from 'kafkajs';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { NodeClock, NodeNetwork, silentLogger } from '#platform';
import { type Api, buildRecordBatch, type RequestInput, type ResponseOf } from '#protocol';
import { fetch as fetchRecords } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { BrokerClient } from '#transport';
import { type KafkaCluster, startCluster } from '../index.ts';

let cluster: KafkaCluster;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3, topics: { orders: 3, audit: 1 } });
});
beforeEach(() => cluster.reset());
afterAll(() => cluster.close());

function createKafkajs(options: Partial<KafkaConfig> = {}): Kafka {
  return new Kafka({
    clientId: 'shop',
    brokers: cluster.brokers,
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 10, maxRetryTime: 20 },
    ...options,
  });
}

test('an error injected with times: 2 affects two requests, and the third request succeeds', async () => {
  const fault = cluster.inject({ api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER', times: 2 });
  const producer = createKafkajs().producer();
  await producer.connect();

  await producer.send({ topic: 'orders', messages: [{ value: 'paid' }] });
  await producer.disconnect();

  expect(fault.hits).toBe(2);
  expect(cluster.requests({ api: 'Produce', clientId: 'shop' }).map(({ fault: kind }) => kind)).toEqual(['error', 'error', null]);
  expect((await cluster.records('orders')).map(({ value }) => value)).toEqual(['paid']);
});

test('a fault for one topic does not affect other topics in the same request', async () => {
  await cluster.createTopics({ faulty: 1 });
  cluster.inject({ api: 'Produce', topic: 'faulty', error: 'MESSAGE_TOO_LARGE' });
  const producer = createKafkajs().producer({ retry: { retries: 0 } });
  await producer.connect();

  const sending = producer.sendBatch({
    topicMessages: [
      { topic: 'audit', messages: [{ value: 'good' }] },
      { topic: 'faulty', messages: [{ value: 'bad' }] },
    ],
  });
  await expect(sending).rejects.toThrow(/max message size|too large/i);
  await producer.disconnect();

  expect((await cluster.records('audit')).map(({ value }) => value)).toEqual(['good']);
  expect(await cluster.records('faulty')).toEqual([]);
});

/** Runs an action with a client that sends requests to one broker, in order. kafkajs would choose brokers at random. */
async function withBrokerClient<T>(
  address: string,
  run: (send: <A extends Api>(api: A, request: RequestInput<A>) => Promise<ResponseOf<A>>) => Promise<T>,
): Promise<T> {
  const client = new BrokerClient({ network: new NodeNetwork(), clock: new NodeClock(), log: silentLogger, clientId: 'withClient' });
  const [host, port] = address.split(':') as [string, string];
  try {
    return await run((api, request) => client.send({ host, port: Number(port) }, api, request));
  } finally {
    client.close();
  }
}

test('a Metadata response with an injected error still contains the brokers and other topics', async () => {
  cluster.inject({ api: 'Metadata', topic: 'audit', error: 'LEADER_NOT_AVAILABLE', times: 2 });
  const alone = await withBrokerClient(cluster.brokers[0]!, (send) =>
    send(metadata, { topics: [{ name: 'audit' }], allowAutoTopicCreation: false }),
  );

  const { brokers, topics } = await withBrokerClient(cluster.brokers[0]!, (send) =>
    send(metadata, { topics: [{ name: 'audit' }, { name: 'orders' }], allowAutoTopicCreation: false }),
  );

  expect([brokers.length, alone.brokers.length, alone.topics[0]!.errorCode]).toEqual([3, 3, 'LEADER_NOT_AVAILABLE']);
  expect(Object.fromEntries(topics.map(({ name, errorCode, partitions }) => [name, [errorCode, partitions.length]]))).toEqual({
    audit: ['LEADER_NOT_AVAILABLE', 0],
    orders: ['NONE', 3],
  });
});

test('Metadata faults for one topic take turns in requests for all topics, and one for a missing topic has no hit', async () => {
  const faults = [
    cluster.inject({ api: 'Metadata', topic: 'missing', error: 'LEADER_NOT_AVAILABLE' }),
    cluster.inject({ api: 'Metadata', topic: 'audit', error: 'LEADER_NOT_AVAILABLE', times: 1 }),
    cluster.inject({ api: 'Metadata', topic: 'audit', error: 'TOPIC_AUTHORIZATION_FAILED', times: 1 }),
  ];
  const readErrors = async () => {
    const { topics } = await withBrokerClient(cluster.brokers[0]!, (send) => send(metadata, { topics: null }));
    return topics.flatMap(({ name, errorCode }) => (errorCode === 'NONE' ? [] : `${name}: ${errorCode}`));
  };

  const errors = [await readErrors(), await readErrors(), await readErrors()];

  expect(errors).toEqual([['audit: LEADER_NOT_AVAILABLE'], ['audit: TOPIC_AUTHORIZATION_FAILED'], []]);
  expect(faults.map(({ hits }) => hits)).toEqual([0, 1, 1]);
});

test('a Fetch error injected for one topic fails a whole incremental fetch, and then only that topic in the next full fetch', async () => {
  await cluster.createTopics({ both: { partitions: 1, replicationFactor: 3 } });
  await cluster.moveLeader('both', 0, await cluster.waitFor.leader('audit'));
  const leader = cluster.broker(await cluster.waitFor.leader('audit')).address;
  await withBrokerClient(leader, async (send) => {
    const known = await send(metadata, { topics: [{ name: 'audit' }, { name: 'both' }], allowAutoTopicCreation: false });
    const requested = known.topics.map(({ topicId }) => ({
      topicId,
      partitions: [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: 1000 }],
    }));
    const request = { maxWaitMs: 0, minBytes: 0, maxBytes: 1000, forgottenTopicsData: [] };
    const { sessionId } = await send(fetchRecords, { ...request, sessionId: 0, sessionEpoch: 0, topics: requested });
    expect(sessionId).not.toBe(0);
    const fault = cluster.inject({ api: 'Fetch', topic: 'audit', error: 'KAFKA_STORAGE_ERROR', times: 1 });

    const inSession = await send(fetchRecords, { ...request, sessionId, sessionEpoch: 1, topics: [] });
    expect([inSession.errorCode, fault.hits]).toEqual(['FETCH_SESSION_ID_NOT_FOUND', 0]);
    const full = await send(fetchRecords, { ...request, sessionId: 0, sessionEpoch: 0, topics: requested });

    expect(fault.hits).toBe(1);
    const errors = full.responses.map(({ topicId, partitions }) => [topicId === known.topics[0]!.topicId, partitions[0]!.errorCode]);
    expect(errors.toSorted()).toEqual([
      [false, 'NONE'],
      [true, 'KAFKA_STORAGE_ERROR'],
    ]);
  });
});

test('a delayed request also delays later requests on the same connection, without changing their order', async () => {
  const leader = cluster.broker(await cluster.waitFor.leader('audit')).address;
  await withBrokerClient(leader, async (send) => {
    const { topics } = await send(metadata, { topics: [{ name: 'audit' }], allowAutoTopicCreation: false });
    const write = (value: string) => {
      const partitionData = [{ index: 0, records: buildRecordBatch({ records: [{ value }] }) }];
      const topicData = [{ topicId: topics[0]!.topicId, partitionData }];
      return send(produce, { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData });
    };
    cluster.inject({ api: 'Produce', delayMs: 60, times: 1 });
    const started = performance.now();

    await Promise.all(['1', '2', '3', '4'].map(write));

    expect(performance.now() - started).toBeGreaterThanOrEqual(59);
  });
  expect((await cluster.records('audit')).map(({ value }) => value)).toEqual(['1', '2', '3', '4']);
});

test('an injected drop: true discards a produce request; drop: "response" writes the record but sends no response', async () => {
  const dropped = cluster.inject({ api: 'Produce', drop: true, times: 1 });
  const producer = createKafkajs().producer({ retry: { retries: 0 } });
  await producer.connect();
  await expect(producer.send({ topic: 'audit', messages: [{ value: 'lost' }] })).rejects.toThrow();
  await producer.connect();
  const withoutResponse = cluster.inject({ api: 'Produce', drop: 'response', times: 1 });
  await expect(producer.send({ topic: 'audit', messages: [{ value: 'there' }] })).rejects.toThrow();
  await producer.disconnect();

  expect([dropped.hits, withoutResponse.hits]).toEqual([1, 1]);
  expect((await cluster.records('audit', { n: 1 })).map(({ value }) => value)).toEqual(['there']);
});

test('a fault affects only requests of the given client, API and broker, and is removed at the end of its `using` scope', async () => {
  {
    using other = cluster.inject({ clientId: 'warehouse', error: 'UNKNOWN_SERVER_ERROR' });
    using onOtherBroker = cluster.inject({ api: 'CreateTopics', broker: 2, drop: true });
    using pattern = cluster.inject({ api: 'ListGroups', clientId: /^sho/, delayMs: 1 });
    const admin = createKafkajs().admin();
    await admin.connect();
    await admin.listTopics();
    await admin.listGroups();
    await admin.disconnect();

    expect([other.hits, onOtherBroker.hits]).toEqual([0, 0]);
    expect(pattern.hits).toBeGreaterThan(0);
  }
  const warehouse = createKafkajs({ clientId: 'warehouse' }).admin();
  await warehouse.connect();
  expect(await warehouse.listTopics()).toContain('orders');
  await warehouse.disconnect();
});

test('requests() returns the requests of clients, but not those of brokers or of KafkaCluster methods', async () => {
  await cluster.produce('orders', 'by a helper');
  const producer = createKafkajs().producer();
  await producer.connect();
  await producer.send({ topic: 'orders', acks: 1, messages: [{ value: 'by a client' }] });
  await producer.disconnect();

  expect(new Set(cluster.requests().map(({ clientId }) => clientId))).toEqual(new Set(['shop']));
  const [produced] = cluster.requests({ api: 'Produce' });
  expect(produced).toMatchObject({ api: 'Produce', topics: ['orders'], request: { acks: 1, topicData: [{ name: 'orders' }] } });
  expect(JSON.stringify(produced!.request)).toMatch(/"recordsBytes":\d+/);
  expect(cluster.requests({ topic: 'audit' })).toEqual([]);
});

test.each([
  [
    { api: 'Fetchh' as 'Fetch', error: 'NOT_LEADER_OR_FOLLOWER' } as const,
    `api="Fetchh": unknown API of Kafka's protocol. Did you mean Fetch?`,
  ],
  [
    { api: 'Fetch', error: 'NOT_LEADER' as 'NONE' },
    `error="NOT_LEADER": not an error of the Kafka protocol. Did you mean NOT_LEADER_OR_FOLLOWER?`,
  ],
  [{ api: 'Fetch' }, 'this fault has no effect. Set error, delayMs or drop'],
  [{ api: 'Fetch', delayMs: -1 }, 'delayMs=-1: must be 0 or more'],
  [{ api: 'Fetch', drop: true, times: 0 }, 'times=0: must be an integer of at least 1'],
  [{ api: 'Fetch', delay: 5 } as object, 'delay=5: unknown option. Did you mean delayMs?'],
])('the invalid fault %o is rejected', (fault, message) => {
  expect(() => cluster.inject(fault)).toThrow(message);
});
