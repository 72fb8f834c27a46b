import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeClaim, encodeClaim } from './claim-token.ts';

const topicId = 'b3JkZXJzLW9mLXRoZS1zaA';

test('a claim is the same after it was encoded and decoded', async () => {
  const range = fc.record({ partition: fc.nat(), firstOffset: fc.bigInt(0n, 2n ** 62n), count: fc.integer({ min: 1, max: 100 }) });
  const claims = fc.record({ memberId: fc.string(), leader: fc.nat(), epoch: fc.nat(), ranges: fc.array(range, { maxLength: 20 }) });
  await fc.assert(
    fc.property(claims, ({ ranges, ...claim }) => {
      const all = ranges.map(({ partition, firstOffset, count }) => {
        return { topic: 'orders', topicId, partition, firstOffset, lastOffset: firstOffset + BigInt(count) - 1n };
      });

      expect(decodeClaim(encodeClaim({ ...claim, ranges: all }))).toEqual({ ...claim, ranges: all });
    }),
  );
});

test.each([
  '',
  'null',
  '[]',
  '["member",1,1]',
  '["member",-1,1,[]]',
  `["member",1,1,[["orders","${topicId}",[[0,"-5",1]]]]]`,
  `["member",1,1,[["orders","${topicId}",[[0,"0",0]]]]]`,
  `["member",1,1,[["orders","${topicId}",[[0,"0",1000000000]]]]]`,
  `["member",1,1,[["${'t'.repeat(250)}","${topicId}",[[0,"0",1]]]]]`,
  `["${'m'.repeat(250)}",1,1,[]]`,
  '["member",1,1,[["orders","x",[[0,"0",1]]]]]',
  `["member",1,1,[["orders",["${topicId}"],[[0,"0",1]]]]]`,
])('the forged claim %s is rejected', (content) => {
  expect(() => decodeClaim(Buffer.from(content).toString('base64url'))).toThrow('"claim" must be the value');
});
