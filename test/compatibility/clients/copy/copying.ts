/** Copies a topic between two clusters, interrupts the copy, and compares source and target with an independent client. */
import { spawn } from 'node:child_process';
import { createHash, type Hash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { Admin, FetchIsolationLevels } from '@platformatic/kafka';
import { Kafka, logLevel } from 'kafkajs';
import { mainFile } from '#cli/testing.ts';
import { KafkaClient } from '../../../support/kafka-client.ts';

const partitions = 6;
const recordsAtOnce = 5_000;
/** The timestamp of the first record. It is recent, so that retention does not delete the records. */
const firstTimestamp = Date.now() - 3_600_000;

function client(bootstrap: string): Kafka {
  return new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING });
}

/**
 * Creates a typical record: JSON or bytes, with or without key and headers, or a tombstone. Returns the same record whenever `index` is the
 * same.
 */
function recordOf(index: number) {
  const kind = index % 10;
  const id = `order-${(index * 7919) % 50_000}`;
  const json = JSON.stringify({
    id,
    amount: (index * 31) % 10_000,
    city: ['Köln', 'Zürich', 'Łódź'][index % 3],
    lines: [index, index + 1],
  });
  const digest = createHash('md5').update(String(index)).digest();
  return {
    partition: index % partitions,
    key: kind === 0 ? null : kind === 1 ? digest : kind === 2 ? '' : id,
    value: kind === 3 ? null : kind === 4 ? Buffer.concat([digest, digest]) : kind === 5 ? '' : json,
    timestamp: String(firstTimestamp + Math.floor(index / 3)),
    ...(kind % 3 === 0 ? { headers: { trace: digest, source: ['shop', 'web'], empty: '' } } : {}),
  };
}

/** Creates the topic and writes `count` records to it. */
export async function createTopicWithRecords(bootstrap: string, topic: string, count: number): Promise<void> {
  const admin = client(bootstrap).admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: partitions }], waitForLeaders: true });
  await admin.disconnect();
  const producer = client(bootstrap).producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  for (let from = 0; from < count; from += recordsAtOnce) {
    const messages = Array.from({ length: Math.min(recordsAtOnce, count - from) }, (_, index) => recordOf(from + index));
    await producer.send({ topic, messages, acks: -1 });
  }
  await producer.disconnect();
}

/** The number of records in each partition of a topic, and a checksum of these records in order. */
export interface TopicChecksum {
  readonly counts: number[];
  readonly checksums: string[];
}

/** Reads `count` committed records, and waits a little longer in case there are more. */
export async function checksumOfTopic(
  bootstrap: string,
  topic: string,
  count: number,
  forMs = Math.max(30_000, count / 5),
): Promise<TopicChecksum> {
  const hashes = Array.from({ length: partitions }, () => createHash('sha256'));
  const counts = hashes.map(() => 0);
  const consumer = client(bootstrap).consumer({ groupId: `reader-${topic}-${Date.now()}-${Math.random()}`, maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachBatchAutoResolve: true,
    eachBatch: async ({ batch }) => {
      for (const { key, value, headers, timestamp } of batch.messages) {
        const hash = hashes[batch.partition]!;
        counts[batch.partition]! += 1;
        hash.update(timestamp);
        part(hash, key);
        part(hash, value);
        for (const [name, given] of Object.entries(headers ?? {})) {
          part(hash, Buffer.from(name));
          for (const each of Array.isArray(given) ? given : [given]) part(hash, each === undefined ? null : Buffer.from(each));
        }
      }
    },
  });
  const deadline = Date.now() + forMs;
  while (counts.reduce((sum, each) => sum + each) < count) {
    if (Date.now() > deadline) break;
    await sleep(100);
  }
  await sleep(1_500);
  await consumer.disconnect();
  return { counts, checksums: hashes.map((hash) => hash.digest('hex')) };
}

function part(hash: Hash, bytes: Buffer | null): void {
  hash.update(bytes === null ? 'null' : `${bytes.length}:`);
  if (bytes !== null) hash.update(bytes);
}

