import { expect, test } from 'vitest';
import { KafkaError } from '#protocol';
import { PendingWrites } from './pending-writes.ts';
import { Host, ObservedPromise } from './testing.ts';

test('all waiting requests fail with the same error object, and no error is created if no request is waiting', async () => {
  const writes = await createPendingWrites();
  let created = 0;
  const createError = () => {
    created++;
    return new KafkaError('NOT_LEADER_OR_FOLLOWER');
  };
  writes.fail(createError);
  expect(created).toBe(0);
  const waiting = [writes.producers, writes.deletions].map((requests) => new ObservedPromise(requests.wait(1n, 1000)));
  const producer = { producerId: 7n, producerEpoch: 0, baseSequence: 0 };
  const verification = Promise.withResolvers<void>();
  const verified = writes.transactional.appendWhenVerified(producer, { adds: true, verify: () => verification.promise }, 0, () => {});
  const transactional = new ObservedPromise(Promise.resolve(verified));

  writes.fail(createError);
  verification.resolve();
  await new Promise(setImmediate);

  expect([...waiting, transactional].map(({ errorName }) => errorName)).toEqual(Array(3).fill('NOT_LEADER_OR_FOLLOWER'));
  expect([created, writes.hasWaitingRequests]).toEqual([1, false]);
});

test('a DeleteRecords request that times out says that the followers have not deleted the records yet', async () => {
  const writes = await createPendingWrites();
  const waiting = new ObservedPromise(writes.deletions.wait(4n, 1000));

  writes.expire(1000);
  await new Promise(setImmediate);

  expect(waiting.error).toMatchObject({ errorName: 'REQUEST_TIMED_OUT', message: expect.stringContaining('not yet on all in-sync') });
});

async function createPendingWrites(): Promise<PendingWrites> {
  const host = await Host.start();
  const { log } = await host.replica();
  return new PendingWrites(log);
}
