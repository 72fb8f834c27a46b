import { expect, test } from 'vitest';
import { Progress } from './progress.ts';
import { Trace } from './trace.ts';

test.each([
  { waitEndsMs: 1_000, testEndsMs: 1_500, silentMs: 1_400 },
  { waitEndsMs: 1_450, testEndsMs: 1_500, silentMs: 1_400 },
  { commitMs: 5_000, waitEndsMs: 6_000, testEndsMs: 6_000, silentMs: 900 },
])('a wait that returns late, after $waitEndsMs ms, does not hide how long a handler has worked in silence', async (times) => {
  let now = 0;
  const direct = { clock: { monotonic: () => now } } as never;
  const trace = new Trace(direct, undefined as never);
  const progress = new Progress({ direct } as never, trace, undefined as never, {});
  trace.activeAt = times.commitMs ?? 0;

  now = times.waitEndsMs;
  expect(await progress.isSettled()).toBe(true);
  now = times.testEndsMs;

  expect(progress.silentMs).toBe(times.silentMs);
});

test('the silence before a script does not count as silence during it', async () => {
  let now = 0;
  const direct = { clock: { monotonic: () => now } } as never;
  const progress = new Progress({ direct } as never, new Trace(direct, undefined as never), undefined as never, {});
  const answers: boolean[] = [];

  now = 5_000;
  await progress.play(async () => {
    answers.push(progress.isQuiet());
    now += progress.quietMs;
    answers.push(progress.isQuiet());
  });

  expect(answers).toEqual([false, true]);
});
