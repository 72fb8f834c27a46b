import { expect, test } from 'vitest';
import { changesToKeepRecords } from './compare-retention.ts';

const topic = (changes: Record<string, string>) =>
  new Map(Object.entries({ 'cleanup.policy': 'delete', 'retention.ms': '1000', 'retention.bytes': '-1', ...changes }));

test.each<{ source: Record<string, string>; target: Record<string, string>; needed: string[] }>([
  { source: {}, target: {}, needed: [] },
  { source: {}, target: { 'retention.ms': '-1' }, needed: [] },
  { source: { 'retention.ms': '-1' }, target: {}, needed: ['retention.ms=-1'] },
  { source: {}, target: { 'retention.ms': '999', 'retention.bytes': '5' }, needed: ['retention.ms=1000', 'retention.bytes=-1'] },
  { source: { 'cleanup.policy': 'compact', 'retention.ms': '-1' }, target: {}, needed: ['cleanup.policy=compact'] },
  { source: {}, target: { 'cleanup.policy': 'compact' }, needed: ['cleanup.policy=delete'] },
  { source: { 'cleanup.policy': 'compact,delete' }, target: { 'cleanup.policy': 'compact', 'retention.ms': '1' }, needed: [] },
])('to keep the records of a source with $source, a target with $target needs $needed', ({ source, target, needed }) => {
  expect(changesToKeepRecords(topic(source), topic(target))).toEqual(needed);
});
