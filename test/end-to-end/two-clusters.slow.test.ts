import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { codeBlocksOf } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { Cluster, eventually, runCommand } from './cluster.ts';
import { message } from './contract-responses.ts';

const rescue = codeBlocksOf('docs/operating/lost-disks.md').find(({ code }) => code.startsWith('kafka-lite-cluster consume'));
const [save, write] = rescue!.code.trimEnd().split('\n');

/** Runs three brokers with one record, and then only broker 1, on a new disk and without --peers. */
async function startSecondCluster() {
  const cluster = await Cluster.start(3);
  onTestFinished(() => cluster.destroy());
  const directory = join(cluster.directory, 'kafka-lite-data', '1');
  await cluster.post(1, '/create-topic', { topic: 'orders', partitions: 1 });
  await cluster.post(1, '/produce', { topic: 'orders', partition: 0, message: 'first cluster' });
  await Promise.all(cluster.ids.map((id) => cluster.end(id, 'SIGKILL')));
  rmSync(directory, { recursive: true });
  const startAlone = async (port: number, data: string) => {
    const program = runCommand(['broker', '--id=1', `--port=${port}`, `--data=${data}`]);
    onTestFinished(() => program.signal('SIGKILL'));
    await program.until('Broker 1 running');
    return program;
  };
  return { cluster, directory, startAlone, alone: await startAlone(cluster.port(1), directory) };
}

const consume = (cluster: Cluster, id: number, offset: number) =>
  eventually(
    () => cluster.tryGet(id, `/consume?topic=orders&partition=0&offset=${offset}`),
    (response) => response?.status === 200,
  );

test('a broker that has formed a second cluster, but has no records, joins the first cluster automatically (C2)', {
  timeout: 180_000,
}, async () => {
  const { cluster, alone } = await startSecondCluster();

  await Promise.all([cluster.startBroker(2), cluster.startBroker(3)]);

  expect(await consume(cluster, 1, 0)).toEqual(message(0, 'first cluster'));
  alone.signal('SIGTERM');
  expect(await alone.ended).toBe(0);
});

test('a broker with records of a second cluster stops, and the documented steps move them to the first cluster (C2, C3)', {
  timeout: 180_000,
}, async () => {
  const { cluster, directory, startAlone, alone } = await startSecondCluster();
  await cluster.post(1, '/create-topic', { topic: 'orders', partitions: 1 });
  await cluster.post(1, '/produce', { topic: 'orders', partition: 0, message: 'second cluster' });

  await Promise.all([cluster.startBroker(2), cluster.startBroker(3)]);
  expect(await alone.ended).toBe(2);
  expect(alone.errors).toContain('nothing was deleted');

  renameSync(directory, `${directory}.old`);
  await cluster.startBroker(1);
  await cluster.untilReady();
  rmSync(`${directory}.old/claim.json`);
  const [port] = await freePorts(1);
  await startAlone(port!, `${directory}.old`);
  const run = async (line: string, input = '') => {
    const words = line.replace('localhost:9099', `localhost:${port}`).replace('localhost:8080', cluster.address(2)).split(' ');
    const program = runCommand(words.slice(1, -2));
    program.type(input);
    program.endInput();
    expect(await program.ended, program.errors).toBe(0);
    return program.output;
  };
  await run(write!, await run(save!));

  expect([await consume(cluster, 1, 0), await consume(cluster, 1, 1)]).toEqual([message(0, 'first cluster'), message(1, 'second cluster')]);
});
