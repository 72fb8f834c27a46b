import { KafkaError } from '#protocol';
import { listFirst, pluralize } from '#text';
import type { DescribedGroup } from './describe-groups.ts';

const maxListedMembers = 3;

/**
 * Creates a NON_EMPTY_GROUP error that lists the group members and says what to do.
 * @param operation end of the phrase "the group cannot ...", such as "be deleted"
 */
export function nonEmptyGroupError({ groupId, state, members }: DescribedGroup, operation: string): KafkaError {
  const names = members.map(({ memberId, clientId, host }) => `${memberId} (client ${clientId} at ${stripLeadingSlash(host)})`);
  const description =
    members.length === 0 ? `is ${state}` : `has ${pluralize(members.length, 'member')}: ${listFirst(names, maxListedMembers)}`;
  return new KafkaError(
    'NON_EMPTY_GROUP',
    `group ${groupId} ${description}. It cannot ${operation} while it has members. Stop them first; crashed members are removed after their session timeout.`,
  );
}

/** Removes the slash that Kafka writes before an IP address without a host name. */
export function stripLeadingSlash(host: string): string {
  return host.replace(/^\//, '');
}
