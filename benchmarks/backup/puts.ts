import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Bucket } from '#bucket';
import { defaultBucketLimits } from '#bucket/limits.ts';
import { folders, numberOf, sequenceOfNumbered } from '#bucket/names.ts';
import { alterSettings } from '#client';
import { buildRecordBatch, KafkaError } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import { awaitLater } from '#util';
import type { ObjectServer } from '../../test/support/object-servers.ts';
import { createTopic } from '../topics.ts';
import { BackedUpBroker } from './backed-up-broker.ts';
import type { PutCase, PutRates } from './results.ts';

const topic = 'events';
const recordsPerRequest = 1000;
const requestIntervalMs = 2500;
/** Enough for a merge in the first interval, as in each later one. */
const earlyUploads = 6;

const tieredTopic = { 'remote.storage.enable': 'true', 'segment.ms': '2000', 'local.retention.ms': '1000' };

/**
 * Starts four brokers, which get the same records in different topics. They have little to do, so other measurements can run meanwhile.
 * @param countMs by default, one interval between merges
 * @returns `rates`, which resolves after that time
 */
export async function startCountingPuts(
  server: ObjectServer,
  cleanup: AsyncDisposableStack,
  countMs = defaultBucketLimits.mergeIntervalMs,
): Promise<{ readonly rates: Promise<Record<PutCase, PutRates>> }> {
  const start = async (name: PutCase, partitions: number) => {
    const broker = cleanup.use(await BackedUpBroker.start(server, name));
    const { bootstrap } = broker.processes;
    const topicId = await createTopic({ name, bootstrap }, { name: topic, partitions, configs: name === 'tiered' ? tieredTopic : {} });
    const send = prepareRequest(broker, topicId, partitions);
    await uploadQuickly(broker, send);
    return async () => [name, await count(name, broker, send, countMs)] as const;
  };
  const started = await Promise.allSettled([start('many', 1000), start('few', 10), start('tiered', 10), start('idle', 10)]);
  const counts = started.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value();
  });
  return { rates: awaitLater(Promise.all(counts).then((all) => Object.fromEntries(all) as Record<PutCase, PutRates>)) };
}

function prepareRequest({ clients }: BackedUpBroker, topicId: string, partitions: number): () => Promise<void> {
  const values = Array.from({ length: recordsPerRequest / partitions }, () => randomBytes(100));
  return async () => {
    const timestamp = BigInt(Date.now());
    const records = buildRecordBatch({ records: values.map((value) => ({ value, timestamp })) });
    const topicData = [{ name: topic, topicId, partitionData: Array.from({ length: partitions }, (_, index) => ({ index, records })) }];
    await clients.cluster.refresh([topic]);
    const { responses } = await clients.cluster.send(1, produce, { acks: -1, timeoutMs: 30_000, topicData });
    for (const { errorCode } of responses[0]!.partitionResponses) if (errorCode !== 'NONE') throw new KafkaError(errorCode);
  };
}

async function uploadQuickly(broker: BackedUpBroker, send: () => Promise<void>): Promise<void> {
  const setInterval = (ms: string | null) =>
    alterSettings(broker.clients.cluster, { kind: 'broker', name: '' }, { 'bucket.upload.interval.ms': ms });
  await setInterval('100');
  for (let upload = 0; upload < earlyUploads; upload++) {
    await send();
    await broker.waitForUpload(topic);
  }
  await setInterval(null);
  // The last short interval may still be running.
  await sleep(500);
}

async function count(name: PutCase, broker: BackedUpBroker, send: () => Promise<void>, countMs: number): Promise<PutRates> {
  const first = await broker.bucket.findHead();
  const startedAt = performance.now();
  for (let dueMs = requestIntervalMs; dueMs <= countMs; dueMs += requestIntervalMs) {
    if (name !== 'idle') await send();
    await sleep(Math.max(0, startedAt + dueMs - performance.now()));
  }
  const minutes = (performance.now() - startedAt) / 60_000;
  const { backup, merging, backupBytes } = await countObjects(broker.bucket, first, await broker.bucket.findHead());
  if (name === 'tiered') await broker.waitUntilTiered(topic);
  return { backup: backup / minutes, merging: merging / minutes, bytesPerSecond: backupBytes / minutes / 60 };
}

/** Counts the objects of a range of entries at the store. No name is written twice, and the first deletion is after ten minutes. */
async function countObjects(bucket: Bucket, after: number, last: number) {
  const counts = { backup: 0, merging: 0, backupBytes: 0 };
  // At this rate, every entry of the backup has a cut.
  const purposes = new Map<number | undefined, 'backup' | 'merging'>();
  for (let sequence = after + 1; sequence <= last; sequence++)
    purposes.set(sequence, (await bucket.readEntry(sequence)).hasCut ? 'backup' : 'merging');
  for (const folder of Object.values(folders)) {
    for await (const { name, bytes } of bucket.store.list(folder)) {
      const purpose = purposes.get(sequenceOfNumbered(name) ?? numberOf(name));
      if (purpose !== undefined) counts[purpose]++;
      if (purpose === 'backup') counts.backupBytes += bytes;
    }
  }
  return counts;
}
