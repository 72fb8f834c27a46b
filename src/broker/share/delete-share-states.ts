import type { Context } from '../requests/context.ts';

/**
 * Deletes the states of the topics that a share group no longer reads, in the share coordinators. If this fails, the group coordinator still
 * knows these topics. The next deletion, or the next member that joins, continues here.
 *
 * Deletions for the same group run one after another. A late request of one deletion could otherwise delete the state of a new member.
 * @param access an operation for which the caller is authorized on the group
 * @param startedAt monotonic time at which the client's request arrived
 * @throws KafkaError for example COORDINATOR_NOT_AVAILABLE
 */
export async function deleteShareStates(groupId: string, access: 'read' | 'delete', startedAt: number, context: Context): Promise<void> {
  const { deletions } = context.share;
  const earlier = deletions.get(groupId);
  const deletion = (async () => {
    await earlier?.catch(() => {});
    await deleteStates(groupId, access, startedAt, context);
  })();
  deletions.set(groupId, deletion);
  try {
    await deletion;
  } finally {
    if (deletions.get(groupId) === deletion) deletions.delete(groupId);
  }
}

async function deleteStates(groupId: string, access: 'read' | 'delete', startedAt: number, context: Context): Promise<void> {
  const { clock, groups, share } = context;
  const topics = await groups.run(access, groupId, context, (coordinator) => coordinator.share.listDeleting(groupId));
  if (topics.length === 0) return;
  const keys = topics.flatMap(({ topicId, partitions }) => partitions.map((partition) => ({ groupId, topicId, partition })));
  await clock.scheduler.forEach(keys, (key) => share.states.delete(key, startedAt));
  await groups.run(access, groupId, context, (coordinator, scope) => coordinator.share.finishDeletingStates(groupId, topics, scope));
}
