import { expect, test, vi } from 'vitest';
import { silentLogger } from '#platform';
import { defaultLogConfig, type LogConfig } from '../format/log-config.ts';
import type { LogDirectoryOptions, PartitionLog } from '../index.ts';
import { batchOf, contentOf, openDirectory, startWorld, sweepDiskSteps, topicId, type World } from '../testing.ts';

const mib = 1024 * 1024;
const batch = batchOf(['x'.repeat(mib / 16 - 100)]);

async function start(options: Partial<LogDirectoryOptions> = {}, world: World = startWorld()) {
  const lines: string[] = [];
  const keep = (_fields: object, message: string) => lines.push(message);
  world.log = { ...silentLogger, child: () => world.log, info: keep, warn: keep };
  const directory = await openDirectory(world, options);
  directory.startHousekeeping();
  directory.startCleanup();
  const create = (topic: string, config: Partial<LogConfig> = {}) =>
    directory.createPartition(topic, 0, topicId, { ...defaultLogConfig, ...config });
  const settle = async () => {
    for (let round = 0; round < 6; round++) await world.clock.advance(0);
  };
  const write = async (log: PartitionLog, mebibytes: number, { commits = true } = {}) => {
    for (let count = 0; count < mebibytes * 16; count++) {
      log.append(batch, { leaderEpoch: 0, origin: 'client' });
      if (commits) log.highWatermark = log.logEndOffset;
      await log.flush();
      await world.clock.advance(0);
    }
    await settle();
  };
  const bytesOnDisk = ({ directory: path }: PartitionLog) =>
    world.disk.list(path).reduce((bytes, name) => bytes + world.disk.stat(`${path}/${name}`)!.size, 0);
  return { world, directory, lines, create, write, settle, bytesOnDisk };
}

const worldWithDisk = (mebibytes: number) => {
  const world = startWorld();
  world.disk.setCapacity(mebibytes * mib);
  return world;
};

test('retention.bytes holds within a small margin, also on the disk, without a retention check or a setting for segments', async () => {
  const { create, write, bytesOnDisk, lines } = await start({}, worldWithDisk(20));
  const log = await create('orders', { retentionBytes: 8 * mib });

  await write(log, 40);

  expect(log.segments.size).toBeGreaterThanOrEqual(8 * mib);
  expect(bytesOnDisk(log)).toBeLessThan(8.6 * mib);
  expect(lines.filter((line) => line.startsWith('deleting'))).toEqual(['deleting segments that exceed retention.bytes']);
});

test('retention.bytes frees space at once if it is set when the disk is full', async () => {
  const { create, write, settle, directory, world } = await start({}, worldWithDisk(20));
  const log = await create('orders');
  await expect(write(log, 20)).rejects.toThrow(/full|space/);

  log.updateConfig({ ...log.config, retentionBytes: 8 * mib });
  await settle();
  await world.clock.advance(250);

  expect(directory.monitor.state).toBe('ok');
  expect(log.segments.size / mib).toSatisfy((size: number) => size >= 8 && size <= 9);
});

test('retention.ms applies within 5 s on an almost full disk', async () => {
  const { create, write, world, settle } = await start({}, worldWithDisk(20));
  const log = await create('orders', { retentionMs: 1000 });
  await write(log, 17);

  await world.clock.advance(5000);
  await settle();

  expect(log.segments.size).toBe(0);
});

test.each([['delete'], ['compact']] as const)('deleting all records frees the active segment, with cleanup.policy=%s', async (policy) => {
  const { create, write, settle, bytesOnDisk } = await start({}, worldWithDisk(20));
  const log = await create('orders', { cleanupPolicy: [policy] });
  await write(log, 0.75);

  await log.incrementLogStartOffset(log.logEndOffset);
  await settle();

  expect([log.segments.size, log.logStartOffset, bytesOnDisk(log) < 1000]).toEqual([0, 12n, true]);
});

test('a power failure while a log is emptied keeps its end offset and its producers', async () => {
  await sweepDiskSteps(3, async (runPartly, seed) => {
    const world = startWorld(seed);
    const log = await (await openDirectory(world)).createPartition('orders', 0, topicId);
    log.append(batchOf(['a', 'b'], { producerId: 7n, producerEpoch: 0, baseSequence: 0 }), { leaderEpoch: 0, origin: 'client' });
    await log.flush();
    log.highWatermark = 2n;

    await runPartly(world.disk, log.incrementLogStartOffset(2n));
    world.disk = world.disk.crash('strict');

    const recovered = (await openDirectory(world)).partition('orders', 0)!;
    expect([recovered.logEndOffset, recovered.producers.get(7n) !== undefined]).toEqual([2n, true]);
    expect([[], ['0:a', '1:b']]).toContainEqual(await contentOf(recovered));
  });
});

