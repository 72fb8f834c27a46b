import { NetworkError, type Random } from '#platform';
import { addToSequence, buildRecordBatch, type Codec, type ErrorName, isRetriable, KafkaError } from '#protocol';
import type { History, PendingSend } from '../history/index.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { recordValueFor } from './client-loop.ts';

/**
 * Maximum number of batches in flight per partition, as in Kafka's producer. A broker remembers this many batches of each producer to
 * detect duplicates.
 */
const maxBatchesInFlight = 5;
const codecs: readonly Codec[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

/** The content of a batch: one padding for the value of each record, and the codec. */
export interface BatchPlan {
  readonly paddings: readonly string[];
  readonly compression: Codec;
}

/** Plans a batch of up to 30 records of up to 400 bytes, with any codec. */
export function planSmallBatch(random: Random): BatchPlan {
  const paddings = Array.from({ length: 1 + random.below(30) }, () => random.bytes(random.below(200)).toString('hex'));
  return { paddings, compression: codecs[random.below(codecs.length)]! };
}

interface BatchInFlight {
  readonly send: PendingSend;
  /** Number of the first record. */
  readonly first: number;
  readonly records: Buffer;
}

interface ProducerSession {
  readonly producerId: bigint;
  readonly producerEpoch: number;
  /** Sequence number for the next record. */
  sequence: number;
  /** True after the broker has acknowledged a batch with this producer id. From then on, the broker checks the sequence numbers. */
  isKnown: boolean;
}

/**
 * An idempotent producer. It writes numbered records to one partition, with up to five batches in flight. It sends batches
 * without a response again with the same sequence numbers, even after all brokers were killed and restarted.
 */
export class IdempotentProducer {
  readonly #client: KafkaClient;
  readonly #history: History;
  readonly #random: Random;
  readonly #topic: string;
  readonly #stream: string;
  readonly #partition: number;
  readonly #pauseMs: number;
  readonly #planBatch: (random: Random) => BatchPlan;
  #next = 0;
  #id: ProducerSession | undefined;
  /** Batches in flight, in ascending order of sequence numbers. */
  #window: BatchInFlight[] = [];
  #isStopped = true;
  #running: Promise<void> = Promise.resolve();
  /** Errors that a correct broker never returns. */
  readonly problems: string[] = [];

  /**
   * @param options.pauseMs pause between groups of batches; by default there is none
   * @param options.planBatch called once for each new batch; default: {@link planSmallBatch}
   */
  constructor(options: {
    client: KafkaClient;
    history: History;
    random: Random;
    topic: string;
    stream: string;
    partition: number;
    pauseMs?: number;
    planBatch?: (random: Random) => BatchPlan;
  }) {
    this.#client = options.client;
    this.#history = options.history;
    this.#random = options.random;
    this.#topic = options.topic;
    this.#stream = options.stream;
    this.#partition = options.partition;
    this.#pauseMs = options.pauseMs ?? 0;
    this.#planBatch = options.planBatch ?? planSmallBatch;
  }

  /** Starts writing records, until {@link stop} is called. */
  start(): void {
    this.#isStopped = false;
    this.#running = this.#run();
  }

  /** Stops writing, after the pending requests have ended. Batches without a response are sent again after the next start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Sends the batches in flight again until each has a response, without sending new batches. @throws after a timeout */
  async waitForResponses(timeoutMs: number): Promise<void> {
    const deadline = performance.now() + timeoutMs;
    while (this.#window.length > 0) {
      if (performance.now() > deadline)
        throw new Error(`producer ${this.#stream}: ${this.#window.length} batches got no response within ${timeoutMs} ms`);
      await this.#resendBatchesInFlight();
    }
  }

  /** Discards the batches in flight and gets a new producer id, like a producer process that was restarted. */
  restartWithNewProducerId(): void {
    this.#window = [];
    this.#id = undefined;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped && this.problems.length === 0) {
      if (this.#window.length > 0) await this.#resendBatchesInFlight();
      else await this.#sendNewBatches();
      if (this.#pauseMs > 0) await new Promise((resolve) => setTimeout(resolve, this.#pauseMs));
    }
  }

  async #sendNewBatches(): Promise<void> {
    const id = await this.#producerId();
    if (id === undefined) return;
    // Send the first batch alone. The broker can check the sequence numbers of later batches only after it has appended the first one.
    const count = id.isKnown ? 1 + this.#random.below(maxBatchesInFlight) : 1;
    for (let i = 0; i < count; i++) this.#window.push(this.#nextBatch(id));
    const errors = await Promise.all(this.#window.map((attempt) => this.#send(attempt)));
    this.#window = this.#window.filter((_, index) => errors[index] !== undefined);
    if (this.#window.length === 0) id.isKnown = true;
  }

  /** Sends the batches in flight again, one at a time, so that they stay in order. */
  async #resendBatchesInFlight(): Promise<void> {
    while (this.#window.length > 0) {
      const attempt = this.#window[0]!;
      const error = await this.#send(attempt);
      if (error !== undefined) {
        if (error === 'OUT_OF_ORDER_SEQUENCE_NUMBER' || error === 'UNKNOWN_PRODUCER_ID') {
          this.problems.push(`${this.#stream}: the broker has lost records that it acknowledged before ${attempt.first}: ${error}`);
          return;
        }
        await new Promise((resolve) => setTimeout(resolve, 30));
        await this.#client.refresh().catch(() => {});
        return;
      }
      this.#window.shift();
    }
    if (this.#id !== undefined) this.#id.isKnown = true;
  }

  /** Sends one batch. @returns the error if the batch may or may not be in the log, or undefined if it was acknowledged */
  async #send({ send, first, records }: BatchInFlight): Promise<ErrorName | 'no response' | undefined> {
    try {
      const { errorCode, baseOffset, errorMessage } = await this.#client.produce(this.#topic, this.#partition, records);
      if (errorCode === 'NONE') {
        send.acknowledged(baseOffset < 0n ? undefined : Number(baseOffset));
        return undefined;
      }
      if (errorCode === 'DUPLICATE_SEQUENCE_NUMBER') {
        send.acknowledged();
        return undefined;
      }
      const isExpected = isRetriable(errorCode) || errorCode === 'OUT_OF_ORDER_SEQUENCE_NUMBER' || errorCode === 'UNKNOWN_PRODUCER_ID';
      if (!isExpected) this.problems.push(`${this.#stream}: batch ${first} got ${errorCode}: ${errorMessage}`);
      return errorCode;
    } catch (error) {
      if (error instanceof NetworkError || error instanceof KafkaError) return 'no response';
      throw error;
    }
  }

  async #producerId(): Promise<ProducerSession | undefined> {
    if (this.#id !== undefined) return this.#id;
    try {
      const { errorCode, producerId, producerEpoch } = await this.#client.initProducerId();
      if (errorCode === 'NONE') return (this.#id = { producerId, producerEpoch, sequence: 0, isKnown: false });
    } catch (error) {
      if (!(error instanceof NetworkError) && !(error instanceof KafkaError)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, 30));
    return undefined;
  }

  #nextBatch(id: ProducerSession): BatchInFlight {
    const { paddings, compression } = this.#planBatch(this.#random);
    const count = paddings.length;
    const first = this.#next;
    const values = paddings.map((padding, i) => recordValueFor(this.#stream, this.#partition, first + i, padding));
    const send = this.#history.send({ process: this.#stream, partition: this.#partition, values, isOrdered: true });
    const records = values.map((value) => ({ key: this.#stream, value, timestamp: Date.now() }));
    const { producerId, producerEpoch, sequence } = id;
    const batch = buildRecordBatch({ records, producerId, producerEpoch, baseSequence: sequence, compression });
    this.#next += count;
    id.sequence = addToSequence(sequence, count);
    return { send, first, records: batch };
  }
}
