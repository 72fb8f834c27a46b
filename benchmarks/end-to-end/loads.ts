/** The loads of an application on secure brokers. The client is franz-go, with default settings apart from lz4. */
import { globSync } from 'node:fs';
import { thirdParty } from '../../test/compatibility/clients/installed.ts';
import { runSuccessfully } from '../../test/support/processes.ts';
import { jsonRecord } from '../json-record.ts';
import { formatNumber } from '../statistics.ts';
import { createTopic } from '../topics.ts';
import { allowedPrefix, type SecureBrokers } from './secure-clusters.ts';

/** Records per second. On two cores, a cold Apache Kafka lags by a second at 2,000. */
export const deliveryRates = { busyDelivery: 1000, lightDelivery: 250 } as const;
export const deliverySeconds = 30;
export const transactionShape = { producers: 10, recordsPerTransaction: 5 } as const;

const topic = allowedPrefix;
const partitions = 100;
const minShareOfRate = 0.95;

/** The latencies are from the planned send time to the consumer. */
export interface Delivery {
  readonly rate: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly p999Ms: number;
  /** The highest latency of each second. */
  readonly worstMs: readonly number[];
  readonly rolledSegments: number;
  readonly deletedSegments: number;
}

export async function createApplicationTopic(cluster: SecureBrokers): Promise<void> {
  const configs = {
    'min.insync.replicas': '2',
    // Each replica rolls about once a minute. The jitter spreads the rolls over all rounds.
    'segment.ms': '120000',
    'segment.jitter.ms': '120000',
    // Retain by size, so that an idle cluster deletes nothing while the other one is measured.
    'retention.bytes': String(128 * 1024),
    'file.delete.delay.ms': '1000',
  };
  await createTopic(cluster, { name: topic, partitions, replicationFactor: 3, configs });
}

/** Produces at a fixed rate, while a consumer group reads. @throws if a record is lost or arrives twice */
export async function runDelivery(cluster: SecureBrokers, rate: number, seconds: number): Promise<Delivery> {
  const listSegments = () => new Set(globSync(`**/${topic}-*/*.log`, { cwd: cluster.directory }));
  const countMissing = (paths: Set<string>, from: Set<string>) => [...paths].filter((path) => !from.has(path)).length;
  const before = listSegments();
  const result = await runClient<Omit<Delivery, `${string}Segments`>>(cluster, seconds, { rate });
  const after = listSegments();
  return { ...result, rolledSegments: countMissing(after, before), deletedSegments: countMissing(before, after) };
}

/** Explains why a run does not count. Returns undefined if it counts. */
export function explainInvalidRun({ rate, rolledSegments, deletedSegments }: Delivery, plannedRate: number): string | undefined {
  if (rate < minShareOfRate * plannedRate) return `delivered only ${formatNumber(rate)} of ${formatNumber(plannedRate)} records/s`;
  if (rolledSegments === 0) return 'rolled no segment';
  return deletedSegments === 0 ? 'deleted no segment' : undefined;
}

/** @returns committed transactions per second */
export function runTransactions(cluster: SecureBrokers, seconds: number): Promise<{ rate: number }> {
  return runClient(cluster, seconds, transactionShape);
}

async function runClient<Result>({ bootstrap, login }: SecureBrokers, seconds: number, job: object): Promise<Result> {
  const values = Array.from({ length: 1000 }, (_, seed) => jsonRecord(seed, 1000));
  const input = JSON.stringify({ login: { ...login, brokers: bootstrap.split(',') }, topic, partitions, values, seconds, ...job });
  return JSON.parse(await runSuccessfully(thirdParty.franzBenchmark!, [], { input, timeoutMs: (seconds + 90) * 1000 })) as Result;
}
