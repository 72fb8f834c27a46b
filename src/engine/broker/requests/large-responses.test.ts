import { expect, test } from 'vitest';
import { NodeClock } from '#platform';
import { metadata } from '#protocol/apis/metadata.ts';
import type { Steps } from '#util';
import type { Caller } from './caller.ts';
import { LargeResponses } from './large-responses.ts';

const { scheduler } = Object.assign(new NodeClock(), { monotonic: () => 0 });
const newClient = (connection = { closed: false }) => ({ connection }) as Caller;
const waitForever = () => new Promise<never>(() => {});

test('for a hundred requests with large responses, only two responses are in memory at a time', async () => {
  const responses = new LargeResponses([metadata], scheduler);
  let [held, mostHeld] = [0, 0];
  function* build(): Steps<void> {
    mostHeld = Math.max(mostHeld, ++held);
    for (let step = 0; step < 200; step++) yield;
    held--;
  }

  await Promise.all(Array.from({ length: 100 }, () => responses.run(metadata, newClient(), () => scheduler.run(build()))));

  expect(mostHeld).toBe(2);
});

test('requests that wait for an external event do not block later requests', async () => {
  const responses = new LargeResponses([metadata], scheduler);

  for (let count = 0; count < 10; count++) void responses.run(metadata, newClient(), waitForever);

  expect(await responses.run(metadata, newClient(), () => 'topics')).toBe('topics');
});

test('a queued request is dropped if its client disconnects before the request starts', async () => {
  const responses = new LargeResponses([metadata], scheduler);
  const connection = { closed: false };
  for (let count = 0; count < 2; count++) void responses.run(metadata, newClient(), waitForever);

  const response = responses.run(metadata, newClient(connection), () => 'topics');
  connection.closed = true;

  expect(await response).toBe('close');
});
