import { expect, test } from 'vitest';
import type { GoalPlan } from '#admin';
import { describeFewVoters } from './format-plan.ts';

test.each([
  { votersBefore: [1, 2, 3], votersAfter: [1], note: 'Broker 1 will be the only voter' },
  { votersBefore: [1, 2, 3], votersAfter: [1, 2], note: 'Only brokers 1 and 2 will be voters' },
  { votersBefore: [1, 2, 3, 4, 5], votersAfter: [1, 2, 3], note: undefined },
  { votersBefore: [1], votersAfter: [2], note: undefined },
])('if a plan changes the voters from $votersBefore to $votersAfter, its note is $note', ({ note, ...plan }) => {
  expect(describeFewVoters(plan as unknown as GoalPlan)?.split('.')[0]).toBe(note);
});
