import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { Program } from '#cli/testing.ts';
import { freePorts } from '../../support/ports.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { withoutOwnNotices } from './contract.ts';
import { checkCommands, checkEmbeddedClusters, userEnvironment as env, installRuntime, type Runtime } from './user-project.ts';

const root = join(import.meta.dirname, '..', '..', '..');
/** A user's project: the example for Jest, the files of programs/, and the package with its optional dependencies. */
const project = mkdtempSync(join(tmpdir(), 'kafka-lite-runtimes-'));
const inPackage = (name: string, file: string) => join(project, 'node_modules', name, file);
const launcher = inPackage('kafka-lite-cluster', 'kafka-lite-cluster');
const runtimes: readonly Runtime[] = ['Node 22', 'Node 24', 'Node 26', 'Bun', 'Deno'];
const runtimesFolder = mkdtempSync(join(tmpdir(), 'kafka-lite-installed-runtimes-'));
const programs = new Map<Runtime, string>();

function commandOf(runtime: Runtime): [string, ...string[]] {
  return [programs.get(runtime)!, ...(runtime === 'Deno' ? ['run', '--allow-all'] : [])];
}

function runIn(runtime: Runtime, args: readonly string[], variables: NodeJS.ProcessEnv = {}) {
  const [program, ...first] = commandOf(runtime);
  return run(program, [...first, ...args], { cwd: project, env: { ...env, ...variables }, timeoutMs: 200_000 });
}

