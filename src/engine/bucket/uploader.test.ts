import { describe, expect, test } from 'vitest';
import { KafkaError, readEndTransactionMarker } from '#protocol';
import { numberedName } from './names.ts';
import { takeOverToken } from './ownership.ts';
import { TestBackup, TestCluster } from './testing.ts';

const busy = { mergedExtents: 3, entriesPerCatalog: 4, mergeIntervalMs: 1000, sweepIntervalMs: 1000 };

describe('restore points', () => {
  test('a restore point is found by its time or its sequence number, even in an encrypted bucket', async () => {
    const backup = new TestBackup({ key: Buffer.alloc(32, 1) });
    const points = [];
    for (const value of 'abcde') {
      await backup.write(value);
      points.push(await backup.findPoint());
    }

    for (const [index, { timeMs, sequence }] of points.entries())
      for (const choice of [{ sequence }, { atMs: timeMs }, { atMs: timeMs + 500 }])
        expect(await backup.read(choice)).toBe('abcde'.slice(0, index + 1));
    await expect(backup.findPoint({ atMs: points[0]!.timeMs - 1 })).rejects.toThrow('has no such restore point. Its points are from 2026-');
  });

  test('a partition that needs several fetch responses is fetched alone', async () => {
    const backup = new TestBackup({ extentBytes: 1 });
    const { cluster } = backup;
    cluster.createTopic('bills');
    await backup.write('a');
    const requested: number[] = [];
    cluster.onFetch = (positions) => requested.push(positions.length);
    for (const value of 'bc') cluster.append(value);
    for (const value of 'xy') cluster.append(value, cluster.partition('bills'));

    await backup.write('d');

    expect([requested, await backup.read()]).toEqual([[2, 1, 1, 1, 1], 'abcd']);
  });

  test('the records of an incomplete cut are uploaded, but restored only on request', async () => {
    const backup = new TestBackup();
    await backup.write('a');
    backup.cluster.problems = ['other-0 has no leader'];

    await backup.write('bc');

    expect([await backup.read(), await backup.read({ acceptsIncomplete: true })]).toEqual(['a', 'abc']);
    expect(backup.uploader.status.problem).toBe('other-0 has no leader');
  });

  test('a cut whose records are deleted before their upload is not a restore point', async () => {
    const backup = new TestBackup();
    await backup.write('a');
    backup.cluster.onFetch = () => Object.assign(backup.cluster.partition(), { startOffset: 2n });
    backup.cluster.append('b');

    await backup.write('c');

    const { sequence } = await backup.findPoint();
    expect([await backup.read({ sequence: sequence - 1 }), await backup.read()]).toEqual(['a', 'c']);
    expect((await backup.findPoint({ sequence: sequence - 1 })).sequence).toBe(1);
  });

  test('an open transaction delays compaction but not restore points, and a restore aborts the transaction with a higher epoch', async () => {
    const backup = new TestBackup();
    backup.cluster.append('a');
    backup.cluster.append({ records: [{ value: 'b' }], producerId: 7n, producerEpoch: 3, baseSequence: 0, isTransactional: true });
    await backup.write('cd');

    const marker = (await backup.readBatches()).at(-1)!;

    expect([marker.baseOffset, marker.producerId, marker.producerEpoch]).toEqual([4n, 7n, 4]);
    expect(readEndTransactionMarker([...marker.records()][0]!)?.type).toBe('ABORT');
    expect(backup.cluster.uploaded).toMatchObject([{ endOffset: 4n, stableOffset: 1n }]);
  });

  test('an extent that contains an abort marker lists the aborted transaction', async () => {
    const backup = new TestBackup();
    const producer = { producerId: 7n, producerEpoch: 3 };
    backup.cluster.append({ records: [{ value: 'a' }], ...producer, baseSequence: 0, isTransactional: true });
    await backup.write('b');
    backup.cluster.endTransaction('ABORT', producer);
    await backup.runForMs(1000);

    const log = (await backup.open()).catalog.openLogs().find(({ topic }) => topic === 'orders')!;

    expect(log.extents.map(({ abortedTransactions }) => abortedTransactions)).toEqual([
      [],
      [{ producerId: 7n, firstOffset: 0n, lastOffset: 2n }],
    ]);
    expect(log.openTransactions).toEqual([]);
  });

  describe.each([
    { layout: 'one extent', limits: {} },
    { layout: 'an extent per batch', limits: { extentBytes: 1 } },
    { layout: 'merged extents', limits: { ...busy, mergedExtents: 2 } },
  ])('with $layout', ({ limits }) => {
    test.each(['COMMIT', 'ABORT'] as const)(
      'a transaction is open again after an unclean election truncates its %s marker',
      async (type) => {
        const backup = new TestBackup(limits);
        const { cluster } = backup;
        const ended = { producerId: 6n, producerEpoch: 0 };
        const reopened = { producerId: 7n, producerEpoch: 3 };
        for (const producer of [ended, reopened])
          cluster.append({ records: [{ value: 'a' }], ...producer, baseSequence: 0, isTransactional: true });
        if ('mergedExtents' in limits) await backup.runForMs(1000);
        cluster.endTransaction('COMMIT', ended);
        cluster.endTransaction(type, reopened);
        await backup.runForMs(5000);

        cluster.electUncleanly(3n);
        await backup.runForMs(2000);
        expect(cluster.uploaded).toMatchObject([{ endOffset: 3n, stableOffset: 1n }]);
        cluster.endTransaction('ABORT', reopened);
        await backup.runForMs(2000);

        const log = (await backup.open()).catalog.openLogs().find(({ topic }) => topic === 'orders')!;
        expect(log.extents.flatMap((extent) => extent.abortedTransactions)).toEqual([{ producerId: 7n, firstOffset: 1n, lastOffset: 3n }]);
      },
    );
  });
});

