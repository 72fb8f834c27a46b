/** Gets the program as users do before the first release: from a git URL, or in a clone. Each test downloads the packages of `npm ci`. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { programVersion } from '#platform';
import { findPython } from '../../../packaging/find-python.ts';
import { codeBlocksOf } from '../../support/pages.ts';
import { run, runSuccessfully } from '../../support/processes.ts';
import { installRuntime, type Runtime, userEnvironment } from '../package/user-project.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-git-'));
const repository = join(folder, 'repository');
const url = `git+${pathToFileURL(repository)}`;
const timeoutMs = 900_000;
const pathWithout = (program: string) => process.env['PATH']!.split(delimiter).filter((each) => !existsSync(join(each, program)));

/** The variables of a user's shell with this Node.js. They have nothing of the npm script that runs the tests. */
async function shellWith(runtime: Runtime): Promise<NodeJS.ProcessEnv> {
  const node = await installRuntime(runtime, mkdtempSync(join(folder, 'node-')));
  const inherited = Object.keys(process.env).filter((name) => /^npm_(?!config_)|^npm_config_(local_prefix|loglevel)$/.test(name));
  const path = [dirname(node), ...process.env['PATH']!.split(delimiter).filter((each) => !each.startsWith(root))].join(delimiter);
  return { ...Object.fromEntries(inherited.map((name) => [name, undefined])), ...userEnvironment, PATH: path };
}

function newProject(): string {
  const project = mkdtempSync(join(folder, 'project-'));
  writeFileSync(join(project, 'package.json'), '{"private":true}');
  return project;
}

/** The arguments that start a broker, create a topic there, and stop the broker. */
const createTopicWith = (command: string) => ['up', '--memory', '--count=1', '--', command, 'topic', 'create', 'orders'];

// Commit the files as they are now, so that the tests also see uncommitted changes.
beforeAll(async () => {
  const git = (...args: string[]) => runSuccessfully('git', [`--git-dir=${repository}`, `--work-tree=${root}`, ...args], { cwd: root });
  await runSuccessfully('git', ['init', '--quiet', '--bare', repository]);
  await git('add', '--all');
  await git('-c', 'user.name=test', '-c', 'user.email=test@example.org', '-c', 'commit.gpgsign=false', 'commit', '--quiet', '-m', 'test');
}, timeoutMs);

afterAll(() => rmSync(folder, { recursive: true, force: true }), timeoutMs);

describe('an installation from a git URL', { timeout: timeoutMs }, () => {
  test('npm installs the command, the library and its types in a project, and no tool of the build', async () => {
    const options = { cwd: newProject(), env: await shellWith('Node 22'), timeoutMs };
    const program = `const cluster = await (await import('kafka-lite-cluster')).startCluster({ topics: ['orders'] });
      await cluster.produce('orders', 'paid');
      console.log(String((await cluster.records('orders', { n: 1 }))[0].value));
      await cluster.close();`;
    const has = (path: string) => existsSync(join(options.cwd, 'node_modules', path));

    await runSuccessfully('npm', ['install', '-D', url], options);

    expect(await runSuccessfully('node', ['--input-type=module', '-e', program], options)).toBe('paid\n');
    expect(await runSuccessfully('node_modules/.bin/kafka-lite-cluster', ['--version'], options)).toBe(`${programVersion()}\n`);
    expect(['kafka-lite-cluster/dist/types/index.d.ts', 'node', 'vite'].map(has)).toEqual([true, false, false]);
  });

  test('npm installs the command globally, also if Node.js 20 runs npm', async () => {
    const prefix = join(folder, 'global');
    const command = join(prefix, 'bin', 'kafka-lite-cluster');
    const cwd = newProject();

    await runSuccessfully('npm', ['install', '-g', `--prefix=${prefix}`, url], { cwd, env: await shellWith('Node 20'), timeoutMs });

    const env = await shellWith('Node 26');
    expect(await runSuccessfully(command, createTopicWith(command), { cwd, env, timeoutMs })).toContain('Created orders');
    expect(existsSync(join(prefix, 'lib/node_modules/kafka-lite-cluster/node_modules/@node-rs/crc32/package.json'))).toBe(true);
  });

  test('the command says what to do if npm was told to run no scripts', async () => {
    const cwd = newProject();
    const installed = join(cwd, 'node_modules', 'kafka-lite-cluster');
    await runSuccessfully('npm', ['install', '--ignore-scripts', url], { cwd, env: await shellWith('Node 26'), timeoutMs });

    const ended = await run(process.execPath, [join(installed, 'kafka-lite-cluster'), '--version']);

    expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining('--ignore-scripts=false') });
  });

  test('pip installs the command and the library on a machine without Node.js', async () => {
    const cwd = newProject();
    const [git] = (await runSuccessfully('sh', ['-c', 'command -v git'])).split('\n');
    const programs = join(cwd, 'venv', 'bin');
    await runSuccessfully(findPython(), ['-m', 'venv', 'venv'], { cwd, timeoutMs });
    // Node.js and git may be in the same folder.
    mkdirSync(join(cwd, 'bin'));
    writeFileSync(join(cwd, 'bin', 'git'), `#!/bin/sh\nPATH='${process.env['PATH']}' exec '${git}' "$@"\n`, { mode: 0o755 });
    const options = {
      cwd,
      env: { ...userEnvironment, PATH: [programs, join(cwd, 'bin'), ...pathWithout('node')].join(delimiter) },
      timeoutMs,
    };
    // After the first release, the page names the package on PyPI.
    const [shown] = /git\+[^"]+/.exec(codeBlocksOf('docs/python.md')[0]!.code) ?? ['git+REPOSITORY_URL#subdirectory=python'];
    const version = 'import importlib.metadata, kafka_lite_cluster; print(importlib.metadata.version("kafka-lite-cluster"))';

    await runSuccessfully('pip', ['install', '--quiet', shown.replace('git+REPOSITORY_URL', url)], options);

    expect(await runSuccessfully('python', ['-c', version], options)).toBe(`${programVersion()}\n`);
    expect(await runSuccessfully('kafka-lite-cluster', createTopicWith('kafka-lite-cluster'), options)).toContain('Created orders');
  });
});

test("`npm ci && npm start` builds nothing, and uses the system's Node.js 22 if ours has no build", { timeout: timeoutMs }, async () => {
  const cwd = join(folder, 'clone');
  const env = await shellWith('Node 22');
  await runSuccessfully('git', ['clone', '--quiet', repository, cwd], { timeoutMs });
  // The package `node` downloads node-PLATFORM-ARCH. On Linux, npm refuses the one for macOS, whether the registry has it or not.
  const fake = join(folder, 'fake-platform.cjs');
  writeFileSync(fake, `if (/installArch/.test(process.argv[1])) Object.defineProperty(process, 'platform', { value: 'darwin' });`);

  await runSuccessfully('npm', ['ci'], { cwd, env: { ...env, NODE_OPTIONS: `--require=${fake}` }, timeoutMs });
  const args = ['start', '--', '--port=0', '--memory', '--', 'node', '--version'];
  const printed = await runSuccessfully('npm', args, { cwd, env, timeoutMs });

  expect(printed).toMatch(/^v22\./m);
  expect(['dist', 'node_modules/node'].filter((path) => existsSync(join(cwd, path)))).toEqual([]);
  expect(readFileSync(join(cwd, 'package.json'), 'utf8')).toBe(readFileSync(join(root, 'package.json'), 'utf8'));
});
