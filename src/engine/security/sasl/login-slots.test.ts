import { expect, test } from 'vitest';
import { sleep } from '#platform';
import { FakeClock, settlePromises } from '#transport/testing.ts';
import { TooManyLoginsError } from './login-limiter.ts';
import { LoginSlots } from './login-slots.ts';

/** Runs logins such as "source user" that take 1 s each. Returns them in the order of their start, with its second. */
async function startsOf(limits: { slots: number; slotsPerUser: number }, logins: readonly string[]): Promise<string[]> {
  const clock = new FakeClock();
  const slots = new LoginSlots({ clock, ...limits });
  const starts: string[] = [];
  for (const login of logins) {
    const [source, user] = login.split(' ') as [string, string];
    const work = () => {
      starts.push(`${clock.monotonic() / 1000}: ${login}`);
      return sleep(clock, 1_000);
    };
    slots.run({ source, user }, work).catch((error) => starts.push(error instanceof TooManyLoginsError ? `refused: ${login}` : error));
  }
  await settlePromises();
  await clock.advance(15_000);
  return starts;
}

test('waiting logins start round-robin across sources, and round-robin across the users of each source', async () => {
  const starts = await startsOf({ slots: 1, slotsPerUser: 1 }, ['A x', 'A x', 'A x', 'A y', 'B z']);

  expect(starts).toEqual(['0: A x', '1: A x', '2: B z', '3: A y', '4: A x']);
});

test('at most slotsPerUser logins of one user run at a time, and waiting logins start round-robin by source', async () => {
  const starts = await startsOf({ slots: 5, slotsPerUser: 1 }, ['A x', 'A x', 'A x', 'B x', 'A y']);

  expect(starts).toEqual(['0: A x', '0: A y', '1: A x', '2: B x', '3: A x']);
});

test('a login is rejected if the concurrency limit keeps it from starting within 10 s', async () => {
  const starts = await startsOf({ slots: 1, slotsPerUser: 1 }, Array(12).fill('A x'));

  expect(starts.slice(9)).toEqual(['9: A x', 'refused: A x', 'refused: A x']);
});

test('a login whose connection closes leaves the queue at once, and does no work', async () => {
  const clock = new FakeClock();
  const slots = new LoginSlots({ clock, slots: 1, slotsPerUser: 1 });
  const closing = new AbortController();
  void slots.run({ source: 'A', user: 'x' }, () => sleep(clock, 1_000));
  const waiting = slots.run({ source: 'A', user: 'y', signal: closing.signal }, () => expect.unreachable());

  closing.abort();

  await expect(waiting).rejects.toThrow(TooManyLoginsError);
  await clock.advance(1_000);
  expect(await slots.run({ source: 'A', user: 'z' }, async () => 'started')).toBe('started');
});
