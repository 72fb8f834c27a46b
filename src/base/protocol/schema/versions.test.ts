import { expect, test } from 'vitest';
import { formatVersions, includesVersion, parseVersions } from './versions.ts';

test.each(['none', '0', '4', '0-12', '3+'])("parseVersions and formatVersions support the version range '%s'", (text) => {
  expect(formatVersions(parseVersions(text))).toBe(text);
});

test.each(['', '+', '-1', '1-', 'a', '1,2', '0+ '])("parseVersions rejects '%s'", (text) => {
  expect(() => parseVersions(text)).toThrow(TypeError);
});

test("a version range includes both ends, and 'none' includes no version", () => {
  const range = parseVersions('2-4');

  expect([1, 2, 4, 5].map((version) => includesVersion(range, version))).toEqual([false, true, true, false]);
  expect(includesVersion(parseVersions('none'), 0)).toBe(false);
  expect(includesVersion(parseVersions('3+'), 9_999)).toBe(true);
});
