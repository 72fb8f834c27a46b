import { beforeEach, describe, expect, test } from 'vitest';
import { newLeaderRecord } from '#metadata/testing.ts';
import { type ErrorName, KafkaError, type ResponseOf } from '#protocol';
import { describeProducers } from '#protocol/apis/describe-producers.ts';
import { fetch } from '#protocol/apis/fetch.ts';
import { listOffsets } from '#protocol/apis/list-offsets.ts';
import { produce } from '#protocol/apis/produce.ts';
import { writeTxnMarkers } from '#protocol/apis/write-txn-markers.ts';
import { appendTo, ObservedPromise, readOptions } from '#replication/testing.ts';
import { buildBatch, decodeFrame, ordersId, recordTexts, TestBroker } from '../../testing.ts';
import type { TransactionCheck } from '../transactions/transaction-verifier.ts';

const producerId = 7n;

let broker: TestBroker;
let questions: TransactionCheck[];
/** Pending verifications of partitions. Tests complete them in place of the transaction coordinator. */
let verifications: { resolve(): void; reject(name: ErrorName): void }[];

beforeEach(async () => {
  broker = await TestBroker.start();
  await broker.createTopic('orders', ordersId);
  questions = [];
  verifications = [];
  broker.onTransaction = (check) =>
    new Promise((resolve, reject) => {
      questions.push(check);
      verifications.push({ resolve, reject: (name) => reject(new KafkaError(name)) });
    });
});

interface ProduceOptions {
  sequence: number;
  epoch?: number;
  texts?: string[];
  version?: number;
  acks?: number;
}

function dispatchProduce({ sequence, epoch = 0, texts = ['a'], version = 11, acks = -1 }: ProduceOptions) {
  const records = buildBatch(texts, { producerId, producerEpoch: epoch, baseSequence: sequence, isTransactional: true });
  const topicData = [{ name: 'orders', partitionData: [{ index: 0, records }] }];
  const result = Promise.resolve(broker.dispatch(produce, version, { transactionalId: 'payer', acks, timeoutMs: 1000, topicData }));
  return result.then((bytes) => (acks === 0 ? undefined : only(decodeFrame(produce, version, bytes))));
}

function only(response: ResponseOf<typeof produce>) {
  return response.responses[0]!.partitionResponses[0]!;
}

/** Produces a transactional batch. If the broker verifies the partition, the verification succeeds. */
async function send(sent: ProduceOptions) {
  const result = dispatchProduce(sent);
  await broker.pass(1);
  verifications.at(-1)?.resolve();
  return broker.done(result);
}

async function mark(options: { epoch?: number; commit?: boolean; coordinatorEpoch?: number; transactionVersion?: number } = {}) {
  const { epoch = 0, commit = true, coordinatorEpoch = 1, transactionVersion = 0 } = options;
  const topics = [{ name: 'orders', partitionIndexes: [0] }];
  const marker = { producerId, producerEpoch: epoch, transactionResult: commit, topics, coordinatorEpoch, transactionVersion };
  const { markers } = await broker.send(writeTxnMarkers, 2, { markers: [marker] });
  return markers[0]!.topics[0]!.partitions[0]!.errorCode;
}

const log = () => broker.leader().log;

test('thousands of markers in one WriteTxnMarkers request are appended in several turns of the event loop', async () => {
  const topics = [{ name: 'orders', partitionIndexes: [0] }];
  const marker = { producerId, producerEpoch: 0, transactionResult: false, topics, coordinatorEpoch: 1 };
  const response = Promise.resolve(broker.dispatch(writeTxnMarkers, 2, { markers: Array(2_000).fill(marker) }));

  expect(log().logEndOffset).toBeLessThan(100n);
  expect(decodeFrame(writeTxnMarkers, 2, await broker.done(response)).markers).toHaveLength(2_000);
  expect(log().logEndOffset).toBe(2_000n);
});

async function readCommittedTexts() {
  const read = await broker.done(broker.leader().read(readOptions(0n, 'read_committed')));
  return { texts: recordTexts(read.records), aborted: read.abortedTransactions };
}

