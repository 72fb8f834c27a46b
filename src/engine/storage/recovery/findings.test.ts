import { expect, test } from 'vitest';
import { NodeDisk } from '#platform';
import { batchesIn } from '#protocol';
import { writeEpochCheckpoint, writeOffsetCheckpoint } from '../format/checkpoint-files.ts';
import { segmentFileName } from '../format/file-names.ts';
import { defaultLogConfig, type LogDirectory, verifyDirectory } from '../index.ts';
import { batchOf, contentOf, openDirectory, readBatches, startWorld, textsOf, topicId, type World } from '../testing.ts';
import { type FindingKind, findingRows } from './findings.ts';
import { readFiles, recordFindings, writeFile } from './testing.ts';

const config = { ...defaultLogConfig, segmentBytes: 150 };
const batchAt = (offset: number, leaderEpoch = 0) => batchOf([String(offset)], { baseOffset: BigInt(offset), leaderEpoch });
const batchBytes = batchAt(0).length;
const frameBytes = 4096;
const all = [0, 1, 2, 3, 4, 5];

/** A stopped broker with one log: the records 0 to 5 in the segments 0, 2 and 4. */
class Stopped {
  readonly world: World = startWorld();
  readonly topic: string;

  constructor(topic: string) {
    this.topic = topic;
  }

  /** @param end `kill`: all files and the recovery point are on disk. `journal`: a power failure, after which only the journal has the records from 1 on */
  async create(end: 'shutdown' | 'kill' | 'journal'): Promise<this> {
    const isJournal = end === 'journal';
    const directory = await openDirectory(this.world, { journalFileBytes: isJournal ? 1024 * 1024 : 0 });
    const log = await directory.createPartition(this.topic, 0, topicId, isJournal ? defaultLogConfig : config);
    for (const offset of isJournal ? [...all, 6, 7, 8, 9] : all) {
      log.appendAsFollower(batchAt(offset));
      await (isJournal && offset > 0 ? log.flush() : log.syncFiles());
    }
    directory.saveBrokerEpoch(7n);
    await (end === 'shutdown' ? directory.close({ brokerEpoch: 7n }) : directory.checkpoint());
    this.world.disk = isJournal ? this.disk.crash('strict') : this.disk.restart();
    return this;
  }

  get disk() {
    return this.world.disk;
  }

  path(file: number | string): string {
    return `/data/${this.topic}-0/${typeof file === 'number' ? segmentFileName(BigInt(file), '.log') : file}`;
  }

  write(file: number | string, ...parts: Buffer[]): void {
    writeFile(this.world, this.path(file), Buffer.concat(parts));
  }

  remove(pattern: RegExp): void {
    for (const file of readFiles(this.disk, '/data').keys()) if (pattern.test(file)) this.disk.remove(`/data/${file}`);
  }

  setRecoveryPoint(offset: bigint): Promise<void> {
    return writeOffsetCheckpoint(this.disk, '/data/recovery-point-offset-checkpoint', [{ topic: this.topic, partition: 0, offset }]);
  }

  setLogStart(offset: bigint, stamp?: { topicId: string; epoch: number }): Promise<void> {
    return writeOffsetCheckpoint(this.disk, '/data/log-start-offset-checkpoint', [
      { topic: this.topic, partition: 0, offset, ...(stamp && { stamp }) },
    ]);
  }
}

interface Case {
  readonly after: 'shutdown' | 'kill' | 'journal';
  readonly topic?: string;
  readonly change: (stopped: Stopped) => unknown;
  /** The offsets of the records after the start; undefined if there is no usable log. */
  readonly offsets: readonly number[] | undefined;
  /** Set if the log is usable, but cannot be read to its end. */
  readonly readError?: string;
  /** The quarantined bytes, by the start of their file name. */
  readonly quarantined?: Readonly<Record<string, Buffer | number>>;
  /** Files that no longer exist. */
  readonly gone?: RegExp;
  /** Set if only a start finds it, and not {@link verifyDirectory}. */
  readonly needsStart?: true;
  readonly also?: (directory: LogDirectory) => void;
}

