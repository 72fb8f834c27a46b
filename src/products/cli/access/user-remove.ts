import {
  type AuthorizerSettings,
  alterQuotas,
  findAcls,
  findAuthorizerSettings,
  findQuotas,
  findUsers,
  formatQuotaEntity,
  keepLastAdmin,
  type Quotas,
  removeAcls,
  removeCredentials,
  toAclFilters,
  type User,
} from '#admin';
import type { Cluster } from '#client';
import type { Acl } from '#security';
import { commandLine } from '#util';
import { CliError } from '../cli-error.ts';
import type { AdminFlags } from '../common/admin-flags.ts';
import { notFoundMessage } from '../common/did-you-mean.ts';
import { withCluster } from '../common/with-cluster.ts';
import { type ConfirmFlags, confirmLoss } from '../confirm.ts';
import { type ExitCode, exitCodes } from '../exit-codes.ts';
import { print, printExplanation } from '../print.ts';
import { formatAclGroup, groupAcls } from './acl-format.ts';
import { type OwnLogin, ownLoginLast, readOwnLogin } from './own-login.ts';

export interface UserRemoveFlags extends AdminFlags, ConfirmFlags {
  withAccess?: boolean;
  force?: boolean;
}

/** ACLs and quotas of the users to remove. */
interface Access {
  readonly acls: readonly Acl[];
  readonly quotas: readonly Quotas[];
}

/** `user remove`: removes all credentials of users, and with --with-access also their ACLs and quotas. */
export async function userRemove(names: readonly string[], flags: UserRemoveFlags): Promise<ExitCode> {
  await withCluster(flags, async (cluster) => {
    const own = readOwnLogin(flags);
    const users = await findUsers(cluster, names);
    const settings = await findAuthorizerSettings(cluster);
    const access = await findAccess(cluster, names, settings, flags);
    await checkNames(cluster, names, users, flags.withAccess ? access : undefined);
    const credentials = users.flatMap(({ name, credentials }) => credentials.map(({ mechanism }) => ({ name, mechanism })));
    // Check before the question too, so that nobody is told to add --force in vain.
    await keepLastAdmin(cluster, { removedCredentials: credentials }, own);
    if (!flags.force) refuseLockout(users, settings, own);
    if (flags.withAccess && users.some(({ name }) => name === own.user))
      throw new CliError(
        `${own.user} is the user of this command. Remove it without --with-access, or let another user remove it.`,
        exitCodes.usage,
      );
    await confirmLoss(flags, 'Remove?', () => [
      ...users.map(({ name }) => `user ${name}, who can then no longer log in`),
      ...(flags.withAccess ? formatAccess(access) : []),
    ]);
    await removeCredentials(cluster, ownLoginLast(credentials, own), own);
    if (flags.withAccess) await removeAccess(cluster, access, own);
    const removed = users.map(({ name }) => name);
    if (flags.json) print(`${JSON.stringify({ removed, withAccess: flags.withAccess === true, ...access })}\n`);
    else printResult(names, removed, access, flags);
  });
  return exitCodes.ok;
}

async function findAccess(
  cluster: Cluster,
  names: readonly string[],
  settings: AuthorizerSettings | undefined,
  { withAccess }: UserRemoveFlags,
): Promise<Access> {
  // Skip the user name `*`, because its ACLs apply to everyone.
  const user = [...new Set(names)].filter((name) => name !== '*');
  if (user.length === 0) return { acls: [], quotas: [] };
  const acls = settings?.isEnabled === false ? [] : await findAcls(cluster, toAclFilters({ users: user }, { withPatterns: false }));
  const quotas: Quotas[] = [];
  if (settings !== undefined || withAccess)
    for (const entityName of user) quotas.push(...(await findQuotas(cluster, [{ entityType: 'user', entityName }], { isExact: false })));
  return { acls, quotas };
}

/**
 * Checks that all named users exist. A user with only ACLs or quotas counts as existing, because an earlier removal may have failed
 * halfway. @param access the ACLs and quotas to remove
 */
async function checkNames(cluster: Cluster, names: readonly string[], users: readonly User[], access: Access | undefined): Promise<void> {
  const found = new Set([
    ...users.map(({ name }) => name),
    ...(access?.acls ?? []).map(({ principal }) => principal.replace(/^User:/, '')),
    ...(access?.quotas ?? []).flatMap(({ entity }) =>
      entity.flatMap(({ entityType, entityName }) => (entityType === 'user' ? [entityName] : [])),
    ),
  ]);
  const missing = names.find((name) => !found.has(name));
  if (missing === undefined) return;
  const known = (await findUsers(cluster, [])).map(({ name }) => name);
  throw new CliError(notFoundMessage('user', missing, known), exitCodes.notFound);
}

/** Refuses to remove a super user, or the user who runs this command. @throws CliError */
function refuseLockout(users: readonly User[], settings: AuthorizerSettings | undefined, own: OwnLogin): void {
  for (const { name } of users) {
    const isSuperUser = settings?.isEnabled && settings.superUsers?.has(`User:${name}`);
    if (!isSuperUser && name !== own.user) continue;
    const reason = isSuperUser ? 'is a super user (super.users)' : 'is the user of this command';
    throw new CliError(
      `${name} ${reason}. Without this login, you could lose access to the cluster. To remove it anyway, add --force.`,
      exitCodes.usage,
    );
  }
}

async function removeAccess(cluster: Cluster, { acls, quotas }: Access, own: OwnLogin): Promise<void> {
  const user = [...new Set(acls.map(({ principal }) => principal))];
  if (user.length > 0) await removeAcls(cluster, toAclFilters({ users: user }, { withPatterns: false }), own);
  for (const { entity, values } of quotas) {
    await alterQuotas(cluster, entity, Object.fromEntries(values.map(({ key }) => [key, null])));
  }
}

function printResult(names: readonly string[], removed: readonly string[], access: Access, { withAccess }: UserRemoveFlags): void {
  for (const name of removed) print(`Removed ${name}.\n`);
  const lines = formatAccess(access);
  if (lines.length === 0) return;
  if (withAccess) for (const line of lines) print(`Removed ${line}\n`);
  else {
    print(
      `These ACLs and quotas remain, and apply again if a user with this name is added:\n${lines.map((line) => `  ${line}\n`).join('')}`,
    );
    printExplanation(`Remove them with: ${commandLine`user remove ${names} --with-access`}\n`);
  }
}

function formatAccess({ acls, quotas }: Access): string[] {
  return [
    ...groupAcls(acls).map(formatAclGroup),
    ...quotas.map(({ entity, values }) => `${formatQuotaEntity(entity)}: ${values.map(({ key, value }) => `${key}=${value}`).join(', ')}`),
  ];
}
