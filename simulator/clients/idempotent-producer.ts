import type { Address } from '#platform';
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
      await this.#writeToRandomPartition(names[this.#client.random.below(names.length)]!);
      if (this.#client.random.below(3) === 0) await this.#client.pauseRandomly();
    }
  }

  async #init(): Promise<boolean> {
    const response = await this.#client.send(this.#client.chooseBroker(), initProducerId, {
      transactionalId: null,
      transactionTimeoutMs: 0,
    });
    if (response?.errorCode !== 'NONE') return false;
    // A parallel request may already use another id.
    if (this.#producerId < 0n) this.#producerId = response.producerId;
    return true;
  }

  async #writeToRandomPartition(topic: string): Promise<void> {
    const found = await this.#client.findTopic(topic);
    if (found === undefined) return this.#client.pauseRandomly();
    const partition = this.#client.random.below(found.partitions.length);
    const leader = found.partitions[partition]?.leader;
    if (leader === undefined) return this.#client.pauseRandomly();
    await this.write(leader, found.topicId, [partition]);
  }

  /** Sends one request with the pending or a new batch for each partition. Returns whether the leader has acknowledged all of them. */
  async write(leader: Address, topicId: string, partitions: readonly number[], timeoutMs = 2000): Promise<boolean> {
    if (this.#producerId < 0n && !(await this.#init())) return false;
    // Keep the states, because a parallel request may restart the producer.
    const states = new Map(partitions.map((index) => [index, this.#stateOf(topicId, index)]));
    const partitionData = [...states].map(([index, state]) => ({ index, records: this.#encodePendingBatch(state) }));
    const request = { transactionalId: null, acks: -1, timeoutMs, topicData: [{ topicId, partitionData }] };
    const response = await this.#client.send(leader, produce, request, { timeoutMs: timeoutMs + 2000 });
    const results = response?.responses[0]?.partitionResponses;
    if (results === undefined) {
      if (this.#client.random.below(4) === 0) this.#restart();
      return false;
    }
    for (const { index: partition, baseOffset, errorCode, errorMessage } of results) {
      const state = states.get(partition)!;
      const { values, acknowledgedBefore } = state.pending!;
      if (errorCode === 'NONE') {
        for (const [index, value] of values.entries())
          this.#history.recordAcknowledgement(topicId, partition, baseOffset + BigInt(index), value, acknowledgedBefore);
        state.sequence = addToSequence(state.sequence, values.length);
        state.pending = undefined;
      } else if (!isRetriable(errorCode)) {
        if (!this.#mayLose)
          throw new Violation(
            'I6',
            `${this.#client.name}: ${topicId}-${partition} rejects sequence ${state.sequence} with ${errorCode}: ${errorMessage}`,
          );
        this.#restart();
        return false;
      }
    }
    return results.every(({ errorCode }) => errorCode === 'NONE');
  }

  #encodePendingBatch(state: PartitionSequence): Buffer {
    state.pending ??= this.#newBatch(state);
    return buildRecordBatch({
      records: state.pending.values.map((value) => ({
        key: Buffer.from(keyOf(value)),
        value: Buffer.from(value),
        timestamp: BigInt(this.#client.clock.now()),
      })),
      producerId: this.#producerId,
      producerEpoch: 0,
      baseSequence: state.sequence,
    });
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
