import { setTimeout as sleep } from 'node:timers/promises';
import { type ClientContext, ClientLoop, type RunningClient } from '../../../support/load/client-loop.ts';
import { until } from '../../../support/until.ts';

/**
 * Starts a consumer that reads a few messages from random offsets with GET /consume, from any broker. Half of the offsets are near the end
 * of the log.
 */
export function startHttpReader(name: string, context: ClientContext): RunningClient {
  const { cluster, history, partitions, random } = context;
  const step = async () => {
    const partition = random.below(partitions);
    const broker = cluster.ids[random.below(cluster.ids.length)]!;
    const end = history.seenEnds[partition] ?? 0;
    const from = random.below(2) === 0 ? Math.max(0, end - random.below(5)) : random.below(end + 1);
    // Read up to five consecutive offsets.
    for (let offset = from; offset < from + 5; offset++) if ((await readOverHttp(name, context, broker, partition, offset)) !== 200) break;
    await sleep(20 + random.below(40));
  };
  return new ClientLoop(name, step);
}

/** Reads random offsets through each broker after the faults. @returns the offsets that a broker did not return */
export async function readSamplesOverHttp(context: ClientContext, count: number): Promise<string[]> {
  const { cluster, history, partitions, random } = context;
  const problems: string[] = [];
  for (const broker of cluster.ids) {
    for (let i = 0; i < count && problems.length === 0; i++) {
      const partition = random.below(partitions);
      if (!history.seenEnds[partition]) continue;
      const offset = random.below(history.seenEnds[partition]);
      let status: number | undefined;
      // Retry timeouts and unavailable leaders, because a busy machine can cause both.
      const isFinal = async () =>
        ![undefined, 503, 504].includes((status = await readOverHttp('final-http', context, broker, partition, offset)));
      await until(isFinal, { forMs: 120_000 }).catch(() => {});
      if (status !== 200) problems.push(`broker ${broker} does not return ${partition}/${offset} over HTTP: ${status ?? 'no response'}`);
    }
  }
  return problems;
}

/** Reads one message with GET /consume, and records it. @returns the status, or undefined if there was no response */
async function readOverHttp(process: string, context: ClientContext, broker: number, partition: number, offset: number) {
  try {
    const url = context.cluster.url(broker, `/consume?topic=${context.topic}&partition=${partition}&offset=${offset}`);
    const response = await fetch(url, { signal: AbortSignal.timeout(5_000) });
    const text = await response.text();
    if (response.status !== 200) return response.status;
    const { message: value } = JSON.parse(text) as { message: string };
    context.history.read({ process, broker, partition, requestedOffset: offset }, [{ offset, value }]);
    return response.status;
  } catch {
    return undefined;
  }
}
