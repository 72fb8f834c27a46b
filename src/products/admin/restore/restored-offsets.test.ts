import { expect, test } from 'vitest';
import { createUuid } from '#metadata/testing.ts';
import { buildEndTransactionMarker } from '#protocol';
import { readStoredOffsets } from './restored-offsets.ts';
import { commitBatch, fakePoint, storedTopicId } from './testing.ts';

const producer = { producerId: 1n, producerEpoch: 0, isTransactional: true };
type Step = (baseOffset: bigint) => Buffer;
const commit =
  (offset: bigint | null, more: object = {}, header: object = {}): Step =>
  (baseOffset) =>
    commitBatch({ group: 'billing', offset, ...more }, { baseOffset, ...header });
const inTransaction = (offset: bigint) => commit(offset, {}, producer);
const end =
  (type: 'COMMIT' | 'ABORT'): Step =>
  (baseOffset) =>
    buildEndTransactionMarker({ ...producer, type, coordinatorEpoch: 0, timestamp: 1, baseOffset });

test.each([
  { because: 'the last commit counts', steps: [commit(5n), commit(3n)], expected: [3n] },
  { because: 'a transaction has committed', steps: [commit(1n), inTransaction(2n), end('COMMIT')], expected: [2n] },
  { because: 'a transaction has aborted', steps: [commit(1n), inTransaction(2n), end('ABORT'), end('COMMIT')], expected: [1n] },
  { because: 'a commit is newer than the transaction', steps: [inTransaction(2n), commit(4n), end('COMMIT')], expected: [4n] },
  { because: 'the offset was deleted', steps: [commit(1n), commit(null)], expected: [] },
  { because: 'they belong to other topics', steps: [commit(1n, { topicId: createUuid(1) }), commit(2n, { topic: 'bills' })], expected: [] },
])('the stored offsets are $expected if $because', async ({ steps, expected }) => {
  const point = fakePoint([], { commits: steps.map((step, index) => step(BigInt(index))) });

  const offsets = await readStoredOffsets(point, { name: 'orders', id: storedTopicId });

  expect(offsets.map(({ offset }) => offset)).toEqual(expected);
});
