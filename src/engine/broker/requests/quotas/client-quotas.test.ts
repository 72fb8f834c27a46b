import { describe, expect, test } from 'vitest';
import type { PartitionQuota } from '#metadata';
import { decodeResponse, encodeRequest, encodeResponse } from '#protocol';
import { apiVersions } from '#protocol/apis/api-versions.ts';
import { createTopics } from '#protocol/apis/create-topics.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { anonymous, brokerPrincipal } from '#transport';
import { buildBatch, FakeClient, ordersId, recordTexts, TestBroker } from '../../testing.ts';

/** Sets or removes a quota of the default user. */
function quotaRecord(key: string, value: number | undefined): MetadataRecord {
  return {
    name: 'ClientQuotaRecord',
    value: { entity: [{ entityType: 'user', entityName: null }], key, value: value ?? 0, remove: value === undefined },
  };
}

async function startWithQuota(key: string, value: number): Promise<TestBroker> {
  const broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId);
  broker.commitMetadata(quotaRecord(key, value));
  await broker.waitUntilApplied();
  return broker;
}

const produceRequest = (acks: number, valueBytes: number) => ({
  acks,
  timeoutMs: 1000,
  topicData: [{ name: 'orders', partitionData: [{ index: 0, records: buildBatch(['x'.repeat(valueBytes)]) }] }],
});

const fetchRequest = (options: { sessionId?: number; sessionEpoch?: number; fetchOffset?: bigint; maxWaitMs?: number } = {}) => ({
  replicaId: -1,
  maxWaitMs: 0,
  minBytes: 1,
  maxBytes: 1_000_000,
  sessionId: 0,
  sessionEpoch: -1,
  ...options,
  topics: [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: options.fetchOffset ?? 0n, partitionMaxBytes: 1_000_000 }] }],
});

test('a producer above its quota gets its response immediately, and its connection is muted for the throttle time', async () => {
  const broker = await startWithQuota('producer_byte_rate', 1000);

  const within = await broker.send(produce, 9, produceRequest(1, 9000));
  const above = await broker.send(produce, 9, produceRequest(1, 5000));

  expect(within.throttleTimeMs).toBe(0);
  expect(above.responses[0]!.partitionResponses[0]!.errorCode).toBe('NONE');
  expect(above.throttleTimeMs).toBeGreaterThan(4000);
  expect(above.throttleTimeMs).toBeLessThan(4400);
  expect(Math.max(...broker.client.mutedMs)).toBe(above.throttleTimeMs);
});

test('a producer with acks=0 above its quota is muted too', async () => {
  const broker = await startWithQuota('producer_byte_rate', 1000);

  expect(await broker.dispatch(produce, 9, produceRequest(0, 20_000))).toBeNull();

  expect(Math.max(...broker.client.mutedMs)).toBeGreaterThan(10_000);
});

test('a client without a quota is not throttled, and neither is a broker', async () => {
  const broker = await startWithQuota('producer_byte_rate', 1000);
  const otherBroker = new FakeClient();
  otherBroker.principal = brokerPrincipal(2);
  await broker.send(produce, 9, produceRequest(1, 20_000), otherBroker);

  broker.commitMetadata(quotaRecord('producer_byte_rate', undefined));
  const response = await broker.send(produce, 9, produceRequest(1, 20_000));

  expect(response.throttleTimeMs).toBe(0);
  expect([...otherBroker.mutedMs, ...broker.client.mutedMs]).toEqual([]);
});

test('a consumer above its quota gets an empty response, and gets the records after the quota window has passed', async () => {
  const broker = await startWithQuota('consumer_byte_rate', 1000);
  await broker.appendCommitted(buildBatch(['a'.repeat(8000)]), buildBatch(['b'.repeat(8000)]));

  const first = await broker.send(fetch, 12, fetchRequest());
  const second = await broker.send(fetch, 12, fetchRequest({ fetchOffset: 1n }));
  expect(broker.client.mutedMs.at(-1)).toBe(second.throttleTimeMs);
  await broker.pass(11_000);
  const third = await broker.send(fetch, 12, fetchRequest({ fetchOffset: 1n }));

  expect(recordTexts(first.responses[0]!.partitions[0]!.records)).toEqual([`0:${'a'.repeat(8000)}`]);
  expect(second.responses).toEqual([]);
  expect(second.throttleTimeMs).toBeGreaterThan(5000);
  expect(recordTexts(third.responses[0]!.partitions[0]!.records)).toEqual([`1:${'b'.repeat(8000)}`]);
});

