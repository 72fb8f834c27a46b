import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, onTestFinished, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { thirdParty } from '../../compatibility/clients/installed.ts';
import { KafkaProcesses } from '../../support/kafka-processes.ts';
import { LoadClients } from '../../support/load/clients.ts';
import { untilRead } from '../../support/load/retry.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { createOneOfEverything } from './create-everything.ts';
import { compareInventories, takeInventory } from './inventory.ts';

test.runIf(thirdParty.kafkaTools !== undefined)(
  'a cluster that Apache Kafka has formatted with a static quorum is adopted with all its data, and accepts new data',
  { timeout: 600_000 },
  async () => {
    const properties = {
      'transaction.state.log.num.partitions': 3,
      'offsets.topic.num.partitions': 3,
      'broker.session.timeout.ms': 30_000,
    };
    const kafka = await KafkaProcesses.start(3, { heap: '256m', startMs: 300_000, properties });
    onTestFinished(() => kafka.stop());
    const clients = await LoadClients.connect(kafka.bootstrap, undefined);
    const client = clients.createKafkaClient();
    onTestFinished(() => {
      clients.close();
      client.close();
    });
    const inventory = () => untilRead(client, () => takeInventory(clients.cluster, (name) => !name.startsWith('__')));
    await createOneOfEverything(clients.cluster, 'before', { hasAcls: false });
    const before = await inventory();
    await Promise.all(kafka.ids.map((id) => kafka.kill(id)));

    const directories = kafka.ids.map((id) => kafka.dataDirectoryOf(id));
    const adopt = (paths: readonly string[]) =>
      runSuccessfully(process.execPath, [mainFile, 'adopt', ...paths, '--json'], { timeoutMs: 120_000 });
    await expect(adopt(directories.slice(1))).rejects.toThrow('the data directory of broker 1 is missing');
    const adopted = await adopt(directories);
    for (const command of (JSON.parse(adopted) as { commands: string[] }).commands) {
      const child = spawn(process.execPath, [mainFile, ...command.split(' ').slice(1)], { stdio: 'ignore' });
      const closed = once(child, 'close');
      onTestFinished(async () => {
        child.kill('SIGKILL');
        await closed;
      });
    }

    expect(compareInventories(before, await inventory())).toEqual([]);
    await createOneOfEverything(clients.cluster, 'after', { hasAcls: false });
  },
);
