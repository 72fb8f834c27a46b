import { setTimeout as sleep } from 'node:timers/promises';
import { Consumer } from '@platformatic/kafka';
import { type ClientContext, ClientLoop, type RunningClient, shuffledBootstrap } from '../../../support/load/client-loop.ts';

/** Starts a @platformatic/kafka consumer that continuously reads all partitions, without a consumer group. */
export function startPlatformaticReader(name: string, context: ClientContext): RunningClient {
  const { history, topic, partitions } = context;
  const consumer = new Consumer({
    clientId: name,
    groupId: 'unused',
    bootstrapBrokers: shuffledBootstrap(context),
    timeout: 5_000,
    connectTimeout: 2_000,
    retries: 0,
  });
  consumer.on('error', () => {}); // Ignore the error here, because `fetch` and `metadata` also reject with it.
  const positions = new Array<number>(partitions).fill(0);
  let forceUpdate = true;

  const readOn = async (partition: number): Promise<number> => {
    const { id: topicId, partitions: places } = (await consumer.metadata({ topics: [topic], forceUpdate })).topics.get(topic)!;
    forceUpdate = false;
    const { leader: broker, leaderEpoch } = places[partition]!;
    const requestedOffset = positions[partition]!;
    const wanted = {
      partition,
      currentLeaderEpoch: leaderEpoch,
      fetchOffset: BigInt(requestedOffset),
      lastFetchedEpoch: -1,
      partitionMaxBytes: 262_144,
    };
    const response = await consumer.fetch({ node: broker, topics: [{ topicId, partitions: [wanted] }], maxWaitTime: 0, minBytes: 0 });
    const { records: batches, highWatermark } = response.responses[0]!.partitions[0]!;
    const records = (batches ?? []).flatMap(({ firstOffset, records: inside }) =>
      inside.map(({ offsetDelta, value }) => ({ offset: Number(firstOffset) + offsetDelta, value })),
    );
    const fresh = records.filter(({ offset }) => offset >= requestedOffset);
    if (fresh.length === 0) return 0;
    history.read({ process: name, broker, partition, requestedOffset, highWatermark: Number(highWatermark) }, fresh);
    positions[partition] = fresh.at(-1)!.offset + 1;
    return fresh.length;
  };

  const step = async () => {
    let count = 0;
    for (let partition = 0; partition < partitions; partition++) {
      count += await readOn(partition).catch(() => {
        forceUpdate = true;
        return 0;
      });
    }
    await sleep(count === 0 ? 300 : 100);
  };
  return new ClientLoop(name, step, () => consumer.close(true).catch(() => {}));
}
