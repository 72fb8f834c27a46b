import { expect, onTestFinished, test } from 'vitest';
import { FakeQueue } from './testing.ts';

async function startWorker(queue: FakeQueue) {
  const workers = await queue.startWorker();
  onTestFinished(() => workers.stop());
  return workers;
}

test('a worker that fails is reported with its error code, and not as missing records', async () => {
  const queue = new FakeQueue();
  queue.errors.push({ api: 'ShareFetch', errorCode: 'CORRUPT_MESSAGE', errorMessage: 'wrong checksum' });
  const workers = await startWorker(queue);

  const problems = await workers.check([1n], 5_000);

  expect(problems).toEqual([
    'jobs: a share group member failed: CORRUPT_MESSAGE: wrong checksum',
    expect.stringMatching(/^jobs: the workers stopped after this problem\n.*jobs-0: 1 of 1 missing.*broker 1: ShareFetch/s),
  ]);
});

test('a stalled partition is reported with its progress and the errors that the client has retried', async () => {
  const queue = new FakeQueue();
  queue.errors.push({ api: 'ShareFetch', errorCode: 'NOT_LEADER_OR_FOLLOWER', errorMessage: 'broker 2 leads it' });
  const workers = await startWorker(queue);
  await expect.poll(() => queue.isAccepted, { timeout: 5_000 }).toBe(true);

  const [problem] = await workers.check([3n], 0);

  expect(problem!.replaceAll(/[\d.]+ s ago/g, 'N s ago').split('\n')).toEqual([
    'jobs: the workers did not accept all records within 0 ms',
    '  jobs-0: 2 of 3 missing, first 1, 2; last delivery N s ago',
    '  error N s ago: broker 1: ShareFetch for partition 0: NOT_LEADER_OR_FOLLOWER: broker 2 leads it',
  ]);
});

test('workers retry if a broker does not know the topic yet', async () => {
  const queue = new FakeQueue();
  const partitions = queue.cluster.topics.get('jobs')!;
  queue.cluster.topics.clear();
  const workers = await startWorker(queue);

  queue.cluster.topics.set('jobs', partitions);

  expect(await workers.check([1n], 5_000)).toEqual([]);
  expect(workers.accepted).toBe(1);
});
