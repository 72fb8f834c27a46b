import { expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import { finishSteps } from '#util';
import { Catalog, findHole } from './catalog.ts';
import { decodeEntry, type Entry, type Extent, encodeEntry, type LogHeader } from './format.ts';
import { emptyLog } from './log-upload.ts';
import { TestBackup } from './testing.ts';

const backup = new TestBackup();
await backup.runForMs(100);
const template = await backup.world.finish(backup.bucket.readEntry(1));

function header(startOffset: bigint, endOffset: bigint, more: Partial<LogHeader> = {}): LogHeader {
  return { ...emptyLog({ id: 1, clusterId: 'c', topicId: zeroUuid, topic: 't', partition: 0 }, startOffset), endOffset, ...more };
}

function extent(object: string, baseOffset: bigint, endOffset: bigint): Extent {
  return { ...template.extents[0]!, logId: 1, object, baseOffset, endOffset, bytes: 10, objectBytes: 30 };
}

function apply(catalog: Catalog, changes: Partial<Entry>): Catalog {
  finishSteps(catalog.apply({ ...template, sequence: catalog.sequence + 1, marks: [], ranges: [], logs: [], extents: [], ...changes }));
  return catalog;
}

const threeExtents = () =>
  apply(new Catalog(), { logs: [header(0n, 9n)], extents: [extent('a', 0n, 3n), extent('b', 3n, 6n), extent('b', 6n, 9n)] });
const packsOf = (catalog: Catalog) => catalog.log(1)?.extents.map(({ object }) => object);

test('an extent replaces the extents that it overlaps', () => {
  const catalog = apply(threeExtents(), { extents: [extent('merged', 0n, 6n)] });

  expect(packsOf(catalog)).toEqual(['merged', 'b']);
  expect(finishSteps(catalog.measurePacks()).get('b')).toEqual({ bytes: 30, usedBytes: 10 });
});

test('if a later extent overlaps only the end of an earlier extent, the earlier extent keeps its first part', () => {
  const catalog = apply(threeExtents(), { logs: [header(0n, 12n)], extents: [extent('c', 7n, 12n)] });

  expect([packsOf(catalog), findHole(catalog.log(1)!, header(0n, 12n))]).toEqual([['a', 'b', 'b', 'c'], undefined]);
});

test('an extent with deleted records is kept until all restore points with those records have expired', () => {
  const catalog = apply(apply(threeExtents(), {}), { logs: [header(4n, 9n)] });

  expect(packsOf(apply(catalog, { oldestSequence: 2 }))).toEqual(['a', 'b', 'b']);
  expect(packsOf(apply(catalog, { oldestSequence: 3 }))).toEqual(['b', 'b']);
});

test('a closed log stays until the last restore point that contains it has expired, and its id is not reused', () => {
  const catalog = apply(threeExtents(), { logs: [header(0n, 9n, { closedAt: 2 })] });

  expect(catalog.openLogs()).toEqual([]);
  expect(packsOf(apply(catalog, { oldestSequence: 1 }))).toHaveLength(3);
  expect(packsOf(apply(catalog, { oldestSequence: 2 }))).toBeUndefined();
  expect(catalog.maxLogId).toBe(1);
});

test('findHole returns the first offset without an extent', () => {
  const log = apply(new Catalog(), { logs: [header(0n, 9n)], extents: [extent('a', 0n, 3n), extent('b', 6n, 9n)] }).log(1)!;

  expect([findHole(log, log), findHole(log, header(7n, 9n)), findHole(log, header(7n, 10n))]).toEqual([3n, undefined, 9n]);
});

test('a stored catalog with several frames rebuilds the same catalog', () => {
  const extents = Array.from({ length: 2001 }, (_, index) => extent(`pack-${index}`, BigInt(index), BigInt(index + 1)));
  const catalog = apply(apply(new Catalog(), { logs: [header(0n, 2001n)], extents }), { logs: [header(5n, 2001n)] });

  const rebuilt = apply(new Catalog(), finishSteps(decodeEntry(finishSteps(encodeEntry(catalog.toEntry())))));

  expect(rebuilt.toEntry()).toEqual(catalog.toEntry());
});
