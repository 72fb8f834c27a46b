import { beforeEach, expect, test } from 'vitest';
import { silentLogger } from '#platform';
import { buildRecordBatch } from '#protocol';
import { SimulatedWorld, simulatedPlatform } from '#simulated';
import type { PartitionLog } from '#storage';
import { CommitFeed } from './commit-feed.ts';

let world: SimulatedWorld;
let feed: CommitFeed;
let events: string[];

let bytes: Buffer;

/** A log with one record at offset 0, then 2,000 records in one batch, then one record. */
const log = Buffer.concat(
  [
    { baseOffset: 0n, count: 1 },
    { baseOffset: 1n, count: 2000 },
    { baseOffset: 2001n, count: 1 },
  ].map(({ baseOffset, count }) => buildRecordBatch({ baseOffset, records: Array.from({ length: count }, () => ({ value: 'x' })) })),
);

beforeEach(() => {
  world = new SimulatedWorld({ seed: 1 });
  events = [];
  bytes = log;
  const { clock } = simulatedPlatform(world, 'one');
  feed = new CommitFeed({
    log: { read: () => ({ records: bytes }) } as unknown as PartitionLog,
    position: 0n,
    clock,
    logger: silentLogger,
    failed: (error) => events.push(String(error)),
  });
  feed.add({
    *prepareCommit({ baseOffset }) {
      yield;
      events.push(`prepare ${baseOffset}`);
    },
    handleCommit: ({ baseOffset, records }) => events.push(`commit ${baseOffset} with ${records.length} records`),
    *prepareSnapshot({ endOffset, records }) {
      for (const _ of records) yield;
      events.push(`prepare snapshot up to ${endOffset}`);
    },
    handleSnapshot: ({ endOffset }) => events.push(`snapshot up to ${endOffset}`),
    handleLeaderChange: () => {},
  });
});

test('a large batch is delivered after the listener has prepared it, and all batches are delivered in log order', async () => {
  feed.push({ type: 'commit', upTo: 2002n });
  feed.run();
  expect(events).toEqual(['prepare 0', 'commit 0 with 1 records']);

  await world.run({ forMs: 100 });

  expect(events.slice(2)).toEqual(['prepare 1', 'commit 1 with 2000 records', 'prepare 2001', 'commit 2001 with 1 records']);
});

test('many small batches are delivered over several event loop iterations, unless a snapshot replaces them', async () => {
  const batches = Array.from({ length: 500 }, (_, index) => buildRecordBatch({ baseOffset: BigInt(index), records: [{ value: 'x' }] }));
  bytes = Buffer.concat(batches);
  feed.push({ type: 'commit', upTo: 500n });
  feed.run();
  expect(events.length).toBeLessThan(100);
  await world.run({ forMs: 2 });
  expect(events.length).toBeGreaterThan(100);

  feed.push({ type: 'snapshot', snapshot: { id: { endOffset: 499n, epoch: 1 }, lastContainedLogTimestamp: 0, voters: [], records: [] } });
  feed.push({ type: 'commit', upTo: 500n });
  await world.run({ forMs: 100 });

  expect(events).not.toContain('commit 498 with 1 records');
  expect(events.slice(-3)).toEqual(['snapshot up to 499', 'prepare 499', 'commit 499 with 1 records']);
});

test('a large batch is not delivered if a snapshot replaces the log while the listener prepares the batch', async () => {
  feed.push({ type: 'commit', upTo: 2002n });
  feed.run();

  feed.push({ type: 'snapshot', snapshot: { id: { endOffset: 5000n, epoch: 1 }, lastContainedLogTimestamp: 0, voters: [], records: [] } });
  await world.run({ forMs: 100 });

  expect(events.filter((event) => !event.startsWith('prepare'))).toEqual(['commit 0 with 1 records', 'snapshot up to 5000']);
});

test('a large snapshot is delivered after the listener has prepared it, and before the records after the snapshot', async () => {
  const records = Array.from({ length: 1_000 }, () => Buffer.from('x'));
  feed.push({ type: 'snapshot', snapshot: { id: { endOffset: 2001n, epoch: 1 }, lastContainedLogTimestamp: 0, voters: [], records } });
  feed.run();
  feed.push({ type: 'commit', upTo: 2002n });
  feed.run();
  expect(events).toEqual([]);

  await world.run({ forMs: 100 });

  expect(events).toEqual(['prepare snapshot up to 2001', 'snapshot up to 2001', 'prepare 2001', 'commit 2001 with 1 records']);
});

test('a closed feed does not deliver a snapshot that the listener was preparing', async () => {
  const records = Array.from({ length: 1_000 }, () => Buffer.from('x'));
  feed.push({ type: 'snapshot', snapshot: { id: { endOffset: 5000n, epoch: 1 }, lastContainedLogTimestamp: 0, voters: [], records } });
  feed.run();

  feed.close();
  await world.run({ forMs: 100 });

  expect(events).toEqual(['prepare snapshot up to 5000']);
});
