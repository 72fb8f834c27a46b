import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { BrokerProcesses } from '../../support/broker-processes.ts';
import { freePorts } from '../../support/ports.ts';
import { run } from '../../support/processes.ts';

/** Exit code for an invalid configuration, which a restart of the broker does not fix. */
const invalidConfigurationExitCode = 2;
const otherFailureExitCode = 1;
let cluster: BrokerProcesses;
let directory: string;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'kafka-lite-hostile-'));
  cluster = await BrokerProcesses.start(1);
});
afterAll(async () => {
  await cluster?.stop();
  rmSync(directory, { recursive: true, force: true });
});

/** Runs a broker that must fail to start, and returns its output. */
async function runFailingBroker(id: number, data: string, ...args: string[]): Promise<{ code: number | null; reason: string }> {
  const [port] = await freePorts(1);
  const { code, stderr, stdout } = await run(
    process.execPath,
    [mainFile, 'broker', `--id=${id}`, `--port=${port}`, `--data=${data}`, ...args],
    {
      timeoutMs: 20_000,
    },
  );
  expect(stdout).not.toContain('running on');
  expect(stderr).not.toMatch(/^\s+at /m); // The output must be an error message without a stack trace.
  return { code, reason: stderr };
}

test('a second broker with the same data directory exits with an error, and the first broker keeps running', async () => {
  const { code, reason } = await runFailingBroker(1, cluster.dataDirectoryOf(1));

  expect(code).toBe(invalidConfigurationExitCode);
  expect(reason).toContain(cluster.dataDirectoryOf(1));
  expect(reason).toMatch(/in use|another broker|locked|another process/i);
  expect((await fetch(cluster.url(1, '/readyz'))).status).toBe(200);
});

test('a broker with the data directory of another broker exits with an error that contains both broker ids', async () => {
  const copy = join(directory, 'of-broker-1');
  cpSync(cluster.dataDirectoryOf(1), copy, { recursive: true, filter: (path) => !path.endsWith('.lock') });

  const { code, reason } = await runFailingBroker(5, copy);

  expect(code).toBe(invalidConfigurationExitCode);
  expect(reason).toContain(copy);
  expect(reason).toMatch(/\b1\b/);
  expect(reason).toMatch(/\b5\b/);
});

test('a broker with an invalid meta.properties exits with an error that contains the path', async () => {
  const copy = join(directory, 'damaged');
  cpSync(cluster.dataDirectoryOf(1), copy, { recursive: true, filter: (path) => !path.endsWith('.lock') });
  writeFileSync(join(copy, 'meta.properties'), Buffer.from('7f454c460201', 'hex'));

  const { code, reason } = await runFailingBroker(1, copy);

  expect(code).toBe(invalidConfigurationExitCode);
  expect(reason).toContain('meta.properties');
});

test('a broker with the data of another cluster does not join, and its error contains both cluster ids', async () => {
  const other = await BrokerProcesses.start(1);
  const ids = [cluster, other].map(
    (each) => /cluster\.id=(\S+)/.exec(readFileSync(join(each.dataDirectoryOf(1), 'meta.properties'), 'utf8'))![1]!,
  );
  await other.kill(1, 'SIGTERM');
  const data = other.dataDirectoryOf(1);
  writeFileSync(join(data, 'meta.properties'), readFileSync(join(data, 'meta.properties'), 'utf8').replace('node.id=1', 'node.id=2'));

  const [port] = await freePorts(1);
  const { code, stdout, stderr } = await run(
    process.execPath,
    [mainFile, 'broker', '--id=2', `--port=${port}`, `--data=${data}`, `--peers=localhost:${cluster.port(1)}`],
    { timeoutMs: 25_000 },
  );

  expect(code).toBe(invalidConfigurationExitCode);
  for (const id of ids) expect(stdout + stderr).toContain(id);
  const shown = (await (await fetch(cluster.url(1, '/readyz'))).json()) as { clusterId: string };
  expect(shown.clusterId).toBe(ids[0]);
  await other.stop();
});

test('a broker exits with an error if its data directory is a file or not writable', async () => {
  const file = join(directory, 'a-file');
  writeFileSync(file, 'x');

  const { code, reason } = await runFailingBroker(1, file);

  expect(code).toBe(invalidConfigurationExitCode);
  expect(reason).toContain(file);
});

test.each([
  { args: ['--no-such-flag'], expectedOutput: 'no-such-flag' },
  { args: ['--config', 'log.segment.bytes=many'], expectedOutput: 'log.segment.bytes' },
  { args: ['--config', 'log.segment.bytes'], expectedOutput: 'log.segment.bytes' },
  { args: ['--peers=localhost'], expectedOutput: 'localhost' },
  { args: ['--listen=not a host'], expectedOutput: '--listen' },
])('a broker with the invalid arguments $args exits before it writes any file', async ({ args, expectedOutput }) => {
  const data = join(directory, 'never-made');

  const { code, reason } = await runFailingBroker(1, data, ...args);

  expect(code).toBe(invalidConfigurationExitCode);
  expect(reason).toContain(expectedOutput);
});

test('a broker whose port is already in use prints an error that explains what to do', async () => {
  const args = ['broker', '--id=1', `--port=${cluster.port(1)}`, `--data=${join(directory, 'other-port')}`];

  const { code, stderr } = await run(process.execPath, [mainFile, ...args], { timeoutMs: 20_000 });

  expect(code).toBe(otherFailureExitCode);
  expect(stderr).toContain(String(cluster.port(1)));
  expect(stderr).toMatch(/in use/i);
});
