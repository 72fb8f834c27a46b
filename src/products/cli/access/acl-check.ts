import { type AuthorizerSettings, authorizerOf, findAcls, readAuthorizerSettings, toAclFilters } from '#admin';
import { type Address, type Network, nodePlatform } from '#platform';
import type { AclOperation, Resource } from '#protocol';
import { type Acl, type DecidingRule, parseAclResources, toUserPrincipal } from '#security';
import { CliError, UsageError } from '../cli-error.ts';
import { bootstrapServersOf } from '../common/admin-flags.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { type AclResourceFlags, parseOperation, parseSelection } from './acl-flags.ts';
import { formatAclGroup, formatResource, groupAcls } from './acl-format.ts';

export interface AclCheckFlags extends AclResourceFlags {
  host?: string;
}

/**
 * `acl check`: explains whether a user may perform an operation, and which ACL or setting decides. Returns a failure code if it is denied.
 */
export async function aclCheck(user: string, operationName: string, flags: AclCheckFlags): Promise<ExitCode> {
  const operation = parseOperation('operation', operationName);
  if (operation === 'all') throw new UsageError('operation', operationName, 'choose one operation');
  const [resource, another] = parseAclResources(flags);
  if (resource === undefined || another !== undefined)
    throw new CliError('Choose one resource: --topic, --group, --transactional-id or --cluster.', exitCodes.usage);
  const { host: givenHost, ...resourceFlags } = flags;
  const host = givenHost ?? (await ownAddress(nodePlatform().network, bootstrapServersOf(flags)[0]!));
  const { allowed, reason, rule } = await withCluster(flags, async (cluster) => {
    const settings = await readAuthorizerSettings(cluster);
    if (!settings.isEnabled) return { allowed: true, reason: 'the cluster has no authorizer, so every client has full access' };
    const acls = await findAcls(cluster, toAclFilters(parseSelection(resourceFlags), { withPatterns: true }));
    return decide(acls, settings, { user, host, operation, resource: toResource(flags) });
  });
  const question = `${operation} on ${formatResource(resource)} from ${host}`;
  if (flags.json) print(`${JSON.stringify({ allowed, user, operation, host, reason, acl: rule ?? null })}\n`);
  else print(`${allowed ? 'Allowed' : 'Denied'}: ${user}, ${question}.\nReason: ${reason}.\n`);
  return allowed ? exitCodes.ok : exitCodes.failed;
}

interface Question {
  readonly user: string;
  readonly host: string;
  readonly operation: AclOperation;
  readonly resource: Resource;
}

function decide(
  acls: readonly Acl[],
  { superUsers, allowsWithoutAcls }: AuthorizerSettings,
  { user, host, operation, resource }: Question,
): { allowed: boolean; reason: string; rule?: Acl } {
  const authorizer = authorizerOf(acls, { superUsers, allowsWithoutAcls });
  const principal = { type: 'User', name: toUserPrincipal(user).slice('User:'.length) };
  const { isAllowed: allowed, rule } = authorizer.explain(principal, host, operation, resource);
  const unless = superUsers === undefined && !allowed ? `, unless ${user} is in super.users, which the cluster does not show` : '';
  if (typeof rule === 'string') return { allowed, reason: explainRule(rule, allowed) + unless };
  const { id: _, ...acl } = rule;
  return { allowed, reason: `the ACL "${formatAclGroup(groupAcls([acl])[0]!)}"${unless}`, rule: acl };
}

function explainRule(rule: Exclude<DecidingRule, object>, isAllowed: boolean): string {
  switch (rule) {
    case 'super user':
      return 'the user is in super.users';
    case 'no ACL for the client':
      return 'the resource has ACLs, but none allows this';
    case 'no ACL of the resource':
      return `the resource has no ACLs, and allow.everyone.if.no.acl.found=${isAllowed}`;
  }
}

function toResource({ topic, group, transactionalId }: AclCheckFlags): Resource {
  if (topic !== undefined) return { topic: topic[0]! };
  if (group !== undefined) return { group: group[0]! };
  return transactionalId === undefined ? 'cluster' : { transactionalId: transactionalId[0]! };
}

/** Returns the IP address from which this machine connects to a broker. */
function ownAddress(network: Network, broker: Address): Promise<string> {
  return new Promise((resolve, reject) => {
    const connection = network.connect(broker, { timeoutMs: 5_000 });
    connection.onConnect(() => {
      resolve(connection.local.host);
      connection.destroy();
    });
    connection.onClose((error) => reject(error ?? new CliError('the connection was closed')));
  });
}
