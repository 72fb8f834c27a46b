import { expect, test } from 'vitest';
import { encodeRecord, initialMetadataVersion } from '#metadata';
import { configRecord, createUuid, topicRecords } from '#metadata/testing.ts';
import { buildRecordBatch } from '#protocol';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { SimulatedWorld } from '#simulated';
import { Broker } from '../broker.ts';

const limit = 'log.retention.total.size';
const ofAllBrokers = (name: string, value: string) => configRecord(4, '', name, value);

test.each([
  { size: '-1', keptMiB: [4, 4] },
  { size: '5.9MiB', keptMiB: [3, 3] },
])('if topics lose their protection in the change that sets a limit of $size, they keep $keptMiB MiB', async ({ size, keptMiB }) => {
  const world = new SimulatedWorld({ seed: 1 });
  const config = { nodeId: 1, port: 9092, hosts: ['host'], advertisedHost: 'host', peers: [], directory: '/data', properties: new Map() };
  const broker = await world.finish(Broker.start({ platform: world.node('host').platform, config }));
  await world.finish(broker.whenReady(10_000));
  const commit = async (...records: MetadataRecord[]) => {
    const encoded = records.map((record) => encodeRecord(record, initialMetadataVersion));
    broker.raft.append(broker.raft.leader.leaderEpoch, encoded);
    await world.run({ forMs: 1000 });
  };
  // With this many topics, the first and the last one get their new configs in different ticks.
  const topics = Array.from({ length: 200 }, (_, index) => topicRecords(`topic-${index}`, createUuid(index + 1), [1]));
  await commit(ofAllBrokers('log.retention.ms', '-1'), ofAllBrokers(limit, '4MiB'), ...topics.flat());
  const logs = ['topic-0', 'topic-199'].map((topic) => broker.partitions.replica(topic, 0)!.log);
  await commit(ofAllBrokers('log.segment.bytes', '1048576'));
  for (const log of logs) {
    for (let count = 0; count < 4; count++) {
      const records = [{ timestamp: BigInt(world.node('host').platform.clock.now()), key: null, value: Buffer.alloc(1_048_000) }];
      log.append(buildRecordBatch({ records }), { leaderEpoch: 0, origin: 'client' });
    }
    await world.finish(log.flush());
    log.highWatermark = log.logEndOffset;
  }

  await commit(ofAllBrokers('log.retention.ms', '86400000'), ofAllBrokers(limit, size));

  expect(logs.map((log) => Number(log.logEndOffset - log.logStartOffset))).toEqual(keptMiB);
  await world.finish(broker.stop());
});
