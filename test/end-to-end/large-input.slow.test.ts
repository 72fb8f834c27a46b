import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { createClient, type KafkaHttp } from '#http/client/index.ts';
import { mainFile, Program } from '../../src/products/cli/testing.ts';
import { MemoryCgroup } from '../campaigns/fuzz/memory-limit.ts';
import { BrokerProcesses } from '../support/broker-processes.ts';

let cluster: BrokerProcesses;
let api: KafkaHttp;

beforeAll(async () => {
  cluster = await BrokerProcesses.start(1);
  api = createClient(cluster.url(1));
}, 60_000);
afterAll(() => cluster[Symbol.asyncDispose]());

function produce(wrapper: string[], ...args: string[]) {
  const [command, ...rest] = [...wrapper, process.execPath, mainFile, 'produce', ...args, '-b', new URL(cluster.url(1)).host];
  return new Program(command!, rest);
}

async function createTopic(name: string, partitions: number) {
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${cluster.url(1)}/v1/topics`, { method: 'POST', headers, body: JSON.stringify({ name, partitions }) });
  expect(response.status).toBe(201);
}

test('produce writes to 2,000 partitions with 1,024 file descriptors, each key in order', { timeout: 240_000 }, async () => {
  await createTopic('wide', 2_000);
  const count = 200_000;
  const program = produce(['sh', '-c', 'ulimit -n 1024 && exec "$@"', 'sh'], 'wide', '-K|');

  program.type(Array.from({ length: count }, (_, id) => `k${id % 40_000}|${id}\n`).join(''));
  program.endInput();

  expect([await program.ended, program.errors]).toEqual([0, 'Wrote 200000 records to wide.\n']);
  // An HTTP request reads at most 1,000 partitions.
  const consumer = new Program(process.execPath, [mainFile, 'consume', 'wide', '-e', '--output=ndjson', '-b', cluster.bootstrap]);
  expect(await consumer.ended).toBe(0);
  const records = consumer.output
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line));
  const partitions = Map.groupBy(records, ({ partition }) => partition);
  const isAscending = (own: typeof records) => own.every(({ value }, at) => at === 0 || Number(value) > Number(own[at - 1].value));
  expect([records.length, partitions.size, partitions.values().every(isAscending)]).toEqual([count, 2_000, true]);
});

/** Without root, there is no cgroup, from which Node.js learns that memory is scarce. These flags tell it the same. */
const smallHeap = ['env', 'NODE_OPTIONS=--max-old-space-size=150 --max-semi-space-size=4'];

test.each([
  { megabytes: 1_000, lineBytes: 1_000 },
  { megabytes: 10, lineBytes: 2 },
])(
  'produce writes $megabytes MB in lines of $lineBytes bytes with 300 MiB of memory',
  { timeout: 300_000 },
  async ({ megabytes, lineBytes }) => {
    const topic = `lines-${lineBytes}`;
    await createTopic(topic, 3);
    const limit = 300 * 1024 * 1024;
    const cgroup = MemoryCgroup.create(`produce-${process.pid}`, limit);
    const program = produce(cgroup?.wrapper ?? smallHeap, topic);
    onTestFinished(async () => {
      program.signal('SIGKILL');
      await program.ended;
      cgroup?.remove();
    });
    const megabyte = Buffer.from(`${'x'.repeat(lineBytes - 1)}\n`.repeat(1e6 / lineBytes));

    for (let sent = 0; sent < megabytes; sent++) if (!program.process.stdin!.write(megabyte)) await once(program.process.stdin!, 'drain');
    const peak = 1024 * Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${program.process.pid}/status`, 'utf8'))![1]);
    program.endInput();

    expect(await program.ended).toBe(0);
    expect(peak).toBeLessThan(limit);
    const ends = (await api.listPartitions({ topic })).partitions.map(({ latestOffset }) => Number(latestOffset));
    expect(ends.reduce((sum, end) => sum + end)).toBe((megabytes * 1e6) / lineBytes);
    expect(Math.min(...ends), 'records without a key are spread').toBeGreaterThan(0);
  },
);
