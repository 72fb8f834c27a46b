import { expect, test } from 'vitest';
import { memoryDisk, NodeClock, readTextIfExists } from '#platform';
import { isBeforeBrokerStart, markBrokerStart, reportHealth } from './status.ts';

test.each([
  { last: undefined, health: 'ready\n' },
  { last: { status: 'catching-up', why: 'catching up' }, health: 'catching up\n' },
])('once a broker serves requests, it prints the ready message for Testcontainers and reports $health', async ({ last, health }) => {
  const disk = memoryDisk();
  disk.makeDirectory('/dev/shm');
  const read = () => readTextIfExists(disk, '/dev/shm/kafka-lite-cluster.health.7');
  const seen: unknown[] = [];
  const findFailure = async () => (seen.push(read()) > 1 ? last : { status: 'not-ready', why: 'no controller' });

  const line = await new Promise((resolve) => void reportHealth({ clock: new NodeClock(), disk }, 7, findFailure, resolve));

  expect(line).toContain('[KafkaServer id=7] started');
  expect([...seen, read()]).toEqual([undefined, 'no controller\n', health]);
});

test('tools can save users for a broker only before it starts, and only in a container with configured listeners', async () => {
  const disk = memoryDisk();
  disk.makeDirectory('/dev/shm');
  const init = { KAFKA_LITE_CONTAINER: 'true', KAFKA_ZOOKEEPER_CONNECT: 'ignored' };
  const broker = { ...init, KAFKA_CFG_LISTENERS: 'SASL_SSL://:9092' };
  expect(isBeforeBrokerStart(init, disk)).toBe(false);
  expect(isBeforeBrokerStart(broker, disk)).toBe(true);

  await markBrokerStart(disk);

  expect(isBeforeBrokerStart(broker, disk)).toBe(false);
});
