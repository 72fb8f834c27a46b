import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { decodeMetadataRecord, type MetadataRecord } from '#protocol/stored/metadata-record.ts';
import type { CommittedRecords } from '#raft';
import { SimulatedWorld, simulatedPlatform } from '#simulated';
import { finishSteps } from '#util';
import { encodeRecord } from './image/records.ts';
import { MetadataLoader, snapshotRecords } from './loader.ts';
import { createUuid } from './testing.ts';

function createBatch(baseOffset: number, records: readonly MetadataRecord[]): CommittedRecords {
  return {
    baseOffset: BigInt(baseOffset),
    lastOffset: BigInt(baseOffset + records.length - 1),
    leaderEpoch: 1,
    appendTimestamp: 1000 + baseOffset,
    records: records.map((record, index) => ({ offset: BigInt(baseOffset + index), value: encodeRecord(record, 30) })),
  };
}

function topicRecord(name: string, id: number): MetadataRecord {
  return { name: 'TopicRecord', value: { name, topicId: createUuid(id) } };
}

function createLoader(options: { snapshotEveryBytes?: number; snapshotEveryMs?: number } = {}) {
  const world = new SimulatedWorld({ seed: 1 });
  const { clock } = simulatedPlatform(world, 'broker');
  const snapshots: { offset: bigint; epoch: number; timestamp: number; records: MetadataRecord[] }[] = [];
  const result = new MetadataLoader({ clock, log: silentLogger, ...options });
  result.setSnapshotWriter({
    createSnapshot: (offset, epoch, timestamp, records) => {
      snapshots.push({ offset, epoch, timestamp, records: [...records].map(decodeMetadataRecord) });
      return Promise.resolve();
    },
  });
  return { loader: result, world, clock, snapshots };
}

test('each committed batch of the metadata log creates one metadata image, and listeners receive all images in order (R7)', () => {
  const { loader: metadata } = createLoader();
  const calls: string[] = [];
  metadata.onImage((image, delta) => calls.push(`first ${image.offset} ${delta.topics.created.map(({ name }) => name)}`));
  metadata.onImage((image) => calls.push(`second ${image.offset}`));

  metadata.handleCommit(createBatch(0, [topicRecord('a', 1), topicRecord('b', 2)]));
  metadata.handleCommit(createBatch(5, [topicRecord('c', 3)]));

  expect(calls).toEqual(['first 1 a,b', 'second 1', 'first 5 c', 'second 5']);
  expect(metadata.image.timestamp).toBe(1005);
});

test('a batch of the metadata log that was already applied is rejected (R7)', () => {
  const { loader: metadata } = createLoader();
  metadata.handleCommit(createBatch(0, [topicRecord('a', 1), topicRecord('b', 2)]));

  expect(() => metadata.handleCommit(createBatch(1, [topicRecord('c', 3)]))).toThrow('already applied');
});

test('loading a metadata snapshot replaces the whole metadata image, and listeners receive the difference (R11)', () => {
  const { loader: metadata } = createLoader();
  metadata.handleCommit(createBatch(0, [topicRecord('a', 1), topicRecord('b', 2)]));
  const calls: string[] = [];
  metadata.onImage((_, { topics }) => calls.push(`+${topics.created.map(({ name }) => name)} -${topics.deleted.map(({ name }) => name)}`));

  metadata.handleSnapshot({
    endOffset: 10n,
    leaderEpoch: 2,
    lastContainedLogTimestamp: 9,
    records: [encodeRecord(topicRecord('b', 2), 30), encodeRecord(topicRecord('c', 3), 30)],
  });

  expect(metadata.image.offset).toBe(9n);
  expect(calls).toEqual(['+c -a']);
});

test('a large batch that was prepared in steps creates the same metadata image', () => {
  const { loader: prepared } = createLoader();
  const { loader: unprepared } = createLoader();
  const records = Array.from({ length: 500 }, (_, index) => topicRecord(`topic-${index}`, index));
  for (const batch of [createBatch(0, records), createBatch(500, [topicRecord('last', 500)])]) {
    finishSteps(prepared.prepareCommit(batch));
    expect(prepared.image.topics.all()).toHaveLength(batch.baseOffset === 0n ? 0 : 500);
    prepared.handleCommit(batch);
    unprepared.handleCommit(batch);
  }

  expect(prepared.image.topics.all()).toHaveLength(501);
  expect([...snapshotRecords(prepared.image)]).toEqual([...snapshotRecords(unprepared.image)]);
});

test('a large snapshot is loaded over many event loop iterations, and an incomplete metadata image is never visible (R11)', async () => {
  const { loader: metadata, world, clock } = createLoader();
  metadata.handleCommit(createBatch(0, [topicRecord('deleted', 9999)]));
  const records = Array.from({ length: 5_000 }, (_, index) => encodeRecord(topicRecord(`topic-${index}`, index), 30));
  const snapshot = { endOffset: 10_000n, leaderEpoch: 2, lastContainedLogTimestamp: 9, records };
  const seen: (readonly string[])[] = [];
  const timer = clock.every(0, () => seen.push(metadata.image.topics.all().map(({ name }) => name)));
  const deltas: number[][] = [];
  metadata.onImage((_, { topics }) => deltas.push([topics.created.length, topics.deleted.length]));

  await world.finish(Promise.resolve(clock.scheduler.run(metadata.prepareSnapshot(snapshot))));
  timer.cancel();
  metadata.handleSnapshot(snapshot);

  expect(seen.length).toBeGreaterThan(50);
  expect(new Set(seen.flat())).toEqual(new Set(['deleted']));
  expect(metadata.image.topics.size).toBe(5_000);
  expect(deltas).toEqual([[5_000, 1]]);
});

