import { expect, test } from 'vitest';
import type { MetadataDelta } from '#metadata';
import { NetworkError, silentLogger } from '#platform';
import { fenceBrokerRecord, registerBrokerRecord, TestBroker } from '../../testing.ts';
import { DeadBrokerDetector } from './dead-broker-detector.ts';

test('the controller fences a broker when its heartbeat connection closes and its address refuses connections', async () => {
  const { broker, watch, vanished, hang } = await startDetector();
  watch.heartbeatReceived({ brokerId: 2, brokerEpoch: 2n }, hang.connection);

  hang.up();
  await broker.pass(100);

  expect(vanished).toEqual([[2, 2n]]);
});

test('a broker that closes its heartbeat connection but accepts new connections is not fenced', async () => {
  const { broker, watch, vanished, hang } = await startDetector();
  await broker.done(broker.world.node('broker-2').platform.network.listen({ hosts: ['broker-2'], port: 9092 }, () => {}));
  watch.heartbeatReceived({ brokerId: 2, brokerEpoch: 2n }, hang.connection);

  hang.up();
  await broker.pass(2000);

  expect(vanished).toEqual([]);
});

test('the controller probes a broker again if the broker still accepts a connection while it is being killed', async () => {
  const { broker, watch, vanished, hang } = await startDetector();
  const listener = await broker.done(broker.world.node('broker-2').platform.network.listen({ hosts: ['broker-2'], port: 9092 }, () => {}));
  watch.heartbeatReceived({ brokerId: 2, brokerEpoch: 2n }, hang.connection);

  hang.up();
  await broker.pass(20);
  await broker.done(listener.close());
  await broker.pass(100);

  expect(vanished).toEqual([[2, 2n]]);
});

test('a broker that does not respond to connection attempts is not fenced before its session timeout', async () => {
  const { broker, watch, vanished, hang } = await startDetector();
  watch.heartbeatReceived({ brokerId: 2, brokerEpoch: 2n }, hang.connection);
  broker.world.network.isolate('broker-2');

  hang.up();
  await broker.pass(5000);

  expect(vanished).toEqual([]);
});

test.each([
  { brokerId: 2, brokerEpoch: 1n, because: 'the epoch is outdated' },
  { brokerId: 3, brokerEpoch: 3n, because: 'it is already fenced' },
  { brokerId: 1, brokerEpoch: 1n, because: 'it is this broker' },
])('broker $brokerId with epoch $brokerEpoch is not probed: $because', async ({ brokerId, brokerEpoch }) => {
  const { broker, watch, vanished, hang } = await startDetector();
  watch.heartbeatReceived({ brokerId, brokerEpoch }, hang.connection);

  hang.up();
  await broker.pass(2000);

  expect(vanished).toEqual([]);
});

test.each([
  { answers: true, expected: [[2, 2n]], because: 'it has answered under its name since' },
  { answers: false, expected: [], because: 'its name may still resolve to its previous address' },
])(
  'a broker that has just registered refuses a connection, and the controller fences $expected: $because',
  async ({ answers, expected }) => {
    const { broker, watch, vanished, hang } = await startDetector({ answers });
    const brokers: MetadataDelta['brokers'] = [{ id: 2, before: undefined, after: broker.image.brokers.get(2)! }];
    watch.brokersChanged({ brokers });
    watch.heartbeatReceived({ brokerId: 2, brokerEpoch: 2n }, hang.connection);
    await broker.pass(10);

    hang.up();
    await broker.pass(2000);

    expect(vanished).toEqual(expected);
  },
);

test('a new controller probes all unfenced brokers', async () => {
  const { broker, watch, vanished } = await startDetector();

  watch.probeAllBrokers();
  await broker.pass(100);

  expect(vanished).toEqual([[2, 2n]]);
});

test('a broker that is not the controller fences no brokers', async () => {
  const { broker, watch, vanished } = await startDetector({ isActive: false });

  watch.probeAllBrokers();
  await broker.pass(100);

  expect(vanished).toEqual([]);
});

/** Starts the detector on broker 1. Broker 2 is unfenced, and broker 3 is fenced. */
async function startDetector({ isActive = true, answers = true } = {}) {
  const broker = await TestBroker.start();
  broker.world.node('broker-2');
  broker.commitMetadata(registerBrokerRecord(2), fenceBrokerRecord(3));
  await broker.waitUntilApplied();
  const vanished: [number, bigint][] = [];
  const watch = new DeadBrokerDetector({
    nodeId: 1,
    network: broker.platform.network,
    client: { send: () => (answers ? Promise.resolve({} as never) : Promise.reject(new NetworkError('ECONNREFUSED', 'not sent'))) },
    clock: broker.platform.clock,
    log: silentLogger,
    image: () => broker.image,
    addressOf: (id) => ({ host: `broker-${id}`, port: 9092 }),
    controller: { isActive, fenceDeadBroker: (id, epoch) => vanished.push([id, epoch]) },
  });
  const callbacks: (() => void)[] = [];
  const hang = {
    connection: { closed: false, onClose: (callback: () => void) => callbacks.push(callback) },
    up: () => {
      for (const callback of callbacks) callback();
    },
  };
  return { broker, watch, vanished, hang };
}
