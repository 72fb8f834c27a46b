import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { releaseNotes } from '../packaging/check-release.ts';
import { run } from './support/processes.ts';
import { invalidNpmCommands, npmScriptsIn } from './support/shown-commands.ts';

const root = join(import.meta.dirname, '..');
const changelog = '# Changelog\n\n## 1.1.0 (2027-02-01)\n\n- New.\n\n## 1.0.0 (2027-01-01)\n\n- Old.\n';

test('the release notes are the newest section of the changelog', () => {
  expect(releaseNotes('v1.1.0', '1.1.0', changelog)).toBe('- New.');
});

test.each([
  { tag: 'v1.1.0-rc.1', version: '1.1.0-rc.1', text: changelog, error: 'must have the form v1.2.3' },
  { tag: 'v1.1.0', version: '1.0.0', text: changelog, error: 'package.json has version 1.0.0' },
  { tag: 'v1.0.0', version: '1.0.0', text: changelog, error: 'starts with "1.1.0 (2027-02-01)"' },
  { tag: 'v1.1.0', version: '1.1.0', text: changelog.replace('2027-02-01', 'unreleased'), error: 'with the date of the release' },
  { tag: 'v1.1.0', version: '1.1.0', text: changelog.replace('- New.', ''), error: 'says nothing about 1.1.0' },
])('the release of $tag is refused: $error', ({ tag, version, text, error }) => {
  expect(() => releaseNotes(tag, version, text)).toThrow(error);
});

test('the script of release:check fails for the tag of another version, and prints no notes', async () => {
  const ended = await run(process.execPath, ['packaging/check-release.ts', 'v0.0.0'], { cwd: root });

  expect(ended).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('The tag is v0.0.0') });
});

test('the GitHub workflows call only npm scripts that exist', () => {
  const workflows = globSync(join(root, '.github/workflows/*.yml'))
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n');

  expect(npmScriptsIn(workflows)).toEqual(expect.arrayContaining(['release:check', 'test:portable', 'wheel', 'executable']));
  expect(invalidNpmCommands(workflows)).toEqual([]);
});