describe('merging and deleting', () => {
  test('merging combines small extents level by level, and changes no restore point', async () => {
    const backup = new TestBackup(busy);
    await backup.write('ab');
    const { sequence } = await backup.findPoint();

    await backup.write('cdefghijk');
    await backup.runForMs(5000);

    const log = (await backup.open()).catalog.openLogs().find(({ topic }) => topic === 'orders')!;
    expect(log.extents.length).toBeLessThan(5);
    expect(log.extents[0]!.level).toBe(2);
    expect(backup.list('packs').length).toBeLessThan(6);
    expect([await backup.read({ sequence }), await backup.read()]).toEqual(['ab', 'abcdefghijk']);
  });

  test('a restore without a lease still finds its records if a concurrent merge moves them to another pack', async () => {
    const backup = new TestBackup(busy);
    await backup.write('ab');
    const [point, packs] = [await backup.findPoint(), backup.list('packs')];

    await backup.write('cdefg');

    expect(backup.list('packs')).not.toContain(packs[1]);
    expect(await backup.read(point)).toBe('ab');
  });

  test('a deleted topic stays restorable until its points expire, and then its records leave the bucket', async () => {
    const backup = new TestBackup({ ...busy, retentionMs: 20_000 });
    await backup.write(['secret']);
    const { sequence } = await backup.findPoint();
    backup.cluster.deleteTopic('orders');

    await backup.runForMs(15_000);
    expect([await backup.read({ sequence }), await backup.read()]).toEqual(['secret', '']);

    await backup.runForMs(30_000);
    await expect(backup.findPoint({ sequence })).rejects.toThrow('no such restore point');
    expect([...backup.objects.values()].some((bytes) => bytes.includes('secret'))).toBe(false);
  });

  test('a sweep deletes abandoned packs and leases, but keeps two catalogs, packs for future entries and unrelated files', async () => {
    const backup = new TestBackup({ ...busy, retentionMs: 2000 });
    const kept = ['packs/000000000900-ab', 'packs/.DS_Store', 'entries/.DS_Store'];
    for (const name of [...kept, 'packs/000000000001-ab', 'leases/1000-ab']) backup.objects.set(name, Buffer.alloc(1));

    await backup.write('abcdefghijkl');

    expect([...backup.objects].filter(([, { length }]) => length === 1).map(([name]) => name)).toEqual(kept);
    expect(backup.list('catalogs')).toHaveLength(2);
    expect(backup.list('entries').length).toBeLessThan(10);
  });

  test('the backup continues if the listing at its start has omitted all catalogs', async () => {
    const backup = new TestBackup({ ...busy, retentionMs: 2000 });
    await backup.write('abcdefghijkl');
    const hidden = [...backup.objects].filter(([name]) => name.startsWith('catalogs/'));
    for (const [name] of hidden) backup.objects.delete(name);
    backup.restart();
    await backup.write('m');
    expect(backup.uploader.status.problem).toContain('no catalog replaces it');

    for (const [name, bytes] of hidden) backup.objects.set(name, bytes);
    await backup.write('nopqrstuvw');

    expect([backup.uploader.status.problem, await backup.read()]).toEqual([undefined, 'abcdefghijklmnopqrstuvw']);
  });

  test.each([
    { place: 'before the entries', names: Array.from({ length: 12 }, (_, index) => `entries/._${index}`) },
    { place: 'between the entries', names: [`${numberedName('entries', 3)}.bak`] },
  ])('files that other programs have put $place do not hide any entry', async ({ names }) => {
    const backup = new TestBackup();
    await backup.write('abcd');
    for (const name of names) backup.objects.set(name, Buffer.alloc(1));

    expect([await backup.read(), (await backup.open()).catalog.damage]).toEqual(['abcd', []]);
  });

  test('if a bucket entry is missing, its tiered records are kept and reported as damaged, even after new catalogs are written', async () => {
    const backup = new TestBackup({ entriesPerCatalog: 6, sweepIntervalMs: 1000 });
    await backup.write('abcd');
    backup.cluster.tier(4n);
    const packs = backup.list('packs');
    backup.damage(3, 'missing');

    for (const values of ['efghij', 'kl']) {
      backup.restart();
      await backup.write(values);
    }

    expect(backup.list('packs')).toEqual(expect.arrayContaining(packs));
    expect(backup.uploader.status.damage).toEqual([
      expect.stringContaining('is missing'),
      'the catalog lacks the records of orders-0 at offset 2',
    ]);
  });

  test('a log with a missing pack is uploaded again without waiting for the next merge', async () => {
    const backup = new TestBackup({ sweepIntervalMs: 1000 });
    await backup.write('ab');
    backup.damage(backup.list('packs')[0]!, 'missing');

    await backup.runForMs(5000);

    expect(await backup.read()).toBe('ab');
  });

  test.each([{ later: 'cd' }, { later: '' }])(
    'a bucket that was emptied gets a new backup before the next sweep (later records: $later)',
    async ({ later }) => {
      const backup = new TestBackup();
      await backup.write('ab');
      backup.objects.clear();

      await backup.write(later);
      await backup.runForMs(25_000);

      expect(await backup.read()).toBe(`ab${later}`);
    },
  );

  test('the lease of a killed restore process blocks deletions in the bucket for 30 minutes', async () => {
    const backup = new TestBackup({ sweepIntervalMs: 60_000 });
    Object.assign(backup.settings, { intervalMs: 60_000, idleIntervalMs: 600_000 });
    await backup.write('a');
    await backup.open({ takesLease: true });
    backup.objects.set('packs/000000000001-ab', Buffer.alloc(1));

    await backup.runForMs(29 * 60_000);
    expect(backup.list('packs')).toHaveLength(2);

    await backup.runForMs(4 * 60_000);
    expect([backup.list('packs').length, backup.list('leases').length]).toEqual([1, 0]);
  });
});

