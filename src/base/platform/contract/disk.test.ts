import { describe, expect, test } from 'vitest';
import { type Disk, DiskError, ifExists, readTextIfExists } from '../index.ts';
import { disksUnderTest, type TestContext } from './testing.ts';

const text = (value: string): Buffer => Buffer.from(value);

describe.each(disksUnderTest)('disk of the $name platform', ({ run, keepsDeletedFiles = true }) => {
  const testDisk = (name: string, body: (disk: Disk, directory: string, context: TestContext) => Promise<void>): void => {
    test(name, () => run((context) => body(context.platform.disk, context.directory, context)));
  };

  testDisk('written bytes can be read back synchronously and asynchronously', async (disk, directory) => {
    const file = disk.open(`${directory}/log`, 'create');
    file.write([text('one'), text(''), text('two')], 0);
    file.write([text('three')], 6);

    expect(file.size).toBe(11);
    expect(file.readNow(0, 100).toString()).toBe('onetwothree');
    expect(file.readNow(3, 3).toString()).toBe('two');
    expect((await file.read(6, 100)).toString()).toBe('three');
    expect((await file.read(11, 5)).length).toBe(0);
    expect(file.readNow(20, 5).length).toBe(0);
    await file.sync();
    file.close();
    expect(disk.readFile(`${directory}/log`).toString()).toBe('onetwothree');
  });

  testDisk('a write through reaches its file, even after a rename', async (disk, directory) => {
    const file = disk.open(`${directory}/log`, 'create');
    await file.writeInBackground([text('one')], 0);
    await file.sync();
    disk.rename(`${directory}/log`, `${directory}/renamed`);

    await file.writeInBackground([text('two'), text('three')], 3, { isWriteThrough: file.canWriteThrough });

    expect(file.size).toBe(11);
    file.close();
    expect(disk.readFile(`${directory}/renamed`).toString()).toBe('onetwothree');
  });

  testDisk('an overwrite in the middle keeps the surrounding bytes', async (disk, directory) => {
    const file = disk.open(`${directory}/log`, 'create');
    file.write([text('aaaaaa')], 0);
    file.write([text('b'), text('c')], 2);

    expect(file.size).toBe(6);
    expect(file.readNow(0, 6).toString()).toBe('aabcaa');
  });

  testDisk('a write of many buffers keeps their order', async (disk, directory) => {
    const buffers = Array.from({ length: 3000 }, (_, index) => Buffer.alloc(index % 700, index));
    const file = disk.open(`${directory}/log`, 'create');
    file.write(buffers, 0);

    expect(Buffer.concat(buffers).equals(await file.read(0, file.size + 1))).toBe(true);
  });

  testDisk('a write beyond the end of the file fails', async (disk, directory) => {
    const file = disk.open(`${directory}/log`, 'create');
    expect(() => file.write([text('x')], 1)).toThrow(RangeError);
    expect(file.size).toBe(0);
  });

  testDisk('truncate shortens a file or extends it with zeros', async (disk, directory) => {
    const file = disk.open(`${directory}/log`, 'create');
    file.write([Buffer.alloc(100_000, 7)], 0);
    file.truncate(3);
    expect(file.size).toBe(3);
    file.write([text('ab')], 3);
    expect([...file.readNow(0, 10)]).toEqual([7, 7, 7, 97, 98]);

    file.truncate(70_000);
    expect(file.readNow(0, 100_000).subarray(5).equals(Buffer.alloc(69_995))).toBe(true);
    file.truncate(0);
    expect(disk.stat(`${directory}/log`)?.size).toBe(0);
  });

  testDisk('readTextIfExists tells a missing file from an empty or unreadable one', async (disk, directory) => {
    disk.append(`${directory}/file`, text('größe'));
    disk.open(`${directory}/empty`, 'create').close();
    const read = (name: string) => readTextIfExists(disk, `${directory}/${name}`);

    expect(['file', 'empty'].map(read)).toEqual(['größe', '']);
    expect(['missing', 'missing/below', 'file/below'].map(read)).toEqual([undefined, undefined, undefined]);
    expect(diskErrorCodeOf(() => readTextIfExists(disk, directory))).toBe('EISDIR');
  });

  testDisk('append creates a missing file, also after the file was renamed', async (disk, directory) => {
    const path = `${directory}/file`;
    for (const part of ['a', 'b']) disk.append(path, text(part));
    disk.rename(path, `${path}.1`);
    disk.append(path, text('c'));

    expect([`${path}.1`, path].map((each) => disk.readFile(each).toString())).toEqual(['ab', 'c']);
    expect(diskErrorCodeOf(() => disk.append(`${directory}/missing/file`, text('')))).toBe('ENOENT');
  });

  testDisk(
    'open creates a missing file only in the modes create and append-or-create, and truncates only in the mode create',
    async (disk, directory) => {
      const path = `${directory}/file`;
      for (const mode of ['read', 'write'] as const) expect(diskErrorCodeOf(() => disk.open(path, mode))).toBe('ENOENT');
      disk.open(path, 'append-or-create').write([text('kept')], 0);

      const reopened = disk.open(path, 'append-or-create');
      expect(reopened.size).toBe(4);
      reopened.write([text('K')], 0);
      expect(disk.open(path, 'write').readNow(0, 4).toString()).toBe('Kept');
      expect(diskErrorCodeOf(() => disk.open(path, 'read').write([text('x')], 0))).toBe('EBADF');
      expect(disk.open(path, 'create').size).toBe(0);
      expect(diskErrorCodeOf(() => disk.open(`${directory}/missing/file`, 'create'))).toBe('ENOENT');
      expect(diskErrorCodeOf(() => disk.open(`${path}/below`, 'create'))).toBe('ENOTDIR');
      expect(diskErrorCodeOf(() => disk.open(directory, 'create'))).toBe('EISDIR');
    },
  );

  testDisk('operations on a closed file fail, but reads that were pending at close() complete', async (disk, directory) => {
    const file = disk.open(`${directory}/file`, 'create');
    file.write([text('bytes')], 0);
    const reading = file.read(0, 5);
    const syncing = file.sync();
    file.close();
    file.close();

    expect(() => file.readNow(0, 1)).toThrow('closed');
    expect(() => file.write([text('x')], 0)).toThrow('closed');
    expect((await reading).toString()).toBe('bytes');
    await syncing;
  });

  testDisk('an open file never reads or changes the file that has replaced it', async (disk, directory) => {
    const path = `${directory}/file`;
    const file = disk.open(path, 'create');
    file.write([text('old')], 0);
    await disk.replace(path, text('new'));
    expect(ifExists(() => file.readNow(0, 3).toString())).toBe(keepsDeletedFiles ? 'old' : undefined);
    file.write([text('OLD')], 0);
    expect(disk.readFile(path).toString()).toBe('new');
  });

  testDisk('list returns files and directories, sorted by name', async (disk, directory) => {
    for (const name of ['b', 'a', 'Z', '10', '9']) disk.open(`${directory}/${name}`, 'create').close();
    disk.makeDirectory(`${directory}/c/d`);

    expect(disk.list(directory)).toEqual(['10', '9', 'Z', 'a', 'b', 'c']);
    expect(diskErrorCodeOf(() => disk.list(`${directory}/missing`))).toBe('ENOENT');
    expect(diskErrorCodeOf(() => disk.list(`${directory}/a`))).toBe('ENOTDIR');
  });

  testDisk('stat returns kind, size and modification time, or undefined for a missing path', async (disk, directory, { platform }) => {
    const path = `${directory}/file`;
    expect(disk.stat(path)).toBeUndefined();
    disk.open(path, 'create').write([text('123')], 0);

    expect(disk.stat(path)).toMatchObject({ kind: 'file', size: 3 });
    expect(Math.abs(disk.stat(path)!.modifiedMs - platform.clock.now())).toBeLessThan(10_000);
    expect(disk.stat(directory)?.kind).toBe('directory');
    expect(disk.stat(`${path}/below`)).toBeUndefined();
  });

  testDisk('rename moves files and directories, and replaces an existing file', async (disk, directory) => {
    disk.makeDirectory(`${directory}/from/inner`);
    disk.open(`${directory}/from/inner/x`, 'create').write([text('x')], 0);
    disk.open(`${directory}/y`, 'create').write([text('y')], 0);
    disk.rename(`${directory}/y`, `${directory}/from/inner/x`);
    disk.rename(`${directory}/from`, `${directory}/to`);

    expect(disk.readFile(`${directory}/to/inner/x`).toString()).toBe('y');
    expect(disk.list(directory)).toEqual(['to']);
    expect(diskErrorCodeOf(() => disk.rename(`${directory}/from`, `${directory}/other`))).toBe('ENOENT');
    await disk.syncDirectory(directory);
    await disk.syncDirectory(`${directory}/to/inner`);
  });

  testDisk(
    'open files stay usable after a rename of them or their directories, and after a deletion if the system allows it',
    async (disk, directory) => {
      disk.makeDirectory(`${directory}/topic/inner`);
      const names = ['log', 'index', 'inner/log', 'inner/index'];
      const files = names.map((name) => disk.open(`${directory}/topic/${name}`, 'create'));
      let rounds = 0;
      const useAll = async (...deleted: number[]) => {
        const lost = keepsDeletedFiles ? [] : deleted;
        for (const [index, file] of files.entries()) file.write([text(names[index]!)], file.size);
        for (const file of files) await file.sync();
        rounds++;
        const contents = await Promise.all(files.map((file) => file.read(0, file.size).then(String, (error: DiskError) => error.code)));
        expect(contents).toEqual(names.map((name, index) => (lost.includes(index) ? 'ENOENT' : name.repeat(rounds))));
      };
      await useAll();
      disk.rename(`${directory}/topic`, `${directory}/moved`);
      await useAll();
      disk.rename(`${directory}/moved/log`, `${directory}/moved/log.deleted`);
      disk.rename(`${directory}/moved/inner/log`, `${directory}/moved/index`);
      await useAll(1);
      expect(disk.readFile(`${directory}/moved/log.deleted`).toString()).toBe('log'.repeat(3));
      disk.remove(`${directory}/moved/log.deleted`);
      await useAll(0, 1);
      disk.removeDirectory(`${directory}/moved/inner`);
      await useAll(0, 1, 3);
      await disk.removeInBackground(`${directory}/moved`);
      await useAll(0, 1, 2, 3);
      for (const file of files) file.close();
    },
  );

  testDisk('many files can be open at the same time, with reads and syncs in parallel', async (disk, directory) => {
    const files = Array.from({ length: 40 }, (_, index) => disk.open(`${directory}/${index}`, 'create'));
    for (const [index, file] of files.entries()) file.write([text(`file ${index}`)], 0);
    const syncs = files.map((file) => file.sync());
    const reads = files.map((file) => file.read(0, 100));
    for (const file of files) file.close();

    expect((await Promise.all(reads)).map(String)).toEqual(files.map((_, index) => `file ${index}`));
    await Promise.all(syncs);
  });

  testDisk('removeDirectory deletes a directory with its content, and ignores a missing path', async (disk, directory) => {
    disk.remove(`${directory}/missing`);
    disk.removeDirectory(`${directory}/missing`);
    disk.makeDirectory(`${directory}/a/b`);
    disk.makeDirectory(`${directory}/a/b`);
    disk.open(`${directory}/a/b/file`, 'create').close();
    disk.removeDirectory(`${directory}/a`);

    expect(disk.list(directory)).toEqual([]);
    await expect(disk.syncDirectory(`${directory}/a`)).rejects.toMatchObject({ code: 'ENOENT' });
  });

  testDisk('removeInBackground deletes a file or a whole directory, and ignores a missing path', async (disk, directory) => {
    disk.makeDirectory(`${directory}/a/b`);
    disk.open(`${directory}/a/b/file`, 'create').close();
    disk.open(`${directory}/file`, 'create').close();

    for (const name of ['a', 'file', 'missing']) await disk.removeInBackground(`${directory}/${name}`);

    expect(disk.list(directory)).toEqual([]);
  });

  testDisk('after concurrent replacements a file has the last content, and no temporary file remains', async (disk, directory) => {
    const path = `${directory}/quorum-state`;
    const contents = Array.from({ length: 20 }, (_, index) => `content ${index} `.repeat(index * 50));
    await Promise.all(contents.map((content) => disk.replace(path, text(content))));

    expect(disk.readFile(path).toString()).toBe(contents.at(-1));
    expect(disk.list(directory)).toEqual(['quorum-state']);
    await expect(disk.replace(`${directory}/missing/file`, text('x'))).rejects.toMatchObject({ code: 'ENOENT' });
  });

  testDisk('locking a locked directory fails with ELOCKED until the lock is released', async (disk, directory) => {
    const lock = disk.lock(directory);
    expect(diskErrorCodeOf(() => disk.lock(directory))).toBe('ELOCKED');
    expect(diskErrorCodeOf(() => disk.lock(`${directory}/.`))).toBe('ELOCKED');
    expect(disk.list(directory)).toContain('.lock');
    lock.release();
    lock.release();

    disk.lock(directory).release();
    expect(diskErrorCodeOf(() => disk.lock(`${directory}/missing`))).toBe('ENOENT');
  });
});

/** Returns the error code of the DiskError that `work` throws. */
function diskErrorCodeOf(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    expect(error).toBeInstanceOf(DiskError);
    return (error as DiskError).code;
  }
  return 'nothing was thrown';
}
