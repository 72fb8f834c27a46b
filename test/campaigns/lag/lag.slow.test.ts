import { expect, test } from 'vitest';
import { runTable } from './run-table.ts';
import { reportedSituations, situations } from './situations.ts';

test('the broker reports the true cause of lag, and no wrong cause, in each scenario with kafkajs', { timeout: 400_000 }, async () => {
  const lines: string[] = [];

  const { table, problems } = await runTable({
    situations: [...situations.filter(({ isLong }) => !isLong), ...reportedSituations],
    clients: ['kafkajs'],
    hasFailover: false,
    sampleEveryMs: 2_000,
    log: (line) => lines.push(line),
  });

  expect(problems, [...problems, ...lines, ...table].join('\n')).toEqual([]);
});
