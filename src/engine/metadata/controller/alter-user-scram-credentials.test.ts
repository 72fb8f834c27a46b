import { expect, test } from 'vitest';
import { markAsSharedPassword } from '../image/scram-credentials.ts';
import { alterUserScramCredentials } from './alter-user-scram-credentials.ts';
import { TestCluster } from './testing.ts';

const credential = { mechanism: 1, iterations: 4096, salt: Buffer.from('salt'), saltedPassword: Buffer.alloc(32, 7) };

function alter(
  cluster: TestCluster,
  upsertions: readonly (Partial<typeof credential> & { name: string })[],
  deletions: { name: string; mechanism: number }[] = [],
): Record<string, unknown> {
  const request = { deletions, upsertions: upsertions.map((upsertion) => ({ ...credential, ...upsertion })) };
  const { results } = cluster.execute(alterUserScramCredentials(cluster.controller, request));
  return Object.fromEntries(results.map(({ user, errorCode }) => [user, errorCode]));
}

test('AlterUserScramCredentials stores the keys of a credential, but not the salted password', () => {
  const cluster = new TestCluster();

  expect(alter(cluster, [{ name: 'alice' }])).toEqual({ alice: 'NONE' });

  const stored = cluster.image.scramCredentials.get('alice', 'SCRAM-SHA-256')!;
  expect(stored.storedKey).toHaveLength(32);
  expect(stored.storedKey).not.toEqual(credential.saltedPassword);
  expect(stored.serverKey).not.toEqual(credential.saltedPassword);
  expect(cluster.image.scramCredentials.get('alice', 'SCRAM-SHA-512')).toBeUndefined();
});

test('AlterUserScramCredentials rejects several changes to the same user, but still applies the changes to other users', () => {
  const cluster = new TestCluster();
  alter(cluster, [{ name: 'alice' }, { name: 'bob' }]);

  const results = alter(
    cluster,
    [{ name: 'alice' }, { name: 'carol' }, { name: 'carol', mechanism: 2 }, { name: 'dave' }],
    [
      { name: 'alice', mechanism: 1 },
      { name: 'bob', mechanism: 1 },
    ],
  );

  expect(results).toEqual({ alice: 'DUPLICATE_RESOURCE', bob: 'NONE', carol: 'DUPLICATE_RESOURCE', dave: 'NONE' });
  expect(cluster.image.scramCredentials.users()).toEqual(['alice', 'dave']);
});

test.each([
  { change: { name: '' }, expected: 'UNACCEPTABLE_CREDENTIAL' },
  { change: { name: 'a', iterations: 4095 }, expected: 'UNACCEPTABLE_CREDENTIAL' },
  { change: { name: 'a', iterations: 16_385 }, expected: 'UNACCEPTABLE_CREDENTIAL' },
  { change: { name: 'a', saltedPassword: Buffer.alloc(0) }, expected: 'UNACCEPTABLE_CREDENTIAL' },
  { change: { name: 'a', mechanism: 3 }, expected: 'UNSUPPORTED_SASL_MECHANISM' },
])('AlterUserScramCredentials returns $expected for $change', ({ change, expected }) => {
  expect(alter(new TestCluster(), [change])).toEqual({ [change.name]: expected });
});

test('deleting a SCRAM credential that does not exist returns RESOURCE_NOT_FOUND', () => {
  const cluster = new TestCluster();
  alter(cluster, [{ name: 'alice' }]);

  expect(alter(cluster, [], [{ name: 'alice', mechanism: 2 }])).toEqual({ alice: 'RESOURCE_NOT_FOUND' });
});

test.each([
  { first: 'shared', changes: [[1, 'own']], left: ['SCRAM-SHA-256'], because: 'the other credential has the old password' },
  { first: 'shared', changes: [[2, 'own']], left: ['SCRAM-SHA-512'], because: 'the other credential has the old password' },
  {
    first: 'shared',
    changes: [
      [1, 'own'],
      [2, 'own'],
    ],
    left: ['SCRAM-SHA-256', 'SCRAM-SHA-512'],
    because: 'a tool sets one after the other',
  },
  { first: 'shared', changes: [[1, 'shared']], left: ['SCRAM-SHA-256', 'SCRAM-SHA-512'], because: 'the client changes the other one next' },
  { first: 'own', changes: [[2, 'own']], left: ['SCRAM-SHA-256', 'SCRAM-SHA-512'], because: 'they are independent, as in Kafka' },
] as const)('a user with $first passwords has $left after the changes $changes, because $because', ({ first, changes, left }) => {
  const cluster = new TestCluster();
  const salts = { own: credential.salt, shared: markAsSharedPassword(credential.salt) };
  for (const mechanism of [1, 2]) alter(cluster, [{ name: 'alice', mechanism, salt: salts[first] }]);

  for (const [mechanism, kind] of changes) alter(cluster, [{ name: 'alice', mechanism, salt: salts[kind] }]);

  expect([...cluster.image.scramCredentials.of('alice')!.keys()].sort()).toEqual(left);
});
