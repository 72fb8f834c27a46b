import { expect, test } from 'vitest';
import { BrokersInProcess } from '../support/brokers-in-process.ts';

test('a follower that finds a flipped bit in a rolled log segment repairs it from another replica', async () => {
  await using cluster = await BrokersInProcess.start(3, {
    'log.segment.bytes': '1048576',
    'log.segment.check.interval.ms': '100',
  });
  const post = async (path: string, body: object) => {
    const response = await fetch(cluster.url(0, path), { method: 'POST', body: JSON.stringify(body) });
    expect(response.status).toBe(200);
  };
  await post('/create-topic', { topic: 'orders', partitions: 1 });
  for (let i = 0; i < 3; i++) await post('/produce', { topic: 'orders', partition: 0, message: `${i}`.repeat(700_000) });
  const { leader } = cluster.brokers[0]!.cluster.metadata.topics.byName('orders')!.partitions[0]!;
  const follower = leader % 3;
  const disk = cluster.disks[follower]!;
  const segment = '/memory/orders-0/00000000000000000000.log';
  const original = disk.readFile(segment);

  const file = disk.open(segment, 'write');
  file.write([Buffer.from([original[200]! ^ 1])], 200);
  file.close();

  await expect.poll(() => cluster.brokers[follower]!.telemetry.services.logDirectory.scrubber.corruptSegments).toBe(1);
  await expect.poll(() => disk.stat(segment) && disk.readFile(segment).equals(original)).toBe(true);
  await expect.poll(() => cluster.brokers[0]!.cluster.metadata.topics.byName('orders')!.partitions[0]!.isr.length).toBe(3);
});
