import { addAcls, findAcls, removeAcls, toAclFilters } from '#admin';
import type { Acl } from '#security';
import { CliError } from '../cli-error.ts';
import { formatTable } from '../common/table.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print } from '../print.ts';
import { type AclFilterFlags, type AclFlags, parseNewAcls, parseSelection } from './acl-flags.ts';
import { formatAclGroup, groupAcls } from './acl-format.ts';
import { readOwnLogin } from './own-login.ts';
import { noteUnknownUsers } from './unknown-users.ts';

/** `acl add`: creates ACLs. ACLs that exist already are not an error. */
export async function aclAdd(flags: AclFlags): Promise<ExitCode> {
  const acls = parseNewAcls(flags);
  await withCluster(flags, async (cluster) => {
    await addAcls(cluster, acls, readOwnLogin(flags));
    await noteUnknownUsers(cluster, flags.user ?? []);
  });
  if (flags.json) print(`${JSON.stringify({ added: acls })}\n`);
  else printAcls('Added', acls);
  return exitCodes.ok;
}

/** `acl list`: prints the ACLs that match all flags, one line per user and resource. */
export async function aclList(flags: AclFilterFlags): Promise<ExitCode> {
  const acls = await withCluster(flags, (cluster) => findAcls(cluster, toAclFilters(parseSelection(flags), { withPatterns: true })));
  if (flags.json) print(`${JSON.stringify(acls)}\n`);
  else if (acls.length === 0) print('No ACLs.\n');
  else {
    const rows = groupAcls(acls).map(({ user, resource, permission, operations, host }) => [
      user,
      resource,
      permission,
      operations.join(', '),
      host,
    ]);
    print(formatTable(['USER', 'RESOURCE', 'PERMISSION', 'OPERATIONS', 'HOST'], rows));
  }
  return exitCodes.ok;
}

/** `acl remove`: removes the ACLs that match all flags, and prints them. */
export async function aclRemove(flags: AclFilterFlags & ConfirmFlags): Promise<ExitCode> {
  const { user, host, topic, group, transactionalId, cluster, allow, deny } = flags;
  if ([user, host, topic, group, transactionalId, cluster, allow, deny].every((flag) => flag === undefined))
    throw new CliError('Choose the ACLs to remove, for example with --user=alice or --topic=orders.', exitCodes.usage);
  const filters = toAclFilters(parseSelection(flags), { withPatterns: false });
  const removed = await withCluster(flags, async (cluster) => {
    if (flags.dryRun) return findAcls(cluster, filters);
    await confirmLoss(flags, 'Remove these ACLs?', async () => groupAcls(await findAcls(cluster, filters)).map(formatAclGroup));
    return removeAcls(cluster, filters, readOwnLogin(flags));
  });
  if (flags.json) print(`${JSON.stringify({ removed, dryRun: flags.dryRun === true })}\n`);
  else if (removed.length > 0) printAcls(flags.dryRun ? 'Would remove' : 'Removed', removed);
  if (removed.length === 0) throw new CliError('No ACL matches these flags.', exitCodes.notFound);
  return exitCodes.ok;
}

function printAcls(action: string, acls: readonly Acl[]): void {
  for (const group of groupAcls(acls)) print(`${action} ${formatAclGroup(group)}\n`);
}
