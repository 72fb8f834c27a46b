import { describe, expect, test } from 'vitest';
import { runAsNpm } from '../../../support/shown-commands.ts';
import { thirdParty } from '../installed.ts';
import { benchmarkCommands, findBenchmarkRule, shorten } from '../short-runs.ts';

/** Only ends a hang. The slowest command starts Apache Kafka nine times, and takes minutes on a busy machine. */
const timeoutMs = 1_200_000;

describe.runIf(thirdParty.kafkaTools !== undefined)('benchmarks in docs/internals/measurements.md', { timeout: timeoutMs + 10_000 }, () => {
  test.each(benchmarkCommands)('the benchmark command "%s" succeeds and prints its result', async (command) => {
    const rule = findBenchmarkRule(command)!;

    const ended = await runAsNpm(shorten(command, rule), timeoutMs);

    expect(ended.code, ended.stdout + ended.stderr).toBe(0);
    expect(ended.stdout).toMatch(rule.expectedOutput);
  });
});
