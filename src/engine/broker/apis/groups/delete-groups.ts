import { asKafkaError, toExpectedError } from '#protocol';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import { type Context, handler } from '../../requests/handler.ts';
import type { GroupDependencies } from './dependencies.ts';

/** DeleteGroups: deletes groups and their committed offsets. A group that has members is not deleted. */
export const handleDeleteGroups = handler(
  deleteGroups,
  {
    versions: '0-3',
    access: 'per resource',
    failed: (request, error) => ({
      throttleTimeMs: 0,
      results: request.groupsNames.map((groupId) => ({ groupId, errorCode: error.errorName, errorMessage: error.message })),
    }),
  },
  async (request, context, dependencies: GroupDependencies) => {
    const startedAt = dependencies.clock.monotonic();
    const { scheduler } = dependencies.clock;
    return {
      throttleTimeMs: 0,
      results: await scheduler.map(request.groupsNames, (groupId) => deleteGroup(groupId, startedAt, context, dependencies)),
    };
  },
);

async function deleteGroup(groupId: string, startedAt: number, { apiVersion, caller }: Context, dependencies: GroupDependencies) {
  try {
    while (!(await dependencies.groups.run('delete', groupId, caller, (groups, scope) => groups.deleteGroup(groupId, scope))))
      await dependencies.share.deleteStates(groupId, 'delete', startedAt, caller);
    return { groupId, errorCode: 'NONE' as const, errorMessage: null };
  } catch (error) {
    const { errorName, message } = asKafkaError(error);
    return { groupId, errorCode: toExpectedError(deleteGroups, apiVersion, errorName), errorMessage: message };
  }
}
