import { expect, test } from 'vitest';
import { type Exploration, ExploreError, type ExploreOptions } from '../api.ts';
import { advice } from '../faults/advice.ts';
import { nameOfFault, parseFault } from '../faults/fault-name.ts';
import type { Observation, RunResult } from '../observe/observation.ts';
import type { Event, Step } from '../observe/trace.ts';
import type { Trial } from '../run/run.ts';
import { javaScriptWording } from '../wording.ts';
import { Search } from './search.ts';

const order = { topic: 'orders', partition: 'orders-0', record: { partition: 0, key: null, value: '{"id":1}', timestamp: 0 } };

const write = { topic: 'invoices', partitions: ['invoices-0'], before: 0, contents: ['invoice'], isAtStart: false };

/** `d0-2` delivers offsets 0 and 1, `c0-1` commits offset 0, `s` is a step, and `r` a restart. The fault hits offset 0 (`h`), a call (`x`) or a write (`w`), and interrupts (`i`). */
function eventsOf(text: string): Event[] {
  return text.split(' ').map((word): Event => {
    const [from = 0, until = 1] = word.match(/\d/g)?.map(Number) ?? [];
    const records = { partition: 'orders-0', from, until };
    const events: Record<string, Event> = {
      d: { type: 'delivery', groups: 1, ...records },
      c: { type: 'commit', ...records },
      s: { type: 'step', text: 'database call' },
      r: { type: 'start' },
      h: { type: 'hit', records: [records] },
      x: { type: 'hit' },
      w: { type: 'hit', write },
      i: { type: 'interruption' },
    };
    return events[word[0]!]!;
  });
}

/** A service that reads one order, and writes one invoice. */
const seen: Observation = {
  inputs: [order],
  trace: {
    deliveries: [{ partition: 'orders-0', from: 0, until: 1 }],
    events: eventsOf('d s c'),
    writes: [write],
    stored: new Map([['invoices', ['invoice']]]),
    positions: new Map([['orders-0', 1]]),
    reactionMs: 1,
    committedAt: 1,
    groups: new Map([['billing', new Set(['orders'])]]),
    steps: [],
    pollsDatabase: false,
    usesStreams: false,
  },
  contents: new Map(),
  groups: ['billing'],
  committing: ['billing'],
  readByTest: [],
  lateCalls: 0,
  writtenBefore: new Map(),
  behind: [],
  compactedTopics: [],
  services: 'stoppable',
  database: 'used',
  readers: 1,
  commitsPromptly: true,
  silentMs: 0,
  startMs: 1,
  workMs: 1,
  errors: new Map(),
};
const failure = { type: 'test', error: new Error('expected 2 to be 1') } as const;

const seeing = (trace: Partial<Observation['trace']>, more: Partial<Observation> = {}) => ({
  seen: { ...seen, ...more, trace: { ...seen.trace, ...trace } },
});

/** @param resultOf gets the name of the fault, and the number of the run */
function search(
  resultOf: (fault: string | undefined, trial: Trial, run: number) => Partial<RunResult> | false,
  options: ExploreOptions = {},
): Partial<Exploration & ExploreError> {
  const trials = new Search(options, javaScriptWording).trials();
  const passed = { ending: 'recovered', hasRestarted: false, behind: [], remarks: [], story: [], errors: [], seen } as const;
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

const gap = (fault: string, reason: string) => expect.arrayContaining([{ fault, reason: expect.stringContaining(reason) }]);

test('if a test does not wait with the cluster, its produce calls wait, so that it sees the result of each fault', () => {
  const result = search((fault, { waitsInProduce }) =>
    waitsInProduce ? fault === 'duplicate:orders#1' && { failure } : { ending: 'early' },
  );

  expect(result.faults).toEqual(['duplicate:orders#1']);
});

test('the search injects each fault that is relevant to the test, and each fault has a name that can be parsed', () => {
  const survived = [
    'restart:orders#1',
    'redelivery:orders-0@0',
    'duplicate:orders#1',
    'session-expiry:orders-0@0',
    'downtime:orders#1',
    'database-outage:orders#1',
    'failed-write:invoices#1',
    'retriable-error:invoices#1',
    'offset-gaps:orders',
  ];

  expect(search(() => false)).toMatchObject({ survived });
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
    notJudged: gap('restart:orders#1', 'only in some'),
  });
});

