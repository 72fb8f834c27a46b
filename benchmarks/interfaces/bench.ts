import { BrokerProcesses } from '../../test/support/broker-processes.ts';
import { jsonRecord } from '../json-record.ts';
import { freshBundle } from '../program.ts';
import { readProcessUsage } from '../usage.ts';
import type { Round } from './results.ts';

/** How much a comparison measures. */
export interface Size {
  readonly rounds: number;
  /** Factor for the durations and the amounts of data. */
  readonly scale: number;
}

/** Measures both sides in turns, so that other programs disturb them alike. A first round warms up, and is left out. */
export async function measureInTurns({ rounds }: Size, cost: () => Promise<number>, reference: () => Promise<number>): Promise<Round[]> {
  const results: Round[] = [];
  while (results.length <= rounds) results.push({ reference: await reference(), cost: await cost() });
  return results.slice(1);
}

/** Returns the CPU time of a process per operation, in microseconds. @param work returns the number of its operations */
export async function cpuUsPerOperation(pid: number, work: () => Promise<number>): Promise<number> {
  const before = readProcessUsage([pid]).cpuSeconds;
  const operations = await work();
  return ((readProcessUsage([pid]).cpuSeconds - before) * 1e6) / operations;
}

/** Starts brokers from a fresh bundle. */
export function startBrokers(count = 1): Promise<BrokerProcesses> {
  return BrokerProcesses.start(count, { program: freshBundle() });
}

/** Sends a request to broker 1, and returns the body of the response. With a body, it is a POST. @throws if the status is an error */
export async function request(
  brokers: BrokerProcesses,
  path: string,
  body?: string,
  headers: Record<string, string> = {},
): Promise<string> {
  const post = body === undefined ? {} : { method: 'POST', body, headers: { 'content-type': 'application/json', ...headers } };
  const response = await fetch(new URL(path, brokers.url(1)), { headers, ...post });
  const text = await response.text();
  if (!response.ok) throw new Error(`${path} failed with status ${response.status}: ${text}`);
  return text;
}

/** The value of a record: 100 bytes of JSON. */
export function recordValue(index: number): string {
  return jsonRecord(index, 100).trimEnd();
}

/** The records of a topic. Their timestamps alternate between the partitions, as those of keyed records do. */
export interface TopicShape {
  readonly partitions: number;
  readonly batchesPerPartition?: number;
  readonly recordsPerBatch?: number;
}

/** Creates a topic, and writes its records. */
export async function createTopic(brokers: BrokerProcesses, name: string, shape: TopicShape): Promise<void> {
  const { partitions, batchesPerPartition = 0, recordsPerBatch = 0 } = shape;
  await request(brokers, '/v1/topics', JSON.stringify({ name, partitions }));
  const startMs = Date.now() - partitions * batchesPerPartition * recordsPerBatch;
  const writeBatch = (partition: number, baseOffset: number) => {
    const records = Array.from({ length: recordsPerBatch }, (_, offsetDelta) => {
      const index = (baseOffset + offsetDelta) * partitions + partition;
      return `{"partition":${partition},"timestamp":${startMs + index},"value":${recordValue(index)}}`;
    });
    return request(brokers, `/v1/topics/${name}/records`, `[${records}]`);
  };
  for (let batch = 0; batch < batchesPerPartition; batch++)
    await Promise.all(Array.from({ length: partitions }, (_, partition) => writeBatch(partition, batch * recordsPerBatch)));
}

/** @throws if a response does not have this number of records */
export function checkRecordCount(actual: number, expected: number): void {
  if (actual !== expected) throw new Error(`expected ${expected} records, but received ${actual}`);
}
