import { afterAll, beforeAll, expect, test } from 'vitest';
import { runInProcess } from '#cli/testing-in-process.ts';
import { startCluster } from '#embed';
import { eventually } from './cluster.ts';

let cluster: Awaited<ReturnType<typeof startCluster>>;
beforeAll(async () => {
  cluster = await startCluster({ brokers: 3 });
});
afterAll(() => cluster?.close());

const quorum = (...args: string[]) => runInProcess(['quorum', ...args, `--bootstrap-server=${cluster.bootstrap}`]);

/** Repeats the command while the previous change is not committed. Voters change one at a time (KIP-853). */
const changeVoter = (...args: string[]) =>
  eventually(
    () => quorum(...args),
    ({ errors }) => !errors.includes('Another voter change is not committed yet'),
  );

interface QuorumDescription {
  readonly leader: number;
  readonly voters: readonly { node: number; directory: string }[];
  readonly observers: readonly { node: number; directory: string }[];
}
const describeQuorum = async () => JSON.parse((await quorum('describe', '--json')).output) as QuorumDescription;
const nodes = (members: readonly { node: number }[]) => members.map(({ node }) => node).sort();

test('a quorum voter that is removed continues as an observer, and can become a voter again', { timeout: 60_000 }, async () => {
  const before = await eventually(describeQuorum, ({ voters }) => voters.length === 3);
  // Remove the leader, so that another controller sees the missing voter.
  const { node: id, directory } = before.voters.find(({ node }) => node === before.leader)!;
  const others = nodes(before.voters).filter((node) => node !== id);

  expect(await changeVoter('remove-voter', `${id}`)).toEqual({
    code: 0,
    output: `Broker ${id} is no longer a voter (directory ${directory}). 2 voters left.\n`,
    errors: expect.stringMatching(/keeps 3 voters .* may add or remove another voter.* controller.quorum.target.voters=0\n$/),
  });
  const without = await eventually(describeQuorum, ({ observers }) => observers.length === 1);
  expect([nodes(without.voters), nodes(without.observers)]).toEqual([others, [id]]);
  expect(await quorum('remove-voter', `${id}`)).toMatchObject({
    code: 3,
    errors: `error: Broker ${id} is not a voter. Voters: ${others.join(', ')}; observers: ${id}.\n`,
  });

  const added = await changeVoter('add-voter', `${id}`, '--json');
  expect(added).toEqual({ code: 0, output: `{"added":${id},"directory":"${directory}"}\n`, errors: '' });
  expect(nodes((await describeQuorum()).voters)).toEqual([1, 2, 3]);
  expect(await quorum('add-voter', `${id}`)).toMatchObject({ code: 1, errors: `error: Broker ${id} is already a voter.\n` });
});

test.each([
  { args: ['add-voter', '7'], code: 3, error: 'Broker 7 is not an observer of the metadata log. Start the broker' },
  { args: ['remove-voter', 'three'], code: 2, error: '<id>=three: must be a broker id from 0 to 2147483647.' },
])('the quorum command with the invalid arguments $args exits with $code', async ({ args, code, error }) => {
  expect(await quorum(...args)).toMatchObject({ code, errors: expect.stringContaining(error) });
});
