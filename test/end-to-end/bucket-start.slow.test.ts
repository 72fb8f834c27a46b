/** The checks of `broker` and `up` before they use a bucket. See docs/operating/bucket-providers.md. */
import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { mainFile, runMain } from '#cli/testing.ts';
import { fakeEndpoint } from '#platform/node/object-stores/testing.ts';
import { expectAwsRolesToWork } from '../support/fake-aws.ts';
import { startObjectServer } from '../support/object-servers.ts';
import { codeBlocksOf, hasShellCommands } from '../support/pages.ts';
import { freePorts } from '../support/ports.ts';
import { runSuccessfully } from '../support/processes.ts';
import { until } from '../support/until.ts';

const cwd = mkdtempSync(join(tmpdir(), 'bucket-start-'));
const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'secret', HOME: cwd };
afterAll(() => rmSync(cwd, { recursive: true }));

async function start(command: 'broker' | 'up', args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  const [port] = await freePorts(1);
  const program = runMain([command, command === 'up' ? '--count=1' : '--id=1', `--port=${port}`, ...args], { cwd, env });
  const stop = () => {
    program.signal('SIGTERM');
    return program.ended;
  };
  onTestFinished(async () => void (await stop()));
  return Object.assign(program, { stop });
}

test('the documented commands that write a key never overwrite one', async () => {
  const [createKey] = codeBlocksOf('docs/operating/bucket-providers.md').filter(hasShellCommands);
  const conversions = codeBlocksOf('CHANGELOG.md').flatMap(({ code }) => code.split('\n').filter((line) => line.includes('old.key')));
  const cases = [
    { command: createKey!.code, old: '', file: 'bucket.key', key: /^[\da-f]{64}\n$/ },
    { command: conversions[0]!, old: 'AAEC\n', file: 'converted.key', key: /^000102$/ },
    { command: conversions[1]!, old: '\uFEFFab\r\n', file: 'converted.key', key: /^efbbbf6162$/ },
  ];

  for (const { command, old, file, key } of cases) {
    const folder = mkdtempSync(join(cwd, 'keys-'));
    writeFileSync(join(folder, 'old.key'), old);
    await runSuccessfully('sh', ['-c', command], { cwd: folder });
    expect(readFileSync(join(folder, file), 'utf8')).toMatch(key);

    writeFileSync(join(folder, file), 'in use');
    await expect(runSuccessfully('sh', ['-c', command], { cwd: folder })).rejects.toThrow(/exist/i);
    expect(readFileSync(join(folder, file), 'utf8')).toBe('in use');
  }
});

test('an encrypted backup needs its key, rejects a second cluster, and is not recreated while its disk is unmounted', async () => {
  const [createKey] = codeBlocksOf('docs/operating/bucket-providers.md').filter(hasShellCommands);
  await runSuccessfully('sh', ['-c', `${createKey!.code}\n${createKey!.code.replace('bucket.key', 'other.key')}`], { cwd });
  const root = join(cwd, 'nas');
  const bucket = `--bucket=${pathToFileURL(root)}`;
  const first = await start('up', ['--data=first', bucket, '--bucket-key-file=bucket.key']);
  await first.until(`Bucket             ${pathToFileURL(root)}`);
  await until(() => existsSync(join(root, 'catalogs')), { forMs: 20_000 });
  expect([await first.stop(), readdirSync(join(root, 'probes'))]).toEqual([0, []]);

  const wrongKey = await start('up', ['--data=first', bucket], { KAFKA_LITE_BUCKET_KEY_FILE: 'other.key' });
  const other = await start('up', ['--data=other', bucket, '--bucket-key-file=bucket.key']);
  expect([await wrongKey.ended, wrongKey.errors]).toEqual([2, expect.stringContaining('encrypted with another key')]);
  await other.untilError('the bucket belongs to cluster');
  await other.stop();

  renameSync(root, `${root}-away`);
  const unmounted = await start('broker', ['--data=first/1', bucket, '--bucket-key-file=bucket.key']);
  const forgotten = await start('broker', ['--data=other/1']);
  await unmounted.until('running on');
  expect([unmounted.errors, existsSync(root)]).toEqual([expect.stringContaining('has vanished. Mount its disk'), false]);
  await forgotten.untilError('--bucket is missing, so the backup in file:');
  await forgotten.untilError('cannot notice a successor');
}, 90_000);

test('a broker does not start if the object store ignores conditional writes', async () => {
  const server = await startObjectServer('rclone');
  onTestFinished(server.stop);

  const broker = await start('broker', ['--memory'], { ...server.environment, KAFKA_LITE_BUCKET: `${server.url}/prefix` });

  expect([await broker.ended, broker.errors]).toEqual([2, expect.stringContaining('ignores conditional writes')]);
});

test('a broker does not start if it lacks a permission for the bucket, and the error names the permission', async () => {
  const { url } = await fakeEndpoint((response) => response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>'));

  const up = await start('up', ['--memory', `--bucket=s3://name/prefix?endpoint=${url}`], keys);

  expect([await up.ended, up.errors]).toEqual([1, expect.stringContaining('s3:ListBucket on arn:aws:s3:::name.')]);
});

test('a bucket that never responds only causes a warning', async () => {
  const { url } = await fakeEndpoint(() => {});

  const broker = await start('broker', ['--memory', `--bucket=s3://name?endpoint=${url}`], keys);

  await broker.until('running on');
  expect(broker.errors).toContain('note: s3://name has not responded');
  broker.signal('SIGKILL');
});

test('errors do not show the credentials of a bucket URL, and a bucket inside the data directory causes a warning', async () => {
  // Without --insecure, the next error would suggest the same command line with that flag.
  const secret = await start('broker', ['--memory', '--listen=0.0.0.0', '--bucket=s3://id:hunter2@name']);
  const inside = await start('up', ['--data=same', `--bucket=${pathToFileURL(join(cwd, 'same', 'backup'))}`]);

  expect([await secret.ended, secret.errors]).toEqual([2, expect.stringContaining('--bucket: the URL must not contain credentials')]);
  expect(secret.errors).not.toContain('hunter2');
  await inside.untilError('the bucket is inside the data directory same');
});

test("the bundled program gets credentials from AWS's providers", () => expectAwsRolesToWork([process.execPath, mainFile]));
