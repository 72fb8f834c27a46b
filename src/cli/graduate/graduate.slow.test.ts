import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '#embed';
import { runInProcess } from '../testing-in-process.ts';

test('graduate writes the offsets.retention.minutes of the cluster into the file of Apache Kafka', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-graduate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const setting = 'offsets.retention.minutes=43200';
  await using cluster = await startCluster({ directory });
  expect(await runInProcess(['config', 'set', 'broker', 'default', setting, '-b', cluster.bootstrap])).toMatchObject({ code: 0 });
  await cluster.close();

  expect(await runInProcess(['graduate', directory])).toMatchObject({ code: 0 });

  expect(readFileSync(join(directory, '1/server.properties'), 'utf8').split('\n')).toContain(setting);
});
