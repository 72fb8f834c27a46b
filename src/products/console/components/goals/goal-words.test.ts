import { expect, test } from 'vitest';
import { completedPart, describeEnd, describeWork } from './goal-words.ts';

test.each([
  { remainingBytes: 0, remainingMs: 0, throttledRate: 1024, expected: '2 moves, nothing to copy' },
  { remainingBytes: 512, remainingMs: 20, throttledRate: null, expected: '2 moves, 512 B to copy, about 1 s' },
  {
    remainingBytes: 512,
    remainingMs: null,
    throttledRate: 100,
    expected: '2 moves, 512 B to copy, time unknown at up to 100 B/s per broker',
  },
])('the remaining work of a goal is described as "$expected"', ({ expected, ...work }) => {
  expect(describeWork({ remainingMoves: 2, ...work })).toBe(expected);
});

test.each([
  { completedBytes: 1, remainingBytes: '3', completedMoves: 1, remainingMoves: 1, expected: 0.25 },
  { completedBytes: 0, remainingBytes: 0, completedMoves: 1, remainingMoves: 1, expected: 0.5 },
  { completedBytes: 0, remainingBytes: 0, completedMoves: 0, remainingMoves: 0, expected: undefined },
])('progress is measured in bytes, or in replica moves if there are no bytes to copy: $expected', ({ expected, ...goals }) => {
  expect(completedPart(goals)).toBe(expected);
});

test('the message that a goal has ended appears only for the first response after its end', () => {
  expect(describeEnd({ done: false, retired: [4] }, { done: true, retired: [3, 4] })).toBe('Retired broker 3.');
  expect(describeEnd({ done: false, retired: [4] }, { done: true, retired: [4] })).toBe('The controller has no goals left.');
  expect(describeEnd({ done: true, retired: [4] }, { done: true, retired: [4] })).toBeUndefined();
});
