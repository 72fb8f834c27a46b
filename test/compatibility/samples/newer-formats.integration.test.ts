import { readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { startCluster } from '#embed';
import { crc32c } from '#protocol';
import { ownFiles } from '#storage';
import { bucketKey, firstVersion, readFiles } from './samples.ts';
import { unpack } from './testing.ts';

const refusal = /has data format 999, but this version reads only format \d+\. Nothing was changed/;

function raiseFormat(directory: string): void {
  writeFileSync(join(directory, ownFiles.format), '999\n');
}

/** Unpacks the bucket as a newer version would have written it. */
async function unpackNewerBucket() {
  const directory = await unpack(firstVersion, 'bucket');
  const key = join(dirname(directory), 'key');
  writeFileSync(key, bucketKey);
  const entries = [...readFiles(directory)].filter(([name]) => name.startsWith('entries/'));
  const [name, block] = entries.sort(([a], [b]) => a.localeCompare(b))[0] as [string, Buffer];
  block[3] = 99;
  block.writeInt32BE(
    crc32c(block.subarray(8, -4)) ^ crc32c(Buffer.concat([block.subarray(0, 8), Buffer.from(`${name}@0`)])),
    block.length - 4,
  );
  writeFileSync(join(directory, name), block);
  return { directory, flags: [`--bucket=${pathToFileURL(directory)}`, `--bucket-key-file=${key}`] };
}

test.each([
  { command: 'broker --id=1 --port=0 --secure --data=BROKER', code: 2 },
  { command: 'up --count=2 --secure --data=CLUSTER', code: 2 },
  { command: 'graduate CLUSTER', code: 2 },
  { command: 'adopt CLUSTER', code: 2 },
  { command: 'quorum recover --data=BROKER', code: 2 },
  { command: 'join-token --data=BROKER', code: 2 },
  { command: 'doctor --data=BROKER', code: 1 },
])('`$command` rejects a data directory that has a newer format, and changes nothing', async ({ command, code }) => {
  const directory = await unpack(firstVersion, 'killed');
  raiseFormat(directory);
  const before = readFiles(dirname(directory));

  const result = await runInProcess(
    command.split(' ').map((word) => word.replace('BROKER', directory).replace('CLUSTER', dirname(directory))),
  );

  expect((result.errors + result.output).replaceAll(/\s+/g, ' ')).toMatch(refusal);
  expect(result.code).toBe(code);
  expect(readFiles(dirname(directory))).toEqual(before);
});

test('`restore` does not delete the files of an interrupted restore that a newer version has started', async () => {
  const [directory, bucket] = [await unpack(firstVersion, 'stopped'), await unpack(firstVersion, 'bucket')];
  raiseFormat(directory);
  writeFileSync(join(directory, ownFiles.unfinishedRestore), '{}');
  writeFileSync(join(bucket, '..', 'key'), bucketKey);
  const before = readFiles(directory);

  const flags = [`--bucket=${pathToFileURL(bucket)}`, `--bucket-key-file=${join(bucket, '..', 'key')}`];
  const result = await runInProcess(['restore', '--count=1', `--data=${dirname(directory)}`, ...flags]);

  expect(result).toMatchObject({ code: 2, errors: expect.stringMatching(refusal) });
  expect(readFiles(directory)).toEqual(before);
});

test('if a data directory has a newer format, an embedded cluster fails before it starts any broker', async () => {
  const directory = await unpack(firstVersion, 'killed');
  raiseFormat(directory);
  const before = readFiles(dirname(directory));

  await expect(startCluster({ brokers: 2, directory: dirname(directory) })).rejects.toThrow(refusal);

  expect(readFiles(dirname(directory))).toEqual(before);
});

test('an embedded cluster rejects a snapshot whose data or manifest has a newer format', async () => {
  const fromSnapshot = await unpack(firstVersion, 'snapshot');
  const manifest = join(fromSnapshot, 'cluster.json');

  raiseFormat(join(fromSnapshot, '1'));
  await expect(startCluster({ fromSnapshot })).rejects.toThrow(refusal);
  writeFileSync(manifest, JSON.stringify({ ...JSON.parse(readFileSync(manifest, 'utf8')), format: 999 }));
  await expect(startCluster({ fromSnapshot })).rejects.toThrow('the snapshot has format 999');
});

test.each(['restore --count=1', 'up --count=1'])(
  '`%s` refuses a bucket whose latest entry has a newer format, and changes nothing',
  async (command) => {
    const { directory, flags } = await unpackNewerBucket();
    const before = readFiles(directory);

    const result = await runInProcess([...command.split(' '), `--data=${join(dirname(directory), 'data')}`, ...flags]);

    expect(result).toMatchObject({ code: 2, errors: expect.stringContaining('the backup has format version 99') });
    const objects = (files: typeof before) => [...files].filter(([, bytes]) => bytes !== undefined);
    expect(objects(readFiles(directory))).toEqual(objects(before));
  },
);
