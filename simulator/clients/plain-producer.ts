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
      if (names.length > 0) await this.#write(this.#client.chooseOne(names));
      if (names.length === 0 || this.#client.random.below(2) === 0) await this.#client.pauseRandomly();
    }
  }

  async #write(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    const partition = this.#client.random.below(found?.partitions.length ?? 1);
    const leader = found?.partitions[partition]?.leader;
    if (found === undefined || leader === undefined) return this.#client.pauseRandomly();
    const values = Array.from({ length: 1 + this.#client.random.below(3) }, () => `${this.#client.name}:${this.#counter++}:`);
    const acknowledgedBefore = values.map((value) => this.#history.recordSend(found.topicId, partition, value))[0]!;
    const records = buildRecordBatch({
      records: values.map((value) => ({
        key: Buffer.from(keyOf(value)),
        value: Buffer.from(value),
        timestamp: BigInt(this.#client.clock.now()),
      })),
    });
    const sent = this.#client.send(leader, produce, {
      transactionalId: null,
      acks: this.#acks,
      timeoutMs: 2000,
      topicData: [{ topicId: found.topicId, partitionData: [{ index: partition, records }] }],
    });
    const response = this.#acks === 0 ? void sent : (await sent)?.responses[0]?.partitionResponses[0];
    if (response === undefined) return;
    for (const [index, value] of values.entries()) {
      const offset = response.baseOffset + BigInt(index);
      if (notAppendedErrors.has(response.errorCode)) this.#history.recordRejection(found.topicId, partition, value, response.errorCode);
      else if (response.errorCode !== 'NONE') continue;
      else if (this.#acks === 1) this.#history.recordLeaderAcknowledgement(found.topicId, partition, offset, value);
      else this.#history.recordAcknowledgement(found.topicId, partition, offset, value, acknowledgedBefore);
    }
  }
}
