import { beforeEach, describe, expect, test } from 'vitest';
import { removeTopicRecord } from '#metadata/testing.ts';
import type { ErrorName } from '#protocol';
import { addOffsetsToTxn } from '#protocol/apis/add-offsets-to-txn.ts';
import { addPartitionsToTxn } from '#protocol/apis/add-partitions-to-txn.ts';
import type { CreateTopicsRequest } from '#protocol/apis/create-topics.ts';
import { describeTransactions } from '#protocol/apis/describe-transactions.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { findCoordinator } from '#protocol/apis/find-coordinator.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { listTransactions } from '#protocol/apis/list-transactions.ts';
import { FakeClient, ordersId, TestBroker } from '../../testing.ts';
import { offsetsTopic, transactionsTopic } from '../coordination/internal-topics.ts';

const transactionsTopicId = 'dHJhbnNhY3Rpb25zLXN0YQ';
const offsetsTopicId = 'b2Zmc2V0cy1vZmZzZXRzLQ';
const transactionalId = 'payer';

let broker: TestBroker;
beforeEach(async () => {
  broker = await TestBroker.start({ properties: { 'transaction.max.timeout.ms': '60000' } });
  await broker.createTopic(transactionsTopic.name, transactionsTopicId, [1, 1]);
  await broker.createTopic('orders', ordersId, [1, 1, 2]);
});

interface Producer {
  producerId: bigint;
  producerEpoch: number;
}

async function init(options: { version?: number; timeoutMs?: number; known?: Producer; id?: string } = {}) {
  const { version = 5, timeoutMs = 10_000, known = {}, id = transactionalId } = options;
  const { errorCode, producerId, producerEpoch } = await broker.send(initProducerId, version, {
    transactionalId: id,
    transactionTimeoutMs: timeoutMs,
    ...known,
  });
  return { errorCode, producerId, producerEpoch };
}

async function startProducer(): Promise<Producer> {
  const { producerId, producerEpoch } = await init();
  return { producerId, producerEpoch };
}

async function add(
  { producerId, producerEpoch }: Producer,
  partitions: number[],
  { version = 3, verifyOnly = false, name = 'orders' } = {},
) {
  const topics = [{ name, partitions }];
  const request =
    version >= 4
      ? { transactions: [{ transactionalId, producerId, producerEpoch, verifyOnly, topics }] }
      : {
          v3AndBelowTransactionalId: transactionalId,
          v3AndBelowProducerId: producerId,
          v3AndBelowProducerEpoch: producerEpoch,
          v3AndBelowTopics: topics,
        };
  const result = await broker.send(addPartitionsToTxn, version, request);
  const results = version >= 4 ? result.resultsByTransaction[0]!.topicResults : result.resultsByTopicV3AndBelow;
  return results[0]!.resultsByPartition.map(({ partitionErrorCode }) => partitionErrorCode);
}

const end = (producer: Producer, committed: boolean, version = 4) =>
  broker.send(endTxn, version, { transactionalId, ...producer, committed });

async function describeTransaction(id = transactionalId) {
  return (await broker.send(describeTransactions, 0, { transactionalIds: [id] })).transactionStates[0]!;
}

async function listTransactionIds(request: Parameters<typeof broker.send<typeof listTransactions>>[2], version = 1) {
  const { transactionStates, unknownStateFilters } = await broker.send(listTransactions, version, request);
  return { ids: transactionStates.map((one) => one.transactionalId).sort(), unknown: unknownStateFilters };
}

describe('an EndTxn of transaction version 1 on an older connection (KAFKA-17754, T5)', () => {
  const older = Object.assign(new FakeClient(), { id: 2 });
  const newer = Object.assign(new FakeClient(), { id: 3 });

  async function endOn(connection: FakeClient, producer: Producer, committed: boolean) {
    const { errorCode } = await broker.send(endTxn, 3, { transactionalId, ...producer, committed }, connection);
    await broker.pass(10);
    return errorCode;
  }

  async function commitOn(connection: FakeClient, producer: Producer) {
    expect(await add(producer, [0])).toEqual(['NONE']);
    return endOn(connection, producer, true);
  }

  test('does not end the next transaction', async () => {
    const producer = await startProducer();
    await commitOn(newer, producer);

    expect(await commitOn(older, producer)).toBe('COORDINATOR_LOAD_IN_PROGRESS');

    expect(await endOn(newer, producer, false)).toBe('NONE');
    expect(await describeTransaction()).toMatchObject({ transactionState: 'CompleteAbort' });
  });

  test('succeeds on a retry if the client uses both connections, and later transactions end without a retry', async () => {
    const producer = await startProducer();
    await commitOn(newer, producer);
    await commitOn(older, producer);

    expect(await endOn(older, producer, true)).toBe('NONE');
    expect([await commitOn(newer, producer), await commitOn(older, producer)]).toEqual(['NONE', 'NONE']);
  });

  test('succeeds without a retry if it comes from a new producer', async () => {
    await commitOn(newer, await startProducer());

    expect(await commitOn(older, await startProducer())).toBe('NONE');
  });
});

