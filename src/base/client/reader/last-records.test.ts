import { expect, test } from 'vitest';
import { buildEndTransactionMarker } from '#protocol';
import { readMetadata } from '../read-metadata.ts';
import { FakeCluster } from '../testing.ts';
import { findLastRecords } from './last-records.ts';
import { scanTopic } from './scan.ts';

test.each([
  { count: 0n, expected: [10n, 5n] },
  { count: 1n, expected: [3n, 4n] },
  { count: 2n, expected: [1n, 3n] },
  { count: 4n, expected: [0n, 1n] },
  { count: 50n, expected: [0n, 0n] },
] as const)('the last $count records start at $expected, because markers and aborted records do not count', async ({ count, expected }) => {
  const cluster = new FakeCluster();
  cluster.addTopic('orders', 2);
  const records = (length: number) => Array.from({ length }, () => ({ value: 'a' }));
  const producer = { producerId: 5n, producerEpoch: 0 };
  for (const [length, type] of [
    [2, 'COMMIT'],
    [1, 'COMMIT'],
    [4, 'ABORT'],
  ] as const) {
    cluster.append('orders', 0, { ...producer, baseSequence: 0, isTransactional: true, records: records(length) });
    cluster.append('orders', 0, buildEndTransactionMarker({ ...producer, type, coordinatorEpoch: 0, timestamp: 0 }));
  }
  cluster.topics.get('orders')![0]!.aborted.push({ producerId: 5n, firstOffset: 5n });
  cluster.append('orders', 1, { records: records(5) });
  const topic = (await readMetadata(cluster, ['orders'])).topics.get('orders')!;
  const partitions = [10n, 5n].map((end, partition) => ({ partition, start: 0n, end }));

  expect(
    await findLastRecords(
      scanTopic({ cluster, topic, isolation: 'read_committed', note: () => {} }),
      partitions.map((each) => ({ ...each, topic })),
      count,
    ),
  ).toEqual(expected);
});