describe('Transactional produce', () => {
  test.each([
    { version: 11, adds: false },
    { version: 12, adds: true },
  ])(
    'Produce v$version: the first batch of a transaction waits until the coordinator has verified the partition (coordinator adds the partition: $adds)',
    async ({ version, adds }) => {
      const result = new ObservedPromise(dispatchProduce({ sequence: 0, version }));
      await broker.pass(100);
      expect([result.state, log().logEndOffset]).toEqual(['waiting', 0n]);
      expect(questions).toEqual([{ transactionalId: 'payer', producerId, producerEpoch: 0, topic: 'orders', partition: 0, adds }]);

      verifications[0]!.resolve();
      await broker.pass(100);

      expect([result.state, log().logEndOffset, log().lastStableOffset]).toEqual(['resolved', 1n, 0n]);
    },
  );

  test('only the first batch of a transaction is verified with the coordinator, not later batches or duplicates', async () => {
    await send({ sequence: 0 });

    expect(await broker.done(dispatchProduce({ sequence: 1 }))).toMatchObject({ errorCode: 'NONE', baseOffset: 1n });
    expect(await broker.done(dispatchProduce({ sequence: 1 }))).toMatchObject({ errorCode: 'NONE', baseOffset: 1n });

    expect(questions).toHaveLength(1);
  });

  test.each([true, false])(
    'a batch of an ended transaction is rejected, and does not affect the next transaction (I3, commit: %s)',
    async (commit) => {
      await send({ sequence: 0 });
      await mark({ commit });

      expect(await broker.done(dispatchProduce({ sequence: 0 }))).toMatchObject({ errorCode: 'OUT_OF_ORDER_SEQUENCE_NUMBER' });
      expect(await send({ sequence: 1 })).toMatchObject({ errorCode: 'NONE', baseOffset: 2n });
    },
  );

  test('a delayed batch that is too old to be recognized as a duplicate does not affect the next transaction (T5)', async () => {
    for (let sequence = 0; sequence < 12; sequence++) await send({ sequence });
    await mark();

    expect(await send({ sequence: 0 })).toMatchObject({ errorCode: 'OUT_OF_ORDER_SEQUENCE_NUMBER' });
    expect(await send({ sequence: 12 })).toMatchObject({ errorCode: 'NONE' });
  });

  test('pipelined batches of a transaction keep their order while the first batch waits for verification (I1)', async () => {
    const all = [0, 1, 2, 3, 4].map((sequence) => dispatchProduce({ sequence, texts: [`${sequence}`] }));
    await broker.pass(10);

    verifications[0]!.resolve();
    const settled = await broker.done(Promise.all(all));

    expect(settled.map((result) => result!.baseOffset)).toEqual([0n, 1n, 2n, 3n, 4n]);
    expect(questions).toHaveLength(1);
  });

  test('if the verification of the first batch of a transaction fails, the batches that wait for it are rejected too (I1)', async () => {
    const all = [0, 1].map((sequence) => dispatchProduce({ sequence }));
    await broker.pass(10);
    verifications[0]!.reject('NOT_COORDINATOR');
    expect((await broker.done(Promise.all(all))).map((result) => result!.errorCode)).toEqual([
      'NOT_ENOUGH_REPLICAS',
      'NOT_ENOUGH_REPLICAS',
    ]);

    const late = await broker.done(dispatchProduce({ sequence: 1 }));
    expect(late!.errorCode).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
    expect(await send({ sequence: 0 })).toMatchObject({ errorCode: 'NONE', baseOffset: 0n });
    expect(await broker.done(dispatchProduce({ sequence: 1 }))).toMatchObject({ errorCode: 'NONE', baseOffset: 1n });
  });

  test.each([
    { version: 11, result: 'TRANSACTION_ABORTABLE', expected: 'TRANSACTION_ABORTABLE' },
    { version: 10, result: 'TRANSACTION_ABORTABLE', expected: 'INVALID_TXN_STATE' },
    { version: 11, result: 'PRODUCER_FENCED', expected: 'INVALID_PRODUCER_EPOCH' },
    { version: 11, result: 'INVALID_PRODUCER_ID_MAPPING', expected: 'INVALID_PRODUCER_ID_MAPPING' },
    { version: 11, result: 'CONCURRENT_TRANSACTIONS', expected: 'NOT_ENOUGH_REPLICAS' },
    { version: 12, result: 'CONCURRENT_TRANSACTIONS', expected: 'CONCURRENT_TRANSACTIONS' },
    { version: 12, result: 'COORDINATOR_LOAD_IN_PROGRESS', expected: 'NOT_ENOUGH_REPLICAS' },
    { version: 12, result: 'NETWORK_EXCEPTION', expected: 'NOT_ENOUGH_REPLICAS' },
  ] as const)(
    'P16: when the coordinator returns $result, a producer of version $version gets $expected, and nothing is appended',
    async (given) => {
      const result = dispatchProduce({ sequence: 0, version: given.version });
      await broker.pass(10);
      verifications[0]!.reject(given.result);

      expect(await broker.done(result)).toMatchObject({ errorCode: given.expected, baseOffset: -1n });
      expect(log().logEndOffset).toBe(0n);
    },
  );

  test('the first batch of an unknown producer must have sequence 0 in transaction version 2 (T5)', async () => {
    expect((await broker.done(dispatchProduce({ sequence: 3, version: 12 })))!.errorCode).toBe('OUT_OF_ORDER_SEQUENCE_NUMBER');
    expect(questions).toEqual([]);
  });

  test('with acks=0, the first batch of a transaction is appended, and no response is sent', async () => {
    const result = dispatchProduce({ sequence: 0, acks: 0 });
    await broker.pass(10);
    verifications[0]!.resolve();

    expect(await broker.done(result)).toBeUndefined();
    expect(log().logEndOffset).toBe(1n);
  });
});

