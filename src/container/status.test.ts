import { expect, test } from 'vitest';
import { memoryDisk, NodeClock } from '#platform';
import { readBrokerAddress, reportStatus } from './status.ts';

test('a broker in a container prints the line that Testcontainers waits for only when it is ready', async () => {
  const disk = memoryDisk();
  disk.makeDirectory('/dev/shm');
  const health = () => disk.readFile('/dev/shm/kafka-lite-cluster.health').toString();
  const seen: string[] = [];
  let calls = 0;
  const readiness = () => {
    if (calls++ > 0) seen.push(health());
    return { ready: calls > 2, why: 'no controller' };
  };
  const catchUp = { explainUnlessStuck: () => undefined };
  const announced = Promise.withResolvers<string>();

  void reportStatus({ clock: new NodeClock(), disk }, { readiness, catchUp }, { id: 7, address: 'localhost:9092' }, announced.resolve);

  expect(await announced.promise).toContain('[KafkaServer id=7] started');
  expect([...seen, health()]).toEqual(['no controller\n', 'no controller\n', 'ready\n']);
  expect(readBrokerAddress(disk)).toBe('localhost:9092');
});

test('a container is not healthy while its broker catches up', async () => {
  const disk = memoryDisk();
  disk.makeDirectory('/dev/shm');
  const broker = { readiness: () => ({ ready: true, why: 'ready' }), catchUp: { explainUnlessStuck: () => 'catching up' } };

  await new Promise(
    (resolve) => void reportStatus({ clock: new NodeClock(), disk }, broker, { id: 7, address: 'localhost:9092' }, resolve),
  );

  expect(disk.readFile('/dev/shm/kafka-lite-cluster.health').toString()).toBe('catching up\n');
});
