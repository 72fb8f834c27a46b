/** Tests of the documented HTTP API while brokers are down or restart. */
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { afterEach, expect, test } from 'vitest';
import { Cluster, eventually } from './cluster.ts';
import { message, offset, ok } from './contract-responses.ts';

let cluster: Cluster;

afterEach(() => cluster.destroy());

test('no message is lost when brokers restart after a clean shutdown or after kill -9', { timeout: 120_000 }, async () => {
  cluster = await Cluster.start(3);
  await cluster.post(1, '/create-topic', { topic: 'test', partitions: 3 });
  for (const partition of [0, 1, 2]) await cluster.post(1, '/produce', { topic: 'test', partition, message: `kept ${partition}` });
  const metadata = await cluster.get(1, '/metadata');

  for (const [round, signal] of (['SIGTERM', 'SIGKILL'] as const).entries()) {
    const codes = await Promise.all(cluster.ids.map((id) => cluster.end(id, signal)));
    expect(codes).toEqual(signal === 'SIGTERM' ? [0, 0, 0] : [signal, signal, signal]);
    await Promise.all(cluster.ids.map((id) => cluster.startBroker(id)));
    await cluster.untilReady();

    // After the restart, one broker first leads all partitions. The preferred replicas become leaders again a few seconds later.
    await eventually(
      () => cluster.get(2, '/metadata'),
      (seen) => isDeepStrictEqual(seen, metadata),
    );
    for (const partition of [0, 1, 2]) {
      expect(await cluster.get(3, `/consume?topic=test&partition=${partition}&offset=0`)).toEqual(message(0, `kept ${partition}`));
      expect(await cluster.post(2, '/produce', { topic: 'test', partition, message: 'more' })).toEqual(offset(round + 1));
    }
  }
});

test.skipIf(process.platform === 'win32')('a slow broker gets its partition, if create-topic follows its "running" line', async () => {
  cluster = await Cluster.plan(3);
  await Promise.all([cluster.startBroker(1), cluster.startBroker(3)]);
  await cluster.untilReady([1, 3]);
  // The controller waits for missing brokers only just after its election. This request ends that time.
  await cluster.post(1, '/create-topic', { topic: 'early', partitions: 1 });

  const running = cluster.startBroker(2);
  const slow = cluster.brokers.get(2)!;
  const freeze = async (ms: number) => {
    slow.signal('SIGSTOP');
    await pause(ms);
    slow.signal('SIGCONT');
  };
  await slow.untilError('the metadata log has a new leader');
  // After this time, a broker no longer waits for missing peers.
  await freeze(1_500);
  await running;
  await Promise.all([freeze(500), cluster.post(1, '/create-topic', { topic: 'test', partitions: 3 })]);

  const owners = JSON.parse((await cluster.get(1, '/metadata')).body).topic_partitions.test;
  expect(owners).toEqual(cluster.ids.map((id, partition) => ({ partition, broker: cluster.address(id) })));
});

test('a broker that is down during create-topic knows the topic after its restart', async () => {
  cluster = await Cluster.start(3);
  await cluster.end(3, 'SIGKILL');

  expect(await cluster.post(1, '/create-topic', { topic: 'missed', partitions: 2 })).toEqual(ok('{"status":"created"}'));
  expect(await cluster.post(2, '/produce', { topic: 'missed', partition: 0, message: 'x' })).toEqual(offset(0));
  await cluster.startBroker(3);
  await cluster.untilReady();

  expect(await cluster.get(3, '/list-topics')).toEqual(ok('{"topics":["missed"]}'));
  expect(await cluster.get(3, '/consume?topic=missed&partition=0&offset=0')).toEqual(message(0, 'x'));
  expect((await cluster.post(3, '/create-topic', { topic: 'missed', partitions: 2 })).status).toBe(409);
  expect(await cluster.get(1, '/consume?topic=missed&partition=0&offset=0')).toEqual(message(0, 'x'));
});

test('produce succeeds through another broker when the partition leader is down, and no message is lost', async () => {
  cluster = await Cluster.start(3);
  await cluster.post(1, '/create-topic', { topic: 'test', partitions: 3 });
  expect(await cluster.post(1, '/produce', { topic: 'test', partition: 1, message: 'before' })).toEqual(offset(0));
  await cluster.end(2, 'SIGKILL');

  expect(await cluster.post(1, '/produce', { topic: 'test', partition: 1, message: 'after' })).toEqual(offset(1));

  expect(await cluster.post(3, '/produce', { topic: 'test', partition: 0, message: 'others work' })).toEqual(offset(0));
  expect(await cluster.get(1, '/consume?topic=test&partition=1&offset=0')).toEqual(message(0, 'before'));
  expect(await cluster.get(3, '/consume?topic=test&partition=1&offset=1')).toEqual(message(1, 'after'));
  await cluster.startBroker(2);
  await cluster.untilReady();
  expect(await cluster.get(2, '/consume?topic=test&partition=1&offset=1')).toEqual(message(1, 'after'));
});
