import { expect, test } from 'vitest';
import { allElements, formatJsonPath, parseJsonPath } from './json-path.ts';

test('formatting a JSON path and parsing it again gives the same steps, for any characters in its names', () => {
  const path = ['é', 'a.b', '', "it's", 'say "x"', 'a=b', '0', 0, allElements] as const;

  expect(parseJsonPath(`${formatJsonPath(path)}=1`)).toEqual({ path, rest: '=1' });
  expect(formatJsonPath([`'"`])).toBeUndefined();
});
