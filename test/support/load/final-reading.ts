import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaError } from '#protocol';
import type { History } from '../history/index.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { rethrowUnexpected } from './retry.ts';

/** Maximum time without a new record. */
const stallTimeoutMs = 120_000;

export interface FinalReadingOptions {
  readonly history: History;
  readonly topic: string;
  readonly partitions: number;
  /** A reading replaces the earlier one with the same number. Default: 1. */
  readonly reading?: number;
  /** True to read only the records after the last reading. */
  readonly isIncremental?: boolean;
  /** True after a restore. Otherwise, the reading waits for all offsets that clients have seen. */
  readonly mayBeTruncated?: boolean;
  /** Returns the part of a value that the producer has recorded. Default: all of it. */
  readonly nameOf?: (value: Buffer) => string;
}

/** Reads all partitions to their end, and records a final reading. @returns the partitions that could not be read */
export async function readLogs(client: KafkaClient, options: FinalReadingOptions): Promise<string[]> {
  const { history, topic, partitions, reading = 1, isIncremental, mayBeTruncated, nameOf } = options;
  const problems: string[] = [];
  let progressAt = performance.now();
  for (let partition = 0; partition < partitions; partition++) {
    const details = { process: `final-${reading}`, partition, finalReading: reading };
    // Stall only once, so that a loss in many partitions is reported in time.
    const seenEnd = mayBeTruncated || problems.length > 0 ? 0 : (history.seenEnds[partition] ?? 0);
    let offset = isIncremental ? (history.finalLogs.get(reading)?.[partition]?.length ?? 0) : 0;
    history.read({ ...details, requestedOffset: offset }, []);
    for (;;) {
      let why: unknown;
      try {
        const end = Number(await client.endOffset(topic, partition));
        // Wait for the seen offsets, because the high watermark may lag behind them after an election.
        if (offset >= end && end >= seenEnd) break;
        why = `the end offset is ${end}`;
        const { errorCode, records, highWatermark } = await client.fetchFrom(topic, { partition, offset: BigInt(offset) });
        if (errorCode !== 'NONE') throw new KafkaError(errorCode, `${why}, and the fetch got ${errorCode}`);
        if (records.length > 0) {
          const broker = client.partitionsOf(topic)[partition]?.leader;
          const named = nameOf === undefined ? records : records.map((record) => ({ offset: record.offset, value: nameOf(record.value!) }));
          history.read({ ...details, broker, requestedOffset: offset, highWatermark: Number(highWatermark) }, named);
          [offset, progressAt] = [Number(records.at(-1)!.offset) + 1, performance.now()];
          continue;
        }
      } catch (error) {
        rethrowUnexpected(error);
        why = error;
      }
      if (performance.now() - progressAt > stallTimeoutMs) {
        problems.push(`final reading ${reading} stopped at ${topic}-${partition}/${offset}, and clients have seen ${seenEnd}: ${why}`);
        break;
      }
      await sleep(100);
      await client.refresh().catch(rethrowUnexpected);
    }
  }
  return problems;
}