/** Whether the next registration says that orders-0, or any partition, may have lost records. */
const reportsLoss = ({ lastBrokerEpoch, lostPartitions }: LogDirectory) => lastBrokerEpoch === 0n || lostPartitions.length > 0;

const segment = (offset: number) => segmentFileName(BigInt(offset), '.log');

const cases: Record<FindingKind, Case> = {
  copiedDirectory: {
    after: 'kill',
    change: ({ disk }) => {
      const lock = disk.lock.bind(disk);
      disk.lock = (path) => ({ ...lock(path), isCopyOfLocked: true });
    },
    offsets: all,
    needsStart: true,
  },
  staleCleanShutdown: {
    after: 'journal',
    change: (s) => writeFile(s.world, '/data/.kafka_cleanshutdown', Buffer.from('{"version":0,"brokerEpoch":3}')),
    offsets: [...all, 6, 7, 8, 9],
  },
  missingRecoveryPoints: { after: 'kill', change: (s) => s.remove(/recovery-point/), offsets: all },
  missingPartition: { after: 'shutdown', change: (s) => s.disk.removeDirectory('/data/orders-0'), offsets: undefined },
  tornJournal: {
    after: 'journal',
    change: (s) => s.disk.flipBit('/data/journal.0', 8 * frameBytes + 100),
    offsets: [...all, 6, 7, 8],
    quarantined: { 'journal.0': 60 + batchBytes },
  },
  corruptJournal: {
    after: 'journal',
    change: (s) => s.disk.flipBit('/data/journal.0', frameBytes + 100),
    offsets: [0, 1],
    quarantined: { 'journal.0': 7 * frameBytes + 60 + batchBytes },
  },
  outdatedJournal: {
    after: 'journal',
    change: (s) => s.write(0, batchAt(0), batchAt(1, 1)),
    offsets: [0, 1],
    quarantined: { 'journal.0': 9 * frameBytes },
    needsStart: true,
  },
  journalAboveGap: {
    after: 'shutdown',
    async change(s) {
      const log = (await openDirectory(s.world, { journalFileBytes: 1024 * 1024 })).partition('orders', 0)!;
      for (const offset of [6, 7]) {
        log.appendAsFollower(batchAt(offset));
        await log.flush();
      }
      s.world.disk = s.disk.crash('strict');
      s.write(4, batchAt(4), batchAt(5).subarray(0, 65));
    },
    offsets: [0, 1, 2, 3, 4],
    quarantined: { [topicId]: Buffer.concat([batchAt(6), batchAt(7)]) },
    needsStart: true,
    also: ({ quarantine }) => expect(quarantine.items.at(-1)).toMatchObject({ partition: 'orders-0', keptFor: topicId, isLoss: true }),
  },
  interruptedCreation: {
    after: 'kill',
    change: (s) => writeFile(s.world, `/data/new-0/${segment(0)}`, Buffer.alloc(0)),
    offsets: all,
    gone: /new-0/,
  },
  unflushedPartition: {
    after: 'kill',
    change: (s) => writeFile(s.world, `/data/new-0/${segment(0)}`, batchAt(0)),
    offsets: all,
    quarantined: { [segment(0)]: batchAt(0) },
  },
  incompleteCopy: { after: 'kill', change: (s) => s.write(`${segment(0)}.cleaned`, batchAt(1)), offsets: all, gone: /cleaned/ },
  interruptedCompaction: {
    after: 'kill',
    change: (s) => s.write(`${segment(0)}.swap`, batchAt(1), batchAt(3)),
    offsets: [1, 3, 4, 5],
    gone: /swap|02\.log/,
  },
  unconfirmedCompaction: {
    after: 'kill',
    change: (s) => s.write(`${segment(4)}.swap`, batchAt(5)),
    offsets: [0, 1, 2, 3, 5],
    quarantined: { [segment(4)]: Buffer.concat([batchAt(4), batchAt(5)]) },
  },
  interruptedTruncation: {
    after: 'kill',
    change: (s) => s.disk.rename(s.path(2), `${s.path(2)}.truncated`),
    offsets: [0, 1],
    quarantined: { [segment(4)]: Buffer.concat([batchAt(4), batchAt(5)]) },
  },
  deletedSegments: {
    after: 'kill',
    change: (s) => s.write(`${segment(0)}.deleted`, batchAt(0)),
    offsets: all,
    gone: /deleted/,
    needsStart: true,
  },
  tornWrite: {
    after: 'kill',
    change: (s) => s.write(4, batchAt(4), batchAt(5), batchAt(6).subarray(0, 65)),
    offsets: all,
    quarantined: { [`${segment(4)}.from-byte-${2 * batchBytes}`]: batchAt(6).subarray(0, 65) },
  },
  damagedEnd: {
    after: 'kill',
    change: (s) => s.write(4, batchAt(4), batchAt(5), batchAt(6).fill('damage', 62)),
    offsets: all,
    quarantined: { [`${segment(4)}.from-byte-${2 * batchBytes}`]: batchAt(6).fill('damage', 62) },
  },
  lostWrite: {
    after: 'kill',
    change: (s) => s.write(7, batchAt(7)),
    offsets: all,
    quarantined: { [segment(7)]: batchAt(7) },
  },
  shortenedLog: {
    after: 'shutdown',
    change: (s) => s.write(4, batchAt(4), batchAt(5).subarray(0, 65)),
    offsets: [0, 1, 2, 3, 4],
    quarantined: { [segment(4)]: batchAt(5).subarray(0, 65) },
  },
  compactionGap: {
    after: 'shutdown',
    change: (s) => {
      s.remove(/kafka-lite-format|checksum|02\.log/);
      s.write(0, batchAt(1));
    },
    offsets: [1, 4, 5],
    also: (directory) => expect(directory.partition('orders', 0)!.segments.list.map(({ baseOffset }) => baseOffset)).toEqual([0n, 2n]),
  },
  missingOffsets: {
    after: 'kill',
    change: (s) => s.remove(/02\.log/),
    offsets: undefined,
    readError: 'offsets 2 to 3 are damaged',
    also: (directory) => expect(directory.findMissingOffsets(directory.partition('orders', 0)!)).toContain('offsets 2 to 3 are missing'),
  },
  unknownLogStart: {
    after: 'kill',
    change: (s) => s.remove(/00\.log|leader-epoch-checkpoint|log-start-offset-checkpoint/),
    offsets: [2, 3, 4, 5],
    also(directory) {
      const log = directory.partition('orders', 0)!;
      log.assertStartsAtMost(2n);
    },
  },
  damagedRange: {
    after: 'kill',
    change: (s) => s.disk.flipBit(s.path(4), 65),
    offsets: undefined,
    readError: 'offsets 4 to 4 are damaged',
  },
  corruptLog: { after: 'kill', change: (s) => s.write(4, Buffer.alloc(2 * batchBytes, 'x')), offsets: undefined },
  incompleteMetadataLog: { after: 'kill', topic: '__cluster_metadata', change: (s) => s.remove(/02\.log/), offsets: undefined },
  unknownTopicId: { after: 'kill', change: (s) => s.remove(/partition.metadata/), offsets: undefined },
  foreignDirectory: { after: 'kill', change: (s) => writeFile(s.world, '/data/backup-1/old.log', batchAt(0)), offsets: all },
  unreadableLog: { after: 'kill', change: (s) => s.disk.failNext('read', 'EIO', { path: segment(4), times: 100 }), offsets: undefined },
  deletedRecords: { after: 'kill', change: (s) => s.setLogStart(3n, { topicId, epoch: 0 }), offsets: [3, 4, 5], gone: /00\.log/ },
  hiddenRecords: {
    after: 'shutdown',
    change: async (s) => {
      await s.setLogStart(3n);
      await writeEpochCheckpoint(s.disk, s.path('leader-epoch-checkpoint'), [{ epoch: 0, startOffset: 3n }]);
    },
    offsets: [3, 4, 5],
    quarantined: { [segment(0)]: Buffer.concat([batchAt(0), batchAt(1)]) },
  },
  staleLogStart: { after: 'shutdown', change: (s) => s.setLogStart(3n, { topicId: 'YW5vdGhlci10b3BpYy1pZA', epoch: 0 }), offsets: all },
  uncheckedIndexes: { after: 'shutdown', change: (s) => s.remove(/02\.checksum/), offsets: all },
  staleIndexes: { after: 'shutdown', change: (s) => s.write(4, batchAt(4), batchAt(5, 1)), offsets: all },
  staleLeaderEpochs: {
    after: 'shutdown',
    change: (s) =>
      writeEpochCheckpoint(s.disk, s.path('leader-epoch-checkpoint'), [
        { epoch: 0, startOffset: 0n },
        { epoch: 1, startOffset: 3n },
      ]),
    offsets: all,
    also: (directory) => expect(directory.partition('orders', 0)!.lastEpoch).toBe(0),
  },
  unusableHints: {
    after: 'shutdown',
    change: (s) => s.write(segmentFileName(9n, '.snapshot'), Buffer.alloc(10)),
    offsets: all,
    gone: /09\.snapshot/,
  },
};

