import type { Clock } from '#platform';
import type { ProducerStates } from './producer-state.ts';

const longestIdleMs = 24 * 3_600_000;
/**
 * Minimum idle time before the state of a producer may be removed, because the producer may still retry a batch. For comparison, the
 * default of delivery.timeout.ms is 2 minutes.
 */
const shortestIdleMs = 5 * 60_000;

/**
 * Removes the states of the producers that have been idle for the longest time, if the logs have more than `maxCount` of these states. Each
 * state takes a few hundred bytes until producer.id.expiration.ms has passed, and clients can create an unlimited number of producers.
 */
export async function limitProducers(
  logs: readonly Pick<ProducerStates, 'expire' | 'count'>[],
  maxCount: number,
  { now, clock }: { now: number; clock: Clock },
): Promise<void> {
  const { scheduler } = clock;
  for (let idleMs = Number.POSITIVE_INFINITY; ; idleMs = Math.max(shortestIdleMs, Math.min(idleMs / 2, longestIdleMs))) {
    let count = 0;
    for (const producers of logs) {
      producers.expire(now, idleMs);
      count += producers.count;
      await scheduler.pause();
    }
    if (count <= maxCount || idleMs === shortestIdleMs) return;
  }
}
