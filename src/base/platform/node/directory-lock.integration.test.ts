import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { NodeDisk } from './disk.ts';
import { currentProcess, isHolderRunning, type LockHolder, parseLockHolder } from './lock-holder.ts';
import { openCodeDirectory } from './optimizations/code-directory.ts';

/** A program that tries to lock a directory and prints the result. If it holds the lock, it keeps running. */
const lockHolderProgram = `
import { flushCompileCache } from 'node:module';
import { NodeDisk } from ${JSON.stringify(new URL('./disk.ts', import.meta.url).href)};
flushCompileCache();
try {
  new NodeDisk().lock(process.argv[1]);
  console.log('held');
  setInterval(() => {}, 1000);
} catch (error) {
  console.log(error.code + ': ' + error.message);
}`;

/** Options of unshare(1) for a process with its own network and process ids, as in a container. The process ends with unshare. */
const newNamespaces = ['--user', '--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];

const disk = new NodeDisk();
let directory: string;
let children: ChildProcess[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'directory-lock-'));
  children = [];
});

afterEach(async () => {
  await Promise.all(children.map(kill));
  rmSync(directory, { recursive: true });
});

test('locking a locked directory fails with the process id of the holder, and succeeds after the holder is killed', async () => {
  const { child, output } = await startLockHolder();
  expect(output).toBe('held');
  expect(() => disk.lock(directory)).toThrow(
    expect.objectContaining({
      code: 'ELOCKED',
      message: expect.stringMatching(`^${directory} is in use by process ${child.pid} on ${hostname()} since 20`),
    }),
  );

  await kill(child);

  disk.lock(directory).release();
});

test('another process cannot lock the same directory through a symbolic link', async () => {
  const lock = disk.lock(directory);
  const link = `${directory}-link`;
  symlinkSync(directory, link);
  try {
    expect((await startLockHolder(link)).output).toContain(`ELOCKED: ${link} is in use by process ${process.pid} on `);
    lock.release();
    expect((await startLockHolder(link)).output).toBe('held');
  } finally {
    rmSync(link);
  }
});

test('if several processes try to lock the directory of a killed process, exactly one succeeds', async () => {
  for (let round = 0; round < 3; round++) {
    const racers = await Promise.all(Array.from({ length: 5 }, () => startLockHolder()));
    const holders = racers.filter(({ output }) => output === 'held');

    expect(holders).toHaveLength(1);
    for (const { output } of racers) if (output !== 'held') expect(output).toMatch(/^ELOCKED: /);
    await Promise.all(racers.map(({ child }) => kill(child)));
  }
});

test.runIf(canCreateNamespaces())('a process in another container cannot lock the same directory', async () => {
  const lock = disk.lock(directory);
  const contained = await startLockHolder(directory, ['unshare', ...newNamespaces]);
  expect(contained.output).toContain(`ELOCKED: ${directory} is in use by process ${process.pid} on ${hostname()} since `);
  lock.release();

  expect((await startLockHolder(directory, ['unshare', ...newNamespaces])).output).toBe('held');
  expect(() => disk.lock(directory)).toThrow(/in use by process \d+ on /);
});

test('a copy of a locked directory is not locked', () => {
  const lock = disk.lock(directory);
  const copy = join(directory, 'copy');
  const files = readdirSync(directory);
  for (const name of files) cpSync(join(directory, name), join(copy, name));
  expect(files).toContain('.lock-holder');

  const lockOfCopy = disk.lock(copy);

  expect([lock.isCopyOfLocked, lockOfCopy.isCopyOfLocked]).toEqual([false, true]);
  lockOfCopy.release();
  lock.release();
});

test('without process start times (Windows, macOS), a reused pid blocks the lock only if the .lock file was replaced', async () => {
  await kill((await startLockHolder()).child);
  const path = join(directory, '.lock-holder');
  const holder = JSON.stringify({ ...parseLockHolder(readFileSync(path, 'utf8')), pid: process.ppid, startTime: null });

  writeFileSync(path, holder);
  disk.lock(directory).release();

  writeFileSync(path, holder);
  renameSync(join(directory, '.lock'), join(directory, 'former lock'));
  expect(() => disk.lock(directory)).toThrow(`in use by process ${process.ppid}`);
});