describe('Late batches after an aborted transaction (produce-after-abort-hangs-lso, KAFKA-12671, KAFKA-14884)', () => {
  test.each([
    { transactionVersion: 0, epoch: 0 },
    { transactionVersion: 2, epoch: 1 },
  ])(
    'a batch is rejected if its transaction ends during verification, in transaction version $transactionVersion (T5, T7)',
    async (marker) => {
      const result = dispatchProduce({ sequence: 0 });
      await broker.pass(10);

      expect(await mark({ commit: false, ...marker })).toBe('NONE');
      verifications[0]!.resolve();

      expect((await broker.done(result))!.errorCode).toBe('INVALID_TXN_STATE');
      expect(log().lastStableOffset).toBe(log().logEndOffset);
    },
  );

  test('with transaction version 2, a batch is accepted if a late marker of the previous transaction arrives during its verification', async () => {
    const result = dispatchProduce({ sequence: 0, epoch: 1, version: 12 });
    await broker.pass(10);

    await mark({ epoch: 1, transactionVersion: 2 });
    verifications[0]!.resolve();

    expect((await broker.done(result))!.errorCode).toBe('NONE');
  });

  test('a batch is rejected and opens no transaction if an abort marker has fenced its producer epoch', async () => {
    await send({ sequence: 0 });
    await mark({ epoch: 1, commit: false });

    expect((await send({ sequence: 1 }))!.errorCode).toBe('INVALID_PRODUCER_EPOCH');
    expect(log().lastStableOffset).toBe(2n);
  });

  test('a transactional batch is not appended if the broker loses and regains leadership during the verification', async () => {
    const result = dispatchProduce({ sequence: 0 });
    await broker.pass(10);
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 2));
    await broker.waitUntilApplied();
    broker.commitMetadata(newLeaderRecord(ordersId, 0, 1));
    await broker.waitUntilApplied();
    verifications[0]!.resolve();

    expect((await broker.done(result))!.errorCode).toBe('NOT_LEADER_OR_FOLLOWER');
    expect(log().logEndOffset).toBe(0n);
  });
});

