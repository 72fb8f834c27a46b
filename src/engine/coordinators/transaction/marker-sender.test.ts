import { beforeEach, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import type { ErrorName } from '#protocol';
import type { WriteTxnMarkersRequestInput, WriteTxnMarkersResponse } from '#protocol/apis/write-txn-markers.ts';
import { SimulatedWorld } from '#simulated';
import type { MarkersToWrite } from './decision.ts';
import { MarkerSender } from './marker-sender.ts';

let world: SimulatedWorld;
let sender: MarkerSender;
/** Broker id of the leader, by topic-partition. Partitions without an entry do not exist. */
let leaders: Map<string, number>;
let sent: { brokerId: number; request: WriteTxnMarkersRequestInput }[];
/** Error codes that the brokers return for transaction markers, by topic-partition. Markers for all other partitions succeed. */
let errors: Map<string, ErrorName>;
/** Brokers that do not respond until the test resolves their promise, by broker id. */
let unresponsive: Map<number, PromiseWithResolvers<void>>;
let written: MarkersToWrite[];
let failures: number;

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  leaders = new Map([
    ['orders-0', 1],
    ['orders-1', 2],
    ['bills-0', 1],
  ]);
  sent = [];
  errors = new Map();
  unresponsive = new Map();
  written = [];
  failures = 0;
  sender = new MarkerSender({
    clock: world.node('broker').platform.clock,
    logger: silentLogger,
    leaderOf: (topic, partition) => leaders.get(`${topic}-${partition}`),
    send: async (brokerId, request) => {
      sent.push({ brokerId, request });
      await unresponsive.get(brokerId)?.promise;
      return responseTo(request);
    },
    onMarkersWritten: async (_, markers) => {
      if (failures-- > 0) throw new Error('not now');
      written.push(markers);
    },
  });
});

function responseTo({ markers }: WriteTxnMarkersRequestInput): WriteTxnMarkersResponse {
  return {
    markers: markers.map(({ producerId, topics }) => ({
      producerId,
      topics: topics.map(({ name, partitionIndexes }) => ({
        name,
        partitions: partitionIndexes.map((partitionIndex) => ({
          partitionIndex,
          errorCode: errors.get(`${name}-${partitionIndex}`) ?? 'NONE',
        })),
      })),
    })),
  };
}

function markersOf(partitions: Record<string, number[]>, producerEpoch = 1): MarkersToWrite {
  const topics = Object.entries(partitions).map(([topic, indexes]) => [topic, new Set(indexes)] as const);
  return { transactionalId: 'payer', producerId: 7n, producerEpoch, committed: true, transactionVersion: 2, partitions: new Map(topics) };
}

const pass = (ms: number) => world.run({ forMs: ms });

test('a transaction is completed after every partition leader has written its marker', async () => {
  const markers = markersOf({ orders: [0, 1], bills: [0] });

  sender.write(5, 3, [markers]);
  await pass(1);

  const common = { producerId: 7n, producerEpoch: 1, transactionResult: true, coordinatorEpoch: 3, transactionVersion: 2 };
  const own = [
    { name: 'orders', partitionIndexes: [0] },
    { name: 'bills', partitionIndexes: [0] },
  ];
  expect(sent).toEqual([
    { brokerId: 1, request: { markers: [{ ...common, topics: own }] } },
    { brokerId: 2, request: { markers: [{ ...common, topics: [{ name: 'orders', partitionIndexes: [1] }] }] } },
  ]);
  expect([written, sender.size]).toEqual([[markers], 0]);
});

test.each(['NOT_LEADER_OR_FOLLOWER', 'NOT_ENOUGH_REPLICAS_AFTER_APPEND', 'COORDINATOR_LOAD_IN_PROGRESS'] as const)(
  'after %s, only the failed transaction marker is sent again, to the current partition leader (T1, T7)',
  async (error) => {
    errors.set('orders-0', error);
    sender.write(5, 3, [markersOf({ orders: [0, 1] })]);
    await pass(1000);
    expect(written).toEqual([]);
    expect(sent.filter(({ brokerId }) => brokerId === 2)).toHaveLength(1);

    errors.clear();
    leaders.set('orders-0', 2);
    await pass(100);

    expect(sent.at(-1)).toMatchObject({ brokerId: 2, request: { markers: [{ topics: [{ name: 'orders', partitionIndexes: [0] }] }] } });
    expect(written).toHaveLength(1);
  },
);

