import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { buildRecordBatch } from '#protocol';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { KafkaClient } from '../support/kafka-client.ts';
import { untilRead } from '../support/load/retry.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { runSuccessfully } from '../support/processes.ts';
import { mountSmallDisk } from '../support/small-disk.ts';

const remedies = codeBlocksOf('docs/operating/full-disk.md').map(({ code }) => code.trim());
const partitions = [0, 1, 2];
const batchAt = (timestamp: number) => buildRecordBatch({ records: [{ value: Buffer.alloc(900_000, 'x') }], timestamp });

test.runIf(process.getuid?.() === 0).each(remedies.map((remedy, index) => ({ remedy, restarts: index % 2 === 1 })))(
  'on a full disk of 600 MB, writes resume within 10 s after $remedy (after a restart: $restarts)',
  { timeout: 180_000 },
  async ({ remedy, restarts }) => {
    const parent = mkdtempSync(join(tmpdir(), 'kafka-lite-'));
    const disk = mountSmallDisk(join(parent, 'disk'), 600e6)!;
    const brokers = await BrokerProcesses.start(1, { directory: disk.directory });
    const client = new KafkaClient(brokers.bootstrap);
    onTestFinished(async () => {
      client.close();
      await brokers.stop({ keep: true });
      disk.remove();
      rmSync(parent, { recursive: true });
    });
    const write = async (topic: string, partition: number, batch: Buffer) => (await client.produce(topic, partition, batch)).errorCode;
    const [old, recent] = [batchAt(Date.now() - 2 * 3_600_000), batchAt(Date.now())];
    expect([await client.createTopic('orders', 1), await client.createTopic('logs', partitions.length)]).toEqual(['NONE', 'NONE']);
    expect(await write('orders', 0, old)).toBe('NONE');
    const fill = async (partition: number) => {
      for (let count = 0; (await write('logs', partition, count < 100 ? old : recent)) === 'NONE'; count++);
    };
    await Promise.all(partitions.map(fill));
    if (restarts) {
      await brokers.kill(1, 'SIGTERM');
      brokers.startBroker(1);
      await untilRead(client, () => client.endOffset('orders', 0));
      // The shutdown has freed the space of the journal.
      await Promise.all(partitions.map(fill));
    }
    expect(await write('orders', 0, recent)).toBe('KAFKA_STORAGE_ERROR');

    await runSuccessfully(process.execPath, [mainFile, ...remedy.split(' ').slice(1), `--bootstrap-server=${brokers.bootstrap}`]);

    await expect.poll(() => write('orders', 0, recent), { timeout: 10_000, interval: 100 }).toBe('NONE');
    // The remedy must free real space, and spare the other topic.
    for (let count = 0; count < 50; count++) await expect.poll(() => write('orders', 0, recent), { timeout: 1000 }).toBe('NONE');
    expect((await client.fetch('orders', 0, 0n))[0]?.offset).toBe(0n);
  },
);
