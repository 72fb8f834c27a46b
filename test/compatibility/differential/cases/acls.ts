import { createAcls } from '#protocol/apis/create-acls.ts';
import { deleteAcls } from '#protocol/apis/delete-acls.ts';
import { describeAcls } from '#protocol/apis/describe-acls.ts';
import { type ComparisonCase, send } from '../case.ts';

const any = 1;
const resourceTypes = { topic: 2, group: 3, cluster: 4, transactionalId: 5, delegationToken: 6, user: 7 } as const;
const match = 2;
const literal = 3;
const prefixed = 4;
const operations = { all: 2, read: 3, write: 4, create: 5, describe: 8, clusterAction: 9, createTokens: 13, twoPhaseCommit: 15 } as const;
const deny = 2;
const allow = 3;

const readOrders = {
  resourceType: resourceTypes.topic as number,
  resourceName: 'orders',
  resourcePatternType: literal,
  principal: 'User:alice',
  host: '*',
  operation: operations.read as number,
  permissionType: allow,
};
type Acl = typeof readOrders;

const create = (name: string, ...changes: readonly Partial<Acl>[]) =>
  send(`create ${name}`, createAcls, 3, { creations: changes.map((change) => ({ ...readOrders, ...change })) });

const everything = {
  resourceTypeFilter: any,
  resourceNameFilter: null as string | null,
  patternTypeFilter: any,
  principalFilter: null as string | null,
  hostFilter: null as string | null,
  operation: any,
  permissionType: any,
};
type Filter = typeof everything;

const find = (name: string, filter: Partial<Filter> = {}) => send(`find ${name}`, describeAcls, 3, { ...everything, ...filter });
const remove = (name: string, ...filters: readonly Partial<Filter>[]) =>
  send(`delete ${name}`, deleteAcls, 3, { filters: filters.map((filter) => ({ ...everything, ...filter })) });

const codes = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index);

