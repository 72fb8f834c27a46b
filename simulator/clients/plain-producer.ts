import type { Address } from '#platform';
import { buildRecordBatch, type ErrorName } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import type { RecordHistory } from '../checkers/record-history.ts';
import { keyOf } from './record-keys.ts';
import type { SimulatedClient } from './simulated-client.ts';

/** Errors that prove that the records were not appended. After any other error, the log may or may not contain the records. */
const notAppendedErrors = new Set<ErrorName>([
  'NOT_ENOUGH_REPLICAS',
  'CORRUPT_MESSAGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
  'MESSAGE_TOO_LARGE',
]);

/**
 * A producer without idempotence that sends every record only once. If there is no response, the log may or may not contain the record, but
 * never contains it twice.
 */
export class NonIdempotentProducer {
  readonly #client: SimulatedClient;
  readonly #history: RecordHistory;
  readonly #acks: 0 | 1 | -1;
  #counter = 0;

  constructor(client: SimulatedClient, history: RecordHistory, acks: 0 | 1 | -1) {
    this.#client = client;
    this.#history = history;
    this.#acks = acks;
  }

  async run(topics: () => readonly string[]): Promise<void> {
    while (!this.#client.isStopped) {
      const names = topics();
      if (names.length > 0) await this.#writeToRandomPartition(this.#client.chooseOne(names));
      if (names.length === 0 || this.#client.random.below(2) === 0) await this.#client.pauseRandomly();
    }
  }

  async #writeToRandomPartition(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    const partition = this.#client.random.below(found?.partitions.length ?? 1);
    const leader = found?.partitions[partition]?.leader;
    if (found === undefined || leader === undefined) return this.#client.pauseRandomly();
    await this.write(leader, found.topicId, [partition]);
  }

  /** Sends one request with a batch for each partition. Returns whether the leader has acknowledged all of them. */
  async write(leader: Address, topicId: string, partitions: readonly number[], timeoutMs = 2000): Promise<boolean> {
    const batches = new Map(partitions.map((partition) => [partition, this.#newBatch(topicId, partition)]));
    const partitionData = [...batches].map(([index, { records }]) => ({ index, records }));
    const request = { transactionalId: null, acks: this.#acks, timeoutMs, topicData: [{ topicId, partitionData }] };
    const sent = this.#client.send(leader, produce, request, { timeoutMs: timeoutMs + 2000 });
    const responses = this.#acks === 0 ? void sent : (await sent)?.responses[0]?.partitionResponses;
    if (responses === undefined) return false;
    for (const { index: partition, baseOffset, errorCode } of responses) {
      const { values, acknowledgedBefore } = batches.get(partition)!;
      for (const [index, value] of values.entries()) {
        const offset = baseOffset + BigInt(index);
        if (notAppendedErrors.has(errorCode)) this.#history.recordRejection(topicId, partition, value, errorCode);
        else if (errorCode === 'NONE') this.#history.recordAcknowledgement(topicId, partition, offset, value, acknowledgedBefore);
      }
    }
    return responses.every(({ errorCode }) => errorCode === 'NONE');
  }

  #newBatch(topicId: string, partition: number) {
    const values = Array.from({ length: 1 + this.#client.random.below(3) }, () => `${this.#client.name}:${this.#counter++}:`);
    const acknowledgedBefore = values.map((value) => this.#history.recordSend(topicId, partition, value))[0]!;
    const records = buildRecordBatch({
      records: values.map((value) => ({
        key: Buffer.from(keyOf(value)),
        value: Buffer.from(value),
        timestamp: BigInt(this.#client.clock.now()),
      })),
    });
    return { values, acknowledgedBefore, records };
  }
}
