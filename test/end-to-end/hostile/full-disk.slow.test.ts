import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { restoreTopic } from '#admin';
import { fakePoint } from '#admin/restore/testing.ts';
import { createCommandClient } from '#cli/command-client.ts';
import { RemoteCluster } from '#client';
import { NodeClock } from '#platform';
import { buildRecordBatch, isRetriable } from '#protocol';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';

const size = 24 * 1024 * 1024;

/** Mounts a small file system with {@link size} bytes. Returns undefined if this process has no permission for that. */
function mountSmallFileSystem(): { directory: string; remove(): void } | undefined {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-small-'));
  if (process.platform !== 'linux' || spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', directory]).status !== 0) {
    rmSync(directory, { recursive: true });
    return undefined;
  }
  return {
    directory,
    remove() {
      spawnSync('umount', [directory]);
      rmSync(directory, { recursive: true });
    },
  };
}

const [disk, restoreDisk] = [mountSmallFileSystem(), mountSmallFileSystem()];

afterAll(() => {
  for (const each of [disk, restoreDisk]) each?.remove();
});

test.runIf(disk !== undefined)(
  'with a full disk producers get a retriable error and reads continue, and writes succeed again when there is free space',
  { timeout: 60_000 },
  async () => {
    const cluster = await BrokerProcesses.start(1, { directory: disk!.directory, args: ['--config', 'log.segment.bytes=1048576'] });
    const client = new KafkaClient(cluster.bootstrap);
    const batch = () => buildRecordBatch({ records: [{ value: Buffer.alloc(50_000, 'x') }], timestamp: Date.now() });
    try {
      expect(await client.createTopic('logs', 1)).toBe('NONE');
      let written = 0n;
      for (; written < 20n; written++) expect((await client.produce('logs', 0, batch())).baseOffset).toBe(written);

      // Fill the rest of the disk with another file.
      const ballast = join(disk!.directory, 'ballast');
      const { bavail, bsize } = statfsSync(disk!.directory);
      writeFileSync(ballast, Buffer.alloc(Number(bavail) * Number(bsize) - 300_000));
      let refused = await client.produce('logs', 0, batch());
      for (; refused.errorCode === 'NONE'; refused = await client.produce('logs', 0, batch())) written++;

      expect(isRetriable(refused.errorCode), refused.errorCode).toBe(true);
      expect(written).toBeLessThan(100n);
      for (let i = 0; i < 5; i++) expect(isRetriable((await client.produce('logs', 0, batch())).errorCode)).toBe(true);
      const overHttp = await fetch(cluster.url(1, '/produce'), {
        method: 'POST',
        body: JSON.stringify({ topic: 'logs', partition: 0, message: 'y'.repeat(60_000) }),
      });
      expect([overHttp.status, await overHttp.text()]).toEqual([504, expect.stringMatching(/The disk of .* is full/)]);
      let read = 0n;
      for await (const { offset } of client.records('logs', 0)) expect(offset).toBe(read++);
      expect(read).toBe(written);

      rmSync(ballast);
      await expect.poll(async () => (await client.produce('logs', 0, batch())).errorCode, { interval: 200 }).toBe('NONE');
      written++;
      expect((await client.produce('logs', 0, batch())).baseOffset).toBe(written++);

      // Records that were rejected because the disk was full must not exist after a restart.
      await cluster.kill(1);
      cluster.startBroker(1);
      await cluster.waitUntilReady();
      const after: bigint[] = [];
      await client.refresh().catch(() => client.refresh());
      for await (const { offset } of client.records('logs', 0)) after.push(offset);
      expect(after).toEqual(Array.from({ length: Number(written) }, (_, i) => BigInt(i)));
    } finally {
      client.close();
      await cluster.stop({ keep: true });
    }
  },
);

test.runIf(restoreDisk !== undefined)(
  'restore --topic brings back a tiered topic that is three times as large as the disk',
  { timeout: 90_000 },
  async () => {
    const bucket = mkdtempSync(join(tmpdir(), 'kafka-lite-'));
    const args = [`--bucket=file://${bucket}`, '--config=bucket.upload.interval.ms=200'];
    const brokers = await BrokerProcesses.start(1, { directory: restoreDisk!.directory, args });
    const [client, reader] = [createCommandClient({ usesPrivateApis: true }), new KafkaClient(brokers.bootstrap)];
    onTestFinished(async () => {
      client.close();
      reader.close();
      await brokers.stop({ keep: true });
      rmSync(bucket, { recursive: true });
    });
    const bootstrap = [{ host: 'localhost', port: brokers.port(1) }];
    const cluster = new RemoteCluster({ client, clock: new NodeClock(), bootstrap, retryTimeoutMs: 15_000 });
    const count = 150;
    const batches = Array.from({ length: count }, (_, index) =>
      buildRecordBatch({
        baseOffset: BigInt(index),
        timestamp: Date.now(),
        records: [{ value: Buffer.alloc(Math.ceil((3 * size) / count), index) }],
      }),
    );
    const settings = { 'remote.storage.enable': 'true', 'local.retention.bytes': '2097152', 'segment.bytes': '1048576' };

    await restoreTopic(cluster, fakePoint([{ batches }], { settings }), { topic: 'orders' });

    await reader.refresh();
    const firstBytes = await Array.fromAsync(reader.records('orders', 0), ({ value }) => value![0]);
    expect(firstBytes).toEqual([...batches.keys()]);
  },
);