beforeAll(async () => {
  cpSync(join(root, 'examples', 'jest'), project, { recursive: true });
  cpSync(join(import.meta.dirname, 'programs'), project, { recursive: true });
  const { devDependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { devDependencies: { vitest: string } };
  const manifest = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8')) as { devDependencies: Record<string, string> };
  const added = {
    'kafka-lite-cluster': `file:${inject('tarball')}`,
    vitest: devDependencies.vitest,
    esbuild: '0.28.2',
    'jest-environment-jsdom': '30.5.2',
  };
  Object.assign(manifest.devDependencies, added);
  writeFileSync(join(project, 'package.json'), JSON.stringify(manifest));
  await Promise.all([
    runSuccessfully('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: project, timeoutMs: 300_000 }),
    ...runtimes.map(async (runtime) => programs.set(runtime, await installRuntime(runtime, runtimesFolder))),
  ]);
}, 320_000);

afterAll(() => {
  for (const folder of [project, runtimesFolder]) rmSync(folder, { recursive: true, force: true });
});

describe.each(runtimes)('on %s', { timeout: 220_000 }, (runtime) => {
  test('up and the interactive clients return the documented responses, and print no warning', async () => {
    await checkCommands({ runtime: commandOf(runtime), cwd: project, env });
  });

  // --secure does not work with Deno: see docs/systems.md.
  if (runtime !== 'Deno')
    test('up --secure forms a cluster', async () => {
      const [port] = await freePorts(3);
      const [program, ...first] = commandOf(runtime);
      const flags = ['--secure', `--port=${port}`, `--data=${mkdtempSync(join(project, 'data-'))}`];
      const cluster = new Program(program, [...first, launcher, 'up', ...flags], { cwd: project, env });
      try {
        await cluster.until('brokers are ready', { timeoutMs: 180_000 });
      } finally {
        cluster.signal('SIGTERM');
      }

      expect(await cluster.ended).toBe(0);
    });

  test('a broker serves a client command and stops, and its stderr contains only its log', async () => {
    const [port] = await freePorts(1);
    const [program, ...first] = commandOf(runtime);
    const flags = ['--id=1', `--port=${port}`, `--data=${mkdtempSync(join(project, 'data-'))}`];
    const broker = new Program(program, [...first, launcher, 'broker', ...flags], { cwd: project, env });
    try {
      await expect.poll(async () => (await fetch(`http://localhost:${port}/readyz`)).status, { timeout: 60_000 }).toBe(200);

      const created = await runIn(runtime, [launcher, 'topic', 'create', 'orders', `--bootstrap-server=localhost:${port}`]);
      broker.signal('SIGTERM');

      expect(created).toMatchObject({ code: 0, stdout: expect.stringContaining('orders'), stderr: '' });
      expect(await broker.ended).toBe(0);
      expect(withoutOwnNotices(broker.errors)).toBe('');
    } finally {
      broker.signal('SIGKILL');
    }
  });

  test('embedded clusters serve kafkajs and HTTP, and let the process exit, with an empty stderr', async () => {
    await checkEmbeddedClusters({ runtime: commandOf(runtime), cwd: project, env });
  });
});

describe('test runners', { timeout: 220_000 }, () => {
  const beforeImport = { FAKE_BEFORE_IMPORT: '1' };
  const jest = (config?: object) => [
    inPackage('jest', 'bin/jest.js'),
    '--runInBand',
    ...(config === undefined
      ? []
      : [`--config=${JSON.stringify({ testRegex: 'jest.cjs$', transform: {}, testTimeout: 150_000, ...config })}`]),
  ];
  // In its default pool, Vitest refuses to fake process.nextTick.
  const vitest = (file: string, pool: string) => [inPackage('vitest', 'vitest.mjs'), 'run', `--pool=${pool}`, file];
  const nodeTest = (...files: string[]) => ['--test', '--test-reporter=tap', '--test-concurrency=1', ...files];

  beforeAll(() => {
    const config = { test: { include: ['*.vitest.mjs'], testTimeout: 150_000, hookTimeout: 150_000 } };
    writeFileSync(join(project, 'vitest.config.mjs'), `export default ${JSON.stringify(config)};`);
  });

  test.each<[string, Runtime, string[], NodeJS.ProcessEnv, RegExp]>([
    ['the documented example for Jest', 'Node 26', jest(), {}, /Tests: +6 passed, 6 total/],
    ['Jest with fake timers', 'Node 26', jest({}), {}, /Tests: +3 passed, 3 total/],
    ['Jest with global fake timers', 'Node 22', jest({ fakeTimers: { enableGlobally: true } }), beforeImport, /Tests: +2 passed, 2 total/],
    ['Jest with jsdom', 'Node 26', jest({ testEnvironment: 'jsdom' }), {}, /Tests: +3 passed, 3 total/],
    ['Vitest with fake timers', 'Node 26', vitest('vitest.mjs', 'threads'), {}, /Tests +5 passed \(5\)/],
    ['Vitest with fake timers before the import', 'Node 24', vitest('timers', 'threads'), beforeImport, /Tests +2 passed \(2\)/],
    ['Vitest with jsdom', 'Node 26', [...vitest('vitest.mjs', 'threads'), '--environment=jsdom'], {}, /Tests +5 passed \(5\)/],
    ['node:test with fake timers and subtests', 'Node 26', nodeTest('timers.node.mjs', 'subtests.node.mjs'), {}, /# pass 8\n/],
    ['bun test with fake timers', 'Bun', ['test', './timers.bun.mjs'], {}, /\b1 pass/],
    // The package then builds its own timers, so all versions run this.
    ...(['Node 22', 'Node 24', 'Node 26'] as const).map((runtime): [string, Runtime, string[], NodeJS.ProcessEnv, RegExp] => [
      'node:test with fake timers before the import',
      runtime,
      nodeTest('timers.node.mjs', 'subtests.node.mjs'),
      beforeImport,
      /# pass 7\n/,
    ]),
  ])('%s passes on %s', async (_, runtime, args, variables, summary) => {
    const { code, stdout, stderr } = await runIn(runtime, args, variables);

    expect(stdout + stderr).toMatch(summary);
    expect(code).toBe(0);
  });
});

test('the package installs beside Vitest 2, and the documented example passes there, also with jsdom', { timeout: 400_000 }, async () => {
  const cwd = mkdtempSync(join(project, 'vitest-2-'));
  cpSync(join(root, 'examples', 'vitest'), cwd, { recursive: true });
  const manifest = JSON.parse(readFileSync(join(cwd, 'package.json'), 'utf8')) as { devDependencies: object };
  Object.assign(manifest.devDependencies, { 'kafka-lite-cluster': `file:${inject('tarball')}`, vitest: '2.1.9', jsdom: '26.1.0' });
  writeFileSync(join(cwd, 'package.json'), JSON.stringify(manifest));
  await runSuccessfully('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd, timeoutMs: 300_000 });

  for (const environment of ['node', 'jsdom']) {
    const args = [join('node_modules', 'vitest', 'vitest.mjs'), 'run', `--environment=${environment}`];
    expect(await runSuccessfully(process.execPath, args, { cwd, env })).toMatch(/v2\.1\.9.*Tests +\d+ passed/s);
  }
});

describe('a program that esbuild has bundled', { timeout: 120_000 }, () => {
  const flag = '--external:kafka-lite-cluster';
  const loaders = {
    import: `import { startCluster } from 'kafka-lite-cluster';`,
    require: `const { startCluster } = require('kafka-lite-cluster');`,
  };

  async function bundleAndRun(loader: keyof typeof loaders, format: 'esm' | 'cjs', flags: readonly string[]) {
    const use = `startCluster({ timeout: 100_000 }).then(async (cluster) => {
      console.log((await fetch(cluster.httpUrl + '/list-topics')).status);
      await cluster.close();
    });`;
    const output = join('bundled', format === 'esm' ? 'program.mjs' : 'program.cjs');
    const options = ['--bundle', '--platform=node', `--format=${format}`, `--outfile=${output}`, ...flags];
    await runSuccessfully(inPackage('esbuild', 'bin/esbuild'), options, { cwd: project, input: loaders[loader] + use });
    return runIn('Node 26', [output]);
  }

  test.each([
    ['import', 'esm'],
    ['import', 'cjs'],
    ['require', 'esm'],
  ] as const)('with %s into the format %s says which flag to add', async (loader, format) => {
    expect(await bundleAndRun(loader, format, [])).toMatchObject({ code: 1, stderr: expect.stringMatching(`Error: .* add ${flag}`) });
  });

  test.each([
    ['import', 'esm', [flag]],
    ['import', 'cjs', [flag]],
    ['require', 'cjs', []],
  ] as const)('with %s into the format %s works with the flags %j', async (loader, format, flags) => {
    expect(await bundleAndRun(loader, format, flags)).toMatchObject({ code: 0, stdout: '200\n', stderr: '' });
  });
});
