/** The part of the package campaign that the gate runs. It must stay fast, so it downloads nothing. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from 'vitest';
import { Program } from '#cli/testing.ts';
import { createClient } from '#http/client/index.ts';
import { ConsoleBrowser } from '../../end-to-end/console/console-browser.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { freePorts } from '../../support/ports.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { userEnvironment } from './user-project.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const project = mkdtempSync(join(tmpdir(), 'kafka-lite-first-use-'));
const installed = join(project, 'node_modules', 'kafka-lite-cluster');
const options = { cwd: project, env: userEnvironment, timeoutMs: 120_000 };
let manifest: { exports: object; bin: Record<string, string> };

/** One export of each entry point, so that an entry cannot point to the file of another one. */
const exportByEntry = {
  'kafka-lite-cluster': 'startCluster',
  'kafka-lite-cluster/http': 'createClient',
  'kafka-lite-cluster/vitest': 'useCluster',
  'kafka-lite-cluster/jest': 'default',
  'kafka-lite-cluster/jest/teardown': 'default',
  'kafka-lite-cluster/node-test': 'useCluster',
};
const entries = Object.entries(exportByEntry);
/** The entry points that also have files for CommonJS. */
const commonJsEntries = entries.slice(0, 2);

beforeAll(async () => {
  mkdirSync(installed, { recursive: true });
  await runSuccessfully('tar', ['-xzf', inject('tarball'), '--strip-components=1'], { cwd: installed });
  manifest = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8')) as typeof manifest;
  for (const name of ['vitest', 'kafkajs', '@types']) symlinkSync(join(root, 'node_modules', name), join(project, 'node_modules', name));
  writeFileSync(join(project, 'package.json'), '{"private":true,"type":"module"}');
});

afterAll(() => rmSync(project, { recursive: true, force: true }));

test("the README's example test detects the bug in the example when it runs with the packed package", { timeout: 130_000 }, async () => {
  writeFileSync(join(project, 'readme.test.ts'), codeBlocksOf('README.md').find(({ language }) => language === 'ts')!.code);

  const args = [join('node_modules', 'vitest', 'vitest.mjs'), 'run'];

  const { stdout, stderr } = await run(process.execPath, args, options);

  expect(stdout + stderr).toContain("Repeat this run: KAFKA_FAULT='redelivery:payments-0@0'");
  expect(stdout + stderr).not.toContain('State of the Kafka cluster');
});

test('the README states the size of the download, within 5 %', () => {
  const [, megabytes] = /\*\*([\d.]+) MB\*\* download/.exec(readFileSync(join(root, 'README.md'), 'utf8'))!;
  const measured = statSync(inject('tarball')).size / 1e6;

  expect(Math.abs(Number(megabytes) / measured - 1), `the package has ${measured} MB`).toBeLessThan(0.05);
});

test('the package has the trademark notice, but not the site', () => {
  expect(['NOTICE', 'docs/.vitepress'].map((path) => existsSync(join(installed, path)))).toEqual([true, false]);
});

test('the package contains each file listed in its exports, and the tests in this file cover each entry point', () => {
  const filesOf = (target: string | object): string[] => (typeof target === 'string' ? [target] : Object.values(target).flatMap(filesOf));
  const names = Object.keys(manifest.exports).map((path) => `kafka-lite-cluster${path.slice(1)}`);

  expect(filesOf(manifest.exports).filter((file) => !existsSync(join(installed, file)))).toEqual([]);
  expect(names).toEqual([...Object.keys(exportByEntry), 'kafka-lite-cluster/package.json']);
});

test.each([
  { loader: 'import', loaded: entries, flags: [] },
  { loader: 'require', loaded: commonJsEntries, flags: [] },
  // Like Jest, Node then takes the CommonJS files.
  { loader: 'require', loaded: commonJsEntries, flags: ['--no-experimental-require-module'] },
])('$loader loads its entry points with the flags $flags', async ({ loader, loaded, flags }) => {
  const lines = loaded.map(([entry, name]) => `console.log(typeof (await ${loader}('${entry}')).${name});`);

  const printed = await runSuccessfully(process.execPath, [...flags, '--eval', `(async () => { ${lines.join('')} })()`], options);

  expect(printed).toBe('function\n'.repeat(loaded.length));
});

test('TypeScript finds the types of each entry point, in an ES module and in CommonJS', { timeout: 130_000 }, async () => {
  // The assignment fails if the import has the type `any`, as after an unresolved import in a declaration.
  const use = ([entry, name]: [string, string], index: number) =>
    `import { ${name} as entry${index} } from '${entry}';\nexport const isAny${index}: 0 extends 1 & typeof entry${index} ? true : false = false;\n`;
  writeFileSync(join(project, 'use.mts'), entries.map(use).join(''));
  writeFileSync(join(project, 'use.cts'), commonJsEntries.map(use).join(''));
  const flags = '--noEmit --strict --module node16 --target es2024 --types node use.mts use.cts';

  const ended = await run(join(root, 'node_modules', '.bin', 'tsc'), flags.split(' '), options);

  expect(ended).toMatchObject({ code: 0, stdout: '' });
});

test('the CLI installed from the package serves the web console, and the console shows a record', { timeout: 130_000 }, async () => {
  const [port] = await freePorts(1);
  const command = join(installed, manifest.bin['kafka-lite-cluster']!);
  const broker = new Program(process.execPath, [command, 'broker', '--id=1', `--port=${port}`, '--data=data'], options);
  onTestFinished(async () => {
    broker.signal('SIGKILL');
    await broker.ended;
  });
  await using browser = await ConsoleBrowser.launch();
  const url = `http://localhost:${port}`;
  await expect.poll(async () => (await fetch(`${url}/readyz`)).status).toBe(200);
  const client = createClient(url);
  await client.createTopic({ name: 'orders' });
  await client.writeRecords({ topic: 'orders', records: [{ value: 'paid' }] });

  const page = await browser.open(`${url}/console/topics/orders/records`);

  await expect.poll(() => page.locator('tbody .value').allInnerTexts()).toEqual(['paid']);
  expect(browser.errors).toEqual([]);
});
