import { type Cluster, describeGroup, errorOfRetriedRequest, nonEmptyGroupError, sendToCoordinator } from '#client';
import { errorSentence, KafkaError } from '#protocol';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';

/**
 * Deletes a consumer group and its committed offsets.
 * @throws KafkaError GROUP_ID_NOT_FOUND, or NON_EMPTY_GROUP with the member ids; UnknownOutcomeError; NetworkError
 */
export async function deleteGroup(cluster: Cluster, groupId: string): Promise<void> {
  const result = await sendToCoordinator(cluster, groupId, deleteGroups, { groupsNames: [groupId] }, ({ results }) => results[0]!, {
    effect: 'write',
  });
  const { errorCode, errorMessage } = result.response.results[0]!;
  if (errorCode === 'NONE' || (errorCode === 'GROUP_ID_NOT_FOUND' && result.mayHaveTakenEffect)) return;
  if (errorCode === 'NON_EMPTY_GROUP')
    throw errorOfRetriedRequest(nonEmptyGroupError(await describeGroup(cluster, groupId), 'be deleted'), result);
  const reason =
    errorCode === 'GROUP_ID_NOT_FOUND'
      ? `group ${groupId} does not exist`
      : (errorMessage ?? `cannot delete group ${groupId}: ${errorSentence(errorCode)}`);
  throw errorOfRetriedRequest(new KafkaError(errorCode, reason), result);
}
