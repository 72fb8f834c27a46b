import { randomBytes } from 'node:crypto';
import { expect, onTestFinished, test } from 'vitest';
import { describeBrokers, describeSettings } from '#admin';
import { mainFile } from '#cli/testing.ts';
import { alterSettings, readMetadata, readQuorum } from '#client';
import { listPartitionReassignments } from '#protocol/apis/list-partition-reassignments.ts';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { untilRead } from '../../support/load/retry.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { createOneOfEverything } from './create-everything.ts';
import { Deployment } from './deployment.ts';
import { compareInventories, takeInventory } from './inventory.ts';

const waiting = { timeout: 120_000, interval: 100 };
const allBrokers = { kind: 'broker', name: '' } as const;

test.runIf(thirdParty.kafkaTools !== undefined)(
  'after one retirement and during another, Apache Kafka finishes the running moves, and adopt resumes no goal',
  { timeout: 600_000 },
  async () => {
    const deployment = await Deployment.create({ brokers: 5, isSecure: false });
    onTestFinished(() => deployment.close({ keep: false }));
    await deployment.start();
    const clients = await LoadClients.connect(deployment.bootstrap, undefined);
    const { cluster } = clients;
    const client = clients.createKafkaClient();
    onTestFinished(() => {
      clients.close();
      client.close();
    });
    const command = (...args: string[]) => deployment.command(...args, `--bootstrap-server=${deployment.bootstrap}`);
    const voters = async () => (await untilRead(client, () => readQuorum(cluster))).currentVoters.map(({ replicaId }) => replicaId).sort();
    const brokers = async () => (await describeBrokers(cluster)).brokers.map(({ brokerId }) => brokerId).sort();
    const moves = async () => {
      const { errorCode, topics } = await cluster.send('controller', listPartitionReassignments, { timeoutMs: 30_000, topics: null });
      expect(errorCode).toBe('NONE');
      return topics.flatMap(({ name, partitions }) => partitions.map((partition) => ({ name, ...partition })));
    };
    const inventory = async () => {
      const all = await untilRead(client, () => takeInventory(cluster, (name) => !name.startsWith('__')));
      return new Map([...all].filter(([name]) => !name.startsWith('topic ') && name !== 'settings of all brokers'));
    };
    await createOneOfEverything(cluster, 'kept', { hasAcls: false });
    await command('topic', 'create', 'archive', '--partitions=4');
    const records = Array.from({ length: 800 }, (_, index) => ({ partition: index % 4, value: randomBytes(8192).toString('hex') }));
    const produce = [mainFile, 'produce', 'archive', '--input=json', '--keep-partitions', `--bootstrap-server=${deployment.bootstrap}`];
    await runSuccessfully(process.execPath, produce, { input: JSON.stringify(records) });
    await expect.poll(async () => (await voters()).length, waiting).toBeGreaterThanOrEqual(3);
    const [retired, retiring] = (await voters()) as [number, number];
    await command('cluster', 'retire', String(retired));
    const before = { inventory: await inventory(), brokers: await brokers() };
    await command('cluster', 'retire', String(retiring), '--throttle=1KiB', '--no-wait');
    await expect.poll(async () => (await moves()).map(({ name }) => name), waiting).toContain('archive');
    const move = (await moves()).find(({ name }) => name === 'archive')!;
    const successors = before.brokers.filter((id) => id !== retiring);
    await expect.poll(voters, waiting).toEqual(successors);
    await deployment.stop('SIGINT');

    const graduated = await run(process.execPath, [mainFile, 'graduate', deployment.data]);
    await deployment.moveTo('Apache Kafka');

    expect(graduated.stderr).toContain(`Ignored ${deployment.data}/${retired}, because its broker ${retired} has left the cluster`);
    expect(graduated.stderr).toContain(`Cancelled the retirement of broker ${retiring}`);
    expect(graduated.stderr).toMatch(/Apache Kafka will finish \d+ running moves?/);
    await expect.poll(moves, waiting).toEqual([]);
    const replicas = async () =>
      (await readMetadata(cluster, ['archive'])).topics.get('archive')!.partitions[move.partitionIndex]!.replicas;
    await expect.poll(replicas, waiting).toEqual(move.replicas.filter((id) => id !== retiring));
    expect(compareInventories(before.inventory, await inventory())).toEqual([]);
    expect(await voters()).toEqual(successors);
    expect(await brokers()).toEqual(before.brokers);
    await alterSettings(cluster, allBrokers, { 'log.retention.ms': '123456789' });
    const settings = async () => new Map((await describeSettings(cluster, allBrokers)).map(({ name, value }) => [name, value]));
    await expect.poll(async () => (await settings()).get('log.retention.ms'), waiting).toBe('123456789');
    expect([...(await settings()).keys()].filter((name) => name.startsWith('cluster.goal.'))).toHaveLength(1);

    await deployment.stop('SIGKILL');
    await deployment.moveTo('kafka-lite-cluster');

    expect(compareInventories(before.inventory, await inventory())).toEqual([]);
    expect(JSON.parse(await command('cluster', 'status', '--json'))).toMatchObject({ retired: [retired], goals: { retiring: [] } });
    expect(await brokers()).toEqual(before.brokers);
  },
);
