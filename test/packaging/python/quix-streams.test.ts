import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { installWheel } from './environment.ts';

const sources = join(import.meta.dirname, 'quix-streams');

// Quix Streams needs its own environment, because it accepts only older versions of confluent-kafka.
test('the tests of a stateful Quix Streams application pass with the wheel', { timeout: 600_000 }, async () => {
  using python = await installWheel(['--requirement', join(sources, 'requirements.txt')]);
  cpSync(sources, python.directory, { recursive: true });

  const { stdout } = await python.run('pytest', ['-q']);

  expect(stdout).toMatch(/^3 passed/m);
});
