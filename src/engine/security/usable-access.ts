/**
 * Finds ACLs and user names that cannot work. Our commands, init files and routes refuse to create them, because such a DENY denies
 * nothing. Kafka's protocol accepts them, as in Apache Kafka.
 */
import { explainInvalidTopicName } from '#metadata';
import { isIpAddress, parseIpNetwork, wildcardAddresses } from '#platform';
import { type Acl, aclOperationsByType } from './acl-rules.ts';

/** Why a value cannot work, and what to do instead. Neither text ends with a period. */
export interface Mistake {
  readonly problem: string;
  readonly fix: string;
}

/** A mistake in one part of an ACL. `part` is its key in an init file. */
export interface AclMistake extends Mistake {
  readonly part: Acl['resourceType'] | Acl['permission'] | 'user' | 'host';
  readonly value: string;
}

/**
 * Explains why an ACL can match nothing. Groups and transactional ids may have any name, also with commas.
 * @param listFix how the user gives several names
 */
export function explainUselessAcl(acl: Acl, listFix = 'Create one ACL for each name'): AclMistake | undefined {
  const { resourceType, resourceName, patternType, principal, host, operation, permission } = acl;
  const user = principal.replace(/^User:/, '');
  if (user === principal) return { part: 'user', value: user, problem: 'a principal must have the type User', fix: 'Write User:NAME' };
  const ofUser = user === '*' ? undefined : explainImpossibleUser(user, listFix);
  if (ofUser !== undefined) return { part: 'user', value: user, ...ofUser };
  const ofName = explainImpossibleResource(acl, listFix);
  if (ofName !== undefined) return { part: resourceType, value: resourceName + (patternType === 'prefixed' ? '*' : ''), ...ofName };
  if (wildcardAddresses.includes(host) || (host !== '*' && !isIpAddress(host) && parseIpNetwork(host) === undefined)) {
    const problem = 'an ACL can only contain IP addresses of clients, and networks such as 10.0.0.0/8';
    return { part: 'host', value: host, problem, fix: 'Use one address or network for each ACL, or * for all clients' };
  }
  const supported = aclOperationsByType[resourceType];
  if (operation === 'all' || supported === undefined || supported.includes(operation)) return undefined;
  return {
    part: permission,
    value: operation,
    problem: `a ${resourceType} has no such operation`,
    fix: `Use all, ${supported.join(', ')}`,
  };
}

/** Explains why a new user with a password could not log in everywhere, or could get no ACLs. */
export function explainUnusableUserName(name: string): Mistake | undefined {
  if (!name.includes(':')) return explainImpossibleUser(name, 'Add each user separately');
  return { problem: 'a user name with a colon cannot log in over HTTP', fix: 'Remove the colon, and any prefix such as User:' };
}

/** The rules for all users. The name in a token may contain colons, and the subject of a certificate also commas and asterisks. */
export function explainImpossibleUser(name: string, listFix: string): Mistake | undefined {
  if (name.trim() === '') return { problem: 'a user name must not be empty', fix: 'Give a name' };
  if (/^\s|\s$|[\p{Cc}\u200b\u2060]/u.test(name))
    return { problem: 'the user name starts or ends with a space, or has an invisible character', fix: 'Remove it' };
  if (/^(user|group):/i.test(name)) return { problem: 'the only type of principal is User, with a capital U', fix: 'Give only the name' };
  const parts = name.replace(/\\./g, '_').split(/[,;]/);
  if (parts.every((part) => part.includes('=') && !part.includes('User:')))
    return parts.some((part) => part !== part.trim())
      ? { problem: 'the subject of a certificate has no spaces around its commas', fix: 'Write it as in CN=alice,OU=sales' }
      : undefined;
  if (parts.length > 1) return { problem: 'this is a list, not the name of one user', fix: listFix };
  return name.includes('*') ? { problem: 'user names have no patterns', fix: listFix } : undefined;
}

function explainImpossibleResource({ resourceType, resourceName: name, patternType }: Acl, listFix: string): Mistake | undefined {
  if (name === '') return { problem: 'the name is empty', fix: 'Use * for all names' };
  if (name === '*')
    return patternType === 'literal' ? undefined : { problem: '* is no prefix', fix: 'Use the literal name * for all names' };
  if (resourceType !== 'topic' || (patternType === 'prefixed' && /^\.\.?$/.test(name))) return undefined;
  // Allow slashes, because a schema subject such as `shop/money.proto` follows the ACLs of a topic with its name.
  const reason = explainInvalidTopicName(name.replaceAll('/', '_'));
  if (reason === undefined) return undefined;
  if (/[,;]/.test(name)) return { problem: 'this is a list, not the name of one topic', fix: listFix };
  if (patternType === 'literal' && /^[^*]+\*$/.test(name))
    return { problem: 'a literal name is no pattern', fix: 'Remove the *, and choose the pattern type prefixed' };
  return { problem: `no topic can have this name: ${reason}`, fix: 'Use the name of a topic, or a prefix of its name' };
}