test.each(Object.entries(cases) as [FindingKind, Case][])(
  'the finding %s is reported, and handled as its row in findingRows says',
  async (kind, expected) => {
    const { action, mayLoseRecords = false } = findingRows[kind];
    const stopped = await new Stopped(expected.topic ?? 'orders').create(expected.after);
    await expected.change(stopped);
    const { world, disk } = stopped;
    const snapshot = () => new Map(disk.files().map(({ path }) => [path, Buffer.from(disk.contentOf(path))]));
    const before = snapshot();
    const reported = recordFindings(world);

    const verified = await verifyDirectory({ ...world, path: '/data' });
    expect(snapshot()).toEqual(before);
    const directory = await openDirectory(world, { config });

    expect(reported).toContain(kind);
    if (!expected.needsStart) expect(verified.findings.map((finding) => finding.kind)).toContain(kind);
    const log = directory.partition(stopped.topic, 0);
    if (expected.readError) await expect(contentOf(log!)).rejects.toThrow(expected.readError);
    else expect(log && (await contentOf(log))).toEqual(expected.offsets?.map((offset) => `${offset}:${offset}`));
    expect(directory.failedPartitions()).toHaveLength(action === 'fail' ? 1 : 0);
    expect(reportsLoss(directory)).toBe(mayLoseRecords);
    const after = snapshot();
    if (action === 'fail') for (const [path, bytes] of before) if (path.endsWith('.log')) expect(after.get(path), path).toEqual(bytes);
    if (expected.gone) expect([...after.keys()].filter((path) => expected.gone!.test(path))).toEqual([]);
    const quarantined = [...after].filter(([path]) => path.includes('-stray/') && !/\/(reason\.txt|loss)$/.test(path));
    expect(quarantined.length > 0).toBe(action === 'quarantine');
    for (const [name, content] of Object.entries(expected.quarantined ?? {})) {
      const [, bytes] = quarantined.find(([path]) => path.includes(`-stray/${name}`))!;
      expect(typeof content === 'number' ? bytes.length : bytes).toEqual(content);
    }
    expected.also?.(directory);
    if (!mayLoseRecords) return;
    // The controller must learn of the loss even if the broker stops before it has registered.
    await directory.close();
    expect(reportsLoss(await openDirectory(world, { config }))).toBe(true);
  },
);

