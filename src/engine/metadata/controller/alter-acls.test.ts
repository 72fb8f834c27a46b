import { beforeEach, expect, test } from 'vitest';
import type { CreateAclsRequest } from '#protocol/apis/create-acls.ts';
import type { DeleteAclsRequest } from '#protocol/apis/delete-acls.ts';
import { createAcls, deleteAcls } from './alter-acls.ts';
import { TestCluster } from './testing.ts';

const readOrders: CreateAclsRequest['creations'][number] = {
  resourceType: 2,
  resourceName: 'orders',
  resourcePatternType: 3,
  principal: 'User:alice',
  host: '*',
  operation: 3,
  permissionType: 3,
};
const everything: DeleteAclsRequest['filters'][number] = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};

let cluster: TestCluster;
beforeEach(() => {
  cluster = new TestCluster({ properties: { 'authorizer.class.name': 'StandardAuthorizer' } });
});

function create(...changes: readonly Partial<typeof readOrders>[]): string[] {
  const creations = changes.map((change) => ({ ...readOrders, ...change }));
  return cluster.execute(createAcls(cluster.controller, { creations })).results.map(({ errorCode }) => String(errorCode));
}

function remove(...filters: readonly Partial<typeof everything>[]) {
  return cluster.execute(deleteAcls(cluster.controller, { filters: filters.map((filter) => ({ ...everything, ...filter })) }))
    .filterResults;
}

test('CreateAcls stores an ACL only once', () => {
  expect(create({}, {}, { host: '10.0.0.1' })).toEqual(['NONE', 'NONE', 'NONE']);
  expect(create({})).toEqual(['NONE']);

  expect(
    cluster.image.acls
      .all()
      .map(({ host }) => host)
      .sort(),
  ).toEqual(['*', '10.0.0.1']);
});

test('since metadata.version 4.4-IV1, the host of an ACL can be a network', () => {
  const hosts = ['10.0.0.0/8', 'fd00::/8', '10.0.0.0/33', 'example.org/8', ''].map((host) => ({ host }));
  expect(create(...hosts)).toEqual(['NONE', 'NONE', 'INVALID_REQUEST', 'INVALID_REQUEST', 'INVALID_REQUEST']);

  cluster.execute({
    records: [{ name: 'FeatureLevelRecord', value: { name: 'metadata.version', featureLevel: 31 } }],
    response: undefined,
  });

  expect(create({ host: '10.0.0.0/16' })).toEqual(['UNSUPPORTED_VERSION']);
});

test('CreateAcls rejects invalid ACLs, and creates the others in the same request', () => {
  const invalid = [
    { resourceType: 1 },
    { resourceType: 8 },
    { resourcePatternType: 2 },
    { operation: 1 },
    { permissionType: 1 },
    { resourceName: '' },
    { resourceType: 4, resourceName: '*' },
    { principal: 'alice' },
  ];

  expect(create(...invalid, {})).toEqual([...invalid.map(() => 'INVALID_REQUEST'), 'NONE']);
  expect(cluster.image.acls.size).toBe(1);
});

test('DeleteAcls deletes the ACLs that match one of the filters', () => {
  create({}, { principal: 'User:bob' }, { resourceName: 'ord', resourcePatternType: 4 }, { resourceName: 'payments' });

  const results = remove({ resourceNameFilter: 'orders', patternTypeFilter: 2 }, { principalFilter: 'User:bob' }, { operation: 99 });

  expect(results.map(({ errorCode, matchingAcls }) => [errorCode, matchingAcls.length])).toEqual([
    ['NONE', 3],
    ['NONE', 1],
    ['INVALID_REQUEST', 0],
  ]);
  expect(cluster.image.acls.all().map(({ resourceName }) => resourceName)).toEqual(['payments']);
});

test('a request can create and delete at most 10,000 ACLs', () => {
  const hosts = Array.from({ length: 10_001 }, (_, index) => ({ host: `10.0.${index >> 8}.${index & 255}` }));

  expect(() => create(...hosts)).toThrow('at most 10000 ACLs');
  create(...hosts.slice(1));
  create(hosts[0]!);
  expect(() => remove({})).toThrow('at most 10000 ACLs');
  expect(cluster.image.acls.size).toBe(10_001);
});

test('CreateAcls and DeleteAcls return SECURITY_DISABLED without an authorizer', () => {
  cluster = new TestCluster();

  expect(() => create({})).toThrow(expect.objectContaining({ errorName: 'SECURITY_DISABLED' }));
  expect(() => remove({})).toThrow(expect.objectContaining({ errorName: 'SECURITY_DISABLED' }));
});
