import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { examplesIn, runInProject } from './examples.ts';

const page = 'docs/any-language.md';

test('the script with curl injects a fault, and prints what the guide shows', { timeout: 180_000 }, async () => {
  const [script, command, output] = examplesIn(page, 'curl');

  expect(await runInProject(command!, { 'refused.sh': script! })).toBe(output);
});

test('the Go test takes franz-go through a fault, a paused broker, the clock and a reset', { timeout: 180_000 }, async () => {
  const [code, command] = examplesIn(page, 'Go');
  const read = (name: string) => readFileSync(join(import.meta.dirname, '..', 'go', name), 'utf8');

  const printed = await runInProject(command!, { 'go.mod': read('go.mod'), 'go.sum': read('go.sum'), 'orders_test.go': code! });

  expect(printed).toMatch(/^ok\s+\S+\s+[\d.]+s\n$/);
});
