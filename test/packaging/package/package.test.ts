import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { publint } from 'publint';
import { afterAll, beforeAll, describe, expect, inject, test } from 'vitest';
import { parseConsoleBlock } from '../../support/console-block.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { installRuntime, userEnvironment } from './user-project.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-package-'));
const tarball = inject('tarball');
/** A directory in which only the tarball is installed. */
const installed = join(folder, 'empty');
let node20: string;

afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('installing the package that npm pack creates', { timeout: 300_000 }, () => {
  beforeAll(async () => {
    mkdirSync(installed);
    writeFileSync(join(installed, 'package.json'), '{"private":true,"type":"module"}');
    const flags = ['--ignore-scripts', '--no-audit', '--no-fund', '--omit=optional'];
    await runSuccessfully('npm', ['install', ...flags, tarball], { cwd: installed, timeoutMs: 200_000 });
    node20 = await installRuntime('Node 20', folder);
  }, 400_000);

  test('the package has a valid package.json according to publint', async () => {
    const { messages } = await publint({ pkgDir: join(installed, 'node_modules', 'kafka-lite-cluster'), pack: false, strict: true });

    expect(messages.filter(({ type }) => type !== 'suggestion')).toEqual([]);
  });

  test('the package has no dependencies, install scripts or tests, and contains the licenses of its bundled code', () => {
    const modules = readdirSync(join(installed, 'node_modules')).filter((name) => !name.startsWith('.'));
    const own = join(installed, 'node_modules', 'kafka-lite-cluster');
    const { scripts } = JSON.parse(readFileSync(join(own, 'package.json'), 'utf8')) as { scripts: Record<string, string> };
    const files = readdirSync(own, { recursive: true, encoding: 'utf8' });

    expect(modules).toEqual(['kafka-lite-cluster']);
    expect(Object.keys(scripts).filter((name) => /install|^prepare$/.test(name) && !name.includes(':'))).toEqual([]);
    expect(files.filter((name) => /\.test\.|(^|\/)testing\./.test(name) && !name.startsWith('examples/'))).toEqual([]);
    expect(readFileSync(join(own, 'dist', 'THIRD-PARTY-LICENSES.md'), 'utf8')).toMatch(/## fastify[\s\S]*## preact[\s\S]*## prom-client/);
  });

  test('npm installs the package without a warning about install scripts', async () => {
    const cwd = mkdtempSync(join(folder, 'scripts-'));
    writeFileSync(join(cwd, 'package.json'), '{"private":true}');

    const ended = await run('npm', ['install', '--loglevel=warn', '--no-audit', tarball], { cwd, timeoutMs: 200_000 });

    expect(ended).toMatchObject({ code: 0, stderr: expect.not.stringContaining('scripts') });
  });

  test('the HTTP client is a file without imports, so that browsers can load it', () => {
    const code = readFileSync(join(installed, 'node_modules', 'kafka-lite-cluster', 'dist', 'http.js'), 'utf8');

    expect(code.match(/^import .*|\b(?:import|require)\(.*/gm)).toBeNull();
    expect(code).toContain('createClient');
  });

  test('a TypeScript program can import startCluster from the package and start a cluster', async () => {
    const program = `import { startCluster } from 'kafka-lite-cluster';
const cluster = await startCluster({ brokers: 1, topics: { orders: 1 } });
await cluster.produce('orders', 'paid');
const [record] = await cluster.records('orders', { n: 1 });
console.log(String(record?.value));
await cluster.close();
`;
    writeFileSync(join(installed, 'use.ts'), program);
    const tsc = join(root, 'node_modules', '.bin', 'tsc');
    const types = [
      '--noEmit',
      '--strict',
      '--module',
      'nodenext',
      '--target',
      'es2024',
      '--typeRoots',
      join(root, 'node_modules', '@types'),
      '--types',
      'node',
    ];

    expect(await run(tsc, [...types, 'use.ts'], { cwd: installed, timeoutMs: 120_000 })).toMatchObject({ code: 0, stdout: '' });
    expect((await runSuccessfully(process.execPath, ['use.ts'], { cwd: installed })).trim()).toBe('paid');
  });

  test('TypeScript finds the types of every entry point with moduleResolution node, which ignores the exports in package.json', async () => {
    const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { exports: Record<string, object> };
    const entries = Object.keys(exports).filter((name) => name !== './package.json');
    const imports = entries.map(
      (name, index) => `import * as entry${index} from 'kafka-lite-cluster${name.slice(1)}';\nvoid entry${index};`,
    );
    const directory = join(installed, 'older');
    mkdirSync(directory);
    writeFileSync(join(directory, 'package.json'), '{"private":true}');
    writeFileSync(join(directory, 'use.ts'), imports.join('\n'));
    // moduleResolution node is deprecated in TypeScript 6 and removed in TypeScript 7.
    await runSuccessfully('npm', ['install', '--no-audit', '--no-fund', 'typescript@5.9.3'], { cwd: directory, timeoutMs: 120_000 });
    const options =
      '--noEmit --strict --skipLibCheck --module commonjs --moduleResolution node10 --target es2022 --lib esnext --types node';
    const tsc = join(directory, 'node_modules', 'typescript', 'bin', 'tsc');
    const types = join(root, 'node_modules', '@types');

    const ended = await run(process.execPath, [tsc, ...options.split(' '), '--typeRoots', types, 'use.ts'], {
      cwd: directory,
      timeoutMs: 120_000,
    });

    expect(ended).toMatchObject({ code: 0, stdout: '' });
  });

  test('a CommonJS program in TypeScript can import startCluster and createClient with module node16', async () => {
    const program = `import { KafkaError, startCluster, type KafkaCluster } from 'kafka-lite-cluster';
import { createClient } from 'kafka-lite-cluster/http';
export const start = (): Promise<KafkaCluster> => startCluster();
export const others = [KafkaError, createClient];
`;
    writeFileSync(join(installed, 'use.cts'), program);
    const options = '--noEmit --strict --module node16 --target es2024 --types node';
    const types = ['--typeRoots', join(root, 'node_modules', '@types')];

    const ended = await run(join(root, 'node_modules', '.bin', 'tsc'), [...options.split(' '), ...types, 'use.cts'], {
      cwd: installed,
      timeoutMs: 120_000,
    });

    expect(ended).toMatchObject({ code: 0, stdout: '' });
  });

  test('a browser program can use the types of work() without the Node.js type definitions', async () => {
    const program = `import { createClient, type Job, type QueueWorker, RejectJobError } from 'kafka-lite-cluster/http';
const pack = ({ value, deliveryCount }: Job<{ item: string }>) => Promise.reject(new RejectJobError(value.item + deliveryCount));
export const worker: QueueWorker = createClient('/').work('orders', pack, { concurrency: 2 });
`;
    writeFileSync(join(installed, 'browser.mts'), program);
    const options = '--noEmit --strict --module nodenext --lib es2022,dom browser.mts';

    const ended = await run(join(root, 'node_modules', '.bin', 'tsc'), options.split(' '), { cwd: installed, timeoutMs: 120_000 });

    expect(ended).toMatchObject({ code: 0, stdout: '' });
  });

  describe('the commands in docs/getting-started.md in an empty directory', () => {
    const blocks = ['README.md', 'docs/getting-started.md'].flatMap(codeBlocksOf);
    const [install, runTests, installGlobally] = blocks
      .filter(({ note }) => note === 'run by test/packaging/package/package.test.ts')
      .map(({ code }) => parseConsoleBlock(code)[0]!);
    const directory = join(folder, 'started');
    /** Runs a documented command, with the path of the new tarball instead of the git URL or package that it names. */
    const type = (command: string, env: NodeJS.ProcessEnv = {}) =>
      runSuccessfully('bash', ['-c', command.replace(/(?<=npm i .*)(kafka-lite-cluster|git\+REPOSITORY_URL)/, tarball)], {
        cwd: directory,
        env,
        timeoutMs: 200_000,
      });

    test('the documented tests print the documented results on the first run, with vitest and kafkajs', async () => {
      rmSync(directory, { recursive: true, force: true });
      mkdirSync(directory);
      writeFileSync(join(directory, 'package.json'), '{"private":true,"type":"module"}');
      await type(`${install!.command} --ignore-scripts --no-audit --no-fund`);
      const snippets = blocks.filter(({ language }) => language === 'ts');
      expect(snippets.map(({ page }) => page)).toEqual(['README.md', 'docs/getting-started.md']);
      const [wallet, orders] = snippets;

      writeFileSync(join(directory, 'orders.test.ts'), orders!.code);
      const printed = await type(runTests!.command, userEnvironment);

      expect(printed).toContain(runTests!.prints.trim());
      expect(printed).toMatch(/Tests +1 passed \(1\)/);

      // The README's example has a bug on purpose.
      writeFileSync(join(directory, 'wallet.test.ts'), wallet!.code);
      const report = blocks.slice(blocks.indexOf(wallet!)).find(({ language }) => language === 'text')!;

      await expect(type(runTests!.command, userEnvironment)).rejects.toThrow(report.code.trim());
    });

    test('npm i -g adds the command kafka-lite-cluster to the PATH', async () => {
      const prefix = join(folder, 'global');
      const env = { npm_config_prefix: prefix, PATH: `${join(prefix, 'bin')}:${process.env['PATH']}` };
      await type(`${installGlobally!.command} --ignore-scripts --no-audit --no-fund`, env);

      expect(await type('command -v kafka-lite-cluster && kafka-lite-cluster --version', env)).toMatch(
        new RegExp(`^${join(prefix, 'bin', 'kafka-lite-cluster')}\n\\d+\\.\\d+\\.\\d+`),
      );
    });
  });

  test('the installed command prints an error if the Node version is not supported', async () => {
    const launcher = join(installed, 'node_modules', 'kafka-lite-cluster', 'kafka-lite-cluster');
    const script = `Object.defineProperty(process.versions, 'node', { value: '20.18.0' }); await import(${JSON.stringify(launcher)});`;
    const ended = await run(process.execPath, ['--input-type=module', '-e', script], { cwd: installed });

    expect([ended.code, ended.stderr]).toEqual([2, expect.stringMatching(/needs Node 26 or later, .* npm i -D node@26\.\n$/)]);
  });

  test.each(['kafka-lite-cluster', 'kafka-lite-cluster/node-test'])(
    'importing %s throws an error if the Node version is not supported',
    async (entry) => {
      const ended = await run(node20, ['--input-type=module', '-e', `await import('${entry}')`], { cwd: installed });

      expect([ended.code, ended.stderr]).toEqual([
        1,
        expect.stringContaining('kafka-lite-cluster needs Node 26 or later, but this is v20.'),
      ]);
    },
  );

  test('each release of Node has its own compiled code, because V8 would accept and misread the code of a similar release', async () => {
    const temporary = mkdtempSync(join(folder, 'temporary-'));

    await runSuccessfully(process.execPath, ['-e', `import('kafka-lite-cluster')`], {
      cwd: installed,
      env: { TMPDIR: temporary, KAFKA_LITE_NO_TRICKS: undefined },
    });

    const directories = readdirSync(join(temporary, `kafka-lite-cluster-code-${process.getuid!()}`));
    expect(directories).toEqual([expect.stringContaining(`-${process.versions.node}-`)]);
  });

  test('npx runs the installed command', async () => {
    expect(await runSuccessfully('npx', ['--no-install', 'kafka-lite-cluster', '--version'], { cwd: installed })).toMatch(/^\d+\.\d+\.\d+/);
  });
});
