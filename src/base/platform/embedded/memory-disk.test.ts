import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SimulatedDisk } from '#simulated';
import { type Disk, memoryDisk, type PlatformFile } from '../index.ts';

/** A disk, and the files that earlier steps have opened on it. */
interface Subject {
  readonly disk: Disk;
  readonly files: PlatformFile[];
}

type Step = (subject: Subject) => unknown;

const paths = fc.constantFrom('/a', 'b', '/a/a', '/a/b', '/b/a', '/b/./b', '/a/b/a', '/a/../b');
const bytes = fc.uint8Array({ maxLength: 6 });
const modes = fc.constantFrom('read', 'write', 'create', 'create-private', 'append-or-create');
const onPath = fc.constantFrom('readFile', 'list', 'makeDirectory', 'remove', 'removeDirectory', 'removeInBackground', 'syncDirectory');

const steps = fc.oneof<fc.Arbitrary<Step>[]>(
  fc.tuple(onPath, paths).map(([method, path]) => onDisk((disk) => disk[method](path))),
  fc.tuple(fc.constantFrom('append', 'replace'), paths, bytes).map(([method, path, data]) => onDisk((disk) => disk[method](path, data))),
  fc.tuple(paths, paths).map(([from, to]) => onDisk((disk) => disk.rename(from, to))),
  paths.map((path) => onDisk((disk) => disk.makeDirectory(path))),
  paths.map((path) => onDisk((disk) => disk.lock(path).isCopyOfLocked)),
  paths.map((path) => onDisk((disk) => [disk.stat(path)?.kind, disk.stat(path)?.size, disk.freeBytes(path), disk.totalBytes(path)])),
  fc.tuple(paths, modes).map(([path, mode]) => onDisk((disk, files) => files.push(disk.open(path, mode)))),
  fc.tuple(bytes, fc.nat(4)).map(([data, position]) => onFile((file) => file.write([data, data], position))),
  bytes.map((data) => onFile((file) => file.writeInBackground([data], file.size, { isWriteThrough: false }))),
  fc.nat(9).map((size) => onFile((file) => file.truncate(size))),
  fc.constantFrom('sync', 'close').map((method) => onFile((file) => file[method]())),
  fc.nat(4).map((position) => onFile(async (file) => [file.size, await file.read(position, 20)])),
);

test('a memory disk has the same results and errors as a simulated Linux disk', async () => {
  const outcomeOf = async (step: Step, subject: Subject) => (async () => step(subject))().catch(String);

  await fc.assert(
    fc.asyncProperty(fc.array(steps, { minLength: 20, maxLength: 60 }), async (chosen) => {
      const memory = { disk: memoryDisk(), files: [] };
      const simulated = { disk: new SimulatedDisk({ personality: 'linux' }), files: [] };
      for (const step of chosen) expect(await outcomeOf(step, memory)).toEqual(await outcomeOf(step, simulated));
    }),
    { numRuns: 300 },
  );
});

test('a write through a file with unsynced changes fails', async () => {
  const file = memoryDisk().open('file', 'create');
  const writeThrough = () => file.writeInBackground([Buffer.from('x')], file.size, { isWriteThrough: true });

  await expect(writeThrough()).rejects.toThrow('follows changes that were not synced');
  await file.sync();
  await writeThrough();
  await writeThrough();

  expect(file.size).toBe(2);
});

function onDisk(action: (disk: Disk, files: PlatformFile[]) => unknown): Step {
  return ({ disk, files }) => action(disk, files);
}

/** A step on the file that was opened last. */
function onFile(action: (file: PlatformFile) => unknown): Step {
  return ({ files }) => files.length > 0 && action(files.at(-1)!);
}