export const aclCases: readonly ComparisonCase[] = [
  find('ACLs before any change'),
  remove('all ACLs before any change', {}),
  send('create no ACLs', createAcls, 3, { creations: [] }),
  send('delete no ACLs', deleteAcls, 3, { filters: [] }),

  create('an ACL', {}),
  create('the same ACL again', {}),
  create('the same ACL twice in one request', { resourceName: 'twice' }, { resourceName: 'twice' }),
  create(
    'valid and invalid ACLs in one request',
    { resourceName: 'a' },
    { resourceName: '' },
    { resourceName: 'b' },
    { principal: 'alice' },
  ),
  create('a prefixed ACL', { resourceName: 'ord', resourcePatternType: prefixed }),
  create('a prefixed ACL for *', { resourceName: '*', resourcePatternType: prefixed }),
  create('an ACL for all topics', { resourceName: '*', permissionType: deny, principal: 'User:bob' }),
  create('an ACL for everyone', { principal: 'User:*', resourceName: 'public' }),
  create('an ACL for one address', { host: '10.0.0.1' }),
  create('an ACL for an IPv6 address', { host: '::1' }),
  create('an ACL for a host name', { host: 'client.example.com' }),
  create('an ACL for a network', { host: '10.0.0.0/8' }),
  ...['fd00::/8', '10.0.0.7/8', '0.0.0.0/0', '10.0.0.0/33', 'fd00::/129', 'example.org/8', '10.0.0.0/'].map((host) =>
    create(`an ACL for the network ${host}`, { host }),
  ),
  create('an ACL without a host', { host: '' }),
  create('an ACL for a principal without a type', { principal: ':alice' }),
  create('an ACL for a principal without a name', { principal: 'User:' }),
  create('an ACL for a principal of another type', { principal: 'Group:admins' }),
  create('an ACL for a principal with two colons', { principal: 'User:CN=a:b,O=c' }),
  create('an ACL for an invalid topic name', { resourceName: 'a/b c' }),
  create('an ACL for the cluster', { resourceType: resourceTypes.cluster, resourceName: 'kafka-cluster', operation: operations.create }),
  create('an ACL for a cluster with another name', { resourceType: resourceTypes.cluster, resourceName: 'other' }),
  create('an ACL for all clusters', { resourceType: resourceTypes.cluster, resourceName: '*' }),
  create('a prefixed ACL for the cluster', {
    resourceType: resourceTypes.cluster,
    resourceName: 'kafka-cluster',
    resourcePatternType: prefixed,
  }),
  create('an ACL for a group', { resourceType: resourceTypes.group, resourceName: 'readers' }),
  create('an ACL for a transactional id', { resourceType: resourceTypes.transactionalId, resourceName: 't', operation: operations.write }),
  create('an ACL for two-phase commit', {
    resourceType: resourceTypes.transactionalId,
    resourceName: 't',
    operation: operations.twoPhaseCommit,
  }),
  create('an ACL for a delegation token', {
    resourceType: resourceTypes.delegationToken,
    resourceName: 'id',
    operation: operations.describe,
  }),
  create('an ACL for a user', { resourceType: resourceTypes.user, resourceName: 'User:x', operation: operations.createTokens }),
  create('an ACL for an operation that the resource type does not have', { operation: operations.clusterAction }),
  create('an ACL for all operations', { operation: operations.all, resourceName: 'all' }),
  ...[0, any, 8, -1].map((resourceType) => create(`an ACL for resource type ${resourceType}`, { resourceType })),
  ...[0, any, match, 5, -1].map((resourcePatternType) =>
    create(`an ACL with pattern type ${resourcePatternType}`, { resourcePatternType }),
  ),
  ...[0, any, 16, -1].map((operation) => create(`an ACL for operation ${operation}`, { operation })),
  ...[0, any, 4, -1].map((permissionType) => create(`an ACL with permission ${permissionType}`, { permissionType })),

  find('all ACLs'),
  ...codes(0, 8).map((resourceTypeFilter) => find(`ACLs of resource type ${resourceTypeFilter}`, { resourceTypeFilter })),
  ...codes(0, 5).map((patternTypeFilter) => find(`ACLs with pattern type ${patternTypeFilter}`, { patternTypeFilter })),
  ...codes(0, 16).map((operation) => find(`ACLs for operation ${operation}`, { operation })),
  ...codes(0, 4).map((permissionType) => find(`ACLs with permission ${permissionType}`, { permissionType })),
  ...['orders', 'ord', 'or', '*', '', 'missing'].flatMap((resourceNameFilter) => [
    find(`ACLs that apply to "${resourceNameFilter}"`, { resourceNameFilter, patternTypeFilter: match }),
    find(`ACLs that apply to topic "${resourceNameFilter}"`, {
      resourceTypeFilter: resourceTypes.topic,
      resourceNameFilter,
      patternTypeFilter: match,
    }),
    find(`ACLs for the name "${resourceNameFilter}"`, { resourceNameFilter }),
    find(`literal ACLs for "${resourceNameFilter}"`, { resourceNameFilter, patternTypeFilter: literal }),
    find(`prefixed ACLs for "${resourceNameFilter}"`, { resourceNameFilter, patternTypeFilter: prefixed }),
  ]),
  ...['User:alice', 'User:*', 'alice', ''].map((principalFilter) => find(`ACLs of "${principalFilter}"`, { principalFilter })),
  ...['*', '10.0.0.1', ''].map((hostFilter) => find(`ACLs for the host "${hostFilter}"`, { hostFilter })),

  remove('ACLs that do not exist', { resourceNameFilter: 'missing' }),
  remove('an ACL with two filters that match it', { resourceNameFilter: 'a' }, { resourceNameFilter: 'a', principalFilter: 'User:alice' }),
  remove('ACLs of an unknown resource type', { resourceTypeFilter: 0 }),
  ...[8, -1].map((resourceTypeFilter) => remove(`ACLs of resource type ${resourceTypeFilter}`, { resourceTypeFilter })),
  ...[0, 5].map((patternTypeFilter) => remove(`ACLs with pattern type ${patternTypeFilter}`, { patternTypeFilter })),
  ...[0, 16].map((operation) => remove(`ACLs for operation ${operation}`, { operation })),
  ...[0, 4].map((permissionType) => remove(`ACLs with permission ${permissionType}`, { permissionType })),
  remove('ACLs of one address', { hostFilter: '10.0.0.1' }),
  remove('ACLs that apply to a topic', {
    resourceTypeFilter: resourceTypes.topic,
    resourceNameFilter: 'orders',
    patternTypeFilter: match,
  }),
  find('the remaining ACLs'),
  ...[1, 2].flatMap((version) => [
    send(`create an ACL with version ${version}`, createAcls, version, { creations: [{ ...readOrders, resourceName: `v${version}` }] }),
    send(`find an ACL with version ${version}`, describeAcls, version, { ...everything, resourceNameFilter: `v${version}` }),
    send(`delete an ACL with version ${version}`, deleteAcls, version, { filters: [{ ...everything, resourceNameFilter: `v${version}` }] }),
  ]),
  remove('all ACLs', {}),
  find('ACLs after all were deleted'),
];
