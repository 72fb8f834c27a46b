import { expect, test } from 'vitest';
import { compileClientRe2, compileRe2, expandedSizeOf } from './re2.ts';

test("compileClientRe2 avoids the slow construction of RE2's one-pass matcher, and the pattern still matches the same texts", () => {
  const pattern = compileClientRe2('^a?b?$');

  expect(compileRe2('^a?b?$').re2().onepass).not.toBeNull();
  expect(pattern.re2().onepass).toBeNull();
  expect([pattern.matches('ab'), pattern.matches('ba')]).toEqual([true, false]);
  expect(() => compileClientRe2('*^a')).toThrow('missing argument');
});

test('expandedSizeOf counts the repetitions that follow a quoted bracket', () => {
  expect(expandedSizeOf('\\Q[\\E(abc){1000}]')).toBeGreaterThan(3000);
});
