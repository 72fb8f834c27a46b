import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { SimulatedWorld, simulatedPlatform } from '#simulated';
import { SnapshotStore } from './snapshot-store.ts';

test('a second call of completeDownload during the verification of a snapshot returns the same snapshot', async () => {
  const id = { endOffset: 30n, epoch: 2 };
  const world = new SimulatedWorld({ seed: 1, disk: { syncDelay: { minMs: 100, meanMs: 0 } } });
  const { disk, clock } = simulatedPlatform(world, 'one');
  for (const directory of ['/leader', '/follower']) disk.makeDirectory(directory);
  const leader = new SnapshotStore(disk, '/leader', silentLogger);
  await world.finish(leader.create(id, { lastContainedLogTimestamp: 5, voters: [], records: [Buffer.from('a record')] }, clock));
  const { bytes } = await world.finish(leader.readChunk(id, 0, 1000));
  const follower = new SnapshotStore(disk, '/follower', silentLogger);
  follower.writeDownloadedChunk(id, 0, bytes);

  const first = follower.completeDownload(id);
  await world.run({ forMs: 50 });
  const again = follower.completeDownload(id);

  expect(await world.finish(Promise.all([first, again]))).toMatchObject([{ id }, { id }]);
  expect([follower.ids, disk.list('/follower').length]).toEqual([[id], 1]);
});

test('a large snapshot is read over many iterations of the event loop', async () => {
  const id = { endOffset: 9000n, epoch: 2 };
  const world = new SimulatedWorld({ seed: 1 });
  const { disk, clock } = simulatedPlatform(world, 'one');
  disk.makeDirectory('/metadata');
  const snapshots = new SnapshotStore(disk, '/metadata', silentLogger, clock);
  const records = Array.from({ length: 5_000 }, (_, index) => Buffer.from(`record ${index}`));
  await world.finish(snapshots.create(id, { lastContainedLogTimestamp: 5, voters: [], records }, clock));
  let turns = 0;
  const timer = clock.every(0, () => turns++);

  const read = await world.finish(snapshots.read(id));
  timer.cancel();

  expect(read.records).toEqual(records);
  expect(turns).toBeGreaterThan(50);
});

test('completeDownload returns undefined instead of throwing if the file of the download has disappeared', async () => {
  const id = { endOffset: 30n, epoch: 2 };
  const world = new SimulatedWorld({ seed: 1 });
  const { disk } = simulatedPlatform(world, 'one');
  disk.makeDirectory('/follower');
  const follower = new SnapshotStore(disk, '/follower', silentLogger);

  follower.writeDownloadedChunk(id, 100, Buffer.from('the rest'));

  expect(await world.finish(follower.completeDownload(id))).toBeUndefined();
  expect(follower.downloadedBytes(id)).toBe(0);
});
