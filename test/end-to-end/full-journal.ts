import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { buildRecordBatch } from '#protocol';
import { ownFiles } from '#storage/format/own-files.ts';
import { FrameBuilder } from '#storage/journal/frame.ts';
import type { BrokerProcesses } from '../support/broker-processes.ts';
import { KafkaClient } from '../support/kafka-client.ts';
import { until } from '../support/until.ts';

const frameBytes = 1024 * 1024;
/** Position of the leader epoch in a record batch. The base offset is at position 0. The CRC covers neither. */
const leaderEpochAt = 12;

export interface FullJournalOptions {
  readonly topic: string;
  readonly partitions: number;
  /** Size of the only record of each batch. */
  readonly valueBytes: number;
  /** Size of each of the two journal files. */
  readonly fileBytes: number;
}

/**
 * Creates a topic on a single broker, kills the broker, and fills both journal files with records that the log files lack. A power failure
 * leaves this state if the disk was too slow to write the log files.
 * @returns the log end offset of each partition after the replay
 */
export async function crashWithFullJournal(cluster: BrokerProcesses, options: FullJournalOptions): Promise<bigint[]> {
  const { topic, partitions, valueBytes, fileBytes } = options;
  const records = buildRecordBatch({ records: [{ value: Buffer.alloc(valueBytes, 'x') }], timestamp: Date.now() });
  using client = new KafkaClient(cluster.bootstrap);
  assert.equal(await client.createTopic(topic, partitions), 'NONE');
  await client.refresh();
  const first = () => buildRecordBatch({ records: [{ value: 'first' }], timestamp: Date.now() });
  const ends = await Promise.all(
    client.partitionsOf(topic).map(async ({ partition }) => {
      assert.equal((await client.produce(topic, partition, first())).errorCode, 'NONE');
      return 1n;
    }),
  );
  // Wait until the first records are in the log files. They are acknowledged from the journal, which is replaced below.
  const logFileOf = (partition: number) => join(cluster.dataDirectoryOf(1), `${topic}-${partition}`, `${'0'.repeat(20)}.log`);
  await until(() => ends.every((_, partition) => statSync(logFileOf(partition), { throwIfNoEntry: false })?.size));
  await cluster.kill(1);

  const topicId = readFileSync(join(cluster.dataDirectoryOf(1), `${topic}-0`, 'partition.metadata'), 'utf8')
    .split('topic_id: ')[1]!
    .split('\n')[0]!;
  const frame = new FrameBuilder();
  records.writeInt32BE(0, leaderEpochAt);
  let [sequence, partition] = [1, 0];
  for (const name of ownFiles.journal) {
    const file = openSync(join(cluster.dataDirectoryOf(1), name), 'w');
    for (let size = 0; size + frame.sizeWith(records.length) <= fileBytes;) {
      do {
        const from = ends[partition]!++;
        records.writeBigInt64BE(from);
        frame.add({ topicId, partition, from, to: from + 1n, records });
        partition = (partition + 1) % partitions;
      } while (frame.sizeWith(records.length) <= Math.min(frameBytes, fileBytes - size));
      size += writeSync(file, frame.finish(sequence++));
    }
    closeSync(file);
  }
  return ends;
}
