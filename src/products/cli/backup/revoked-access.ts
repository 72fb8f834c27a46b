/** Tells which access a restore to an earlier time brings back. */
import { BucketError, DamagedBackupError, type RestorePoint, type RestoreSource } from '#bucket';
import type { MetadataImage } from '#metadata';
import { ObjectStoreError } from '#platform';
import { type Acl, aclKey } from '#security';
import { commandLine, quoteForShell } from '#util';
import { formatAclGroup, groupAcls } from '../access/acl-format.ts';

type Access = Pick<MetadataImage, 'acls' | 'scramCredentials'>;

const howToLogIn =
  'Run these commands with --command-config set to the client.properties of the restored cluster. Change the password of the admin last.';

/** Compares the users and ACLs of a restore point with those of the newest one. @returns one warning per line to print */
export async function warnAboutRevokedAccess(source: RestoreSource, point: RestorePoint, restored: Access): Promise<string[]> {
  const hasAccessRules = point.isSecure || restored.scramCredentials.users().length > 0 || restored.acls.size > 0;
  if (!hasAccessRules) return [];
  const unknownAfter = ({ timeMs }: RestorePoint) =>
    `The backup cannot tell which access was revoked after ${new Date(timeMs).toISOString()}. Check \`user list\` and \`acl list\` after the start.`;
  try {
    const newest = await source.findNewestCut();
    if (newest === undefined || newest.sequence <= point.sequence) return point.isFinal ? [] : [unknownAfter(point)];
    const { image } = await newest.readMetadata();
    // List the users last, because a new password of the admin ends the login that the other commands use.
    const changes = [...compareAcls(restored, image), ...compareUsers(restored, image)];
    return [...changes, ...(changes.length > 0 && point.isSecure ? [howToLogIn] : []), ...(newest.isFinal ? [] : [unknownAfter(newest)])];
  } catch (error) {
    // Continue the restore, because damage in the newest point is a common reason to choose an earlier one.
    if (!(error instanceof BucketError || error instanceof DamagedBackupError || error instanceof ObjectStoreError)) throw error;
    return [unknownAfter(point)];
  }
}

function compareUsers({ scramCredentials: restored }: Access, { scramCredentials: newest }: Access): string[] {
  return restored.users().flatMap((user) => {
    if (newest.of(user) === undefined)
      return `This restore brings back the user ${user}, who was removed later. After the start, run: ${commandLine`user remove ${user}`}`;
    const isUnchanged = [...restored.of(user)!].every(([mechanism, { storedKey }]) =>
      newest.get(user, mechanism)?.storedKey.equals(storedKey),
    );
    return isUnchanged
      ? []
      : `This restore brings back an old password of the user ${user}. After the start, run: ${commandLine`user add ${user}`}`;
  });
}

function compareAcls(restored: Access, newest: Access): string[] {
  const onlyIn = (one: Access, other: Access, permission: Acl['permission']) => {
    const keys = new Set(other.acls.all().map(aclKey));
    return one.acls.all().filter((acl) => acl.permission === permission && !keys.has(aclKey(acl)));
  };
  return [
    ...onlyIn(restored, newest, 'allow').map((acl) => describeAcl('brings back an ACL that was removed later', acl, 'remove')),
    ...onlyIn(newest, restored, 'deny').map((acl) => describeAcl('lacks an ACL that was added later', acl, 'add')),
  ];
}

const resourceFlags: Partial<Record<Acl['resourceType'], string>> = {
  topic: '--topic',
  group: '--group',
  transactionalId: '--transactional-id',
};

function describeAcl(change: string, acl: Acl, action: 'add' | 'remove'): string {
  const { resourceType, resourceName, patternType, permission, operation, host } = acl;
  const group = groupAcls([acl])[0]!;
  const warning = `This restore ${change} (${formatAclGroup(group)}).`;
  const flag = resourceFlags[resourceType];
  if (flag === undefined && resourceType !== 'cluster') return `${warning} After the start, ${action} it with kafka-acls.sh.`;
  const resource =
    flag === undefined ? '--cluster' : `${flag}=${quoteForShell(patternType === 'prefixed' ? `${resourceName}*` : resourceName)}`;
  const command = commandLine`acl ${action} --user=${group.user} --host=${host} --${permission}=${operation}`;
  return `${warning} After the start, run: ${command} ${resource}`;
}
