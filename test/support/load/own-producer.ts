import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaClient } from '../kafka-client.ts';
import { type ClientContext, ClientLoop, type RunningClient, shuffledBootstrap } from './client-loop.ts';
import { IdempotentProducer } from './idempotent-producer.ts';

/**
 * Starts this project's idempotent producer, with five batches in flight and all compression codecs. It restarts regularly with a new
 * producer id.
 */
export function startOwnProducer(name: string, context: ClientContext): RunningClient {
  const { history, topic, partitions, random, reportProblem: problem } = context;
  const client = new KafkaClient(shuffledBootstrap(context).join(','), 8_000);
  let incarnation = 0;
  const step = async () => {
    const producer = new IdempotentProducer({
      client,
      history,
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
    await producer.waitForResponses(5_000).catch(() => {}); // Ignore a timeout. The batches in flight stay unknown.
    for (const sentence of producer.problems) problem(sentence);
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
