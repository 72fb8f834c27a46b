/** Nothing is deleted, and no prefix changes its owner, on the word of a store alone. */
import { describe, expect, test, vi } from 'vitest';
import { numberedName } from './names.ts';
import { isTakenOver, takeOverToken } from './ownership.ts';
import { TestBackup, TestCluster } from './testing.ts';

const busy = { mergedExtents: 3, entriesPerCatalog: 4, mergeIntervalMs: 1000, sweepIntervalMs: 1000, retentionMs: 3000 };

describe('an entry that the store denies', () => {
  test.each([
    { sequence: 3, isUnlisted: false },
    { sequence: 3, isUnlisted: true },
    { sequence: 4, isUnlisted: false },
  ])(
    'does not lose its tiered records to new catalogs or restarts before it becomes readable again (%o)',
    async ({ sequence, isUnlisted }) => {
      const backup = new TestBackup({ ...busy, mergedExtents: 24 });
      await backup.write('abcd');
      backup.cluster.tier(4n);
      backup.server.denied.set(numberedName('entries', sequence), { isUnlisted });

      for (const values of ['efghij', 'klmnop']) {
        backup.restart();
        await backup.runForMs(30_000);
        await backup.write(values);
      }
      expect(backup.uploader.status.problem).toContain('tiered records');
      backup.server.denied.clear();
      await backup.runForMs(20_000);

      expect([await backup.read(), backup.uploader.status.damage]).toEqual(['abcdefghijklmnop', []]);
    },
  );

  test('pauses the backup when it is the newest entry, because its writer may be a successor', async () => {
    const backup = new TestBackup();
    await backup.write('ab');
    backup.damage(2, 'damaged');
    backup.restart();

    await backup.write('c');
    expect(backup.list('entries')).toHaveLength(2);

    await backup.runForMs(30_000);
    expect(await backup.read()).toBe('abc');
  });
});

test.each([false, true])('no damaged upload stays in the backup (the store ignores checksums: %s)', async (ignoresChecksums) => {
  const backup = new TestBackup({ entriesPerCatalog: 4 });
  Object.assign(backup.server, { ignoresChecksums, damageProbability: 0.2 });

  await backup.write('abcdefghijklmnop');
  backup.server.damageProbability = 0;
  await backup.runForMs(3000);

  expect([await backup.read(), (await backup.open()).catalog.damage]).toEqual(['abcdefghijklmnop', []]);
});

test('records of expired restore points are deleted from a full bucket, although the bucket accepts no writes', async () => {
  const backup = new TestBackup({ ...busy, retentionMs: 20_000, mergeIntervalMs: 600_000 });
  const hasSecret = () => backup.objects.values().some((bytes) => bytes.includes('secret'));
  await backup.write('a');
  await backup.write(['secret']);
  backup.cluster.deleteTopic('orders');
  await backup.runForMs(2000);
  backup.server.condition = 'full';

  await backup.runForMs(15_000);
  expect(hasSecret()).toBe(true);
  await backup.runForMs(30_000);

  expect(hasSecret()).toBe(false);
});

test('a sweep deletes abandoned probe objects, but not the probe object of a starting broker', async () => {
  const backup = new TestBackup(busy);
  const running = `probes/${Math.ceil(backup.nowMs) + 60_000}-ab`;
  for (const name of ['probes/1000-ab', 'probes/0123abcd', running]) backup.objects.set(name, Buffer.alloc(1));

  await backup.write('ab');

  expect(backup.list('probes')).toEqual([running]);
});

describe('a prefix', () => {
  test("is released by a stopping cluster's final cut, so that a restored cluster can take over immediately", async () => {
    const backup = new TestBackup();
    await backup.write('a');
    backup.cluster.isStopping = true;
    await backup.write('b');
    const { sequence, isFinal } = await backup.findPoint();
    await backup.runForMs(30_000);
    const head = (await backup.open()).catalog.head!;
    expect([isFinal, head.sequence]).toEqual([true, sequence]);

    const restored = new TestCluster(backup.host.platform.clock, 'restored');
    const save = vi.spyOn(restored, 'saveOwnership');
    backup.start(restored, { takeOver: takeOverToken(head) });
    await backup.runForMs(500);

    expect((await backup.findPoint()).clusterId).toBe('restored');
    // The last entry of its predecessor never makes it refuse records.
    expect(save.mock.calls.map(([ownership]) => isTakenOver(ownership, head))).toEqual([false, false]);
  });

  test('after another cluster takes over a prefix, the old owner reports the takeover, and reports no records as uploaded', async () => {
    const backup = new TestBackup(busy);
    await backup.write('a');
    backup.uploader.close();
    backup.start(new TestCluster(backup.host.platform.clock, 'restored'), { takeOver: takeOverToken((await backup.open()).catalog.head!) });
    await backup.runForMs(30_000);

    backup.restart();
    await backup.write('b');

    expect([backup.cluster.stored!.displacedBy, backup.cluster.uploaded]).toEqual(['cluster restored', []]);
  });
});
