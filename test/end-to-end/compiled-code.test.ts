import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { runSuccessfully } from '../support/processes.ts';

const program = process.env['TEST_PROGRAM']!;
const directory = mkdtempSync(join(tmpdir(), 'compiled-code-'));
const root = join(directory, `kafka-lite-cluster-code-${process.getuid?.() ?? ''}`);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

const printVersion = () => runSuccessfully(process.execPath, [program, '--version'], { env: { TMPDIR: directory, TEMP: directory } });
const compiledFiles = () =>
  readdirSync(root, { recursive: true, encoding: 'utf8' })
    .map((name) => join(root, name))
    .filter((path) => path.endsWith('.cjs'));

test('the program uses the compiled code of an earlier run, and replaces damaged files', async () => {
  const version = await printVersion();
  const [damaged, ...intact] = compiledFiles();
  const writtenAt = intact.map((path) => statSync(path).mtimeMs);
  const code = readFileSync(damaged!);
  writeFileSync(damaged!, Buffer.from(code).fill(0, code.length >> 1));

  expect(await printVersion()).toBe(version);

  expect(
    readFileSync(damaged!)
      .subarray(code.length >> 1)
      .some((byte) => byte !== 0),
  ).toBe(true);
  expect(intact.length).toBeGreaterThan(0);
  expect(intact.map((path) => statSync(path).mtimeMs)).toEqual(writtenAt);
});

test('a cluster uses the compiled code of an earlier one, although brokers change the flags of V8', async () => {
  const runCluster = () =>
    runSuccessfully(process.execPath, [program, 'up', '--memory', '--', process.execPath, '-v'], {
      env: { TMPDIR: directory, TEMP: directory },
    });
  // Each file begins with a checksum, and the size of the cluster. A file is also replaced once if that size grows.
  const describe = (path: string) => `${readFileSync(path).readUInt32LE(4)} ${statSync(path).mtimeMs}`;
  await runCluster();
  const files = compiledFiles().filter((path) => basename(dirname(path)).startsWith('up-'));
  const before = files.map(describe);

  await runCluster();

  expect(files.some((path) => basename(path).startsWith('broker-'))).toBe(true);
  expect(files.filter((path, index) => describe(path) !== before[index] && describe(path)[0] === before[index]![0])).toEqual([]);
}, 60_000);

test('the program deletes compiled code that it could not save completely', async () => {
  await printVersion();
  const [path] = compiledFiles();
  rmSync(path!);
  mkdirSync(path!);

  await printVersion();

  expect(readdirSync(dirname(path!)).filter((name) => name.startsWith(basename(path!)))).toEqual([basename(path!)]);
  rmSync(path!, { recursive: true });
});

test.skipIf(process.platform === 'win32')('the program does not use compiled code that other users could have written', async () => {
  await printVersion();
  const entries = () => readdirSync(directory, { recursive: true, withFileTypes: true });
  for (const entry of entries()) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isFile()) rmSync(path);
    else chmodSync(path, 0o777);
  }

  await printVersion();

  expect(existsSync(root)).toBe(true);
  expect(entries().filter((entry) => entry.isFile())).toEqual([]);
});
