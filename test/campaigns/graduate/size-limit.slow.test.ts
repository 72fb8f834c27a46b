import { mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { buildRecordBatch } from '#protocol';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { mountSmallDisk } from '../../support/small-disk.ts';
import { Deployment } from './deployment.ts';

const diskBytes = 600e6;
const limitBytes = 400 * 1024 * 1024;
const busyPartitions = Array.from({ length: 6 }, (_, partition) => partition);
const quietTopics = Array.from({ length: 130 }, (_, index) => `quiet-${index}`);
/** The consumer counts as keeping up while it is at most this many batches behind, in each partition. */
const maxLag = 20;
const batchOf = (value: Buffer | string, key?: string) => buildRecordBatch({ records: [{ key, value }], timestamp: Date.now() });

/** The size of all files in the partition directories, including indexes and files that wait for their removal. */
function measureLogs(directory: string): number {
  const sizeOf = (path: string) => statSync(path, { throwIfNoEntry: false })?.size ?? 0;
  const partitions = readdirSync(directory).filter((name) => /-\d+$/.test(name));
  const files = partitions.flatMap((name) => readdirSync(join(directory, name)).map((file) => join(directory, name, file)));
  return files.reduce((bytes, path) => bytes + sizeOf(path), 0);
}

test.runIf(thirdParty.kafkaTools !== undefined && process.getuid?.() === 0).each([1, 3])(
  'with log.retention.total.size, %i brokers take ten times the size of their disks, and Apache Kafka starts on the rest',
  { timeout: 900_000 },
  async (brokers) => {
    const deployment = await Deployment.create({ brokers, isSecure: false });
    mkdirSync(deployment.data);
    const disks = Array.from({ length: brokers }, (_, index) => mountSmallDisk(join(deployment.data, String(index + 1)), diskBytes)!);
    onTestFinished(async () => {
      await deployment.stop('SIGKILL');
      for (const disk of disks) disk.remove();
      await deployment.close({ keep: false });
    });
    await deployment.start();
    const command = (...args: string[]) => deployment.command(...args, `--bootstrap-server=${deployment.bootstrap}`);
    await command('config', 'set', 'broker', 'default', `log.retention.total.size=${limitBytes / 1024 / 1024}MiB`);
    const client = new KafkaClient(deployment.bootstrap);
    const clients = await LoadClients.connect(deployment.bootstrap, undefined);
    onTestFinished(() => client.close());
    const write = async (topic: string, partition: number, batch: Buffer) =>
      expect((await client.produce(topic, partition, batch)).errorCode, `a write to ${topic}`).toBe('NONE');
    await Promise.all(quietTopics.map((topic) => client.createTopic(topic, 1)));
    await client.createTopic('settings', 1, { 'cleanup.policy': 'compact' });
    await client.createTopic('busy', busyPartitions.length);
    await client.refresh();
    for (let index = 0; index < 20; index++) await write('settings', 0, batchOf(Buffer.alloc(500_000), `key-${index}`));
    const producer = clients.createKafkaJs().producer({ transactionalId: 'open', transactionTimeout: 900_000 });
    await producer.connect();
    const transaction = await producer.transaction();
    for (const topic of ['busy', quietTopics[0]!]) await transaction.send({ topic, messages: [{ partition: 0, value: 'open' }] });

    const batch = batchOf(Buffer.alloc(500_000, 'x'));
    const batchCount = Math.ceil((10 * diskBytes) / batch.length / busyPartitions.length);
    const read = busyPartitions.map(() => 0);
    let [isWriting, peakBytes, quietRounds] = [true, 0, 0];
    const flood = async (partition: number) => {
      for (let count = 0; count < batchCount; count++) {
        while (count > read[partition]! + maxLag) await sleep(5);
        await write('busy', partition, batch);
      }
    };
    const consume = async (partition: number) => {
      while (read[partition]! < batchCount) {
        const { errorCode, records } = await client.fetchFrom('busy', { partition, offset: BigInt(read[partition]!), maxWaitMs: 100 });
        expect(errorCode, 'a read of the busy topic').toBe('NONE');
        for (const { offset } of records) expect(offset).toBe(BigInt(read[partition]!++));
      }
    };
    const writeQuietly = async () => {
      for (; isWriting && quietRounds < 10; quietRounds++, await sleep(2000))
        for (const topic of quietTopics) await write(topic, 0, batchOf(Buffer.alloc(30_000), `round-${quietRounds}`));
    };
    const measure = async () => {
      for (; isWriting; await sleep(200)) peakBytes = Math.max(peakBytes, ...disks.map(({ directory }) => measureLogs(directory)));
    };
    const startedAt = performance.now();
    const load = Promise.all(busyPartitions.flatMap((partition) => [flood(partition), consume(partition)]));
    await Promise.all([load.finally(() => (isWriting = false)), writeQuietly(), measure()]);
    const megabytesPerSecond = Math.round((10 * diskBytes) / (performance.now() - startedAt) / 1000);
    console.log(
      `${brokers} brokers, ${megabytesPerSecond} MB/s: the logs took at most ${(peakBytes / limitBytes).toFixed(3)} of the limit`,
    );
    await transaction.commit();
    await producer.disconnect();
    clients.close();

    expect(peakBytes / limitBytes).toSatisfy((share: number) => share > 1 && share <= 1.1);
    const keysOf = async (reader: KafkaClient, topic: string) =>
      (await reader.readCommitted(topic, 0)).records.flatMap(({ key }) => key?.toString() ?? []);
    const expectSmallTopics = async (reader: KafkaClient) => {
      const rounds = Array.from({ length: quietRounds }, (_, round) => `round-${round}`);
      for (const topic of quietTopics) await expect.poll(() => keysOf(reader, topic), { timeout: 60_000 }).toEqual(rounds);
      expect(await keysOf(reader, 'settings')).toHaveLength(20);
    };
    await expectSmallTopics(client);
    const listBusyOffsets = async () => (await command('consume', 'busy', '-e', '-f', '%p:%o ')).trim().split(' ').sort();
    const busyOffsets = await listBusyOffsets();
    expect(busyOffsets.length * batch.length).toBeGreaterThan(limitBytes / 2);

    await deployment.stop('SIGINT');
    await deployment.moveTo('Apache Kafka');

    const kafkaClient = new KafkaClient(deployment.bootstrap);
    onTestFinished(() => kafkaClient.close());
    await expectSmallTopics(kafkaClient);
    expect(await listBusyOffsets()).toEqual(expect.arrayContaining(busyOffsets));
  },
);
