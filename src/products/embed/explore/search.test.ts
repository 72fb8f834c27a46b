import { expect, test } from 'vitest';
import { ExploreError, type ExploreOptions } from './api.ts';
import { nameOfFault, parseFault } from './fault-name.ts';
import type { RunResult, Trial } from './run.ts';
import { Search } from './search.ts';
import type { Baseline } from './stage.ts';

/** A service that reads one order, and writes one invoice. */
const seen: Baseline = {
  inputs: new Map([['orders', ['orders-0']]]),
  trace: {
    deliveries: [{ partition: 'orders-0', from: 0, until: 1 }],
    writes: [{ topic: 'invoices', before: 0, contents: ['invoice'] }],
    written: new Map([['invoices', 1]]),
    positions: new Map([['orders-0', 1]]),
    reactionMs: 1,
    committedAt: 1,
  },
  contents: new Map(),
  steps: [],
  compactedTopics: [],
  services: 'stoppable',
  groups: 1,
  commitsPromptly: true,
  durationMs: 1,
};
const failure = { type: 'test', error: new Error('expected 2 to be 1') } as const;

/** @param resultOf gets the name of the fault, and the number of the run */
function search(
  resultOf: (fault: string | undefined, trial: Trial, run: number) => Partial<RunResult> | false,
  options: ExploreOptions = {},
) {
  const trials = new Search(options, options.fault === undefined ? undefined : parseFault('fault', options.fault)).trials();
  const passed = { hasHappened: true, hasWaited: true, hasRestarted: false, hasRedelivered: true, hasCrashed: false, story: [], seen };
  try {
    let next = trials.next();
    for (let run = 1; !next.done; run++) {
      const trial = next.value;
      next = trials.next({ ...passed, ...resultOf(trial.fault && nameOfFault(trial.fault), trial, run) });
    }
    return next.value;
  } catch (error) {
    if (error instanceof ExploreError) return error;
    throw error;
  }
}

test('the search injects each fault that is relevant to the test, and each fault has a name that can be parsed', () => {
  const survived = [
    'restart:orders#1',
    'redelivery:orders-0@0',
    'duplicate:orders#1',
    'session-expiry:orders-0@0',
    'failed-write:invoices#1',
    'retriable-error:invoices#1',
    'offset-gaps:orders',
  ];

  expect(search(() => false)).toMatchObject({ survived, notTried: [] });
  expect(survived.map((name) => nameOfFault(parseFault('fault', name)))).toEqual(survived);
});

test('the failure report shows the values that were truncated in the assertion message', () => {
  const error = Object.assign(new Error('expected [ 1, …(2) ] to deeply equal [ 1, …(1) ]'), { actual: [1, 2, 2], expected: [1, 2] });

  const result = search((fault) => fault === 'redelivery:orders-0@0' && { failure: { type: 'test', error } });

  expect(String(result)).toContain('  expected: [ 1, 2 ]\n  actual: [ 1, 2, 2 ]');
});

test('with exactly-once, the search tries a lost response, but no duplicate input', () => {
  const { summary } = search(() => false, { guarantee: 'exactly-once' }) as { summary: string };

  expect([summary.includes('lost-response:invoices#1'), summary.includes('duplicate')]).toEqual([true, false]);
});

test.each([
  [1, 'The test fails without faults, so nothing was explored.'],
  [2, 'The test passes once, but fails when it runs again without faults.'],
])('if a test fails in run %i, in which no fault was injected, the error does not blame a fault', (failing, message) => {
  expect(search((_fault, _trial, run) => run === failing && { failure })).toMatchObject({
    faults: [],
    message: expect.stringContaining(message),
  });
});

test('no fault is blamed if a test begins to fail with and without faults', () => {
  expect(search((_fault, _trial, run) => run > 3 && { failure })).toMatchObject({
    faults: [],
    message: expect.stringContaining('now fails without'),
  });
});

test('if a flaky test fails twice in a row, the search does not report an injected fault as the cause', () => {
  expect(search((_fault, _trial, run) => (run === 3 || run === 4) && { failure })).toMatchObject({
    notTried: [{ fault: 'restart:orders#1', reason: expect.stringContaining('only in some') }],
  });
});

test('a crash that the user has selected is not tried if the service has no kill method', () => {
  expect(search(() => false, { fault: 'crash:invoices#1' })).toMatchObject({ survived: [], notTried: [{ fault: 'crash:invoices#1' }] });
});

test('faults that show the same bug are reported once', () => {
  const error = search((fault) => /^(redelivery|duplicate|session)/.test(fault ?? '') && { failure }) as ExploreError;

  expect(error.faults).toEqual(['redelivery:orders-0@0']);
  expect(error.message).toContain('The same bug shows with duplicate:orders#1, session-expiry:orders-0@0.');
});

test.each([
  { what: 'did not happen', result: () => ({ hasHappened: false }), reason: 'it did not happen in this run' },
  {
    what: 'makes the test fail only once',
    result: ({ isQuick }: Trial) => isQuick === true && { failure },
    reason: expect.stringContaining('failed once'),
  },
  { what: 'comes after the failure', result: () => ({ failure, hasHappened: false }), reason: expect.stringContaining('before the fault') },
  { what: 'the explorer cannot cause', result: () => ({ failure: { ...failure, type: 'fault' as const } }), reason: 'expected 2 to be 1' },
])('a fault that $what is reported neither as survived nor as the cause of a bug', ({ result, reason }) => {
  const fault = 'duplicate:orders#1';

  expect(search((name, trial) => name === fault && result(trial))).toMatchObject({
    survived: expect.not.arrayContaining([fault]),
    notTried: [{ fault, reason }],
  });
});

test('if a test does not wait for its fault, it is run again with a `produce()` that waits for the fault', () => {
  const result = search((fault, { waitsInProduce }) => fault !== undefined && !waitsInProduce && { failure, hasWaited: false });

  expect(result).toMatchObject({ survived: expect.arrayContaining(['duplicate:orders#1']), notTried: [] });
});

test('skipped kinds and faults are listed as not tried', () => {
  expect(search(() => false, { skip: ['duplicate', 'failed-write:invoices#1'] })).toMatchObject({
    notTried: [
      { fault: 'duplicate', reason: 'skipped' },
      { fault: 'failed-write:invoices#1', reason: 'skipped' },
    ],
  });
});

test.each([
  'duplicate',
  'duplicates:orders#1',
  'duplicate:orders@1',
  'tombstone:orders#1',
])('%s is refused as the name of a fault', (name) => {
  expect(() => parseFault('KAFKA_FAULT', name)).toThrow('is not the name of a fault');
});