/** Returns the sum of the end offsets of a topic's partitions, including records of open transactions. 0 if the topic does not exist. */
async function countOffsets(admin: Admin, topic: string): Promise<number> {
  const partitionRequests = Array.from({ length: partitions }, (_, partitionIndex) => ({ partitionIndex, timestamp: -1n }));
  try {
    const listed = await admin.listOffsets({
      topics: [{ name: topic, partitions: partitionRequests }],
      isolationLevel: FetchIsolationLevels.READ_UNCOMMITTED,
    });
    return listed.flatMap(({ partitions }) => partitions).reduce((sum, { offset }) => sum + Number(offset), 0);
  } catch {
    return 0;
  }
}

export type Way = 'topic copy' | 'consume | produce';
/** A consumer group whose offsets are copied too. */
const copiedGroup = 'billing';

/** Commits an offset in the middle of each partition for the group. */
export async function commitSomeOffsets(bootstrap: string, topic: string): Promise<void> {
  const admin = client(bootstrap).admin();
  await admin.connect();
  const offsets = Array.from({ length: partitions }, (_, partition) => ({ partition, offset: String(1_000 + partition * 37) }));
  await admin.setOffsets({ groupId: copiedGroup, topic, partitions: offsets });
  await admin.disconnect();
}

/** Returns the next record that the group will read in each partition. */
export async function nextRecordsOfGroup(bootstrap: string, topic: string): Promise<string[]> {
  const admin = client(bootstrap).admin();
  await admin.connect();
  const [committed] = await admin.fetchOffsets({ groupId: copiedGroup, topics: [topic] });
  await admin.disconnect();
  using reader = new KafkaClient(bootstrap);
  const next = committed!.partitions.toSorted((a, b) => a.partition - b.partition);
  return await Promise.all(
    next.map(async ({ partition, offset }) => {
      const [record] = (await reader.readCommitted(topic, partition, BigInt(offset))).records;
      return `${record?.key?.toString('hex')} ${record?.value?.toString('hex')} ${record?.timestamp}`;
    }),
  );
}

/** Builds the shell command that copies a topic. */
export function buildCopyCommand(way: Way, from: string, to: string, topic: string, as: string): string {
  const program = `"${process.execPath}" "${mainFile}"`;
  if (way === 'topic copy') return `exec ${program} topic copy ${topic} ${as} -b ${from} --to ${to} --groups ${copiedGroup}`;
  return `${program} consume ${topic} -e -o ndjson -b ${from} | ${program} produce ${as} -i ndjson --keep-partitions --resume=copy-of-${topic} -b ${to}`;
}

export interface Run {
  readonly ms: number;
  readonly how: number | NodeJS.Signals | null;
  readonly errorOutput: string;
}

/**
 * Runs a shell command that copies a topic. With `breakOff`, sends a signal to all processes of the command as soon as the end offsets of
 * the target topic have grown by `afterOffsets` in total.
 */
export async function copyAndInterrupt(
  command: string,
  target: { bootstrap: string; topic: string },
  breakOff?: { signal: 'SIGINT' | 'SIGKILL'; afterOffsets: number },
): Promise<Run> {
  const admin = new Admin({ clientId: 'copying', bootstrapBrokers: target.bootstrap.split(','), retries: 0, metadataMaxAge: 0 });
  const before = breakOff === undefined ? 0 : await countOffsets(admin, target.topic);
  const startedAt = performance.now();
  const child = spawn('sh', ['-c', command], { stdio: ['ignore', 'ignore', 'pipe'], detached: true });
  let errorOutput = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errorOutput += text));
  const ended = new Promise<Run>((resolve) =>
    child.on('close', (code, signal) => resolve({ ms: performance.now() - startedAt, how: code ?? signal, errorOutput })),
  );
  if (breakOff !== undefined) {
    while (child.exitCode === null && child.signalCode === null) {
      if ((await countOffsets(admin, target.topic)) - before >= breakOff.afterOffsets) break;
      await sleep(10);
    }
    try {
      process.kill(-child.pid!, breakOff.signal);
    } catch {
      // The command had already finished.
    }
  }
  await admin.close();
  return ended;
}
