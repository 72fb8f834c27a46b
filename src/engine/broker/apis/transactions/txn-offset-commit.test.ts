import { beforeEach, describe, expect, test } from 'vitest';
import { KafkaError } from '#protocol';
import { addOffsetsToTxn } from '#protocol/apis/add-offsets-to-txn.ts';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { offsetFetch } from '#protocol/apis/offset-fetch.ts';
import { txnOffsetCommit } from '#protocol/apis/txn-offset-commit.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import { decodeFrame, ordersId, TestBroker } from '../../testing.ts';
import { offsetsTopic, transactionsTopic } from '../coordination/internal-topics.ts';
import type { TransactionCheck } from './transaction-verifier.ts';

const transactionalId = 'payer';
const groupId = 'billing';

let broker: TestBroker;
let producer: { producerId: bigint; producerEpoch: number };

beforeEach(async () => {
  broker = await TestBroker.start();
  await broker.createTopic(transactionsTopic.name, 'dHJhbnNhY3Rpb25zLXN0YQ', [1]);
  await broker.createTopic(offsetsTopic.name, 'b2Zmc2V0cy1vZmZzZXRzLQ', [1]);
  await broker.createTopic('orders', ordersId);
  // The broker under test is also the transaction coordinator.
  broker.onTransaction = send;
  const { producerId, producerEpoch } = await broker.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 60_000 });
  producer = { producerId, producerEpoch };
});

async function send({ topic, partition, adds, ...check }: TransactionCheck): Promise<void> {
  const partitions = new Map([[topic, new Set([partition])]]);
  if (adds) await broker.features.transactions.addPartitions({ ...check, partitions, clientVersion: 2 });
  else await broker.features.transactions.verifyPartition({ ...check, partitions });
}

function dispatchOffsetCommit(
  committedOffset: bigint,
  version: number,
  more: { generationIdOrMemberEpoch?: number; memberId?: string } = {},
) {
  const topic = version >= 6 ? { topicId: ordersId } : { name: 'orders' };
  const topics = [{ ...topic, partitions: [{ partitionIndex: 0, committedOffset, committedMetadata: '' }] }];
  const response = Promise.resolve(broker.dispatch(txnOffsetCommit, version, { transactionalId, groupId, ...producer, ...more, topics }));
  return response.then((bytes) => decodeFrame(txnOffsetCommit, version, bytes).topics[0]!.partitions[0]!.errorCode);
}

const commitOffset = (...args: Parameters<typeof dispatchOffsetCommit>) => broker.done(dispatchOffsetCommit(...args));
const addOffsets = async () => (await broker.send(addOffsetsToTxn, 3, { transactionalId, ...producer, groupId })).errorCode;
const end = async (committed: boolean, version = 4) => {
  const { errorCode, ...next } = await broker.send(endTxn, version, { transactionalId, ...producer, committed });
  if (version >= 5) producer = next;
  await broker.pass(50);
  return errorCode;
};

async function fetchCommittedOffset(requireStable = false) {
  const topics = [{ name: 'orders', partitionIndexes: [0] }];
  const { groups } = await broker.send(offsetFetch, 8, { groups: [{ groupId, topics }], requireStable });
  const { committedOffset: offset, errorCode } = groups[0]!.topics[0]!.partitions[0]!;
  return errorCode === 'NONE' ? offset : errorCode;
}

