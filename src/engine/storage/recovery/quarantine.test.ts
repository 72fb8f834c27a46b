import { expect, test } from 'vitest';
import { openDirectory, startWorld, type World } from '../testing.ts';

const owner = { topic: 'orders', partition: 0 };

async function createFile({ disk }: World, content: string): Promise<string> {
  await disk.replace('/file', Buffer.from(content));
  return '/file';
}

test('quarantined files and parts of files survive a power failure, and the next start lists them', async () => {
  const world = startWorld();
  const { quarantine } = await openDirectory(world);
  await world.disk.replace('/data/other', Buffer.from('whole'));
  const ranges = [{ path: await createFile(world, 'head tail'), from: 5, to: 9 }];

  const item = (await quarantine.add(owner, 'a test', { files: ['/data/other'], ranges }))!;

  expect(quarantine.addedBytes).toBe(9);
  world.disk = world.disk.restart();
  expect((await openDirectory(world)).quarantine.items).toEqual([{ ...item, partition: 'orders-0', bytes: 9, reason: 'a test' }]);
  world.disk = world.disk.crash('strict');
  expect(world.disk.readFile(`${item.path}/file.from-byte-5`).toString()).toBe('tail');
  expect(world.disk.readFile(`${item.path}/other.from-byte-0`).toString()).toBe('whole');
  expect(world.disk.stat('/data/other')).toBeUndefined();
});

test('intact records stay in quarantine despite the size limit, a move of their replica, and a restart (C3)', async () => {
  const world = startWorld();
  const ranges = [{ path: await createFile(world, 'records'), from: 0, to: 7 }];
  await (await openDirectory(world)).quarantine.add(owner, 'kept', { ranges, keptFor: 'id' });
  world.disk = world.disk.restart();
  const { quarantine } = await openDirectory(world, { quarantineBytes: 8 });

  for (const reason of ['old', 'new']) await quarantine.add(owner, reason, { ranges });
  expect(quarantine.items.map(({ reason }) => reason)).toEqual(['kept', 'new']);
  quarantine.removeItemsOf('orders-0');
  quarantine.removeItemsOf('orders-0', 'id of a later topic');
  expect(quarantine.items.map(({ reason }) => reason)).toEqual(['kept']);
  quarantine.removeItemsOf('orders-0', 'id');
  expect(quarantine.items).toEqual([]);
});

test('above its size limit, the quarantine removes the oldest directories, but never the newest or those of Apache Kafka', async () => {
  const world = startWorld();
  const ofKafka = `orders-0.${'0'.repeat(32)}-stray`;
  world.disk.makeDirectory(`/data/${ofKafka}`);
  const { quarantine } = await openDirectory(world, { quarantineBytes: 10 });
  const add = async (bytes: number) => {
    await quarantine.add(owner, 'a test', { files: [await createFile(world, 'x'.repeat(bytes))] });
    await world.clock.advance(1);
    return quarantine.items.map((item) => item.bytes);
  };

  expect([await add(4), await add(5), await add(3), await add(50)]).toEqual([[4], [4, 5], [5, 3], [50]]);

  const newest = quarantine.items[0]!.path.slice('/data/'.length);
  expect(world.disk.list('/data').filter((name) => name.endsWith('-stray'))).toEqual([ofKafka, newest]);
});

test('an oversized quarantine directory stays until the total size of the newer directories exceeds the size limit', async () => {
  const world = startWorld();
  const { quarantine } = await openDirectory(world, { quarantineBytes: 10 });
  const sizes: number[][] = [];

  for (const bytes of [50, 1, 9, 2]) {
    await quarantine.add(owner, 'a test', { files: [await createFile(world, 'x'.repeat(bytes))] });
    sizes.push(quarantine.items.map((item) => item.bytes));
  }

  expect(sizes).toEqual([[50], [50, 1], [50, 1, 9], [2]]);
});

test('if the disk fills up during a copy into the quarantine, the incomplete copy is removed', async () => {
  const world = startWorld();
  const { quarantine } = await openDirectory(world);
  const ranges = [{ path: await createFile(world, 'x'.repeat(100)), from: 0, to: 100 }];
  world.disk.setFreeBytes(50);

  expect(await quarantine.add(owner, 'a test', { ranges })).toBeUndefined();

  expect(world.disk.list('/data').filter((name) => name.endsWith('-stray'))).toEqual([]);
});

test('only a directory with evidence counts as a loss, also after a restart, until an operator removes its mark', async () => {
  const world = startWorld();
  const ranges = [{ path: await createFile(world, 'records'), from: 0, to: 7 }];
  const { quarantine } = await openDirectory(world);
  await quarantine.add(owner, 'torn', { ranges });
  await quarantine.add(owner, 'shortened', { isLoss: true });
  await quarantine.add(owner, 'unknown topic', { ranges, keptFor: 'id' });
  await quarantine.add(owner, 'tail of a crashed leader', { ranges, keptFor: 'id', isPrecaution: true });
  await quarantine.add(owner, 'committed', { ranges, keptFor: 'id', isLoss: true });

  world.disk = world.disk.restart();

  const reopened = (await openDirectory(world)).quarantine;
  expect(reopened.losses).toMatchObject([
    { reason: 'shortened', bytes: 0 },
    { reason: 'committed', bytes: 7 },
  ]);
  for (const { path } of reopened.losses) world.disk.remove(`${path}/loss`);
  expect([reopened.losses, reopened.items.length]).toEqual([[], 5]);
});

test.each([
  { limit: 'size', quarantineBytes: 21, added: 5, left: 3 },
  { limit: 'number', quarantineBytes: 1 << 30, added: 1002, left: 1000 },
])('precautions are limited in $limit, and displace neither a corrupt log nor lost records', async ({ quarantineBytes, added, left }) => {
  const world = startWorld();
  const ranges = [{ path: await createFile(world, 'records'), from: 0, to: 7 }];
  const { quarantine } = await openDirectory(world, { quarantineBytes });
  await quarantine.add(owner, 'corrupt', { ranges });
  await quarantine.add(owner, 'committed', { ranges, keptFor: 'id', isLoss: true });
  const reasons = Array.from({ length: added }, (_, index) => `crash ${index}`);

  for (const reason of reasons) await quarantine.add(owner, reason, { ranges, keptFor: 'id', isPrecaution: true });

  expect(quarantine.items.map(({ reason }) => reason)).toEqual(['corrupt', 'committed', ...reasons.slice(-left)]);
});
