import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from './support/processes.ts';

const root = join(import.meta.dirname, '..');

test('this checkout passes release:check without a tag', async () => {
  const ended = await run(process.execPath, ['packaging/check-release.ts'], { cwd: root });

  expect(ended).toMatchObject({ code: 0, stderr: expect.stringContaining('The files agree') });
});

test('the script of release:check fails for the tag of another version, and prints no notes', async () => {
  const ended = await run(process.execPath, ['packaging/check-release.ts', 'v0.0.0'], { cwd: root });

  expect(ended).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('The tag is v0.0.0') });
});
