import assert from 'node:assert/strict';
import { join } from 'node:path';
import { runSuccessfully } from '../../../support/processes.ts';
import { hangTimeoutMs } from '../../../support/until.ts';

/** Tests in a row, with one cluster. */
export interface TestSeries {
  readonly client: string;
  readonly start: 'once' | 'per test';
  readonly brokers: number;
  readonly count: number;
}

/** Runs a series in a new process. @returns the milliseconds of each test, including its reset @throws with the runner's output */
export async function runNodeTests(series: TestSeries): Promise<number[]> {
  const output = await runSuccessfully(process.execPath, [join(import.meta.dirname, 'suite.ts'), JSON.stringify(series)], {
    timeoutMs: 2 * hangTimeoutMs + series.count * 10_000,
    env: { KAFKAJS_LOG_LEVEL: 'error' },
  });
  const times = Array.from(output.matchAll(/test took ([\d.]+) ms/g), ([, ms]) => Number(ms));
  assert.equal(times.length, series.count, output);
  return times;
}
