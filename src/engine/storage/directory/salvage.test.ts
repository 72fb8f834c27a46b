import { expect, test } from 'vitest';
import { batchesIn } from '#protocol';
import { segmentFileName } from '../format/file-names.ts';
import { defaultLogConfig } from '../format/log-config.ts';
import { batchOf, contentOf, createLog, openDirectory, startWorld, sweepDiskSteps, topicId, type World } from '../testing.ts';
import type { LogDirectory } from './log-directory.ts';
import { summarizeLog } from './salvage.ts';

const replica = { topic: 'orders', topicId, partition: 0, leaderEpoch: 5 };
const batchBytes = batchOf(['a', 'b']).length;
/** Each segment has three batches of two records. */
const config = { ...defaultLogConfig, segmentBytes: 3 * batchBytes };
const pathOf = (baseOffset: number) => `/data/orders-0/${segmentFileName(BigInt(baseOffset), '.log')}`;

/** Writes the offsets 0 to 23, and closes the directory. Leader epoch 2 starts at offset 10. */
async function writeLog(world: World, batchAt: (offset: number) => Buffer = () => batchOf(['a', 'b'])) {
  const { directory, log } = await createLog(world, config);
  for (let offset = 0; offset < 24; offset += 2) log.append(batchAt(offset), { leaderEpoch: offset < 10 ? 1 : 2, origin: 'client' });
  await log.flush();
  log.highWatermark = 24n;
  const content = await contentOf(log);
  await directory.close();
  return content;
}

function flip(world: World, path: string, position: number, mask: number): void {
  const file = world.disk.open(path, 'write');
  file.write([Buffer.of(file.readNow(position, 1)[0]! ^ mask)], position);
  file.close();
}

/** Replaces a segment with garbage. A missing segment would not make the log corrupt. */
function overwrite(world: World, path: string): Promise<void> {
  return world.disk.replace(path, Buffer.alloc(3 * batchBytes, 'x'));
}

async function salvage(directory: LogDirectory) {
  const summary = await directory.scanCorruptPartition(replica);
  await directory.salvagePartition(replica, config, summary);
  return summary;
}

const without = (content: readonly string[], from: number, to: number) => content.filter((_, offset) => offset < from || offset >= to);

test("after a bit flip in a batch, a salvage loses only that batch's offsets, and quarantines the damaged segment", async () => {
  for (let position = 0; position < batchBytes; position++) {
    const world = startWorld();
    const content = await writeLog(world);
    const directory = await openDirectory(world, { config });
    flip(world, pathOf(12), batchBytes + position, 0x40);
    const damaged = world.disk.readFile(pathOf(12));

    const summary = await salvage(directory);

    const { path } = directory.quarantine.items[0]!;
    const quarantined = world.disk.list(path).filter((name) => name.endsWith('.log'));
    expect(quarantined.map((name) => world.disk.readFile(`${path}/${name}`))).toEqual([damaged]);
    const damagedRanges = [{ startOffset: 14n, endOffset: 16n }];
    expect(summary, `byte ${position}`).toMatchObject({ damagedRanges, logEndOffset: 24n, formerEndOffset: 24n, isFormerEndExact: true });
    expect(await contentOf(directory.partition('orders', 0)!)).toEqual(without(content, 14, 16));
  }
});

test('a salvage of a log with an overwritten segment keeps the later records and their leader epoch, also after a restart', async () => {
  const world = startWorld();
  const content = await writeLog(world);
  await overwrite(world, pathOf(6));
  const directory = await openDirectory(world, { config });

  const { damagedRanges } = await salvage(directory);
  directory.halt();
  world.disk = world.disk.crash('strict');

  const log = (await openDirectory(world, { config })).partition('orders', 0)!;
  expect(damagedRanges).toEqual([{ startOffset: 6n, endOffset: 12n }]);
  expect(await contentOf(log)).toEqual(without(content, 6, 12));
  expect(log).toMatchObject({ highWatermark: 24n, lastEpoch: 2 });
});

test('if the last segment of a log was overwritten, the recovery point is reported as a lower bound of the log end offset', async () => {
  const world = startWorld();
  await writeLog(world);
  await overwrite(world, pathOf(18));

  const summary = await salvage(await openDirectory(world, { config }));

  expect(summary).toMatchObject({ damagedRanges: [], logEndOffset: 18n, formerEndOffset: 24n, isFormerEndExact: false });
});

