import { describe, expect, test } from 'vitest';
import { runAsNpm } from '../../../support/shown-commands.ts';
import { thirdParty } from '../installed.ts';
import { benchmarkCommands, findBenchmarkRule, shorten } from '../short-runs.ts';

describe.runIf(thirdParty.kafkaTools !== undefined)('benchmarks in docs/internals/measurements.md', { timeout: 400_000 }, () => {
  test.each(benchmarkCommands)('the benchmark command "%s" succeeds and prints its result', async (command) => {
    const rule = findBenchmarkRule(command)!;

    const ended = await runAsNpm(shorten(command, rule), 390_000);

    expect(ended.code, ended.stdout + ended.stderr).toBe(0);
    expect(ended.stdout).toMatch(rule.expectedOutput);
  });
});
