import { sleep } from '#platform';
import { buildRecordBatch } from '#protocol';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';

export const topicName = 'orders';
/** The value of a record starts with its number in this form, so that the record can be found in any file. */
export const recordPattern = /<record (\d+)>/g;
const padding = '.'.repeat(700);
const pauseMs = 300;

/** A record that a broker has acknowledged with acks=all. */
export interface Acknowledged {
  readonly id: number;
  readonly topicId: string;
  readonly partition: number;
  readonly offset: bigint;
  /** The host of the broker. */
  readonly by: string;
}

/**
 * Writes records like an application that has just started: it asks one broker, believes what it says, and lets it create the topic.
 * @param nextId gives each record its own number
 */
export async function writeRecords(
  client: SimulatedClient,
  nextId: () => number,
  onAcknowledged: (record: Acknowledged) => void,
): Promise<void> {
  const address = client.chooseBroker();
  while (!client.isStopped) {
    await sleep(client.clock, client.random.below(2 * pauseMs));
    const found = await client.send(address, metadata, { topics: [{ name: topicName }], allowAutoTopicCreation: true });
    const topic = found?.topics[0];
    if (topic === undefined || topic.partitions.length === 0) continue;
    const { topicId } = topic;
    const { partitionIndex: partition, leaderId } = client.chooseOne(topic.partitions);
    const leader = found!.brokers.find(({ nodeId }) => nodeId === leaderId);
    if (leader === undefined) continue;
    const id = nextId();
    const records = buildRecordBatch({ records: [{ value: Buffer.from(`<record ${id}>${padding}`) }], timestamp: client.clock.now() });
    const topicData = [{ topicId, partitionData: [{ index: partition, records }] }];
    const { host, port } = leader;
    const response = await client.send({ host, port }, produce, { transactionalId: null, acks: -1, timeoutMs: 2000, topicData });
    const result = response?.responses[0]?.partitionResponses[0];
    if (result?.errorCode === 'NONE') onAcknowledged({ id, topicId, partition, offset: result.baseOffset, by: host });
  }
}
