import { expect, test } from 'vitest';
import { renderPerformancePage } from './page.ts';
import { addLaterRun, type Results, readResults } from './results.ts';

const rounds = [{ ours: { rate: 100 }, kafka: { rate: 200 }, withoutFsync: { rate: 150 } }];
const committed = readResults();
const earlier: Results = { ...committed, date: '2020-01-01', cases: { small: { rounds } }, failures: ['acks1: timeout', 'java: timeout'] };
const versions = { ...committed.versions, ours: '9.9.9' };
const later: Results = { ...committed, date: '2020-02-02', versions, cases: { acks1: { rounds } }, failures: [] };

test('a later run keeps the other cases and their failures', () => {
  const laterRun = { date: later.date, versions, machine: later.machine };

  expect(addLaterRun(earlier, later)).toEqual({
    ...earlier,
    cases: { small: { rounds }, acks1: { rounds, laterRun } },
    failures: ['java: timeout'],
  });
});

test('a later smoke test marks the results as a smoke test', () => {
  expect(addLaterRun({ ...earlier, isSmokeTest: false }, { ...later, isSmokeTest: true }).isSmokeTest).toBe(true);
});

test('the page gives a case from a later run its own date and version', () => {
  const page = renderPerformancePage(addLaterRun(earlier, later));

  expect(renderPerformancePage(earlier)).toContain('All numbers come from one run on 2020-01-01.');
  expect(page).toContain('All numbers come from one run on 2020-01-01, except');
  expect(page).toContain('`acks=1`, three brokers" comes from a run on 2020-02-02. It used kafka-lite-cluster 9.9.9,');
});
