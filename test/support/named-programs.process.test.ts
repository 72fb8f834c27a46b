import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { benchmarks } from '../../benchmarks/benchmarks.ts';
import { campaigns } from '../campaigns/campaigns.ts';
import { run } from './processes.ts';
import { expandNpmCommand, runAsNpm } from './shown-commands.ts';

const root = join(import.meta.dirname, '..', '..');

describe.each([
  { script: 'campaign', programs: campaigns },
  { script: 'benchmark', programs: benchmarks },
])('npm run $script', ({ script, programs }) => {
  const command = expandNpmCommand(`npm run ${script}`);
  const listedIn = (output: string) => [...output.matchAll(/^ {2}(\S+) +\S/gm)].map(([, name]) => name);

  test('lists its names if it has no argument', async () => {
    const { code, stdout } = await runAsNpm(command, 20_000);

    expect([code, listedIn(stdout)]).toEqual([0, Object.keys(programs)]);
  });

  test('rejects an unknown name, and lists the known ones', async () => {
    const { code, stderr } = await runAsNpm(`${command} toString`, 20_000);

    expect(stderr).toContain(`There is no ${script} "toString".`);
    expect([code, listedIn(stderr)]).toEqual([2, Object.keys(programs)]);
  });

  test('has an existing file for every name', () => {
    expect(Object.values(programs).filter(({ command: [file] }) => !existsSync(join(root, file)))).toEqual([]);
  });
});

describe('a named program', () => {
  const directory = mkdtempSync(join(tmpdir(), 'named-programs-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const program = join(directory, 'program.mjs');
  writeFileSync(
    program,
    `process.on('SIGINT', () => process.exit(42));
    console.log(JSON.stringify(process.argv.slice(2)));
    if (process.argv.includes('--wait')) setTimeout(() => {}, 20_000);
    process.exitCode = 7;`,
  );
  const main = join(directory, 'main.mjs');
  writeFileSync(
    main,
    `import { runNamedProgram } from ${JSON.stringify(new URL('named-programs.ts', import.meta.url).href)};
    runNamedProgram('campaign', { echo: { summary: '', command: [${JSON.stringify(relative(root, program))}, 'first'] } });`,
  );

  test('gets the other arguments, and decides the exit code', async () => {
    const ended = await run(process.execPath, [main, 'echo', '--seed', 'a b']);

    expect(ended).toMatchObject({ code: 7, stdout: '["first","--seed","a b"]\n', stderr: '' });
  });

  test.skipIf(process.platform === 'win32')('receives Ctrl-C', async () => {
    const child = spawn(process.execPath, [main, 'echo', '--wait']);
    await once(child.stdout, 'data');

    child.kill('SIGINT');

    expect(await once(child, 'exit')).toEqual([42, null]);
  });
});
