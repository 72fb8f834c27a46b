import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { DeliveryConfig } from './delivery.ts';
import { SharePartition } from './share-partition.ts';
import { mergeStoredBatches } from './stored-batches.ts';

const config: DeliveryConfig = {
  lockDurationMs: 30_000,
  deliveryCountLimit: 5,
  maxRecordLocks: 2_000,
  mayRenew: true,
  hasDeadLetterTopic: false,
  retryBackoff: { initialMs: 0, maxMs: 0 },
};
const limits = { maxRecords: 500, isStrict: false };
const batch = (firstOffset: bigint, lastOffset: bigint, isDeliverable = true) => ({ firstOffset, lastOffset, isDeliverable });
const [gap, accept, release, reject, renew] = [0, 1, 2, 3, 4] as const;
const acknowledge = (firstOffset: bigint, lastOffset: bigint, ...acknowledgeTypes: number[]) => [
  { firstOffset, lastOffset, acknowledgeTypes },
];

function newPartition(startOffset = 0n): SharePartition {
  return new SharePartition({ startOffset, batches: [] });
}

/** Stores all changes, as the partition's leader does after each request. */
function store(partition: SharePartition): void {
  if (partition.takeUnsaved() !== undefined) partition.finishStoring(true);
}

describe('SharePartition', () => {
  test('a record that one member has acquired is not delivered to another member', () => {
    const partition = newPartition();

    const first = partition.acquire('a', 0n, [batch(0n, 9n)], limits, config, 0);
    const second = partition.acquire('b', 0n, [batch(0n, 9n), batch(10n, 14n)], limits, config, 0);

    expect(first).toEqual([{ firstOffset: 0n, lastOffset: 9n, deliveryCount: 1 }]);
    expect(second).toEqual([{ firstOffset: 10n, lastOffset: 14n, deliveryCount: 1 }]);
    expect(partition.nextOffset(config)).toBe(15n);
  });

  test('neighboring batches are acquired as one range', () => {
    const acquired = newPartition().acquire('a', 0n, [batch(0n, 0n), batch(1n, 9n)], limits, config, 0);

    expect(acquired).toEqual([{ firstOffset: 0n, lastOffset: 9n, deliveryCount: 1 }]);
  });

  test('a fetch reads the log only up to the last record that it can acquire', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 9n)], limits, config, 0);
    partition.acknowledge('a', [...acknowledge(2n, 2n, release), ...acknowledge(6n, 7n, release)], config, 0);
    store(partition);

    expect([1, 2, 3, 5].map((maxRecords) => partition.readLength(2n, maxRecords))).toEqual([1, 5, 6, 10]);
    expect(partition.readLength(10n, 5)).toBe(5);
  });

  test('accepted records are complete, released ones are delivered again, and rejected ones are archived', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 3n)], limits, config, 0);

    partition.acknowledge('a', acknowledge(0n, 3n, accept, release, reject, gap), config, 0);

    expect(partition.startOffset).toBe(1n);
    expect(partition.takeUnsaved()).toEqual({
      startOffset: 1n,
      deliveryCompleteCount: 2,
      batches: [
        { firstOffset: 1n, lastOffset: 1n, state: 'available', deliveryCount: 1 },
        { firstOffset: 2n, lastOffset: 3n, state: 'archived', deliveryCount: 1 },
      ],
    });
    partition.finishStoring(true);
    expect(partition.acquire('b', 1n, [batch(0n, 3n)], limits, config, 0)).toEqual([{ firstOffset: 1n, lastOffset: 1n, deliveryCount: 2 }]);
  });

  test('if a request acknowledges records that another member has acquired, all acknowledgements in the request fail', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 1n)], limits, config, 0);
    partition.acquire('b', 2n, [batch(2n, 3n)], limits, config, 0);

    expect(() => partition.acknowledge('a', acknowledge(0n, 2n, accept), config, 0)).toThrow('has not locked all records');
    expect(partition.startOffset).toBe(0n);
  });

  test('a request cannot acknowledge a record twice', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 1n)], limits, config, 0);
    const twice = [...acknowledge(0n, 1n, accept), ...acknowledge(1n, 1n, release)];

    expect(() => partition.acknowledge('a', twice, config, 0)).toThrow('must be in order, and contain each offset once');

    partition.acknowledge('a', [...acknowledge(0n, 0n, accept), ...acknowledge(1n, 1n, accept)], config, 0);
    expect(partition.startOffset).toBe(2n);
  });

  test('a record becomes available again when its lock expires, unless the lock was renewed', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 1n)], limits, config, 0);
    partition.acknowledge('a', acknowledge(1n, 1n, renew), config, 20_000);

    partition.expireLocks(config, 30_000);
    store(partition);

    expect(partition.nextOffset(config)).toBe(0n);
    expect(partition.nextDeadline).toBe(50_000);
    expect(() => partition.acknowledge('a', acknowledge(0n, 0n, accept), config, 30_000)).toThrow('has not locked all records');
  });

  test.each([
    { deliveryCountLimit: 2, batchSize: 8, expected: [8, 8] },
    { deliveryCountLimit: 5, batchSize: 8, expected: [8, 8, 8, 4, 1, 1, 1, 1, 4, 1, 1, 1, 1] },
    { deliveryCountLimit: 5, batchSize: 1, expected: [8, 8, 8, 4, 1, 1, 1, 1, 4, 1, 1, 1, 1] },
    { deliveryCountLimit: 6, batchSize: 8, expected: [8, 8, 8, 4, 2, 1, 1, 2, 1, 1, 4, 2, 1, 1, 2, 1, 1] },
  ])(
    'as in Kafka, a failing batch of $batchSize is redelivered in smaller parts and archived after $deliveryCountLimit tries',
    ({ deliveryCountLimit, batchSize, expected }) => {
      const partition = newPartition();
      const limited = { ...config, deliveryCountLimit };
      const batches = Array.from({ length: 8 / batchSize }, (_, index) =>
        batch(BigInt(index * batchSize), BigInt((index + 1) * batchSize - 1)),
      );
      const sizes: number[] = [];
      while (partition.startOffset < 8n) {
        const acquired = partition.acquire('a', partition.startOffset, batches, limits, limited, 0);
        const [first, last] = [acquired[0]!.firstOffset, acquired.at(-1)!.lastOffset];
        sizes.push(Number(last - first) + 1);
        partition.acknowledge('a', acknowledge(first, last, release), limited, 0);
        store(partition);
      }

      expect(sizes).toEqual(expected);
    },
  );

  test('renewing a lock fails with INVALID_RECORD_STATE if the group forbids renewals', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 0n)], limits, config, 0);

    expect(() => partition.acknowledge('a', acknowledge(0n, 0n, renew), { ...config, mayRenew: false }, 0)).toThrow(
      expect.objectContaining({ errorName: 'INVALID_RECORD_STATE' }),
    );
  });

  test('a record is archived if every consumer that receives it crashes (KAFKA-19972)', () => {
    const partition = newPartition();
    const counts: number[] = [];
    while (partition.startOffset === 0n) {
      const [acquired] = partition.acquire('a', 0n, [batch(0n, 0n)], limits, config, 0);
      counts.push(acquired!.deliveryCount);
      partition.release('a', config);
      store(partition);
    }

    expect(counts).toEqual([1, 2, 3, 4, 5]);
  });

  test('a released record is delivered again only after its delivery count was stored', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 0n)], limits, config, 0);
    partition.acknowledge('a', acknowledge(0n, 0n, release), config, 0);
    const fetch = () => partition.acquire('b', 0n, [batch(0n, 0n)], limits, config, 0);

    expect(fetch()).toEqual([]);
    partition.takeUnsaved();
    expect(fetch()).toEqual([]);
    partition.finishStoring(true);
    expect(fetch()).toEqual([{ firstOffset: 0n, lastOffset: 0n, deliveryCount: 2 }]);
  });

  test('a member with an expired lock cannot acknowledge records that another member has completed, unless they were deleted', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 1n)], limits, config, 0);
    partition.expireLocks(config, 30_000);
    store(partition);
    partition.acquire('b', 0n, [batch(0n, 1n)], limits, config, 30_000);
    partition.acknowledge('b', acknowledge(0n, 1n, accept), config, 30_000);

    expect(() => partition.acknowledge('a', acknowledge(0n, 1n, reject), config, 30_000)).toThrow('has not locked all records');

    partition.removeBelow(10n);
    partition.acknowledge('a', acknowledge(0n, 1n, accept), config, 30_000);
  });

  test('with a dead-letter topic, a failed record is complete only after it is written there, even across a failover', () => {
    const withTopic = { ...config, hasDeadLetterTopic: true, deliveryCountLimit: 2 };
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 2n)], limits, withTopic, 0);
    partition.acknowledge('a', acknowledge(0n, 2n, reject, accept, release), withTopic, 0);
    expect(partition.deadLetters(withTopic)).toEqual([]);
    const first = partition.takeUnsaved()!;
    partition.finishStoring(true);
    partition.acquire('a', 2n, [batch(0n, 2n)], limits, withTopic, 0);
    partition.release('a', withTopic);
    const second = partition.takeUnsaved()!;
    partition.finishStoring(true);

    const letters = [
      { firstOffset: 0n, lastOffset: 0n, deliveryCount: 1, isRejected: true },
      { firstOffset: 2n, lastOffset: 2n, deliveryCount: 2, isRejected: false },
    ];
    expect(partition.startOffset).toBe(0n);
    expect(partition.deadLetters(withTopic)).toEqual(letters);
    const restored = new SharePartition({ startOffset: 0n, batches: mergeStoredBatches(first.batches, second.batches, 0n) });
    expect(restored.deadLetters(withTopic)).toEqual(letters);
    for (const { firstOffset, lastOffset } of letters) restored.archive(firstOffset, lastOffset);
    expect(restored.startOffset).toBe(3n);
  });

  test('transaction markers, and offsets that have no record, count as complete', () => {
    const partition = newPartition();

    const acquired = partition.acquire('a', 0n, [batch(3n, 4n), batch(5n, 5n, false), batch(6n, 6n)], limits, config, 0);
    partition.acknowledge('a', [...acknowledge(3n, 4n, accept), ...acknowledge(6n, 6n, accept)], config, 0);

    expect(acquired.map(({ firstOffset }) => firstOffset)).toEqual([3n, 6n]);
    expect(partition.startOffset).toBe(7n);
  });

  test('in strict mode, a member never gets more records than it has requested', () => {
    const acquired = newPartition().acquire('a', 0n, [batch(0n, 9n)], { maxRecords: 4, isStrict: true }, config, 0);

    expect(acquired).toEqual([{ firstOffset: 0n, lastOffset: 3n, deliveryCount: 1 }]);
  });

  test('no new records are delivered while too many are locked', () => {
    const partition = newPartition();
    const few = { ...config, maxRecordLocks: 10 };
    partition.acquire('a', 0n, [batch(0n, 9n)], limits, few, 0);

    expect(partition.nextOffset(few)).toBeUndefined();
    expect(partition.acquire('b', 10n, [batch(10n, 19n)], limits, few, 0)).toEqual([]);
  });

  test('after a failover, unacknowledged records are available again, even in the gaps between stored batches', () => {
    const restored = new SharePartition({
      startOffset: 5n,
      batches: [
        { firstOffset: 8n, lastOffset: 9n, state: 'acknowledged', deliveryCount: 1 },
        { firstOffset: 12n, lastOffset: 12n, state: 'available', deliveryCount: 2 },
      ],
    });

    const acquired = restored.acquire('a', 5n, [batch(0n, 20n)], limits, config, 0);

    expect(acquired).toEqual([
      { firstOffset: 5n, lastOffset: 7n, deliveryCount: 1 },
      { firstOffset: 10n, lastOffset: 11n, deliveryCount: 1 },
      { firstOffset: 12n, lastOffset: 12n, deliveryCount: 3 },
      { firstOffset: 13n, lastOffset: 20n, deliveryCount: 1 },
    ]);
  });

  test('after a failover, a batch that exceeds the lock limit is delivered only up to the last offset in the stored state', () => {
    const few = { ...config, maxRecordLocks: 10 };
    const restored = new SharePartition({
      startOffset: 0n,
      batches: [{ firstOffset: 1n, lastOffset: 10n, state: 'acknowledged', deliveryCount: 1 }],
    });
    const fetch = () => restored.acquire('a', restored.nextOffset(few)!, [batch(0n, 19n)], limits, few, 0);

    const known = fetch();
    restored.acknowledge('a', acknowledge(0n, 0n, accept), few, 0);

    expect(known).toEqual([{ firstOffset: 0n, lastOffset: 0n, deliveryCount: 1 }]);
    expect(fetch()).toEqual([{ firstOffset: 11n, lastOffset: 19n, deliveryCount: 1 }]);
  });

  test('records removed by compaction do not block a group that has reached its lock limit', () => {
    const few = { ...config, maxRecordLocks: 10 };
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 9n)], limits, few, 0);
    partition.acknowledge('a', acknowledge(0n, 9n, release), few, 0);
    store(partition);

    partition.acquire('a', partition.nextOffset(few)!, [batch(20n, 29n)], limits, few, 0);

    expect(partition.nextOffset(few)).toBe(10n);
  });

  test('changes that could not be stored are included in the next write', () => {
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 3n)], limits, config, 0);
    partition.acknowledge('a', acknowledge(1n, 1n, accept), config, 0);
    const failed = partition.takeUnsaved()!;
    expect(partition.takeUnsaved()).toBeUndefined();

    expect(failed.batches).toHaveLength(1);
    partition.finishStoring(false);
    partition.acknowledge('a', acknowledge(2n, 2n, accept), config, 0);

    expect(partition.takeUnsaved()!.batches).toEqual([{ firstOffset: 1n, lastOffset: 2n, state: 'acknowledged', deliveryCount: 1 }]);
  });

  test('whatever the members do, each record is delivered until it is acknowledged or archived, to one member at a time', async () => {
    const step = fc.record({
      member: fc.constantFrom('a', 'b', 'c'),
      action: fc.constantFrom('fetch', 'accept', 'release', 'reject', 'close', 'wait', 'failover'),
      count: fc.integer({ min: 1, max: 6 }),
    });
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 80 }), (steps) => {
        const end = 30n;
        let partition = newPartition();
        let stored = {
          startOffset: 0n,
          states: new Map<bigint, { state: 'available' | 'acknowledged' | 'archived'; deliveryCount: number }>(),
        };
        let now = 0;
        const holders = new Map<bigint, string>();
        const done = new Set<bigint>();
        const save = () => {
          const unsaved = partition.takeUnsaved();
          if (unsaved === undefined) return;
          partition.finishStoring(true);
          for (const { firstOffset, lastOffset, state, deliveryCount } of unsaved.batches)
            for (let offset = firstOffset; offset <= lastOffset; offset++)
              stored.states.set(offset, { state: state as 'available', deliveryCount });
          stored = { ...stored, startOffset: unsaved.startOffset };
        };
        const fetch = (member: string, maxRecords: number) => {
          const from = partition.nextOffset(config);
          if (from === undefined || from >= end) return;
          for (const { firstOffset, lastOffset } of partition.acquire(
            member,
            from,
            [batch(from - (from % 10n), end - 1n)],
            { maxRecords, isStrict: true },
            config,
            now,
          ))
            for (let offset = firstOffset; offset <= lastOffset; offset++) {
              expect(holders.has(offset)).toBe(false);
              expect(done.has(offset)).toBe(false);
              holders.set(offset, member);
            }
        };
        for (const { member, action, count } of steps) {
          const own = [...holders].filter(([, holder]) => holder === member).map(([offset]) => offset);
          if (action === 'fetch') fetch(member, count);
          else if (action === 'wait') {
            now += 30_000;
            partition.expireLocks(config, now);
            holders.clear();
          } else if (action === 'close') {
            partition.release(member, config);
            for (const offset of own) holders.delete(offset);
          } else if (action === 'failover') {
            partition = new SharePartition({
              startOffset: stored.startOffset,
              batches: [...stored.states]
                .filter(([offset]) => offset >= stored.startOffset)
                .map(([offset, state]) => ({ firstOffset: offset, lastOffset: offset, ...state })),
            });
            holders.clear();
          } else
            for (const offset of own.slice(0, count)) {
              partition.acknowledge(member, acknowledge(offset, offset, { accept, release, reject }[action]), config, now);
              holders.delete(offset);
              if (action !== 'release') done.add(offset);
            }
          save();
        }
        // All remaining records can still be delivered and accepted.
        now += 30_000;
        partition.expireLocks(config, now);
        for (let round = 0; round < 1_000 && partition.startOffset < end; round++) {
          store(partition);
          const from = partition.nextOffset(config)!;
          for (const acquired of partition.acquire('z', from, [batch(from, end - 1n)], limits, config, now))
            partition.acknowledge('z', acknowledge(acquired.firstOffset, acquired.lastOffset, accept), config, now);
        }
        expect(partition.startOffset).toBe(end);
      }),
    );
  });
});

