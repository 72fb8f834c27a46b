import { expect, test } from 'vitest';
import { memoryDisk, silentLogger } from '#platform';
import { SimulatedWorld, simulatedPlatform } from '#simulated';
import { SnapshotStore } from './snapshot-store.ts';
import { readStoredVoters } from './stored-voters.ts';
import { metadataDirectory, storeVoters, voter } from './testing.ts';
import { zeroDirectoryId } from './voters.ts';

const root = '/data';

test('the voters of a stopped broker are those of the last VotersRecord in its metadata log', async () => {
  const disk = memoryDisk();
  storeVoters(disk, root, [1, 2, 3], [1, 2]);

  expect(await readStoredVoters(disk, root)).toEqual([1, 2]);
});

test('the voters of a stopped broker are those of the latest snapshot if its metadata log has no VotersRecord', async () => {
  const disk = memoryDisk();
  storeVoters(disk, root);
  const snapshots = new SnapshotStore(disk, metadataDirectory, silentLogger);
  const { clock } = simulatedPlatform(new SimulatedWorld({ seed: 1 }), 'tool');
  for (const [endOffset, ids] of [[5n, [1, 2, 3]] as const, [9n, [2, 3]] as const])
    await snapshots.create(
      { endOffset, epoch: 1 },
      { lastContainedLogTimestamp: 0, voters: ids.map((id) => ({ ...voter(id), directoryId: zeroDirectoryId })), records: [] },
      clock,
    );

  expect(await readStoredVoters(disk, root)).toEqual([2, 3]);
});

test('the voters of a broker that belongs to no cluster yet are unknown', async () => {
  expect(await readStoredVoters(memoryDisk(), root)).toBeUndefined();
});

test('the voters of a broker with a corrupt metadata log are unknown', async () => {
  const disk = memoryDisk();
  storeVoters(disk, root, [1, 2, 3]);
  const file = disk.open(`${metadataDirectory}/00000000000000000000.log`, 'write');
  file.write([Buffer.from('corrupt')], 40);

  expect(await readStoredVoters(disk, root)).toBeUndefined();
});
