/** Vitest global setup of the package campaign. Packs the package once, and meanwhile installs the runtimes that the tests need. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { runSuccessfully } from '../../support/processes.ts';

/** The npm packages of the runtimes. The tests themselves run on Node 24. Node 20 is too old, and must get an error. */
const runtimes = {
  'Node 20': 'node@20.19.5',
  'Node 22': 'node@22.24.0',
  'Node 26': 'node@26.15.1',
  Bun: 'bun@1.5.0',
  Deno: 'deno@2.9.6',
};

declare module 'vitest' {
  export interface ProvidedContext {
    /** The path of the package that `npm pack` creates. */
    tarball: string;
    /** The program of each runtime. */
    runtimes: Record<keyof typeof runtimes | 'Node 24', string>;
  }
}

export default async function setup(project: TestProject): Promise<() => Promise<void>> {
  const folder = mkdtempSync(join(tmpdir(), 'kafka-lite-packed-'));
  const root = join(import.meta.dirname, '..', '..', '..');
  const install = async ([name, spec]: [string, string]) => {
    const directory = join(folder, spec);
    mkdirSync(directory);
    const program = spec.split('@')[0]!;
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ private: true, allowScripts: { [program]: true } }));
    await runSuccessfully('npm', ['install', '--no-audit', '--no-fund', spec], { cwd: directory, timeoutMs: 300_000 });
    // The command of Deno's package is a script, which would not pass signals on.
    return [name, join(directory, 'node_modules', program === 'deno' ? 'deno' : '.bin', program)];
  };
  const [packed, programs] = await Promise.all([
    runSuccessfully('npm', ['pack', '--silent', '--pack-destination', folder], { cwd: root, timeoutMs: 300_000 }),
    Promise.all(Object.entries(runtimes).map(install)),
  ]);
  project.provide('tarball', join(folder, packed.trim().split('\n').at(-1)!));
  project.provide('runtimes', { ...Object.fromEntries(programs), 'Node 24': process.execPath });
  // Vitest is still waiting for its last worker. A synchronous call would make that time out.
  return () => rm(folder, { recursive: true, force: true });
}
