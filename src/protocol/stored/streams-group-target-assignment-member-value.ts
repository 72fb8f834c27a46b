import { array, type DecodedOf, defineMessage, int32, string } from '../schema/index.ts';

const taskIds = { subtopologyId: string(), partitions: array(int32()) };

/** Target assignment of a streams group member: the tasks that it should run after the rebalance. */
export const streamsGroupTargetAssignmentMemberValue = defineMessage({
  name: 'StreamsGroupTargetAssignmentMemberValue',
  apiKey: 21,
  versions: '0',
  flexible: '0+',
  fields: {
    activeTasks: array(taskIds),
    standbyTasks: array(taskIds),
    warmupTasks: array(taskIds),
  },
});

export type StreamsGroupTargetAssignmentMemberValue = DecodedOf<typeof streamsGroupTargetAssignmentMemberValue>;
