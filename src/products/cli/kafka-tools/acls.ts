import { addAcls, findAcls, toAclFilters } from '#admin';
import type { Cluster } from '#client';
import { clusterResourceName } from '#protocol';
import { type Acl, type AclResource, findMissingResource, rulesOfRole } from '#security';
import { parseOperation } from '../access/acl-flags.ts';
import { CliError } from '../cli-error.ts';
import { print } from '../print.ts';
import { clusterOptions, connect, ownLoginOf } from './connect.ts';
import { type Tool, type ToolArguments, UnsupportedError } from './tool.ts';

const resourceOptions = { topic: 'topic', group: 'group', transactionalId: 'transactional-id' } as const;
const clusterResource: AclResource = { resourceType: 'cluster', resourceName: clusterResourceName, patternType: 'literal' };

/** `kafka-acls --add` and `--list`. */
export const aclsTool: Tool = {
  options: `${clusterOptions} authorizer-properties= add list force topic= group= transactional-id= cluster resource-pattern-type= operation= producer consumer idempotent allow-principal= allow-host= deny-principal= deny-host=`,
  async run(args) {
    const action = args.action({ add, list });
    return connect(args, (cluster) => action(cluster, args));
  },
};

async function add(cluster: Cluster, args: ToolArguments): Promise<void> {
  const acls = newAclsOf(args);
  if (acls.length === 0) throw new CliError('Name a resource, such as --topic, and --allow-principal or --deny-principal.');
  await addAcls(cluster, acls, ownLoginOf(args));
  printByResource('Adding', acls);
}

async function list(cluster: Cluster, args: ToolArguments): Promise<void> {
  printByResource('Current', await findAcls(cluster, toAclFilters({ resources: resourcesOf(args) }, { withPatterns: false })));
}

function resourcesOf(args: ToolArguments): AclResource[] {
  const patternType = args.get('resource-pattern-type')?.toLowerCase() ?? 'literal';
  if (patternType !== 'literal' && patternType !== 'prefixed') throw new UnsupportedError(`--resource-pattern-type ${patternType}`);
  const named = (['topic', 'group', 'transactionalId'] as const).flatMap((resourceType) =>
    args.all(resourceOptions[resourceType]).map((name): AclResource => ({ resourceType, resourceName: name.trim(), patternType })),
  );
  return args.has('cluster') ? [...named, clusterResource] : named;
}

function newAclsOf(args: ToolArguments): Acl[] {
  const resources = resourcesOf(args);
  const roles = (['producer', 'consumer'] as const).filter((role) => args.has(role));
  for (const role of roles) {
    const missing = findMissingResource(role, resources);
    if (missing !== undefined) throw new CliError(`--${role} needs --${missing}.`);
    if (args.has('operation') || args.has('deny-principal'))
      throw new CliError(`--${role} cannot be combined with --operation or --deny-principal.`);
  }
  const operations = args.has('operation') ? args.all('operation').map((name) => parseOperation('--operation', name)) : ['all' as const];
  const rules =
    roles.length > 0
      ? roles.flatMap((role) => rulesOfRole(role, resources))
      : resources.flatMap((resource) => operations.map((operation) => ({ ...resource, operation })));
  if (args.has('producer') && args.has('idempotent'))
    rules.push({ ...clusterResource, operation: 'idempotent-write', permission: 'allow' });
  return (['allow', 'deny'] as const).flatMap((permission) => {
    const hosts = args.has(`${permission}-host`) ? args.all(`${permission}-host`) : ['*'];
    return args
      .all(`${permission}-principal`)
      .flatMap((principal) => hosts.flatMap((host) => rules.map((rule) => ({ ...rule, principal: principal.trim(), host, permission }))));
  });
}

function printByResource(title: string, acls: readonly Acl[]): void {
  const upper = (name: string) => name.replace(/[A-Z]/g, '_$&').replaceAll('-', '_').toUpperCase();
  const patternOf = ({ resourceType, resourceName, patternType }: Acl) =>
    `ResourcePattern(resourceType=${upper(resourceType)}, name=${resourceName}, patternType=${upper(patternType)})`;
  for (const [pattern, group] of Map.groupBy(acls, patternOf)) {
    const lines = group.map(
      ({ principal, host, operation, permission }) =>
        `\t(principal=${principal}, host=${host}, operation=${upper(operation)}, permissionType=${upper(permission)})\n`,
    );
    print(`${title} ACLs for resource \`${pattern}\`:\n${[...new Set(lines)].join('')}\n`);
  }
}
