import { expect, test } from 'vitest';
import type { MetadataImage } from '#metadata';
import type { Voter } from '#raft';
import { adviseOnSilentVoters, countPartitionsNotInSync, explainLostMajority, findAwaitedVoters, findDownVoters } from './quorum-status.ts';

const voter = (id: number, more: Partial<Voter> = {}): Voter => ({
  id,
  directoryId: `disk-${id}`,
  address: { host: 'host', port: id },
  ...more,
});
const voters = [voter(1), voter(2), voter(3)];

/**
 * Builds metadata with one topic.
 * @param directories directory ids of brokers 1, 2 and 3; undefined if the broker is not registered
 */
function buildImage(directories: readonly (string | undefined)[], ...isrs: (readonly number[])[]): MetadataImage {
  const partitions = isrs.map((isr) => ({ replicas: [1, 2, 3], isr }));
  return {
    brokers: { get: (id: number) => (directories[id - 1] === undefined ? undefined : { id, directories: [directories[id - 1]] }) },
    topics: { all: () => [{ partitions }] },
  } as unknown as MetadataImage;
}

test('quorum status counts the replicas of a broker that are not in the ISR', () => {
  const image = buildImage([], [1, 2, 3], [1, 2], [1], [3, 1]);

  expect(countPartitionsNotInSync(2, image)).toBe(2);
});

test.each([
  { because: 'no disk was replaced', registered: ['disk-1', 'disk-2', 'disk-3'], members: voters, expected: [] },
  { because: 'the disk of broker 2 was replaced', registered: ['disk-1', 'new', 'disk-3'], members: voters, expected: [2] },
  {
    because: 'broker 3 has a new disk and must join the quorum again',
    registered: ['disk-1', undefined, 'new'],
    members: [voter(1), voter(3, { awaited: true })],
    expected: [3],
  },
  {
    because: 'broker 3 was unregistered before it joined the quorum again',
    registered: ['disk-1'],
    members: [voter(1), voter(3, { awaited: true })],
    expected: [],
  },
])('brokers $expected are reported as missing voters: $because', ({ expected, members, registered }) => {
  expect(findAwaitedVoters(members, buildImage(registered))).toEqual(expected);
});

test('the metadata quorum has no majority when two of three voters have lost their disks', () => {
  expect(explainLostMajority({ voters, lostVoters: [voter(2)] })).toBeUndefined();
  expect(explainLostMajority({ voters, lostVoters: [voter(2), voter(3)] })).toContain('2 of its 3 voters have lost their disks (2, 3)');
});

test.each([
  { lost: [2], silent: [1], advice: 'The disk of broker 2 was lost, so start broker 1' },
  { lost: [], silent: [1, 2], advice: '' },
  { lost: [2], silent: [], advice: '' },
  { lost: [2], silent: [2], advice: '' },
])('with lost voters $lost and silent voters $silent, the advice is $advice', ({ lost, silent, advice }) => {
  const members = [1, 2, 3].map((id) => voter(id, { address: { host: '::1', port: id } }));
  const unreachablePeers = new Map(silent.map((id) => [`[::1]:${id}`, 'ECONNREFUSED']));

  const text = adviseOnSilentVoters({ voters: members, lostVoters: members.filter(({ id }) => lost.includes(id)), unreachablePeers });

  expect(text.split('. ')[1] ?? '').toBe(advice);
});

test('fenced, unresponsive and rejoining voters count as down, but a healthy controller-only voter does not', () => {
  const image = { brokers: new Map([[1, { fenced: true }]]) } as unknown as MetadataImage;
  const committedVoters = [voter(1), voter(2), voter(3, { awaited: true }), voter(4)];

  expect(findDownVoters({ committedVoters, silentVoters: [2] }, image)).toEqual([1, 2, 3]);
});
