import { afterEach, expect, test } from 'vitest';
import { BackgroundThread } from './background-thread.ts';

/** Returns the number, after as many milliseconds and after a notification on `gate`. Fails if it is negative. */
const program = `
  const { parentPort } = require('node:worker_threads');
  parentPort.on('message', ({ number, bytes, gate }) => {
    if (number < 0) throw new Error('negative');
    if (gate) Atomics.wait(gate, 0, 0);
  const end = performance.now() + number;
    while (performance.now() < end);
    parentPort.postMessage(number + (bytes?.byteLength ?? 0));
  });`;

const thread = new BackgroundThread<{ number: number; bytes?: ArrayBuffer; gate?: Int32Array }, number>(program);
afterEach(() => thread.stop());

test('a background thread runs tasks in order, while the event loop continues', async () => {
  const gate = new Int32Array(new SharedArrayBuffer(4));
  const results: number[] = [];
  const tasks = [{ number: 2, gate }, { number: 1 }].map(async (task) => results.push(await thread.run(task)));

  // Atomics.notify() returns how many threads it woke. So the event loop runs here while the first task blocks its thread.
  await expect.poll(() => Atomics.notify(gate, 0)).toBe(1);
  await Promise.all(tasks);

  expect(results).toEqual([2, 1]);
});

test('a background thread that was started in advance runs its first task', async () => {
  thread.start();
  thread.start();

  expect(await thread.run({ number: 1 })).toBe(1);
});

test('a background thread takes ownership of the transferred buffers of a task', async () => {
  const bytes = new ArrayBuffer(1_000);

  expect(await thread.run({ number: 0, bytes }, [bytes])).toBe(1_000);

  expect(bytes.byteLength).toBe(0);
});

test('after an error in the thread, the queued tasks fail, and the next new task restarts the thread', async () => {
  const failed = await Promise.allSettled([thread.run({ number: -1 }), thread.run({ number: 1 })]);

  expect(failed.map((each) => each.status === 'rejected' && (each.reason as Error).message)).toEqual(['negative', 'negative']);
  expect(await thread.run({ number: 2 })).toBe(2);
});

test('stopping a background thread fails its tasks', async () => {
  const task = thread.run({ number: 10_000 });

  void thread.stop();

  await expect(task).rejects.toThrow('the background thread was stopped');
});
