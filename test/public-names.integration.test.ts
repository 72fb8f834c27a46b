import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { startCluster } from '#embed';
import { listRemovedNames, surfaceDirectory } from '../packaging/removed-names.ts';
import { runSuccessfully } from './support/processes.ts';

test('the check lists public names that a release had but the working tree lacks, even if their file was deleted', async () => {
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

test('renamed fields still work under their former names in requests, and the errors of the library have a code', async () => {
  await using cluster = await startCluster();
  const send = (method: string, path: string, body?: object) =>
    fetch(`${cluster.httpUrl}/v1/topics${path}`, { method, ...(body && { body: JSON.stringify(body) }) });

  const created = await send('POST', '', { name: 'settings', replicas: 1, settings: { 'retention.ms': 5000 } });
  const changed = await send('PATCH', '/settings/settings', { 'segment.ms': 6000 });
  const twice = await send('POST', '', { name: 'twice', config: {}, settings: { 'retention.ms': 1 } });
  const tooMany = await runInProcess(['topic', 'create', 'wide', '--replicas=2', '-b', cluster.bootstrap]);

  expect([created.status, changed.status, twice.status]).toEqual([201, 204, 400]);
  expect(await (await send('GET', '/settings')).json()).toMatchObject({ name: 'settings', replicationFactor: 1 });
  expect(await (await send('GET', '/settings/config?changed=true')).json()).toMatchObject({
    config: expect.arrayContaining(['5000', '6000'].map((value) => expect.objectContaining({ value }))),
  });
  expect(tooMany.errors).toMatch(/replication factor/i);
  await expect(cluster.createTopics(['settings'])).rejects.toMatchObject({ code: 'TOPIC_ALREADY_EXISTS' });
  await expect(cluster.records('settings', { n: 1, timeout: 1 })).rejects.toMatchObject({ code: 'TIMEOUT' });
  await expect(startCluster({ brokers: 0 })).rejects.toMatchObject({ code: 'INVALID_OPTION' });
});
