import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { run } from './processes.ts';

const modules = join(import.meta.dirname, '..', '..', 'node_modules');

function runTests(source: string): ReturnType<typeof run> {
  const root = mkdtempSync(join(tmpdir(), 'blocked-files-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  symlinkSync(modules, join(root, 'node_modules'));
  writeFileSync(
    join(root, 'vitest.config.ts'),
    `import { BlockedFiles } from ${JSON.stringify(join(import.meta.dirname, 'blocked-files.ts'))};
    export default { test: { pool: 'forks', reporters: ['default', new BlockedFiles(1000)] } };`,
  );
  writeFileSync(join(root, 'example.test.ts'), `import { test } from 'vitest';${source}`);
  return run(process.execPath, [join(modules, 'vitest', 'vitest.mjs'), 'run', '--root', root], { timeoutMs: 25_000 });
}

test('a test file with an endless loop ends the test run, and the message names the file and its last test', async () => {
  const ended = await runTests(`
    test('first', () => {}, 1000);
    test('second', async () => {
      await new Promise((resolve) => setTimeout(resolve, 500));
      for (;;);
    }, 1000);`);

  expect(ended.stderr).toContain('example.test.ts blocks its process: the last test that ended was "first"');
  expect(ended.code).toBe(1);
});

test('a test may use its whole timeout, and then fails with its own error', async () => {
  const ended = await runTests(`test('waits', { timeout: 3000 }, () => new Promise(() => {}));`);

  expect(ended.stderr).toContain('Test timed out in 3000ms');
  expect(ended.stderr).not.toContain('blocks its process');
});
