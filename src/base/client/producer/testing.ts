/** An in-memory partition for tests of producers. */
import type { Clock } from '#platform';
import { batchesIn, type ErrorName, KafkaError, RecordBatch } from '#protocol';
import type { LeaderAndEpoch, LeaderLink } from '../leader-link.ts';
import type { ProducedPartition } from './produce-requests.ts';

/** A Produce request that the producer sent. */
export interface SentBatch {
  readonly leader: number;
  readonly batch: Buffer;
}

/** A fake leader of one partition. Like a broker, it detects duplicate batches of idempotent producers. */
export class FakeLeader implements LeaderLink {
  readonly clock: Clock;
  readonly leaderCheckIntervalMs = 100;
  readonly name = 'partition orders-0';
  readonly sent: SentBatch[] = [];
  /** Called with each request. Can replace the normal response by returning another response or throwing an error. */
  intercept: ((sent: SentBatch) => unknown) | undefined;
  #leadership: LeaderAndEpoch | 'none' | 'deleted' = { leader: 1, leaderEpoch: 0 };
  readonly #log: Buffer[] = [];
  #logEndOffset = 0n;
  /** Base offsets of the appended batches, by producer id and sequence number. */
  readonly #written = new Map<string, bigint>();
  readonly #nextSequences = new Map<bigint, number>();

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Values of all records in the log, in order. */
  get stored(): string[] {
    return this.#log.flatMap((bytes) =>
      [...batchesIn(bytes)].flatMap((batch) => Array.from(batch.records(), ({ value }) => String(value))),
    );
  }

  /** Producer id, epoch and first sequence number of each received request. */
  get identities(): string[] {
    return this.sent.map(({ batch }) => {
      const { producerId, producerEpoch, baseSequence } = new RecordBatch(batch, 0);
      return `${producerId}/${producerEpoch}/${baseSequence}`;
    });
  }

  elect(leader: number): void {
    const leaderEpoch = typeof this.#leadership === 'object' ? this.#leadership.leaderEpoch + 1 : 1;
    this.#leadership = { leader, leaderEpoch };
  }

  resign(): void {
    this.#leadership = 'none';
  }

  deleteTopic(): void {
    this.#leadership = 'deleted';
  }

  leader(): LeaderAndEpoch | KafkaError {
    if (this.#leadership === 'deleted') throw new KafkaError('UNKNOWN_TOPIC_ID', 'topic orders was deleted');
    return this.#leadership === 'none' ? new KafkaError('LEADER_NOT_AVAILABLE', `${this.name} has no leader`) : this.#leadership;
  }

  refresh(): Promise<void> {
    return Promise.resolve();
  }

  async produce(leader: number, batch: Buffer): Promise<ProducedPartition> {
    const sent = { leader, batch: Buffer.from(batch) };
    this.sent.push(sent);
    return ((await this.intercept?.(sent)) ?? this.append(sent)) as ProducedPartition;
  }

  /** Appends a batch, unless the log already contains it. */
  append({ batch }: SentBatch): ProducedPartition {
    const bytes = Buffer.from(batch);
    const { producerId, baseSequence, recordCount } = new RecordBatch(bytes, 0);
    const key = `${producerId}/${baseSequence}`;
    const known = this.#written.get(key);
    if (producerId >= 0n && known !== undefined) return responseWith('NONE', known);
    const expected = this.#nextSequences.get(producerId) ?? baseSequence;
    if (producerId >= 0n && expected !== baseSequence) return responseWith('OUT_OF_ORDER_SEQUENCE_NUMBER');
    const baseOffset = this.#logEndOffset;
    this.#log.push(bytes);
    this.#logEndOffset += BigInt(recordCount);
    this.#written.set(key, baseOffset);
    this.#nextSequences.set(producerId, baseSequence + recordCount);
    return responseWith('NONE', baseOffset);
  }
}

/**
 * Builds a leader's response.
 * @param baseOffset if given together with an error, the leader appended the batch before the error occurred
 */
export function responseWith(errorCode: ErrorName, baseOffset = -1n): ProducedPartition {
  return { index: 0, errorCode, errorMessage: null, baseOffset } as ProducedPartition;
}
