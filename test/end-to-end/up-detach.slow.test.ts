import { spawn } from 'node:child_process';
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { Program } from '#cli/testing.ts';
import { inspectDirectoryLock } from '#platform';
import { freePorts, isFree } from '../support/ports.ts';
import { eventually, runCommand, temporaryDirectory } from './cluster.ts';

let cwd: string;
let data: string;
let port: number;

beforeEach(async () => {
  cwd = temporaryDirectory();
  data = join(cwd, 'kafka-lite-data');
  [port] = (await freePorts(3)) as [number];
});

afterEach(async () => {
  await run('down');
  rmSync(cwd, { recursive: true });
});

async function finish(program: Program) {
  return { code: await program.ended, output: program.output, errors: program.errors };
}

const run = (...args: string[]) => finish(runCommand(args, { cwd }));
const detachArgs = (...flags: string[]) => ['up', '--detach', '--count=1', `--port=${port}`, ...flags];
const detach = (...flags: string[]) => run(...detachArgs(...flags));
const holderPid = (directory: string): number => JSON.parse(readFileSync(join(data, directory, '.lock-holder'), 'utf8')).pid;
const until = (isTrue: () => boolean | Promise<boolean>) => eventually(async () => isTrue(), Boolean);

async function expectStopped(): Promise<void> {
  expect(await isFree(port)).toBe(true);
  for (const directory of ['.up', '1'].map((name) => join(data, name)).filter(existsSync))
    expect(inspectDirectoryLock(directory).holder).toBeUndefined();
}

test('a shell script starts a cluster, uses it and stops it, and may repeat `up --detach` and `down`', async () => {
  const args = [join(import.meta.dirname, 'up-detach.sh'), join(import.meta.dirname, '..', '..', 'kafka-lite-cluster'), String(port)];

  const { code, output, errors } = await finish(new Program('sh', args, { cwd }));

  expect(code, errors).toBe(0);
  expect(output.match(/3 brokers are ready/g)).toHaveLength(2);
  expect(output).toContain(`localhost:${port},localhost:${port + 1},localhost:${port + 2}`);
  expect(output).toMatch(/Log +\S+kafka-lite-data.up\.log\n.*Stop +kafka-lite-cluster down\n.*\npaid\n/s);
  expect(errors).toMatch(/already running.*The cluster has stopped\.\nNo cluster of `up` runs/s);
  await expectStopped();
});

test('concurrent `up --detach` commands start only one cluster, and a later `up --detach` with other flags fails', async () => {
  const results = await Promise.all([1, 2, 3].map(() => detach('--json')));

  expect(results.map(({ code, output }) => [code, output])).toEqual(Array(3).fill([0, results[0]!.output]));
  expect(results.filter(({ errors }) => errors.includes('already running'))).toHaveLength(2);
  expect(await detach('--log-level=info')).toMatchObject({ code: 2, output: '', errors: expect.stringContaining('in --log-level.') });
  expect(await isFree(port)).toBe(false);
});

test('the cluster survives a hangup of the shell that has started it', async () => {
  const command = [process.execPath, join(import.meta.dirname, '..', '..', 'src', 'main.ts'), ...detachArgs()];
  const shell = spawn('sh', ['-c', '"$@" && kill -HUP 0', 'sh', ...command], { cwd, detached: true, stdio: 'ignore' });
  expect(await new Promise((resolve) => shell.on('exit', (_, signal) => resolve(signal)))).toBe('SIGHUP');

  expect((await detach()).errors).toContain('already running');
});

test('a failed `up --detach` prints the reason, and leaves no process', async () => {
  const other = createServer().listen(port, '127.0.0.1');
  expect(await detach()).toMatchObject({ code: 1, output: '', errors: expect.stringContaining('already in use') });
  await new Promise((resolve) => other.close(resolve));

  const invalid = await detach('--config=log.retention.ms=soon');
  expect(invalid).toMatchObject({ code: 2, errors: expect.stringContaining('log.retention.ms') });
  expect(invalid.errors).not.toContain('already in use');
  expect(await detach('--timeout=300ms')).toMatchObject({ code: 4, errors: expect.stringContaining('not ready after 300ms') });
  await expectStopped();
});