test('a prepared batch is applied to the current metadata image, even if a snapshot was loaded in the meantime', () => {
  const { loader: metadata } = createLoader();
  const batch = createBatch(10, [topicRecord('a', 1)]);
  finishSteps(metadata.prepareCommit(batch));
  const records = [encodeRecord(topicRecord('b', 2), 30)];
  metadata.handleSnapshot({ endOffset: 5n, leaderEpoch: 1, lastContainedLogTimestamp: 9, records });
  metadata.handleCommit(batch);

  expect(metadata.image.topics.all().map(({ name }) => name)).toEqual(['a', 'b']);
});

test('a metadata snapshot is written when enough bytes have been committed since the last one (R11)', async () => {
  const { loader: metadata, snapshots } = createLoader({ snapshotEveryBytes: 100, snapshotEveryMs: 0 });

  for (let index = 0; index < 8; index++) metadata.handleCommit(createBatch(index, [topicRecord(`topic-${index}`, index)]));
  await Promise.resolve();
  for (let index = 8; index < 12; index++) metadata.handleCommit(createBatch(index, [topicRecord(`topic-${index}`, index)]));

  expect(snapshots.map(({ offset }) => offset)).toEqual([3n, 8n]);
  expect(snapshots[0]).toMatchObject({ epoch: 1, timestamp: 1003 });
  expect(snapshots[0]!.records).toHaveLength(4);
});

test('a metadata snapshot is written at regular intervals, unless no records were committed since the last one', async () => {
  const { loader: metadata, world, snapshots } = createLoader({ snapshotEveryMs: 1000 });
  metadata.handleCommit(createBatch(0, [topicRecord('a', 1)]));
  expect(snapshots).toEqual([]);

  await world.run({ forMs: 1000 });
  metadata.handleCommit(createBatch(1, []));
  await Promise.resolve();
  await world.run({ forMs: 1000 });
  metadata.handleCommit(createBatch(2, []));

  expect(snapshots.map(({ offset }) => offset)).toEqual([0n]);
});

test('records of a metadata transaction are applied when the transaction ends, and discarded when it is aborted', () => {
  const { loader: metadata } = createLoader();
  const begin: MetadataRecord = { name: 'BeginTransactionRecord', value: { name: 'bootstrap' } };

  metadata.handleCommit(createBatch(0, [begin, topicRecord('a', 1)]));
  expect(metadata.image.topics.size).toBe(0);
  expect(metadata.transactionIsOpen).toBe(true);
  metadata.handleCommit(createBatch(2, [topicRecord('b', 2), { name: 'EndTransactionRecord', value: {} }]));
  expect(metadata.image.topics.size).toBe(2);
  metadata.handleCommit(createBatch(4, [begin, topicRecord('c', 3), { name: 'AbortTransactionRecord', value: { reason: null } }]));

  expect(metadata.image.topics.size).toBe(2);
  expect(metadata.transactionIsOpen).toBe(false);
});

test('malformed records of the metadata log are skipped, even in a snapshot', () => {
  const { loader: metadata } = createLoader();
  const [first, second] = createBatch(0, [topicRecord('a', 1), topicRecord('b', 2)]).records.map(({ value }) => value);
  const truncated = first!.subarray(0, -1);
  const values = [truncated, second!, Buffer.alloc(0)];

  metadata.handleCommit({
    ...createBatch(0, []),
    lastOffset: 2n,
    records: values.map((value, index) => ({ offset: BigInt(index), value })),
  });
  expect(metadata.image.topics.all().map(({ name }) => name)).toEqual(['b']);
  expect(metadata.image.offset).toBe(2n);

  metadata.handleSnapshot({ endOffset: 10n, leaderEpoch: 2, lastContainedLogTimestamp: 9, records: [truncated, first!] });
  expect(metadata.image.topics.all().map(({ name }) => name)).toEqual(['a']);
});

test('the metadata loader throws if a record was written by a newer version, or contradicts the metadata', () => {
  const { loader: metadata } = createLoader();
  const unknown = { ...createBatch(0, []), lastOffset: 0n, records: [{ offset: 0n, value: Buffer.from('017f00', 'hex') }] };

  expect(() => metadata.handleCommit(unknown)).toThrow('unknown key 127');
  expect(() => metadata.handleCommit(createBatch(4, [topicRecord('a', 1), topicRecord('a', 2)]))).toThrow(
    'the TopicRecord at offset 5 of the metadata log cannot be applied: topic a is created',
  );
});

test('a metadata log with an unsupported metadata.version is rejected', () => {
  const { loader: metadata } = createLoader();

  expect(() =>
    metadata.handleCommit(createBatch(0, [{ name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 99 } }])),
  ).toThrow('metadata.version is 99');
});

test('a metadata log may start with a metadata.version of an older Apache Kafka', () => {
  const { loader: metadata } = createLoader();

  metadata.handleCommit(createBatch(0, [{ name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 7 } }]));
  metadata.handleCommit(createBatch(1, [{ name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 17 } }]));

  expect(metadata.image.features.get('metadata.version')).toBe(17);
});

test('a kafkalite.version above the supported levels stops the broker before any listener sees the batch', () => {
  const { loader: metadata } = createLoader();
  const offsets: bigint[] = [];
  metadata.onImage(({ offset }) => offsets.push(offset));
  const raised = createBatch(0, [{ name: 'FeatureLevelRecord', value: { name: 'kafkalite.version', featureLevel: 99 } }]);

  expect(() => metadata.handleCommit(raised)).toThrow(/kafkalite.version is 99, but .* Use the newer version/);
  expect(offsets).toEqual([]);
});
