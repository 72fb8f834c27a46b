import { beforeEach, describe, expect, test } from 'vitest';
import { configRecord } from '#metadata/testing.ts';
import { batchesIn, buildRecordBatch } from '#protocol';
import { shareAcknowledge } from '#protocol/apis/share-acknowledge.ts';
import { shareFetch } from '#protocol/apis/share-fetch.ts';
import { shareGroupHeartbeat } from '#protocol/apis/share-group-heartbeat.ts';
import { billsId, buildBatch, ordersId, TestBroker } from '../../testing.ts';

const [topicType, groupType] = [2, 32] as const;
const [accept, release, reject] = [1, 2, 3] as const;

describe('dead-letter topics (KIP-1191)', () => {
  let broker: TestBroker;

  beforeEach(async () => {
    broker = await TestBroker.start();
    await broker.createTopic('orders', ordersId, [1]);
    await broker.createTopic('dlq.orders', 'ZGxxLW9yZGVycy1kbHEtbw', [1]);
    await broker.createTopic('__consumer_offsets', billsId, [1]);
    await broker.createTopic('__share_group_state', 'c2hhcmUtZ3JvdXAtc3RhdA', [1]);
    broker.commitMetadata(
      { name: 'FeatureLevelRecord', value: { name: 'share.version', featureLevel: 1 } },
      configRecord(groupType, 'workers', 'share.auto.offset.reset', 'earliest'),
      configRecord(groupType, 'workers', 'share.delivery.count.limit', '2'),
      configRecord(groupType, 'workers', 'errors.deadletterqueue.topic.name', 'dlq.orders'),
      configRecord(topicType, 'dlq.orders', 'errors.deadletterqueue.group.enable', 'true'),
    );
    const joining = { groupId: 'workers', memberId: 'a', memberEpoch: 0, subscribedTopicNames: ['orders'] };
    await broker.send(shareGroupHeartbeat, 1, joining);
    await broker.appendCommitted(buildBatch(['one', 'two', 'three']));
  });

  /** Fetches all available records, and acknowledges them. */
  async function process(shareSessionEpoch: number, ...acknowledgeTypes: number[]): Promise<void> {
    const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1_000_000, maxRecords: 10, batchSize: 10, shareAcquireMode: 0 };
    const partition = { partitionIndex: 0, acknowledgementBatches: [] };
    const topics = shareSessionEpoch === 0 ? [{ topicId: ordersId, partitions: [partition] }] : [];
    const member = { groupId: 'workers', memberId: 'a' };
    const { responses } = await broker.send(shareFetch, 2, { ...member, ...limits, shareSessionEpoch, topics, forgottenTopicsData: [] });
    const { firstOffset, lastOffset } = responses[0]!.partitions[0]!.acquiredRecords[0]!;
    const acknowledged = { partitionIndex: 0, acknowledgementBatches: [{ firstOffset, lastOffset, acknowledgeTypes }] };
    const request = { ...member, shareSessionEpoch: shareSessionEpoch + 1, topics: [{ topicId: ordersId, partitions: [acknowledged] }] };
    expect((await broker.send(shareAcknowledge, 2, request)).responses[0]!.partitions[0]!.errorCode).toBe('NONE');
    await broker.pass(1_000);
  }

  async function deadLetters() {
    const partition = broker.leader('dlq.orders');
    const { records } = await partition.read({
      fetchOffset: 0n,
      maxBytes: 1_000_000,
      atLeastOne: true,
      isolationLevel: 'read_uncommitted',
    });
    return [...batchesIn(records)].flatMap((batch) =>
      [...batch.records()].map(({ value, headers }) => [value?.toString() ?? null, headers.map((each) => `${each.key}=${each.value}`)]),
    );
  }

  const headersOf = (offset: number, deliveryCount: number, message: string) => [
    '__dlq.errors.topic=orders',
    '__dlq.errors.partition=0',
    `__dlq.errors.offset=${offset}`,
    '__dlq.errors.group=workers',
    `__dlq.errors.delivery.count=${deliveryCount}`,
    `__dlq.errors.message=${message}`,
  ];

  test('rejected records, and records that no member accepts, are written to the dead-letter topic with their origin', async () => {
    await process(0, accept, reject, release);
    await process(2, release);

    expect(await deadLetters()).toEqual([
      [null, headersOf(1, 1, 'Offset rejected by client.')],
      [null, headersOf(2, 2, 'Offset delivery count exceeded the threshold.')],
    ]);
  });

  test('with errors.deadletterqueue.copy.record.enable, dead letters have the original value', async () => {
    broker.commitMetadata(configRecord(groupType, 'workers', 'errors.deadletterqueue.copy.record.enable', 'true'));

    await process(0, reject, accept, reject);

    expect((await deadLetters()).map(([value]) => value)).toEqual(['one', 'three']);
  });

  test('dead letters keep the original headers, except those that would forge the origin', async () => {
    broker.commitMetadata(configRecord(groupType, 'workers', 'errors.deadletterqueue.copy.record.enable', 'true'));
    const headers = ['trace', '__dlq.errors.topic', 'trace', '__value_schema_id'].map((key) => ({ key, value: 'x' }));
    await process(0, accept);
    await broker.appendCommitted(buildRecordBatch({ records: [{ value: 'four', headers }], timestamp: 1 }));

    await process(2, reject);

    expect(await deadLetters()).toEqual([
      ['four', ['trace=x', 'trace=x', '__value_schema_id=x', ...headersOf(3, 1, 'Offset rejected by client.')]],
    ]);
  });

  test('a dead letter omits the value if the value fails the schema validation of the dead-letter topic', async () => {
    broker.commitMetadata(
      configRecord(groupType, 'workers', 'errors.deadletterqueue.copy.record.enable', 'true'),
      configRecord(topicType, 'dlq.orders', 'confluent.value.schema.validation', 'true'),
    );

    await process(0, reject, accept, reject);

    expect(await deadLetters()).toEqual([0, 2].map((offset) => [null, headersOf(offset, 1, 'Offset rejected by client.')]));
  });

  test('dead letters are split into batches that the topic accepts, and a value that is too large is left out', async () => {
    const values = ['a'.repeat(400), 'b'.repeat(400), 'c'.repeat(900), 'd'];
    broker.commitMetadata(
      configRecord(groupType, 'workers', 'errors.deadletterqueue.copy.record.enable', 'true'),
      configRecord(topicType, 'dlq.orders', 'max.message.bytes', '1000'),
    );
    await process(0, accept);
    await broker.appendCommitted(buildBatch(values));

    await process(2, reject);

    expect((await deadLetters()).map(([value]) => value)).toEqual([values[0], values[1], null, 'd']);
  });

  test.each([
    { reason: 'must start with dlq.', config: configRecord(groupType, 'workers', 'errors.deadletterqueue.topic.name', 'orders') },
    { reason: 'does not exist', config: configRecord(groupType, 'workers', 'errors.deadletterqueue.topic.name', 'dlq.none') },
    { reason: 'is not a dead-letter topic', config: configRecord(topicType, 'dlq.orders', 'errors.deadletterqueue.group.enable', 'false') },
  ])('if the dead-letter topic $reason, the records are archived, and an error is logged', async ({ config }) => {
    broker.commitMetadata(config);

    await process(0, reject, reject, reject);

    expect(await deadLetters()).toEqual([]);
    expect(broker.lines).toContain('could not write records of a share group to its dead-letter topic, archiving them');
    await broker.appendCommitted(buildBatch(['next']));
    await process(2, accept);
  });
});
