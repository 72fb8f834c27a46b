/** Restores, imports and seed records with timestamps that are older than the topic's retention. */
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { TestCluster } from '#broker/restore/testing.ts';
import { createTopic } from '#client';
import { type KafkaCluster, startCluster } from '#embed';
import { SimulatedWorld } from '#simulated';
import { runMain } from '../testing.ts';
import { runInProcess } from '../testing-in-process.ts';

const root = mkdtempSync(join(tmpdir(), 'kafka-lite-expired-'));
const bucket = pathToFileURL(join(root, 'bucket')).href;
const monthAgo = Date.now() - 30 * 86_400_000;
const limit = 'retention.ms=604800000 (7 days)';

/** Writes a backup that is a month old. `orders` has the default retention, and `ledger` keeps all records. */
beforeAll(async () => {
  const old = new TestCluster(1, new SimulatedWorld({ seed: 1, wallStartMs: monthAgo }));
  await old.run(async () => {
    await old.start({ configs: { 'bucket.idle.interval.ms': '1000' } });
    await createTopic(old.client, { name: 'orders', partitions: 1 });
    await createTopic(old.client, { name: 'ledger', partitions: 1, settings: { 'retention.ms': '-1' } });
    for (const topic of ['orders', 'ledger']) await old.produce(topic, ['old']);
    await old.lose();
  });
  for (const [name, bytes] of old.store.objects) {
    mkdirSync(join(root, 'bucket', name, '..'), { recursive: true });
    writeFileSync(join(root, 'bucket', name), bytes);
  }
});

afterAll(() => rmSync(root, { recursive: true }));

async function countAfterRetention(cluster: KafkaCluster, topic = 'orders'): Promise<number> {
  await cluster.advanceTime(1);
  return (await cluster.records(topic)).length;
}

const choices = [
  { flag: '--keep-expired', left: 1 },
  { flag: '--allow-expired', left: 0 },
];

describe.each(choices)('without a choice, expired records fail a restore, and with $flag, $left of them stay', ({ flag, left }) => {
  test('of a cluster', async () => {
    const directory = join(root, flag);
    const restore = ['restore', `--bucket=${bucket}`, '--count=1', `--data=${directory}`];

    const refused = await runInProcess(restore);

    expect(refused).toMatchObject({ code: 2, errors: expect.stringContaining(`at once: orders has ${limit}.`) });
    expect(refused.errors).toContain(flag);
    expect(existsSync(directory)).toBe(false);
    expect(await runInProcess([...restore, flag])).toMatchObject({ code: 0 });
    await using cluster = await startCluster({ directory });
    expect([await countAfterRetention(cluster), await countAfterRetention(cluster, 'ledger')]).toEqual([left, 1]);
  });

  test('of one topic', async () => {
    await using cluster = await startCluster();
    const restore = ['restore', `--bucket=${bucket}`, '--topic=orders', '--as=copy', `--bootstrap-server=${cluster.bootstrap}`];

    expect(await runInProcess(restore)).toMatchObject({ code: 2, errors: expect.stringContaining(`orders has ${limit}`) });

    expect((await fetch(`http://${cluster.bootstrap}/v1/topics/copy`)).status).toBe(404);
    expect(await runInProcess([...restore, flag])).toMatchObject({ code: 0 });
    expect(await countAfterRetention(cluster, 'copy')).toBe(left);
  });
});

test('a test cluster keeps the expired records of a backup', async () => {
  await using cluster = await startCluster({ restore: bucket });

  expect(await countAfterRetention(cluster)).toBe(1);
});

test('a test cluster keeps the expired records of a snapshot', async () => {
  const fromSnapshot = join(root, 'snapshot');
  await using first = await startCluster({ topics: { orders: 2, young: { records: ['new'] } } });
  await first.produce('orders', { value: 'old', timestamp: monthAgo });
  await first.snapshot(fromSnapshot);

  await using cluster = await startCluster({ fromSnapshot });

  expect(await countAfterRetention(cluster)).toBe(1);
});

test('a restore needs no choice if the new cluster or the existing topic keeps the records', async () => {
  await using cluster = await startCluster({ restore: bucket, config: { 'log.retention.ms': -1 } });
  await using other = await startCluster({ topics: { orders: { config: { 'retention.ms': '60d' } } } });

  expect(await runInProcess(['restore', `--bucket=${bucket}`, '--topic=orders', '-b', other.bootstrap])).toMatchObject({ code: 0 });

  expect([await countAfterRetention(cluster), await countAfterRetention(other)]).toEqual([1, 1]);
});

test.each(choices)('the command that `restore $flag` prints for another server works', async ({ flag }) => {
  const data = (id: number) => `--data=${join(root, `server${id}${flag}`)}`;
  const { output } = await runInProcess(['restore', `--bucket=${bucket}`, '--count=2', '--id=1', data(1), flag, '--json']);

  const [, ...second] = JSON.parse(output).commands[0].replaceAll("'", '').split(' ');

  expect(await runInProcess([...second, data(2)])).toMatchObject({ code: 0 });
});

