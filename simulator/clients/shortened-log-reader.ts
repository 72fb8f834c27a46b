import type { Address } from '#platform';
import { batchesIn } from '#protocol';
import { fetch } from '#protocol/apis/fetch.ts';
import { type CommittedLog, type DecodedBatch, decodeBatch, latestValues } from '../checkers/committed-logs.ts';
import { Violation } from '../violation.ts';
import type { SimulatedClient } from './simulated-client.ts';

/**
 * Reads a replica from its log start offset, and checks that no later committed batch is missing (S21).
 * @param isCompacted then only the last value of each key is compared. Pass it only while no client writes
 * @returns the number of records; undefined if a request has failed before the end
 */
export async function readShortenedLog(
  client: SimulatedClient,
  replica: Address,
  { topic, topicId, partition, batches: committed }: CommittedLog,
  isCompacted = false,
): Promise<number | undefined> {
  let [startOffset, fetchOffset] = [0n, 0n];
  let found: DecodedBatch[] = [];
  for (;;) {
    const topics = [{ topicId, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 16 }] }];
    const response = await client.send(
      replica,
      fetch,
      { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 16, rackId: 'any', topics },
      { timeoutMs: 1000 },
    );
    const result = response?.responses[0]?.partitions[0];
    if (result?.errorCode === 'OFFSET_OUT_OF_RANGE' && result.logStartOffset > fetchOffset) {
      [startOffset, fetchOffset, found] = [result.logStartOffset, result.logStartOffset, []];
      continue;
    }
    if (result?.errorCode !== 'NONE') return undefined;
    const batches = Array.from(batchesIn(result.records ?? Buffer.alloc(0)), decodeBatch);
    if (batches.length === 0 && fetchOffset < result.highWatermark) return undefined;
    found.push(...batches);
    fetchOffset = found.at(-1)?.endOffset ?? fetchOffset;
    if (fetchOffset >= result.highWatermark) break;
  }
  const expected = committed.filter(({ endOffset }) => endOffset > startOffset && (isCompacted || endOffset <= fetchOffset));
  const contentOf = (batches: readonly DecodedBatch[]) =>
    isCompacted
      ? [...latestValues(batches.flatMap(({ records }) => records))].sort().map(String)
      : batches.map(({ bytes }) => bytes.toString('latin1'));
  const [is, should] = [contentOf(found), contentOf(expected)];
  if (is.length !== should.length || is.some((item, index) => item !== should[index]))
    throw new Violation('S21', `${replica.host}: ${topic}-${partition} lacks committed records from ${startOffset} to ${fetchOffset}`);
  return found.reduce((sum, { records }) => sum + records.length, 0);
}
