import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { nodePlatform, silentLogger } from '#platform';
import { buildRecordBatch } from '#protocol';
import { LogDirectory } from '#storage';
import { BrokersInProcess } from '../support/brokers-in-process.ts';
import { EventLoopTicks } from '../support/event-loop-ticks.ts';

const count = 5000;
const partitions = Array.from({ length: count }, (_, index) => index);
const topicId = 'dGhlLW9yZGVycy10b3BpYw';
/**
 * Maximum CPU time of one turn of the event loop. The limit leaves enough time for garbage collection and for code that V8 has not
 * optimized yet. A loop over all partitions in one turn would exceed the limit.
 */
const longestTickMs = 150;

test('the event loop is never blocked for long while 5,000 partitions are created, closed, loaded and deleted', async () => {
  const path = mkdtempSync(join(tmpdir(), 'many-partitions-'));
  const platform = { ...nodePlatform(), log: silentLogger };
  const ticks = new EventLoopTicks();
  const longest: Record<string, number> = {};
  const measure = async <Result>(name: string, act: () => Promise<Result>): Promise<Result> => {
    ticks.start();
    const result = await act();
    longest[name] = ticks.stop();
    return result;
  };
  const forEach = (act: (partition: number) => Promise<unknown>) => platform.clock.scheduler.forEach(partitions, act);
  try {
    const first = await LogDirectory.open({ platform, path });
    const create = async (partition: number) => {
      const log = await first.createPartition('many', partition, topicId);
      log.append(buildRecordBatch({ records: [{ value: Buffer.from('a') }] }), { leaderEpoch: 1, origin: 'client' });
    };
    await measure('create', () => forEach(create));
    await measure('close', () => first.close());
    const second = await measure('load', () => LogDirectory.open({ platform, path }));
    expect(second.partitions()).toHaveLength(count);
    second.halt();
    const third = await measure('load after a crash', () => LogDirectory.open({ platform, path }));
    await measure('delete', () => forEach((partition) => third.deletePartition('many', partition)));
    await third.close();
  } finally {
    rmSync(path, { recursive: true });
  }

  expect(Object.entries(longest).filter(([, ms]) => ms > longestTickMs)).toEqual([]);
}, 600_000);

/**
 * Maximum CPU time of one turn of the event loop in the controller. This limit is higher, because the controller encodes, decodes and
 * applies all metadata records of a new topic in one turn.
 */
const longestControllerTickMs = 1000;

test('the event loop is never blocked for long while a broker creates a topic with 5,000 partitions', async () => {
  await using cluster = await BrokersInProcess.start(1);
  const ask = async (method: string, path: string, body?: unknown) =>
    (await fetch(cluster.url(0, path), { method, ...(body !== undefined && { body: JSON.stringify(body) }) })).status;
  const ticks = new EventLoopTicks();

  ticks.start();
  const created = await ask('POST', '/create-topic', { topic: 'many', partitions: count });
  const longest = ticks.stop();

  expect(created).toBe(200);
  expect(longest).toBeLessThan(longestControllerTickMs);
}, 600_000);
