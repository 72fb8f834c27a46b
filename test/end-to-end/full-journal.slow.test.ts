import { expect, test } from 'vitest';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { KafkaClient } from '../support/kafka-client.ts';
import { peakResidentMegabytes } from '../support/memory.ts';
import { crashWithFullJournal } from './full-journal.ts';

const mebibyte = 1024 * 1024;
/** FULL_JOURNAL=1 tests journal files of the maximum size, and 1,000 partitions. That takes several minutes. */
const isFullSize = process.env['FULL_JOURNAL'] === '1';
const cases = isFullSize
  ? [3, 1000].flatMap((partitions) => [1, 1_000_000].map((valueBytes) => ({ partitions, valueBytes, fileMebibytes: 256 })))
  : [{ partitions: 20, valueBytes: 1, fileMebibytes: 16 }];

test.runIf(process.platform === 'linux').each(cases)(
  'a broker replays two journal files of $fileMebibytes MiB in 256 MiB of memory: $partitions partitions, values of $valueBytes bytes',
  async ({ fileMebibytes, ...records }) => {
    await using cluster = await BrokerProcesses.start(1, { args: [`--config=memory.max.bytes=${256 * mebibyte}`] });
    const emptyMegabytes = peakResidentMegabytes(cluster.pid(1));
    const ends = await crashWithFullJournal(cluster, { topic: 'orders', fileBytes: fileMebibytes * mebibyte, ...records });

    cluster.startBroker(1);
    await cluster.waitUntilReady([1], 300_000);

    // With an append for each entry, the small journal needs 85 MB more than an empty broker. With joined appends, it needs 40 MB more.
    expect(peakResidentMegabytes(cluster.pid(1))).toBeLessThan(isFullSize ? 256 : emptyMegabytes + 60);
    using client = new KafkaClient(cluster.bootstrap);
    for (const [partition, end] of ends.entries()) expect(await client.endOffset('orders', partition)).toBe(end);
  },
  400_000,
);
