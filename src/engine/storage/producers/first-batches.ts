import { firstDerivedProducerId, KafkaError, type RecordBatch } from '#protocol';

interface CheckedLog {
  readonly name: string;
  readonly logEndOffset: bigint;
}

/**
 * The rule for a partition's first batch (I1, I6). In a log that has never had a record, a sequence number above 0 has two causes. The
 * batch may have overtaken the producer's first one, which could then never be appended (KAFKA-15591). Or the producer has outlived its
 * topic or its cluster. Only a retry tells them apart, because a producer retries its oldest batch first. So such a batch is refused once.
 *
 * When in doubt, the batch is accepted, as in Apache Kafka 4.4.
 */
export class FirstBatches {
  /** The highest refused sequence number, by log, and then by producer id and epoch. */
  readonly #refused = new Map<CheckedLog, Map<string, number>>();
  readonly #maxProducers: number;
  #count = 0;

  /** @param maxProducers how many refused producers to remember, over all logs of a data directory */
  constructor(maxProducers = 10_000) {
    this.#maxProducers = maxProducers;
  }

  /**
   * Checks the batch of a producer that has no state in the log.
   * @throws KafkaError NOT_ENOUGH_REPLICAS, which every client retries with the same sequence number
   */
  check(log: CheckedLog, { producerId, producerEpoch, baseSequence }: RecordBatch): void {
    if (producerId < 0n || producerId >= firstDerivedProducerId) return;
    let refused = this.#refused.get(log);
    const producer = `${producerId}:${producerEpoch}`;
    const highest = refused?.get(producer);
    if (baseSequence <= (highest ?? 0)) {
      if (refused?.delete(producer)) this.#count--;
      if (refused?.size === 0) this.#refused.delete(log);
      return;
    }
    // Keep refusing a refused producer's later batches, even if another producer has written since. They would overtake its retry.
    if (highest === undefined) {
      // Accept the batch instead of evicting an entry, because an evicted producer could be refused again and again.
      if (log.logEndOffset > 0n || this.#count >= this.#maxProducers) return;
      this.#count++;
    }
    if (refused === undefined) this.#refused.set(log, (refused = new Map()));
    refused.set(producer, baseSequence);
    throw new KafkaError(
      'NOT_ENOUGH_REPLICAS',
      `${log.name} has no record of producer ${producerId}, so sequence ${baseSequence} may have overtaken an earlier batch; retry`,
    );
  }

  /** Forgets the refused producers of a log. Call this only if the log is closed or has records, so that none is refused again. */
  forget(log: CheckedLog): void {
    this.#count -= this.#refused.get(log)?.size ?? 0;
    this.#refused.delete(log);
  }
}
