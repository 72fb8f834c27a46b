import { type Address, sleep } from '#platform';
import { buildRecordBatch } from '#protocol';
import { endTxn } from '#protocol/apis/end-txn.ts';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { metadata } from '#protocol/apis/metadata.ts';
import { produce } from '#protocol/apis/produce.ts';
import { CoordinatorClient, transactionKeyType } from '../clients/coordinator-link.ts';
import type { SimulatedClient } from '../clients/simulated-client.ts';

export const topicName = 'orders';
/** The value of a record starts with its number in this form, so that the record can be found in any file. */
export const recordPattern = /<record (\d+)>/g;
const padding = '.'.repeat(700);
const pauseMs = 300;
export const abortedValue = 'aborted';

interface Target {
  readonly leader: Address;
  readonly topicId: string;
  readonly partition: number;
}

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
  while (!client.isStopped) {
    await sleep(client.clock, client.random.below(2 * pauseMs));
    const target = await chooseTarget(client);
    if (target === undefined) continue;
    const id = nextId();
    const offset = await sendRecord(client, target, `<record ${id}>${padding}`);
    if (offset !== undefined) onAcknowledged({ id, topicId: target.topicId, partition: target.partition, offset, by: target.leader.host });
  }
}

/** Runs a transaction with one record, as a new producer. @returns whether it has ended as intended */
export async function writeTransaction(client: SimulatedClient, committed: boolean): Promise<boolean> {
  const transactionalId = committed ? 'commits' : 'aborts';
  const coordinator = new CoordinatorClient(client, transactionKeyType, transactionalId);
  const target = await chooseTarget(client);
  const started = await coordinator.send(initProducerId, { transactionalId, transactionTimeoutMs: 4000 }, ({ errorCode }) => errorCode);
  if (target === undefined || typeof started !== 'object' || started.errorCode !== 'NONE') return false;
  const producer = { transactionalId, producerId: started.producerId, producerEpoch: started.producerEpoch };
  if ((await sendRecord(client, target, committed ? 'committed' : abortedValue, producer)) === undefined) return false;
  await sleep(client.clock, client.random.below(2 * pauseMs));
  const ended = await coordinator.send(endTxn, { ...producer, committed }, ({ errorCode }) => errorCode);
  return typeof ended === 'object' && ended.errorCode === 'NONE';
}

export async function writeTransactions(client: SimulatedClient): Promise<void> {
  while (!client.isStopped) {
    await sleep(client.clock, client.random.below(10 * pauseMs));
    await writeTransaction(client, client.random.below(2) === 0);
  }
}

async function chooseTarget(client: SimulatedClient): Promise<Target | undefined> {
  const found = await client.send(client.chooseBroker(), metadata, { topics: [{ name: topicName }], allowAutoTopicCreation: true });
  const topic = found?.topics[0];
  if (topic === undefined || topic.partitions.length === 0) return undefined;
  const { partitionIndex: partition, leaderId } = client.chooseOne(topic.partitions);
  const leader = found!.brokers.find(({ nodeId }) => nodeId === leaderId);
  return leader && { leader: { host: leader.host, port: leader.port }, topicId: topic.topicId, partition };
}

/** @returns the offset, if the leader has acknowledged the record with acks=all */
export async function sendRecord(
  client: SimulatedClient,
  { leader, topicId, partition }: Target,
  value: string,
  producer?: { readonly transactionalId: string; readonly producerId: bigint; readonly producerEpoch: number },
): Promise<bigint | undefined> {
  const records = buildRecordBatch({
    records: [{ value: Buffer.from(value) }],
    timestamp: client.clock.now(),
    ...(producer && { ...producer, baseSequence: 0, isTransactional: true }),
  });
  const topicData = [{ topicId, partitionData: [{ index: partition, records }] }];
  const response = await client.send(leader, produce, {
    transactionalId: producer?.transactionalId ?? null,
    acks: -1,
    timeoutMs: 2000,
    topicData,
  });
  const result = response?.responses[0]?.partitionResponses[0];
  return result?.errorCode === 'NONE' ? result.baseOffset : undefined;
}
