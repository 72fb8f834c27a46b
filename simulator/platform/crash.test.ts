import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '#platform/seeded-random.ts';
import { SimulatedDisk } from './disk.ts';
import type { CrashMode } from './disk-image.ts';

const crashModes: CrashMode[] = ['strict', 'ordered', 'hostile'];
const text = (value: string): Buffer => Buffer.from(value);

async function createDiskWithFile(seed: string | number, content: string) {
  const disk = new SimulatedDisk({ random: new SeededRandom(seed) });
  const file = disk.open('log', 'create');
  file.write([text(content)], 0);
  await file.sync();
  await disk.syncDirectory('/');
  return { disk, file };
}

/** Runs `resultOf` with 60 seeds, and returns the distinct results. */
async function collectDistinctResults(resultOf: (seed: number) => Promise<string>): Promise<Set<string>> {
  const seen = new Set<string>();
  for (let seed = 0; seed < 60; seed++) seen.add(await resultOf(seed));
  return seen;
}

describe.each(crashModes)('power failure in crash mode %s', (mode) => {
  test('synced bytes survive, and each unsynced byte is kept, lost or reads as zero', async () => {
    const appends = fc.array(fc.record({ size: fc.integer({ min: 1, max: 1500 }), sync: fc.boolean() }), { maxLength: 12 });
    await fc.assert(
      fc.property(fc.nat(), appends, async (seed, steps) => {
        const { disk, file } = await createDiskWithFile(seed, '');
        let synced = 0;
        let byte = 0;
        for (const { size, sync } of steps) {
          file.write([Buffer.alloc(size, ++byte)], file.size);
          if (sync) {
            await file.sync();
            synced = file.size;
          }
        }
        const written = file.readNow(0, file.size);

        const survived = disk.crash(mode).readFile('log');

        expect(survived.length).toBeGreaterThanOrEqual(synced);
        expect(survived.length).toBeLessThanOrEqual(written.length);
        expect(survived.subarray(0, synced).equals(written.subarray(0, synced))).toBe(true);
        expect(survived.every((value, at) => value === written[at] || (at >= synced && value === 0))).toBe(true);
        if (mode === 'strict') expect(survived.length).toBe(synced);
        if (mode === 'ordered') expect(survived.equals(written.subarray(0, survived.length))).toBe(true);
      }),
    );
  });

  test('synced bytes survive a crash, unless they were overwritten or truncated after the last sync', async () => {
    const operation = fc.oneof(
      fc.record({ kind: fc.constant('write' as const), at: fc.nat(3000), size: fc.integer({ min: 1, max: 1500 }) }),
      fc.record({ kind: fc.constant('truncate' as const), at: fc.nat(4000) }),
      fc.record({ kind: fc.constant('sync' as const) }),
    );
    await fc.assert(
      fc.property(fc.nat(), fc.array(operation, { maxLength: 20 }), async (seed, operations) => {
        const { disk, file } = await createDiskWithFile(seed, '');
        let durable = file.readNow(0, 0);
        let touchedFrom = Number.POSITIVE_INFINITY;
        const touched = new Set<number>();
        let byte = 0;
        for (const step of operations) {
          if (step.kind === 'sync') {
            await file.sync();
            durable = file.readNow(0, file.size);
            touched.clear();
            touchedFrom = Number.POSITIVE_INFINITY;
          } else if (step.kind === 'truncate') {
            touchedFrom = Math.min(touchedFrom, step.at, file.size);
            file.truncate(step.at);
          } else {
            const at = Math.min(step.at, file.size);
            file.write([Buffer.alloc(step.size, ++byte)], at);
            for (let index = at; index < at + step.size; index++) touched.add(index);
          }
        }
        const volatileCopy = file.readNow(0, file.size);
        const next = disk.crash(mode);
        const survived = next.readFile('log');

        const guaranteedLength = Math.min(durable.length, touchedFrom);
        expect(survived.length).toBeGreaterThanOrEqual(guaranteedLength);
        expect(survived.every((value, at) => at >= guaranteedLength || touched.has(at) || value === durable[at])).toBe(true);
        if (mode === 'strict') expect(survived.equals(durable)).toBe(true);
        if (touched.size === 0 && touchedFrom === Number.POSITIVE_INFINITY) expect(survived.equals(volatileCopy)).toBe(true);
        // The data that survived the crash is durable, so another crash must not lose it.
        expect(next.crash('strict').readFile('log').equals(survived)).toBe(true);
      }),
    );
  });

  test('a crash during replace() leaves the old or the new content, and a crash after replace() leaves the new content', async () => {
    const [older, newer] = ['o'.repeat(2000), 'n'.repeat(3000)];
    for (let seed = 0; seed < 200; seed++) {
      const { disk } = await createDiskWithFile(seed, older);
      let done = false;
      const replacing = disk.replace('log', text(newer)).then(() => {
        done = true;
      });
      for (let turn = 0; turn < seed % 12; turn++) await null;
      const wasDone = done;
      const next = disk.crash(mode);
      await replacing.catch(() => {});

      const survived = next.readFile('log').toString();
      expect(survived === newer || (!wasDone && survived === older)).toBe(true);
    }
  });

  test('a synced file with an unsynced rename survives under its old or its new name', async () => {
    for (let seed = 0; seed < 50; seed++) {
      const { disk } = await createDiskWithFile(seed, 'content');
      disk.makeDirectory('elsewhere');
      await disk.syncDirectory('/');
      disk.rename('log', 'elsewhere/moved');
      const next = disk.crash(mode);
      const places = ['log', 'elsewhere/moved'].filter((path) => next.stat(path));
      expect(places).toHaveLength(1);
      expect(next.readFile(places[0]!).toString()).toBe('content');
    }
  });

  test('a disk object throws an error if it is used after its process has ended', async () => {
    const { disk, file } = await createDiskWithFile(1, 'x');
    disk.lock('/');
    const next = disk.crash(mode);

    expect(() => file.readNow(0, 1)).toThrow('ended');
    expect(() => file.write([text('x')], 0)).toThrow('ended');
    await expect(file.sync()).rejects.toThrow('ended');
    expect(() => disk.open('log', 'read')).toThrow('ended');
    next.lock('/').release();
  });
});

