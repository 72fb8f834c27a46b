import { expect, test } from 'vitest';
import { lostDirectory, type PartitionImage } from '#metadata';
import { mayReplaceCorruptLog } from './directory-assignments.ts';

test.each([
  { leader: 1, allowsUncleanLeaders: false, expected: true },
  { leader: -1, allowsUncleanLeaders: false, expected: false },
  { leader: -1, allowsUncleanLeaders: true, expected: true },
])('with leader $leader and unclean elections allowed=$allowsUncleanLeaders, mayReplaceCorruptLog returns $expected', (given) => {
  const replicas = { replicas: [1, 2], directories: ['disk', lostDirectory], isr: [1], elr: [] };
  const image = { ...replicas, leader: given.leader } as unknown as PartitionImage;

  expect(mayReplaceCorruptLog(image, 2, given.allowsUncleanLeaders)).toBe(given.expected);
});