describe('TxnOffsetCommit', () => {
  test.each([
    { version: 0, committed: true, expected: 5n },
    { version: 4, committed: true, expected: 5n },
    { version: 4, committed: false, expected: -1n },
    { version: 5, committed: true, expected: 5n },
    { version: 6, committed: true, expected: 5n },
    { version: 6, committed: false, expected: -1n },
  ])(
    'TxnOffsetCommit v$version: after the transaction ends with committed=$committed, the committed offset is $expected (T6)',
    async ({ version, committed, expected }) => {
      if (version < 5) expect(await addOffsets()).toBe('NONE');

      expect(await commitOffset(5n, version)).toBe('NONE');
      expect([await fetchCommittedOffset(), await fetchCommittedOffset(true)]).toEqual([-1n, 'UNSTABLE_OFFSET_COMMIT']);

      expect(await end(committed, version < 5 ? 4 : 5)).toBe('NONE');
      expect([await fetchCommittedOffset(), await fetchCommittedOffset(true)]).toEqual([expected, expected]);
    },
  );

  test.each([
    { version: 3, returned: 'INVALID_TXN_STATE' },
    { version: 4, returned: 'TRANSACTION_ABORTABLE' },
  ])('TxnOffsetCommit v$version returns $returned if the group was not added to the transaction', async ({ version, returned }) => {
    expect(await commitOffset(5n, version)).toBe(returned);
    expect(broker.leader(offsetsTopic.name).log.logEndOffset).toBe(0n);
  });

  test('TxnOffsetCommit rejects a fenced producer, and a member of an old generation (T4, T6)', async () => {
    await addOffsets();
    expect(await commitOffset(5n, 4, { generationIdOrMemberEpoch: 3, memberId: 'gone' })).toBe('ILLEGAL_GENERATION');
    await broker.send(initProducerId, 4, { transactionalId, transactionTimeoutMs: 60_000 });
    await broker.pass(50);

    expect(await commitOffset(5n, 4)).toBe('INVALID_PRODUCER_EPOCH');
    expect(await commitOffset(5n, 6)).toBe('INVALID_PRODUCER_EPOCH');
    expect(await fetchCommittedOffset(true)).toBe(-1n);
  });

  test('TxnOffsetCommit fails if the transaction ends during the verification, because the offsets would stay pending forever (T7)', async () => {
    const requested = Promise.withResolvers<void>();
    broker.onTransaction = () => requested.promise;
    const response = dispatchOffsetCommit(5n, 4);
    await broker.pass(10);

    const topics = [{ name: offsetsTopic.name, partitionIndexes: [0] }];
    const marker = { ...producer, transactionResult: false, topics, coordinatorEpoch: 0, transactionVersion: 0 };
    await broker.send(writeTxnMarkers, 2, { markers: [marker] });
    requested.resolve();

    expect(await broker.done(response)).toBe('INVALID_TXN_STATE');
    expect(await fetchCommittedOffset(true)).toBe(-1n);
  });

  test('TxnOffsetCommit must be retried if the transaction ends while the coordinator is busy with a request for thousands of offsets (T7)', async () => {
    await addOffsets();
    expect(await commitOffset(4n, 4)).toBe('NONE');
    const records = Array.from({ length: 20_000 }, (_, partition) => ({
      kind: 'offset' as const,
      key: { group: 'other', topic: 'orders', partition },
      value: null,
    }));
    const busy = broker.groups.runtime.request(0, () => ({ records, response: true }));
    const topics = [{ name: offsetsTopic.name, partitionIndexes: [0] }];
    const marker = { ...producer, transactionResult: false, topics, coordinatorEpoch: 0, transactionVersion: 0 };

    const ended = Promise.resolve(broker.dispatch(writeTxnMarkers, 2, { markers: [marker] }));
    // The marker now waits in the queue of the coordinator.
    await broker.pass(3);
    const response = dispatchOffsetCommit(5n, 4);

    expect(await broker.done(response)).toBe('COORDINATOR_LOAD_IN_PROGRESS');
    await broker.done(Promise.all([busy, ended]));
    expect(await fetchCommittedOffset(true)).toBe(-1n);
  });

  test.each([
    { error: 'CONCURRENT_TRANSACTIONS', version: 4, returned: 'COORDINATOR_LOAD_IN_PROGRESS' },
    { error: 'CONCURRENT_TRANSACTIONS', version: 5, returned: 'CONCURRENT_TRANSACTIONS' },
    { error: 'NOT_COORDINATOR', version: 5, returned: 'COORDINATOR_LOAD_IN_PROGRESS' },
    { error: 'NETWORK_EXCEPTION', version: 5, returned: 'COORDINATOR_LOAD_IN_PROGRESS' },
  ] as const)('in version $version fail with the retriable $returned when the transaction coordinator returns $error', async (given) => {
    broker.onTransaction = async () => {
      throw new KafkaError(given.error);
    };

    expect(await commitOffset(5n, given.version)).toBe(given.returned);
  });

  test('TxnOffsetCommit rejects a missing topic or partition, and a group with another coordinator', async () => {
    const topics = [{ name: 'none', partitions: [{ partitionIndex: 0, committedOffset: 1n, committedMetadata: null }] }];
    const { topics: answered } = await broker.send(txnOffsetCommit, 3, { transactionalId, groupId, ...producer, topics });
    expect(answered[0]!.partitions[0]!.errorCode).toBe('UNKNOWN_TOPIC_OR_PARTITION');

    const orders = [{ name: 'orders', partitions: [{ partitionIndex: 9, committedOffset: 1n, committedMetadata: null }] }];
    const { topics: noPartition } = await broker.send(txnOffsetCommit, 3, { transactionalId, groupId, ...producer, topics: orders });
    expect(noPartition[0]!.partitions[0]).toMatchObject({ partitionIndex: 9, errorCode: 'UNKNOWN_TOPIC_OR_PARTITION' });

    const elsewhere = await TestBroker.start();
    await elsewhere.createTopic(offsetsTopic.name, 'b2Zmc2V0cy1vZmZzZXRzLQ', [2]);
    await elsewhere.createTopic('orders', ordersId);
    const known = [{ ...topics[0]!, name: 'orders' }];
    const refused = await elsewhere.send(txnOffsetCommit, 3, { transactionalId, groupId, ...producer, topics: known });
    expect(refused.topics[0]!.partitions[0]!.errorCode).toBe('NOT_COORDINATOR');
  });
});
