import { expect, test } from 'vitest';
import { diskFinding, nodeVersionFinding, portFinding } from './machine-findings.ts';

test.each([
  ['v24.21.0', 'ok'],
  ['v22.19.0', 'ok'],
  ['v22.18.9', 'fail'],
  ['v20.1.0', 'fail'],
])('doctor checks Node %s with the result %s', (version, level) => {
  expect(nodeVersionFinding(version).level).toBe(level);
});

test('doctor warns below 5 GB of free disk space, and fails below 0.5 GB', () => {
  expect([1e11, 1e9, 1e8, undefined].map((bytes) => diskFinding('/data', bytes).level)).toEqual(['ok', 'warn', 'fail', 'warn']);
});

test('doctor warns about a port in use, and suggests another port', () => {
  expect(portFinding(8080, undefined).level).toBe('ok');
  expect(portFinding(8080, 'already in use')).toMatchObject({ level: 'warn', advice: expect.stringContaining('--port=8180') });
});
