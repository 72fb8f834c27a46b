import { readdirSync, renameSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { deleteRecordsBefore } from '#client';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { run } from '../../support/processes.ts';
import { Deployment } from './deployment.ts';

const waiting = { timeout: 60_000, interval: 100 };
const mebibyte = 1024 * 1024;

test.runIf(thirdParty.kafkaTools !== undefined)(
  'graduate downloads a tiered topic, and Apache Kafka serves its committed records from the first offset',
  { timeout: 600_000 },
  async () => {
    const deployment = await Deployment.create({ brokers: 2, isSecure: false });
    onTestFinished(() => deployment.close({ keep: false }));
    const bucketPath = join(deployment.directory, 'bucket');
    const bucket = `--bucket=file://${bucketPath}`;
    const settings = ['bucket.upload.interval.ms=100', 'log.retention.check.interval.ms=100', 'log.segment.delete.delay.ms=0'];
    await deployment.start(bucket, ...settings.map((setting) => `--config=${setting}`));
    const clients = await LoadClients.connect(deployment.bootstrap, undefined);
    onTestFinished(() => clients.close());
    const command = (...args: string[]) => deployment.command(...args, `--bootstrap-server=${deployment.bootstrap}`);
    const convert = (...args: string[]) => run(process.execPath, [mainFile, ...args, deployment.data]);
    const topicSettings = ['remote.storage.enable=true', `segment.bytes=${mebibyte}`, `local.retention.bytes=${mebibyte}`];
    await command('topic', 'create', 'old', '--partitions=1', '--replication-factor=2', ...topicSettings.map((each) => `--config=${each}`));
    const firstSegments = () =>
      [1, 2].map((id) => Number.parseInt(readdirSync(join(deployment.data, `${id}/old-0`)).find((name) => name.endsWith('.log'))!, 10));
    const producer = clients.createKafkaJs().producer({ transactionalId: 'writer' });
    await producer.connect();
    const committed: string[] = [];
    // Each transaction is larger than a segment, so an aborted one spans downloaded and local segments.
    for (const [index, ending] of (['commit', 'abort', 'commit', 'abort'] as const).entries()) {
      const transaction = await producer.transaction();
      for (let batch = 0; batch < 5; batch++) {
        const keys = [0, 1, 2].map((record) => `${index}.${batch}.${record}`);
        await transaction.send({ topic: 'old', messages: keys.map((key) => ({ key, value: 'v'.repeat(200_000) })) });
        if (ending === 'commit') committed.push(...keys);
      }
      await transaction[ending]();
    }
    await producer.disconnect();
    await expect.poll(() => Math.min(...firstSegments()), waiting).toBeGreaterThan(48);
    await deleteRecordsBefore(clients.cluster, [{ topic: 'old', partition: 0, offset: 1n }]);
    await deployment.stop('SIGINT');

    expect(await convert('adopt')).toMatchObject({ code: 1, stderr: expect.stringContaining('use tiered storage') });
    expect(await convert('graduate')).toMatchObject({ code: 2, stderr: expect.stringContaining('add the --bucket') });
    // The download starts with the newest records, so it fails after some segments.
    const packs = readdirSync(join(bucketPath, 'packs')).map((name) => join(bucketPath, 'packs', name));
    const oldest = packs.sort().find((path) => statSync(path).size > mebibyte / 2)!;
    renameSync(oldest, join(deployment.directory, 'pack'));
    expect(await convert('graduate', bucket)).toMatchObject({ code: 1, stderr: expect.stringContaining('is missing') });
    expect(firstSegments()).not.toContain(0);
    renameSync(join(deployment.directory, 'pack'), oldest);
    const graduated = await convert('graduate', bucket);
    expect(graduated).toMatchObject({ code: 0, stderr: expect.stringMatching(/tiered records of old need .*iB in /) });
    expect(firstSegments()).toEqual([0, 0]);
    await deployment.moveTo('Apache Kafka');

    const readKeys = async (...flags: string[]) => (await command('consume', 'old', '-e', '-f', '%k ', ...flags)).trim().split(' ');
    await expect.poll(() => readKeys(), { timeout: 120_000, interval: 1000 }).toEqual(committed.slice(1));
    expect(await readKeys('--isolation-level=read_uncommitted')).toHaveLength(59);
  },
);
