import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { anonymous } from '#transport';
import { type Task, wait } from '#util';
import type { Caller } from './caller.ts';
import { runInOrder } from './run-in-order.ts';

const { scheduler } = Object.assign(new NodeClock(), { monotonic: () => 0 });
const newClient = () => ({ connection: {}, principal: anonymous }) as Caller;

function* append(log: string[], records: string | Promise<string>): Task<number> {
  return log.push(yield* wait(records));
}

test('a task that waits delays later tasks of its connection, but not of other connections', async () => {
  const log: string[] = [];
  const client = newClient();
  const large = Promise.withResolvers<string>();

  const pipelined = [large.promise, 'second'].map((records) => runInOrder(append(log, records), client, scheduler));
  runInOrder(append(log, 'other'), newClient(), scheduler);
  large.resolve('first');
  await Promise.all(pipelined);

  expect(log).toEqual(['other', 'first', 'second']);
  expect(runInOrder(append(log, 'third'), client, scheduler)).toBe(4);
});

test('a task runs even if the previous task of its connection fails', async () => {
  const client = newClient();

  const first = runInOrder(append([], Promise.reject(new Error('malformed'))), client, scheduler);
  const second = runInOrder(append([], 'second'), client, scheduler);

  await expect(first).rejects.toThrow('malformed');
  expect(await second).toBe(1);
});
