import { expect, test } from 'vitest';
import { SystemRandom } from '#platform';
import { buildRecordBatch } from '#protocol';
import { compactedTopicConfig, readCommittedRecords } from '../cleaner/testing.ts';
import type { LogConfig } from '../index.ts';
import { createLog, startWorld } from '../testing.ts';

const int64Settings = [
  ...['segmentMs', 'segmentJitterMs', 'retentionMs', 'retentionBytes', 'localRetentionMs', 'localRetentionBytes'],
  ...['deleteRetentionMs', 'minCompactionLagMs', 'maxCompactionLagMs', 'fileDeleteDelayMs'],
] as const satisfies readonly (keyof LogConfig)[];

test.each([
  ...int64Settings.map((name) => ({ names: [name] })),
  { names: int64Settings },
  { names: int64Settings.filter((name) => name !== 'minCompactionLagMs') },
])('a log keeps its records and their timestamps if the settings $names have their maximum values', async ({ names }) => {
  const world = startWorld();
  // The simulated generator accepts any bound.
  const system = new SystemRandom();
  world.random.below = (bound) => system.below(bound);
  // Larger values are parsed as this one.
  const maxima = Object.fromEntries(names.map((name) => [name, Number.MAX_SAFE_INTEGER]));
  const { directory, log } = await createLog(world, { ...compactedTopicConfig, cleanupPolicy: ['compact', 'delete'], ...maxima });
  const now = world.clock.now();

  for (const value of ['old', 'new']) {
    const records = [
      { key: 'kept', value, timestamp: now + 1 },
      { key: 'deleted', value: null, timestamp: now + 2 },
    ];
    // Only the second append checks the age of the segment.
    for (const _ of [1, 2]) log.append(buildRecordBatch({ records, timestamp: now }), { leaderEpoch: 0, origin: 'client' });
    log.roll();
    await log.syncFiles();
    log.highWatermark = log.logEndOffset;
    await directory.clean();
    await directory.applyRetention();
    await world.clock.advance(100);
  }

  expect((await readCommittedRecords(log)).slice(-2)).toMatchObject([
    { offset: 6n, timestamp: BigInt(now + 1) },
    { offset: 7n, timestamp: BigInt(now + 2), value: null },
  ]);
});