test('`--restore-if-empty` starts a broker with expired records only after a choice', async () => {
  const own = join(root, 'own-bucket');
  cpSync(join(root, 'bucket'), own, { recursive: true });
  const flags = ['broker', '--id=1', '--port=0', `--bucket=${pathToFileURL(own)}`, `--data=${join(root, 'empty')}`, '--restore-if-empty'];

  const refused = runMain(flags);
  onTestFinished(() => void refused.signal('SIGKILL'));
  expect(await refused.ended).toBe(2);
  expect(refused.errors).toContain(`orders has ${limit}`);

  const broker = runMain([...flags, '--keep-expired']);
  onTestFinished(() => void broker.signal('SIGKILL'));
  await broker.until('running on :');
  expect(broker.errors).toContain('orders now keeps all records');
  broker.signal('SIGKILL');
  await broker.ended;
});

describe('an import of a record that is a month old', () => {
  let cluster: KafkaCluster;
  const line = `${JSON.stringify({ value: 'old', key: 'k', timestamp: monthAgo })}\n`;
  const keeping = {
    forever: { config: { 'retention.ms': -1 } },
    compacted: { config: { 'cleanup.policy': 'compact' } },
    stamped: { config: { 'message.timestamp.type': 'LogAppendTime' } },
  };

  beforeAll(async () => {
    cluster = await startCluster({ topics: { cli: 1, http: 1, ...keeping } });
    return () => cluster.close();
  });

  async function produce(input: string, ...args: string[]) {
    const program = runMain(['produce', 'cli', '-b', cluster.bootstrap, ...args]);
    program.process.stdin!.end(input);
    return { code: await program.ended, errors: program.errors };
  }

  const post = (path: string, type: string, body: string) =>
    fetch(`http://${cluster.bootstrap}/v1/topics/${path}`, { method: 'POST', headers: { 'content-type': type }, body });

  test('is refused by `produce`, until the user allows it or runs the advised command', async () => {
    const refused = await produce(line, '-i', 'ndjson');

    expect(refused).toMatchObject({ code: 2, errors: expect.stringContaining(limit) });
    expect(await produce('old\n', `--timestamp=${monthAgo}`)).toMatchObject({ code: 2, errors: expect.stringContaining(limit) });
    expect(await cluster.records('cli')).toEqual([]);
    expect(await produce(line, '-i', 'ndjson', '--allow-expired')).toMatchObject({ code: 0 });
    const advised = /kafka-lite-cluster (config .*)/.exec(refused.errors)![1]!.split(' ');
    expect(await runInProcess([...advised, '-b', cluster.bootstrap])).toMatchObject({ code: 0 });
    expect(await produce(line, '-i', 'ndjson')).toMatchObject({ code: 0 });
    expect(await countAfterRetention(cluster, 'cli')).toBe(2);
  });

  test.each([
    { type: 'application/json', body: `[{"value":"new"},${JSON.stringify({ ...JSON.parse(line), offset: 7 })}]` },
    { type: 'application/x-ndjson', body: line },
  ])('is refused over HTTP as $type, unless the request allows it', async ({ type, body }) => {
    const before = await cluster.records('http');

    const refused = await post('http/records', type, body);

    expect([refused.status, await refused.text()]).toEqual([400, expect.stringContaining(limit)]);
    expect(await cluster.records('http')).toEqual(before);
    expect((await post('http/records?allowExpired=true', type, body)).status).toBe(200);
  });

  test('is written over HTTP if it is not part of an import, unless the request forbids that', async () => {
    const write = (query: string) => post(`http/records?timestamp=${monthAgo}${query}`, 'text/plain', 'old');

    expect([(await write('')).status, (await write('&allowExpired=false')).status]).toEqual([200, 400]);
  });

  test('is refused by `topic copy` only if the target keeps less than the source, until the user allows it', async () => {
    await cluster.createTopics({ archive: keeping.forever, weekly: { config: { 'retention.ms': '7d' } }, live: 1 });
    for (const topic of ['archive', 'live']) await cluster.produce(topic, { value: 'old', timestamp: monthAgo });
    const copy = (...args: string[]) => runInProcess(['topic', 'copy', ...args, '-b', cluster.bootstrap]);

    expect(await copy('archive', 'weekly')).toMatchObject({ code: 1, errors: expect.stringContaining(`because it has ${limit}`) });

    expect(await cluster.records('weekly')).toEqual([]);
    expect(await copy('archive', 'weekly', '--allow-expired')).toMatchObject({ code: 0 });
    expect(await cluster.records('weekly')).toHaveLength(1);
    expect(await copy('live', 'live-too')).toMatchObject({ code: 0 });
  });

  test.each(Object.keys(keeping))('needs no choice in the topic %s, which keeps it', async (topic) => {
    expect((await post(`${topic}/records`, 'application/json', line)).status).toBe(200);

    expect(await countAfterRetention(cluster, topic)).toBe(1);
  });
});

test('a seed record that is a month old fails the start, unless its topic keeps it', async () => {
  const records = [{ value: 'new' }, { value: 'old', timestamp: monthAgo }];

  await expect(startCluster({ topics: { orders: { records } } })).rejects.toThrow(`${limit}. To keep it, add retention.ms: -1`);

  await using cluster = await startCluster({ topics: { orders: { records, config: { 'retention.ms': -1 } } } });
  expect(await countAfterRetention(cluster)).toBe(2);
});
