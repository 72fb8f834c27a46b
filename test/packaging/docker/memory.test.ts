/** A broker under load in a small container. Needs kcat. `MEMORY_RUNS=10` repeats the load for each limit. */
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { freePorts } from '../../support/ports.ts';
import { runSuccessfully } from '../../support/processes.ts';
import { Container } from './container.ts';

const runs = Number(process.env['MEMORY_RUNS'] ?? 1);
const partitions = 12;
const codecs = ['none', 'none', 'none', 'none', 'none', 'none', 'lz4', 'zstd'];
/** All producers together write 288 MB, so the page cache cannot hold the records. */
const recordsPerProducer = 3600;
const records = Buffer.from(
  range(recordsPerProducer)
    .map((key) => `${key}:${randomBytes(7500).toString('base64')}\n`)
    .join(''),
);

/** Prints the anonymous memory of the container until /tmp/done exists. The kernel's own peak includes the page cache. */
const sampleMemory = `until [ -e /tmp/done ]; do
  grep -shE '^(rss|anon) ' /sys/fs/cgroup/memory.stat /sys/fs/cgroup/memory/memory.stat; sleep 0.2; done`;

test.each(range(runs).flatMap((run) => [192, 256].map((limit) => ({ limit, run: run + 1 }))))(
  'a broker in $limit MiB survives fast producers, many consumers and a command in its container (run $run)',
  async ({ limit }) => {
    const [port] = await freePorts(1);
    const container = await Container.run({
      flags: [...limitFlags(limit), `--publish=127.0.0.1:${port}:${port}`],
      environment: {
        KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://127.0.0.1:${port}`,
        KAFKA_NUM_PARTITIONS: String(partitions),
        KAFKA_LITE_INSECURE: 'true',
      },
    });
    await container.untilHealthy();
    const sampling = container.exec('sh', '-c', sampleMemory);
    const kcat = (args: string[], input: Buffer | string = '') =>
      runSuccessfully('kcat', ['-q', '-b', `127.0.0.1:${port}`, ...args], { input, timeoutMs: 180_000 });
    const count = async (...args: string[]) => (await kcat(['-o', 'beginning', '-e', '-f', '.', ...args])).length;

    await Promise.all(codecs.map((codec) => kcat(['-P', '-t', 'orders', '-K:', '-z', codec], records)));
    const [ofPartitions, ofGroup, listed] = await Promise.all([
      Promise.all(range(partitions).map((partition) => count('-C', '-t', 'orders', '-p', String(partition)))),
      count('-G', 'readers', 'orders'),
      container.exec('kafka-lite-cluster', 'topic', 'list'),
    ]);

    const total = codecs.length * recordsPerProducer;
    expect(await container.state()).toMatchObject({ Running: true, OOMKilled: false });
    expect([ofPartitions.reduce((sum, read) => sum + read), ofGroup]).toEqual([total, total]);
    expect(listed).toMatchObject({ code: 0, stdout: expect.stringContaining('orders') });
    await container.exec('touch', '/tmp/done');
    const samples = (await sampling).stdout.match(/\d+/g) ?? [];
    process.stdout.write(`peak memory: ${Math.round(Math.max(...samples.map(Number)) / 2 ** 20)} of ${limit} MiB\n`);
  },
);

test.each([
  { command: 'broker', limit: 96, message: 'a broker needs 128 MiB' },
  { command: 'up', limit: 256, message: 'up --count=3 needs 448 MiB' },
])('$command refuses to start in $limit MiB', async ({ command, limit, message }) => {
  const container = await Container.run({ flags: limitFlags(limit), command: [command, '--insecure'] });

  expect(await container.exitCode()).toBe(2);
  expect(await container.logs()).toContain(message);
});

function limitFlags(mebibytes: number): string[] {
  return [`--memory=${mebibytes}m`, `--memory-swap=${mebibytes}m`];
}

function range(length: number): number[] {
  return Array.from({ length }, (_, index) => index);
}