test.each(['shutdown', 'kill', 'journal'] as const)('recovery finds nothing, and quarantines nothing, after a normal %s', async (end) => {
  const { world } = await new Stopped('orders').create(end);
  const reported = recordFindings(world);

  const directory = await openDirectory(world);

  expect([reported, directory.quarantine.items]).toEqual([[], []]);
});

test('a log whose first segment was removed keeps its log start offset, so that followers keep their records', async () => {
  const stopped = await new Stopped('orders').create('shutdown');
  stopped.remove(/00\.log/);

  for (const start of [1, 2]) {
    const directory = await openDirectory(stopped.world);
    const log = directory.partition('orders', 0)!;
    expect([start, log.logStartOffset, directory.findMissingOffsets(log)]).toEqual([start, 0n, expect.stringContaining('offsets 0 to 1')]);
    await expect(contentOf(log)).rejects.toThrow('offsets 0 to 1 are damaged');
    expect(textsOf(await readBatches(log, 2n, 1000, 4n))).toEqual(['2:2', '3:3']);
    await directory.close();
  }
});

test.each([
  { stampEpoch: 0, offsets: [0, 1, 2, 3], result: 'is ignored' },
  { stampEpoch: 1, offsets: [3], result: 'hides the records below it' },
])(
  'if leader epoch 1 exists only in the journal, a log start offset that was saved with epoch $stampEpoch $result',
  async ({ stampEpoch, offsets }) => {
    const stopped = new Stopped('orders');
    const log = await (await openDirectory(stopped.world)).createPartition('orders', 0, topicId, defaultLogConfig);
    log.appendAsFollower(batchAt(0));
    await log.syncFiles();
    log.appendAsFollower(Buffer.concat([batchAt(1), batchAt(2, 1), batchAt(3, 2)]));
    await log.flush();
    stopped.world.disk = stopped.disk.crash('strict');
    expect(stopped.disk.readFile(stopped.path(0))).toEqual(batchAt(0));
    await stopped.setLogStart(3n, { topicId, epoch: stampEpoch });

    const verified = await verifyDirectory({ ...stopped.world, path: '/data' });
    const restarted = (await openDirectory(stopped.world)).partition('orders', 0)!;

    expect(await contentOf(restarted)).toEqual(offsets.map((offset) => `${offset}:${offset}`));
    expect(verified.findings.some(({ kind }) => kind === 'staleLogStart')).toBe(stampEpoch === 0);
  },
);

