import { expect, test } from 'vitest';
import { ProducerIdManager } from './producer-id-manager.ts';

function managerWithBlocks(...given: readonly { first: bigint; length: number }[]) {
  const left = [...given];
  let allocations = 0;
  const ids = new ProducerIdManager(async () => {
    allocations++;
    const block = left.shift();
    if (block === undefined) throw new Error('the controller is unreachable');
    return block;
  });
  return { ids, allocations: () => allocations };
}

test('producer ids are assigned in order, and a new block is allocated when the current block is used up', async () => {
  const { ids, allocations } = managerWithBlocks({ first: 10n, length: 2 }, { first: 500n, length: 2 });

  expect([await ids.next(), await ids.next(), await ids.next()]).toEqual([10n, 11n, 500n]);
  expect(allocations()).toBe(2);
});

test('concurrent requests for producer ids get different ids, even if one block is too small for all of them', async () => {
  const { ids, allocations } = managerWithBlocks({ first: 0n, length: 3 }, { first: 3n, length: 100 });

  const given = await Promise.all(Array.from({ length: 50 }, () => ids.next()));

  expect(new Set(given).size).toBe(50);
  expect(allocations()).toBe(2);
});

test('requests for producer ids fail with a retriable error while the controller is unreachable, and succeed afterwards', async () => {
  let isUp = false;
  const ids = new ProducerIdManager(async () => {
    if (!isUp) throw new Error('the controller is unreachable');
    return { first: 7n, length: 1 };
  });
  const waiting = await Promise.allSettled([ids.next(), ids.next()]);

  isUp = true;

  expect(waiting.map((outcome) => outcome.status === 'rejected' && outcome.reason.errorName)).toEqual(
    Array(2).fill('COORDINATOR_LOAD_IN_PROGRESS'),
  );
  expect(await ids.next()).toBe(7n);
});

test('a broker rejects a block of producer ids that the controller has allocated before (I5)', async () => {
  const { ids } = managerWithBlocks({ first: 10n, length: 1 }, { first: 10n, length: 5 });
  await ids.next();

  await expect(ids.next()).rejects.toThrow('twice');
});
