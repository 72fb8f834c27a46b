import { setTimeout as sleep } from 'node:timers/promises';
import { isRetriableFailure } from '#client';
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