test('a transaction marker is sent again if the broker does not respond (T1, T7)', async () => {
  unresponsive.set(1, Promise.withResolvers());
  sender.write(5, 3, [markersOf({ orders: [0] })]);
  await pass(10);

  const { reject } = unresponsive.get(1)!;
  unresponsive.clear();
  reject(new Error('reset'));
  await pass(100);

  expect(written).toHaveLength(1);
});

test('a transaction marker waits until the partition has a leader, and is skipped if the partition was deleted', async () => {
  leaders.set('orders-0', -1);
  leaders.delete('orders-1');
  sender.write(5, 3, [markersOf({ orders: [0, 1] })]);
  await pass(500);
  expect([sent, written]).toEqual([[], []]);

  leaders.set('orders-0', 1);
  await pass(100);

  expect([sent.length, written.length]).toEqual([1, 1]);
});

test('a transaction marker that fails with INVALID_PRODUCER_EPOCH counts as written (KAFKA-19999, tv2-races)', async () => {
  errors.set('orders-0', 'INVALID_PRODUCER_EPOCH');

  sender.write(5, 3, [markersOf({ orders: [0] })]);
  await pass(10);

  expect(written).toHaveLength(1);
});

test('if the completion of a transaction cannot be written to __transaction_state, the write is retried', async () => {
  failures = 3;

  sender.write(5, 3, [markersOf({ orders: [0] })]);
  await pass(1000);

  expect([written.length, sent.length, sender.size]).toEqual([1, 1, 0]);
});

test('markers queued while a WriteTxnMarkers request is in flight are sent together in the next request', async () => {
  unresponsive.set(1, Promise.withResolvers());
  sender.write(5, 3, [markersOf({ orders: [0] }, 1)]);
  sender.write(5, 3, [markersOf({ orders: [0] }, 2)]);
  sender.write(6, 4, [markersOf({ bills: [0] }, 3)]);
  await pass(10);
  expect(sent).toHaveLength(1);

  unresponsive.get(1)!.resolve();
  await pass(10);

  expect(sent.map(({ request }) => request.markers.map(({ producerEpoch }) => producerEpoch))).toEqual([[1], [2, 3]]);
  expect(written).toHaveLength(3);
});

test('a retried transaction marker has the current coordinator epoch (KAFKA-9144, coordinator-epoch-regress, T8)', async () => {
  errors.set('orders-0', 'TRANSACTION_COORDINATOR_FENCED');
  sender.write(5, 3, [markersOf({ orders: [0] })]);
  await pass(10);
  sender.write(5, 4, []);
  errors.clear();
  await pass(100);

  expect(sent.map(({ request }) => request.markers[0]!.coordinatorEpoch)).toEqual([3, 4]);
});

test('after the coordinator has moved, the old coordinator sends no transaction markers', async () => {
  unresponsive.set(1, Promise.withResolvers());
  leaders.set('orders-1', -1);
  sender.write(5, 3, [markersOf({ orders: [0, 1] })]);
  await pass(10);

  sender.stopWriting(5);
  unresponsive.get(1)!.resolve();
  leaders.set('orders-1', 2);
  await pass(1000);

  expect([sent.length, written.length, sender.size]).toEqual([1, 0, 0]);
});

test('transaction markers that are already being written are not sent twice', async () => {
  unresponsive.set(1, Promise.withResolvers());
  sender.write(5, 3, [markersOf({ orders: [0] })]);
  sender.write(5, 3, [markersOf({ orders: [0] })]);
  unresponsive.get(1)!.resolve();
  await pass(100);

  expect([sent.length, written.length]).toEqual([1, 1]);
});
