import { mkdtempSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { folders } from '#bucket/names.ts';
import type { Address } from '#platform';
import type { ObjectServer } from '../../test/support/object-servers.ts';
import { runSuccessfully } from '../../test/support/processes.ts';
import { firstAddressOf } from '../benchmarked-clusters.ts';
import { LoadConnection } from '../load/connection.ts';
import { runLoad } from '../load/generator.ts';
import { createLoadTopic, prepareSessions } from '../load/loads.ts';
import { consumerSession } from '../load/sessions.ts';
import { flushPageCache } from '../page-cache.ts';
import { freshBundle } from '../program.ts';
import { BackedUpBroker } from './backed-up-broker.ts';
import type { BackupResults, ReadRound } from './results.ts';

const parallelDownloads = 4;

/** Fills a tiered topic, and reads its packs in four ways. @param size.megabytes more than twice the broker's cache of tiered records */
export async function measureReads(server: ObjectServer, size: { megabytes: number; rounds: number }): Promise<BackupResults['reads']> {
  await using broker = await BackedUpBroker.start(server, 'reads');
  const { bucket, processes } = broker;
  const configs = { 'remote.storage.enable': 'true', 'segment.bytes': String(8 * 2 ** 20), 'local.retention.ms': '1000' };
  const topic = await createLoadTopic(processes.bootstrap, { configs });
  const writers = await prepareSessions('large', processes.bootstrap, topic);
  for (let mb = 0; mb < size.megabytes;) mb += (await runLoad(writers, [], 0.5)).mbPerSecond * 0.5;
  await broker.waitForUpload(topic);
  await broker.waitUntilTiered(topic);

  const packs = await Array.fromAsync(bucket.store.list(folders.packs));
  const megabytes = packs.reduce((sum, { bytes }) => sum + bytes, 0) / 1e6;
  const download = (keep: (name: string, content: Buffer) => unknown) =>
    bucket.clock.scheduler.forEach(packs, async ({ name }) => void (await keep(name, await bucket.store.get(name))), {
      parallel: parallelDownloads,
    });
  const restore = (directory: string) =>
    runSuccessfully(process.execPath, [freshBundle(), 'restore', `--bucket=${bucket.store.location}`, '--count=1', `--data=${directory}`], {
      env: server.environment,
      timeoutMs: 300_000,
    });
  const ends = await broker.findEndOffsets(topic);
  const consume = () =>
    Promise.all(ends.map((end, partition) => readPartition(firstAddressOf(processes.bootstrap), topic, partition, end)));
  const rounds: ReadRound[] = [];
  while (rounds.length < size.rounds)
    rounds.push({
      downloadToFiles: megabytes / (await secondsOf((to) => download((name, content) => writeFile(join(to, basename(name)), content)))),
      restore: megabytes / (await secondsOf(restore)),
      downloadToMemory: megabytes / (await secondsOf(() => download(() => {}))),
      coldRead: megabytes / (await secondsOf(consume)),
    });
  return { megabytes, rounds };
}

async function readPartition(address: Address, topic: string, partition: number, endOffset: bigint): Promise<void> {
  const session = consumerSession(address, topic, partition, 'tail');
  const connection = await LoadConnection.open(address);
  try {
    for (const totals = { operations: 0, bytes: 0 }; totals.operations < endOffset;)
      session.check(await connection.exchange(session.next()), totals);
  } finally {
    connection.close();
  }
}

/** Times work that may write to an empty directory. */
async function secondsOf(work: (directory: string) => Promise<unknown>): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'kafka-lite-download-'));
  try {
    await flushPageCache();
    const startedAt = performance.now();
    await work(directory);
    return (performance.now() - startedAt) / 1000;
  } finally {
    rmSync(directory, { recursive: true });
  }
}
