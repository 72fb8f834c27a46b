import { expect, test } from 'vitest';
import { parseTime } from './time.ts';

const moment = Date.UTC(2026, 10, 25, 8, 30);

test.each([
  ['2026-11-25 08:30:00', moment],
  ['2026-11-25t08:30z', moment],
  ['2026-11-25 8:30', moment],
  [' 2026-11-25 08:30:00 UTC', moment],
  ['2026-11-25 09:30:00 +0100', moment],
  ['2026-11-25 08:30:00,123', moment + 123],
  ['2026-11-25T09:30:00.123456+01:00', moment + 123],
  ['2026-11-25', Date.UTC(2026, 10, 25)],
  [`${moment / 1000}`, moment],
  [`${moment / 1000}.5`, moment + 500],
  [`${moment}`, moment],
  [`${moment}999`, moment],
  [`${moment}999999`, moment],
  ['0', 0],
  ['999999999999999999', 999999999999999999n],
])('the time %s is %s ms after 1970', (text, expected) => {
  expect(parseTime(text)).toBe(BigInt(expected));
});

test.each(['', '20261125', '25.11.2026', '11/25/2026', '2026-02-30 08:30', '2026-11-25 08:30 CET', '2026-11-25 8:30 PM', '1.5'])(
  '"%s" is not a time',
  (text) => {
    expect(parseTime(text)).toBeUndefined();
  },
);