test('the lock file of an exited process is ignored, even if its process id was reused', () => {
  const self = currentProcess(identityOf(directory));
  const staleHolders: Partial<LockHolder>[] = [
    { pid: 2 ** 22 + 1 },
    { pid: process.ppid, startTime: '1' },
    { pid: process.ppid, startTime: null, bootId: 'before the reboot' },
    { pid: process.ppid, startTime: null, pidNamespace: 'pid:[1]' },
    { pid: process.ppid, startTime: null, directory: '1:2' },
  ];
  for (const holder of staleHolders) {
    writeFileSync(join(directory, '.lock-holder'), JSON.stringify({ ...self, ...holder }));
    disk.lock(directory).release();
  }
});

test.runIf(process.platform === 'linux')('locking fails if .lock-holder names a running process, even without a kernel lock', () => {
  const startTime = readFileSync(`/proc/${process.ppid}/stat`, 'latin1').split(') ')[1]!.split(' ')[19]!;
  const parent = { ...currentProcess(identityOf(directory)), pid: process.ppid, startTime };
  writeFileSync(join(directory, '.lock-holder'), JSON.stringify(parent));

  expect(isHolderRunning(parent, identityOf(directory))).toBe(true);
  expect(() => disk.lock(directory)).toThrow(`in use by process ${process.ppid}`);
});

test('lock files with invalid content are ignored', () => {
  for (const text of ['', 'not json', '[]', 'null', '{"pid":-1}', '{"pid":"1"}', '{"pid":1e300}']) {
    expect(parseLockHolder(text)).toBeUndefined();
    for (const name of ['.lock', '.lock-holder']) writeFileSync(join(directory, name), text);
    disk.lock(directory).release();
  }
});

test('a worker thread cannot lock a directory that its process has locked', async () => {
  const lock = disk.lock(directory);
  const program = `
    import { parentPort, workerData } from 'node:worker_threads';
    const { NodeDisk } = await import(workerData.module);
    try { new NodeDisk().lock(workerData.directory); parentPort.postMessage('held'); } catch (error) { parentPort.postMessage(error.message); }`;
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(program)}`), {
    workerData: { directory, module: new URL('./disk.ts', import.meta.url).href },
    execArgv: [],
  });
  const [output] = await once(worker, 'message');
  await worker.terminate();

  expect(output).toBe(`${directory} is in use by this process`);
  expect((await startLockHolder()).output).toMatch(/^ELOCKED: /);
  lock.release();
});

test('the lock files are not world-readable, and only an empty .lock file remains after the lock is released', () => {
  const lock = disk.lock(directory);
  const holder = parseLockHolder(readFileSync(join(directory, '.lock-holder'), 'utf8'));
  expect(holder).toEqual({
    ...currentProcess(identityOf(directory)),
    lockedFile: identityOf(join(directory, '.lock')),
    since: holder?.since,
  });
  for (const name of ['.lock', '.lock-holder']) expect(statSync(join(directory, name)).mode & 0o007).toBe(0);
  lock.release();
  expect(readdirSync(directory)).toEqual(['.lock']);
  expect(statSync(join(directory, '.lock')).size).toBe(0);
});

function identityOf(path: string): string {
  const { dev, ino } = statSync(path);
  return `${dev}:${ino}`;
}

function canCreateNamespaces(): boolean {
  return spawnSync('unshare', [...newNamespaces, 'true']).status === 0;
}

/** Starts a process that tries to lock the directory. */
async function startLockHolder(path = directory, prefix: string[] = []): Promise<{ child: ChildProcess; output: string }> {
  const [command, ...args] = [...prefix, process.execPath, '--input-type=module', '--eval', lockHolderProgram, path];
  const child = spawn(command!, args, {
    stdio: ['ignore', 'pipe', 'inherit'],
    // Without the cache, each process would spend most of its time on removing types from the sources.
    env: { ...process.env, NODE_COMPILE_CACHE: openCodeDirectory('node') },
  });
  children.push(child);
  let output = '';
  for await (const chunk of child.stdout) {
    output += chunk;
    if (output.includes('\n')) break;
  }
  return { child, output: output.trim() };
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const ended = once(child, 'exit');
  child.kill('SIGKILL');
  await ended;
}