test.each(['SIGINT', 'SIGKILL'] as const)('%s during `up --detach` leaves no process', async (signal) => {
  const program = runCommand(detachArgs(), { cwd });
  // Do not wait for the report of `up`. The command deletes each report at once, so a poll can miss all of them.
  await until(() => existsSync(join(data, '.up', '.lock-holder')));

  program.signal(signal);

  expect(await program.ended).toBe(signal === 'SIGINT' ? 130 : signal);
  if (signal === 'SIGKILL') await until(() => inspectDirectoryLock(join(data, '.up')).holder === undefined);
  await expectStopped();
});

test('`down` stops an `up` in the foreground', async () => {
  const up = runCommand(['up', '--count=1', `--port=${port}`], { cwd });
  await up.until('is ready.');

  expect((await run('down')).code).toBe(0);

  await expectStopped();
  expect(await up.ended).toBe(0);
});

test('after kill -9 of `up`, `down` waits for the broker, and does not kill an unrelated process with the same pid', async () => {
  await detach();
  const [up, broker] = [holderPid('.up'), holderPid('1')];
  const unrelated = spawn('sleep', ['600']);
  onTestFinished(() => void unrelated.kill('SIGKILL'));
  process.kill(broker, 'SIGSTOP');
  process.kill(up, 'SIGKILL');
  const holderFile = join(data, '.up', '.lock-holder');
  writeFileSync(holderFile, readFileSync(holderFile, 'utf8').replace(`"pid":${up}`, `"pid":${unrelated.pid}`));

  const hanging = await run('down', '--timeout=300ms');
  process.kill(broker, 'SIGCONT');

  expect(hanging).toMatchObject({ code: 4, errors: expect.stringContaining(`process ${broker} `) });
  expect((await run('down')).code).toBe(0);
  await expectStopped();
  expect([unrelated.exitCode, unrelated.signalCode]).toEqual([null, null]);
  expect(await detach()).toMatchObject({ code: 0, errors: '' });
  expect(await isFree(port)).toBe(false);
});

test('a detached cluster limits the size of its private log file, and stops if its directory is deleted', async () => {
  const { logFile } = JSON.parse((await detach('--memory', `--data=${data}`, '--json')).output);

  appendFileSync(logFile, Buffer.alloc(10 * 1024 * 1024, '\n'));
  await until(() => statSync(logFile).size < 1024);

  expect([logFile, `${logFile}.1`].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
  rmSync(data, { recursive: true });
  await until(() => isFree(port));
});

test('`up --detach` does not write to the target of a link named up.log', async () => {
  const target = join(cwd, 'profile');
  writeFileSync(target, '');
  mkdirSync(data);
  symlinkSync(target, join(data, 'up.log'));

  expect(await detach()).toMatchObject({ code: 2, errors: expect.stringContaining('up.log is a symbolic link') });
  expect(readFileSync(target, 'utf8')).toBe('');
});

// Only root can give a file to another account.
test.runIf(process.getuid?.() === 0).each([
  { command: 'up', owned: '' },
  { command: 'up', owned: '1' },
  { command: 'up --detach', owned: '' },
  { command: 'up -- true', owned: '' },
  { command: 'broker --id=1 --secure', owned: '' },
  { command: 'down', owned: '' },
])('`$command` refuses a data directory if another account owns DATA/$owned', async ({ command, owned }) => {
  const [name, ...flags] = command.split(' ');
  mkdirSync(join(data, owned), { recursive: true });
  chownSync(join(data, owned), 1, 1);

  const result = await run(name!, `--data=${data}`, ...(name === 'down' ? [] : [`--port=${port}`]), ...flags);

  expect(result).toMatchObject({ code: 2, errors: expect.stringContaining(`${join(data, owned)} belongs to another account (uid 1)`) });
  expect(readdirSync(data, { recursive: true }).join()).toBe(owned);
});