describe('compaction', () => {
  /** The key `k` is written and deleted. One replica has compacted all of that away, and another one has only compacted the filler. */
  async function interruptedUpload(nextLeaderEpoch: number) {
    const backup = new TestBackup({ extentBytes: 1, entryBytes: 1, compactionSlackBytes: 0, mergeIntervalMs: 1000 });
    const { cluster, server } = backup;
    const partition = Object.assign(cluster.partition(), { purgedOffset: 0n });
    for (const value of ['x'.repeat(2000), 'v', null, 'z']) cluster.append({ records: [{ key: 'k', value }] });
    await backup.runForMs(1000);
    Object.assign(partition, { batches: partition.batches.slice(1), purgedOffset: 1n });
    cluster.onFetch = ([position]) => void (position!.fetchOffset === 2n && server.unreachableFrom.add('broker'));
    await backup.world.run({ forMs: 10_000, until: () => server.unreachableFrom.size > 0 });
    await backup.runForMs(1000);
    const fetched: bigint[] = [];
    cluster.onFetch = ([position]) => void fetched.push(position!.fetchOffset);
    if (nextLeaderEpoch > 0)
      Object.assign(partition, { batches: partition.batches.slice(2), purgedOffset: 3n, leaderEpoch: nextLeaderEpoch });
    else partition.purgedOffset = 3n;
    server.unreachableFrom.clear();
    await backup.runForMs(3000);
    return { values: await backup.read(), fetched };
  }

  test('an interrupted re-upload of a compacted log resumes where it stopped if the leader is unchanged', async () => {
    expect(await interruptedUpload(0)).toEqual({ values: 'v-z', fetched: [2n, 3n] });
  });

  test('an interrupted re-upload restarts if the next leader has removed a tombstone, so the deleted value does not reappear', async () => {
    expect(await interruptedUpload(1)).toEqual({ values: 'z', fetched: [0n] });
  });
});

