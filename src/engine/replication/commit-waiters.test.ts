import { expect, test } from 'vitest';
import { CommitWaiters } from './commit-waiters.ts';
import { ObservedPromise } from './testing.ts';

async function runPendingPromises(): Promise<void> {
  for (let turn = 0; turn < 5; turn++) await Promise.resolve();
}

test('a produce request is acknowledged only when the high watermark is above the offset of its last record', async () => {
  const waiters = new CommitWaiters();
  const waiting = new ObservedPromise(waiters.wait(4n, 1000));

  waiters.release(4n);
  await runPendingPromises();
  expect(waiting.state).toBe('waiting');

  waiters.release(5n);
  await runPendingPromises();
  expect(waiting.state).toBe('resolved');
  expect(waiters.size).toBe(0);
});

test('a duplicate batch is acknowledged when the original batch is committed, even if later batches still wait', async () => {
  const waiters = new CommitWaiters();
  const later = new ObservedPromise(waiters.wait(9n, 1000));
  const duplicate = new ObservedPromise(waiters.wait(2n, 1000));

  waiters.release(3n);
  await runPendingPromises();

  expect([later.state, duplicate.state]).toEqual(['waiting', 'resolved']);
});

test('a produce request fails with REQUEST_TIMED_OUT at its deadline, and the other requests keep waiting', async () => {
  const waiters = new CommitWaiters();
  const expired = new ObservedPromise(waiters.wait(1n, 1000));
  const other = new ObservedPromise(waiters.wait(1n, 1001));

  waiters.expire(1000);
  await runPendingPromises();

  expect([expired.errorName, other.state, waiters.size]).toEqual(['REQUEST_TIMED_OUT', 'waiting', 1]);
});

test('fail() rejects all waiting produce requests, but not those that are added later', async () => {
  const waiters = new CommitWaiters();
  const first = new ObservedPromise(waiters.wait(1n, 1000));
  waiters.fail(new Error('gone'));
  const second = new ObservedPromise(waiters.wait(1n, 1000));
  await runPendingPromises();

  expect([first.state, second.state]).toEqual(['rejected', 'waiting']);
});
