import { expect, test } from 'vitest';
import { missingPrograms } from './installed.ts';

// Tests with a list of clients leave out the missing ones, so that their results would not show the gap.
test('every third-party program is installed', () => {
  expect(missingPrograms()).toEqual([]);
});
