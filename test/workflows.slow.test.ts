import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runInstalled } from './support/installed-program.ts';

test('actionlint finds no mistake in the GitHub workflows', async () => {
  const workflows = globSync(join(import.meta.dirname, '..', '.github/workflows/*.yml'));

  expect(workflows).not.toEqual([]);
  expect(await runInstalled('actionlint', workflows)).toMatchObject({ code: 0, stdout: '', stderr: '' });
});