test('a test fails if its only fault cannot be tried, as a crash without a kill method', () => {
  expect(search(() => false, { fault: 'crash:invoices#1' }).message).toMatch(/^No fault could be judged.*\nNot tried: crash:invoices#1 \(/);
});

test('a test without input and output fails, with the reasons and their remedies', () => {
  const { message } = search(() => seeing({ deliveries: [], writes: [], positions: new Map() }));

  expect(message).toContain('No fault could be judged');
  expect(message).toContain('no service has fetched a record from cluster.produce()');
});

test('a service that only writes gets the faults of writes, but not for what it writes at its start', () => {
  const writes = [{ ...write, topic: 'status', contents: ['up'], isAtStart: true }, ...seen.trace.writes];

  const { survived } = search(() => seeing({ deliveries: [], positions: new Map(), writes }, { inputs: [] }));

  expect(survived).toEqual(['database-outage:invoices#1', 'failed-write:invoices#1', 'retriable-error:invoices#1']);
});

test('the summary has one line for the faults that were not tried, with one next step', () => {
  const { summary, notTried } = search(() => seeing({}, { database: 'unknown' }));

  expect(summary).toMatch(/^The test passed with 8 faults, judged only by its own assertions:\n( {2}.*\n)+Not tried: [^\n]*$/);
  expect(summary).toContain('handler-crash. To try database-outage, use run.database() or run.proxy().');
  expect(notTried).toEqual(gap('second-instance', "add the option include: ['second-instance'] if two instances"));
});

test("a second instance is not advised for Spring's listeners", () => {
  const { summary, notTried } = search(() => seeing({}, { services: 'listeners', contents: new Map([['dlq', []]]) }));

  expect(summary).not.toContain('To try');
  expect(notTried).toEqual(gap('second-instance', 'only once'));
});

test.each([undefined, 'duplicate:orders#1'])('remarks stand beside their faults, also if %s fails', (failing) => {
  const { summary, message } = search((fault) =>
    fault !== undefined && fault === failing ? { failure } : /^(restart|downtime)/.test(fault ?? '') && { remarks: ['A', 'B'] },
  );

  expect(summary ?? message).toContain('\n  restart:orders#1, downtime:orders#1, but in each run A, and B\n');
});

test.each([
  { fault: 'second-instance:orders#1', options: { include: ['second-instance'] }, topic: 'invoices' },
  { fault: 'unparsable-record:orders', options: { include: ['unparsable-record'] }, topic: 'invoices' },
  { fault: 'unparsable-record:orders', options: {}, topic: 'orders.DLT' },
] as const)('$fault is tried with the options $options and the topic $topic', ({ fault, options, topic }) => {
  expect(search(() => seeing({}, { contents: new Map([[topic, []]]) }), options).survived).toContain(fault);
});

test('a topic named deadlines is no consent to an unparsable record', () => {
  expect(search(() => seeing({}, { contents: new Map([['deadlines', []]]) })).notTried).toEqual(gap('unparsable-record', 'consent'));
});

test('a further record in a dead-letter topic excuses a failure, although the topic gets records without faults too', () => {
  const deadLetters = (count: number) => seeing({ stored: new Map([['orders-dlq', Array(count).fill('order')]]) });

  const result = search((fault) => (fault === 'database-outage:orders#1' ? { failure, ...deadLetters(2) } : deadLetters(1)));

  expect(result.notJudged).toEqual(gap('database-outage:orders#1', 'has written to orders-dlq'));
});

test.each([
  { skip: ['failed-write:invoces#1'] },
  { skip: ['failed-write:invoices#2'] },
  { skip: ['failed-write:orders#1'] },
  { fault: 'redelivery:orders-1@0' },
] as const)('%j is an error that lists the existing faults', (options) => {
  expect(() => search(() => false, options)).toThrow(/has no such record. It has (failed-write:invoices#1|redelivery:orders-0@0)\./);
});

const happening = (events: string, more: Partial<Observation['trace']> = {}) => ({
  failure,
  ...seeing({ events: eventsOf(events), ...more }),
});

test.each([
  ['a lost write', 'd w r c', [], 'delivered once, and committed. The write to invoices was never stored.', advice.loss],
  ['a loss despite a repeat', 'd w r d c', [], 'delivered twice, and committed. The write to invoices was never stored.', advice.loss],
  ['no commit', 'd w r d', [], 'delivered twice, and not committed. The write to invoices was never stored.', advice.stalled],
  ['endless repeats', 'd w d d d', [], 'delivered 4 times, and not committed. The write to invoices was never stored.', advice.looping],
  ['a repeat with its write', 'd w r d c', ['invoice'], 'delivered twice, and committed.', advice.repeat],
  ['a repeat with other content', 'd w r d c', ['refusal'], 'delivered twice, and committed.', advice.repeat],
])('after %s, a report has the history, and only advice that fits it', (_, events, invoices, history, remedy) => {
  const result = { ...happening(events, { stored: new Map([['invoices', invoices]]) }), errors: ['ERROR: duplicate key'] };

  const { message } = search((fault) => fault !== undefined && result, { fault: 'failed-write:invoices#1' });

  expect(message).toContain(
    ['  expected 2 to be 1', `orders-0 offset 0 was ${history}`, remedy, 'Repeat this run'].filter(Boolean).join('\n'),
  );
  expect(message).toMatch(/look like errors:\n {2}ERROR: duplicate key$/);
});

const [early, again] = ['delivered once, and committed before the fault was over', 'delivered twice, and committed'];

test.each([
  ['commits first', 'd0-2 c0-1 s c1-2 s', 'd0-2 c0-1 x i r d1-2 c1-2 s', [`0 was ${early}`], 'A record is lost if'],
  ['has committed its second record', 'd0-2 c0-1 s c1-2 s', 'd0-2 c0-1 s c1-2 x i r', [`1 was ${early}`], 'A record is lost if'],
  ['commits last', 'd0-2 s c0-1 s c1-2', 'd0-2 s c0-1 x i r d1-2 c1-2', [`1 was ${again}`], advice.halfDone],
  ['skips a record', 'd0-2 c0-1 s c1-2', 'd0-2 c0-1 x i r d1-2 c1-2', [`0 was ${early}`, `1 was ${again}`], 'Repeat this run'],
  ['commits by a timer', 'd0-2 s s c0-2', 'd0-2 x c0-1 i r d1-2 c1-2', [`0 was ${early}`, `1 was ${again}`], 'Repeat this run'],
])('if a killed service %s, the report follows the record of its handler, or gives no cause', (_, usual, events, histories, next) => {
  const { seen: killable } = calling(1, 'server');

  const { message } = search(
    (fault) => (fault === undefined ? seeing({ steps: killable.trace.steps, events: eventsOf(usual) }, killable) : happening(events)),
    { fault: 'handler-crash:call#1' },
  );

  const [, , history, nextLine] = message!.split('\n');
  expect(history!.split('orders-0 offset ').slice(1)).toEqual(histories.map((text) => expect.stringContaining(text)));
  expect(nextLine).toContain(next);
});

test.each([
  ['h d s i c', advice.outage],
  ['h d s c i', advice.outage],
  ['h d s i s c', undefined],
  ['h d s i d c', undefined],
])('an outage with the history "%s" is a swallowed error only if nothing was tried again', (events, remedy) => {
  const { message } = search((fault) => fault !== undefined && happening(events), { fault: 'database-outage:orders#1' });

  expect(message).toMatch(new RegExp(`other records\\.\n${remedy === undefined ? '' : `${remedy}\n`}Repeat this run`));
});

test('a record that is skipped after retries during an outage is a bug of its own, although the service also fails on repeats', () => {
  const { message } = search((fault = '') => {
    if (fault.startsWith('redelivery')) return happening('h d r d c');
    return fault.startsWith('database-outage') && happening('h d d d d c i');
  });

  expect(message).toContain(`${advice.repeat}\nRepeat this run: KAFKA_FAULT='redelivery:`);
  expect(message).toContain(`${advice.outage}\nRepeat this run: KAFKA_FAULT='database-outage:`);
});

test('faults that show the same bug are reported once', () => {
  const error = search((fault) => /^(redelivery|duplicate|session)/.test(fault ?? '') && happening('h d d c')) as ExploreError;

  expect(error.faults).toEqual(['redelivery:orders-0@0']);
  expect(error.message).toContain('The test also fails with duplicate:orders#1, session-expiry:orders-0@0.');
  expect(error.message).toContain('\n\nThe test passed with 6 other faults.\nNot tried: ');
});

test('a fault is not listed as failing, if the test has only exceeded a short timeout', () => {
  const timeout = { type: 'test', error: Object.assign(new Error('timed out'), { name: 'TimeoutError' }) } as const;

  const { message } = search((fault = '', { isQuick }) => {
    if (fault.startsWith('redelivery')) return happening('h d d c');
    return fault.startsWith('session') && isQuick === true && { ...happening('h d d c'), failure: timeout };
  });

  expect(message).not.toContain('also fails with');
});

test.each([{}, { failure }])('a run that ends before a later stage is not judged, and the advice names that group', (outcome) => {
  const groups = new Map([...seen.trace.groups, ['mailer', new Set(['invoices'])]]);

  const { notJudged } = search((fault) => ({
    ...seeing({ groups }, { groups: ['billing', 'mailer'] }),
    ...(fault === 'duplicate:orders#1' && { ending: 'behind', behind: ['invoices-0'], ...outcome }),
  }));

  expect(notJudged).toEqual(gap('duplicate:orders#1', "add: await cluster.waitFor.lag('mailer', 0)"));
});

test.each([
  { what: 'did not happen', result: () => ({ ending: 'no-fault' as const }), reason: 'it did not happen in this run' },
  { what: 'outlasts the test', result: () => ({ ending: 'early' as const }), reason: "add: await cluster.waitFor.lag('billing', 0)" },
  { what: 'leaves the service behind', result: () => ({ ending: 'behind' as const }), reason: 'still at work' },
  {
    what: 'makes the test fail only once',
    result: ({ isQuick }: Trial) => isQuick === true && { failure },
    reason: 'failed once',
  },
  { what: 'comes after the failure', result: () => ({ failure, ending: 'no-fault' as const }), reason: 'before the fault' },
  { what: 'reaches the test as an error', result: () => ({ failure, ending: 'early' as const }), reason: 'should repeat a failed call' },
  {
    what: 'sends a record to a dead-letter topic',
    result: () => ({ failure, ...seeing({ stored: new Map([['dead', ['order']]]) }) }),
    reason: 'has written to dead',
  },
  { what: 'the explorer cannot cause', result: () => ({ failure: { ...failure, type: 'fault' as const } }), reason: 'expected 2 to be 1' },
])('a fault that $what is reported neither as survived nor as the cause of a bug', ({ result, reason }) => {
  const fault = 'database-outage:orders#1';

  expect(search((name, trial) => name === fault && result(trial))).toMatchObject({
    survived: expect.not.arrayContaining([fault]),
    notJudged: gap(fault, reason),
  });
});

test('if a test does not wait for its fault, it is run again with a `produce()` that waits for the fault', () => {
  const result = search((fault, { waitsInProduce }) => fault !== undefined && !waitsInProduce && { failure, ending: 'early' });

  expect(result).toMatchObject({ survived: search(() => false).survived });
});

test('a bug costs four runs, if other runs pass after it', () => {
  const runs: (string | undefined)[] = [];

  search((fault) => runs.push(fault) > 0 && fault === 'restart:orders#1' && { failure });

  expect(runs.filter((fault) => fault === 'restart:orders#1')).toHaveLength(4);
  expect(runs.filter((fault) => fault === undefined)).toHaveLength(2);
});

test('if a suspected bug does not show again, the faults that it seemed to explain are tried again', () => {
  const result = search((fault, _trial, run) => (run === 3 || run === 4 || fault === 'downtime:orders#1') && { failure });

  expect(result.faults).toEqual(['downtime:orders#1']);
});

test('a cold first run does not lengthen the timeouts of later runs', () => {
  const workMs: unknown[] = [];

  search((fault, { baseline }, run) => {
    if (fault !== undefined) workMs.push(baseline?.workMs);
    return run === 1 && seeing({}, { workMs: 30_000 });
  });

  expect(new Set(workMs)).toEqual(new Set([1]));
});

test('the remedy for a repeat in Kafka Streams is exactly_once_v2', () => {
  const { message } = search((fault) => fault === 'redelivery:orders-0@0' && happening('h d d c', { usesStreams: true }));

  expect(message).toContain('processing.guarantee=exactly_once_v2');
  expect(message).not.toContain(advice.repeat);
});

/** A run in which the handler of one record calls its database this many times. */
function calling(count: number, access: Step['access']) {
  const step = { place: 'call', access, text: '', writes: [], connection: undefined } as const;
  return seeing({ steps: Array.from({ length: count }, (_, index) => ({ ...step, at: index + 1 })) }, { services: 'killable' });
}

test.each([
  { access: 'server', include: [], faults: 'outage:call#2 crash:call#1 crash:call#2' },
  { access: 'server', include: ['second-instance'], faults: 'outage:call#2 crash:call#1 crash:call#2 pause:call#1 pause:call#2' },
  { access: 'object', include: ['second-instance'], faults: '' },
  { access: 'object', include: ['handler-outage'], faults: 'outage:call#2 crash:call#1 crash:call#2' },
  { access: 'synchronous-object', include: ['handler-outage', 'second-instance'], faults: 'outage:call#2' },
] as const)('with $include, a handler with two calls to a $access gets the faults "$faults"', ({ access, include, faults }) => {
  const { survived } = search(() => calling(2, access), { include });

  expect(survived!.flatMap((name) => /^handler-(.*)/.exec(name)?.[1] ?? []).join(' ')).toBe(faults);
});

test('of a handler with many calls, the search chooses a few, and says which', () => {
  expect(search(() => calling(20, 'server')).summary).toContain(
    `  ${[4, 8, 12, 16, 20].map((at) => `handler-outage:call#${at}`).join(', ')}\n`,
  );
});

test('a test that reads the output with its own consumer is not blamed for allowed repeats', () => {
  const positions = new Map([...seen.trace.positions, ['invoices-0', 1]]);

  const result = search((fault) => ({
    ...seeing({ positions }, { readByTest: ['invoices'] }),
    ...(fault === 'duplicate:orders#1' && { failure, unfiltered: 'invoices' }),
  }));

  expect(result.notJudged).toEqual(gap('duplicate:orders#1', "read with await cluster.records('invoices')"));
});

test('a run with more input than without faults is not judged', () => {
  const result = search((fault) => fault === 'failed-write:invoices#1' && seeing({}, { inputs: [order, order] }));

  expect(result.notJudged).toEqual(gap('failed-write:invoices#1', 'more input'));
});

test('if the test repeats its input, the search interrupts the first record, and the summary warns', () => {
  const { summary } = search(() => ({ seen: { ...calling(11, 'server').seen, inputs: [order, order] } }));

  expect(summary).toContain('handler-outage:call#2');
  expect(summary).toContain('a later copy can hide the loss');
});

test('skipped kinds and faults are listed as not tried', () => {
  expect(search(() => false, { skip: ['duplicate', 'failed-write:invoices#1'] })).toMatchObject({
    notTried: expect.arrayContaining([
      { fault: 'duplicate', reason: 'skipped' },
      { fault: 'failed-write:invoices#1', reason: 'skipped' },
    ]),
  });
});

test.each(['duplicate', 'duplicates:orders#1', 'duplicate:orders@1', 'tombstone:orders#1'])(
  '%s is refused as the name of a fault',
  (name) => {
    expect(() => parseFault('KAFKA_FAULT', name)).toThrow('is not the name of a fault');
  },
);