test('a consumer cannot bypass its quota by setting isProbe in its fetches', async () => {
  const broker = await startWithQuota('consumer_byte_rate', 1000);
  await broker.appendCommitted(buildBatch(['a'.repeat(8000)]));
  const probe = { ...fetchRequest(), isProbe: true };
  await broker.send(fetch, 12, probe);

  const second = await broker.send(fetch, 12, probe);

  expect(second.responses).toEqual([]);
  expect(second.throttleTimeMs).toBeGreaterThan(5000);
});

test('a throttled consumer with a fetch session gets the records with its next incremental fetch', async () => {
  const broker = await startWithQuota('consumer_byte_rate', 1000);
  await broker.appendCommitted(buildBatch(['a'.repeat(8000)]), buildBatch(['b'.repeat(8000)]));
  const { sessionId } = await broker.send(fetch, 12, fetchRequest({ sessionEpoch: 0 }));

  const throttled = await broker.send(fetch, 12, fetchRequest({ sessionId, sessionEpoch: 1, fetchOffset: 1n }));
  await broker.pass(11_000);
  const next = await broker.send(fetch, 12, { ...fetchRequest({ sessionId, sessionEpoch: 2 }), topics: [] });

  expect(throttled).toMatchObject({ sessionId, errorCode: 'NONE', responses: [] });
  expect(recordTexts(next.responses[0]!.partitions[0]!.records)).toEqual([`1:${'b'.repeat(8000)}`]);
});

test('a throttled full fetch creates no fetch session', async () => {
  const broker = await startWithQuota('consumer_byte_rate', 1000);
  await broker.appendCommitted(buildBatch(['a'.repeat(8000)]));
  await broker.send(fetch, 12, fetchRequest());

  const throttled = await broker.send(fetch, 12, fetchRequest({ sessionEpoch: 0 }));

  expect(throttled).toMatchObject({ sessionId: 0, errorCode: 'NONE', responses: [] });
  expect(broker.features.fetchSessions.size).toBe(0);
});

test('a consumer receives a batch that is larger than its quota for a whole window, and its next fetch is throttled', async () => {
  const broker = await startWithQuota('consumer_byte_rate', 100);
  await broker.appendCommitted(buildBatch(['a'.repeat(50_000)]), buildBatch(['b']));

  const first = await broker.send(fetch, 12, fetchRequest());
  const second = await broker.send(fetch, 12, fetchRequest({ fetchOffset: 1n }));

  expect(first.responses[0]!.partitions[0]!.records!.length).toBeGreaterThan(50_000);
  expect(second.throttleTimeMs).toBeGreaterThan(480_000);
});

test('a client whose requests occupy the event loop for too long is throttled for at most 1 s', async () => {
  const broker = await startWithQuota('request_percentage', 5);
  const { clock } = broker;
  const { monotonic } = clock;
  // Each look at the clock takes 300 ms, so that the handler and the encoding of the response take 300 ms each.
  let extra = 0;
  clock.monotonic = () => monotonic.call(clock) + (extra += 300);

  await broker.send(metadata, 9, { topics: [] });
  const response = await broker.send(metadata, 9, { topics: [] });

  expect(response.throttleTimeMs).toBe(1000);
  expect(Math.max(...broker.client.mutedMs)).toBe(1000);
});

