import { beforeEach, describe, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { KafkaError } from '#protocol';
import type { WriteTxnMarkersRequestInput, WriteTxnMarkersResponse } from '#protocol/apis/write-txn-markers.ts';
import { SimulatedWorld } from '#simulated';
import { MemoryLog } from '../runtime/testing.ts';
import { transactionRecordCodec } from './records.ts';
import { testSettings, transactionalId } from './testing.ts';
import type { ProducerIdAndEpoch } from './transaction.ts';
import { TransactionService } from './transaction-service.ts';

let world: SimulatedWorld;
let log: MemoryLog;
let service: TransactionService;
let markers: WriteTxnMarkersRequestInput[];
let lastProducerId: bigint;
let onMarkers: () => void;

beforeEach(async () => {
  world = new SimulatedWorld({ seed: 1 });
  log = new MemoryLog();
  markers = [];
  lastProducerId = 0n;
  onMarkers = () => {};
  service = createTransactionService();
  service.becomeLeader(0, 1, log);
  await world.run({ forMs: 1 });
});

function createTransactionService(): TransactionService {
  return new TransactionService({
    clock: world.node('broker').platform.clock,
    logger: silentLogger,
    settings: testSettings,
    maxTimeoutMs: () => 60_000,
    partitions: () => 1,
    nextProducerId: async () => ++lastProducerId,
    leaderOf: () => 1,
    send: async (_, request) => {
      markers.push(request);
      onMarkers();
      return responseTo(request);
    },
    onFatalError: (error) => {
      throw error;
    },
  });
}

function responseTo({ markers: requested }: WriteTxnMarkersRequestInput): WriteTxnMarkersResponse {
  return {
    markers: requested.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: 'NONE' as const })),
      })),
    })),
  };
}

const done = <T>(promise: Promise<T>): Promise<T> => world.finish(promise);
const init = async (id = transactionalId) =>
  (await done(service.initProducerId({ transactionalId: id, timeoutMs: 1000, currentProducer: undefined }))).producer!;
const add = (producer: ProducerIdAndEpoch) =>
  service.addPartitions({ transactionalId, ...producer, partitions: new Map([['orders', new Set([0])]]), clientVersion: 2 });
const end = (producer: ProducerIdAndEpoch) => service.endTxn({ transactionalId, ...producer, committed: true, clientVersion: 2 });

/** Transaction statuses of all records in the log, in order. */
function transactionStatusesIn(of: MemoryLog): (string | undefined)[] {
  return of.batches.flatMap((batch) =>
    Array.from(batch.records(), ({ key, value }) => transactionRecordCodec.decode(key!, value)?.transaction?.status),
  );
}

test('EndTxn returns, and transaction markers are written, only after the result is committed to __transaction_state (T1)', async () => {
  const producer = await init();
  await done(add(producer));
  log.commitsImmediately = false;

  const response = end(producer);
  await world.run({ forMs: 500 });
  expect([transactionStatusesIn(log), markers]).toEqual([['Empty', 'Ongoing', 'PrepareCommit'], []]);

  log.commitsImmediately = true;
  log.commit();
  expect((await done(response)).errorCode).toBe('NONE');
  await world.run({ forMs: 10 });

  expect(markers).toHaveLength(1);
  expect(transactionStatusesIn(log)).toEqual(['Empty', 'Ongoing', 'PrepareCommit', 'CompleteCommit']);
});

test('after a failover, a transaction is still open if the record of its EndTxn was not committed (T1)', async () => {
  const producer = await init();
  await done(add(producer));
  log.commitsImmediately = false;
  const response = end(producer);
  response.catch(() => {});
  await world.run({ forMs: 10 });

  const others = log.committedCopy();
  service.resign(0);
  await expect(done(response)).rejects.toThrow(expect.objectContaining({ errorName: 'NOT_COORDINATOR' }));
  service = createTransactionService();
  service.becomeLeader(0, 2, others);
  await world.run({ forMs: 10 });

  expect(markers).toEqual([]);
  expect((await done(service.describe(transactionalId))).status).toBe('Ongoing');
});

test('after a failover, the new coordinator writes the markers of prepared transactions (KAFKA-16352, txn-stuck-prepare, T7)', async () => {
  const producer = await init();
  await done(add(producer));
  log.commitsImmediately = false;
  const response = end(producer);
  response.catch(() => {});
  log.commit();
  service.resign(0);
  markers = [];

  service = createTransactionService();
  log.commitsImmediately = true;
  service.becomeLeader(0, 7, log);
  await world.run({ forMs: 100 });

  expect(markers).toMatchObject([{ markers: [{ producerId: 1n, producerEpoch: 1, transactionResult: true, coordinatorEpoch: 7 }] }]);
  expect((await done(service.describe(transactionalId))).status).toBe('CompleteCommit');
});

test('tombstones of many expired transactional ids are appended in several batches (KAFKA-13099, txnid-tombstones-too-large)', async () => {
  for (let i = 0; i < 200; i++) await init(`id ${i}`);
  log.maxBatchBytes = 500;
  const before = log.batches.length;

  await world.run({ forMs: testSettings.expirationMs + 2 * testSettings.expiryCheckMs });

  const tombstones = log.batches.slice(before);
  expect(tombstones.length).toBeGreaterThan(5);
  expect(Math.max(...tombstones.map(({ sizeInBytes }) => sizeInBytes))).toBeLessThanOrEqual(500);
  expect(await done(service.list({ matches: () => true }))).toEqual([]);
});

test('if CompleteCommit cannot be written to __transaction_state, the write is retried until it succeeds (T7)', async () => {
  const producer = await init();
  await done(add(producer));
  onMarkers = () => {
    log.appendError = new KafkaError('NOT_ENOUGH_REPLICAS');
  };
  await done(end(producer));
  await world.run({ forMs: 500 });
  expect([transactionStatusesIn(log).at(-1), markers.length]).toEqual(['PrepareCommit', 1]);

  log.appendError = undefined;
  await world.run({ forMs: 500 });

  expect(transactionStatusesIn(log).at(-1)).toBe('CompleteCommit');
});

describe('producer ids of transactional producers', () => {
  test('InitProducerId allocates a new producer id only for a new transactional id (I5)', async () => {
    await init('a');
    await init('a');
    await init('b');

    expect(lastProducerId).toBe(2n);
  });
});
