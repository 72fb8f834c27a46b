import { expect, onTestFinished, test } from 'vitest';
import { FakeQueue } from '../../support/load/testing.ts';
import { retryEarlierErrors } from './earlier-errors.ts';

/** Errors of version 7d92de15 while it stops. */
const errors = [
  { api: 'ShareAcknowledge', errorMessage: 'WriteShareGroupState to localhost:9093 was not sent' },
  { api: 'ShareAcknowledge', errorMessage: 'not sent: no connection attempts to localhost:9093 for 52 ms after a failure' },
  { api: 'ShareFetch', errorMessage: 'ReadShareGroupState to localhost:9093 was not sent' },
].map((error) => ({ ...error, errorCode: 'UNKNOWN_SERVER_ERROR' as const }));

test.each(errors)('workers continue after an earlier version fails $api with $errorMessage', async (error) => {
  const queue = new FakeQueue();
  queue.errors.push(error);

  const workers = await queue.startWorker(retryEarlierErrors(queue.cluster, (broker) => broker === 1));
  onTestFinished(() => workers.stop());

  await expect.poll(() => queue.isAccepted, { timeout: 5_000 }).toBe(true);
  expect(workers.problems).toEqual([]);
});

test.each(errors)('workers report a problem after this checkout fails $api with $errorMessage', async (error) => {
  const queue = new FakeQueue();
  queue.errors.push(error);

  const workers = await queue.startWorker(retryEarlierErrors(queue.cluster, (broker) => broker !== 1));
  onTestFinished(() => workers.stop());

  await expect.poll(() => workers.problems, { timeout: 5_000 }).toEqual([expect.stringContaining(error.errorMessage)]);
});