describe('ownership', () => {
  test('an uploader stops writing once the uploader of the next controller has written an entry', async () => {
    const backup = new TestBackup();
    await backup.write('a');
    const next = backup.cluster.copy();
    next.restart();
    next.append('b');
    backup.start(next);
    await backup.runForMs(500);

    await backup.write('xyz');

    expect(await backup.read()).toBe('ab');
    expect(backup.uploader.status.problem).toContain('the bucket belongs to another copy of this cluster');
  });

  test('a new controller resumes the backup at once, even if the metadata log no longer goes back to the last bucket entry', async () => {
    const backup = new TestBackup();
    await backup.write('a');
    backup.cluster.restart();
    backup.cluster.metadataLog = [];
    backup.restart();

    await backup.write('b');

    expect(await backup.read()).toBe('ab');
  });

  test('another cluster cannot write to the prefix, and the error explains how to restore or take over', async () => {
    const backup = new TestBackup();
    await backup.write('a');

    const other = backup.start(new TestCluster(backup.host.platform.clock, 'other'));
    await backup.runForMs(100);

    expect(other.status.problem).toMatch(
      /belongs to cluster original, .* run the command restore.* bucket.take.over=original:1 --bootstrap-server=HOST:PORT`/,
    );
  });

  test("litestream#781: a restored cluster continues the bucket's sequence numbers after the original cluster stops writing", async () => {
    const backup = new TestBackup();
    await backup.write('abc');
    backup.uploader.close();
    const head = (await backup.open()).catalog.head!;
    const restored = new TestCluster(backup.host.platform.clock, 'restored');
    for (const value of 'abX') restored.append(value);

    const uploader = backup.start(restored, { takeOver: takeOverToken(head) });
    await backup.runForMs(2000);
    expect(uploader.status.problem).toContain('takes over the bucket in 2');
    await backup.runForMs(25_000);

    expect(await backup.findPoint()).toMatchObject({ clusterId: 'restored', sequence: head.sequence + 1 });
    expect([await backup.read({ sequence: head.sequence }), await backup.read()]).toEqual(['abc', 'abX']);
  });

  test.each([{ isTiered: false }, { isTiered: true }])(
    'after a takeover, a copied data directory uploads its own records even if leader epochs match (tiered: $isTiered)',
    async ({ isTiered }) => {
      const backup = new TestBackup();
      await backup.write('ab');
      if (isTiered) backup.cluster.tier(1n);
      const copy = backup.cluster.copy();
      backup.restart();
      await backup.write('cd');
      backup.uploader.close();
      const head = (await backup.open()).catalog.head!;
      copy.restart();
      for (const value of 'XYZ') copy.append(value);

      backup.start(copy, { takeOver: takeOverToken(head) });
      await backup.runForMs(30_000);

      expect([await backup.read({ sequence: head.sequence }), await backup.read()]).toEqual(['abcd', 'abXYZ']);
    },
  );

  test('the original cluster keeps its tiered records when it takes its bucket back', async () => {
    const backup = new TestBackup({ ...busy, retentionMs: 60_000 });
    const takeOver = async () => takeOverToken((await backup.open()).catalog.head!);
    await backup.write('abc');
    backup.cluster.tier(2n);
    backup.uploader.close();
    const restored = backup.start(new TestCluster(backup.host.platform.clock, 'restored'), { takeOver: await takeOver() });
    await backup.runForMs(30_000);
    restored.close();

    backup.settings.takeOver = await takeOver();
    backup.restart();
    await backup.runForMs(120_000);

    expect([backup.uploader.status.problem, await backup.read()]).toEqual([undefined, 'abc']);
  });

  test('tiered records survive an interrupted takeover, even if the next leader has deleted more of its local log', async () => {
    const backup = new TestBackup({ ...busy, retentionMs: 60_000 });
    await backup.write('abcd');
    backup.cluster.tier(1n);
    backup.cluster.onFetch = () => {
      backup.cluster.onFetch = undefined;
      backup.cluster.tier(3n);
      throw new KafkaError('NOT_LEADER_OR_FOLLOWER');
    };

    backup.settings.takeOver = takeOverToken((await backup.open()).catalog.head!);
    backup.restart();
    await backup.runForMs(120_000);

    expect([backup.uploader.status.problem, await backup.read()]).toEqual([undefined, 'abcd']);
  });

  test('a restored cluster never writes to the prefix while the original cluster is running', async () => {
    const backup = new TestBackup();
    await backup.write('a');
    const takeOver = takeOverToken((await backup.open()).catalog.head!);

    const copy = backup.start(new TestCluster(backup.host.platform.clock, 'restored'), { takeOver });
    await backup.runForMs(40_000);

    expect(copy.status).toMatchObject({ problem: expect.stringContaining('belongs to cluster original'), puts: { backup: 0 } });
  });

  test.each([
    { log: 'the same epochs and offsets', hasSnapshot: false },
    { log: 'a snapshot in place of those offsets', hasSnapshot: true, ageMs: 3_600_000 },
    { log: 'a new snapshot in place of those offsets', hasSnapshot: true },
  ])(
    'a copied data directory never writes to the bucket while the original cluster does, even if its metadata log has $log',
    async ({ hasSnapshot, ageMs = 0 }) => {
      const backup = new TestBackup();
      await backup.write('a');
      const copy = backup.cluster.copy();
      backup.restart();
      await backup.runForMs(100);
      copy.restart();
      copy.append('X');
      if (hasSnapshot) {
        copy.changeMetadata([]);
        copy.metadataLog = [];
        copy.changeMetadata([]);
        backup.host.jumpClock(ageMs);
      }
      await backup.write('b');

      const uploader = backup.start(copy);
      await backup.runForMs(2000);
      await backup.write('c');

      expect(uploader.status).toMatchObject({ problem: expect.stringContaining('belongs to another copy'), puts: { backup: 0 } });
      expect(await backup.read()).toBe('abc');
    },
  );
});
