import { expect, test } from 'vitest';
import { configResourceCodes } from '#metadata';
import { configRecord, createUuid } from '#metadata/testing.ts';
import {
  aclOperationCodes,
  aclPatternTypeCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  batchesIn,
  buildControlBatch,
  buildEmptyBatch,
  buildEndTransactionMarker,
  buildRecordBatch,
  clusterResourceName,
  RecordBatch,
} from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { restoreRecords } from '#protocol/extensions/restore-records.ts';
import { billsId, ordersId, TestBroker, type TestBrokerOptions } from '../../testing.ts';

const producer = { producerId: 7n, producerEpoch: 3, baseSequence: 0 };
const batchAt = (baseOffset: bigint, more: object = {}) =>
  buildRecordBatch({ baseOffset, timestamp: 1000, records: [{ value: 'a' }], ...more });
const gap = (baseOffset: bigint, endOffset: bigint) => buildEmptyBatch({ baseOffset, endOffset, leaderEpoch: -1, timestamp: -1n });

async function startRestore(options?: TestBrokerOptions) {
  const broker = await TestBroker.start(options);
  await broker.createTopic('orders', ordersId);
  const set = async (name: string, value: string | null, topic = 'orders') => {
    broker.commitMetadata(configRecord(configResourceCodes.topic, topic, name, value));
    await broker.waitUntilApplied();
  };
  await set('restore.in.progress', 'first');
  const restore = (batches: readonly Buffer[], more: object = {}) =>
    broker.send(restoreRecords, 0, {
      topicId: ordersId,
      partition: 0,
      restoreId: 'first',
      timeoutMs: 5000,
      records: Buffer.concat(batches),
      ...more,
    });
  const write = async (records: Buffer) => {
    const topicData = [{ name: 'orders', topicId: ordersId, partitionData: [{ index: 0, records }] }];
    return (await broker.send(produce, 13, { transactionalId: null, acks: -1, timeoutMs: 5000, topicData })).responses[0]!
      .partitionResponses[0]!;
  };
  return { broker, set, restore, write };
}

test('RestoreRecords commits batches with their offsets and timestamps, and a retry appends nothing', async () => {
  const { broker, set, restore } = await startRestore();
  await set('message.timestamp.type', 'LogAppendTime');
  const batches = [gap(0n, 5n), batchAt(5n, { leaderEpoch: 99, records: [{ value: 'compacted', offset: 7n }], lastOffsetDelta: 3 })];

  expect(await restore(batches)).toMatchObject({ errorCode: 'NONE', endOffset: 9n });
  expect(broker.leader().highWatermark).toBe(9n);
  expect(await restore(batches)).toMatchObject({ errorCode: 'OFFSET_OUT_OF_RANGE', endOffset: 9n });

  const read = await broker.done(broker.leader().read({ fetchOffset: 5n, maxBytes: 1000, isolationLevel: 'all', atLeastOne: true }));
  const [batch] = batchesIn(read.records);
  expect(batch!.partitionLeaderEpoch).toBe(broker.leader().leaderEpoch);
  expect([...batch!.records()]).toMatchObject([{ offset: 7n, timestamp: 1000n }]);
});

test('a partition that is being restored rejects produced batches and markers, and skips retention until the restore ends', async () => {
  const { broker, set, restore, write } = await startRestore();
  await set('retention.ms', '1');
  await restore([batchAt(0n)]);
  const marker = buildEndTransactionMarker({ ...producer, type: 'ABORT', coordinatorEpoch: 0, timestamp: 1 });
  const applyRetention = () => broker.done(broker.logDirectory.partition('orders', 0)!.applyRetention(broker.clock.now()));

  expect(await write(batchAt(0n))).toMatchObject({
    errorCode: 'NOT_ENOUGH_REPLICAS',
    errorMessage: expect.stringContaining('being restored'),
  });
  expect(() => broker.leader().appendAsCoordinator(marker)).toThrow('being restored');
  expect(await applyRetention()).toBe(0);

  await set('restore.in.progress', null);
  expect(await applyRetention()).toBe(1);
  expect(await write(batchAt(0n))).toMatchObject({ errorCode: 'NONE', baseOffset: 1n });
  expect(await restore([batchAt(2n)])).toMatchObject({ errorCode: 'REPLICA_NOT_AVAILABLE' });
});

