/** Failures that other backup systems have had. Those that need real brokers are in simulator/scenarios/backup.slow.test.ts. */
import { expect, test } from 'vitest';
import { DamagedPointError } from './restore-source.ts';
import { TestBackup } from './testing.ts';

const busy = { mergedExtents: 3, entriesPerCatalog: 4, mergeIntervalMs: 1000, sweepIntervalMs: 1000 };
const damages = ['missing', 'damaged'] as const;
const yearMs = 365 * 86_400_000;

test('redpanda#9597: no object name is used twice, despite lost responses, late requests, merges and new uploaders', async () => {
  const backup = new TestBackup({ ...busy, retentionMs: 3000 });
  const names: string[] = [];
  backup.server.onWritten = (name) => void names.push(name);
  backup.server.faults = { probability: 0.1, maxLateMs: 1000 };

  for (const values of ['abcdefg', 'hijklmn', 'opqrstu']) {
    await backup.write(values);
    backup.restart();
  }
  backup.server.faults = undefined;
  await backup.runForMs(10_000);

  expect(names.length).toBeGreaterThan(backup.objects.size * 2);
  expect(new Set(names).size).toBe(names.length);
  expect(await backup.read()).toBe('abcdefghijklmnopqrstu');
});

test('redpanda#8959: after a crash between writing a pack and its entry, an idle cluster still completes the backup', async () => {
  const backup = new TestBackup(busy);
  await backup.write('a');
  let abandoned = '';
  backup.server.onWritten = (name) => {
    abandoned = name;
    backup.server.unreachableFrom.add('broker');
  };
  await backup.write('b');
  expect([abandoned.split('/')[0], await backup.read()]).toEqual(['packs', 'a']);

  backup.server.onWritten = undefined;
  backup.server.unreachableFrom.clear();
  backup.restart();
  await backup.runForMs(2000);

  expect(await backup.read()).toBe('ab');
  expect(backup.objects.has(abandoned)).toBe(false);
});

test('litestream#1270: retention deletes nothing that a running restore needs', async () => {
  const backup = new TestBackup({ ...busy, retentionMs: 2000 });
  await backup.write('ab');
  const source = await backup.open({ takesLease: true });
  const [leased, unleased] = [await source.findPoint(), await backup.findPoint()];
  backup.cluster.partition().startOffset = 2n;

  await backup.write('cdefgh');
  expect(await backup.read(leased)).toBe('ab');

  await source.close();
  await backup.write('ij');
  await expect(backup.read(unleased)).rejects.toThrow('the restore point has expired');
});

test('litestream#224, #535, #805: the uploader reports that the first pack is missing, and uploads its records again', async () => {
  const backup = new TestBackup({ sweepIntervalMs: 1000, mergeIntervalMs: 1000 });
  await backup.write('abc');

  const name = backup.damage(backup.list('packs')[0]!, 'missing');
  await expect(backup.read()).rejects.toThrow(`${name} is missing`);
  await backup.runForMs(6000);

  expect(backup.logLines).toEqual([`the backup is damaged: memory:/${name} is missing`]);
  expect(backup.uploader.status.damage).toEqual([`memory:/${name} is missing`]);
  expect(await backup.read()).toBe('abc');
  expect((await (await backup.findPoint()).readMetadata()).image.topics.byName('orders')).toBeDefined();
});

test.each(damages)('litestream#224, #535, #805: the latest restore point is readable even if the first entry is %s', async (how) => {
  const backup = new TestBackup();
  await backup.write('abc');

  backup.damage(1, how);

  expect(await backup.read()).toBe('abc');
});

test.each(damages)(
  'a %s pack is reported and never returned, the last good point is offered, and the uploader repairs the pack',
  async (how) => {
    const backup = new TestBackup({ mergedExtents: 6, mergeIntervalMs: 1000, sweepIntervalMs: 1000 });
    await backup.write('abcd');
    const name = backup.damage(backup.list('packs')[2]!, how);
    const source = await backup.open();

    const error = await backup.read(await source.findPoint()).catch((thrown: unknown) => thrown);

    expect(error).toBeInstanceOf(DamagedPointError);
    expect(String(error)).toContain(`orders-0 from offset 2 on: memory:/${name} is ${how}`);
    expect(await backup.read(await backup.world.finish(source.findPointBefore(error as DamagedPointError)))).toBe('ab');
    await backup.write('efghi');
    expect(await backup.read()).toBe('abcdefghi');
  },
);

