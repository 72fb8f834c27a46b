import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaClient } from '../../support/kafka-client.ts';
import type { ClientContext } from '../../support/load/client-loop.ts';
import { rethrowUnexpected } from '../../support/load/retry.ts';

const retryIntervalMs = 100;

/**
 * Waits until every partition has a leader and all its replicas are in sync.
 * @returns the duration in milliseconds, or a description of the partitions that are not in sync
 */
export async function waitUntilInSync(
  context: Pick<ClientContext, 'cluster' | 'topic' | 'partitions'>,
  timeoutMs: number,
): Promise<number | string> {
  const client = new KafkaClient(context.cluster.bootstrap, 10_000);
  const start = performance.now();
  try {
    for (;;) {
      await client.refresh().catch(rethrowUnexpected);
      const states = client.partitionsOf(context.topic);
      const missing = states.filter(({ leader, isr, replicas }) => leader < 0 || isr.length < replicas.length);
      if (missing.length === 0 && states.length === context.partitions) return performance.now() - start;
      if (performance.now() - start > timeoutMs) {
        const each = missing.map(
          ({ partition, leader, isr, replicas }) => `partition ${partition}: leader ${leader}, ISR [${isr}] of [${replicas}]`,
        );
        return states.length === 0 ? 'no broker returned metadata for the topic' : each.join('; ');
      }
      await sleep(retryIntervalMs);
    }
  } finally {
    client.close();
  }
}
