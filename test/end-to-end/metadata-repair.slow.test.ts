import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { BrokerProcesses } from '../support/broker-processes.ts';
import { eventually, http } from './cluster.ts';

// Starting processes is slow on a busy machine.
const timeout = 120_000;

/** Returns the body of a broker's response. */
const body = async (brokers: BrokerProcesses, id: number, path: string) => (await http('GET', brokers.url(id, path))).body;

/** Flips a bit in the middle of the metadata log and of each metadata snapshot. */
function corruptMetadata(brokers: BrokerProcesses, id: number): void {
  const metadata = join(brokers.dataDirectoryOf(id), '__cluster_metadata-0');
  for (const name of readdirSync(metadata)) if (/\.(log|checkpoint)$/.test(name)) flipBit(join(metadata, name), 0.5);
}

function flipBit(path: string, at: number): void {
  const bytes = readFileSync(path);
  bytes[Math.floor(bytes.length * at)]! ^= 1;
  writeFileSync(path, bytes);
}

test('no topic or record is lost when the metadata log and all metadata snapshots of a broker are corrupt', {
  timeout,
}, async () => {
  await using brokers = await BrokerProcesses.start(3);
  const topics = ['first', 'second', 'third'];
  for (const topic of topics) {
    await http('POST', brokers.url(1, '/create-topic'), JSON.stringify({ topic, partitions: 3 }));
    const produced = await http('POST', brokers.url(2, '/produce'), JSON.stringify({ topic, partition: 0, message: `kept in ${topic}` }));
    expect(produced.status).toBe(200);
  }

  for (const id of [2, 3]) {
    await brokers.kill(id);
    corruptMetadata(brokers, id);
    brokers.startBroker(id);
    await brokers.waitUntilReady();

    await eventually(
      async () => existsSync(join(brokers.dataDirectoryOf(id), 'metadata-repair.json')),
      (isRepairing) => !isRepairing,
    );
    expect(readdirSync(brokers.dataDirectoryOf(id)).filter((name) => /^__cluster_metadata-0\..*-stray$/.test(name))).toHaveLength(1);
    for (const reader of brokers.ids) {
      expect(JSON.parse(await body(brokers, reader, '/list-topics'))).toEqual({ topics });
      for (const topic of topics) {
        expect(await body(brokers, reader, `/consume?topic=${topic}&partition=0&offset=0`)).toContain(`kept in ${topic}`);
      }
    }
  }
});

test('while a majority of the voters has a corrupt metadata log, no controller is elected, and /readyz and the log explain why (R13)', {
  timeout,
}, async () => {
  await using brokers = await BrokerProcesses.start(3);
  for (const id of brokers.ids) await brokers.kill(id);
  for (const id of [1, 2]) corruptMetadata(brokers, id);

  for (const id of brokers.ids) brokers.startBroker(id);

  for (const id of [1, 2]) {
    const readiness = () => body(brokers, id, '/readyz').catch(() => '');
    await eventually(readiness, (response) => response.includes('metadata log of this broker was corrupt, so this broker does not vote'));
    expect((await http('GET', brokers.url(id, '/readyz'))).status).toBe(503);
    expect(brokers.stderr(id)).toMatch(/00000000000000000000\.log is corrupt at offset/);
  }
  expect(await body(brokers, 3, '/readyz')).toContain('a majority of its voters must be up');
});
