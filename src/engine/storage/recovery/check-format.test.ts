import { expect, test } from 'vitest';
import { UnknownFormatError } from '../format/data-format.ts';
import { ownFiles } from '../format/own-files.ts';
import { blockBytes } from '../journal/frame.ts';
import { contentAfterPowerFailure, journaledLog, produce } from '../journal/testing.ts';
import { openDirectory, startWorld, sweepDiskSteps, type World } from '../testing.ts';
import { checkFormatAndLock } from './check-format.ts';

const formatFile = `/data/${ownFiles.format}`;
const journalFile = `/data/${ownFiles.journal[0]}`;

function readFiles({ disk }: World) {
  return disk
    .list('/data')
    .map((name) => [name, disk.stat(`/data/${name}`)!.kind === 'file' && disk.readFile(`/data/${name}`).toString('hex')]);
}

async function setJournalFormat({ disk }: World, digit: string, frames: number): Promise<void> {
  const bytes = Buffer.from(disk.readFile(journalFile));
  for (let at = 0; at < frames * blockBytes && at < bytes.length; at += blockBytes)
    if (bytes.toString('latin1', at, at + 3) === 'jrn') bytes.write(digit, at + 3);
  await disk.replace(journalFile, bytes);
}

async function killedWithRecords(): Promise<World> {
  const world = startWorld();
  const { directory, log } = await journaledLog(world);
  for (const text of ['b', 'c', 'd']) await produce(log, text);
  directory.halt();
  return world;
}

test('a directory without a format number opens, and gets the number 1', async () => {
  const world = await killedWithRecords();
  world.disk.remove(formatFile);

  expect((await contentAfterPowerFailure(world)).at(-1)).toMatch(/d$/);
  expect(String(world.disk.readFile(formatFile))).toBe('1\n');
});

test.each([
  { text: '2\n', message: '/data has data format 2, but this version reads only format 1' },
  { text: '10', message: 'has data format 10' },
  { text: '', message: 'contains no format number' },
  { text: '0', message: 'contains no format number' },
  { text: '1.1', message: 'contains no format number' },
  { text: '\0\0', message: 'contains no format number' },
])('a directory with an unsupported format file (case %#) is rejected and stays unchanged: $message', async ({ text, message }) => {
  const world = await killedWithRecords();
  await world.disk.replace(formatFile, Buffer.from(text));
  world.disk.remove('/data/.lock');
  const before = readFiles(world);

  await expect(openDirectory(world)).rejects.toThrow(message);

  expect(readFiles(world)).toEqual(before);
});

test('a journal in another format is rejected and not deleted, even if the format number of the directory is supported', async () => {
  const world = await killedWithRecords();
  await setJournalFormat(world, '9', Number.POSITIVE_INFINITY);
  const before = readFiles(world);

  await expect(openDirectory(world)).rejects.toThrow('/data/journal.0 has journal format 9');

  expect(readFiles(world)).toEqual(before);
});

test('if only the first frame of a journal has different magic bytes, the journal counts as corrupt, not as another format', async () => {
  const world = await killedWithRecords();
  await setJournalFormat(world, '9', 1);

  const directory = await openDirectory(world);

  expect(directory.lastBrokerEpoch).toBe(0n);
});

test('a data directory is rejected and unlocked if its format is upgraded just before the lock is taken', () => {
  const { disk } = startWorld();
  disk.makeDirectory('/data');
  const lock = disk.lock.bind(disk);
  disk.lock = (path) => {
    disk.append(formatFile, Buffer.from('2'));
    return lock(path);
  };

  expect(() => checkFormatAndLock(disk, '/data')).toThrow(UnknownFormatError);
  expect(() => lock('/data')).not.toThrow();
});

test('after a power failure at any step of the first start, the directory still passes the format check', async () => {
  await sweepDiskSteps(3, async (runPartly, seed) => {
    const world = startWorld(seed);
    await runPartly(world.disk, openDirectory({ ...world }));

    world.disk = world.disk.crash('hostile');

    await openDirectory(world);
    expect(String(world.disk.readFile(formatFile))).toBe('1\n');
  });
});
