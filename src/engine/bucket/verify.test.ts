import { expect, test } from 'vitest';
import { applyRecords, initialMetadataVersion } from '#metadata';
import { NodeClock, SeededRandom } from '#platform';
import { buildEndTransactionMarker, buildRecordBatch, encodeWithPrefix } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { offsetCommitKey, offsetCommitValue } from '#protocol/stored/offsets.ts';
import { MemoryObjectStore } from '#simulated';
import { Bucket } from './bucket.ts';
import { Catalog } from './catalog.ts';
import { EntryWriter } from './entry-writer.ts';
import { appendBatches, emptyLog } from './log-upload.ts';
import { mergeRuns } from './merging.ts';
import { encodeSnapshot, metadataPartition } from './metadata-log.ts';
import { numberedName, numberOf } from './names.ts';
import { readOverview } from './overview.ts';
import { RestoreSource } from './restore-source.ts';
import { emptyLeaseBase } from './successor-lease.ts';
import { Verification, type VerifyOptions } from './verify.ts';

const orders = { topicId: 'AAAAAAAAAAAAAAAAAAAACg', topic: 'orders', partition: 0 };
const offsets = { topicId: 'AAAAAAAAAAAAAAAAAAAACw', topic: '__consumer_offsets', partition: 0 };
const retentionMs = 1_000_000;
const metadataRecords: MetadataRecord[] = [
  { name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: initialMetadataVersion } },
  { name: 'TopicRecord', value: { name: orders.topic, topicId: orders.topicId } },
];
const snapshotOf = (all: MetadataRecord[]) => Buffer.concat([...encodeSnapshot(applyRecords(all), 0n)]);

const batchAt = (baseOffset: bigint) => buildRecordBatch({ records: [{ value: Buffer.from('paid') }], baseOffset, leaderEpoch: 0 });

/** A bucket that a test writes entry by entry. Entry N has the time N seconds. */
class TestBackup {
  readonly store = new MemoryObjectStore();
  readonly bucket = new Bucket({ store: this.store }, { clock: new NodeClock(), random: new SeededRandom(1) });
  readonly catalog = new Catalog();
  entry = this.#nextEntry();

  /** Point 1 has only the metadata, and each later point one more record. Catalogs are stored for points 1 and 3. */
  static async create(points: number, metadata: Buffer = snapshotOf(metadataRecords)): Promise<TestBackup> {
    const backup = new TestBackup();
    for (let point = 1; point <= points; point++) {
      await (point === 1 ? backup.append(metadataPartition, metadata) : backup.append(orders, batchAt(BigInt(point - 2))));
      await backup.commit();
      if (point === 1 || point === 3) await backup.bucket.writeEntry(backup.catalog.toEntry(), 'catalogs');
    }
    return backup;
  }

  async append(partition: typeof orders, records: Buffer): Promise<void> {
    const { entry } = this;
    const known = entry.openLog(partition) ?? emptyLog({ ...partition, id: entry.newLogId(), clusterId: 'c' }, 0n);
    const { log, extent } = appendBatches(known, records);
    entry.set(log);
    await entry.packs.add(extent, records);
  }

  async commit(): Promise<void> {
    const writer = { clusterId: 'c', controllerEpoch: 1, metadataOffset: 0n, metadataEpoch: 1, metadataTimeMs: 0 };
    await this.entry.commit(
      {
        ...emptyLeaseBase('prefix', 1000),
        writerToken: '',
        isReleased: false,
        writer,
        timeMs: this.entry.sequence * 1000,
        retentionMs,
        retentionNowMs: retentionMs,
      },
      [],
    );
    this.entry = this.#nextEntry();
  }

  packOf(sequence: number): string {
    return [...this.store.objects.keys()].find((name) => name.startsWith('packs/') && numberOf(name) === sequence)!;
  }

  flipByte(name: string): void {
    this.store.objects.get(name)![20]! ^= 1;
  }

  open(): Promise<RestoreSource> {
    return RestoreSource.open(this.bucket, { takesLease: false });
  }

  async verify(options?: VerifyOptions) {
    return new Verification(await this.open(), options).run();
  }

