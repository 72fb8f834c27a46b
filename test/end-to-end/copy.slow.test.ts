import { afterAll, beforeAll, expect, test } from 'vitest';
import { commitAsNonMember } from '#admin';
import { runMainInTerminal } from '#cli/testing.ts';
import { CopyRejected, committedOffsets, ExactCopy, type KnownTopic, RemoteCluster, readMetadata } from '#client';
import { nodePlatform, silentLogger } from '#platform';
import { BrokerClient } from '#transport';
import { Cluster, runCommand } from './cluster.ts';

let brokers: Cluster;
let client: BrokerClient;
let cluster: RemoteCluster;

beforeAll(async () => {
  brokers = await Cluster.start(1);
  const { network, clock } = nodePlatform({ log: silentLogger });
  client = new BrokerClient({ network, clock, log: silentLogger, clientId: 'test' });
  cluster = new RemoteCluster({ client, clock, bootstrap: [{ host: 'localhost', port: brokers.port(1) }], retryTimeoutMs: 15_000 });
}, 60_000);
afterAll(async () => {
  client?.close();
  await brokers?.destroy();
});

async function command(...args: string[]) {
  const program = runCommand([...args, '-b', brokers.address(1)]);
  program.endInput();
  expect(await program.ended, program.errors).toBe(0);
  return program.output;
}

async function newTopic(name: string): Promise<KnownTopic> {
  await command('topic', 'create', name, '--partitions=2');
  return (await readMetadata(cluster, [name])).topics.get(name)!;
}

const startCopy = (target: KnownTopic, source = 'orders with id 1') =>
  ExactCopy.start({ cluster, name: `copy-to-${target.name}`, target, source, mayAppend: false });

test('if a topic copy is killed before it commits, the next copy continues, and each record is copied exactly once', {
  timeout: 60_000,
}, async () => {
  const target = await newTopic('crashed');
  const killed = await startCopy(target);
  killed.add(0, { value: 'a' });
  killed.advance(0, 1n);
  await killed.commit();
  killed.add(0, { value: 'b' });
  killed.add(1, { value: 'c' });
  killed.advance(0, 2n);
  killed.advance(1, 1n);
  // Kill the copy after its records are acknowledged, but before its transaction is committed.
  await killed.producer.flush();

  const next = await startCopy(target);

  expect(next.isResumed).toBe(true);
  expect([...next.positions].sort()).toEqual([
    [0, 1n],
    [1, 0n],
  ]);
  expect([next.needsCopy(0, 0n), next.needsCopy(0, 1n), next.needsCopy(1, 0n)]).toEqual([false, true, true]);
  next.add(0, { value: 'b' });
  next.advance(0, 2n);
  next.add(1, { value: 'c' });
  next.advance(1, 1n);
  await next.commit();
  expect((await command('consume', 'crashed', '-e', '-f', '%p%v ')).trim().split(' ').sort()).toEqual(['0a', '0b', '1c']);

  // The first copy process may still be running when the second copy process starts.
  // The second process fences the producer of the first process, so that only the second process can write.
  killed.add(0, { value: 'zombie' });
  killed.advance(0, 9n);
  await expect(killed.commit()).rejects.toThrow();
  expect(await command('consume', 'crashed', '-e', '-f', '%v')).not.toContain('zombie');
});

test('a topic copy fails if the target topic has other records, or was copied from another source', {
  timeout: 60_000,
}, async () => {
  const target = await newTopic('taken');
  const copy = await startCopy(target);
  copy.add(0, { value: 'a' });
  copy.advance(0, 1n);
  await copy.commit();

  await expect(startCopy(target, 'orders with id 2')).rejects.toThrow(CopyRejected);
  const other = ExactCopy.start({ cluster, name: 'other', target, source: 'orders with id 1', mayAppend: false });
  await expect(other).rejects.toThrow('taken has records already');
});

test('a topic copy creates the target topic with the configs of the source topic', { timeout: 60_000 }, async () => {
  const settings = ['--config=retention.ms=-1', '--config=cleanup.policy=compact', '--config=message.timestamp.before.max.ms=1000'];
  await command('topic', 'create', 'forever', ...settings);
  const program = runCommand(['topic', 'copy', 'forever', 'forever-too', '-b', brokers.address(1)]);
  program.endInput();
  expect(await program.ended, program.errors).toBe(0);

  expect(program.errors).toMatch(
    /^Created forever-too with \d+ partitions? in the target cluster, with the source's .*\bretention\.ms=-1\b/,
  );
  const described = JSON.parse(await command('config', 'describe', 'topic', 'forever-too', '--json')) as { name: string; value: string }[];
  expect(Object.fromEntries(described.map(({ name, value }) => [name, value]))).toEqual({
    'cleanup.policy': 'compact',
    'message.timestamp.after.max.ms': '9223372036854775807',
    'retention.ms': '-1',
  });
});