test.each([0, 1, 2, 3, 4])('EndTxn v%i ends a transaction, and the producer can begin the next transaction', async (version) => {
  const producer = await startProducer();
  expect(await add(producer, [0, 1], { version: Math.min(version, 3) })).toEqual(['NONE', 'NONE']);
  expect(await describeTransaction()).toMatchObject({
    errorCode: 'NONE',
    transactionState: 'Ongoing',
    transactionTimeoutMs: 10_000,
    ...producer,
    topics: [{ topic: 'orders', partitions: [0, 1] }],
  });

  expect(await end(producer, true, version)).toMatchObject({ errorCode: 'NONE' });
  await broker.pass(10);

  expect(await describeTransaction()).toMatchObject({ transactionState: 'CompleteCommit', topics: [] });
  expect([0, 1].map((index) => broker.leader('orders', index).log.logEndOffset)).toEqual([1n, 1n]);
  expect(await add(producer, [0])).toEqual(['NONE']);
});

test('EndTxn v5 returns the next producer epoch, even if no transaction was open', async () => {
  const producer = await startProducer();
  await add(producer, [0], { version: 5 });

  const next = await end(producer, false, 5);
  expect(next).toMatchObject({ errorCode: 'NONE', producerId: producer.producerId, producerEpoch: producer.producerEpoch + 1 });
  await broker.pass(10);

  expect(await end(next, false, 5)).toMatchObject({ errorCode: 'NONE', producerEpoch: producer.producerEpoch + 2 });
});

test('the transaction coordinator responds to EndTxn only after it has flushed the new state of the transaction', async () => {
  const producer = await startProducer();
  await add(producer, [0]);
  const log = broker.partitions.all().find(({ topic, log }) => topic === transactionsTopic.name && log.logEndOffset > 0n)!.log;
  expect(log.flushedOffset).toBe(log.logEndOffset);

  const result = broker.dispatch(endTxn, 4, { transactionalId, ...producer, committed: true });
  expect([log.logEndOffset, log.flushedOffset]).toEqual([3n, 2n]);
  expect(broker.leader('orders').log.logEndOffset).toBe(0n);
  await broker.done(Promise.resolve(result));

  expect(log.flushedOffset >= 3n).toBe(true);
});

describe('Fenced transactional producers', () => {
  test.each([
    { version: 3, initVersion: 4, expected: 'PRODUCER_FENCED' },
    { version: 1, initVersion: 3, expected: 'INVALID_PRODUCER_EPOCH' },
  ])('AddPartitionsToTxn and EndTxn v$version return $expected to a fenced producer', async ({ version, initVersion, expected }) => {
    const old = await startProducer();
    await startProducer();

    expect(await add(old, [0], { version })).toEqual([expected]);
    expect((await end(old, true, version)).errorCode).toBe(expected);
    expect((await init({ version: initVersion, known: { ...old, producerEpoch: old.producerEpoch + 7 } })).errorCode).toBe(expected);
  });

  test('the open transaction of a fenced producer is aborted before InitProducerId returns the next epoch (T4)', async () => {
    const old = await startProducer();
    await add(old, [0]);

    expect((await init()).errorCode).toBe('CONCURRENT_TRANSACTIONS');
    await broker.pass(10);

    expect(await init()).toEqual({ errorCode: 'NONE', producerId: old.producerId, producerEpoch: 2 });
    expect((await describeTransaction()).transactionState).toBe('Empty');
  });
});

test('InitProducerId rejects a transaction timeout that is 0 or above transaction.max.timeout.ms', async () => {
  expect((await init({ timeoutMs: 60_001 })).errorCode).toBe('INVALID_TRANSACTION_TIMEOUT');
  expect((await init({ timeoutMs: 0 })).errorCode).toBe('INVALID_TRANSACTION_TIMEOUT');
  expect((await init({ timeoutMs: 60_000 })).errorCode).toBe('NONE');
});

test('a transaction is aborted after its timeout (T7)', async () => {
  const producer = await startProducer();
  await add(producer, [0]);

  await broker.pass(30_000);

  expect((await describeTransaction()).transactionState).toBe('CompleteAbort');
  expect(broker.leader('orders').log.logEndOffset).toBe(1n);
  expect((await end(producer, true)).errorCode).toBe('PRODUCER_FENCED');
});

describe('AddPartitionsToTxn', () => {
  test('AddPartitionsToTxn adds all partitions or none', async () => {
    const producer = await startProducer();

    expect(await add(producer, [0, 9])).toEqual(['OPERATION_NOT_ATTEMPTED', 'UNKNOWN_TOPIC_OR_PARTITION']);
    expect((await describeTransaction()).topics).toEqual([]);
  });

  test('AddPartitionsToTxn v4 verifies each partition separately', async () => {
    const producer = await startProducer();
    await add(producer, [0]);

    expect(await add(producer, [0, 1], { version: 4, verifyOnly: true })).toEqual(['NONE', 'TRANSACTION_ABORTABLE']);
    expect((await describeTransaction()).topics).toEqual([{ topic: 'orders', partitions: [0] }]);
  });

  test('AddPartitionsToTxn rejects an unknown transactional id in all versions', async () => {
    const unknown = { producerId: 1n, producerEpoch: 0 };
    const responses: ErrorName[][] = [];
    for (const version of [0, 3, 4, 5]) responses.push(await add(unknown, [0], { version }));
    responses.push(await add(unknown, [0], { version: 4, verifyOnly: true }));

    expect(responses).toEqual(Array(5).fill(['INVALID_PRODUCER_ID_MAPPING']));
  });
});

