import { expect, test } from 'vitest';
import { allElements, formatJsonPath, parseJsonPath } from './json-path.ts';

test('a formatted path parses to the same steps, whatever its names contain', () => {
  const path = ['é', 'a.b', '', "it's", 'say "x"', 'a=b', '0', 0, allElements] as const;

  expect(parseJsonPath(`${formatJsonPath(path)}=1`)).toEqual({ path, rest: '=1' });
  expect(formatJsonPath([`'"`])).toBeUndefined();
});
