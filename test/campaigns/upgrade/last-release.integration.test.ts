import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runSuccessfully } from '../../support/processes.ts';
import { findLastRelease } from './last-release.ts';

/** Creates a repository with one commit for each element, which lists the tags of the commit. */
async function createRepository(history: readonly (readonly string[])[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'releases-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const settings = ['user.name=test', 'user.email=test@example.org', 'commit.gpgSign=false', 'tag.gpgSign=false'];
  const git = (...args: string[]) => runSuccessfully('git', [...settings.flatMap((setting) => ['-c', setting]), ...args], { cwd });
  await git('init');
  for (const tags of history) {
    await git('commit', '--allow-empty', '--message=change');
    for (const tag of tags) await git('tag', tag);
  }
  return { cwd, git };
}

test.each([
  { history: [[], []], expected: undefined, because: 'there is no tag' },
  { history: [['vendor', 'nightly'], []], expected: undefined, because: 'other tags are not releases' },
  { history: [['v0.9.0'], ['v0.10.0'], []], expected: 'v0.10.0', because: 'versions are compared as numbers' },
  { history: [['v1.0.0-rc.1'], ['v1.0.0'], []], expected: 'v1.0.0', because: 'a release follows its release candidates' },
  { history: [['v0.1.0'], ['v0.2.0']], expected: 'v0.1.0', because: 'a release is tested against its predecessor' },
])('the last release is $expected: $because', async ({ history, expected }) => {
  const { cwd } = await createRepository(history);

  expect(await findLastRelease(cwd)).toBe(expected);
});

test('a release on another branch is not the last release of this branch', async () => {
  const { cwd, git } = await createRepository([['v0.1.0'], ['v0.2.0']]);
  await git('checkout', '-b', 'fixes', 'v0.1.0');
  await git('commit', '--allow-empty', '--message=fix');

  expect(await findLastRelease(cwd)).toBe('v0.1.0');
});
