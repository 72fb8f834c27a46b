import { expect, test } from 'vitest';
import { zeroUuid } from '#protocol';
import { beginQuorumEpoch } from '#protocol/apis/begin-quorum-epoch.ts';
import { describeQuorum } from '#protocol/apis/describe-quorum.ts';
import { endQuorumEpoch } from '#protocol/apis/end-quorum-epoch.ts';
import { vote } from '#protocol/apis/vote.ts';
import { createClient, listenAsBroker, startBrokers, unknownBrokerId } from './broker-fixtures.ts';

const topicsWith = <P>(partition: P) => [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0, ...partition }] }];

test('a program that joins an open cluster as a new broker cannot change the epoch or the leader of the metadata log (R15)', async () => {
  const [brokers, unknownBroker] = await Promise.all([startBrokers(3, {}), listenAsBroker()]);
  const [admin, attacker] = [createClient(), createClient({ sasl: unknownBroker.credentials() })];
  const describeLeader = async () => {
    const { topics } = await admin.send(brokers[0]!.CLIENTS, describeQuorum, { topics: topicsWith({}) });
    const { errorCode, leaderEpoch, leaderId, currentVoters = [] } = topics[0]?.partitions[0] ?? {};
    return { errorCode, leaderEpoch, leaderId, voters: currentVoters.length };
  };
  await expect.poll(() => describeLeader().catch(() => undefined)).toMatchObject({ errorCode: 'NONE', voters: 3 });
  const before = await describeLeader();
  const clusterId = null;
  const leaderEndpoints = [{ name: 'CONTROLLER', ...unknownBroker.address }];

  for (const { CONTROLLER: to } of brokers) {
    for (const epoch of [0, 1, 1000, 1_000_000].map((step) => before.leaderEpoch! + step)) {
      const candidate = {
        replicaEpoch: epoch,
        replicaId: unknownBrokerId,
        replicaDirectoryId: zeroUuid,
        lastOffsetEpoch: epoch,
        lastOffset: 1n,
      };
      const leader = { leaderId: unknownBrokerId, leaderEpoch: epoch };
      const responses = [
        await attacker.send(to, vote, { clusterId, topics: topicsWith({ ...candidate, preVote: true }) }),
        await attacker.send(to, vote, { clusterId, topics: topicsWith(candidate) }),
        await attacker.send(to, beginQuorumEpoch, { clusterId, topics: topicsWith(leader), leaderEndpoints }),
        await attacker.send(to, endQuorumEpoch, { clusterId, topics: topicsWith({ ...leader, preferredSuccessors: [] }) }),
      ];

      expect(responses.map(({ topics }) => topics[0]?.partitions[0]?.leaderEpoch)).toEqual(Array(4).fill(before.leaderEpoch));
    }
  }

  expect(await describeLeader()).toEqual(before);
});
