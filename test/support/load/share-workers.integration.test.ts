import { expect, onTestFinished, test } from 'vitest';
import { FakeQueue } from './testing.ts';

async function startWorker(queue: FakeQueue) {
  const workers = await queue.startWorker();
  onTestFinished(() => workers.stop());
  return workers;
}

test('a worker that fails is reported with its error code', async () => {
  const queue = new FakeQueue();
  queue.errors.push({ api: 'ShareFetch', errorCode: 'CORRUPT_MESSAGE', errorMessage: 'wrong checksum' });
  const workers = await startWorker(queue);

  const problems = await workers.catchUp([1], 5_000);

  expect(problems).toEqual([
    'jobs: a share group member failed: CORRUPT_MESSAGE: wrong checksum',
    expect.stringMatching(/broker 1: ShareFetch/),
  ]);
});

test('workers retry if a broker does not know the topic yet', async () => {
  const queue = new FakeQueue();
  const partitions = queue.cluster.topics.get('jobs')!;
  queue.cluster.topics.clear();
  const workers = await startWorker(queue);

  queue.cluster.topics.set('jobs', partitions);

  expect(await workers.catchUp([1], 5_000)).toEqual([]);
  await expect.poll(() => workers.accepted).toBe(1);
});
