import { afterAll, beforeAll, expect, test } from 'vitest';
import { withCluster } from '#cli/common/with-cluster.ts';
import { runInProcess } from '#cli/testing-in-process.ts';
import type { Cluster } from '#client';
import { startCluster } from '#embed';
import { addRaftVoter } from '#protocol/apis/add-raft-voter.ts';
import { removeRaftVoter } from '#protocol/apis/remove-raft-voter.ts';
import { eventually } from './cluster.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3 });
});
afterAll(() => cluster?.close());

/** Repeats the request while the previous change is not committed. Voters change one at a time (KIP-853). */
const changeVoter = (send: (connection: Cluster) => Promise<{ errorCode: string; errorMessage: string | null }>) =>
  eventually(
    () => withCluster({ bootstrapServer: cluster.bootstrap }, send),
    ({ errorMessage }) => !/another voter change is not committed yet/i.test(errorMessage ?? ''),
  );

interface QuorumDescription {
  readonly leader: number;
  readonly voters: readonly { node: number; directory: string }[];
  readonly observers: readonly { node: number; directory: string }[];
}
const describeQuorum = async () =>
  JSON.parse((await runInProcess(['quorum', 'describe', '--json', '-b', cluster.bootstrap])).output) as QuorumDescription;
const nodes = (members: readonly { node: number }[]) => members.map(({ node }) => node).sort();

test('a quorum voter that is removed continues as an observer, and can become a voter again', { timeout: 60_000 }, async () => {
  const before = await eventually(describeQuorum, ({ voters }) => voters.length === 3);
  // Remove the leader, so that another controller sees the missing voter.
  const { node: id, directory } = before.voters.find(({ node }) => node === before.leader)!;
  const others = nodes(before.voters).filter((node) => node !== id);
  const voter = { clusterId: null, voterId: id, voterDirectoryId: directory };
  const remove = () => changeVoter((connection) => connection.send('controller', removeRaftVoter, voter));
  const add = () =>
    changeVoter((connection) => {
      const { host, port } = connection.metadata.brokers.get(id)!.endpoints[0]!;
      return connection.send('controller', addRaftVoter, { ...voter, timeoutMs: 25_000, listeners: [{ name: 'CONTROLLER', host, port }] });
    });

  expect(await remove()).toMatchObject({ errorCode: 'NONE' });
  const without = await eventually(describeQuorum, ({ observers }) => observers.length === 1);
  expect([nodes(without.voters), nodes(without.observers)]).toEqual([others, [id]]);
  expect(await remove()).toMatchObject({ errorCode: 'VOTER_NOT_FOUND' });

  expect(await add()).toMatchObject({ errorCode: 'NONE' });
  expect(nodes((await describeQuorum()).voters)).toEqual([1, 2, 3]);
  expect(await add()).toMatchObject({ errorCode: 'DUPLICATE_VOTER' });
});
