import { beforeEach, expect, test } from 'vitest';
import { newLeaderRecord } from '#metadata/testing.ts';
import { silentLogger } from '#platform';
import { type ErrorName, KafkaError } from '#protocol';
import type { AddPartitionsToTxnRequestInput, AddPartitionsToTxnResponse } from '#protocol/apis/add-partitions-to-txn.ts';
import { TestBroker } from '../../testing.ts';
import { transactionsTopic } from '../coordination/internal-topics.ts';
import { type TransactionCheck, TransactionVerifier } from './transaction-verifier.ts';

let broker: TestBroker;
let verifier: TransactionVerifier;
let sent: { brokerId: number; request: AddPartitionsToTxnRequestInput }[];
/** Error that the fake transaction coordinator returns for a partition. */
let errorOf: (topic: string, partition: number) => ErrorName;

beforeEach(async () => {
  broker = await TestBroker.start();
  await broker.createTopic(transactionsTopic.name, 'dHJhbnNhY3Rpb25zLXN0YQ', [1, 2]);
  sent = [];
  errorOf = () => 'NONE';
  verifier = new TransactionVerifier({
    clock: broker.platform.clock,
    log: silentLogger,
    image: () => broker.image,
    send: async (brokerId, request) => {
      sent.push({ brokerId, request });
      return buildResponse(request);
    },
  });
});

function buildResponse({ transactions = [] }: AddPartitionsToTxnRequestInput): AddPartitionsToTxnResponse {
  return {
    throttleTimeMs: 0,
    errorCode: 'NONE',
    resultsByTopicV3AndBelow: [],
    resultsByTransaction: transactions.map(({ transactionalId, topics }) => ({
      transactionalId,
      topicResults: topics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: errorOf(name, partitionIndex) })),
      })),
    })),
  };
}

function transactionCheck(more: Partial<TransactionCheck> = {}): TransactionCheck {
  return { transactionalId: 'a', producerId: 1n, producerEpoch: 0, topic: 'orders', partition: 0, adds: true, ...more };
}

/** Verifies a partition. Resolves with the error; undefined if the verification succeeds. */
const verificationError = (requested: TransactionCheck): Promise<ErrorName | undefined> =>
  verifier.verify(requested).then(
    () => undefined,
    (error: KafkaError) => error.errorName,
  );

test('concurrent verifications for one transaction coordinator share one request, but each gets its own result', async () => {
  errorOf = (topic, partition) => (topic === 'bills' ? 'TRANSACTION_ABORTABLE' : partition === 1 ? 'PRODUCER_FENCED' : 'NONE');

  const outcomes = await broker.done(
    Promise.all([
      verificationError(transactionCheck()),
      verificationError(transactionCheck({ partition: 1 })),
      verificationError(transactionCheck({ topic: 'bills' })),
      verificationError(transactionCheck({ transactionalId: 'c', adds: false })),
      verificationError(transactionCheck({ transactionalId: 'b' })),
    ]),
  );

  expect(outcomes).toEqual([undefined, 'PRODUCER_FENCED', 'TRANSACTION_ABORTABLE', undefined, undefined]);
  // Transactional ids a and c belong to partition 1 of __transaction_state, b belongs to partition 0.
  expect(sent.map(({ brokerId }) => brokerId).sort()).toEqual([1, 2]);
  expect(sent.find(({ brokerId }) => brokerId === 2)!.request.transactions).toEqual([
    {
      transactionalId: 'a',
      producerId: 1n,
      producerEpoch: 0,
      verifyOnly: false,
      topics: [
        { name: 'orders', partitions: [0, 1] },
        { name: 'bills', partitions: [0] },
      ],
    },
    { transactionalId: 'c', producerId: 1n, producerEpoch: 0, verifyOnly: true, topics: [{ name: 'orders', partitions: [0] }] },
  ]);
});

test('verifications of one transactional id with different producer epochs are sent in separate AddPartitionsToTxn requests', async () => {
  const outcomes = await broker.done(
    Promise.all([
      verificationError(transactionCheck()),
      verificationError(transactionCheck({ producerEpoch: 1 })),
      verificationError(transactionCheck({ adds: false })),
      verificationError(transactionCheck()),
    ]),
  );

  expect(outcomes).toEqual([undefined, undefined, undefined, undefined]);
  expect(sent.map(({ request }) => request.transactions!.length)).toEqual([1, 1, 1, 1]);
});

test('CONCURRENT_TRANSACTIONS is retried until the previous transaction has completed', async () => {
  let checks = 0;
  errorOf = () => (++checks < 5 ? 'CONCURRENT_TRANSACTIONS' : 'NONE');

  expect(await broker.done(verificationError(transactionCheck()))).toBeUndefined();
  expect(checks).toBe(5);
});

test('the broker retries CONCURRENT_TRANSACTIONS when it adds a partition, but not when it only verifies one (KIP-890)', async () => {
  errorOf = () => 'CONCURRENT_TRANSACTIONS';

  expect(await broker.done(verificationError(transactionCheck()))).toBe('CONCURRENT_TRANSACTIONS');
  expect(sent.length).toBeGreaterThan(50);
  sent = [];
  expect(await broker.done(verificationError(transactionCheck({ adds: false })))).toBe('CONCURRENT_TRANSACTIONS');
  expect(sent).toHaveLength(1);
});

test('a verification fails with NETWORK_EXCEPTION if the coordinator is unreachable, and with COORDINATOR_NOT_AVAILABLE if there is no coordinator', async () => {
  verifier = new TransactionVerifier({
    clock: broker.platform.clock,
    log: silentLogger,
    image: () => broker.image,
    send: async () => {
      throw new Error('reset');
    },
  });
  expect(await broker.done(verificationError(transactionCheck()))).toBe('NETWORK_EXCEPTION');

  const empty = await TestBroker.start();
  verifier = new TransactionVerifier({
    clock: empty.platform.clock,
    log: silentLogger,
    image: () => empty.image,
    send: async () => {
      throw new KafkaError('UNKNOWN_SERVER_ERROR');
    },
  });
  expect(await empty.done(verificationError(transactionCheck()))).toBe('COORDINATOR_NOT_AVAILABLE');
});

test('a verification waits for a silent coordinator only until another broker replaces it', async () => {
  const send = () => new Promise<never>(() => {});
  verifier = new TransactionVerifier({ clock: broker.platform.clock, log: silentLogger, image: () => broker.image, send });
  let outcome: ErrorName | undefined;
  void verificationError(transactionCheck()).then((error) => (outcome = error));
  await broker.pass(5000);
  expect(outcome).toBeUndefined();

  broker.commitMetadata(newLeaderRecord('dHJhbnNhY3Rpb25zLXN0YQ', 1, 1));
  await broker.pass(300);

  expect(outcome).toBe('NOT_COORDINATOR');
});
