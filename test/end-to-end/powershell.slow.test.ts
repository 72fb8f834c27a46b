import { realpathSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mainFile } from '#cli/testing.ts';
import { runInstalled } from '../support/installed-program.ts';
import { codeBlocksOf } from '../support/pages.ts';
import { runSuccessfully } from '../support/processes.ts';
import { Cluster, temporaryDirectory } from './cluster.ts';

const folder = temporaryDirectory();
let cluster: Cluster;

beforeAll(async () => {
  // On Windows, PowerShell starts our command through a .ps1 script that npm creates. This script changes some arguments.
  const npm = realpathSync((await runSuccessfully('sh', ['-c', 'command -v npm'])).trim());
  const createScripts = createRequire(npm)('cmd-shim') as (program: string, command: string) => Promise<void>;
  writeFileSync(join(folder, 'program.mjs'), `#!/usr/bin/env node\nawait import(${JSON.stringify(mainFile)});`);
  await createScripts(join(folder, 'program.mjs'), join(folder, 'kafka-lite-cluster'));
  rmSync(join(folder, 'kafka-lite-cluster'));
  cluster = await Cluster.start(3);
}, 60_000);

afterAll(async () => {
  await cluster.destroy();
  rmSync(folder, { recursive: true });
});

/** Runs a script, and stops at its first error. @returns its output */
async function powerShell(script: string): Promise<string> {
  writeFileSync(join(folder, 'script.ps1'), `$ErrorActionPreference = 'Stop'\n${script}`);
  const env = { PATH: [folder, dirname(process.execPath), process.env['PATH']].join(delimiter), POWERSHELL_TELEMETRY_OPTOUT: '1' };
  const { code, stdout, stderr } = await runInstalled('pwsh', ['-NoProfile', '-File', 'script.ps1'], { cwd: folder, env });
  expect(code, stderr).toBe(0);
  return stdout;
}

const examples = codeBlocksOf('docs/systems.md').filter(({ language }) => language === 'powershell');

test.each(examples)(
  'the PowerShell example in line $line prints the output that its comments show',
  { timeout: 90_000 },
  async ({ code }) => {
    const shown = [...code.matchAll(/^# (.*\n)/gm)].map(([, line]) => line).join('');
    // `...` stands for text that differs each time.
    const pattern = shown.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&').replaceAll('\\.\\.\\.', '.+');

    const printed = await powerShell(code.replaceAll(/localhost:808([0-2])/g, (_, digit: string) => cluster.address(Number(digit) + 1)));

    expect(printed).toMatch(new RegExp(`^${pattern}$`));
  },
);

test('the completion script for PowerShell completes a word, and suggests the next one', { timeout: 90_000 }, async () => {
  const printed = await powerShell(`kafka-lite-cluster completion pwsh | Out-String | Invoke-Expression
    foreach ($line in 'kafka-lite-cluster topi', 'kafka-lite-cluster topic ') {
      (TabExpansion2 $line $line.Length).CompletionMatches.CompletionText -join ' '
    }`);

  expect(printed).toMatch(/^topic\n.*\bcreate\b.*\n$/);
});
