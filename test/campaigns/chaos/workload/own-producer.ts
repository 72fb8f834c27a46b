import { KafkaClient } from '../../../support/kafka-client.ts';
import type { BatchOutcomeLog, SentBatch } from '../../crash/history.ts';
import { IdempotentProducer } from '../../crash/idempotent-producer.ts';
import type { PendingSend } from '../history-file.ts';
import { type ClientContext, ClientLoop, type RunningClient, recordEndOffset, shuffledBootstrap, sleep } from './context.ts';

/** Writes the batches of one producer incarnation to the history. */
class SendRecorder implements BatchOutcomeLog {
  readonly #context: ClientContext;
  readonly #open = new Map<SentBatch, PendingSend>();

  constructor(context: ClientContext) {
    this.#context = context;
  }

  sent(stream: string, partition: number, first: number, count: number): SentBatch {
    const values = Array.from({ length: count }, (_, i) => `${stream}/${partition}/${first + i}`);
    const batch: SentBatch = { stream, partition, first, count, outcome: 'unknown', baseOffset: undefined };
    this.#open.set(batch, this.#context.history.send(stream, partition, values, true));
    return batch;
  }

  acknowledged(batch: SentBatch, baseOffset: bigint | undefined): void {
    const { partition, count } = batch;
    batch.outcome = 'acknowledged';
    batch.baseOffset = baseOffset;
    const offset = baseOffset === undefined ? undefined : Number(baseOffset);
    this.#context.history.ok(this.#open.get(batch)!, partition, offset, count);
    this.#open.delete(batch);
    if (offset !== undefined) recordEndOffset(this.#context, partition, offset + count);
  }

  /** Marks all batches without a response as unknown in the history. Call this when the producer stops. */
  markUnknown(): void {
    for (const [{ count }, send] of this.#open)
      this.#context.history.info(send, 'the producer stopped before it received a response', count);
    this.#open.clear();
  }
}

/**
 * Starts this project's idempotent producer, with five batches in flight and all compression codecs. It restarts regularly with a new
 * producer id.
 */
export function startOwnProducer(name: string, context: ClientContext): RunningClient {
  const { cluster, topic, partitions, random, reportProblem: problem } = context;
  const client = new KafkaClient(shuffledBootstrap(context).join(','), 8_000);
  let incarnation = 0;
  const step = async () => {
    const sends = new SendRecorder(context);
    const producer = new IdempotentProducer({
      client,
      history: sends,
      random,
      topic,
      stream: `${name}.${incarnation++}`,
      partition: random.below(partitions),
      pauseMs: 150,
    });
    producer.start();
    const end = performance.now() + 3_000 + random.below(20_000);
    while (performance.now() < end && producer.problems.length === 0 && !isStopped) await sleep(50);
    await producer.stop();
    await producer.waitForResponses(5_000).catch(() => {}); // Ignore a timeout. `markUnknown` marks the batches in flight.
    sends.markUnknown();
    for (const sentence of producer.problems) problem(`${cluster.name}: ${sentence}`);
  };
  let isStopped = false;
  const loop = new ClientLoop(name, step, async () => client.close());
  return {
    name,
    stop() {
      isStopped = true;
      return loop.stop();
    },
  };
}