test('recovery keeps a saved log start offset, even if the journal contains higher-epoch records that were later truncated', async () => {
  const stopped = new Stopped('orders');
  const log = await (await openDirectory(stopped.world)).createPartition('orders', 0, topicId, defaultLogConfig);
  log.appendAsFollower(batchAt(0));
  await log.syncFiles();
  log.appendAsFollower(batchAt(1, 5));
  await log.flush();
  await log.truncateTo(1n);
  log.appendAsFollower(Buffer.concat([batchAt(1, 1), batchAt(2, 1)]));
  await log.flush();
  log.highWatermark = 3n;
  await log.incrementLogStartOffset(2n);
  stopped.world.disk = stopped.disk.crash('strict');

  const restarted = (await openDirectory(stopped.world)).partition('orders', 0)!;

  expect(await contentOf(restarted)).toEqual(['2:2']);
});

test.each(['orders-0/notes.txt', 'orders.tar', 'broker.log'])(
  'recovery does not change the unrelated file /data/backup-2026/%s',
  async (file) => {
    const { world } = await new Stopped('orders').create('kill');
    writeFile(world, `/data/backup-2026/${file}`, Buffer.from('precious'));

    await openDirectory(world);

    expect(world.disk.readFile(`/data/backup-2026/${file}`).toString()).toBe('precious');
  },
);

test('a flushed log is not moved or deleted if its topic id and the recovery point checkpoint are both lost', async () => {
  const stopped = await new Stopped('orders').create('kill');
  stopped.remove(/partition\.metadata|recovery-point/);
  const files = readFiles(stopped.disk, '/data/orders-0');

  for (const start of [1, 2]) {
    const directory = await openDirectory(stopped.world);
    expect([start, directory.failedPartitions().length, directory.quarantine.items]).toEqual([start, 1, []]);
    await directory.checkpoint();
    stopped.world.disk = stopped.disk.restart();
  }

  expect(readFiles(stopped.disk, '/data/orders-0')).toEqual(files);
});

