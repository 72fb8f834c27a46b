import { expect, test } from 'vitest';
import { type DiskPersonalityName, SharedDiskState, SimulatedDisk, SimulatedFileSystem, SimulatedWorld } from '#simulated';
import { type Disk, DiskError, nameRulesOf, SeededRandom } from './index.ts';

const text = (value: string): Buffer => Buffer.from(value);
const failsWith = (code: string) => expect.objectContaining({ code });

function startHost(personality: DiskPersonalityName = 'windows', seed = 1) {
  const world = new SimulatedWorld({ seed, disk: { personality } });
  const host = world.node('host');
  host.disk.makeDirectory('/data/orders-0');
  return { world, host, disk: host.disk };
}

test('a simulated Windows disk refuses to delete or replace open files, and to rename files that are in use', () => {
  const system = new SimulatedFileSystem(new SharedDiskState({ personality: 'windows', schedule: () => {} }));
  system.makeDirectory('/a');
  system.append('/other', text(''));
  void system.open('/a/log', 'create').sync();

  expect(() => system.remove('/a/log')).toThrow(failsWith('EPERM'));
  expect(() => system.removeDirectory('/A')).toThrow(failsWith('EPERM'));
  expect(() => system.rename('/other', '/a/log')).toThrow(failsWith('EPERM'));
  expect(() => system.rename('/a/log', '/a/new')).toThrow(failsWith('EPERM'));
  expect(() => system.rename('/a', '/b')).toThrow(failsWith('EPERM'));
});

test.each(['con', 'NUL', 'aux.txt', 'com1', 'con.x-0', 'name.', 'a:b', 'a?'])('a simulated Windows disk cannot store %s', (name) => {
  const { disk } = startHost();

  expect(() => disk.makeDirectory(`/data/${name}`)).toThrow(failsWith('EINVAL'));
  expect(() => disk.open(`/data/${name}`, 'create')).toThrow(failsWith('EINVAL'));
  expect(() => disk.rename('/data/orders-0', `/data/${name}`)).toThrow(failsWith('EINVAL'));
});

test.each([
  { personality: 'linux', ignoresCase: false, storesDevices: true },
  { personality: 'macos', ignoresCase: true, storesDevices: true },
  { personality: 'windows', ignoresCase: true, storesDevices: false },
] as const)('the name rules of $personality are found without leaving a file', async ({ personality, ignoresCase, storesDevices }) => {
  const { disk } = startHost(personality);
  disk.lock('/data');

  const rules = nameRulesOf(disk, '/data');

  expect(rules.ignoresCase).toBe(ignoresCase);
  expect(['con.x-0', 'con-0', 'console.x-0'].map(rules.canStore)).toEqual([storesDevices, true, true]);
  expect(disk.list('/data')).toEqual(['.lock', 'orders-0']);
});

test('syncDirectory makes both changes durable if a directory is renamed during an fsync and then created again', async () => {
  const { world, host, disk } = startHost();
  const old = disk.open('/data/orders-0/log', 'create');
  old.write([text('old')], 0);
  disk.syncAll();
  disk.stallNext('sync', 100_000);
  const syncing = old.sync();

  disk.rename('/data/orders-0', '/data/deleted');
  disk.makeDirectory('/data/orders-0');
  const replacing = disk.replace('/data/orders-0/log', text('new'));

  expect(disk.list('/data')).toEqual(['deleted', 'orders-0']);
  expect(disk.files().map(({ path }) => path)).toContain('/data/orders-0/log');
  await world.finish(Promise.all([syncing, replacing, disk.syncDirectory('/data')]), 200_000);
  host.cutPower('strict');
  expect(host.disk.files().map(({ path }) => `${path} ${host.disk.readFile(path)}`)).toEqual([
    '/data/deleted/log old',
    '/data/orders-0/log new',
  ]);
});

test('if a renamed file stays busy for a minute, syncDirectory fails and names the file, and the file keeps its old name', async () => {
  const { world, disk } = startHost();
  disk.failNext('rename', 'EBUSY', { times: Number.POSITIVE_INFINITY });

  disk.rename('/data/orders-0', '/data/deleted');

  await expect(world.finish(disk.syncDirectory('/data'), 70_000)).rejects.toThrow('/data/orders-0: another program has it open');
  expect(world.nowMs).toBeGreaterThanOrEqual(60_000);
  expect(disk.list('/data')).toEqual(['orders-0']);
});

test('a busy file does not delay the sync of another directory', async () => {
  const { world, disk } = startHost();
  disk.append('/data/orders-0/log', text(''));
  disk.failNext('remove', 'EPERM', { times: Number.POSITIVE_INFINITY });

  disk.remove('/data/orders-0/log');

  await world.finish(disk.syncDirectory('/data'), 100);
});

test('open is retried while the file is busy, but not forever', () => {
  const { disk } = startHost();

  disk.failNext('open', 'EBUSY', { times: 30 });
  expect(disk.open('/data/file', 'create').size).toBe(0);
  disk.failNext('open', 'EBUSY', { times: 100 });
  expect(() => disk.open('/data/file', 'read')).toThrow(failsWith('EBUSY'));
});

test('random operations on busy files give the same results as on Linux, both immediately and after a restart', async () => {
  for (let seed = 0; seed < 30; seed++) {
    const { world, host, disk } = startHost('windows', seed);
    const linux = new SimulatedDisk();
    linux.makeDirectory('/data/orders-0');
    for (const each of [disk, linux]) each.lock('/data');
    const random = new SeededRandom(seed);
    for (let step = 0; step < 60; step++) {
      const operation = drawOperation(random, text(`${step},`));
      expect(outcomeOf(operation, disk), `seed ${seed}: ${operation}`).toBe(outcomeOf(operation, linux));
      expect(treeOf(disk), `seed ${seed}`).toEqual(treeOf(linux));
      if (random.chance(0.3)) await world.run({ forMs: random.fraction() });
    }

    await world.run({ forMs: 100_000 });
    host.kill();

    expect(treeOf(host.disk), `seed ${seed}`).toEqual(treeOf(linux));
  }
});

function drawOperation(random: SeededRandom, bytes: Buffer): (disk: Disk) => void {
  const drawDirectory = () => `/data/orders-${random.below(3)}`;
  const [directory, otherDirectory] = [drawDirectory(), drawDirectory()];
  const [file, otherFile] = [`${directory}/${random.below(2)}`, `${otherDirectory}/${random.below(2)}`];
  const write = (disk: Disk) => {
    const opened = disk.open(file, 'append-or-create');
    opened.write([bytes], opened.size);
    void opened.sync();
  };
  const operations: ((disk: Disk) => void)[] = [
    write,
    write,
    write,
    (disk) => disk.makeDirectory(directory),
    (disk) => disk.rename(file, otherFile),
    (disk) => disk.stat(otherDirectory) ?? disk.rename(directory, otherDirectory),
    (disk) => disk.remove(file),
    (disk) => disk.removeDirectory(directory),
  ];
  return operations[random.below(operations.length)]!;
}

function outcomeOf(operation: (disk: Disk) => void, disk: Disk): string {
  try {
    operation(disk);
    return 'done';
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return error.code;
  }
}

function treeOf(disk: Disk, path = '/data'): unknown {
  if (disk.stat(path)!.kind === 'file') return disk.readFile(path).toString();
  return disk.list(path).map((name) => [name, treeOf(disk, `${path}/${name}`)]);
}
