import type { AclSelection } from '#admin';
import type { AclOperation, AclPermission, AclResourceType } from '#protocol';
import {
  type Acl,
  type AclResource,
  type AclRule,
  aclOperations,
  explainUselessAcl,
  findAclOperation,
  findMissingResource,
  normalizeAclHost,
  parseAclResources,
  rulesOfRole,
  toUserPrincipal,
} from '#security';
import { CliError, UsageError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { exitCodes } from '../exit-codes.ts';

export interface AclResourceFlags extends AdminFlags {
  topic?: string[];
  group?: string[];
  transactionalId?: string[];
  cluster?: boolean;
}

/** Flags that select ACLs. */
export interface AclFilterFlags extends AclResourceFlags {
  user?: string[];
  host?: string[];
  allow?: string;
  deny?: string;
  dryRun?: boolean;
}

export interface AclFlags extends AclFilterFlags {
  producer?: boolean;
  consumer?: boolean;
}

/** The name of each type of resource in flags and messages. */
export const resourceTypeNames: Readonly<Record<AclResourceType, string>> = {
  topic: 'topic',
  group: 'group',
  cluster: 'cluster',
  transactionalId: 'transactional id',
  delegationToken: 'delegation token',
  user: 'user',
};

/** Returns the ACLs that `acl add` creates. @throws CliError, UsageError */
export function parseNewAcls(flags: AclFlags): Acl[] {
  const { user: users = [] } = flags;
  const hosts = (flags.host ?? ['*']).map(normalizeAclHost);
  if (users.length === 0)
    throw new CliError("--user is missing. Use for example --user=alice, or --user='*' for everyone.", exitCodes.usage);
  const resources = parseAclResources(flags);
  if (resources.length === 0) throw new CliError('Add a resource: --topic, --group, --transactional-id or --cluster.', exitCodes.usage);
  const rules = parseRules(flags);
  const roles = (['producer', 'consumer'] as const).filter((role) => flags[role]);
  if (roles.length === 0 && rules.length === 0)
    throw new CliError('Add the operations to allow or deny: --allow, --deny, --producer or --consumer.', exitCodes.usage);
  const allowed: (AclResource & AclRule)[] = [];
  for (const role of roles) {
    const missing = findMissingResource(role, resources);
    if (missing !== undefined) throw new CliError(`--${role} needs --${missing}.`, exitCodes.usage);
    allowed.push(...rulesOfRole(role, resources));
  }
  for (const resource of resources) for (const rule of rules) allowed.push({ ...resource, ...rule });
  // Remove duplicates, because a producer and a consumer both need DESCRIBE.
  const distinct = [...new Map(allowed.map((rule) => [JSON.stringify(Object.values(rule)), rule])).values()];
  const acls = users.flatMap((user) =>
    hosts.flatMap((host) => distinct.map((rule) => ({ ...rule, principal: toUserPrincipal(user), host }))),
  );
  const [mistake] = acls.flatMap((acl) => explainUselessAcl(acl, 'Repeat the flag for each name') ?? []);
  if (mistake === undefined) return acls;
  throw new UsageError(`--${mistake.part.replace('Id', '-id')}`, mistake.value, mistake.problem, mistake.fix);
}

/** Parses --allow and --deny. @throws UsageError */
function parseRules({ allow, deny }: Pick<AclFilterFlags, 'allow' | 'deny'>): AclRule[] {
  const parse = (text: string | undefined, permission: AclPermission): AclRule[] =>
    text === undefined ? [] : text.split(',').map((name) => ({ operation: parseOperation(`--${permission}`, name), permission }));
  return [...parse(allow, 'allow'), ...parse(deny, 'deny')];
}

/** Parses the name of an operation, including the spelling of Kafka's tools, such as DescribeConfigs. @throws UsageError */
export function parseOperation(flag: string, text: string): AclOperation | 'all' {
  const operation = findAclOperation(text);
  if (operation === undefined) throw new UsageError(flag, text, 'no such operation', `Use all, ${aclOperations.join(', ')}`);
  return operation;
}

/** Returns the selection of ACLs for all flags. @throws UsageError */
export function parseSelection(flags: AclFilterFlags): AclSelection {
  return { resources: parseAclResources(flags), rules: parseRules(flags), users: flags.user, hosts: flags.host };
}
