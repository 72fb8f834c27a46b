import { setTimeout as sleep } from 'node:timers/promises';
import { isRetriableFailure } from '#client';
import { NetworkError } from '#platform';
import { KafkaError } from '#protocol';
import type { KafkaClient } from '../kafka-client.ts';

const timeoutMs = 120_000;
const pauseMs = 100;

/** Repeats a read until it succeeds, because leaders move after restarts of brokers. @throws the last error after two minutes */
export async function untilRead<Result>(client: KafkaClient, read: () => Promise<Result>): Promise<Result> {
  const deadline = performance.now() + timeoutMs;
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (!isRetriableFailure(error) || performance.now() > deadline) throw error;
      await sleep(pauseMs);
      await client.refresh().catch(() => {});
    }
  }
}

/** Creates a topic. Retries, because a busy machine can delay the response or cause an election. */
export function ensureTopic(client: KafkaClient, name: string, partitions: number, configs?: Record<string, string>): Promise<void> {
  return untilRead(client, async () => {
    const errorCode = await client.createTopic(name, partitions, configs);
    if (errorCode !== 'NONE' && errorCode !== 'TOPIC_ALREADY_EXISTS') throw new KafkaError(errorCode, `cannot create topic ${name}`);
  });
}

/** Rethrows an error, unless a fault can cause it. */
export function rethrowUnexpected(error: unknown): void {
  if (!(error instanceof NetworkError) && !(error instanceof KafkaError && error.errorName !== 'CORRUPT_MESSAGE')) throw error;
}
