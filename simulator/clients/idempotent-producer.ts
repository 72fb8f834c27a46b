import { addToSequence, buildRecordBatch, isRetriable } from '#protocol';
import { initProducerId } from '#protocol/apis/init-producer-id.ts';
import { produce } from '#protocol/apis/produce.ts';
import type { RecordHistory } from '../checkers/record-history.ts';
import { Violation } from '../violation.ts';
import { keyOf } from './record-keys.ts';
import type { SimulatedClient } from './simulated-client.ts';

interface PartitionSequence {
  readonly topicId: string;
  readonly partition: number;
  sequence: number;
  /** The batch in flight. The producer resends this batch until a response shows whether the broker has appended it. */
  pending: { readonly values: readonly string[]; readonly acknowledgedBefore: bigint } | undefined;
}

/** An idempotent producer with acks=all and one batch in flight per partition. It retries each batch until the broker has appended it. */
export class IdempotentProducer {
  readonly #client: SimulatedClient;
  readonly #history: Pick<RecordHistory, 'recordSend' | 'recordAcknowledgement'>;
  /**
   * True if power failures may lose acknowledged records. After such a loss, a broker may reject the next sequence number, and the producer
   * then continues with a new producer id.
   */
  readonly #mayLose: boolean;
  readonly #maxPaddingBytes: number;
  readonly #states = new Map<string, PartitionSequence>();
  #producerId = -1n;
  #counter = 0;
  #incarnations = 1;

  constructor(
    client: SimulatedClient,
    history: Pick<RecordHistory, 'recordSend' | 'recordAcknowledgement'>,
    mayLose: boolean,
    maxPaddingBytes = 300,
  ) {
    this.#client = client;
    this.#history = history;
    this.#mayLose = mayLose;
    this.#maxPaddingBytes = maxPaddingBytes;
  }

  /** Writes to the topics that `topics` returns, until the client is stopped. */
  async run(topics: () => readonly string[]): Promise<void> {
    while (!this.#client.isStopped) {
      const names = topics();
      if (names.length === 0 || (this.#producerId < 0n && !(await this.#init()))) {
        await this.#client.pauseRandomly();
        continue;
      }
      await this.#write(names[this.#client.random.below(names.length)]!);
      if (this.#client.random.below(3) === 0) await this.#client.pauseRandomly();
    }
  }

  async #init(): Promise<boolean> {
    const response = await this.#client.send(this.#client.chooseBroker(), initProducerId, {
      transactionalId: null,
      transactionTimeoutMs: 0,
    });
    if (response?.errorCode !== 'NONE') return false;
    this.#producerId = response.producerId;
    return true;
  }

  async #write(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    if (found === undefined) return this.#client.pauseRandomly();
    const partition = this.#client.random.below(found.partitions.length);
    const leader = found.partitions[partition]?.leader;
    if (leader === undefined) return this.#client.pauseRandomly();
    const state = this.#stateOf(found.topicId, partition);
    state.pending ??= this.#newBatch(state);
    const { values, acknowledgedBefore } = state.pending;
    const records = buildRecordBatch({
      records: values.map((value) => ({
        key: Buffer.from(keyOf(value)),
        value: Buffer.from(value),
        timestamp: BigInt(this.#client.clock.now()),
      })),
      producerId: this.#producerId,
      producerEpoch: 0,
      baseSequence: state.sequence,
    });
    const response = await this.#client.send(leader, produce, {
      transactionalId: null,
      acks: -1,
      timeoutMs: 2000,
      topicData: [{ topicId: state.topicId, partitionData: [{ index: partition, records }] }],
    });
    const result = response?.responses[0]?.partitionResponses[0];
    if (result === undefined) {
      if (this.#client.random.below(4) === 0) this.#restart();
      return;
    }
    if (result.errorCode === 'NONE') {
      for (const [index, value] of values.entries())
        this.#history.recordAcknowledgement(state.topicId, partition, result.baseOffset + BigInt(index), value, acknowledgedBefore);
      state.sequence = addToSequence(state.sequence, values.length);
      state.pending = undefined;
    } else if (!isRetriable(result.errorCode)) {
      if (this.#mayLose) return this.#restart();
      throw new Violation(
        'I6',
        `${this.#client.name}: ${topic}-${partition} rejects sequence ${state.sequence} with ${result.errorCode}: ${result.errorMessage}`,
      );
    }
  }

  /** Simulates a restart of the producer: it gets a new producer id, and does not resend the batches in flight. */
  #restart(): void {
    this.#states.clear();
    this.#producerId = -1n;
    this.#incarnations++;
  }

  #newBatch({ topicId, partition }: PartitionSequence): NonNullable<PartitionSequence['pending']> {
    const values = Array.from(
      { length: 1 + this.#client.random.below(5) },
      () => `${this.#client.name}.${this.#incarnations}:${this.#counter++}:${'x'.repeat(this.#client.random.below(this.#maxPaddingBytes))}`,
    );
    const acknowledgedBefore = values.map((value) => this.#history.recordSend(topicId, partition, value))[0]!;
    return { values, acknowledgedBefore };
  }

  #stateOf(topicId: string, partition: number): PartitionSequence {
    const key = `${topicId}/${partition}`;
    let state = this.#states.get(key);
    if (state === undefined) this.#states.set(key, (state = { topicId, partition, sequence: 0, pending: undefined }));
    return state;
  }
}
