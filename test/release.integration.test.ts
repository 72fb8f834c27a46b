import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { embeddedNodeVersion } from '../packaging/embedded-node.ts';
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

const later = embeddedNodeVersion.replace(/\d+$/, '99');
const current = [embeddedNodeVersion];
const outdated = [embeddedNodeVersion, later];

test.each([
  { of: 'the embedded Node.js', args: [], pinnable: current, all: current, code: 0, text: `Node.js ${embeddedNodeVersion} is the newest` },
  { of: 'the embedded Node.js', args: [], pinnable: outdated, all: outdated, code: 1, text: `Update it to ${later}` },
  { of: 'the embedded Node.js', args: [], pinnable: current, all: outdated, code: 0, text: `::warning::Node.js ${later} exists` },
  { of: 'the embedded Node.js', args: [], pinnable: [], all: [], code: 1, text: 'It is unknown' },
  { of: "the image's Node.js", args: current, pinnable: current, all: outdated, code: 1, text: `add ${later} to acceptedReleases` },
])('the audit of $of exits with $code and says $text', async ({ args, pinnable, all, code, text }) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-npm-'));
  const npm = `#!/bin/sh\nif [ "$2" = node ]; then echo '${JSON.stringify(pinnable)}'; else echo '${JSON.stringify(all)}'; fi\n`;
  writeFileSync(join(folder.path, 'npm'), npm, { mode: 0o755 });

  const ended = await run(process.execPath, ['packaging/audit-node.ts', ...args], { cwd: root, env: { PATH: folder.path } });

  expect([ended.code, ended.stdout + ended.stderr]).toEqual([code, expect.stringContaining(text)]);
});

test.each([
  { gh: 'echo 1', code: 0, because: 'its dry run has passed' },
  { gh: 'echo 0', code: 1, because: 'no dry run has passed' },
  { gh: 'exit 4', code: 4, because: 'GitHub does not answer' },
])("the workflow's check of a tag exits with $code if $because", async ({ gh, code }) => {
  const steps: { name?: string; run: string }[] = parse(readFileSync(join(root, '.github/workflows/release.yml'), 'utf8')).jobs.packages
    .steps;
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kafka-lite-gh-'));
  writeFileSync(join(folder.path, 'git'), '#!/bin/sh\necho abc\n', { mode: 0o755 });
  writeFileSync(join(folder.path, 'gh'), `#!/bin/sh\necho "$2" >&2\n${gh}\n`, { mode: 0o755 });
  const env = { PATH: `${folder.path}:${process.env['PATH']}`, GITHUB_REPOSITORY: 'a/b' };

  const ended = await run('bash', ['-eo', 'pipefail', '-c', steps.find(({ name }) => name?.includes('dry run'))!.run], { env });

  expect(ended).toMatchObject({
    code,
    stderr: 'repos/a/b/actions/workflows/release.yml/runs?head_sha=abc&event=workflow_dispatch&status=success\n',
  });
});