test.each(damages)(
  'a %s entry is reported, the last intact restore point is offered, and the next uploader repairs the backup',
  async (how) => {
    const backup = new TestBackup();
    await backup.write('abcd');
    const name = backup.damage(3, how);
    const source = await backup.open();

    const error = await backup.read(await source.findPoint()).catch((thrown: unknown) => thrown);

    expect(String(error)).toContain(`${name} is ${how}`);
    expect(await backup.read(await backup.world.finish(source.findPointBefore(error as DamagedPointError)))).toBe('ab');
    backup.restart();
    await backup.runForMs(1000);
    expect(await backup.read()).toBe('abcd');
  },
);

test.each(['entries', 'catalogs'])('a running uploader notices that one of its %s is missing, and writes a new catalog', async (folder) => {
  const backup = new TestBackup({ sweepIntervalMs: 1000 });
  await backup.write('abcd');

  const name = backup.damage(backup.list(folder).at(folder === 'entries' ? 1 : 0)!, 'missing');
  await backup.runForMs(4000);

  expect(backup.logLines).toEqual([`the backup is damaged: memory:/${name} is missing`]);
  expect((await backup.open()).catalog).toMatchObject({ damage: [], savedSequence: 5 });
  expect(await backup.read()).toBe('abcd');
});

test('the log ids and offsets of a damaged entry are not reused, so later restore points never get wrong records', async () => {
  const backup = new TestBackup();
  const { cluster } = backup;
  await backup.write('a');
  cluster.createTopic('first');
  cluster.append('1', cluster.partition('first'));
  await backup.runForMs(1000);
  await backup.write('b');
  backup.damage(2, 'damaged');
  cluster.deleteTopic('first');
  cluster.createTopic('second');
  cluster.append('2', cluster.partition('second'));

  backup.restart();
  await backup.runForMs(1000);

  await expect(backup.read({ sequence: 3 }, 'second')).rejects.toThrow(DamagedPointError);
  expect([await backup.read(), await backup.read({}, 'second')]).toEqual(['ab', '2']);
});

test.each(damages)(
  'if the newest catalog is %s, the previous catalog is used, and deletions resume after the damaged catalog has expired',
  async (how) => {
    const backup = new TestBackup({ ...busy, retentionMs: 2000 });
    await backup.write('abcdefghij');
    const name = backup.damage(backup.list('catalogs')[0]!, how);

    expect(await backup.read()).toBe('abcdefghij');
    backup.restart();
    await backup.write('klmnopqrstuv');

    expect(backup.objects.has(name)).toBe(false);
    expect(backup.uploader.status.damage).toEqual([]);
  },
);

test('10 and 1,000 active partitions need equally many PUT requests, and an idle cluster needs one PUT per idle interval', async () => {
  const countPuts = async (partitions: number) => {
    const backup = new TestBackup();
    backup.cluster.createTopic('wide', partitions);
    await backup.runForMs(500);
    let puts = 0;
    backup.server.onWritten = () => void puts++;
    for (let round = 0; round < 2; round++) {
      for (let index = 0; index < partitions; index++) backup.cluster.append('a', backup.cluster.partition('wide', index));
      await backup.runForMs(1000);
    }
    const active = puts;
    await backup.runForMs(15_000);
    return { active, idle: puts - active };
  };

  expect([await countPuts(10), await countPuts(1000)]).toEqual(Array(2).fill({ active: 4, idle: 1 }));
});

test.each([
  { direction: 'ahead', byMs: yearMs },
  { direction: 'back', byMs: -yearMs },
])(
  'if the clock jumps $direction by a year, no restore point expires, and expiry resumes after the clock is corrected',
  async ({ byMs }) => {
    const backup = new TestBackup({ ...busy, retentionMs: 20_000 });
    await backup.write('ab');

    backup.host.jumpClock(byMs);
    await backup.write('cd');
    backup.host.jumpClock(-byMs);
    await backup.write('ef');
    const { sequence } = await backup.findPoint();

    expect([await backup.read({ sequence: 1 }), await backup.read()]).toEqual(['a', 'abcdef']);
    await backup.runForMs(45_000);
    await expect(backup.findPoint({ sequence })).rejects.toThrow('no such restore point');
  },
);

test('a clock that jumps ahead does not end the lease of a restore', async () => {
  const backup = new TestBackup(busy);
  await backup.write('a');
  await backup.open({ takesLease: true });

  backup.host.jumpClock(yearMs);
  await backup.write('bc');

  expect(backup.list('leases')).toHaveLength(1);
});
