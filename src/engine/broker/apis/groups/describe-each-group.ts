import type { Clock } from '#platform';
import { asKafkaError, type ErrorName, KafkaError } from '#protocol';
import { authorizedGroupOperations, operationsNotRequested } from '../../requests/authorized-operations.ts';
import type { Caller } from '../../requests/caller.ts';

/**
 * Builds the response of an API that describes groups of one type. An error affects only its own group.
 * @param describe returns the fields of a group, or throws a KafkaError
 * @param failed returns the description of a group with an error
 */
export async function describeEachGroup<Found, Failed extends { readonly errorCode: ErrorName }>(
  { groupIds, includeAuthorizedOperations }: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  caller: Caller,
  clock: Clock,
  describe: (groupId: string) => Promise<Found>,
  failed: (groupId: string, error: KafkaError) => Failed,
) {
  const groups = await clock.scheduler.map(groupIds, async (groupId) => {
    const group = await describe(groupId).then(
      (found) => ({ errorCode: 'NONE' as const, errorMessage: null, groupId, ...found }),
      (error) => failed(groupId, asKafkaError(error)),
    );
    const includesOperations = includeAuthorizedOperations && group.errorCode === 'NONE';
    return { ...group, authorizedOperations: includesOperations ? authorizedGroupOperations(groupId, caller) : operationsNotRequested };
  });
  return { throttleTimeMs: 0, groups };
}

/** Description of a consumer group, share group or streams group that has an error. */
export function failedGroup(groupId: string, { errorName, message }: KafkaError) {
  const unknown = { groupState: '', groupEpoch: 0, assignmentEpoch: 0, assignorName: '', members: [] };
  return { errorCode: errorName, errorMessage: message, groupId, ...unknown };
}

/** @throws KafkaError TOPIC_AUTHORIZATION_FAILED if the description of a group would reveal a topic to the caller */
export function checkMayDescribeTopics(topics: readonly string[], caller: Caller): void {
  if (topics.some((topic) => !caller.may('describe', { topic })))
    throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'the group uses topics that the client is not authorized to describe');
}
