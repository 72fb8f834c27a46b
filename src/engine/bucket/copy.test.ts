import { expect, test, vi } from 'vitest';
import { batchesIn } from '#protocol';
import { MemoryObjectStore } from '#simulated';
import { readAnnouncement, writeAnnouncement } from './announcement.ts';
import { Bucket } from './bucket.ts';
import { copyBackup } from './copy.ts';
import { RestoreSource } from './restore-source.ts';
import { TestBackup } from './testing.ts';
import { Verification } from './verify.ts';

const [oldKey, newKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

function copier(backup: TestBackup, key: Buffer | undefined) {
  const store = new MemoryObjectStore();
  const target = new Bucket({ store, key }, backup.bucket);
  return { store, target, copy: async () => backup.world.finish(copyBackup(await backup.open(), target)) };
}

async function stop(backup: TestBackup): Promise<void> {
  backup.cluster.isStopping = true;
  await backup.runForMs(2000);
}

test.each([
  { change: 'adds a key', from: undefined, to: newKey },
  { change: 'changes the key', from: oldKey, to: newKey },
  { change: 'removes the key', from: oldKey, to: undefined },
])('copying a backup keeps all restore points, including those from before a truncation, if the copy $change', async ({ from, to }) => {
  const backup = new TestBackup({ ...(from && { key: from }), mergedExtents: 2, mergeIntervalMs: 1000 });
  await backup.write('abcd');
  const { sequence } = await backup.findPoint();
  backup.cluster.electUncleanly(3n);
  await backup.runForMs(1000);
  await backup.write('X');
  await stop(backup);
  const { target, copy } = copier(backup, to);

  expect(await copy()).toBe(true);

  const source = await backup.world.finish(RestoreSource.open(target, { takesLease: false }));
  const read = async (choice = {}) => {
    const point = await source.findPoint(choice);
    const batches = Buffer.concat(await Array.fromAsync(point.read(point.partitions()[0]!)));
    return [...batchesIn(batches)].flatMap((batch) => Array.from(batch.records(), ({ value }) => value)).join('');
  };
  expect(await backup.world.finish(Promise.all([read({ sequence }), read()]))).toEqual(['abcd', 'abcX']);
  expect((await backup.world.finish(new Verification(source).run())).damage).toEqual([]);
  expect(source.catalog.head!.prefixId).toBe(backup.cluster.stored!.prefixId);
});

test('copying the backup of a running cluster writes no entry, and a second copy writes only the new packs', async () => {
  const backup = new TestBackup();
  await backup.write('ab');
  const { store, target, copy } = copier(backup, newKey);

  expect([await copy(), await target.findHead()]).toEqual([false, 0]);
  const first = new Map(store.objects);
  await backup.write('c');
  await stop(backup);

  expect([await copy(), await copy()]).toEqual([true, true]);
  for (const [name, bytes] of first) expect(store.objects.get(name)).toBe(bytes);
  expect(
    store.objects
      .keys()
      .filter((name) => name.startsWith('packs/'))
      .toArray(),
  ).toHaveLength(first.size + 1);
});

test.each([
  { cluster: 'running', skewMs: 3_600_000, isComplete: false },
  { cluster: 'running', skewMs: -3_600_000, isComplete: false },
  { cluster: 'killed', skewMs: 3_600_000, isComplete: true },
  { cluster: 'killed', skewMs: -3_600_000, isComplete: true },
])(
  'copying a backup detects that the source cluster is $cluster, even if the local clock is off by $skewMs ms (B15)',
  async ({ cluster, skewMs, isComplete }) => {
    const backup = new TestBackup();
    await backup.write('ab');
    if (cluster === 'killed') backup.uploader.close();
    const { platform } = backup.world.node('operator');
    vi.spyOn(platform.clock, 'now').mockReturnValue(platform.clock.now() + skewMs);
    const source = await backup.world.finish(
      RestoreSource.open(new Bucket({ store: backup.bucket.store }, platform), { takesLease: false }),
    );

    expect(await backup.world.finish(copyBackup(source, copier(backup, newKey).target))).toBe(isComplete);
  },
);

test("sweeps, copies and verification ignore a successor's takeover request in the bucket", async () => {
  const backup = new TestBackup({ sweepIntervalMs: 500 });
  await backup.write('a');
  const { prefixId } = backup.cluster.stored!;
  await writeAnnouncement(backup.bucket, prefixId);
  await backup.write('bc');
  await stop(backup);
  const { target, copy } = copier(backup, newKey);

  expect(await copy()).toBe(true);

  expect([backup.list('successors').length, await readAnnouncement(target, prefixId)]).toEqual([1, undefined]);
  expect((await backup.world.finish(new Verification(await backup.open()).run())).damage).toEqual([]);
});

test('copying a backup fails if the target prefix already contains another backup', async () => {
  const [backup, other] = [new TestBackup(), new TestBackup()];
  await backup.write('ab');
  await other.write('x');

  const copy = copyBackup(await backup.open(), new Bucket({ store: other.server.store }, backup.bucket));

  await expect(backup.world.finish(copy)).rejects.toThrow('has another backup');
});