test('a topic copy warns if an existing target keeps records for less time, until you run the suggested command', {
  timeout: 60_000,
}, async () => {
  await command('topic', 'create', 'ledger', '--config=retention.ms=-1');
  await command('topic', 'create', 'short-ledger', '--config=retention.ms=7d');
  const copy = async () => {
    const program = runCommand(['topic', 'copy', 'ledger', 'short-ledger', '-b', brokers.address(1)]);
    expect(await program.ended, program.errors).toBe(0);
    return program.errors;
  };

  const [, advice] = /^warning: short-ledger may soon delete .* (config set .*)$/m.exec(await copy())!;
  await command(...advice!.split(' '));

  expect(await copy()).not.toContain('warning');
});

test('a topic copy refuses a target whose default retention is shorter, until you run the suggested command', {
  timeout: 60_000,
}, async () => {
  await command('topic', 'create', 'archive', '--config=retention.ms=-1');
  await command('topic', 'create', 'plain-archive');

  const refused = runCommand(['topic', 'copy', 'archive', 'plain-archive', '-b', brokers.address(1)]);

  expect(await refused.ended).toBe(1);
  const [, advice] = /^error: plain-archive has the default retention\.ms=604800000, .* (config set .*)$/m.exec(refused.errors)!;
  await command(...advice!.split(' '));
  await command('topic', 'copy', 'archive', 'plain-archive');
});

test('with --groups, a topic copy commits offsets so that each group resumes at the same record in the target', {
  timeout: 120_000,
}, async () => {
  const source = await newTopic('worked');
  const writer = await startCopy(source);
  // Each transaction adds a marker, so the offsets of records differ in the copy.
  for (let transaction = 0; transaction < 5; transaction++) {
    for (let record = 0; record < 4; record++) writer.add(0, { value: `${transaction}.${record}` });
    writer.advance(0, BigInt(transaction + 1));
    await writer.commit();
  }
  const commit = (group: string, offset: bigint) => commitAsNonMember(cluster, group, [{ topic: 'worked', partition: 0, offset }]);
  const copiedOffset = async (group: string) =>
    (await committedOffsets(cluster, group)).find(({ topic }) => topic === 'worked-again')?.offset;
  const valueAt = async (topic: string, offset: bigint | undefined) =>
    (await command('consume', topic, '-p', '0', '-e', '-c', '1', '--offset', String(offset))).trim();
  // Offset 24 is the last marker.
  const groups = new Map([0n, 3n, 4n, 7n, 12n, 23n, 24n, 25n].map((offset) => [`readers-${offset}`, offset]));
  for (const [group, offset] of groups) await commit(group, offset);
  const copy = () => command('topic', 'copy', 'worked', 'worked-again', `--groups=${[...groups.keys()].join()}`);

  await copy();
  for (const [group, offset] of groups)
    expect(await valueAt('worked-again', await copiedOffset(group)), group).toBe(await valueAt('worked', offset));

  // Later, the group has read more. The next run counts from the end of the copy again.
  await commit('readers-3', 17n);
  await commit('readers-12', 2n);
  const before = await copiedOffset('readers-12');
  await copy();
  expect(await valueAt('worked-again', await copiedOffset('readers-3'))).toBe(await valueAt('worked', 17n));
  expect(await copiedOffset('readers-12'), 'offsets in the target never go back').toBe(before);
});

test('a topic copy shows its progress, speed and remaining time, but only on a terminal', { timeout: 60_000 }, async () => {
  const source = await newTopic('watched');
  const line = `${'x'.repeat(100)}\n`;
  const writer = runCommand(['produce', source.name, '-b', brokers.address(1)]);
  writer.type(line.repeat(20_000));
  writer.endInput();
  expect(await writer.ended, writer.errors).toBe(0);
  const copy = (to: string) => ['topic', 'copy', source.name, to, `--to=${brokers.address(1)}`, '-b', brokers.address(1)];

  const watched = runMainInTerminal(copy('shown'));
  expect(await watched.ended, watched.output).toBe(0);
  const unwatched = runCommand(copy('silent'));
  unwatched.endInput();
  expect(await unwatched.ended, unwatched.errors).toBe(0);

  expect(watched.output).toMatch(/\d+% \| \d+\/20000 \| (\d+|\?)\/s \| [^|]+ left/);
  expect(watched.output).toContain('Copied 20000 records');
  expect(unwatched.errors).not.toMatch(/% \||left/);
});