test('the limit for all logs shortens only the largest topic, and says so', async () => {
  const { directory, create, write, world, lines } = await start();
  directory.retention.setTotalSize({ bytes: 10 * mib });
  const [busy, quiet] = [await create('busy'), await create('quiet')];
  await write(quiet, 3);
  await write(busy, 6.5);
  expect([busy.logStartOffset, busy.shortening]).toEqual([0n, undefined]);

  await write(busy, 20);
  await world.clock.advance(5000);

  expect(directory.retention.status).toMatchObject({ limitBytes: 10 * mib, keptBytes: 0, problem: undefined });
  expect(directory.retention.status!.usedBytes / mib).toSatisfy((size: number) => size >= 10 && size < 10.5);
  expect([quiet.logStartOffset, quiet.shortening]).toEqual([0n, undefined]);
  expect(busy.shortening).toEqual({ startOffset: busy.logStartOffset, oldestTimestamp: 1_700_000_000_000n });
  expect(lines).toContain('deleting segments that exceed log.retention.total.size');
});

test('the limit holds if it takes less than a segment from each of many partitions', async () => {
  const { directory, write, settle } = await start();
  const logs: PartitionLog[] = [];
  for (let partition = 0; partition < 16; partition++) {
    logs.push(await directory.createPartition('wide', partition, topicId, { ...defaultLogConfig, segmentBytes: mib }));
    await write(logs.at(-1)!, 1.5);
  }

  directory.retention.setTotalSize({ bytes: 16 * mib });
  await settle();

  expect(logs.reduce((bytes, log) => bytes + log.retainedBytes, 0) / mib).toSatisfy((size: number) => size >= 16 && size <= 17.6);
});

test('a share of the disk applies as soon as it is set', async () => {
  const { directory, create, write, settle } = await start({}, worldWithDisk(40));
  const log = await create('busy');
  await write(log, 20);

  directory.retention.setTotalSize({ shareOfDisk: 0.25 });
  await settle();

  expect(log.segments.size / mib).toSatisfy((size: number) => size >= 10 && size <= 11);
});

test.each([
  { what: 'a topic with retention.ms=-1', config: { retentionMs: -1 } },
  { what: 'a compacted topic', config: { cleanupPolicy: ['compact'] } },
  { what: 'an internal topic', options: { usesReserve: (topic: string) => topic === 'busy' } },
  { what: 'records above the high watermark', commits: false },
  { what: 'records that wait for the backup', options: { hasBucket: true } },
] as const)('the limit keeps $what and a small topic, and warns early', async ({ config, options, commits }) => {
  const { directory, create, write, world, lines } = await start(options);
  await world.clock.advance(30_000);
  directory.retention.setTotalSize({ bytes: 10 * mib });
  const [busy, quiet] = [await create('busy', { segmentBytes: mib, ...config }), await create('quiet', { segmentBytes: mib / 8 })];
  await write(quiet, 0.25);
  await write(busy, 8.5, { commits });
  await world.clock.advance(5000);
  expect(lines.at(-1)).toMatch(/^log.retention.total.size \(10.0 MiB\) has too little to delete/);

  await write(busy, 5, { commits });

  expect([busy.logStartOffset, quiet.logStartOffset]).toEqual([0n, 0n]);
});

test('a broker that restarts at its limit does not warn before it can know what is in the bucket', async () => {
  const first = await start();
  await first.write(await first.create('busy', { segmentBytes: mib }), 9);
  await first.directory.close();
  const { directory, world, settle } = await start({ hasBucket: true }, first.world);

  directory.retention.setTotalSize({ bytes: 10 * mib });
  await settle();
  expect(directory.retention.status).toMatchObject({ limitBytes: 10 * mib, problem: undefined });

  await world.clock.advance(35_000);
  expect(directory.retention.status?.problem).toMatch(/has too little to delete/);
});

test('a limit above the space of the disk causes a warning', async () => {
  const { directory, settle } = await start({}, worldWithDisk(20));

  directory.retention.setTotalSize({ bytes: 30 * mib });
  await settle();

  expect(directory.retention.status?.problem).toMatch(/is too high: the disk is full when the logs take 18/);
});

test('a volume that reports a size of 0 accepts records, and a share of it is no limit', async () => {
  const { directory, create, write, settle, world } = await start();
  const log = await create('busy');
  await write(log, 1);
  vi.spyOn(world.disk, 'totalBytes').mockReturnValue(0);
  vi.spyOn(world.disk, 'freeBytes').mockReturnValue(0);
  await world.clock.advance(250);

  directory.retention.setTotalSize({ shareOfDisk: 0.7 });
  await settle();

  expect(log.logStartOffset).toBe(0n);
  await write(log, 1);
  expect(log.logEndOffset).toBe(32n);
});
