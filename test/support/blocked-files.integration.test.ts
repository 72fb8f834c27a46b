import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { run } from './processes.ts';

const modules = join(import.meta.dirname, '..', '..', 'node_modules');

test('a test file with an endless loop ends the test run, and the message names the file and its last test', async () => {
  const root = mkdtempSync(join(tmpdir(), 'blocked-files-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  symlinkSync(modules, join(root, 'node_modules'));
  writeFileSync(
    join(root, 'vitest.config.ts'),
    `import { BlockedFiles } from ${JSON.stringify(join(import.meta.dirname, 'blocked-files.ts'))};
    export default { test: { pool: 'forks', reporters: ['default', new BlockedFiles(1000)] } };`,
  );
  writeFileSync(
    join(root, 'endless.test.ts'),
    `import { test } from 'vitest';
    test('first', () => {});
    test('second', async () => {
      await new Promise((resolve) => setTimeout(resolve, 500));
      for (;;);
    }, 1000);`,
  );

  const ended = await run(process.execPath, [join(modules, 'vitest', 'vitest.mjs'), 'run', '--root', root], { timeoutMs: 25_000 });

  expect(ended.stderr).toContain('endless.test.ts blocks its process: the last test that ended was "first"');
  expect(ended.code).toBe(1);
});
