import { expect, test } from 'vitest';
import { expandNpmCommand, runAsNpm } from './support/shown-commands.ts';

// The benchmark fails if a plan is uneven. Its limit on CPU time is off here, because that depends on the machine.
test('the planner balances 10,000 partitions on 10 brokers in fewer than 20 steps per partition', async () => {
  const { code, stdout } = await runAsNpm(expandNpmCommand('npm run benchmark planner -- --max-seconds=Infinity'), 100_000);

  expect(stdout).toContain('10000 partitions on 10 brokers');
  expect(code, stdout).toBe(0);
  const stepCounts = stdout.match(/\d+(?= steps)/g)!.map(Number);
  expect(Math.max(...stepCounts), stdout).toBeLessThan(20 * 10_000);
}, 120_000);
