import { expect, test } from 'vitest';
import { findSimilarNames } from './similar-names.ts';

test('findSimilarNames returns the names that differ in up to a third of their letters', () => {
  const names = ['retention.ms', 'retention.bytes', 'segment.ms', 'cleanup.policy'];

  expect(findSimilarNames('retentoin.ms', names)).toEqual(['retention.ms']);
  expect(findSimilarNames('unrelated', names)).toEqual([]);
});

test('findSimilarNames returns quickly for a name of 20 million letters', { timeout: 2_000 }, () => {
  expect(findSimilarNames('x'.repeat(20_000_000), ['retention.ms', 'segment.ms'])).toEqual([]);
});
