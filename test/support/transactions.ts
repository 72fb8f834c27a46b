import { Kafka, logLevel, Partitioners, type Transaction } from 'kafkajs';
import { expect, onTestFinished, vi } from 'vitest';
import { TransactionVerifier } from '#broker/apis/transactions/transaction-verifier.ts';
import { buildRecordBatch } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import type { BrokersInProcess } from './brokers-in-process.ts';

/** Writes a record in a transaction of kafkajs, and leaves the transaction open. */
export async function openTransaction({ bootstrap }: BrokersInProcess, transactionalId: string, topic: string): Promise<Transaction> {
  const kafka = new Kafka({ brokers: bootstrap.split(','), logLevel: logLevel.NOTHING, retry: { initialRetryTime: 30, retries: 12 } });
  const producer = kafka.producer({ transactionalId, transactionTimeout: 600_000, createPartitioner: Partitioners.DefaultPartitioner });
  onTestFinished(() => producer.disconnect());
  await producer.connect();
  const transaction = await producer.transaction();
  await transaction.send({ topic, messages: [{ value: 'open', partition: 0 }] });
  return transaction;
}

/**
 * Makes a transaction hang in partition 0: writes a transactional record that no coordinator knows. Apache Kafka accepts such records with
 * transaction.partition.verification.enable=false. Our brokers have no such setting, so this function skips the verification once.
 */
export async function writeUnverified(
  { brokers: [broker] }: BrokersInProcess,
  topic: string,
  producer: { producerId: bigint; producerEpoch: number; baseSequence?: number },
): Promise<void> {
  const { cluster } = broker!;
  const verify = vi.spyOn(TransactionVerifier.prototype, 'verify').mockResolvedValueOnce(undefined);
  const batch = { baseSequence: 0, ...producer, isTransactional: true, timestamp: Date.now() };
  const { id, partitions } = cluster.metadata.topics.byName(topic)!;
  const partitionData = [{ index: 0, records: buildRecordBatch({ ...batch, records: [{ key: null, value: Buffer.from('late') }] }) }];
  const request = { transactionalId: 'late', acks: -1, timeoutMs: 10_000, topicData: [{ name: topic, topicId: id, partitionData }] };
  const { responses } = await cluster.send(partitions[0]!.leader, produce, request);
  verify.mockRestore();
  expect(responses[0]!.partitionResponses[0]!.errorCode).toBe('NONE');
}
