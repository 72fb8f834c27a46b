import type { Clock, Timer } from '#platform';
import { type Codec, KafkaError, type RecordInput } from '#protocol';
import type { Cluster } from '../cluster.ts';
import type { KnownTopic } from '../metadata.ts';
import { UnknownOutcomeError } from '../unknown-outcome.ts';
import { PartitionSender } from './partition-sender.ts';
import { createWriter, type ProducerIdentity } from './partition-writer.ts';

/** Default batch size: half of the default max.message.bytes. If a topic has a lower limit, the batches shrink. */
const defaultBatchBytes = 512 * 1024;
/** Maximum size of all unsent records (buffer.memory). */
const maxBufferedBytes = 16 * 1024 * 1024;
/** Number of connections to one broker. Apache Kafka handles only one request of a connection at a time. */
const maxChannels = 4;
/** How long a record waits for more records in its batch (linger.ms). */
const lingerMs = 5;
/**
 * While at least this many bytes arrive in each {@link lingerMs}, records wait longer, up to {@link maxLingerMs}. Otherwise, a large input
 * for many partitions would become many tiny batches.
 */
const bulkBytes = 32 * 1024;
const maxLingerMs = 250;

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
  readonly #clock: Clock;
  /** The senders that have got records since they were last flushed. */
  readonly #unflushed = new Set<PartitionSender>();
  #linger: Timer | undefined;
  #bufferedBytes = 0;
  /** Bytes that were added since the linger timer has started. */
  #recentBytes = 0;
  #written = 0;
  #failure: { error: unknown } | undefined;
  #space: PromiseWithResolvers<void> | undefined;

  constructor(options: ProducerOptions) {
    const { cluster, topic, compression = 'none', batchBytes = defaultBatchBytes, identity, transactionalId } = options;
    this.topic = topic;
    this.#clock = cluster.clock;
    const canReplaceProducerId = identity !== undefined && transactionalId === undefined;
    this.#senders = topic.partitions.map(({ partition }) => {
      const settings = { transactionalId, channel: `produce-${partition % maxChannels}`, compression, identity };
      const writer = createWriter(cluster, topic, partition, canReplaceProducerId ? settings : { ...settings, newIdentity: 'never' });
      return new PartitionSender({
        clock: cluster.clock,
        writer,
        batchBytes,
        before: () => options.before?.(partition),
        resized: (bytes) => this.#resize(bytes),
        written: (records) => {
          this.#written += records;
        },
        // An unknown outcome replaces the error of another partition, except in a transaction, which is not committed after either.
        failed: (error) => this.#fail(error, transactionalId === undefined && error instanceof UnknownOutcomeError),
      });
    });
  }

  /** Number of records that were acknowledged. */
  get written(): number {
    return this.#written;
  }

  /**
   * Copies a record into a batch.
   * @returns whether a batch has become full
   * @throws the error of an earlier record, because a producer accepts no more records after a failure
   */
  add(partition: number, record: RecordInput): boolean {
    if (this.#failure !== undefined) throw this.#failure.error;
    const sender = this.#senders[partition];
    if (sender === undefined) throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `${this.topic.name} has no partition ${partition}`);
    this.#unflushed.add(sender);
    if (this.#linger === undefined) this.#startLinger(this.#clock.monotonic() + maxLingerMs);
    return sender.add(record);
  }

  /** Waits while the unsent records exceed buffer.memory. Returns undefined if there is no need to wait. */
  waitForSpace(): Promise<void> | undefined {
    if (this.#bufferedBytes < maxBufferedBytes || this.#failure !== undefined) return undefined;
    this.#endLinger();
    return (this.#space ??= Promise.withResolvers()).promise;
  }

  /**
   * Sends all added records. Resolves when they are acknowledged.
   * @throws UnknownOutcomeError if some records may have been written; any other error if they were not
   */
  async flush(): Promise<void> {
    this.#endLinger();
    await Promise.all(this.#senders.map((sender) => sender.flush()));
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #startLinger(deadline: number): void {
    this.#recentBytes = 0;
    this.#linger = this.#clock.after(lingerMs, () => {
      const mayGrow = this.#recentBytes >= bulkBytes && this.#bufferedBytes < maxBufferedBytes / 2;
      if (mayGrow && this.#clock.monotonic() < deadline) this.#startLinger(deadline);
      else this.#endLinger();
    });
  }

  /** Starts all waiting partitions at the same moment, so that their batches share requests. */
  #endLinger(): void {
    this.#linger?.cancel();
    this.#linger = undefined;
    for (const sender of this.#unflushed) void sender.flush();
    this.#unflushed.clear();
  }

  #resize(bytes: number): void {
    this.#bufferedBytes += bytes;
    if (bytes > 0) this.#recentBytes += bytes;
    else if (this.#bufferedBytes < maxBufferedBytes / 2) this.#wake();
  }

  #fail(error: unknown, replacesEarlier: boolean): void {
    if (this.#failure === undefined || replacesEarlier) this.#failure = { error };
    this.#wake();
  }

  #wake(): void {
    this.#space?.resolve();
    this.#space = undefined;
  }
}