test('a missing segment is reported as damage, even if the log is usable and allows offset gaps', async () => {
  const world = startWorld();
  await writeLog(world);
  world.disk.remove(pathOf(6));
  const directory = await openDirectory(world, { config });
  const log = directory.partition('orders', 0)!;
  await log.compaction.allowOffsetGaps();

  const summaries = [summarizeLog(log), await directory.scanCorruptPartition(replica)];

  for (const { damagedRanges } of summaries) expect(damagedRanges).toEqual([{ startOffset: 6n, endOffset: 12n }]);
});

test('a salvage does not bring back deleted records, and does not report damage in them', async () => {
  const world = startWorld();
  const content = await writeLog(world);
  const directory = await openDirectory(world, { config });
  await directory.partition('orders', 0)!.incrementLogStartOffset(9n);
  flip(world, pathOf(6), batchBytes - 1, 1);
  flip(world, pathOf(12), batchBytes - 1, 1);

  const summary = await salvage(directory);

  const log = directory.partition('orders', 0)!;
  expect(summary).toMatchObject({ logStartOffset: 9n, damagedRanges: [{ startOffset: 12n, endOffset: 14n }] });
  expect(log.logStartOffset).toBe(9n);
  expect(await contentOf(log)).toEqual(without(content, 12, 14).slice(8));
});

test('a salvage keeps acknowledged records that exist only in the journal', async () => {
  const world = startWorld();
  const content = await writeLog(world);
  const running = await openDirectory(world, { config: { ...config, segmentBytes: 1_000_000 } });
  running.partition('orders', 0)!.append(batchOf(['new']), { leaderEpoch: 3, origin: 'client' });
  await running.partition('orders', 0)!.flush();
  running.halt();
  const logs = world.disk.list('/data/orders-0').filter((name) => name.endsWith('.log'));
  const offsets = logs.flatMap((name) => Array.from(batchesIn(world.disk.readFile(`/data/orders-0/${name}`)), (batch) => batch.baseOffset));
  expect(offsets).not.toContain(24n);
  await overwrite(world, pathOf(6));
  const directory = await openDirectory(world, { config });

  await salvage(directory);

  expect(await contentOf(directory.partition('orders', 0)!)).toEqual([...without(content, 6, 12), '24:new']);
});

test('a salvage reports a transaction that is still open where the damage starts', async () => {
  const world = startWorld();
  const producer = { producerId: 7n, producerEpoch: 0, baseSequence: 0, isTransactional: true };
  await writeLog(world, (offset) => batchOf(['a', 'b'], offset === 4 ? producer : {}));
  await overwrite(world, pathOf(6));

  const summary = await (await openDirectory(world, { config })).scanCorruptPartition(replica);

  expect(summary.openTransactionOffset).toBe(4n);
});

test('a salvage fails if the damage differs from what the operator accepted, and a second salvage can still succeed', async () => {
  const world = startWorld();
  const content = await writeLog(world);
  await overwrite(world, pathOf(6));
  const directory = await openDirectory(world, { config });

  await expect(directory.salvagePartition(replica, config, { logEndOffset: 24n, damagedRanges: [] })).rejects.toThrow('has changed');

  expect(directory.partition('orders', 0)).toBeUndefined();
  await salvage(directory);
  expect(await contentOf(directory.partition('orders', 0)!)).toEqual(without(content, 6, 12));
});

test('a power failure during a salvage leaves either the corrupt log or the salvaged log, never an incomplete copy', async () => {
  const outcomes = new Set<string>();
  await sweepDiskSteps(1, async (runPartly, step) => {
    const world = startWorld(step);
    const content = await writeLog(world);
    await overwrite(world, pathOf(6));
    await world.disk.syncDirectory('/data/orders-0');
    const first = await openDirectory(world, { config });
    const expected = await first.scanCorruptPartition(replica);
    const running = first.salvagePartition(replica, config, expected).catch(() => {});
    await runPartly(world.disk, running);
    first.halt();
    world.disk = world.disk.crash('strict');
    await running;

    const second = await openDirectory(world, { config });
    const isCorrupt = second.failedPartition('orders', 0) !== undefined || second.damagedLogs.all.length > 0;
    outcomes.add(isCorrupt ? 'corrupt' : 'salvaged');
    if (isCorrupt) expect(await salvage(second), `${step} steps`).toEqual(expected);
    expect(await contentOf(second.partition('orders', 0)!), `${step} steps`).toEqual(without(content, 6, 12));
  });
  expect([...outcomes]).toEqual(['corrupt', 'salvaged']);
});
