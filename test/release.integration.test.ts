import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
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

const pinnedNode: string = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).devDependencies.node;
const laterNode = pinnedNode.replace(/\d+$/, '99');

test.each([
  { releases: [pinnedNode], code: 0, text: `Node.js ${pinnedNode} is the newest` },
  { releases: [pinnedNode, laterNode], code: 1, text: `Update it to ${laterNode}` },
  { releases: [], code: 1, text: 'It is unknown' },
])('the audit of the Node.js in package.json exits with $code and says $text', async ({ releases, code, text }) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-npm-'));
  writeFileSync(join(folder.path, 'npm'), `#!/bin/sh\necho '${JSON.stringify(releases)}'\n`, { mode: 0o755 });

  const ended = await run(process.execPath, ['packaging/audit-node.ts'], { cwd: root, env: { PATH: folder.path } });

  expect([ended.code, ended.stdout + ended.stderr]).toEqual([code, expect.stringContaining(text)]);
});
