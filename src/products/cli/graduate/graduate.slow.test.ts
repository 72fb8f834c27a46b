import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { startCluster } from '#embed';
import { runMain } from '../testing.ts';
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

test.each(['default', '1'])(
  "`graduate` copies offsets.retention.minutes from the config of broker %s to Kafka's server.properties",
  async (scope) => {
    const { file } = await graduateWith(scope, 43_200);

    expect(readFileSync(file, 'utf8').split('\n')).toContain(setting(43_200));
  },
);

test("after `adopt`, a higher offsets.retention.minutes in Kafka's server.properties overrides the value in the metadata", async () => {
  const { directory, file } = await graduateWith('default', 43_200);
  writeFileSync(file, readFileSync(file, 'utf8').replace(setting(43_200), setting(129_600)));

  expect((await runInProcess(['adopt', directory])).output).toContain(setting(129_600));

  expect(await runInProcess(['graduate', directory])).toMatchObject({ code: 0 });
  expect(readFileSync(file, 'utf8').split('\n')).toContain(setting(129_600));
});

test.each([setting(10_080), ''])(
  'after adopt, a short offsets.retention.minutes in the metadata does not override the default (line in the file: "%s")',
  async (line) => {
    const { directory, file } = await graduateWith('default', 60);
    writeFileSync(file, readFileSync(file, 'utf8').replace(setting(60), line));

    expect(await runInProcess(['adopt', directory])).toMatchObject({ code: 0 });

    expect(await runInProcess(['graduate', directory])).toMatchObject({ code: 0 });
    expect(readFileSync(file, 'utf8').split('\n')).not.toContain(setting(60));
  },
);

const limit = 'log.retention.total.size';

test.each<{ flag?: string; variable?: string; stored?: string; warns: boolean }>([
  { flag: '10GiB', warns: true },
  { variable: '80%', warns: true },
  { stored: '80%', warns: true },
  { flag: '80%', stored: '-1', warns: false },
])(
  '`graduate` warns that Apache Kafka has no limit for all logs only if a broker has one: %o',
  async ({ flag, variable, stored, warns }) => {
    const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-graduate-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const args = ['broker', '--id=1', '--port=0', `--data=${directory}`, '--json', ...(flag ? [`--config=${limit}=${flag}`] : [])];
    const broker = runMain(args, { env: { KAFKA_LOG_RETENTION_TOTAL_SIZE: variable } });
    onTestFinished(() => broker.signal('SIGKILL'));
    await broker.until('\n');
    const config = (...words: string[]) => runInProcess(['config', ...words, '-b', JSON.parse(broker.output).address]);
    if (stored) await config('set', 'broker', 'default', `${limit}=${stored}`);
    await expect.poll(async () => (await config('describe', 'broker', '1', limit)).output).toContain(stored ?? flag ?? variable);
    broker.signal('SIGTERM');
    await broker.ended;

    const { code, output, errors } = await runInProcess(['graduate', directory]);

    expect(code).toBe(0);
    expect(`${output}${errors}`.includes(`Apache Kafka has no limit like ${limit}, so the logs of broker 1 can fill`)).toBe(warns);
    expect(readFileSync(join(directory, 'server.properties'), 'utf8')).not.toContain(limit);
  },
);
