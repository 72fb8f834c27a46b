import { expect, test } from 'vitest';
import { expandNpmCommand, runAsNpm } from './support/shown-commands.ts';

// The benchmark's own limit is 1 s. The same code needs 0.4 s to 1 s, depending on the machine.
test('the planner balances 10,000 partitions on 10 brokers in under 3 s of CPU time', async () => {
  const { code, stdout } = await runAsNpm(expandNpmCommand('npm run benchmark planner -- --max-seconds=3'), 100_000);

  expect(stdout).toContain('10000 partitions on 10 brokers');
  expect(code, stdout).toBe(0);
}, 120_000);
