import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

/** Lower it whenever the path gets shorter. `npm run benchmark functions` lists the functions. */
const maxFunctions = 390;

test('a small Produce request runs no more functions than before', { timeout: 120_000 }, async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [fileURLToPath(new URL('count-functions.ts', import.meta.url))]);

  expect(stdout).toContain('src/storage/journal/journal.ts');
  expect(Number(/^(\d+) functions$/m.exec(stdout)![1])).toBeLessThanOrEqual(maxFunctions);
});
