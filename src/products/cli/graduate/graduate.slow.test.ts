import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '#embed';
import { runInProcess } from '../testing-in-process.ts';

const setting = (minutes: number) => `offsets.retention.minutes=${minutes}`;

/** Stores the setting for the cluster or for one broker, and runs `graduate`. */
async function graduateWith(scope: string, minutes: number): Promise<{ directory: string; file: string }> {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-graduate-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await using cluster = await startCluster({ directory });
  expect(await runInProcess(['config', 'set', 'broker', scope, setting(minutes), '-b', cluster.bootstrap])).toMatchObject({ code: 0 });
  await cluster.close();
  expect(await runInProcess(['graduate', directory])).toMatchObject({ code: 0 });
  return { directory, file: join(directory, '1/server.properties') };
}

test.each([
  'default',
  '1',
])("`graduate` copies offsets.retention.minutes from the config of broker %s to Kafka's server.properties", async (scope) => {
  const { file } = await graduateWith(scope, 43_200);

  expect(readFileSync(file, 'utf8').split('\n')).toContain(setting(43_200));
});

test("after `adopt`, a higher offsets.retention.minutes in Kafka's server.properties overrides the value in the metadata", async () => {
  const { directory, file } = await graduateWith('default', 43_200);
  writeFileSync(file, readFileSync(file, 'utf8').replace(setting(43_200), setting(129_600)));

  expect((await runInProcess(['adopt', directory])).output).toContain(setting(129_600));

  expect(await runInProcess(['graduate', directory])).toMatchObject({ code: 0 });
  expect(readFileSync(file, 'utf8').split('\n')).toContain(setting(129_600));
});

test.each([
  setting(10_080),
  '',
])('after adopt, a short offsets.retention.minutes in the metadata does not override the default (line in the file: "%s")', async (line) => {
  const { directory, file } = await graduateWith('default', 60);
  writeFileSync(file, readFileSync(file, 'utf8').replace(setting(60), line));

  expect(await runInProcess(['adopt', directory])).toMatchObject({ code: 0 });

  expect(await runInProcess(['graduate', directory])).toMatchObject({ code: 0 });
  expect(readFileSync(file, 'utf8').split('\n')).not.toContain(setting(60));
});
