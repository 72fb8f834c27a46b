import { beforeAll, describe, expect, test } from 'vitest';
import { NodeDisk } from '#platform';
import { batchesIn } from '#protocol';
import { stampProducerSnapshot } from '../format/producer-snapshot.ts';
import { defaultLogConfig, LogDirectory, type PartitionLog, readMetaProperties } from '../index.ts';
import { readBatches, startWorld, type World } from '../testing.ts';

const kafkaDataDirectory = 'test/compatibility/golden/kafka-partition';
const partitionFiles = `${kafkaDataDirectory}/golden-0`;
const config = { ...defaultLogConfig, indexIntervalBytes: 1024, retentionMs: -1 };

/** Copies a data directory of Apache Kafka to a simulated disk. Skips the files for which `leaveOut` returns true. */
async function copyKafkaDirectory(leaveOut: (name: string) => boolean = () => false): Promise<World> {
  const world = startWorld();
  const host = new NodeDisk();
  for (const [from, to] of [
    [kafkaDataDirectory, '/data'],
    [partitionFiles, '/data/golden-0'],
  ] as const) {
    world.disk.makeDirectory(to);
    for (const name of host.list(from)) {
      if (host.stat(`${from}/${name}`)?.kind === 'file' && !leaveOut(name))
        await world.disk.replace(`${to}/${name}`, host.readFile(`${from}/${name}`));
    }
  }
  return world;
}

function open(world: World): Promise<LogDirectory> {
  return LogDirectory.open({ platform: world, path: '/data', config });
}

/** Describes each batch of a log in one line, in the format of the expected output (batches.txt). */
async function describeBatches(log: PartitionLog): Promise<string[]> {
  const lines: string[] = [];
  for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
    for (const batch of batchesIn(await readBatches(log, offset, 10_000, log.logEndOffset))) {
      const { baseOffset, lastOffset, baseSequence, producerId, producerEpoch, isControl, maxTimestamp, sizeInBytes, compression, crc } =
        batch;
      lines.push(
        [baseOffset, lastOffset, baseSequence, producerId, producerEpoch, isControl, maxTimestamp, sizeInBytes, compression, crc].join(' '),
      );
      expect([...batch.records()]).toHaveLength(batch.recordCount);
      offset = lastOffset + 1n;
    }
  }
  return lines;
}

const expectedProducers = [
  { producerId: 0n, producerEpoch: 0, coordinatorEpoch: -1, currentTxnFirstOffset: -1n, lastTimestamp: 1795366404634n },
  { producerId: 1n, producerEpoch: 0, coordinatorEpoch: -1, currentTxnFirstOffset: -1n, lastTimestamp: 1795366407490n },
  { producerId: 2n, producerEpoch: 4, coordinatorEpoch: 0, currentTxnFirstOffset: -1n, lastTimestamp: 1795366410740n },
];

describe('a data directory that Apache Kafka wrote', () => {
  let expected: string[];

  beforeAll(() => {
    expected = new NodeDisk().readFile(`${kafkaDataDirectory}/batches.txt`).toString('utf8').trim().split('\n');
  });

  test('a data directory that Kafka wrote is opened with the same batches, producer states, leader epochs and offsets as in Kafka', async () => {
    const world = await copyKafkaDirectory();
    expect(readMetaProperties(world.disk, '/data')).toEqual({
      clusterId: 'oUohu7IoRUqt4XLMfOEuOw',
      nodeId: 1,
      directoryId: 'Lh1EJPLq8SPAIyW0Fezucg',
    });

    const directory = await open(world);

    const log = directory.partition('golden', 0)!;
    expect(directory.lastCleanShutdown).toEqual({ brokerEpoch: 12n });
    expect([log.logStartOffset, log.logEndOffset, log.highWatermark]).toEqual([0n, 804n, 804n]);
    expect(log.epochs.entries).toEqual([{ epoch: 0, startOffset: 0n }]);
    expect(await describeBatches(log)).toEqual(expected);
    expect(log.producers.all).toMatchObject(expectedProducers);
    expect(log.producers.all[0]!.batches.at(-1)).toEqual({
      lastSequence: 299,
      lastOffset: 299n,
      leaderEpoch: 0,
      offsetDelta: 4,
      timestamp: 1795366404634n,
    });
  });

  test("Kafka's data directory can be recovered without its indexes, producer snapshots and checkpoints", async () => {
    const world = await copyKafkaDirectory((name) => !name.endsWith('.log') && name !== 'partition.metadata' && name !== 'meta.properties');

    const directory = await open(world);

    const log = directory.partition('golden', 0)!;
    expect(directory.lastCleanShutdown).toBeUndefined();
    expect(log.epochs.entries).toEqual([{ epoch: 0, startOffset: 0n }]);
    expect(await describeBatches(log)).toEqual(expected);
    expect(log.producers.all).toMatchObject(expectedProducers);
  });

  test("rebuilt indexes, producer snapshots and checkpoints equal Kafka's, except for the topic id and epoch added to snapshots", async () => {
    const world = await copyKafkaDirectory((name) => !name.endsWith('.log') && name !== 'partition.metadata');
    const directory = await open(world);

    await directory.close();

    const host = new NodeDisk();
    const derived = host.list(partitionFiles).filter((name) => /index$|804.snapshot$|epoch-checkpoint$/.test(name));
    expect(derived).toHaveLength(10);
    for (const name of derived) {
      const ofKafka = host.readFile(`${partitionFiles}/${name}`);
      const stamp = { topicId: directory.partition('golden', 0)!.topicId, epoch: 0 };
      const bytes = name.endsWith('.snapshot') ? stampProducerSnapshot(ofKafka, stamp) : ofKafka;
      expect(world.disk.readFile(`/data/golden-0/${name}`).toString('hex'), name).toBe(bytes.toString('hex'));
    }
  });

  test.each([
    { firstEpochStart: 213, isStartGuessed: false },
    { firstEpochStart: 0, isStartGuessed: true },
  ])("after Kafka's retention, the log start offset is a guess only if the leader epochs start earlier ($firstEpochStart)", async (row) => {
    const world = await copyKafkaDirectory((name) => name.startsWith('00000000000000000000.'));
    await world.disk.replace('/data/golden-0/leader-epoch-checkpoint', Buffer.from(`0\n1\n0 ${row.firstEpochStart}\n`));

    const log = (await open(world)).partition('golden', 0)!;

    expect([log.logStartOffset, log.logEndOffset, log.isStartGuessed]).toEqual([213n, 804n, row.isStartGuessed]);
  });

  test("ListOffsets by timestamp finds records in Kafka's data directory", async () => {
    const log = (await open(await copyKafkaDirectory())).partition('golden', 0)!;

    const newest = await log.reader.offsetOfMaxTimestamp();
    const first = await log.reader.offsetForTimestamp(0n);
    const found = await log.reader.offsetForTimestamp(1795366404634n);

    expect(newest).toEqual({ offset: 803n, timestamp: 1795366410740n, leaderEpoch: 0 });
    expect(first?.offset).toBe(0n);
    expect(found?.timestamp).toBeGreaterThanOrEqual(1795366404634n);
    expect(found?.offset).toBeGreaterThan(294n);
    expect(await log.reader.offsetForTimestamp(1795366410741n)).toBeUndefined();
  });
});
