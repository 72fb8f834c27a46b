import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeError } from './descriptions.ts';

test('every error code that the HTTP API returns has a description and a hint', () => {
  const folder = join(import.meta.dirname, '..');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => /(?<!\.test)\.ts$/.test(name));
  const codes = files.flatMap((name) =>
    [...readFileSync(join(folder, name), 'utf8').matchAll(/new HttpProblem\(\s*[^,()]+,\s*'(\w+)'/g)].map(([, code]) => code!),
  );

  expect(codes.length).toBeGreaterThan(20);
  expect(codes.filter((code) => describeError(code) === undefined)).toEqual([]);
});
