import { expect, test } from 'vitest';
import { applyRecords } from '#metadata';
import { SeededRandom } from '#platform';
import { finishSteps } from '#util';
import { createMetadata } from './new-metadata.ts';

test('a restore point of a cluster with a newer kafkalite.version is refused', () => {
  const old = applyRecords([{ name: 'FeatureLevelRecord', value: { name: 'kafkalite.version', featureLevel: 99 } }]);
  const input = {
    random: new SeededRandom(1),
    takeOver: '',
    retentionMs: 0,
    transactionCount: 0,
    topicDefaults: new Map(),
    offsetsRetentionMinutes: 0,
  };

  expect(() => finishSteps(createMetadata(old, { count: 1 }, input))).toThrow('kafkalite.version is 99');
});
