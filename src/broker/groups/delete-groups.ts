import { asKafkaError } from '#protocol';
import { deleteGroups } from '#protocol/apis/delete-groups.ts';
import type { Context } from '../requests/context.ts';
import { handler } from '../requests/handler.ts';
import { deleteShareStates } from '../share/delete-share-states.ts';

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
  async (request, context) => {
    const startedAt = context.clock.monotonic();
    const { scheduler } = context.clock;
    return { throttleTimeMs: 0, results: await scheduler.map(request.groupsNames, (groupId) => deleteGroup(groupId, startedAt, context)) };
  },
);

async function deleteGroup(groupId: string, startedAt: number, context: Context) {
  try {
    while (!(await context.groups.run('delete', groupId, context, (groups, scope) => groups.deleteGroup(groupId, scope))))
      await deleteShareStates(groupId, 'delete', startedAt, context);
    return { groupId, errorCode: 'NONE' as const, errorMessage: null };
  } catch (error) {
    const { errorName, message } = asKafkaError(error);
    return { groupId, errorCode: errorName, errorMessage: message };
  }
}
