import { describe, expect, test } from 'vitest';
import { CorruptLogError, defaultLogConfig, type LogDirectory } from '../index.ts';
import { batchOf, contentOf, openDirectory, startWorld, topicId, type World } from '../testing.ts';

const file = '/data/orders-0/00000000000000000000.log';
const producerAppend = { leaderEpoch: 0, origin: 'client' } as const;

/**
 * Creates partitions orders-0 and bills-0 with three flushed records each. Then kills the broker, and overwrites the end of orders-0.
 */
async function createCorruptPartition({ isOverwritten = true } = {}): Promise<World> {
  const world = startWorld();
  const directory = await openDirectory(world);
  for (const topic of ['orders', 'bills']) {
    const log = await directory.createPartition(topic, 0, topicId);
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text]), producerAppend);
    log.highWatermark = 3n;
    await log.syncFiles();
  }
  await directory.checkpoint();
  world.disk = world.disk.restart();
  if (isOverwritten) await world.disk.replace(file, Buffer.from(world.disk.readFile(file)).fill('x', 100));
  return world;
}

async function listStrayDirectories(world: World): Promise<string[]> {
  await world.clock.advance(1);
  return world.disk.list('/data').filter((name) => name.endsWith('-stray'));
}

async function expectEmptyLog(directory: LogDirectory): Promise<void> {
  const log = await directory.createPartition('orders', 0, topicId);
  expect(log).toMatchObject({ logStartOffset: 0n, logEndOffset: 0n, highWatermark: 0n });
}

describe('a partition with corrupt files', () => {
  test('a corrupt partition is detected at every start, not only at the first start after the corruption (S4)', async () => {
    const world = await createCorruptPartition();
    for (let start = 0; start < 3; start++) {
      const directory = await openDirectory(world);
      expect(directory.failedPartitions()[0]?.failure.message).toContain('below the recovery point 3');
      expect(directory.partition('bills', 0)?.logEndOffset).toBe(3n);
      await directory.checkpoint();
      world.disk = world.disk.restart();
    }
  });

  test('renameToStray keeps the files of a corrupt partition, and an empty log can be created in its place', async () => {
    const world = await createCorruptPartition();
    const directory = await openDirectory(world);
    const before = world.disk.readFile(file);

    const path = await directory.renameToStray('orders', 0);

    expect(path).toMatch(/^\/data\/orders-0\.[0-9a-f]{16}-stray$/);
    expect(directory.failedPartitions()).toEqual([]);
    expect(world.disk.readFile(`${path}/00000000000000000000.log`)).toEqual(before);
    await expectEmptyLog(directory);
    directory.partition('orders', 0)!.append(batchOf(['new']), producerAppend);
    await directory.close();
    const restarted = await openDirectory(world);
    expect(restarted.failedPartitions()).toEqual([]);
    expect(restarted.lastCleanShutdown).toBeDefined();
    expect(
      restarted
        .partitions()
        .map(({ name }) => name)
        .sort(),
    ).toEqual(['bills-0', 'orders-0']);
    expect(await listStrayDirectories(world)).toHaveLength(1);
  });

  test('a partition directory that was renamed to -stray keeps this name after a power failure (S9)', async () => {
    const world = await createCorruptPartition();
    const directory = await openDirectory(world);
    await directory.renameToStray('orders', 0);
    world.disk = world.disk.crash('strict');
    const second = await openDirectory(world);
    expect(second.failedPartitions()).toEqual([]);
    expect(second.partition('orders', 0)).toBeUndefined();

    const log = await second.createPartition('orders', 0, topicId);
    log.append(batchOf(['new']), producerAppend);
    await log.flush();
    world.disk = world.disk.crash('strict');

    const third = await openDirectory(world);
    expect(third.failedPartitions()).toEqual([]);
    expect(await contentOf(third.partition('orders', 0)!)).toEqual(['0:new']);
    expect(third.partition('orders', 0)?.highWatermark).toBe(0n);
  });

  test('the empty log that replaces a corrupt log does not inherit the old recovery point', async () => {
    const world = await createCorruptPartition();
    world.disk.removeDirectory('/data/bills-0');
    const directory = await openDirectory(world);
    await directory.renameToStray('orders', 0);
    await expectEmptyLog(directory);
    world.disk = world.disk.crash('strict');

    expect((await openDirectory(world)).failedPartitions()).toEqual([]);
  });

  test('a partition directory can be renamed to -stray after its open log was marked as corrupt', async () => {
    const world = await createCorruptPartition({ isOverwritten: false });
    const directory = await openDirectory(world);
    const log = directory.partition('orders', 0)!;
    const flushed = log.flush();
    log.markCorrupt(new CorruptLogError(file, 'corrupt'));

    await directory.renameToStray('orders', 0);

    await flushed;
    expect(directory.partition('orders', 0)).toBeUndefined();
    await expectEmptyLog(directory);
    expect(directory.state).toBe('online');
  });

  test('the -stray directories of a partition are kept until the partition is deleted', async () => {
    const world = await createCorruptPartition();
    const directory = await openDirectory(world);
    const first = await directory.renameToStray('orders', 0);
    const log = await directory.createPartition('orders', 0, topicId, { ...defaultLogConfig, segmentBytes: 200 });
    for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(80)]), producerAppend);
    await log.flush();
    world.disk.makeDirectory('/data/more.orders-0.00000000-stray');
    await directory.close();
    const second = await openDirectory(world);
    const restarted = second.partition('orders', 0)!;
    restarted.markCorrupt(new CorruptLogError(file, 'corrupt'));

    const path = await second.renameToStray('orders', 0);

    expect(await listStrayDirectories(world)).toEqual([
      'more.orders-0.00000000-stray',
      ...[first, path].map((each) => each.slice('/data/'.length)),
    ]);
    await second.createPartition('orders', 0, topicId);
    await second.deletePartition('orders', 0);
    expect(await listStrayDirectories(world)).toEqual(['more.orders-0.00000000-stray']);
  });

  test('renameToStray rejects a partition that is not corrupt', async () => {
    const world = await createCorruptPartition();
    const directory = await openDirectory(world);

    await expect(directory.renameToStray('bills', 0)).rejects.toThrow('because its log is not corrupt');

    expect(directory.partition('bills', 0)?.logEndOffset).toBe(3n);
  });
});

test('an error while removing a deleted segment takes the data directory offline, but does not stop the broker (S5)', async () => {
  const world = startWorld();
  const directory = await openDirectory(world);
  const log = await directory.createPartition('orders', 0, topicId, { ...defaultLogConfig, segmentBytes: 200, retentionBytes: 0 });
  for (const text of ['a', 'b', 'c']) log.append(batchOf([text.repeat(80)]), producerAppend);
  log.highWatermark = 3n;
  await directory.applyRetention();
  world.disk.failNext('remove', 'EIO', { path: '.deleted' });

  await world.clock.advance(60_000);

  expect(directory.state).toBe('offline');
});
