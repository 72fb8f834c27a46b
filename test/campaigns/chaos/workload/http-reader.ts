import { type ClientContext, ClientLoop, type RunningClient, recordEndOffset, removePadding, sleep } from './context.ts';

/**
 * Starts a consumer that reads a few messages from random offsets with GET /consume, from any broker. Half of the offsets are near the end
 * of the log.
 */
export function startHttpReader(name: string, context: ClientContext): RunningClient {
  const { cluster, history, partitions, random, seenEndOffsets: ends } = context;
  const step = async () => {
    const partition = random.below(partitions);
    const broker = cluster.ids[random.below(cluster.ids.length)]!;
    const end = ends[partition] ?? 0;
    const from = random.below(2) === 0 ? Math.max(0, end - random.below(5)) : random.below(end + 1);
    // Read up to five consecutive offsets.
    for (let requestedOffset = from; requestedOffset < from + 5; requestedOffset++) {
      const invokedAt = history.now();
      const value = await readOverHttp(context, broker, partition, requestedOffset);
      if (value === undefined) break;
      history.read({
        process: name,
        broker,
        partition,
        requestedOffset,
        invokedAt,
        records: [{ offset: requestedOffset, value: removePadding(value) }],
      });
      recordEndOffset(context, partition, requestedOffset + 1);
    }
    await sleep(20 + random.below(40));
  };
  return new ClientLoop(name, step);
}

/**
 * Reads one message with GET /consume.
 * @returns undefined if there is no message or no response
 */
export async function readOverHttp(
  { cluster, topic }: Pick<ClientContext, 'cluster' | 'topic'>,
  broker: number,
  partition: number,
  offset: number,
): Promise<string | undefined> {
  try {
    const response = await fetch(cluster.url(broker, `/consume?topic=${topic}&partition=${partition}&offset=${offset}`), {
      signal: AbortSignal.timeout(5_000),
    });
    const text = await response.text();
    return response.status === 200 ? (JSON.parse(text) as { message: string }).message : undefined;
  } catch {
    return undefined;
  }
}
