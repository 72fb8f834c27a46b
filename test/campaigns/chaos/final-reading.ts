import type { Random } from '#platform';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import { KafkaClient } from '../../support/kafka-client.ts';
import { removePadding, sleep } from './workload/context.ts';
import { readOverHttp } from './workload/http-reader.ts';
import type { Context } from './workload/index.ts';

const retryIntervalMs = 100;

/**
 * Waits until every partition has a leader and all its replicas are in sync.
 * @returns the duration in milliseconds, or a description of the partitions that are not in sync
 */
export async function waitUntilInSync(
  context: Pick<Context, 'cluster' | 'topic' | 'partitions'>,
  timeoutMs: number,
): Promise<number | string> {
  const client = new KafkaClient(context.cluster.bootstrap, 3_000);
  const start = performance.now();
  try {
    for (;;) {
      await client.refresh().catch(rethrowUnexpectedError);
      const states = client.partitionsOf(context.topic);
      const missing = states.filter(({ leader, isr, replicas }) => leader < 0 || isr.length < replicas.length);
      if (missing.length === 0 && states.length === context.partitions) return performance.now() - start;
      if (performance.now() - start > timeoutMs) {
        const each = missing.map(
          ({ partition, leader, isr, replicas }) => `partition ${partition}: leader ${leader}, ISR [${isr}] of [${replicas}]`,
        );
        return states.length === 0 ? 'no broker returned metadata for the topic' : each.join('; ');
      }
      await sleep(retryIntervalMs);
    }
  } finally {
    client.close();
  }
}

/**
 * Reads all records of all partitions at the end of the run, and adds them to the history. A run ends with several such readings, and
 * `number` identifies this one in the history.
 * @returns descriptions of partitions that could not be read
 */
export async function readAllPartitions(context: Omit<Context, 'random'>, number: number, timeoutMs: number): Promise<string[]> {
  const { cluster, history, topic, partitions, seenEndOffsets: ends } = context;
  const client = new KafkaClient(cluster.bootstrap, 5_000);
  const deadline = performance.now() + timeoutMs;
  const problems: string[] = [];
  try {
    for (let partition = 0; partition < partitions; partition++) {
      let requestedOffset = 0;
      let why: unknown = 'the high watermark stayed below the known end';
      for (;;) {
        const progress = await readOn(partition, requestedOffset).catch((error: unknown) => {
          rethrowUnexpectedError(error);
          why = error;
          return undefined;
        });
        if (progress === 'end') break;
        if (progress !== undefined) {
          requestedOffset = progress;
          continue;
        }
        if (performance.now() > deadline) {
          problems.push(
            `final reading ${number} stopped at ${partition}/${requestedOffset}, but the end offset is at least ${ends[partition] ?? 0}: ${why}`,
          );
          break;
        }
        await sleep(retryIntervalMs);
        await client.refresh().catch(rethrowUnexpectedError);
      }
    }
  } finally {
    client.close();
  }
  return problems;

  async function readOn(partition: number, requestedOffset: number): Promise<number | 'end' | undefined> {
    const invokedAt = history.now();
    const end = Number(await client.endOffset(topic, partition));
    // After a leader election, the high watermark may still be below offsets that clients have already seen. Retry until it has caught up.
    if (requestedOffset >= end) return end >= (ends[partition] ?? 0) ? 'end' : undefined;
    const { errorCode, records, highWatermark } = await client.fetchFrom(topic, { partition, offset: BigInt(requestedOffset) });
    if (errorCode !== 'NONE') throw new KafkaError(errorCode, `fetch of ${topic}-${partition} at ${requestedOffset}`);
    if (records.length === 0) return undefined;
    const broker = client.partitionsOf(topic)[partition]!.leader;
    const read = records.map(({ offset, value }) => ({ offset: Number(offset), value: removePadding(value?.toString() ?? '') }));
    const process = `final-${number}`;
    history.read({
      process,
      broker,
      partition,
      requestedOffset,
      invokedAt,
      records: read,
      highWatermark: Number(highWatermark),
      finalReading: number,
    });
    return read.at(-1)!.offset + 1;
  }
}

/**
 * Reads random offsets through the HTTP API of each broker.
 * @returns descriptions of offsets that a broker did not return
 */
export async function readSamplesOverHttp(context: Omit<Context, 'random'>, random: Random, count: number): Promise<string[]> {
  const { cluster, history, partitions, seenEndOffsets: ends } = context;
  const problems: string[] = [];
  for (const broker of cluster.ids) {
    for (let i = 0; i < count; i++) {
      const partition = random.below(partitions);
      if ((ends[partition] ?? 0) === 0) continue;
      const requestedOffset = random.below(ends[partition]!);
      const invokedAt = history.now();
      const value = await readOverHttp(context, broker, partition, requestedOffset);
      if (value === undefined) {
        problems.push(`broker ${broker} does not return ${partition}/${requestedOffset} over HTTP`);
        continue;
      }
      history.read({
        process: 'final-http',
        broker,
        partition,
        requestedOffset,
        invokedAt,
        records: [{ offset: requestedOffset, value: removePadding(value) }],
      });
    }
  }
  return problems;
}

function rethrowUnexpectedError(error: unknown): void {
  if (!(error instanceof NetworkError) && !(error instanceof KafkaError)) throw error;
}
