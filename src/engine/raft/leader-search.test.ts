import { expect, test } from 'vitest';
import { TestNode, voter } from './testing.ts';
import type { RaftEffect, RaftResponse } from './types.ts';

type Send = Extract<RaftEffect, { type: 'send' }>;

const sendsIn = (effects: readonly RaftEffect[]) => effects.filter((effect) => effect.type === 'send');

function respond(node: TestNode, { requestId }: Send, epoch: number, leaderId: number, error: 'NONE' | 'NOT_LEADER_OR_FOLLOWER') {
  const leader = { epoch, leaderId, leaderAddress: voter(leaderId).address };
  const response: RaftResponse = { type: 'fetch', error, ...leader, highWatermark: 1n, logStartOffset: 0n };
  return sendsIn(node.step({ type: 'response', requestId, response }));
}

/** Lets time pass without any response. Returns the requests that the node has sent. */
function runUntil(node: TestNode, at: number): Send[] {
  const sent: Send[] = [];
  while (node.core.deadline <= at) sent.push(...sendsIn(node.wait()));
  node.now = at;
  return sent;
}

/** A node that follows broker 2, and its first fetch. The voters are 1, 2 and 3. */
function startFollower(id: number) {
  const node = new TestNode({ id, peers: [] });
  const [fetch] = respond(node, sendsIn(node.wait())[0]!, 1, 2, 'NOT_LEADER_OR_FOLLOWER');
  return { node, fetch: fetch! };
}

test('an observer without a leader asks each address once, without waiting for the responses', () => {
  const node = new TestNode({ id: 4, peers: [1, 2, 3, 5] });

  const ports = runUntil(node, 200).map(({ to }) => to.port);

  expect(ports.sort()).toEqual([1, 2, 3, 5]);
  expect(runUntil(node, 1900)).toEqual([]);
});

test('an observer asks nobody else while its leader responds to each fetch after the longest wait', () => {
  let { node, fetch } = startFollower(4);

  for (let round = 0; round < 10; round++) {
    expect(runUntil(node, node.now + 600)).toEqual([]);
    const sent = respond(node, fetch, 1, 2, 'NONE');
    expect(sent.map(({ to }) => to.port)).toEqual([2]);
    fetch = sent[0]!;
  }
});

test('an observer whose fetch is overdue asks the other voters, and leaves its leader only for a later one', () => {
  const { node } = startFollower(4);

  const asked = runUntil(node, node.now + 1100);
  expect(asked.map(({ to }) => to.port).sort()).toEqual([1, 3]);
  respond(node, asked[0]!, 1, 2, 'NOT_LEADER_OR_FOLLOWER');
  expect(node.core.leader?.id).toBe(2);
  respond(node, asked[1]!, 2, 3, 'NOT_LEADER_OR_FOLLOWER');

  expect(node.core.leader?.id).toBe(3);
});

test('a voter whose fetch is overdue asks nobody, because a new leader tells the voters', () => {
  const { node } = startFollower(1);

  expect(runUntil(node, node.now + 1900)).toEqual([]);
});
