import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { startCluster } from '#embed';
import { freePorts } from '../support/ports.ts';
import { runSuccessfully } from '../support/processes.ts';

const [port] = await freePorts(1);

function newDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-borrowed-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Runs one of our commands beside a broker of `up`. @returns the output of both */
function runWithUp(upFlags: readonly string[], args: readonly string[]): Promise<string> {
  const up = [mainFile, 'up', '--count=1', `--port=${port}`, ...upFlags];
  return runSuccessfully(process.execPath, [...up, '--', process.execPath, mainFile, ...args], { timeoutMs: 120_000 });
}

test('a reset refuses the data of `up`, but not a copy from a snapshot', { timeout: 180_000 }, async () => {
  const [directory, fromSnapshot] = [newDirectory(), newDirectory()];
  await runWithUp([`--data=${directory}`], ['topic', 'create', 'orders']);
  await using cluster = await startCluster({ directory });
  await cluster.produce('orders', 'kept');

  await expect(cluster.reset()).rejects.toThrow('a reset would delete the data of `up` or `broker`');

  expect(await cluster.records('orders')).toMatchObject([{ value: 'kept' }]);
  await cluster.snapshot(fromSnapshot);
  await using copy = await startCluster({ fromSnapshot, directory: newDirectory() });
  await expect(copy.reset()).resolves.toBeUndefined();
});

test('a reset empties a directory that only test clusters have used, also with logins', { timeout: 180_000 }, async () => {
  const options = { directory: newDirectory(), topics: ['orders'], security: {} };
  await using first = await startCluster(options);
  await first.produce('orders', 'old');
  await first.close();
  await using second = await startCluster(options);

  await second.reset();

  expect(await second.records('orders')).toEqual([]);
});

test('a test cluster opens the data of `up --secure` only on request, and keeps its admin', { timeout: 300_000 }, async () => {
  const directory = newDirectory();
  const listUsers = () =>
    runWithUp(
      ['--secure', `--data=${directory}`],
      ['user', 'list', `--command-config=${directory}/1/security/client.properties`, '--json'],
    );
  await listUsers();

  await expect(startCluster({ directory })).rejects.toThrow('the data is from a secure cluster');
  await (await startCluster({ directory, config: { 'security.allow.plaintext': true } })).close();

  expect(await listUsers()).toContain('"admin"');
});
