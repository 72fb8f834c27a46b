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

interface QuorumDescription {
  readonly voters: readonly { node: number; directory: string }[];
  readonly observers: readonly { node: number; directory: string }[];
}
const describeQuorum = async () => JSON.parse((await quorum('describe', '--json')).output) as QuorumDescription;
const nodes = (members: readonly { node: number }[]) => members.map(({ node }) => node).sort();

test('a quorum voter that is removed continues as an observer, and can become a voter again', { timeout: 60_000 }, async () => {
  const { directory } = (await describeQuorum()).voters.find(({ node }) => node === 3)!;

  expect(await quorum('remove-voter', '3')).toEqual({
    code: 0,
    output: `Broker 3 is no longer a voter (directory ${directory}). 2 voters left.\n`,
    errors: expect.stringMatching(/keeps 3 voters .* will undo this change.* controller.quorum.target.voters=0\n$/),
  });
  const without = await eventually(describeQuorum, ({ observers }) => observers.length === 1);
  expect([nodes(without.voters), nodes(without.observers)]).toEqual([[1, 2], [3]]);
  expect(await quorum('remove-voter', '3')).toMatchObject({
    code: 3,
    errors: 'error: Broker 3 is not a voter. Voters: 1, 2; observers: 3.\n',
  });

  expect(await quorum('add-voter', '3', '--json')).toEqual({ code: 0, output: `{"added":3,"directory":"${directory}"}\n`, errors: '' });
  expect(nodes((await describeQuorum()).voters)).toEqual([1, 2, 3]);
  expect(await quorum('add-voter', '3')).toMatchObject({ code: 1, errors: 'error: Broker 3 is already a voter.\n' });
});

test.each([
  { args: ['add-voter', '7'], code: 3, error: 'Broker 7 is not an observer of the metadata log. Start the broker' },
  { args: ['remove-voter', 'three'], code: 2, error: '<id>=three: must be a broker id from 0 to 2147483647.' },
])('the quorum command with the invalid arguments $args exits with $code', async ({ args, code, error }) => {
  expect(await quorum(...args)).toMatchObject({ code, errors: expect.stringContaining(error) });
});
