import fs from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import type { Clock } from '../../clock.ts';
import type { ObjectStore } from '../../object-store.ts';
import { NodeClock } from '../clock.ts';
import { FileObjectStore } from './file-store.ts';
import type { ObjectStoreOptions } from './options.ts';
import { temporaryDirectory } from './testing.ts';

const content = [Buffer.from('content')];
const systemError = (code: string) => Object.assign(new Error(code), { code });

afterEach(() => void vi.restoreAllMocks());

function storeIn(root: string, options: ObjectStoreOptions = { create: true }, clock: Clock = new NodeClock()) {
  return new FileObjectStore(root, clock, options);
}

async function failuresOfAllMethods(store: ObjectStore): Promise<Set<string>> {
  const requests = [store.get('a/1'), Array.fromAsync(store.list('a/')), store.delete('a/1'), store.put('a/2', content)];
  return new Set((await Promise.allSettled(requests)).map((result) => (result.status === 'rejected' ? result.reason.failure : 'none')));
}

test('a directory that does not exist is refused, and is not created by default', async () => {
  const root = join(temporaryDirectory(), 'typo');

  expect(await failuresOfAllMethods(storeIn(root, {}))).toEqual(new Set(['refused']));
  expect(fs.existsSync(root)).toBe(false);
});

test('the file store reports an unmounted disk as unavailable, even after a restart, and never writes to its mount point', async () => {
  const root = join(temporaryDirectory(), 'nas');
  const store = storeIn(root);
  await store.put('a/1', content);
  fs.renameSync(root, `${root}-away`);
  fs.mkdirSync(root);
  const restarted = storeIn(root, { create: true, wasUsed: true });

  for (const each of [store, restarted]) expect(await failuresOfAllMethods(each)).toEqual(new Set(['unavailable']));

  fs.rmdirSync(root);
  fs.renameSync(`${root}-away`, root);
  for (const each of [store, restarted]) expect(String(await each.get('a/1'))).toBe('content');
});

test.each([
  ['EACCES', 'refused'],
  ['EROFS', 'refused'],
  ['ENOSPC', 'full'],
  ['EIO', 'unavailable'],
])('a write that fails with %s is reported as %s, and leaves no file', async (code, failure) => {
  const root = temporaryDirectory();
  vi.spyOn(fs.promises, 'rename').mockRejectedValue(systemError(code));

  await expect(storeIn(root).put('a/1', content)).rejects.toMatchObject({ failure, message: expect.stringContaining(code) });

  expect([...fs.readdirSync(join(root, '.incomplete')), ...fs.readdirSync(join(root, 'a'))]).toEqual([]);
});

test('a write syncs the file before the object becomes visible, and syncs the folder afterwards', async () => {
  const root = temporaryDirectory();
  const store = storeIn(root);
  await store.put('a/0', content);
  const syncs: object[] = [];
  const { open } = fs.promises;
  vi.spyOn(fs.promises, 'open').mockImplementation(async (path, ...rest) =>
    Object.assign(await open(path, ...rest), {
      sync: async () => void syncs.push({ isFolder: path === join(root, 'a'), isVisible: fs.existsSync(join(root, 'a/1')) }),
    }),
  );

  await store.put('a/1', content, { ifAbsent: true });

  expect(syncs).toEqual([
    { isFolder: false, isVisible: false },
    { isFolder: true, isVisible: true },
  ]);
});

test("without hard links, a writer that is delayed before its rename cannot overwrite another writer's object", async () => {
  const store = storeIn(temporaryDirectory());
  vi.spyOn(fs.promises, 'link').mockRejectedValue(systemError('ENOTSUP'));
  const { rename } = fs.promises;
  vi.spyOn(fs.promises, 'rename').mockImplementationOnce(async (from, to) => {
    await store.put('a/1', [Buffer.from('later')], { ifAbsent: true });
    return rename(from, to);
  });

  await expect(store.put('a/1', content, { ifAbsent: true })).rejects.toMatchObject({ failure: 'unavailable' });

  expect(String(await store.get('a/1'))).toBe('later');
});

test('only the owner can read objects and folders', async () => {
  const root = join(temporaryDirectory(), 'new');

  await storeIn(root).put('a/1', content);

  expect(['', 'a', 'a/1'].map((name) => fs.statSync(join(root, name)).mode & 0o777)).toEqual([0o700, 0o700, 0o600]);
});

test('temporary files are never listed, and old ones are deleted', async () => {
  const root = temporaryDirectory();
  const folder = join(root, '.incomplete');
  fs.mkdirSync(folder);
  for (const name of ['old', 'new']) fs.writeFileSync(join(folder, name), '');
  fs.utimesSync(join(folder, 'old'), 1, 1);
  const store = storeIn(root);

  await store.put('a/1', content);

  expect(await Array.fromAsync(store.list(''))).toEqual([{ name: 'a/1', bytes: 7 }]);
  expect(fs.readdirSync(folder)).toEqual(['new']);
});

test('a hung disk occupies at most two threads, even after its requests have timed out', async () => {
  const clock = new NodeClock();
  const store = storeIn(temporaryDirectory(), { create: true }, clock);
  await store.put('a/1', content);
  const after = clock.after.bind(clock);
  vi.spyOn(clock, 'after').mockImplementation((_, callback) => after(5, callback));
  const hang = Promise.withResolvers<never>();
  // The threads belong to the process, so later tests need them back.
  onTestFinished(() => hang.reject(systemError('EIO')));
  const open = vi.spyOn(fs.promises, 'open').mockReturnValue(hang.promise);

  for (let round = 0; round < 2; round++) {
    const results = await Promise.allSettled(Array.from({ length: 5 }, () => store.get('a/1')));
    expect(results).toMatchObject(Array(5).fill({ reason: { failure: 'unavailable', message: expect.stringContaining('no response') } }));
  }

  expect(open).toHaveBeenCalledTimes(2);
});
