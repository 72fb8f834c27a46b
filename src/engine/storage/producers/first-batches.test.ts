import { expect, test } from 'vitest';
import { buildRecordBatch, RecordBatch } from '#protocol';
import { FirstBatches } from './first-batches.ts';

const emptyLog = (name: string) => ({ name, logEndOffset: 0n });

function isRefused(rule: FirstBatches, log: ReturnType<typeof emptyLog>, producer: number, producerEpoch = 0): boolean {
  const header = { producerId: BigInt(producer), producerEpoch, baseSequence: 5 };
  const batch = new RecordBatch(buildRecordBatch({ ...header, timestamp: 0, records: [{ value: 'a' }] }));
  try {
    rule.check(log, batch);
    return false;
  } catch (error) {
    expect(error).toMatchObject({ errorName: 'NOT_ENOUGH_REPLICAS' });
    return true;
  }
}

function createFullRule() {
  const [rule, crowded] = [new FirstBatches(3), emptyLog('crowded-0')];
  for (const producer of [0, 1, 2]) isRefused(rule, crowded, producer);
  return { rule, crowded };
}

test('a refusal counts only for the same log, producer id and producer epoch', () => {
  const [rule, log] = [new FirstBatches(), emptyLog('orders-0')];
  isRefused(rule, log, 1);

  expect([isRefused(rule, emptyLog('orders-1'), 1), isRefused(rule, log, 2), isRefused(rule, log, 1, 1)]).toEqual([true, true, true]);
  expect(isRefused(rule, log, 1)).toBe(false);
});

test('at the limit of refused producers, a new producer is accepted, and the oldest one is not refused again (I6)', () => {
  const { rule, crowded } = createFullRule();

  expect([isRefused(rule, emptyLog('orders-0'), 1), isRefused(rule, crowded, 0)]).toEqual([false, false]);
});

test.each(['is accepted', 'is forgotten with its log'])('a refused producer that %s makes room for another one', (event) => {
  const { rule, crowded } = createFullRule();

  if (event === 'is accepted') isRefused(rule, crowded, 0);
  else rule.forget(crowded);

  expect(isRefused(rule, emptyLog('orders-0'), 1)).toBe(true);
});
