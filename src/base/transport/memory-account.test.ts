import { expect, test } from 'vitest';
import { MemoryAccount } from './memory-account.ts';
import { settlePromises } from './testing.ts';

const MiB = 1024 * 1024;
const never = (): void => expect.unreachable();

test('a reservation is granted immediately while the account has room', () => {
  const account = new MemoryAccount(16 * MiB);

  expect(account.reserve(8 * MiB, never)).toBeUndefined();
  expect(account.usedBytes).toBe(8 * MiB);
});

test('large reservations leave a quarter of the account for small reservations, and are granted in order as memory is freed', async () => {
  const account = new MemoryAccount(16 * MiB);
  const granted: string[] = [];
  account.reserve(8 * MiB, never);

  account.reserve(6 * MiB, () => granted.push('first'));
  account.reserve(2 * MiB, () => granted.push('second'));
  expect(account.reserve(MiB, never)).toBeUndefined();
  expect(account.waitingCount).toBe(2);
  account.release(8 * MiB);
  await settlePromises();

  expect(granted).toEqual(['first', 'second']);
  expect(account.usedBytes).toBe(9 * MiB);
});

test('a reservation larger than the account is granted if at most a quarter of the account is in use', () => {
  const account = new MemoryAccount(16 * MiB);
  account.add(4 * MiB);

  expect(account.reserve(100 * MiB, never)).toBeUndefined();
  expect(account.reserve(100 * MiB, never)).toBeDefined();
});

test('a canceled reservation uses no memory, even if it was granted already', async () => {
  const account = new MemoryAccount(16 * MiB);
  account.reserve(12 * MiB, never);
  const cancel = account.reserve(12 * MiB, () => {})!;
  const cancelGranted = account.reserve(12 * MiB, () => {})!;

  cancel();
  account.release(12 * MiB);
  await settlePromises();
  expect(account.usedBytes).toBe(12 * MiB);
  cancelGranted();

  expect(account.usedBytes).toBe(0);
  expect(account.waitingCount).toBe(0);
});

test.each([1 * MiB, 100 * MiB])(
  'a user can reserve memory for a request of %i bytes, no matter how much another user holds or waits for',
  (bytes) => {
    const account = new MemoryAccount(12 * MiB);
    const [greedy, other] = [account.shareOf('greedy'), account.shareOf('other')];
    for (let count = 0; count < 100; count++) greedy.reserve(count % 2 === 0 ? MiB : 4 * MiB, () => {});
    greedy.add(100 * MiB);

    expect([other.isFull, other.waitingCount]).toEqual([false, 0]);
    expect(other.reserve(other.chargeFor(bytes), never)).toBeUndefined();
  },
);

test("the total memory of all users stays within the account's limit, and released memory is granted round-robin", async () => {
  const account = new MemoryAccount(12 * MiB);
  const granted: string[] = [];
  const holders = [account.shareOf('a'), account.shareOf('b')];
  for (const holder of holders) holder.add(6 * MiB);
  for (const user of ['c', 'c', 'c', 'd']) account.shareOf(user).reserve(MiB, () => granted.push(user));
  expect([granted, holders[0]!.waitingCount]).toEqual([[], 4]);

  holders[0]!.release(3 * MiB);
  await settlePromises();

  expect([granted, account.usedBytes]).toEqual([['c', 'd', 'c'], 12 * MiB]);
});
