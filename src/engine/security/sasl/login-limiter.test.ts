import { beforeEach, expect, test } from 'vitest';
import { sleep } from '#platform';
import { FakeClock, settlePromises } from '#transport/testing.ts';
import { type LoginAttempt, LoginLimiter, TooManyLoginsError } from './login-limiter.ts';

let clock: FakeClock;
let limiter: LoginLimiter;
/** The times of all checks. */
let checks: number[];
let guesses = 0;

beforeEach(() => {
  clock = new FakeClock();
  limiter = new LoginLimiter(clock);
  checks = [];
});

/** Starts a login of alice, by default with a new wrong password. Resolves with its outcome and its wait. */
async function logIn(changed: Partial<LoginAttempt> = {}): Promise<string> {
  const attempt = { user: 'alice', password: `guess ${guesses++}`, source: '10.0.0.1', ...changed };
  const startedAt = clock.monotonic();
  const check = () => {
    checks.push(clock.monotonic());
    return attempt.password === 'secret' ? 'accepted' : undefined;
  };
  const outcome = await limiter.run(attempt, check).catch((error) => (error instanceof TooManyLoginsError ? 'overflow' : error));
  return `${outcome ?? 'wrong'} after ${clock.monotonic() - startedAt} ms`;
}

async function guess(count: number, changed: Partial<LoginAttempt> = {}): Promise<void> {
  for (let index = 0; index < count; index++) void logIn(changed);
  await settlePromises();
}

async function outcomeOf<T>(logins: Promise<T>): Promise<T> {
  await settlePromises();
  await clock.advance(3_000);
  return logins;
}

test('of 1,000 parallel password guesses, 10 are checked immediately, and then one every 250 ms', async () => {
  const outcomes = await outcomeOf(Promise.all(Array.from({ length: 1_000 }, () => logIn())));

  expect(checks).toEqual([...Array(10).fill(0), 250, 500, 750, 1_000, 1_250, 1_500, 1_750, 2_000, 2_250, 2_500]);
  expect(new Set(outcomes.slice(20))).toEqual(new Set(['overflow after 2500 ms']));
});

test.each([
  ['secret', 'accepted after 750 ms'],
  ['other', 'wrong after 750 ms'],
])('a login waits equally long with a correct and a wrong password: the password "%s" is %s', async (password, expected) => {
  await guess(12);

  expect(await outcomeOf(logIn({ password }))).toBe(expected);
});

test('a login attempt is rejected immediately if 1,000 other attempts are waiting', async () => {
  await guess(1_010);

  expect(await logIn({ password: 'secret' })).toBe('overflow after 0 ms');
});

test('logins with the correct password do not delay the logins that are queued behind them', async () => {
  await guess(10);

  const outcomes = Promise.all(Array.from({ length: 3 }, () => logIn({ password: 'secret' })));

  expect(await outcomeOf(outcomes)).toEqual(Array(3).fill('accepted after 250 ms'));
});

test('wrong passwords do not delay other users at the same address, the same user at other addresses, or re-authentications', async () => {
  await guess(1_010);

  for (const changed of [{ user: 'bob' }, { source: '10.0.0.2' }, { isRenewal: true }])
    expect(await logIn({ password: 'secret', ...changed })).toBe('accepted after 0 ms');
});

test('a client that repeats an old password delays nobody', async () => {
  for (let index = 0; index < 100; index++) await logIn({ password: 'old' });

  expect(await logIn({ password: 'secret' })).toBe('accepted after 0 ms');
});

test('12 SCRAM clients that retry an old password after 1 s do not lock out a client with the correct password', async () => {
  const retry = () => void limiter.run({ user: 'alice', source: '10.0.0.1' }, () => undefined).then(backOff, backOff);
  const backOff = () => clock.after(1_000, retry);
  for (let client = 0; client < 12; client++) retry();

  for (let round = 0; round < 20; round++) expect(await outcomeOf(logIn({ password: 'secret' }))).toMatch(/^accepted/);
});

test('a password check that throws an error counts as a wrong password', async () => {
  const timeOut = () => Promise.reject(new Error('timeout'));
  for (let index = 0; index < 10; index++) await limiter.run({ user: 'alice', source: '10.0.0.1' }, timeOut).catch(() => {});

  expect(await outcomeOf(logIn())).toBe('wrong after 250 ms');
});

test('a connection can repeat its accepted password without waiting, until it sends a different password', async () => {
  const connection = {};
  await logIn({ password: 'secret', connection });
  await guess(11);

  expect(await logIn({ password: 'secret', connection })).toBe('accepted after 0 ms');
  await guess(1, { connection });
  expect(await outcomeOf(logIn({ password: 'secret', connection }))).toBe('accepted after 750 ms');
});

test('logins with invented user names do not evict the queue of another user, and their queues are removed after 250 ms', async () => {
  await guess(10);
  for (let index = 0; index < 2_000; index++) await logIn({ user: `invented ${index}` });
  const next = logIn();

  await clock.advance(250);

  expect(await next).toBe('wrong after 250 ms');
  expect(limiter.size).toBe(1);
  await clock.advance(2_500);
  expect(limiter.size).toBe(0);
});

test.each([
  { firstCheckMs: 12_000, accepted: 5_000 },
  { firstCheckMs: 16_000, accepted: 10 },
])(
  'of 5,000 clients that start together, $accepted can log in if the first password check takes $firstCheckMs ms',
  async ({ firstCheckMs, accepted }) => {
    await guess(2);
    const derived = sleep(clock, firstCheckMs).then(() => 'accepted');
    const attempt = { user: 'alice', password: 'secret', source: '10.0.0.1' };

    const outcomes = Promise.allSettled(Array.from({ length: 5_000 }, () => limiter.run(attempt, () => derived)));
    await clock.advance(firstCheckMs);

    expect((await outcomes).filter(({ status }) => status === 'fulfilled')).toHaveLength(accepted);
  },
);

test('login attempts leave the queue immediately when their connections close, and their passwords are never checked', async () => {
  const closing = new AbortController();
  await guess(100, { signal: closing.signal });

  closing.abort();

  expect(await outcomeOf(logIn({ password: 'secret' }))).toBe('accepted after 250 ms');
  expect(checks).toHaveLength(11);
});
