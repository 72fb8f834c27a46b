import Type, { type Static } from 'typebox';
import { type AclFilter, type AclSelection, addAcls, findAcls, removeAcls, toAclFilters } from '#admin';
import {
  type AclPatternType,
  type AclPermission,
  type AclResourceType,
  aclOperationCodes,
  aclPermissionCodes,
  aclResourceTypeCodes,
  clusterResourceName,
} from '#protocol';
import { type AclResource, aclOperations, parseAclPattern, toUserPrincipal } from '#security';
import { HttpProblem } from '../errors/problem.ts';
import { jsonRoute, type Route } from '../route/route.ts';
import { dryRun, maxListItems, oneOf, text } from '../route/schemas.ts';
import { actorOf } from './actor.ts';

const resourceType = oneOf(Object.keys(aclResourceTypeCodes) as AclResourceType[]);
const operation = oneOf(['all', ...aclOperations] as const);
const permissions: readonly AclPermission[] = ['allow', 'deny'];
const patternTypes: readonly AclPatternType[] = ['literal', 'prefixed'];

const Acl = Type.Object(
  {
    resourceType,
    resourceName: Type.String(),
    patternType: oneOf(patternTypes),
    principal: Type.String(),
    host: Type.String(),
    operation,
    permission: oneOf(permissions),
  },
  { title: 'Acl' },
);

const NewAcl = Type.Object(
  {
    resourceType,
    resourceName: Type.Optional(
      text('resourceName', { description: 'Name of the topic or group. `*` means all. Not needed for the cluster' }),
    ),
    patternType: Type.Optional(oneOf(patternTypes, '`prefixed` for all names that start with `resourceName`. Default: `literal`')),
    principal: text('principal', { description: 'The user, such as `User:alice`, or `User:*` for everyone' }),
    host: Type.Optional(text('identifier', { description: 'IP address or network of the client. Default: `*`' })),
    operation,
    permission: Type.Optional(oneOf(permissions, 'Default: `allow`')),
  },
  { title: 'NewAcl', examples: [{ resourceType: 'topic', resourceName: 'orders', principal: 'User:alice', operation: 'read' }] },
);

const selection = {
  user: Type.Optional(text('principal')),
  host: Type.Optional(text('identifier')),
  topic: Type.Optional(text('resourceName', { description: 'Name of a topic, or a prefix with `*` at the end' })),
  group: Type.Optional(text('resourceName', { description: 'Name of a group, or a prefix with `*` at the end' })),
  transactionalId: Type.Optional(text('resourceName')),
  cluster: Type.Optional(Type.Boolean({ description: 'Only ACLs of the cluster' })),
  operation: Type.Optional(operation),
  permission: Type.Optional(oneOf(permissions)),
};

export const aclRoutes: readonly Route[] = [
  jsonRoute({
    id: 'listAcls',
    method: 'GET',
    path: '/v1/acls',
    tag: 'Security',
    summary: 'List the ACLs that match all parameters',
    description: 'If you filter by the name of a topic or group, the list also contains ACLs for prefixes and `*` that apply to this name.',
    query: Type.Object(selection),
    response: Type.Object({ acls: Type.Array(Acl) }),
    async handle({ query }, { cluster }) {
      return { acls: await findAcls(cluster, toFilters(query, { withPatterns: true })) };
    },
  }),
  jsonRoute({
    id: 'createAcls',
    method: 'POST',
    path: '/v1/acls',
    tag: 'Security',
    summary: 'Create ACLs',
    description: 'ACLs that exist already are not an error.',
    body: Type.Object({ acls: Type.Array(NewAcl, { minItems: 1, maxItems: maxListItems }) }),
    response: Type.Object({ acls: Type.Array(Acl) }),
    status: 201,
    async handle({ body, headers }, { cluster, client }) {
      const acls = body.acls.map(toAcl);
      await addAcls(cluster, acls, actorOf(client, headers));
      return { acls };
    },
  }),
  jsonRoute({
    id: 'deleteAcls',
    method: 'DELETE',
    path: '/v1/acls',
    tag: 'Security',
    summary: 'Delete the ACLs that match all parameters',
    description: 'Needs at least one parameter. Here, the name of a topic or group selects only ACLs with exactly this name.',
    query: Type.Object({ ...selection, user: Type.Optional(text('principal', { examples: ['alice'] })), dryRun }),
    response: Type.Object({ acls: Type.Array(Acl, { description: 'The deleted ACLs' }) }),
    async handle({ query: { dryRun: isDryRun, ...query }, headers }, { cluster, client }) {
      if (Object.keys(query).length === 0)
        throw new HttpProblem(400, 'INVALID_REQUEST', 'Choose the ACLs to delete, for example with user=alice or topic=orders.');
      const filters = toFilters(query, { withPatterns: false });
      return { acls: await (isDryRun ? findAcls(cluster, filters) : removeAcls(cluster, filters, actorOf(client, headers))) };
    },
  }),
];

interface SelectionQuery {
  readonly user?: string;
  readonly host?: string;
  readonly topic?: string;
  readonly group?: string;
  readonly transactionalId?: string;
  readonly cluster?: boolean;
  readonly operation?: keyof typeof aclOperationCodes;
  readonly permission?: AclPermission;
}

function toFilters(query: SelectionQuery, options: { withPatterns: boolean }): AclFilter[] {
  const { operation: operationName, permission } = query;
  return toAclFilters(toSelection(query), options).map((filter) => ({
    ...filter,
    ...(operationName !== undefined && { operation: aclOperationCodes[operationName] }),
    ...(permission !== undefined && { permissionType: aclPermissionCodes[permission] }),
  }));
}

function toSelection({ user, host, topic, group, transactionalId, cluster }: SelectionQuery): AclSelection {
  const named = (type: AclResourceType, name: string | undefined): AclResource[] =>
    name === undefined ? [] : [{ resourceType: type, ...parseAclPattern(name) }];
  const resources = [...named('topic', topic), ...named('group', group), ...named('transactionalId', transactionalId)];
  if (cluster) resources.push({ resourceType: 'cluster', resourceName: clusterResourceName, patternType: 'literal' });
  if (resources.length > 1)
    throw new HttpProblem(400, 'INVALID_REQUEST', 'Use only one of "topic", "group", "transactionalId" and "cluster".');
  return { resources, users: user === undefined ? [] : [user], hosts: host === undefined ? [] : [host] };
}

/** @throws HttpProblem 400 if the name of the resource is missing */
function toAcl(given: Static<typeof NewAcl>): Static<typeof Acl> {
  const { resourceType: type, patternType = 'literal', host = '*', permission = 'allow' } = given;
  const resourceName = type === 'cluster' ? clusterResourceName : given.resourceName;
  if (resourceName === undefined) throw new HttpProblem(400, 'INVALID_REQUEST', `"resourceName" is missing for a ${type}.`);
  const principal = toUserPrincipal(given.principal);
  return { resourceType: type, resourceName, patternType, principal, host, operation: given.operation, permission };
}
