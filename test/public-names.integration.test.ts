import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '#embed';
import { listRemovedNames, surfaceDirectory } from '../packaging/removed-names.ts';
import { runSuccessfully } from './support/processes.ts';

test('the check lists stable names that a release had but the working tree lacks, even if their file was deleted', async () => {
  const cwd = mkdtempSync(join(tmpdir(), 'public-names-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const path = (name: string) => join(cwd, surfaceDirectory, name);
  mkdirSync(path(''), { recursive: true });
  writeFileSync(path('a.txt'), '# Old comment\nup --count\nup --port\n');
  writeFileSync(path('b.txt'), 'Fault.times?: number\nmoved\n');
  const git = 'git -c user.name=a -c user.email=a@example.com -c commit.gpgsign=false -c tag.gpgsign=false';
  await runSuccessfully('sh', ['-c', `git init -q && git add . && ${git} commit -qm a && ${git} tag v1.0.0`], { cwd });

  writeFileSync(path('a.txt'), '# New comment\nup --brokers\nup --port\nmoved\n');
  rmSync(path('b.txt'));

  expect(listRemovedNames(cwd, 'v1.0.0')).toEqual(['up --count', 'Fault.times?: number']);
});

test('the errors of the library have a code', async () => {
  await using cluster = await startCluster({ topics: ['orders'] });

  await expect(cluster.createTopics(['orders'])).rejects.toMatchObject({ code: 'TOPIC_ALREADY_EXISTS' });
  await expect(cluster.records('orders', { n: 1, timeout: 1 })).rejects.toMatchObject({ code: 'TIMEOUT' });
  await expect(startCluster({ brokers: 0 })).rejects.toMatchObject({ code: 'INVALID_OPTION' });
});
