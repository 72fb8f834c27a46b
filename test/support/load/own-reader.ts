import { setTimeout as sleep } from 'node:timers/promises';
import { KafkaClient } from '../kafka-client.ts';
import { type ClientContext, ClientLoop, type RunningClient, shuffledBootstrap } from './client-loop.ts';
import { rethrowUnexpected } from './retry.ts';

/**
 * Starts a consumer that reads all partitions from the start, and then new records. Like Kafka's consumers, it sends the leader epoch with
 * each fetch. After it has fetched from a new leader, it never fetches from a former one.
 */
export function startFollowingReader(name: string, context: ClientContext): RunningClient {
  const { history, topic, partitions, random } = context;
  const client = new KafkaClient(shuffledBootstrap(context).join(','), 6_000);
  const positions = new Array<number>(partitions).fill(0);
  const epochs = new Array<number>(partitions).fill(-1);

  const readOn = async (partition: number): Promise<number> => {
    const state = client.partitionsOf(topic)[partition];
    if (state === undefined || state.leader < 0 || state.leaderEpoch < epochs[partition]!) {
      await client.refresh();
      return 0;
    }
    epochs[partition] = state.leaderEpoch;
    const { leader: broker, leaderEpoch } = state;
    const requestedOffset = positions[partition]!;
    const read = { process: name, broker, partition, requestedOffset };
    if (random.below(20) === 0) {
      const offset = await client.endOffset(topic, partition, leaderEpoch);
      history.endOffset(name, partition, Number(offset));
      return 0;
    }
    const fetched = await client.fetchFrom(topic, { partition, offset: BigInt(requestedOffset), leaderEpoch, maxBytes: 262_144 });
    if (fetched.errorCode === 'OFFSET_OUT_OF_RANGE') history.read({ ...read, isOutOfRange: true }, []);
    if (fetched.errorCode !== 'NONE') {
      await client.refresh();
      return 0;
    }
    const { records, highWatermark } = fetched;
    if (records.length === 0) return 0;
    history.read({ ...read, highWatermark: Number(highWatermark) }, records);
    positions[partition] = Number(records.at(-1)!.offset) + 1;
    return records.length;
  };

  const step = async () => {
    let count = 0;
    for (let partition = 0; partition < partitions; partition++) {
      count += await readOn(partition).catch(async (error: unknown) => {
        rethrowUnexpected(error);
        await client.refresh().catch(rethrowUnexpected);
        return 0;
      });
    }
    await sleep(count === 0 ? 200 : 50);
  };
  return new ClientLoop(name, step, async () => client.close());
}

/** Starts a consumer that reads random offsets from random brokers: leaders, followers and former leaders. */
export function startRandomReader(name: string, context: ClientContext): RunningClient {
  const { cluster, history, topic, partitions, random } = context;
  const client = new KafkaClient(shuffledBootstrap(context).join(','), 6_000);
  const step = async () => {
    const partition = random.below(partitions);
    const broker = cluster.ids[random.below(cluster.ids.length)]!;
    const end = history.seenEnds[partition] ?? 0;
    // Half of the offsets are near the end of the log, where errors are most likely.
    const requestedOffset = random.below(2) === 0 ? Math.max(0, end - random.below(20)) : random.below(end + 1);
    try {
      const fetched = await client.fetchFrom(topic, { partition, offset: BigInt(requestedOffset), broker, maxBytes: 16_384 });
      const read = { process: name, broker, partition, requestedOffset, highWatermark: Number(fetched.highWatermark) };
      if (fetched.records.length > 0) history.read(read, fetched.records);
    } catch (error) {
      rethrowUnexpected(error);
      await client.refresh().catch(rethrowUnexpected);
    }
    await sleep(30 + random.below(60));
  };
  return new ClientLoop(name, step, async () => client.close());
}