describe('the backoff of released records', () => {
  const withBackoff: DeliveryConfig = { ...config, deliveryCountLimit: 10, retryBackoff: { initialMs: 1_000, maxMs: 5_000 } };
  const acquireFirst = (partition: SharePartition, now: number) => partition.acquire('a', 0n, [batch(0n, 0n)], limits, withBackoff, now);

  test('the retry backoff of a released record doubles with each delivery, up to the maximum', () => {
    const partition = newPartition();
    const waits: number[] = [];

    for (let now = 0; waits.length < 5;) {
      expect(acquireFirst(partition, now)).toHaveLength(1);
      partition.acknowledge('a', acknowledge(0n, 0n, release), withBackoff, now);
      store(partition);
      waits.push(partition.nextDeadline! - now);
      now = partition.nextDeadline!;
      expect(partition.expireLocks(withBackoff, now - 1)).toBe(false);
      expect(acquireFirst(partition, now - 1)).toEqual([]);
      expect(partition.expireLocks(withBackoff, now)).toBe(true);
    }

    expect(waits).toEqual([1_000, 2_000, 4_000, 5_000, 5_000]);
  });

  test.each([
    {
      after: 'a release with a delay of 0',
      end: (p) => p.acknowledge('a', [{ ...acknowledge(0n, 0n, release)[0]!, releaseDelayMs: 0 }], withBackoff, 0),
    },
    { after: 'an expired lock', end: (p) => p.expireLocks(withBackoff, 30_000) },
    { after: 'the end of a session', end: (p) => p.release('a', withBackoff) },
  ] as { after: string; end(partition: SharePartition): unknown }[])('a record does not wait after $after', ({ end }) => {
    const partition = newPartition();
    acquireFirst(partition, 0);

    end(partition);
    store(partition);

    expect(partition.nextOffset(withBackoff)).toBe(0n);
  });

  test.each([-2, 86_400_001])('a release delay of %i ms is invalid', (releaseDelayMs) => {
    const partition = newPartition();
    acquireFirst(partition, 0);

    expect(() => partition.acknowledge('a', [{ ...acknowledge(0n, 0n, release)[0]!, releaseDelayMs }], config, 0)).toThrow('must be 0 to');
  });

  test('records in retry backoff are stored as available, and count towards the lock limit', () => {
    const small = { ...withBackoff, maxRecordLocks: 10 };
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 9n)], limits, small, 0);

    partition.acknowledge('a', acknowledge(0n, 9n, release), small, 0);

    expect(partition.takeUnsaved()!.batches).toEqual([{ firstOffset: 0n, lastOffset: 9n, state: 'available', deliveryCount: 1 }]);
    partition.finishStoring(true);
    expect(partition.nextOffset(small)).toBeUndefined();
  });

  test('a record in retry backoff does not hold up more later records than the lock limit', () => {
    const small = { ...withBackoff, maxRecordLocks: 10 };
    const partition = newPartition();
    partition.acquire('a', 0n, [batch(0n, 0n)], limits, small, 0);
    partition.acknowledge('a', acknowledge(0n, 0n, release), small, 0);

    for (let offset = 1n; offset < 100n; offset++) {
      store(partition);
      expect(partition.nextOffset(small)).toBe(offset);
      partition.acquire('a', offset, [batch(offset, offset)], limits, small, 0);
      partition.acknowledge('a', acknowledge(offset, offset, accept), small, 0);
    }

    partition.expireLocks(small, 1_000_000);
    expect(partition.acquire('a', 0n, [batch(0n, 0n)], limits, small, 0)).toEqual([{ firstOffset: 0n, lastOffset: 0n, deliveryCount: 2 }]);
  });

  test('whatever the members do, a record is redelivered exactly when its retry backoff has ended, even after a failover', async () => {
    const step = fc.record({
      action: fc.constantFrom('release', 'release', 'pass', 'pass', 'reopen', 'failover'),
      delayMs: fc.constantFrom(-1, -1, 0, 300, 7_000),
      ms: fc.constantFrom(1, 299, 999, 1_000, 4_000),
      offset: fc.bigInt(0n, 5n),
    });
    const unlimited = { ...withBackoff, deliveryCountLimit: 1_000 };
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
        let partition = newPartition();
        let now = 0;
        const model = new Map<bigint, { deliveryCount: number; until: number }>();
        const backoffOf = (deliveryCount: number) => Math.min(5_000, 1_000 * 2 ** (deliveryCount - 1));
        for (const { action, delayMs, ms, offset } of steps) {
          if (action === 'pass') partition.expireLocks(unlimited, (now += ms));
          else if (action === 'release') {
            const { deliveryCount = 0, until = 0 } = model.get(offset) ?? {};
            const acquired = partition.acquire('a', offset, [batch(offset, offset)], limits, unlimited, now);
            expect(acquired).toHaveLength(until <= now ? 1 : 0);
            if (acquired.length === 0) continue;
            partition.acknowledge('a', [{ ...acknowledge(offset, offset, release)[0]!, releaseDelayMs: delayMs }], unlimited, now);
            store(partition);
            model.set(offset, { deliveryCount: deliveryCount + 1, until: now + (delayMs === -1 ? backoffOf(deliveryCount + 1) : delayMs) });
          } else {
            const known = action === 'reopen' ? partition.waits : undefined;
            const batches = [...model].map(([at, { deliveryCount }]) => ({ ...batch(at, at), state: 'available' as const, deliveryCount }));
            partition = new SharePartition({ startOffset: 0n, batches });
            partition.restoreWaits(known, unlimited, now);
            if (action === 'failover') for (const record of model.values()) record.until = now + backoffOf(record.deliveryCount);
          }
        }
      }),
    );
  });
});