describe('Transaction markers', () => {
  test('read_committed returns committed records, lists aborted transactions and stops at the last stable offset (T1, T2)', async () => {
    await send({ sequence: 0, texts: ['kept'] });
    await mark();
    await send({ sequence: 1, texts: ['dropped'] });
    await mark({ commit: false });
    await send({ sequence: 2, texts: ['open'] });

    expect(await readCommittedTexts()).toMatchObject({ aborted: [{ producerId, firstOffset: 2n }] });
    expect((await readCommittedTexts()).texts.filter((text) => text.endsWith('open'))).toEqual([]);
    const latest = { name: 'orders', partitions: [{ partitionIndex: 0, timestamp: -1n }] };
    const ends: bigint[] = [];
    for (const isolationLevel of [0, 1]) {
      const { topics } = await broker.send(listOffsets, 8, { replicaId: -1, isolationLevel, topics: [latest] });
      ends.push(topics[0]!.partitions[0]!.offset);
    }
    expect(ends).toEqual([5n, 4n]);
    const described = await broker.send(describeProducers, 0, { topics: [{ name: 'orders', partitionIndexes: [0] }] });
    expect(described.topics[0]!.partitions[0]!.activeProducers).toMatchObject([
      { producerId, producerEpoch: 0, lastSequence: 2, coordinatorEpoch: 1, currentTxnStartOffset: 4n },
    ]);
  });

  test('a marker with an old coordinator epoch is rejected, and a duplicate marker has no effect (coordinator-epoch-regress, KAFKA-9144, T8)', async () => {
    await send({ sequence: 0 });
    expect(await mark({ coordinatorEpoch: 5 })).toBe('NONE');
    await send({ sequence: 1 });

    expect(await mark({ coordinatorEpoch: 4, commit: false })).toBe('TRANSACTION_COORDINATOR_FENCED');
    expect(log().lastStableOffset).toBe(2n);
    expect(await mark({ coordinatorEpoch: 5 })).toBe('NONE');
    expect(await mark({ coordinatorEpoch: 5 })).toBe('NONE');

    expect((await readCommittedTexts()).aborted).toEqual([]);
    expect(log().lastStableOffset).toBe(5n);
  });

  test('a late marker of transaction version 2 does not end the next transaction (tv2-races, KAFKA-19446, T5)', async () => {
    await send({ sequence: 0, epoch: 0 });
    expect(await mark({ epoch: 1, transactionVersion: 2 })).toBe('NONE');
    await send({ sequence: 0, epoch: 1 });

    expect(await mark({ epoch: 1, transactionVersion: 2 })).toBe('INVALID_PRODUCER_EPOCH');
    expect(log().lastStableOffset).toBe(2n);
  });

  test('WriteTxnMarkers responds when the markers are committed, and returns NOT_LEADER_OR_FOLLOWER if the broker is not the leader', async () => {
    await broker.createTopic('bills', 'YmlsbHMtYmlsbHMtYmlsbA', [2]);
    const marker = { producerId, producerEpoch: 0, transactionResult: true, coordinatorEpoch: 1 };
    const topics = ['orders', 'bills', 'none'].map((name) => ({ name, partitionIndexes: [0] }));

    const { markers } = await broker.send(writeTxnMarkers, 1, { markers: [{ ...marker, topics }] });

    expect(markers[0]!.topics.map(({ partitions }) => partitions[0]!.errorCode)).toEqual([
      'NONE',
      'NOT_LEADER_OR_FOLLOWER',
      'UNKNOWN_TOPIC_OR_PARTITION',
    ]);
    expect(log().flushedOffset).toBe(1n);
  });
});

describe('Fetch with read_committed', () => {
  function dispatchFetch(fetchOffset: bigint, maxWaitMs: number, isolationLevel = 1) {
    const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }];
    const topics = [{ topic: 'orders', partitions }];
    const result = Promise.resolve(broker.dispatch(fetch, 11, { maxWaitMs, minBytes: 1, isolationLevel, topics, forgottenTopicsData: [] }));
    return result.then((bytes) => decodeFrame(fetch, 11, bytes).responses[0]!.partitions[0]!);
  }

  test('a read_committed fetch at or above the last stable offset waits, even if the log has records at the fetch offset (read-above-lso, KAFKA-9807, P10)', async () => {
    await send({ sequence: 0, texts: ['open'] });
    await broker.done(appendTo(broker.leader(), buildBatch(['plain']), -1, 1000).committed!);
    expect(log().highWatermark).toBe(2n);

    const [below, above] = [await broker.done(dispatchFetch(0n, 50)), await broker.done(dispatchFetch(1n, 50))];

    for (const result of [below, above]) {
      expect(result).toMatchObject({ errorCode: 'NONE', highWatermark: 2n, lastStableOffset: 0n });
      expect(recordTexts(result.records)).toEqual([]);
    }
    expect(recordTexts((await broker.done(dispatchFetch(0n, 50, 0))).records)).toEqual(['0:open', '1:plain']);
  });

  test('if a transaction aborts while a read_committed fetch waits, the fetch response lists the transaction as aborted (delayed-fetch-aborted-list, KAFKA-5376, T2)', async () => {
    await send({ sequence: 0, texts: ['dropped'] });
    const waiting = dispatchFetch(0n, 60_000);
    await broker.pass(20);

    await mark({ commit: false });
    const result = await broker.done(waiting);

    expect(recordTexts(result.records).slice(0, 1)).toEqual(['0:dropped']);
    expect(result.abortedTransactions).toEqual([{ producerId, firstOffset: 0n }]);
    expect(result.lastStableOffset).toBe(2n);
  });
});
