import { expect, test } from 'vitest';
import { TestStreamThread } from './group/streams/testing.ts';
import { TestCoordinator } from './group/testing.ts';
import { TestCoordinator as TestTransactionCoordinator } from './transaction/testing.ts';

const ids = [1, 2, 3].map((index) => String(index).padStart(17_000, 'x'));

/** Finds the code that puts all three ids into one native map or set, in keys that V8 hashes only by their length. */
function findUnsafeCollections(act: () => void): string[] {
  const keysByCollection = new Map<object, string[]>();
  const places = new Set<string>();
  const { set } = Map.prototype;
  const { add } = Set.prototype;
  const watch = (collection: object, key: unknown) => {
    if (typeof key !== 'string' || key.length <= 16_383) return;
    const keys = [...(keysByCollection.get(collection) ?? []), key];
    keysByCollection.set(collection, keys);
    if (ids.every((id) => keys.some((other) => other.includes(id)))) places.add(new Error().stack!.split('\n').slice(3, 5).join());
  };
  Map.prototype.set = function (key, value) {
    watch(this, key);
    return set.call(this, key, value);
  };
  Set.prototype.add = function (key) {
    watch(this, key);
    return add.call(this, key);
  };
  try {
    act();
  } finally {
    Map.prototype.set = set;
    Set.prototype.add = add;
  }
  return [...places];
}

test('the test helper findUnsafeCollections detects a native Map with long ids as keys', () => {
  expect(findUnsafeCollections(() => new Map(ids.map((id) => [id, 1])))).toHaveLength(1);
});

test.each<{ what: string; send: (groups: TestCoordinator, id: string) => unknown; result: unknown }>([
  { what: 'groups with offsets', send: (groups, groupId) => groups.commit({ groupId, offset: 1n }), result: 'NONE' },
  { what: 'classic groups', send: (groups, groupId) => groups.join({ groupId }).response?.errorCode, result: 'MEMBER_ID_REQUIRED' },
  { what: 'new members', send: (groups, clientId) => groups.join({ clientId }).response?.errorCode, result: 'MEMBER_ID_REQUIRED' },
  { what: 'static classic members', send: (groups, groupInstanceId) => groups.join({ groupInstanceId }).error, result: undefined },
  { what: 'consumer groups', send: (groups, groupId) => groups.consumerHeartbeat('a', 0, { groupId }).error, result: undefined },
  ...['uniform', 'range'].map((serverAssignor) => ({
    what: `consumers with the ${serverAssignor} assignor`,
    send: (groups: TestCoordinator, id: string) =>
      groups.consumerHeartbeat(id, 0, { instanceId: id, subscribedTopicRegex: id, serverAssignor }).error,
    result: undefined,
  })),
  {
    what: 'stream threads',
    send: (groups, id) => typeof new TestStreamThread(groups, id, { userEndpoint: { host: id, port: 1 } }).heartbeat(),
    result: 'object',
  },
])('long ids of $what are never used as keys of a native Map', ({ send, result }) => {
  const groups = new TestCoordinator();

  const places = findUnsafeCollections(() => {
    for (const id of ids) expect(send(groups, id)).toBe(result);
    groups.advance(40_000);
    groups.failover().advance(60_000);
  });

  expect(places).toEqual([]);
});

test('long transactional ids are never used as keys of a native Map', () => {
  const transactions = new TestTransactionCoordinator();

  const places = findUnsafeCollections(() => {
    for (const id of ids) transactions.init({ id });
    transactions.failover();
  });

  expect(places).toEqual([]);
});
