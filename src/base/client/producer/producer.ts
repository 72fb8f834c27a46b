import { type Codec, KafkaError, type RecordInput } from '#protocol';
import type { Cluster } from '../cluster.ts';
import type { KnownTopic } from '../metadata.ts';
import { PartitionSender } from './partition-sender.ts';
import { createWriter, type ProducerIdentity } from './partition-writer.ts';
import { estimateRecordSize } from './record-size.ts';

/** Default batch size: half of the default max.message.bytes, because the estimated size of a batch can be too low. */
const defaultBatchBytes = 512 * 1024;
/** Maximum size of all unsent records (buffer.memory). */
const maxBufferedBytes = 32 * 1024 * 1024;
/** Maximum number of connections to one broker. A copy also runs inside a broker, which must not run out of sockets. */
const maxChannels = 16;

export interface ProducerOptions {
  readonly cluster: Cluster;
  readonly topic: KnownTopic;
  readonly compression?: Codec;
  readonly batchBytes?: number;
  /**
   * Producer id and epoch of an idempotent producer. Without a producer id, the producer fails after a batch with an unknown outcome,
   * because a retry could write the records twice.
   */
  readonly identity?: ProducerIdentity | undefined;
  readonly transactionalId?: string;
  /** Called before each batch is sent, for example to add its partition to the transaction. */
  readonly before?: (partition: number) => Promise<void>;
}

/** Producer for one topic. It sends records in batches, and keeps their order within each partition. */
export class Producer {
  readonly topic: KnownTopic;
  readonly #senders: PartitionSender[];
  #bufferedBytes = 0;
  #written = 0;
  #failure: { error: unknown } | undefined;
  #space: PromiseWithResolvers<void> | undefined;

  constructor(options: ProducerOptions) {
    const { cluster, topic, compression = 'none', batchBytes = defaultBatchBytes, identity, transactionalId } = options;
    this.topic = topic;
    const canReplaceProducerId = identity !== undefined && transactionalId === undefined;
    this.#senders = topic.partitions.map(({ partition }) => {
      const settings = { transactionalId, channel: `produce-${partition % maxChannels}`, compression, identity };
      const writer = createWriter(cluster, topic, partition, canReplaceProducerId ? settings : { ...settings, newIdentity: 'never' });
      return new PartitionSender({
        clock: cluster.clock,
        writer,
        batchBytes,
        before: async () => options.before?.(partition),
        sent: (bytes, records) => this.#sent(bytes, records),
        failed: (error) => this.#fail(error),
      });
    });
  }

  /** Number of records that were acknowledged. */
  get written(): number {
    return this.#written;
  }

  /**
   * Adds a record to a batch. Do not change the buffers of the record afterwards.
   * @returns whether the batch is now full
   * @throws the error of an earlier record, because a producer accepts no more records after a failure
   */
  add(partition: number, record: RecordInput): boolean {
    if (this.#failure !== undefined) throw this.#failure.error;
    const sender = this.#senders[partition];
    if (sender === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `${this.topic.name} has no partition ${partition}`);
    const bytes = estimateRecordSize(record);
    this.#bufferedBytes += bytes;
    return sender.add(record, bytes);
  }

  /** Waits while the unsent records exceed buffer.memory. Returns undefined if there is no need to wait. */
  waitForSpace(): Promise<void> | undefined {
    if (this.#bufferedBytes < maxBufferedBytes || this.#failure !== undefined) return undefined;
    return (this.#space ??= Promise.withResolvers()).promise;
  }

  /**
   * Sends all added records. Resolves when they are acknowledged.
   * @throws UnknownOutcomeError if some records may have been written; any other error if they were not
   */
  async flush(): Promise<void> {
    await Promise.all(this.#senders.map((sender) => sender.flush()));
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #sent(bytes: number, records: number): void {
    this.#bufferedBytes -= bytes;
    this.#written += records;
    if (this.#bufferedBytes < maxBufferedBytes / 2) this.#wake();
  }

  #fail(error: unknown): void {
    this.#failure ??= { error };
    this.#wake();
  }

  #wake(): void {
    this.#space?.resolve();
    this.#space = undefined;
  }
}
