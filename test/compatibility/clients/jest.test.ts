import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runSuccessfully } from '../../support/processes.ts';

const root = join(import.meta.dirname, '..', '..', '..');

// The module loader of Jest does not support TypeScript, so this test must build and install the package.
// test/end-to-end/examples.slow.test.ts runs the same example faster, but without Jest.
test('the documented example for Jest passes', { timeout: 300_000 }, async () => {
  const directory = mkdtempSync(join(tmpdir(), 'jest-'));
  try {
    cpSync(join(root, 'examples', 'jest'), directory, { recursive: true });
    const packed = await runSuccessfully('npm', ['pack', '--silent', '--pack-destination', directory], { cwd: root, timeoutMs: 200_000 });
    const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as { devDependencies: Record<string, string> };
    manifest.devDependencies['kafka-lite-cluster'] = `file:${packed.trim().split('\n').at(-1)!}`;
    writeFileSync(join(directory, 'package.json'), JSON.stringify(manifest));
    await runSuccessfully('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: directory, timeoutMs: 200_000 });
    const results = join(directory, 'results.json');

    await runSuccessfully('npm', ['test', '--', '--json', `--outputFile=${results}`], { cwd: directory, timeoutMs: 60_000 });

    expect(JSON.parse(readFileSync(results, 'utf8'))).toMatchObject({ numPassedTests: 4, numTotalTests: 4, success: true });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
});
