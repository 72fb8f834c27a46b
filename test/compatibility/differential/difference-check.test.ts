import { expect, test } from 'vitest';
import { DifferenceCheck } from './difference-check.ts';

const row = { here: 'Refused.', kafka: 'Accepted.', because: 'Security: it is unsafe.', where: [/^write: errorCode "INVALID_RECORD"/] };
const refused = { where: 'write: errorCode', ours: '"INVALID_RECORD"', kafka: '"NONE"' };

test('the check reports a documented difference that was never observed, and an observed difference that is not documented', () => {
  const check = new DifferenceCheck([row]);

  expect(check.observe([{ ...refused, where: 'read: errorCode' }])).toEqual(['read: errorCode "INVALID_RECORD" / "NONE"']);
  expect(check.findWrongRows()).toEqual([expect.stringContaining('no difference matches')]);
  expect(check.observe([refused])).toEqual([]);
  expect(check.findWrongRows()).toEqual([]);
});

test('the check reports a documented difference in which our broker is stricter, unless the reason is data safety or security', () => {
  const check = new DifferenceCheck([{ ...row, because: 'It looks like a mistake.' }]);

  check.observe([refused]);

  expect(check.findWrongRows()).toEqual([expect.stringContaining('refuses what Apache Kafka accepts')]);
});