test('a transaction ends even if the topic of one of its partitions was deleted', async () => {
  const producer = await startProducer();
  await add(producer, [0]);
  broker.commitMetadata(removeTopicRecord(ordersId));
  await broker.waitUntilApplied();

  await end(producer, true);
  await broker.pass(100);

  expect((await describeTransaction()).transactionState).toBe('CompleteCommit');
});

test('AddOffsetsToTxn creates __consumer_offsets if it is missing', async () => {
  const producer = await startProducer();
  const created: string[] = [];
  broker.onSend = (_, request) => {
    created.push(...(request as CreateTopicsRequest).topics.map(({ name }) => name));
    return Promise.resolve({ topics: [] });
  };
  const addOffsets = async () => (await broker.send(addOffsetsToTxn, 4, { transactionalId, ...producer, groupId: 'billing' })).errorCode;
  expect(await addOffsets()).toBe('COORDINATOR_NOT_AVAILABLE');
  expect(created).toEqual([offsetsTopic.name]);

  broker.features.coordinators.add('group', offsetsTopic, { becomeLeader() {}, resign() {} });
  await broker.createTopic(offsetsTopic.name, offsetsTopicId, [2, 1]);

  expect(await addOffsets()).toBe('NONE');
  expect((await describeTransaction()).topics).toEqual([{ topic: offsetsTopic.name, partitions: [1] }]);
});

test('ListTransactions filters by state, producer id and duration, and returns the unknown states in the filter', async () => {
  const producer = await startProducer();
  await init({ id: 'idle' });
  await add(producer, [0]);
  await broker.pass(2000);

  expect(await listTransactionIds({ stateFilters: [], producerIdFilters: [] })).toEqual({ ids: ['idle', 'payer'], unknown: [] });
  expect(await listTransactionIds({ stateFilters: ['Ongoing', 'Lost'], producerIdFilters: [] })).toEqual({
    ids: ['payer'],
    unknown: ['Lost'],
  });
  expect(await listTransactionIds({ stateFilters: [], producerIdFilters: [producer.producerId] }, 0)).toEqual({
    ids: ['payer'],
    unknown: [],
  });
  expect(await listTransactionIds({ stateFilters: ['Ongoing'], producerIdFilters: [], durationFilter: 1000n })).toMatchObject({
    ids: ['payer'],
  });
  expect(await listTransactionIds({ stateFilters: ['Ongoing'], producerIdFilters: [], durationFilter: 60_000n })).toMatchObject({
    ids: [],
  });
});

test.each([
  { pattern: 'pay.*', ids: ['payer', 'payer-2'] },
  { pattern: 'payer', ids: ['payer'] },
  { pattern: 'aye', ids: [] },
  { pattern: '(?i)PAYER-\\d', ids: ['payer-2'] },
  { pattern: '', ids: ['idle', 'payer', 'payer-2'] },
  { pattern: null, ids: ['idle', 'payer', 'payer-2'] },
])('ListTransactions v2 with the transactional id pattern $pattern returns $ids', async ({ pattern, ids }) => {
  for (const id of ['idle', 'payer', 'payer-2']) await init({ id });

  expect((await listTransactionIds({ stateFilters: [], producerIdFilters: [], transactionalIdPattern: pattern }, 2)).ids).toEqual(ids);
});

test.each(['(', '*', 'x'.repeat(1025)])(
  'ListTransactions v2 rejects the invalid transactional id pattern %s',
  async (transactionalIdPattern) => {
    await startProducer();

    const result = await broker.send(listTransactions, 2, { stateFilters: [], producerIdFilters: [], transactionalIdPattern });

    expect(result).toMatchObject({ errorCode: 'INVALID_REGULAR_EXPRESSION', transactionStates: [] });
  },
);

test('DescribeTransactions returns an error for a transactional id that is unknown or has another coordinator', async () => {
  expect((await describeTransaction('missing')).errorCode).toBe('TRANSACTIONAL_ID_NOT_FOUND');
  expect((await describeTransaction('')).errorCode).toBe('INVALID_REQUEST');
  const elsewhere = await TestBroker.start();
  expect((await elsewhere.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 1000 })).errorCode).toBe(
    'COORDINATOR_NOT_AVAILABLE',
  );
  await elsewhere.createTopic(transactionsTopic.name, transactionsTopicId, [2]);
  expect((await elsewhere.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 1000 })).errorCode).toBe('NOT_COORDINATOR');
  const { coordinators } = await elsewhere.send(findCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] });
  expect(coordinators).toMatchObject([{ errorCode: 'NONE', nodeId: 2 }]);
});