test("producer ids in restored batches do not fence this cluster's producers or coordinators, or cause false duplicates", async () => {
  const { broker, set, restore, write } = await startRestore();
  const other = { ...producer, producerId: 8n };
  const marker = { ...other, type: 'COMMIT', timestamp: 1 } as const;
  await restore([
    batchAt(0n, producer),
    batchAt(1n, { ...other, isTransactional: true }),
    buildEndTransactionMarker({ ...marker, coordinatorEpoch: 50, baseOffset: 2n }),
  ]);
  await set('restore.in.progress', null);

  expect(await write(batchAt(0n, producer))).toMatchObject({ errorCode: 'NONE', baseOffset: 3n });
  expect(await write(batchAt(0n, { ...other, producerEpoch: 0 }))).toMatchObject({ errorCode: 'NONE', baseOffset: 4n });
  expect(broker.leader().appendAsCoordinator(buildEndTransactionMarker({ ...marker, coordinatorEpoch: 0 })).info.firstOffset).toBe(5n);
});

function changed(batch: Buffer, position: number, byte: number, { fixesCrc = true } = {}): Buffer {
  batch[position] = byte;
  if (fixesCrc) new RecordBatch(batch).setMaxTimestamp(1000n);
  return batch;
}

const control = { ...producer, isTransactional: true, baseOffset: 1n, timestamp: 1 };

test.each([
  ['a wrong CRC', 'CORRUPT_MESSAGE', [changed(batchAt(1n), 66, 0, { fixesCrc: false })]],
  ['a malformed record', 'INVALID_RECORD', [changed(batchAt(1n), 61, 0x7e)]],
  ['a wrong record count', 'INVALID_RECORD', [changed(batchAt(1n, { lastOffsetDelta: 5 }), 60, 2)]],
  ['records that are not gzip', 'INVALID_RECORD', [changed(batchAt(1n), 22, 1)]],
  ['an unknown codec', 'UNSUPPORTED_COMPRESSION_TYPE', [changed(batchAt(1n), 22, 7)]],
  ['an incomplete batch', 'INVALID_RECORD', [batchAt(1n).subarray(0, 65)]],
  ['an offset gap', 'INVALID_RECORD', [batchAt(2n)]],
  ['a transaction without a producer', 'INVALID_RECORD', [batchAt(1n, { isTransactional: true })]],
  [
    'a control record of Raft',
    'INVALID_RECORD',
    [buildControlBatch({ ...control, records: [{ type: 'LEADER_CHANGE', value: Buffer.alloc(6) }] })],
  ],
  ['a short marker', 'INVALID_RECORD', [buildControlBatch({ ...control, records: [{ type: 'ABORT', value: Buffer.alloc(2) }] })]],
  ['a batch above max.message.bytes', 'MESSAGE_TOO_LARGE', [batchAt(1n, { records: [{ value: Buffer.alloc(1_100_000) }] })]],
  ['more offsets than a segment can index', 'RECORD_LIST_TOO_LARGE', [gap(1n, 2n ** 31n + 1n)]],
])('RestoreRecords with %s fails with %s, and appends nothing', async (_, errorCode, batches) => {
  const { broker, restore } = await startRestore();

  expect(await restore([batchAt(0n), ...batches])).toMatchObject({ errorCode });
  expect(broker.leader().log.logEndOffset).toBe(0n);
});

test('RestoreRecords rejects a different restore id, and an internal topic', async () => {
  const { broker, set, restore } = await startRestore();
  await broker.createTopic('__share_group_state', billsId);
  await set('restore.in.progress', 'first', '__share_group_state');

  expect(await restore([batchAt(0n)], { restoreId: 'second' })).toMatchObject({ errorCode: 'REPLICA_NOT_AVAILABLE' });
  expect(await restore([batchAt(0n)], { topicId: billsId })).toMatchObject({ errorCode: 'INVALID_TOPIC_EXCEPTION' });
});

const alterCluster = { resourceType: aclResourceTypeCodes.cluster, resourceName: clusterResourceName, operation: aclOperationCodes.alter };
const writeTopic = { resourceType: aclResourceTypeCodes.topic, resourceName: 'orders', operation: aclOperationCodes.write };

test.each([
  { errorCode: 'CLUSTER_AUTHORIZATION_FAILED', acls: [writeTopic] },
  { errorCode: 'TOPIC_AUTHORIZATION_FAILED', acls: [alterCluster] },
  { errorCode: 'NONE', acls: [alterCluster, writeTopic] },
])('RestoreRecords needs ALTER on the cluster and WRITE on the topic: $errorCode', async ({ errorCode, acls }) => {
  const properties = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' };
  const { broker, restore } = await startRestore({ properties });
  const allow = { patternType: aclPatternTypeCodes.literal, principal: 'User:*', host: '*', permissionType: aclPermissionCodes.allow };
  for (const [index, acl] of acls.entries())
    broker.commitMetadata({ name: 'AccessControlEntryRecord', value: { id: createUuid(index + 1), ...allow, ...acl } });

  expect(await restore([batchAt(0n)])).toMatchObject({ errorCode });
});
