import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { batch, TestNode } from './testing.ts';
import type { RaftRequest } from './types.ts';

const maxInt32 = 2 ** 31 - 1;
const maxInt64 = 2n ** 63n - 1n;
const epoch = fc.constantFrom(-maxInt32 - 1, -1, 0, 1, 2, 3, 1000, maxInt32 - 1, maxInt32);
const offset = fc.constantFrom(-maxInt64 - 1n, -1n, 0n, 1n, 2n, 3n, maxInt64 - 1n, maxInt64);
const brokerId = fc.constantFrom(-maxInt32 - 1, -1, 0, 1, 2, 3, 4, maxInt32);
const replica = fc.record({ id: brokerId, directoryId: fc.constantFrom('directory-1', 'directory-2', 'AAAAAAAAAAAAAAAAAAAAAA') });
const address = fc.constantFrom({ host: 'host', port: 2 }, { host: '', port: 0 }, { host: 'a\0b', port: 65_535 });
const newVoter = fc.tuple(replica, address).map(([key, at]) => ({ ...key, address: at }));
const clusterId = fc.constantFrom(null, 'cluster', 'another');

const anyRequest: fc.Arbitrary<RaftRequest> = fc.oneof(
  fc.record({
    type: fc.constant('vote' as const),
    clusterId,
    epoch,
    candidate: replica,
    voter: replica,
    lastEpoch: epoch,
    lastOffset: offset,
    preVote: fc.boolean(),
  }),
  fc.record({
    type: fc.constant('beginQuorumEpoch' as const),
    clusterId,
    epoch,
    leaderId: brokerId,
    leaderAddress: fc.option(address, { nil: undefined }),
    voter: replica,
  }),
  fc.record({ type: fc.constant('endQuorumEpoch' as const), clusterId, epoch, leaderId: brokerId, preferred: fc.array(replica) }),
  fc.record({
    type: fc.constant('fetch' as const),
    clusterId,
    replica,
    epoch,
    fetchOffset: offset,
    lastFetchedEpoch: epoch,
    highWatermark: offset,
    maxWaitMs: fc.constantFrom(0, 30_000),
  }),
  fc.record({
    type: fc.constant('fetchSnapshot' as const),
    clusterId,
    replica,
    epoch,
    snapshot: fc.record({ endOffset: offset, epoch }),
    position: fc.constantFrom(-1, 0, Number(maxInt64)),
  }),
  fc.record({
    type: fc.constant('addVoter' as const),
    clusterId,
    voter: newVoter,
    timeoutMs: fc.constantFrom(0, maxInt32),
    ackWhenCommitted: fc.boolean(),
  }),
  fc.record({ type: fc.constant('removeVoter' as const), clusterId, voter: replica }),
  fc.record({ type: fc.constant('updateVoter' as const), clusterId, epoch, voter: newVoter }),
);

/** A fetch of voter 2 that commits all records of the leader, so that voter changes are possible. */
function caughtUpFetch({ core, log }: TestNode): RaftRequest {
  return {
    type: 'fetch',
    clusterId: 'cluster',
    replica: { id: 2, directoryId: 'directory-2' },
    epoch: core.epoch,
    fetchOffset: log.endOffset,
    lastFetchedEpoch: core.epoch,
    highWatermark: 0n,
    maxWaitMs: 0,
  };
}

test.each(['follower', 'leader'])('no sequence of requests makes the Raft state machine of a %s throw', async (state) => {
  await fc.assert(
    fc.property(fc.array(anyRequest, { minLength: 1, maxLength: 8 }), (requests) => {
      const node = new TestNode({ batches: [batch(0n, 1, [1, 2, 3]), batch(1n, 1)] });
      if (state === 'leader') {
        node.lead(2, 3);
        node.request(caughtUpFetch(node));
      }

      for (const request of requests) {
        node.request(request);
        node.wait();
      }

      expect(node.core.epoch).toBeLessThan(maxInt32);
    }),
    { numRuns: 500 },
  );
});
