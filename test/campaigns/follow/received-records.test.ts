import { expect, test } from 'vitest';
import { ReceivedRecords } from './received-records.ts';

test.each([
  { received: [0, 1, 2], problems: [] },
  { received: [0, 2], problems: ['partition 3, offset 11: records 1 to 1 are missing'] },
  { received: [0, 1, 1], problems: ['partition 3, offset 12: record 1 is a duplicate, expected 2'] },
])('the check of the records $received finds $problems.length problems', ({ received, problems }) => {
  const records = new ReceivedRecords();

  for (const [index, n] of received.entries()) records.add({ partition: 3, offset: 10 + index, value: { n } });

  expect(records.problems).toEqual(problems);
  expect(records.isComplete([0, 0, 0, 3])).toBe(received.includes(2));
});