test('an empty `.swap` file does not replace the segment that has the same base offset', async () => {
  const stopped = await new Stopped('orders').create('kill');
  stopped.write(`${segment(2)}.swap`);

  const [item] = (await openDirectory(stopped.world)).quarantine.items;

  expect(stopped.disk.readFile(`${item!.path}/${segment(2)}.from-byte-0`)).toEqual(Buffer.concat([batchAt(2), batchAt(3)]));
});

test('zeroed bytes that precede flushed segments are reported as lost records, even if the saved recovery point is too low', async () => {
  const stopped = await new Stopped('orders').create('kill');
  stopped.write(0, batchAt(0), Buffer.alloc(batchBytes));
  await stopped.setRecoveryPoint(0n);
  const reported = recordFindings(stopped.world);

  const directory = await openDirectory(stopped.world);

  expect([reported[0], reportsLoss(directory)]).toEqual(['shortenedLog', true]);
});

test('without a cleaner checkpoint, recovery reports an offset gap before the last batch, but keeps that batch', async () => {
  const stopped = await new Stopped('orders').create('kill');
  stopped.write(4, batchAt(4), batchAt(5), batchAt(8));
  const reported = recordFindings(stopped.world);

  const log = (await openDirectory(stopped.world)).partition('orders', 0)!;

  expect([reported, (await contentOf(log)).at(-1)]).toEqual([['missingOffsets'], '8:8']);
});

test.each([2, 3, 257])('the journal corrects the base offset %i of the last batch in the log file, which should be 1', async (offset) => {
  const stopped = await new Stopped('orders').create('journal');
  const damaged = batchAt(1);
  damaged.writeBigInt64BE(BigInt(offset));
  stopped.write(0, batchAt(0), damaged);

  const directory = await openDirectory(stopped.world);

  expect(await contentOf(directory.partition('orders', 0)!)).toEqual([...all, 6, 7, 8, 9].map((each) => `${each}:${each}`));
  expect(reportsLoss(directory)).toBe(false);
});

test('on a full disk, a torn write is removed, but bytes that may have been acknowledged stay until there is space', async () => {
  for (const [recoveryPoint, isLoaded] of [
    [5n, true],
    [6n, false],
  ] as const) {
    const stopped = await new Stopped('orders').create('kill');
    stopped.write(4, batchAt(4), batchAt(5).subarray(0, 65));
    await stopped.setRecoveryPoint(recoveryPoint);
    stopped.disk.setFreeBytes(0);

    const directory = await openDirectory(stopped.world);

    expect(directory.partition('orders', 0) !== undefined).toBe(isLoaded);
    expect(stopped.disk.stat(stopped.path(4))!.size).toBe(batchBytes + (isLoaded ? 0 : 65));
    expect([...batchesIn(stopped.disk.readFile(stopped.path(2)))]).toHaveLength(2);
  }
});

test('docs/internals/storage.md shows every row', () => {
  const rows = Object.entries(findingRows).map(([kind, { found, means, action, besides, mayLoseRecords }]) => {
    return `| ${kind} | ${found} | ${means} | ${action}${besides ? `; ${besides}` : ''}${mayLoseRecords ? ' **(loss)**' : ''} |`;
  });

  expect(new NodeDisk().readFile('docs/internals/storage.md').toString()).toContain(`|---|\n${rows.join('\n')}\n\n`);
});

test('a truncation to an offset inside an offset gap leaves no gap between segments, and the log ends at that offset', async () => {
  const { world } = await new Stopped('orders').create('kill');
  const log = (await openDirectory(world)).partition('orders', 0)!;
  await log.compaction.allowOffsetGaps();
  log.appendAsFollower(batchAt(10));
  await log.truncateTo(8n);
  world.disk = world.disk.restart();
  const reported = recordFindings(world);

  const restarted = (await openDirectory(world)).partition('orders', 0)!;

  expect([reported, restarted.logEndOffset]).toEqual([[], 8n]);
});
