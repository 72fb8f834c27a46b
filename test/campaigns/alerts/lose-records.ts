import assert from 'node:assert/strict';
import { buildRecordBatch } from '#protocol';
import { createTopics } from '#protocol/apis/create-topics.ts';
import type { BrokerProcesses } from '../../support/broker-processes.ts';
import { KafkaClient } from '../../support/kafka-client.ts';
import { untilRead } from '../../support/load/retry.ts';
import { until } from '../../support/until.ts';

/** The third broker has no replica. It keeps the metadata quorum alive while one of these is frozen. */
const [leader, follower, bystander] = [3, 1, 2];

/**
 * Creates a topic on three brokers, and loses its committed offsets 1 to 20 in an unclean election. The leader commits them alone while its
 * only follower is frozen, and then freezes until it is replaced.
 * @returns the id of that leader
 */
export async function loseRecords(brokers: BrokerProcesses, topic: string): Promise<number> {
  using client = new KafkaClient(`localhost:${brokers.port(bystander)}`);
  const signal = (id: number, name: NodeJS.Signals) => process.kill(brokers.pid(id), name);
  const write = () =>
    until(async () => {
      await untilRead(client, () => client.refresh());
      return (await client.produce(topic, 0, buildRecordBatch({ records: [{ value: 'paid' }] }))).errorCode === 'NONE';
    });
  const untilIsrIs = (...ids: number[]) =>
    until(async () => {
      await untilRead(client, () => client.refresh());
      const partition = client.partitionsOf(topic)[0];
      return partition?.leader === ids[0] && partition?.isr.length === ids.length;
    });
  const configs = [
    { name: 'min.insync.replicas', value: '1' },
    { name: 'unclean.leader.election.enable', value: 'true' },
  ];
  const assignments = [{ partitionIndex: 0, brokerIds: [leader, follower] }];
  const topics = [{ name: topic, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  assert.equal((await client.send(createTopics, { topics, timeoutMs: 15_000 })).topics[0]!.errorCode, 'NONE');
  await untilIsrIs(leader, follower);
  await write();

  signal(follower, 'SIGSTOP');
  await untilIsrIs(leader);
  for (let count = 0; count < 20; count++) await write();
  signal(leader, 'SIGSTOP');
  signal(follower, 'SIGCONT');
  await untilIsrIs(follower);
  // Without a record of its own, the next leader could step down for the longer log, and nothing would be lost.
  await write();
  signal(leader, 'SIGCONT');
  return leader;
}
