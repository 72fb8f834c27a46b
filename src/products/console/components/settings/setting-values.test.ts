import { expect, test } from 'vitest';
import { choicesOf, rankOf } from './setting-values.ts';

test('a broker setting offers the same values to choose from as the corresponding topic setting', () => {
  expect(choicesOf('log.cleanup.policy', 'delete')).toContain('compact');
  expect(choicesOf('preallocate', 'false')).toEqual(['true', 'false']);
  expect(choicesOf('retention.ms', '5')).toBeUndefined();
});

test.each(['', 'log.'])('retention settings are listed first, and compression levels after the common settings (prefix "%s")', (prefix) => {
  const names = ['retention.ms', 'retention.bytes', 'cleanup.policy', 'compression.type', 'compression.gzip.level', 'segment.ms'];

  expect(names.toSorted().sort((a, b) => rankOf(prefix + a) - rankOf(prefix + b))).toEqual(names);
});
