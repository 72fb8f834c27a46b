import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { fetchBatches } from '../clients/batch-fetching.ts';
import { SimulatedClient } from '../clients/simulated-client.ts';
import { dataDirectory, isCheckpoint, parseCheckpoint, readCheckpoint, writeCheckpoint, writeFile } from '../data-files.ts';
import { imitateKafkaCrash } from '../faults/kafka-crash.ts';
import { brokerPort } from '../simulated-cluster.ts';
import { scenario } from './scenario.ts';
import type { ScenarioCluster } from './scenario-cluster.ts';

const killedDirectory = join(import.meta.dirname, '../../test/compatibility/golden/kafka-histories/3-killed');
const topics = ['plain', 'compacted', 'transactional'];
/** The leader epoch of the last batches that Apache Kafka has written. */
const kafkaLeaderEpoch = 4;

scenario(
  'the logs of a killed Apache Kafka survive power failures during their first recovery, and new replicas copy them (S12)',
  { brokers: 3, seeds: 4, isTransactional: true },
  async (cluster) => {
    const random = cluster.world.random.fork('power failures');
    await createTopicsOnBroker1(cluster);
    await cluster.waitFor(cluster.cluster.stop('broker-1'));
    copyKafkaFiles(cluster, 'broker-1');

    for (let failures = 0; failures < 5; failures++) {
      cluster.start('broker-1');
      await cluster.runForMs(1 + random.below(30));
      cluster.cutPower('broker-1', 'hostile');
    }
    cluster.start('broker-1');
    await cluster.waitUntil(() => topics.every((topic) => cluster.leaderOf(topic) === 'broker-1'));
    const adopted = await readCommitted(cluster);
    for (const topic of topics) await cluster.reassign(topic, [2, 3]);

    const readFromKafka = readFileSync(`${killedDirectory}.txt`, 'utf8').trimEnd().split('\n');
    expect(adopted).toEqual(readFromKafka);
    expect(await readCommitted(cluster)).toEqual(readFromKafka);
  },
);

/** Creates empty topics, and raises their leader epochs to that of Apache Kafka's logs. */
async function createTopicsOnBroker1(cluster: ScenarioCluster): Promise<void> {
  for (const topic of topics) {
    await cluster.createTopic(topic, { replicationFactor: 1 });
    while (cluster.partitionImage(topic).leaderEpoch < kafkaLeaderEpoch)
      for (const nodeId of [2, 1]) await cluster.reassign(topic, [nodeId]);
    await cluster.reassign(topic, [1]);
  }
}

/** Adds Apache Kafka's partitions and checkpoint entries to a stopped broker. Only the topic ids are changed. */
function copyKafkaFiles({ world, cluster }: ScenarioCluster, name: string): void {
  const { disk } = world.node(name);
  imitateKafkaCrash(disk, world.random.fork('kafka'));
  for (const topic of topics) {
    const directory = `${dataDirectory}/${topic}-0`;
    disk.removeDirectory(directory);
    for (const file of readdirSync(join(killedDirectory, `${topic}-0`)))
      writeFile(disk, `${directory}/${file}`, readFileSync(join(killedDirectory, `${topic}-0`, file)));
    const { id } = cluster.latestImage!.topics.byName(topic)!;
    writeFile(disk, `${directory}/partition.metadata`, Buffer.from(`version: 0\ntopic_id: ${id}`));
  }
  for (const file of readdirSync(killedDirectory).filter(isCheckpoint))
    writeCheckpoint(disk, file, new Map([...readCheckpoint(disk, file), ...parseCheckpoint(readFileSync(join(killedDirectory, file)))]));
  disk.syncAll();
}

/** Reads all topics from their leaders. The lines have the format of the `.txt` files next to Apache Kafka's directories. */
async function readCommitted(cluster: ScenarioCluster): Promise<string[]> {
  const client = new SimulatedClient(cluster.world, `reader-${Math.floor(cluster.world.nowMs)}`, cluster.cluster.addresses);
  const lines: string[] = [];
  await cluster.runForMs(500);
  for (const topic of topics) {
    const leader = { host: cluster.leaderOf(topic), port: brokerPort };
    const { topicId, log } = cluster.replicaOn(leader.host, topic);
    for (let fetchOffset = log.logStartOffset; ;) {
      const at = { topicId, partition: 0, fetchOffset, isCompacted: topic === 'compacted' };
      const found = await cluster.waitFor(fetchBatches(client, leader, 'read_committed', at));
      if (found === undefined || found.batches.length === 0) break;
      for (const { records, isAborted } of found.batches)
        if (!isAborted) lines.push(...records.map(({ offset, value }) => `${topic} ${offset}:${value}`));
      fetchOffset = found.nextOffset;
    }
  }
  return lines;
}
