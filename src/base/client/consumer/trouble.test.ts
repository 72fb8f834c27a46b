import { expect, test } from 'vitest';
import type { Clock } from '#platform';
import { ProblemReporter } from '../problem-reporter.ts';

test('the user gets one message after a problem has lasted 1.5 s, and another message when the problem is resolved', () => {
  let now = 0;
  const reported: string[] = [];
  const reporter = new ProblemReporter({ monotonic: () => now } as Clock, (line) => reported.push(line), 'Recovered.');

  reporter.report('It is down.');
  reporter.resolve();
  now = 5_000;
  reporter.report('It is down');
  expect(reported).toEqual([]);
  now = 6_500;
  reporter.report('It is down');
  reporter.report('It is down');
  expect(reported).toEqual(['It is down. Retrying until the problem is resolved.']);
  reporter.resolve();
  reporter.resolve();

  expect(reported).toEqual(['It is down. Retrying until the problem is resolved.', 'Recovered.']);
});
