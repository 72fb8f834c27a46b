import { expect, test } from 'vitest';
import { ControllerSearch } from './controller-search.ts';

const voters = [1, 2, 3].map((id) => ({ id, directoryId: `directory-${id}`, address: { host: 'host', port: id } }));
const leader = (id: number) => ({ leaderId: id, leaderEpoch: id, address: voters[id - 1]!.address });

test('a broker with a stuck disk tries the next voter, but prefers a new leader that Raft still finds', () => {
  const raft = { voters, leader: leader(1) };
  const search = new ControllerSearch({ nodeId: 4, raft, isDiskStuck: () => true });
  search.missed(1);
  expect(search.controller()?.id).toBe(2);

  raft.leader = leader(3);
  search.missed(2);

  expect(search.controller()?.id).toBe(3);
});
