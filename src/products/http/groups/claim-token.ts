import type { Claim, ClaimedRange } from '#client';
import { maxBytesOfKind } from '#protocol';
import { HttpProblem } from '../errors/problem.ts';

/** Maximum number of records in a claim token. Without this limit, a client could forge a token that locks any number of records. */
const maxRecords = 10_000;
/**
 * Maximum length of a claim token, which limits the time spent parsing a forged token. The limit leaves room for one offset range per
 * record.
 */
export const maxClaimLength = 512 * 1024;

type Ranges = readonly (readonly [partition: number, firstOffset: string, count: number])[];
type Content = readonly [memberId: string, leader: number, epoch: number, topics: readonly (readonly [name: string, id: string, Ranges])[]];

/** Encodes a claim as a text token, so that any broker can handle the next request for this claim. */
export function encodeClaim({ memberId, leader, epoch, ranges }: Claim): string {
  const topics = [...Map.groupBy(ranges, ({ topicId }) => topicId)].map(([id, sameTopic]) => {
    const encoded = sameTopic.map(
      ({ partition, firstOffset, lastOffset }) => [partition, String(firstOffset), Number(lastOffset - firstOffset) + 1] as const,
    );
    return [sameTopic[0]!.topic, id, encoded] as const;
  });
  const content: Content = [memberId, leader, epoch, topics];
  return Buffer.from(JSON.stringify(content)).toString('base64url');
}

/** @throws HttpProblem 400 */
export function decodeClaim(token: string): Claim {
  let claim: Claim | undefined;
  try {
    const [memberId, leader, epoch, topics] = JSON.parse(Buffer.from(token, 'base64url').toString()) as Content;
    const ranges = topics.flatMap(([topic, topicId, encoded]) =>
      encoded.map(([partition, first, count]): ClaimedRange => {
        const firstOffset = BigInt(first);
        return { topic, topicId, partition, firstOffset, lastOffset: firstOffset + BigInt(count) - 1n };
      }),
    );
    claim = { memberId, leader, epoch, ranges };
  } catch {
    // Checked below.
  }
  if (claim === undefined || !isValid(claim))
    throw new HttpProblem(400, 'INVALID_REQUEST', '"claim" must be the value from the response of POST /v1/groups/{group}/claims.');
  return claim;
}

function isValid({ memberId, leader, epoch, ranges }: Claim): boolean {
  const records = ranges.reduce((sum, { firstOffset, lastOffset }) => sum + Number(lastOffset - firstOffset) + 1, 0);
  return (
    isName(memberId) &&
    [leader, epoch, ...ranges.map(({ partition }) => partition)].every(
      (number) => Number.isInteger(number) && number >= 0 && number < 2 ** 31,
    ) &&
    ranges.every(
      ({ topic, topicId, firstOffset, lastOffset }) =>
        isName(topic) &&
        typeof topicId === 'string' &&
        /^[\w-]{22}$/.test(topicId) &&
        firstOffset >= 0n &&
        lastOffset >= firstOffset &&
        lastOffset < 2n ** 63n,
    ) &&
    records <= maxRecords
  );
}

/** Whether a value is a string that is short enough for a name. The length is limited because names are repeated for each record. */
function isName(name: unknown): boolean {
  return typeof name === 'string' && name.length <= maxBytesOfKind.topicName;
}
