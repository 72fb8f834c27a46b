import { expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { openDirectory, startWorld } from '#storage/testing.ts';
import { metadataTopicName, openMetadataLog } from './metadata-log.ts';
import { recoverRaftState } from './recovery.ts';
import { SnapshotStore } from './snapshot-store.ts';

test('a log that was replaced with a snapshot gets the snapshot’s epoch, even if a crash left the old leader epochs on disk', async () => {
  const world = startWorld();
  const path = `/data/${metadataTopicName}-0`;
  const before = await openDirectory(world);
  await (await openMetadataLog(before)).truncateFullyAndStartAt(26n);
  await new SnapshotStore(world.disk, path, silentLogger).create(
    { endOffset: 26n, epoch: 2 },
    { lastContainedLogTimestamp: 0, voters: [], records: [] },
    world.clock,
  );
  await before.close();
  await world.disk.replace(`${path}/leader-epoch-checkpoint`, Buffer.from('0\n1\n1 0\n'));

  const log = await openMetadataLog(await openDirectory(world));
  const { loaded } = await recoverRaftState(world.disk, path, log, silentLogger);

  expect(loaded?.id).toEqual({ endOffset: 26n, epoch: 2 });
  expect([log.logStartOffset, log.logEndOffset, log.lastEpoch]).toEqual([26n, 26n, undefined]);
});

test('a snapshot download whose fsync failed starts over after a restart, so that the snapshot survives a power failure', async () => {
  const id = { endOffset: 30n, epoch: 2 };
  const path = `/data/${metadataTopicName}-0`;
  const world = startWorld();
  const start = async () => recoverRaftState(world.disk, path, await openMetadataLog(await openDirectory(world)), silentLogger);
  const { snapshots } = await start();
  world.disk.makeDirectory('/leader');
  const leader = new SnapshotStore(world.disk, '/leader', silentLogger);
  await leader.create(id, { lastContainedLogTimestamp: 0, voters: [], records: [Buffer.from('a record')] }, world.clock);
  const { bytes } = await leader.readChunk(id, 0, 1000);
  snapshots.writeDownloadedChunk(id, 0, bytes);
  world.disk.failNext('sync', 'EIO', { path: '.part' });
  await expect(snapshots.completeDownload(id)).rejects.toThrow('EIO');

  world.disk = world.disk.restart();
  const restarted = await start();
  expect(restarted.snapshots.downloadedBytes(id)).toBe(0);
  restarted.snapshots.writeDownloadedChunk(id, 0, bytes);
  await restarted.snapshots.completeDownload(id);
  world.disk = world.disk.crash('strict');

  expect((await start()).loaded).toMatchObject({ id, records: [Buffer.from('a record')] });
});
