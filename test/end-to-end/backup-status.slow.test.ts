/** Follows the state of a backup through an outage, a new controller and a lost object, everywhere that an operator can see it. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { BackupStatus } from '#admin';
import { defaultBucketLimits } from '#bucket';
import { runInProcess } from '#cli/testing-in-process.ts';
import { createClient } from '#http/client/index.ts';
import { ObjectStoreError } from '#platform';
import { MemoryObjectStore } from '#simulated';
import { BrokersInProcess } from '../support/brokers-in-process.ts';
import { eventually, http } from './cluster.ts';

class UnreliableStore extends MemoryObjectStore {
  isDown = false;

  override async put(...args: Parameters<MemoryObjectStore['put']>): Promise<void> {
    if (this.isDown) throw new ObjectStoreError('unavailable', 'the bucket is down');
    return super.put(...args);
  }
}

const store = new UnreliableStore();
let cluster: BrokersInProcess;
/** A broker that is not the first controller. */
let follower: number;

const get = (index: number, path: string) => http('GET', cluster.url(index, path));
const run = (...args: string[]) => runInProcess([...args, '-b', `localhost:${cluster.brokers[follower]!.port}`]);
const readStatus = async () => JSON.parse((await get(follower, '/v1/backup')).body) as BackupStatus;
const untilState = (expected: string) => eventually(readStatus, ({ state }) => state === expected);
const api = () => createClient(cluster.url(follower, ''));
const produce = (value: string) => api().writeRecords({ topic: 'orders', records: { value } });

async function readMetrics(index: number): Promise<Record<string, number>> {
  const lines = (await get(index, '/metrics')).body.matchAll(/^kafkalite_backup_(\S+) (\S+)$/gm);
  return Object.fromEntries(lines.map(([, name, value]) => [name, Number(value)]));
}

beforeAll(async () => {
  const properties = { 'bucket.upload.interval.ms': '100', 'bucket.stale.after.ms': '1500' };
  const limits = { ...defaultBucketLimits, mergeIntervalMs: 100, sweepIntervalMs: 100 };
  cluster = await BrokersInProcess.start(3, properties, { store, limits });
  follower = (cluster.controller + 1) % 3;
  await api().createTopic({ name: 'orders', partitions: 1, replicationFactor: 3 });
  await produce('paid');
}, 60_000);
afterAll(() => cluster?.[Symbol.asyncDispose]());

test('the backup of an idle cluster stays current, although its newest restore point grows old', async () => {
  const status = await eventually(readStatus, ({ state, latestPointMs }) => state === 'current' && latestPointMs! < Date.now() - 1700);

  expect(status).toMatchObject({ bucket: 'memory:', problem: null, damage: [], maxAgeMs: 1600 });
  expect(status.brokers).toEqual([1, 2, 3].map((id) => ({ id, pendingBytes: 0, diskFullInMs: null, problem: null })));
  const metrics = await readMetrics(cluster.controller);
  expect(metrics['age_seconds']).toBeLessThan(Date.now() / 1000 - status.latestPointMs! / 1000 - 0.1);
  expect(metrics['puts_total{purpose="backup"}']).toBeGreaterThan(2);
  expect(metrics).toMatchObject({
    stored_bytes: status.storedBytes,
    oldest_point_timestamp_seconds: expect.closeTo(status.oldestPointMs! / 1000),
  });
  expect(await readMetrics(follower)).toEqual({ enabled: 1, pending_bytes: 0 });
}, 40_000);

test('during an outage, each broker counts its backlog and warns, but stays ready', async () => {
  store.isDown = true;
  await produce('x'.repeat(50_000));

  const status = await untilState('stale');
  const readiness = await eventually(
    () => get(follower, '/readyz'),
    ({ body }) => body.includes('backup status'),
  );

  expect(status.problem).toBe('the bucket is down');
  for (const { pendingBytes } of status.brokers) expect(pendingBytes).toBeGreaterThan(50_000);
  expect(readiness.status).toBe(200);
  expect(await run('backup', 'status')).toMatchObject({ code: 7, output: expect.stringMatching(/Problem: +the bucket is down/) });
  expect((await run('backup', 'status', '--max-age=1h')).code).toBe(0);
  expect((await run('doctor')).output).toMatch(/fail +Backup: the backup is .* behind: the bucket is down/);
}, 40_000);

test('a new controller that cannot use the bucket still knows the restore points', async () => {
  const before = await readStatus();

  await cluster.brokers[cluster.controller]!.stop();

  const after = await eventually(readStatus, ({ problem, brokers }) => typeof problem === 'string' && brokers.length === 2);
  expect(after).toMatchObject({ state: 'stale', oldestPointMs: before.oldestPointMs, latestPointMs: before.latestPointMs });
  store.isDown = false;
  await untilState('current');
}, 40_000);

test('after a pack is lost, the backup is reported as damaged', async () => {
  const [pack] = [...store.objects].find(([name, { length }]) => name.startsWith('packs/') && length > 50_000)!;

  store.objects.delete(pack);

  expect((await untilState('damaged')).damage).toEqual([`memory:/${pack} is missing`]);
  expect(await run('backup', 'status')).toMatchObject({ code: 8, output: expect.stringContaining(pack) });
}, 40_000);
