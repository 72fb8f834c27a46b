import { Bucket, findHole } from '#bucket';
import { type Platform, sleep } from '#platform';
import { batchesIn, buildRecordBatch } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { produce } from '#protocol/apis/produce.ts';
import { MemoryObjectStore } from '#simulated';
import type { SimulatedClient } from '../clients/simulated-client.ts';
import type { TopicPlan } from '../plan/plan.ts';
import { Violation } from '../violation.ts';
import type { Access, Deployment } from './deployment.ts';

const tieredTopic = 'archive';
export const topicNames = [tieredTopic, 'orders'];
const pauseMs = 150;

export function topicsOf(replicationFactor: number): TopicPlan[] {
  const tiered = { 'remote.storage.enable': 'true', 'local.retention.bytes': '1', 'segment.ms': '400' };
  return topicNames.map((name) => ({ name, partitions: 1, replicationFactor, configs: name === tieredTopic ? tiered : {} }));
}

export interface Acknowledged {
  readonly topic: string;
  readonly offset: bigint;
  readonly value: string;
  /** When the response has arrived, by the wall clock of the client. */
  readonly timeMs: number;
}

/** Writes to both topics until the client is stopped. */
export async function writeRecords(client: SimulatedClient, onAcknowledged: (record: Acknowledged) => void): Promise<void> {
  for (let count = 0; !client.isStopped; count++) {
    await sleep(client.clock, client.random.below(2 * pauseMs));
    const topic = client.chooseOne(topicNames);
    const found = await client.findTopic(topic);
    const leader = found?.partitions[0]?.leader;
    if (leader === undefined) continue;
    const value = `${client.name} ${count}`;
    const records = buildRecordBatch({ records: [{ value: value.padEnd(300) }], timestamp: client.clock.now() });
    const topicData = [{ topicId: found!.topicId, partitionData: [{ index: 0, records }] }];
    const response = await client.send(leader, produce, { transactionalId: null, acks: -1, timeoutMs: 2000, topicData });
    const result = response?.responses[0]?.partitionResponses[0];
    if (result?.errorCode === 'NONE') onAcknowledged({ topic, offset: result.baseOffset, value, timeMs: client.clock.now() });
  }
}

/** Describes the first of these records that the batches of a topic lack; undefined if they have all. */
export function findMissing(expected: readonly Acknowledged[], topic: string, batches: readonly Buffer[]): string | undefined {
  const records = [...batchesIn(Buffer.concat(batches))].flatMap((batch) => [...batch.records()]);
  const values = new Map(records.map(({ offset, value }) => [offset, String(value).trim()]));
  const missing = expected.find((record) => record.topic === topic && values.get(record.offset) !== record.value);
  return missing && `the record "${missing.value}" at offset ${missing.offset} of ${topic}`;
}

/** Reads both topics from their start, or from the first expected record. @returns the first record that the cluster does not serve */
export async function findUnserved(
  client: SimulatedClient,
  expected: readonly Acknowledged[],
  { fromStart = true } = {},
): Promise<string | undefined> {
  for (const topic of topicNames) {
    const { topicId, partitions: [{ leader } = { leader: undefined }] = [] } = (await client.findTopic(topic)) ?? {};
    const batches: Buffer[] = [];
    const first = fromStart ? undefined : expected.find((record) => record.topic === topic);
    for (let fetchOffset = first?.offset ?? 0n; leader !== undefined;) {
      const topics = [{ topicId: topicId!, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 1 << 20 }] }];
      const response = await client.send(leader, fetch, { maxWaitMs: 0, minBytes: 0, maxBytes: 1 << 20, topics });
      const records = response?.responses[0]?.partitions[0]?.records;
      if (!records?.length) break;
      batches.push(records);
      fetchOffset = [...batchesIn(records)].at(-1)!.lastOffset + 1n;
    }
    const missing = findMissing(expected, topic, batches);
    if (missing !== undefined) return missing;
  }
  return undefined;
}

/** The bucket as it is now, without faults and delays. */
export function snapshotOf({ server, key }: Access, platform: Platform): Bucket {
  const store = new MemoryObjectStore();
  for (const [name, bytes] of server.store.objects) store.objects.set(name, bytes);
  return new Bucket({ store, key }, platform);
}

/** Checks that a broker drops a tiered segment only if its own bucket and key give it these records (B10). */
export class DropChecker {
  readonly #platform: Platform;
  readonly #seen = new WeakMap<object, { readonly startOffset: bigint; readonly endOffset: bigint }>();

  constructor(platform: Platform) {
    this.#platform = platform;
  }

  async check({ running, successor }: Deployment): Promise<void> {
    for (const [host, { broker, access }] of [...running]) {
      const log = broker.partitions.replica(tieredTopic, 0)?.log;
      if (log === undefined) continue;
      const before = this.#seen.get(log);
      const { logStartOffset, logEndOffset } = log;
      this.#seen.set(log, { startOffset: logStartOffset, endOffset: logEndOffset });
      // A follower that is behind restarts its log where that of its leader starts.
      if (before === undefined || logStartOffset <= before.startOffset || logStartOffset > before.endOffset) continue;
      // A successor keeps what it has restored in a log of its own, and lets the log of a paused owner expire.
      const restored = successor?.restoredPoint?.partitions().find(({ topic }) => topic === tieredTopic);
      const isRestored = restored !== undefined && logStartOffset <= restored.endOffset;
      const bucket = snapshotOf(access, this.#platform);
      const dropped = { startOffset: before.startOffset, endOffset: logStartOffset };
      if (!(await hasRecords(bucket, isRestored ? undefined : broker.raft.clusterId!, dropped).catch(() => false)))
        throw new Violation(
          'B10',
          `${host} has dropped offsets ${dropped.startOffset} to ${logStartOffset}, which its bucket cannot give it`,
        );
    }
  }
}

/** @param clusterId undefined for the log of any cluster */
async function hasRecords(
  bucket: Bucket,
  clusterId: string | undefined,
  range: { startOffset: bigint; endOffset: bigint },
): Promise<boolean> {
  const logs = [...(await bucket.loadCatalog()).logs()].filter((each) => clusterId === undefined || each.clusterId === clusterId);
  const log = logs.findLast((each) => each.topic === tieredTopic && findHole(each, range) === undefined);
  const extents = log?.extents.filter(({ baseOffset, endOffset }) => endOffset > range.startOffset && baseOffset < range.endOffset);
  return extents !== undefined && (await bucket.readExtents(extents)).every((content) => Buffer.isBuffer(content));
}
