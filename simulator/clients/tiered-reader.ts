import { batchesIn } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import type { CommittedLogs, DecodedBatch } from '../checkers/committed-logs.ts';
import { partitionKeyOf } from '../checkers/transaction-history.ts';
import type { TopicPlan } from '../plan/plan.ts';
import { Violation } from '../violation.ts';
import type { SimulatedClient } from './simulated-client.ts';

/**
 * Reads partition 0 of a tiered topic from its start, and compares each batch with the committed one. Only retention.ms may delete records.
 * @returns false if a request has failed before the end
 */
export async function readTieredPartition(
  client: SimulatedClient,
  { name, configs }: TopicPlan,
  committed: CommittedLogs,
  onBatch: (host: string, batch: DecodedBatch) => void,
): Promise<boolean> {
  const found = await client.findTopic(name);
  const leader = found?.partitions[0]?.leader;
  if (found === undefined || leader === undefined) return false;
  const { topicId } = found;
  const retentionMs = Number(configs['retention.ms']);
  const expectedAt = (offset: bigint) =>
    committed.logs.get(partitionKeyOf(topicId, 0))?.batches.find(({ baseOffset }) => baseOffset === offset);
  for (let fetchOffset = 0n; ;) {
    const topics = [{ topicId, partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 4000 }] }];
    const response = await client.send(leader, fetch, { maxWaitMs: 100, minBytes: 1, maxBytes: 4000, topics }, { timeoutMs: 1000 });
    const result = response?.responses[0]?.partitions[0];
    if (result === undefined) return false;
    const { errorCode, logStartOffset, highWatermark, records } = result;
    const where = `${leader.host}: ${name}-0`;
    if (errorCode === 'OFFSET_OUT_OF_RANGE' && logStartOffset > fetchOffset) {
      const newest = committed.logs.get(partitionKeyOf(topicId, 0))!.batches.findLast(({ baseOffset }) => baseOffset < logStartOffset)!;
      const [deleted] = batchesIn(newest.bytes);
      if (retentionMs < 0 || client.clock.now() - Number(deleted!.maxTimestamp) < retentionMs)
        throw new Violation('P1', `${where} starts at offset ${logStartOffset}, but the records before it have not expired`);
      fetchOffset = logStartOffset;
      continue;
    }
    if (errorCode === 'OFFSET_OUT_OF_RANGE') throw new Violation('P1', `${where} says that offset ${fetchOffset} is out of range`);
    if (errorCode !== 'NONE') return false;
    const from = fetchOffset;
    for (const { buffer } of batchesIn(records ?? Buffer.alloc(0))) {
      const expected = expectedAt(fetchOffset);
      if (!expected?.bytes.equals(buffer))
        throw new Violation('P13', `${where} does not return the committed batch at offset ${fetchOffset}`);
      onBatch(leader.host, expected);
      fetchOffset = expected.endOffset;
    }
    if (fetchOffset >= highWatermark) return true;
    if (fetchOffset === from && client.random.below(4) === 0) return false;
  }
}
