import { expect, test } from 'vitest';
import { createUuid } from '#metadata/testing.ts';
import { describeAcls } from '#protocol/apis/describe-acls.ts';
import { describeClientQuotas } from '#protocol/apis/describe-client-quotas.ts';
import { describeUserScramCredentials } from '#protocol/apis/describe-user-scram-credentials.ts';
import type { MetadataRecord } from '#protocol/stored/metadata-record.ts';
import { TestBroker } from '../../testing.ts';

function aclRecord(id: number, patternType: number, resourceName: string, principal = 'User:alice'): MetadataRecord {
  const value = { id: createUuid(id), resourceType: 2, resourceName, patternType, principal, host: '*', operation: 3, permissionType: 3 };
  return { name: 'AccessControlEntryRecord', value };
}

const literal = 3;
const prefixed = 4;

test.each([
  { filter: {}, expected: ['* 3', 'ord 4', 'orders 3'] },
  { filter: { resourceNameFilter: 'orders' }, expected: ['orders 3'] },
  { filter: { resourceNameFilter: 'orders', patternTypeFilter: 2 }, expected: ['* 3', 'ord 4', 'orders 3'] },
  { filter: { resourceNameFilter: 'ord', patternTypeFilter: prefixed }, expected: ['ord 4'] },
  { filter: { patternTypeFilter: literal }, expected: ['* 3', 'orders 3'] },
  { filter: { principalFilter: 'User:bob' }, expected: ['orders 3'] },
  { filter: { resourceTypeFilter: 3 }, expected: [] },
  { filter: { operation: 4 }, expected: [] },
  { filter: { permissionType: 99 }, expected: [] },
])('DescribeAcls with the filter $filter returns ACLs for $expected', async ({ filter, expected }) => {
  const broker = await TestBroker.start({ properties: { 'authorizer.class.name': 'StandardAuthorizer', 'super.users': 'User:ANONYMOUS' } });
  broker.commitMetadata(
    aclRecord(1, literal, 'orders'),
    aclRecord(2, literal, 'orders', 'User:bob'),
    aclRecord(3, prefixed, 'ord'),
    aclRecord(4, literal, '*'),
  );
  const names = { resourceNameFilter: null, principalFilter: null, hostFilter: null };

  const response = await broker.send(describeAcls, 3, {
    resourceTypeFilter: 1,
    patternTypeFilter: 1,
    ...names,
    operation: 1,
    permissionType: 1,
    ...filter,
  });

  expect(response.errorCode).toBe('NONE');
  expect(response.resources.map(({ resourceName, patternType }) => `${resourceName} ${patternType}`).sort()).toEqual(expected);
});

test('DescribeUserScramCredentials returns mechanisms and iterations, but no secrets', async () => {
  const broker = await TestBroker.start();
  const secrets = { salt: Buffer.from('salt'), storedKey: Buffer.from('stored'), serverKey: Buffer.from('server') };
  broker.commitMetadata({ name: 'UserScramCredentialRecord', value: { name: 'alice', mechanism: 2, iterations: 8192, ...secrets } });

  for (const users of [null, [], [{ name: 'alice' }]]) {
    const { results } = await broker.send(describeUserScramCredentials, 0, { users });
    expect(results).toEqual([
      { user: 'alice', errorCode: 'NONE', errorMessage: '', credentialInfos: [{ mechanism: 2, iterations: 8192 }] },
    ]);
  }
});

test.each([
  { components: [], strict: false, expected: [1, 2, 3] },
  { components: [], strict: true, expected: [] },
  { components: [{ entityType: 'user', matchType: 0, match: 'alice' }], strict: false, expected: [1, 2] },
  { components: [{ entityType: 'user', matchType: 0, match: 'alice' }], strict: true, expected: [1] },
  { components: [{ entityType: 'user', matchType: 1, match: null }], strict: false, expected: [3] },
  { components: [{ entityType: 'client-id', matchType: 2, match: null }], strict: false, expected: [2] },
])('DescribeClientQuotas for $components (strict: $strict) returns the quotas $expected', async ({ components, strict, expected }) => {
  const broker = await TestBroker.start();
  const user = (entityName: string | null) => ({ entityType: 'user', entityName });
  const entities = [[user('alice')], [user('alice'), { entityType: 'client-id', entityName: 'app' }], [user(null)]];
  broker.commitMetadata(
    ...entities.map(
      (entity, index): MetadataRecord => ({
        name: 'ClientQuotaRecord',
        value: { entity, key: 'producer_byte_rate', value: index + 1, remove: false },
      }),
    ),
  );

  const { entries } = await broker.send(describeClientQuotas, 1, { components, strict });

  expect(entries?.flatMap(({ values }) => values.map(({ value }) => value)).sort()).toEqual(expected);
});