describe('The quota controller_mutation_rate', () => {
  const createTopicsRequest = {
    topics: [{ name: 'a', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    timeoutMs: 1000,
  };

  /** Starts a broker whose controller creates 20 partitions per request. The quota allows 11 at once, and one per second. */
  async function startController() {
    const broker = await TestBroker.start({
      controller: {
        handle: async (_definition: unknown, _request: unknown, _version: number, quota: PartitionQuota | undefined) => {
          quota?.restart();
          quota?.charge(20);
          quota?.restart();
          quota?.charge(20);
          return { throttleTimeMs: 0, topics: [] };
        },
      },
    });
    broker.commitMetadata(quotaRecord('controller_mutation_rate', 1));
    await broker.waitUntilApplied();
    return broker;
  }

  test('a client that has used up its controller mutation quota gets THROTTLING_QUOTA_EXCEEDED until the quota refills', async () => {
    const broker = await startController();

    const first = await broker.send(createTopics, 7, createTopicsRequest);
    const second = await broker.send(createTopics, 7, createTopicsRequest);
    await broker.pass(9000);
    const third = await broker.send(createTopics, 7, createTopicsRequest);

    expect(first.throttleTimeMs).toBe(0);
    expect(second.topics[0]!.errorCode).toBe('THROTTLING_QUOTA_EXCEEDED');
    expect(third.topics).toEqual([]);
  });

  test('an older client that exceeds its controller mutation quota gets no error, and is throttled after its request', async () => {
    const broker = await startController();

    const response = await broker.send(createTopics, 5, createTopicsRequest);

    expect(response.throttleTimeMs).toBe(9000);
    expect(Math.max(...broker.client.mutedMs)).toBe(9000);
  });
});

test('topics that a Metadata request creates count towards controller_mutation_rate', async () => {
  const broker = await TestBroker.start();
  broker.commitMetadata(quotaRecord('controller_mutation_rate', 0.1));
  const topics = Array.from({ length: 5 }, (_, index) => ({ name: `topic-${index}` }));

  await broker.send(metadata, 9, { topics, allowAutoTopicCreation: true });

  const created = broker.sent.flatMap(({ request }) => (request as { topics: { name: string }[] }).topics.map(({ name }) => name));
  expect(created).toEqual(['topic-0', 'topic-1']);
});

test('records forwarded for an HTTP client do not count against its quota a second time on the partition leader', async () => {
  const broker = await startWithQuota('producer_byte_rate', 1000);
  const client = { principal: anonymous, clientId: 'http', brokerId: undefined, remote: undefined };
  const frame = Buffer.concat(encodeRequest(produce, 9, { correlationId: 1, clientId: 'http' }, produceRequest(1, 20_000))).subarray(4);

  const response = await broker.done(broker.dispatcher.dispatchForwarded(frame, client));

  expect(decodeResponse(produce, 9, response!).response.responses[0]!.partitionResponses[0]!.errorCode).toBe('NONE');
  expect(broker.quotas.throttleMs('produced', client)).toBe(0);
});

test('a broker that has not authenticated yet is not throttled', async () => {
  const broker = await startWithQuota('request_percentage', 0.001);
  const { clock } = broker;
  const { monotonic } = clock;
  let extra = 0;
  clock.monotonic = () => monotonic.call(clock) + (extra += 300);
  await broker.send(metadata, 9, { topics: [] });
  const before = broker.client.mutedMs.length;

  const response = await broker.send(apiVersions, 3, { clientSoftwareName: 'broker', clientSoftwareVersion: '1' });

  expect(response.throttleTimeMs).toBe(0);
  expect(broker.client.mutedMs).toHaveLength(before);
});

test('a broker that forwards a request mutes the client for the throttle time that the controller returns', async () => {
  const broker = await TestBroker.start({ controller: { isActive: false } });
  broker.commitMetadata(quotaRecord('controller_mutation_rate', 1));
  broker.onForward = async () => Buffer.concat(encodeResponse(createTopics, 7, 1, { throttleTimeMs: 1234, topics: [] })).subarray(4);

  const response = await broker.send(createTopics, 7, { topics: [], timeoutMs: 1000 });

  expect(response.throttleTimeMs).toBe(1234);
  expect(broker.client.mutedMs).toContain(1234);
});

test('long client ids do not fill the memory of the quotas', async () => {
  const broker = await TestBroker.start();
  const value = { entity: [{ entityType: 'client-id', entityName: null }], key: 'producer_byte_rate', value: 1000, remove: false };
  broker.commitMetadata({ name: 'ClientQuotaRecord', value });
  const { quotas } = broker;

  quotas.countBytes('produced', 1, { principal: anonymous, clientId: 'x'.repeat(32_000), brokerId: undefined });

  expect(quotas.all.flatMap(({ uses }) => [...uses].map(({ clientId }) => clientId))).toEqual([`${'x'.repeat(250)}...`]);
});
