import { expect, test } from 'vitest';
import { applyRestore, emptyHistory, findUnprocessed, findWrongCounts, noteDelivery } from './history.ts';

const inputOf = (...sequences: number[]) => sequences.map((sequence) => ({ sequence, line: `n${sequence} all` }));

/** Record N was sent at second N, and acknowledged 10 ms later. */
function historyOf(records: number) {
  const history = emptyHistory();
  for (let sequence = 0; sequence < records; sequence++)
    history.input.set(sequence, { sentAt: sequence * 1000, acknowledgedAt: sequence * 1000 + 10 });
  return history;
}

test.each([
  { restored: [0, 1], killedAt: 12_010, problems: [] },
  { restored: [0, 1], killedAt: 12_110, problems: ['the last 10.1 s of acknowledged input are missing'] },
  { restored: [0, 2], killedAt: 4000, problems: ['input 1 is missing, although later input was restored'] },
  { restored: [0, 1, 1], killedAt: 4000, problems: ['input 1 was restored twice, or should not exist'] },
])('a restore of $restored after a kill at $killedAt ms has the problems $problems', ({ restored, killedAt, problems }) => {
  const history = historyOf(4);

  applyRestore(history, inputOf(...restored), killedAt);

  expect(history.problems).toEqual(problems);
});

test('a redelivery is a problem only if the acknowledgement is older than the restore point', () => {
  const history = historyOf(3);
  history.confirmedAt.steady.set(0, 1500).set(1, 2500);
  applyRestore(history, inputOf(0, 1, 2), 3000);

  for (const sequence of [0, 1, 2]) noteDelivery(history, 'steady', sequence);

  expect(history.problems).toEqual([expect.stringContaining('group steady got input 0 again')]);
});

test('a gap in the output and a skipped record count as unprocessed', () => {
  const history = historyOf(2);
  for (const sequence of [0, 1]) noteDelivery(history, 'steady', sequence);
  noteDelivery(history, 'stuck', 1);

  expect(findUnprocessed(history, inputOf(0, 1), new Map(Object.entries({ n0: [1], all: [1, 2] })))).toEqual([
    'Kafka Streams has not processed n1 (1 in total)',
    'group stuck has not processed 0 (1 in total)',
  ]);
});

test.each([
  { counts: { n0: [1], all: [1, 2] }, wrong: 0, because: 'each word is counted once' },
  { counts: { all: [1, 1] }, wrong: 1, because: 'the state was lost' },
  { counts: { n0: [1, 2] }, wrong: 1, because: 'a record was processed twice' },
  { counts: { n2: [1] }, wrong: 1, because: 'the output was restored without its input' },
])('the output $counts has $wrong wrong counts: $because', ({ counts, wrong }) => {
  expect(findWrongCounts(inputOf(0, 1), new Map(Object.entries(counts)))).toHaveLength(wrong);
});
