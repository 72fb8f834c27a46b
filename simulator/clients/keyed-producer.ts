import { buildRecordBatch } from '#protocol';
import { produce } from '#protocol/apis/produce.ts';
import type { SimulatedClient } from './simulated-client.ts';

/**
 * Writes values and tombstones for a few keys, without retries, until the client is stopped. The keys change over time, so a lost value or
 * tombstone is not always overwritten.
 */
export async function produceKeyedRecords(client: SimulatedClient, topics: readonly string[], onAcknowledged: () => void): Promise<void> {
  const { random, clock } = client;
  for (let count = 0; !client.isStopped && topics.length > 0;) {
    const found = await client.findTopic(client.chooseOne(topics));
    const leader = found?.partitions[0]?.leader;
    for (let batches = 3; found !== undefined && leader !== undefined && batches > 0; batches--) {
      const records = Array.from({ length: 1 + random.below(3) }, () => ({
        key: Buffer.from(`key-${(count++ >> 4) + random.below(5)}`),
        value: random.below(4) === 0 ? null : Buffer.from(`${client.name}:${count}:${'x'.repeat(random.below(100))}`),
      }));
      const partitionData = [{ index: 0, records: buildRecordBatch({ records, timestamp: clock.now() }) }];
      const request = { transactionalId: null, acks: -1, timeoutMs: 1000, topicData: [{ topicId: found.topicId, partitionData }] };
      const response = await client.send(leader, produce, request, { timeoutMs: 1500 });
      if (response?.responses[0]?.partitionResponses[0]?.errorCode !== 'NONE') break;
      onAcknowledged();
    }
    await client.pauseRandomly();
  }
}
