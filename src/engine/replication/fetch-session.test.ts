import { expect, test } from 'vitest';
import { type FetchPosition, FetchSession } from './fetch-session.ts';

test('the first fetch request opens a session with all partitions, and later requests contain only changed partitions', () => {
  const session = createSession(at('a', 0n), at('b', 0n));

  const first = session.buildNextRequest(100);
  session.handleResponse(7);
  session.set(at('a', 5n));
  session.set(at('b', 0n));
  const second = session.buildNextRequest(100);
  session.handleResponse(7);
  const third = session.buildNextRequest(100);

  expect([first, second, third].map(summarizeRequest)).toEqual([
    { session: [0, 0], requested: ['a@0', 'b@0'], forgotten: [] },
    { session: [7, 1], requested: ['a@5'], forgotten: [] },
    { session: [7, 2], requested: [], forgotten: [] },
  ]);
});

test('a partition that is added to an open fetch session is included in the next fetch request', () => {
  const session = open(at('a', 0n));

  session.set(at('b', 0n));

  expect(summarizeRequest(session.buildNextRequest(100))).toEqual({ session: [7, 1], requested: ['b@0'], forgotten: [] });
});

test('new partitions are spread over several fetch requests, but changed partitions are always in the next request', () => {
  const session = open(at('a', 0n));
  for (let index = 0; index < 250; index++) session.set(at(`new ${index}`, 0n));
  session.set(at('a', 1n));

  const requests: { requested: number; first: string | undefined; hasMoreToAdd: boolean }[] = [];
  for (let count = 0; count < 4; count++) {
    const { requested } = summarizeRequest(session.buildNextRequest(100));
    requests.push({ requested: requested.length, first: requested[0], hasMoreToAdd: session.hasUnsentPartitions });
  }

  expect(requests).toEqual([
    { requested: 101, first: 'a@1', hasMoreToAdd: true },
    { requested: 100, first: 'new 100@0', hasMoreToAdd: true },
    { requested: 50, first: 'new 200@0', hasMoreToAdd: false },
    { requested: 0, first: undefined, hasMoreToAdd: false },
  ]);
});

test('a partition that is added and deleted between two fetch requests is never included in a request', () => {
  const session = open(at('a', 0n));

  session.set(at('b', 0n));
  session.delete(at('b', 0n));

  expect(summarizeRequest(session.buildNextRequest(100))).toEqual({ session: [7, 1], requested: [], forgotten: [] });
});

test('a partition that was removed from the fetch session can be added again', () => {
  const session = open(at('a', 0n), at('b', 0n));

  session.delete(at('b', 0n));
  const without = session.buildNextRequest(100);
  session.set(at('b', 0n));
  const readded = session.buildNextRequest(100);

  expect(summarizeRequest(without)).toEqual({ session: [7, 1], requested: [], forgotten: ['b'] });
  expect(summarizeRequest(readded)).toEqual({ session: [7, 2], requested: ['b@0'], forgotten: [] });
});

test('a partition that is removed and added again is in the next fetch request, even if its fetch offset is unchanged', () => {
  const session = open(at('a', 0n));

  session.delete(at('a', 0n));
  session.set(at('a', 0n));

  expect(summarizeRequest(session.buildNextRequest(100))).toEqual({ session: [7, 1], requested: ['a@0'], forgotten: [] });
});

test('without a fetch session, every fetch request contains all partitions', () => {
  const session = createSession(at('a', 0n));
  session.buildNextRequest(100);
  session.handleResponse(0);

  expect(summarizeRequest(session.buildNextRequest(100))).toEqual({ session: [0, 0], requested: ['a@0'], forgotten: [] });
});

test('after an error, the next fetch request closes the old fetch session and contains all partitions', () => {
  const session = open(at('a', 0n));

  session.reset();

  expect(summarizeRequest(session.buildNextRequest(100))).toEqual({ session: [7, 0], requested: ['a@0'], forgotten: [] });
});

test('a follower that stops fetching sends one final request, which closes the fetch session', () => {
  const session = open(at('a', 0n));

  expect(session.buildFinalRequest()).toMatchObject({ sessionId: 7, sessionEpoch: -1, topics: [] });
  expect(session.buildFinalRequest()).toBeUndefined();
});

test.each(['currentLeaderEpoch', 'lastFetchedEpoch', 'logStartOffset', 'highWatermark'] as const)(
  'a partition whose %s has changed is included in the next fetch request',
  (field) => {
    const session = open(at('a', 0n));

    session.set({ ...at('a', 0n), [field]: field.endsWith('Epoch') ? 9 : 9n });

    expect(summarizeRequest(session.buildNextRequest(100)).requested).toEqual(['a@0']);
  },
);

function createSession(...positions: FetchPosition[]): FetchSession {
  const session = new FetchSession();
  for (const position of positions) session.set(position);
  return session;
}

/** Returns the follower's side of an established fetch session with id 7. */
function open(...positions: FetchPosition[]): FetchSession {
  const session = createSession(...positions);
  session.buildNextRequest(100);
  session.handleResponse(7);
  return session;
}

function at(topicId: string, fetchOffset: bigint): FetchPosition {
  return { topicId, partition: 0, currentLeaderEpoch: 1, fetchOffset, lastFetchedEpoch: 1, logStartOffset: 0n, highWatermark: 0n };
}

function summarizeRequest({ sessionId, sessionEpoch, topics, forgottenTopicsData }: ReturnType<FetchSession['buildNextRequest']>) {
  return {
    session: [sessionId, sessionEpoch],
    requested: topics.flatMap(({ topicId, partitions }) => partitions.map(({ fetchOffset }) => `${topicId}@${fetchOffset}`)),
    forgotten: (forgottenTopicsData ?? []).map(({ topicId }) => topicId),
  };
}