  /** Starts a verification, and interrupts it at the first progress of a phase. @returns its position */
  async interrupt(inPhase: string) {
    const interrupted = new AbortController();
    const observe = async (phase: string) => ({ at: () => phase === inPhase && interrupted.abort(new Error('Ctrl-C')), end() {} });
    const verification = new Verification(await this.open(), { observe });
    await expect(verification.run(interrupted.signal)).rejects.toThrow('Ctrl-C');
    return verification.position;
  }

  #nextEntry(): EntryWriter {
    return new EntryWriter(this.bucket, this.catalog, this.catalog.sequence + 1, 1 << 20);
  }
}

test('verification finds no problem in an intact backup', async () => {
  const report = await (await TestBackup.create(5)).verify();

  expect(report).toMatchObject({
    damage: [],
    lostPoints: [],
    lastGoodPoint: { sequence: 5 },
    checked: { packs: 5, entries: 5, points: 5 },
  });
});

test('verification detects a change to any object, and names the object', async () => {
  const backup = await TestBackup.create(5);

  for (const name of backup.store.objects.keys()) {
    backup.flipByte(name);
    expect((await backup.verify()).damage.find(({ message }) => message.includes(' is damaged'))?.object).toBe(name);
    backup.flipByte(name);
  }
});

test('restore points that need a missing pack are reported as lost, until the affected log is uploaded again', async () => {
  const backup = await TestBackup.create(5);
  const object = backup.packOf(4);
  backup.store.objects.delete(object);

  const before = await backup.verify();
  backup.entry.close(backup.catalog.openLog(orders)!);
  await backup.append(orders, Buffer.concat([0n, 1n, 2n, 3n].map(batchAt)));
  await backup.commit();
  const after = await backup.verify();

  const found = { damage: [{ object }], lostPoints: [{ first: { sequence: 4 }, last: { sequence: 5 }, count: 2 }] };
  expect(before).toMatchObject({ ...found, lastGoodPoint: { sequence: 3 }, neededPacks: [{ object, mayBeTiered: false }] });
  expect(after).toMatchObject({ ...found, lastGoodPoint: { sequence: 6 }, neededPacks: [] });
});

test('a damaged pack of a tiered topic is flagged in the report, because the pack has the only copy of its records', async () => {
  const tiering = { resourceType: 2, resourceName: 'orders', name: 'remote.storage.enable', value: 'true' };
  const backup = await TestBackup.create(3, snapshotOf([...metadataRecords, { name: 'ConfigRecord', value: tiering }]));
  backup.flipByte(backup.packOf(3));

  expect((await backup.verify()).neededPacks).toEqual([{ object: backup.packOf(3), mayBeTiered: true }]);
});

test('a missing entry leaves a hole in all later restore points', async () => {
  const backup = await TestBackup.create(6);
  backup.store.objects.delete(numberedName('entries', 5));

  const { damage, lastGoodPoint } = await backup.verify();

  expect(damage.map(({ message }) => message)).toEqual([
    `memory:/${numberedName('entries', 5)} is missing`,
    'the catalog lacks the records of orders-0 from offset 3 on',
  ]);
  expect(lastGoodPoint?.sequence).toBe(4);
});

test.each([
  { records: Buffer.from(batchAt(1n).toString('latin1').replace('paid', 'void'), 'latin1'), expected: 'offset 1 has a wrong CRC' },
  { records: Buffer.concat([1n, 1n, 2n].map(batchAt)), expected: 'offset 1 is out of order' },
])('verification finds a batch that was already invalid before its upload: $expected', async ({ records, expected }) => {
  const backup = await TestBackup.create(2);
  await backup.append(orders, records);
  await backup.commit();

  expect(await backup.verify()).toMatchObject({ damage: [{ message: expect.stringContaining(expected) }], lastGoodPoint: { sequence: 2 } });
});

test('metadata that cannot be decoded is reported as damage', async () => {
  const { damage, lastGoodPoint } = await (await TestBackup.create(2, batchAt(0n))).verify();

  expect(damage).toMatchObject([{ message: expect.stringContaining('of point 2 cannot be read') }]);
  expect(lastGoodPoint).toBeUndefined();
});

