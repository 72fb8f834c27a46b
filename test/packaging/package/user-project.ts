/** Sets up a user's project for the tests of the package. */
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject } from 'vitest';
import { run, runSuccessfully } from '../../support/processes.ts';
import { expectedResponses, runContract } from './contract.ts';

/** The npm packages of the runtimes. The tests themselves run on Node 26. Node 20 is too old, and must get an error. */
const runtimePackages = {
  'Node 20': 'node@20.19.5',
  'Node 22': 'node@22.24.0',
  'Node 24': 'node@24.24.0',
  Bun: 'bun@1.5.0',
  Deno: 'deno@2.9.10',
};

export type Runtime = keyof typeof runtimePackages | 'Node 26';

/** Removes the variables of this test run, so that each test runner starts a separate one. */
export const userEnvironment = {
  NO_COLOR: '1',
  KAFKAJS_NO_PARTITIONER_WARNING: '1',
  VITEST: undefined,
  VITEST_POOL_ID: undefined,
  VITEST_WORKER_ID: undefined,
};

/** Installs a runtime below a folder. Returns the path of its program. */
export async function installRuntime(runtime: Runtime, folder: string): Promise<string> {
  if (runtime === 'Node 26') return process.execPath;
  const spec = runtimePackages[runtime];
  const directory = join(folder, spec);
  mkdirSync(directory);
  const program = spec.split('@')[0]!;
  writeFileSync(join(directory, 'package.json'), JSON.stringify({ private: true, allowScripts: { [program]: true } }));
  await runSuccessfully('npm', ['install', '--no-audit', '--no-fund', spec], { cwd: directory, timeoutMs: 300_000 });
  // The command of Deno's package is a script, which would not pass signals on.
  return join(directory, 'node_modules', program === 'deno' ? 'deno' : '.bin', program);
}

/** Creates a project for the tests of this file. It has the files of programs/, kafkajs, and the package with its optional dependencies. */
export function useProject(): string {
  const project = mkdtempSync(join(tmpdir(), 'kafka-lite-project-'));
  beforeAll(async () => {
    cpSync(join(import.meta.dirname, 'programs'), project, { recursive: true });
    writeFileSync(join(project, 'package.json'), '{"private":true}');
    const flags = ['--ignore-scripts', '--no-audit', '--no-fund'];
    await runSuccessfully('npm', ['install', ...flags, inject('tarball')], { cwd: project, timeoutMs: 300_000 });
    symlinkSync(join(import.meta.dirname, '..', '..', '..', 'node_modules', 'kafkajs'), join(project, 'node_modules', 'kafkajs'));
  }, 320_000);
  afterAll(() => rmSync(project, { recursive: true, force: true }));
  return project;
}

/** A runtime with the package. `cwd` is a project with the files of programs/. */
export interface SetUp {
  readonly runtime: readonly [string, ...string[]];
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
}

const launcherIn = (project: string) => join(project, 'node_modules', 'kafka-lite-cluster', 'kafka-lite-cluster');

/** Checks that `up` and the interactive clients return the documented responses, and print no warning. */
export async function checkCommands({ runtime, cwd, env }: SetUp): Promise<void> {
  const { port, responses } = await runContract([...runtime, launcherIn(cwd)], { cwd: mkdtempSync(join(cwd, 'data-')), env });

  expect(responses).toEqual(expectedResponses(port));
}

/** Checks that embedded clusters return the records of kafkajs and HTTP with each codec, and let the process exit without a warning. */
export async function checkEmbeddedClusters({ runtime: [program, ...first], cwd, env }: SetUp): Promise<void> {
  const read = { consumed: 'orders', found: ['over HTTP'], decompressed: ['gzip', 'snappy', 'lz4', 'zstd'], console: 200 };

  const { code, stdout, stderr } = await run(program, [...first, 'embedded.mjs'], { cwd, env, timeoutMs: 200_000 });

  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  const { notes, ...results } = JSON.parse(stdout) as { notes: string[] };
  expect(results, notes.join('\n')).toEqual({ memory: read, disk: read, tls: ['orders'] });
}

/** Returns the line of `doctor` about the optimizations. */
export async function describeOptimizations({ runtime: [program, ...first], cwd, env }: SetUp): Promise<string> {
  const { stdout, stderr } = await run(program, [...first, launcherIn(cwd), 'doctor'], { cwd, env });
  return /^.*Speed tricks.*/m.exec(stdout)?.[0] ?? stdout + stderr;
}