test.each([
  { mode: 'strict' as const, expected: ['gone'] },
  { mode: 'ordered' as const, expected: ['empty', 'gone', 'whole'] },
  { mode: 'hostile' as const, expected: ['empty', 'gone', 'whole'] },
])('a synced file may be lost in a crash of mode $mode if its directory was not synced', async ({ mode, expected }) => {
  const seen = await collectDistinctResults(async (seed) => {
    const disk = new SimulatedDisk({ random: new SeededRandom(seed) });
    const file = disk.open('log', 'create');
    // Only runs with an even seed sync the file.
    if (seed % 2 === 0) {
      file.write([text('x')], 0);
      await file.sync();
    }
    const next = disk.crash(mode);
    if (!next.stat('log')) return 'gone';
    return next.stat('log')!.size === 0 ? 'empty' : 'whole';
  });
  expect([...seen].sort()).toEqual(expected);
});

test('in crash mode hostile, each sector is kept, lost or torn independently, and a file may keep its size without the data', async () => {
  const shapes = await collectDistinctResults(async (seed) => {
    const { disk, file } = await createDiskWithFile(seed, '');
    file.write([Buffer.alloc(512 * 4, 1)], 0);
    const survived = disk.crash('hostile').readFile('log');
    const sectors = Array.from({ length: 4 }, (_, index) => new Set(survived.subarray(index * 512, index * 512 + 512)));
    return sectors.map((values) => (values.size === 0 ? '-' : values.size === 2 ? 't' : values.has(1) ? '1' : '0')).join('');
  });
  for (const shape of ['----', '1111']) expect(shapes).toContain(shape);
  for (const pattern of [/01/, /10/, /0$/, /t/]) expect([...shapes].some((shape) => pattern.test(shape))).toBe(true);
});

test('a crash can restore a file whose deletion was not synced', async () => {
  const { disk } = await createDiskWithFile(3, 'content');
  disk.remove('log');
  expect(disk.stat('log')).toBeUndefined();
  expect(disk.crash('strict').readFile('log').toString()).toBe('content');
});

test('killing a process loses no written data, synced or not', async () => {
  const { disk, file } = await createDiskWithFile(3, 'content');
  file.write([text('!')], 7);
  const next = disk.restart();
  expect(next.readFile('log').toString()).toBe('content!');
  expect(next.crash('strict').readFile('log').toString()).toBe('content');
});

test('after a failed sync, later syncs succeed but do not make the bytes of the failed sync durable, as on Linux', async () => {
  const { disk, file } = await createDiskWithFile(3, 'durable');
  file.write([text(' lost')], 7);
  disk.failNext('sync', 'EIO');
  await expect(file.sync()).rejects.toMatchObject({ code: 'EIO' });
  await file.sync();
  file.write([text(' new')], 12);
  await file.sync();

  const restarted = disk.restart();
  expect(restarted.readFile('log').toString()).toBe('durable lost new');
  await restarted.open('log', 'write').sync();
  expect(restarted.files()).toEqual([{ path: '/log', size: 16, syncedBytes: 7 }]);
  expect(restarted.crash('strict').readFile('log').toString()).toBe('durable\0\0\0\0\0 new');
});

test('bytes that are written again after a failed sync are durable after the next sync', async () => {
  const { disk, file } = await createDiskWithFile(3, 'durable');
  file.write([text(' lost')], 7);
  disk.failNext('sync', 'EIO', { times: 2 });
  await expect(file.sync()).rejects.toMatchObject({ code: 'EIO' });
  file.write([text(' again')], 12);
  await expect(file.sync()).rejects.toMatchObject({ code: 'EIO' });

  const restarted = disk.restart();
  const reopened = restarted.open('log', 'write');
  reopened.write([reopened.readNow(7, 11)], 7);
  expect(restarted.files()).toEqual([{ path: '/log', size: 18, syncedBytes: 7 }]);
  await reopened.sync();

  expect(restarted.files()).toEqual([{ path: '/log', size: 18, syncedBytes: 18 }]);
  expect(restarted.crash('strict').readFile('log').toString()).toBe('durable lost again');
});

test('changes that are made during a failing sync are durable after the next sync', async () => {
  const pending: (() => void)[] = [];
  const disk = new SimulatedDisk({ schedule: (_, callback) => void pending.push(callback) });
  const finish = async (work: Promise<void>) => {
    pending.shift()!();
    await work;
  };
  const file = disk.open('log', 'create');
  await finish(disk.syncDirectory('/'));
  file.write([text('lost')], 0);
  disk.failNext('sync', 'EIO');
  const failing = file.sync();
  file.write([text('kept')], 4);
  await expect(finish(failing)).rejects.toMatchObject({ code: 'EIO' });
  await finish(file.sync());

  expect(disk.readFile('log').toString()).toBe('lostkept');
  expect(disk.crash('strict').readFile('log').toString()).toBe('\0\0\0\0kept');
});
