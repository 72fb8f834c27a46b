import { expect, test } from 'vitest';
import { javaHashCode } from '#protocol';
import { partitionForKey } from './placement.ts';

test.each([
  ['', 0],
  ['a', 97],
  ['console-consumer-1', 35_782_224],
  ['polygenelubricants', -2_147_483_648],
  ['grüße', 98_768_023],
])("javaHashCode of '%s' equals Java's String.hashCode", (text, expected) => {
  expect(javaHashCode(text)).toBe(expected);
});

test('a group id whose hash is Integer.MIN_VALUE maps to partition 0, as in Kafka', () => {
  expect(partitionForKey('polygenelubricants', 50)).toBe(0);
});

test.each([
  ['a', 47],
  ['grüße', 23],
  ['my-group-😀', 6],
  ['billing', 9],
])("group id '%s' maps to partition %i of 50, as in Kafka", (key, partition) => {
  expect(partitionForKey(key, 50)).toBe(partition);
});