test('only the last committed offset of a group is compared with the end of its partition', async () => {
  const backup = await TestBackup.create(3);
  let baseOffset = 0n;
  const commit = (group: string, offset: bigint, producerId = -1n) => {
    const key = encodeWithPrefix(1, offsetCommitKey, 0, { group, topic: 'orders', partition: 0 });
    const value = encodeWithPrefix(3, offsetCommitValue, 3, { offset, metadata: '', commitTimestamp: 0n });
    const producer = producerId < 0n ? {} : { producerId, producerEpoch: 0, baseSequence: 0, isTransactional: true };
    return buildRecordBatch({ records: [{ key, value }], baseOffset: baseOffset++, leaderEpoch: 0, ...producer });
  };
  const batches = [commit('at end', 2n), commit('beyond', 3n), commit('corrected', 9n), commit('corrected', 1n)];
  batches.push(commit('open', 9n, 7n), commit('committed', 9n, 8n));
  const marker = { producerId: 8n, producerEpoch: 0, coordinatorEpoch: 0, timestamp: 0, baseOffset, leaderEpoch: 0 };
  await backup.append(offsets, Buffer.concat([...batches, buildEndTransactionMarker({ type: 'COMMIT', ...marker })]));
  await backup.commit();

  const { damage, offsetsBeyondEnd } = await backup.verify();

  expect(damage).toEqual([]);
  expect(offsetsBeyondEnd).toMatchObject([{ group: 'beyond', offset: 3n, endOffset: 2n }, { group: 'committed' }]);
});

test('packs that are merged and deleted during a verification are not reported as damage, and the new packs are verified', async () => {
  const backup = await TestBackup.create(4);
  const [source, second] = [await backup.open(), await backup.open()];
  await mergeRuns([[...backup.catalog.openLog(orders)!.extents]], backup.bucket, backup.entry, () => expect.unreachable());
  await backup.commit();
  for (const sequence of [2, 3, 4]) backup.store.objects.delete(backup.packOf(sequence));

  expect((await readOverview(source)).damage).toEqual([]);
  expect((await new Verification(source).run()).damage).toEqual([]);
  backup.flipByte(backup.packOf(5));
  expect((await new Verification(second).run()).damage).toMatchObject([{ object: backup.packOf(5) }]);
});

test.each(['packs', 'entries'])(
  'a verification that was interrupted while it read the %s resumes without reading the same objects again',
  async (phase) => {
    const backup = await TestBackup.create(40);

    const { checked, damage, lastGoodPoint } = await backup.verify({ from: await backup.interrupt(phase) });

    expect({ damage, last: lastGoodPoint?.sequence }).toEqual({ damage: [], last: 40 });
    expect(checked.packs).toBeLessThan(phase === 'packs' ? 40 : 1);
    expect(checked.entries).toBe(phase === 'packs' ? 40 : 24);
  },
);

test.each(['pack', 'entry'])('a resumed verification still reports a damaged %s from before the interruption', async (kind) => {
  const backup = await TestBackup.create(40);
  backup.flipByte(kind === 'pack' ? backup.packOf(5) : numberedName('entries', 5));

  const { checked: _, ...resumed } = await backup.verify({ from: await backup.interrupt('entries') });

  expect(resumed.lastGoodPoint?.sequence).toBe(4);
  expect(await backup.verify()).toMatchObject(resumed);
});

test('the overview lists a deleted topic with the last restore point that contains it', async () => {
  const backup = await TestBackup.create(3);
  expect((await readOverview(await backup.open())).deletedTopics).toEqual([]);
  backup.entry.close(backup.catalog.openLog(orders)!);
  await backup.commit();

  const overview = await readOverview(await backup.open());

  expect(overview).toMatchObject({ oldestPoint: { sequence: 1 }, latestPoint: { sequence: 4 }, owner: { takeOver: 'c:4' } });
  expect(overview.deletedTopics).toMatchObject([{ topic: 'orders', lastPoint: { sequence: 3 }, keptUntilMs: 3000 + retentionMs }]);
  expect(overview.storedBytes).toBe(Buffer.concat([...backup.store.objects.values()]).length);
});
